//! Calls for `meta` that the leader of an office's first shard answers while the office is alone.

use hansard_domain::{
    CredentialId, Outcome, PersonId,
    meta::{
        self as domain, MetaAction, MetaCommand,
        accounts::{AccountAction, Attribute, Attributes, Credential},
        deferred::{self, Trial},
    },
};
use hansard_proto::{cluster::v1 as wire, convert::bytes, rpc::Status, status};
use hansard_storage::{ShardRows, StoreError};

use super::{
    people::{replica, view},
    reply,
};
use crate::{
    office::{self, LeaseLeft},
    shard::ShardHandle,
    state::Node,
};

/// Takes a command that policy has permitted, if it only takes away or signs a browser in.
pub(super) async fn take(
    node: &Node,
    (first, lease): (ShardHandle, LeaseLeft),
    command: MetaCommand,
) -> Result<wire::MetaChanged, Status> {
    let _turn = node.deferrals.turn.lock().await;
    first.read_index().await.map_err(reply::reading)?;
    let (meta, waiting) = (replica(node)?, node.deferrals.refresh(&first).map_err(unreadable)?);
    let (known, tried) = (meta.view().borrow().clone(), command.clone());
    let trial = meta.read_applied(move |rows| deferred::trial(rows, &known, &waiting.commands, &tried));
    let signs_in = matches!(command.action, MetaAction::Account(AccountAction::MakeCredential { .. }));
    let (time_us, repeated) = match trial.await.map_err(reply::reading)? {
        Trial::NeedsMeta => return Err(status::office_alone(&node.member.local.site)),
        Trial::Repeated(time_us) => (time_us, true),
        Trial::Refused(refusal) => {
            first.note_refusal(command.actor, None, refusal).await.map_err(reply::proposing)?;
            return Err(status::from_refusal(refusal));
        }
        Trial::Defer(..) if signs_in && command.stamp_us > lease.sign_in_until_us => {
            return Err(status::sign_in_over());
        }
        Trial::Defer(defer, content) => {
            let outcome = first.record_for_meta(command.actor, command.request, defer, &content).await;
            match outcome.map_err(reply::proposing)? {
                Outcome::Committed { time_us, repeated, .. } => (time_us, repeated),
                Outcome::Refused(refusal) => return Err(status::from_refusal(refusal)),
            }
        }
    };
    node.deferrals.refresh(&first).map_err(unreadable)?;
    node.deferrals.changed.notify_one();
    let mut changed = wire::MetaChanged { time_us, repeated, ..wire::MetaChanged::default() };
    if let MetaAction::Account(AccountAction::ChangeAccount { person, changes, .. }) = command.action {
        changed.person = domain::person(&meta.rows(), person).map_err(unreadable)?.map(|cut| cut_off(cut, &changes));
    }
    Ok(changed)
}

/// A person as `meta` will have them once it has the cut.
fn cut_off(mut person: domain::PersonView, changes: &Attributes) -> wire::PersonView {
    person.account.attributes = person.account.attributes.changed(changes);
    person.account.attributes.set_flag(Attribute::Inactive, true);
    person.account.revision += 1;
    view(person)
}

/// Finds a browser's session among those that wait in the office's first shard, by its id or by the provider's.
pub(super) async fn session(
    node: &Node,
    first: &ShardHandle,
    wanted: &wire::ReadCredentials,
) -> Result<wire::CredentialPage, Status> {
    first.read_index().await.map_err(reply::reading)?;
    let (waiting, wanted) = (node.deferrals.refresh(first).map_err(unreadable)?, wanted.clone());
    let look = move |rows: &ShardRows| {
        let has_name = |at: &&usize| {
            let begun = waiting.commands[**at].session();
            begun.is_some_and(|(_, session)| session.attributes.text(Attribute::ExternalId) == wanted.session)
        };
        let at = match wanted.ids.first() {
            Some(id) => CredentialId::from_slice(id).ok().and_then(|id| waiting.sessions.get(&id)),
            None => waiting.sessions.values().filter(|_| !wanted.session.is_empty()).find(has_name),
        };
        let Some(begun) = at.map(|at| &waiting.commands[*at]) else { return Ok(None) };
        let Some((id, session)) = begun.session() else { return Ok(None) };
        if !begun.still_stands(rows)? {
            return Ok(None);
        }
        let person = domain::person(rows, session.person)?.map(view);
        Ok(Some(wire::CredentialView { id: bytes(id), row: session.encode().into(), person }))
    };
    let found = replica(node)?.read_applied(look).await.map_err(reply::reading)?;
    Ok(wire::CredentialPage { credentials: found.into_iter().collect() })
}

/// A person's credentials as `meta` last had them, with the sessions that this office has begun while it is alone, and
/// without what it has ended. Their owner and the identity provider end sessions by this list.
pub(super) async fn as_in_office(
    node: &Node,
    person: PersonId,
    mut credentials: Vec<(CredentialId, Credential)>,
) -> Result<Vec<(CredentialId, Credential)>, Status> {
    let Some((first, _)) = office::standing_in(&node.member) else { return Ok(credentials) };
    first.read_index().await.map_err(reply::reading)?;
    let waiting = node.deferrals.refresh(&first).map_err(unreadable)?;
    for (id, session) in
        waiting.commands.iter().filter(|one| one.holder == Some(person)).filter_map(|one| one.session())
    {
        // A cut may begin after `meta` has taken a session, and before the office has let go of it.
        if credentials.iter().all(|(known, _)| *known != id) {
            credentials.push((id, session));
        }
    }
    credentials.retain(|(id, _)| !waiting.has_ended(*id));
    Ok(credentials)
}

/// A command may have been committed by then, so its outcome is unknown.
fn unreadable(error: StoreError) -> Status {
    tracing::error!(%error, "cannot read from storage");
    status::unknown_outcome("the node cannot read from storage")
}
