//! Subscriptions to Web Push. Each belongs to the credential of a browser that is signed in, and ends with it.

mod endpoint;
mod rows;
#[cfg(test)]
mod tests;

pub use endpoint::{is_host_pattern, service_of};
pub use rows::{PushSender, PushTarget, Subscription, in_use, sender, stored, subscriptions};

pub(super) use rows::row;

use super::audit::{encode, get, wanted};
use super::credentials::credential;
use super::{Checked, CredentialKind, Cx};
use crate::base::ids::{CredentialId, PersonId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader};
use crate::level::PUSH;
use crate::limits::MAX_PUSH_SUBSCRIPTIONS;
use crate::model::field::Field;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

wanted! {
    /// An action of a subscriber or of the push worker.
    enum PushAction;

    /// The worker publishes its key and the push services that it posts to.
    SetSender {
        /// The worker.
        sender: PushSender,
    } makes PushSenderSet;

    /// A browser gets pushes from now on.
    Subscribe {
        /// Whose it is.
        person: PersonId,
        /// By what it is signed in.
        credential: CredentialId,
        /// The record does not keep this.
        target: PushTarget,
    } makes PushSubscribed;

    /// A person ends the pushes to a browser.
    Unsubscribe {
        /// Whose it is.
        person: PersonId,
        /// By what it is signed in.
        credential: CredentialId,
    } makes PushUnsubscribed;

    /// A push service has given a subscription up.
    Expire {
        /// Whose it was.
        person: PersonId,
        /// When it was made, so that a newer one of the same browser stays.
        created_us: i64,
    } makes PushExpired;

    /// A person asks for a test, which the worker finds in the record.
    Test {
        /// Who.
        person: PersonId,
    } makes PushTested;
}

impl PushAction {
    /// Whom it is about.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::SetSender { .. } => None,
            Self::Subscribe { person, .. }
            | Self::Unsubscribe { person, .. }
            | Self::Expire { person, .. }
            | Self::Test { person } => Some(*person),
        }
    }

    /// Whether the worker does it, and no person.
    pub const fn is_of_worker(&self) -> bool {
        matches!(self, Self::SetSender { .. } | Self::Expire { .. })
    }
}

/// Changes the state, or not at all.
pub(super) fn apply(cx: &mut Cx<'_, '_>, action: &PushAction) -> Checked {
    if cx.level < PUSH {
        return Ok(Err(Refusal::LevelTooLow));
    }
    match action {
        PushAction::SetSender { sender } => cx.stage.put(Table::PushSender, keys::SINGLE, Some(encode(sender))),
        PushAction::Subscribe { person, credential, target } => return subscribe(cx, *person, *credential, target),
        PushAction::Unsubscribe { person, credential } => end(cx.stage, *person, |it| it.credential == *credential)?,
        PushAction::Expire { person, created_us } => end(cx.stage, *person, |it| it.created_us == *created_us)?,
        PushAction::Test { person } if list(cx.stage, *person)?.is_empty() => return Ok(Err(Refusal::NotSubscribed)),
        PushAction::Test { .. } => {}
    }
    Ok(Ok(()))
}

fn subscribe(cx: &mut Cx<'_, '_>, person: PersonId, id: CredentialId, target: &PushTarget) -> Checked {
    let Some(sender) = get::<PushSender>(cx.stage, Table::PushSender, keys::SINGLE)? else {
        return Ok(Err(Refusal::NoPushWorker));
    };
    let is_signed_in = credential(cx.stage, id)?.is_some_and(|found| {
        // A request may have been under way while its browser was revoked.
        let is_revoked = found.created_us.div_euclid(1_000_000) < cx.view.epoch_of(person).not_before_s
            || cx.view.tokens.contains_key(&id.to_string());
        (found.kind, found.person) == (CredentialKind::Browser, person) && !is_revoked
    });
    if !is_signed_in {
        return Ok(Err(Refusal::BrowsersOnly));
    }
    if service_of(&target.endpoint, &sender.hosts).is_none() {
        return Ok(Err(Refusal::PushServiceRefused));
    }
    let mut all = list(cx.stage, person)?;
    all.retain(|it| it.credential != id && it.target.endpoint != target.endpoint);
    if all.len() >= MAX_PUSH_SUBSCRIPTIONS {
        all.remove(0);
    }
    all.push(Subscription { credential: id, created_us: cx.time_us, server_key: sender.key, target: target.clone() });
    cx.stage.put(Table::PushSubscriptions, person.as_bytes(), Some(encode(&all)));
    Ok(Ok(()))
}

fn list(stage: &Stage<'_>, person: PersonId) -> Result<Vec<Subscription>, ReadFailed> {
    Ok(get(stage, Table::PushSubscriptions, person.as_bytes())?.unwrap_or_default())
}

fn end(stage: &mut Stage<'_>, person: PersonId, ends: impl Fn(&Subscription) -> bool) -> Result<(), ReadFailed> {
    let (ended, kept): (Vec<_>, Vec<_>) = list(stage, person)?.into_iter().partition(ends);
    if !ended.is_empty() {
        stage.put(Table::PushSubscriptions, person.as_bytes(), (!kept.is_empty()).then(|| encode(&kept)));
    }
    Ok(())
}

/// Ends all of a person's subscriptions.
pub(in crate::meta) fn end_all(stage: &mut Stage<'_>, person: PersonId) -> Result<(), ReadFailed> {
    end(stage, person, |_| true)
}

/// Ends the subscription of the browser with this credential, if there is one.
pub(in crate::meta) fn end_of_browser(stage: &mut Stage<'_>, id: CredentialId) -> Result<(), ReadFailed> {
    credential(stage, id)?.map_or(Ok(()), |found| end(stage, found.person, |it| it.credential == id))
}
