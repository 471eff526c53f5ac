//! Web Push subscriptions. Each belongs to the credential of a browser session, and ends with that session.

mod endpoint;
mod read;
#[cfg(test)]
mod tests;

pub use crate::meta::command::push::PushAction;
pub use crate::meta::model::push::{PushSender, PushTarget, Subscription};
pub use endpoint::{is_host_pattern, service_of};
pub use read::{in_use, sender, stored, subscriptions};

use crate::base::ids::{CredentialId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::PUSH;
use crate::limits::MAX_PUSH_SUBSCRIPTIONS;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::credential::CredentialKind;
use crate::meta::model::encoding::encode;
use crate::meta::rows::encoding::get;
use crate::meta::rows::users::credential;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

/// Applies a push action. A refused action changes nothing.
pub(in crate::meta) fn apply(cx: &mut Cx<'_, '_>, action: &PushAction) -> Checked {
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

pub(in crate::meta) fn remove_all(stage: &mut Stage<'_>, person: PersonId) -> Result<(), ReadFailed> {
    remove_matching(stage, person, |_| true)
}

pub(super) fn remove_for_browser(stage: &mut Stage<'_>, id: CredentialId) -> Result<(), ReadFailed> {
    credential(stage, id)?.map_or(Ok(()), |found| remove_matching(stage, found.person, |it| it.credential == id))
}
