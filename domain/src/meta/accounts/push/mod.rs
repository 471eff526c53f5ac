//! Web Push subscriptions. Each belongs to the credential of a browser session, and ends with that session.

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
        sender: PushSender,
    } makes PushSenderSet;

    /// Subscribes a browser to push notifications.
    Subscribe {
        person: PersonId,
        /// The browser's session.
        credential: CredentialId,
        /// The endpoint and keys. They are left out of the audit log.
        target: PushTarget,
    } makes PushSubscribed;

    /// Unsubscribes a browser.
    Unsubscribe {
        person: PersonId,
        /// The browser's session.
        credential: CredentialId,
    } makes PushUnsubscribed;

    /// Removes a subscription that its push service reports as expired.
    Expire {
        person: PersonId,
        /// The subscription's creation time, so that a newer subscription of the same browser is not removed.
        created_us: i64,
    } makes PushExpired;

    /// Requests a test notification. The worker finds the request in the audit log.
    Test {
        person: PersonId,
    } makes PushTested;
}

impl PushAction {
    /// Returns the user whom the action affects.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::SetSender { .. } => None,
            Self::Subscribe { person, .. }
            | Self::Unsubscribe { person, .. }
            | Self::Expire { person, .. }
            | Self::Test { person } => Some(*person),
        }
    }

    /// Whether the action comes from the push worker instead of a user.
    pub const fn is_from_worker(&self) -> bool {
        matches!(self, Self::SetSender { .. } | Self::Expire { .. })
    }
}

/// Applies a push action. A refused action changes nothing.
pub(super) fn apply(cx: &mut Cx<'_, '_>, action: &PushAction) -> Checked {
    if cx.level < PUSH {
        return Ok(Err(Refusal::LevelTooLow));
    }
    match action {
        PushAction::SetSender { sender } => cx.stage.put(Table::PushSender, keys::SINGLE, Some(encode(sender))),
        PushAction::Subscribe { person, credential, target } => return subscribe(cx, *person, *credential, target),
        PushAction::Unsubscribe { person, credential } => {
            remove_matching(cx.stage, *person, |it| it.credential == *credential)?
        }
        PushAction::Expire { person, created_us } => {
            remove_matching(cx.stage, *person, |it| it.created_us == *created_us)?
        }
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
        // The browser's session may have been revoked while the request was in flight.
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

fn remove_matching(
    stage: &mut Stage<'_>,
    person: PersonId,
    predicate: impl Fn(&Subscription) -> bool,
) -> Result<(), ReadFailed> {
    let (removed, kept): (Vec<_>, Vec<_>) = list(stage, person)?.into_iter().partition(predicate);
    if !removed.is_empty() {
        stage.put(Table::PushSubscriptions, person.as_bytes(), (!kept.is_empty()).then(|| encode(&kept)));
    }
    Ok(())
}

/// Removes all of a user's subscriptions.
pub(in crate::meta) fn remove_all(stage: &mut Stage<'_>, person: PersonId) -> Result<(), ReadFailed> {
    remove_matching(stage, person, |_| true)
}

/// Removes the subscription of the browser with this credential, if it has one.
pub(in crate::meta) fn remove_for_browser(stage: &mut Stage<'_>, id: CredentialId) -> Result<(), ReadFailed> {
    credential(stage, id)?.map_or(Ok(()), |found| remove_matching(stage, found.person, |it| it.credential == id))
}
