//! Users' avatars. The account stores the picture's digest, so that clients know when to fetch the picture again.

use super::Picture;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::meta::accounts::audit::{self, encode};
use crate::meta::accounts::{Attribute, Attributes, Checked, Cx, people, push};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(super) fn set(cx: &mut Cx<'_, '_>, person: PersonId, picture: &Picture) -> Checked {
    if !people::is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    put(cx, person, Some(picture)).map(Ok)
}

/// Removes a user's avatar, if there is one.
pub(in crate::meta::accounts) fn remove(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    if has_avatar(cx, person)? { put(cx, person, None) } else { Ok(()) }
}

/// Erases a user's avatar on a legal basis, and has it and all earlier avatars scrubbed from disk. This is the step of
/// a user's erasure that runs in `meta`, so it erases their push subscriptions too.
pub(super) fn erase(cx: &mut Cx<'_, '_>, person: PersonId, case: &str, ground: &str) -> Checked {
    if !audit::manages_compliance(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    if let Err(refusal) = audit::check_erasure(cx, case, ground)? {
        return Ok(Err(refusal));
    }
    // Skip the hold check when a restore replays an erasure: the restored holds had been lifted before that erasure.
    if cx.actor != PersonId::SYSTEM && has_avatar(cx, person)? && audit::holds_person(cx.stage, person)? {
        return Ok(Err(Refusal::Held));
    }
    cx.stage.erased(Table::Face, person.as_bytes());
    cx.stage.erased(Table::PushSubscriptions, person.as_bytes());
    push::remove_all(cx.stage, person)?;
    remove(cx, person).map(Ok)
}

fn has_avatar(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(people::account(cx.stage, person)?.attributes.has(Attribute::Face))
}

fn put(cx: &mut Cx<'_, '_>, person: PersonId, picture: Option<&Picture>) -> Result<(), ReadFailed> {
    let before = people::account(cx.stage, person)?;
    let change = Attributes::default().with(Attribute::Face, picture.map_or(&[][..], |picture| &picture.digest.0));
    cx.stage.put(Table::Face, person.as_bytes(), picture.map(encode));
    people::put(cx, person, &before, &before.attributes.changed(&change))
}
