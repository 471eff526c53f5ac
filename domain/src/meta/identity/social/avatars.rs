//! Users' avatars. The account stores the picture's digest, so that clients know when to fetch the picture again.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::encoding::encode;
use crate::meta::model::social::Picture;
use crate::meta::rows::{account_index, users};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(in crate::meta) fn set(cx: &mut Cx<'_, '_>, person: PersonId, picture: &Picture) -> Checked {
    if !users::is_known(cx.stage, person)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    put(cx, person, Some(picture)).map(Ok)
}

pub(in crate::meta) fn remove(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    if has_avatar(cx, person)? { put(cx, person, None) } else { Ok(()) }
}

pub(in crate::meta) fn has_avatar(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(users::account(cx.stage, person)?.attributes.has(Attribute::Face))
}

fn put(cx: &mut Cx<'_, '_>, person: PersonId, picture: Option<&Picture>) -> Result<(), ReadFailed> {
    let before = users::account(cx.stage, person)?;
    let change = Attributes::default().with(Attribute::Face, picture.map_or(&[][..], |picture| &picture.digest.0));
    cx.stage.put(Table::Face, person.as_bytes(), picture.map(encode));
    account_index::put(cx, person, &before, &before.attributes.changed(&change))
}
