//! Handles calls for `meta` while the office is isolated. The leader of the office's first shard serves them.

use hansard_domain::meta::deferred::{self, Deferred, Trial};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, Credential};
use hansard_domain::meta::{self as domain, MetaAction, MetaCommand};
use hansard_domain::{CredentialId, Outcome, PersonId};
use hansard_proto::{cluster::v1 as wire, convert::bytes, rpc::Status, status};
use hansard_storage::{ShardRows, StoreError};

use super::people::view;
use crate::rpc::refusals;
use crate::{
    office::{self, LeaseLeft},
    rpc::{replicas::replica, reply},
    shard::ShardHandle,
    state::Node,
};

/// Defers a permitted command until `meta` is reachable. Only commands that revoke access or sign a browser in can be
/// deferred.
pub(crate) async fn defer_command(
    node: &Node,
    (first, lease): (ShardHandle, LeaseLeft),
    command: MetaCommand,
) -> Result<wire::MetaChanged, Status> {
    let _turn = node.deferrals.propose_lock.lock().await;
    first.read_index().await.map_err(reply::reading)?;
    let (meta, waiting) = (replica(node)?, node.deferrals.refresh(&first).map_err(unreadable)?);
    let (known, candidate) = (meta.view().borrow().clone(), command.clone());
    let trial = meta.read_applied(move |rows| deferred::trial(rows, &known, &waiting, &candidate));
    let signs_in = matches!(command.action, MetaAction::Account(AccountAction::MakeCredential { .. }));
    let (time_us, repeated) = match trial.await.map_err(reply::reading)? {
        Trial::NeedsMeta => return Err(status::office_isolated(&node.member.local.site)),
        Trial::Repeated(time_us) => (time_us, true),
        Trial::Refused(refusal) => {
            first.note_refusal(command.actor, None, refusal).await.map_err(reply::proposing)?;
            return Err(refusals::recorded(refusal));
        }
        Trial::Defer(..) if signs_in && command.stamp_us > lease.sign_in_until_us => {
            return Err(status::sign_in_period_over());
        }
        Trial::Defer(defer, content) => {
            let outcome = first.record_for_meta(command.actor, command.request, defer, &content).await;
            match outcome.map_err(reply::proposing)? {
                Outcome::Committed { time_us, repeated, .. } => (time_us, repeated),
                Outcome::Refused(refusal) => return Err(refusals::recorded(refusal)),
            }
        }
    };
    node.deferrals.refresh(&first).map_err(unreadable)?;
    node.deferrals.changed.notify_one();
    let mut changed = wire::MetaChanged { time_us, repeated, ..wire::MetaChanged::default() };
    if let MetaAction::Account(AccountAction::ChangeAccount { person, changes, .. }) = command.action {
        changed.person = domain::person(&meta.rows(), person)
            .map_err(unreadable)?
            .map(|suspended| as_suspended(suspended, &changes));
    }
    Ok(changed)
}

/// Returns the user as `meta` will store them once it has applied the deferred suspension.
fn as_suspended(mut person: domain::PersonView, changes: &Attributes) -> wire::PersonView {
    person.account.attributes = person.account.attributes.changed(changes);
    person.account.attributes.set_flag(Attribute::Inactive, true);
    person.account.revision += 1;
    view(person)
}

/// Finds a browser session among the deferred commands in the office's first shard, by its own id or by the identity
/// provider's session id.
pub(crate) async fn session(
    node: &Node,
    first: &ShardHandle,
    params: &wire::ReadCredentials,
) -> Result<wire::CredentialPage, Status> {
    first.read_index().await.map_err(reply::reading)?;
    let (waiting, params) = (node.deferrals.refresh(first).map_err(unreadable)?, params.clone());
    let query = move |rows: &ShardRows| {
        let sign_in = match params.ids.first() {
            Some(id) => CredentialId::from_slice(id).ok().and_then(|id| waiting.sign_ins(id).last()),
            None => waiting.provider_sign_ins(&params.session).min_by_key(|one| one.session().map(|(id, _)| id)),
        };
        let Some(sign_in) = sign_in else { return Ok(None) };
        let Some((id, session)) = sign_in.session() else { return Ok(None) };
        if !sign_in.is_sign_in_valid(rows)? {
            return Ok(None);
        }
        let person = domain::person(rows, session.person)?.map(view);
        Ok(Some(wire::CredentialView { id: bytes(id), row: session.encode().into(), person }))
    };
    let found = replica(node)?.read_applied(query).await.map_err(reply::reading)?;
    Ok(wire::CredentialPage { credentials: found.into_iter().collect(), second_factor_required: false })
}

/// Adjusts a user's credentials from `meta` for an isolated office: adds the sessions that the office has started, and
/// removes the credentials that it has revoked. The user and the identity provider use this list to end sessions.
pub(super) async fn with_deferred_changes(
    node: &Node,
    person: PersonId,
    mut credentials: Vec<(CredentialId, Credential)>,
) -> Result<Vec<(CredentialId, Credential)>, Status> {
    let Some((first, _)) = office::acting_for_meta(&node.member) else { return Ok(credentials) };
    first.read_index().await.map_err(reply::reading)?;
    let waiting = node.deferrals.refresh(&first).map_err(unreadable)?;
    for (id, session) in waiting.of_holder(person).filter_map(Deferred::session) {
        // A partition may start after `meta` has stored a session, but before the office has dropped its deferred copy.
        if credentials.iter().all(|(known, _)| *known != id) {
            credentials.push((id, session));
        }
    }
    credentials.retain(|(id, _)| !waiting.is_revoked(*id));
    Ok(credentials)
}

/// Reports a storage error as an unknown outcome, because the command may already have been committed.
fn unreadable(error: StoreError) -> Status {
    tracing::error!(%error, "cannot read from storage");
    status::unknown_outcome("the node cannot read from storage")
}
