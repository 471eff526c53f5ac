//! Decides whether an isolated office defers a `meta` command, by a dry run on the office's replica. An office
//! therefore never allows a command that `meta` would have refused at their last contact.

use super::queue::{Queue, is_sign_out};
use super::revocations::credentials_fingerprint;
use super::rows::{Deferred, MAX_DEFERRED, MAX_DEFERRED_SIGN_OUTS, content_of};
use crate::audit_log::head::Head;
use crate::base::ids::{CredentialId, PersonId, ShardId};
use crate::base::refusal::Refusal;
use crate::dedup::{DedupRow, Fingerprint};
use crate::level::UNLIMITED_REVOCATIONS;
use crate::meta::apply::effect;
use crate::meta::command::account::AccountAction;
use crate::meta::command::{MetaAction, MetaCommand};
use crate::meta::identity::read::credential;
use crate::meta::model::attributes::Attribute;
use crate::meta::model::credential::CredentialKind;
use crate::meta::view::MetaView;
use crate::model::content::Content;
use crate::proposal::command::Action;
use crate::proposal::outcome::Outcome;
use crate::stage::{Stage, WarmState};
use crate::store::dyn_rows::{DynRows, ErrorTrap, ReadFailed};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Per-user limits during a partition: on new sessions, and on the commands about the user's own credentials.
const MAX_OWN_SESSIONS: usize = 16;
const MAX_OWN_COMMANDS: usize = 48;
/// Queue slots reserved for operators, so that users' own commands cannot crowd out an operator's revocation.
const RESERVED_FOR_OPERATORS: u64 = 2_048;

/// An isolated office's decision on a `meta` command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Trial {
    /// The office defers the command, by proposing this action and content to its first shard.
    Defer(Action, Box<Content>),
    /// `meta` or the office already accepted this request, at this time in microseconds UTC.
    Repeated(i64),
    /// `meta` would have refused the command.
    Refused(Refusal),
    /// The command cannot be deferred.
    NeedsMeta,
}

/// Whether an action can be deferred: it only revokes access, or creates a browser session.
pub fn is_deferrable(action: &MetaAction) -> bool {
    match action {
        MetaAction::RevokeToken { .. } | MetaAction::RevokePerson { .. } => true,
        MetaAction::Account(AccountAction::EndCredential(_)) => true,
        MetaAction::Account(AccountAction::MakeCredential { kind, .. }) => *kind == CredentialKind::Browser,
        MetaAction::Account(AccountAction::ChangeAccount { changes, .. }) => {
            changes.has(Attribute::Cut) && changes.is_valid(&[Attribute::Cut])
        }
        _ => false,
    }
}

/// Decides on a command by a dry run on `meta`'s rows and view, after the deferred commands in `waiting`.
pub fn trial<R: Rows>(meta: &R, view: &MetaView, waiting: &Queue, command: &MetaCommand) -> Result<Trial, R::Error> {
    if !is_deferrable(&command.action) {
        return Ok(Trial::NeedsMeta);
    }
    if let Some(first) = previous_outcome(meta, waiting, command)? {
        return Ok(first);
    }
    let holder = holder_of(meta, waiting, &command.action)?;
    let earlier: Vec<_> = holder.into_iter().flat_map(|holder| waiting.of_holder(holder)).collect();
    if exceeds_limits(waiting, &earlier, holder, command) {
        return Ok(Trial::Refused(Refusal::TooMany));
    }
    let head = meta.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
    let guard = ErrorTrap::new(meta);
    let result = dry_run_after(DynRows::new(&guard), head.unwrap_or_default(), view.clone(), &earlier, command);
    if let Some(rejection) = guard.release(result)? {
        return Ok(rejection);
    }
    let (epoch, fingerprint) = match holder {
        Some(holder) => (view.epoch_of(holder).epoch, credentials_fingerprint(meta, holder)?),
        None => (0, 0),
    };
    let defer = Action::Defer {
        kind: command.action.kind().number(),
        rule: command.rule,
        holder,
        epoch,
        standing: fingerprint,
    };
    Ok(Trial::Defer(defer, Box::new(content_of(&command.action))))
}

/// Returns the reason for which `meta` would refuse a new command. Commits nothing.
pub fn dry_run<R: Rows>(meta: &R, view: &MetaView, command: &MetaCommand) -> Result<Option<Refusal>, R::Error> {
    let head = meta.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
    let guard = ErrorTrap::new(meta);
    let result = dry_run_after(DynRows::new(&guard), head.unwrap_or_default(), view.clone(), &[], command);
    let Some(Trial::Refused(refusal)) = guard.release(result)? else { return Ok(None) };
    Ok(Some(refusal))
}

/// Returns the original outcome if the office or `meta` has seen this request id before.
fn previous_outcome<R: Rows>(meta: &R, waiting: &Queue, command: &MetaCommand) -> Result<Option<Trial>, R::Error> {
    let reused = Trial::Refused(Refusal::RequestReused);
    if let Some(first) = waiting.by_request(command.actor, command.request) {
        return Ok(Some(if first.action == command.action { Trial::Repeated(first.time_us) } else { reused }));
    }
    let key = keys::dedup(&keys::pair(command.actor.as_bytes(), command.actor.as_bytes()), command.request);
    let Some(row) = meta.get(Table::Dedup, &key)? else { return Ok(None) };
    let row = expect_intact(DedupRow::decode(&row), Table::Dedup);
    let is_same = row.action == command.action.kind().number()
        && matches!(&row.fingerprint, Fingerprint::Salted(salt, first) if salt.commit(&command.action.recorded()) == *first);
    Ok(Some(match row.outcome {
        _ if !is_same => reused,
        Outcome::Committed { time_us, .. } => Trial::Repeated(time_us),
        Outcome::Refused(refusal) => Trial::Refused(refusal),
    }))
}

/// Returns the user whose tokens or session an action affects.
fn holder_of<R: Rows>(meta: &R, waiting: &Queue, action: &MetaAction) -> Result<Option<PersonId>, R::Error> {
    let id: Option<CredentialId> = match action {
        MetaAction::RevokeToken { token, .. } => token.parse().ok(),
        MetaAction::Account(AccountAction::EndCredential(id)) => Some(*id),
        MetaAction::RevokePerson { person, .. }
        | MetaAction::Account(
            AccountAction::MakeCredential { person, .. } | AccountAction::ChangeAccount { person, .. },
        ) => return Ok(Some(*person)),
        _ => None,
    };
    let Some(id) = id else { return Ok(None) };
    let begun_here = || waiting.sign_ins(id).find_map(Deferred::session);
    Ok(credential(meta, id)?.or_else(|| begun_here().map(|(_, session)| session)).map(|found| found.person))
}

/// Whether the limits forbid deferring another command. From feature level 4, sign-outs are counted separately, so
/// that they and the other commands cannot crowd each other out. `earlier` has the holder's deferred commands.
fn exceeds_limits(waiting: &Queue, earlier: &[&Deferred], holder: Option<PersonId>, command: &MetaCommand) -> bool {
    let is_separate = command.level >= UNLIMITED_REVOCATIONS;
    if is_separate && is_sign_out(command.actor, holder, &command.action) {
        return waiting.sign_outs() >= MAX_DEFERRED_SIGN_OUTS;
    }
    let others = waiting.len() - if is_separate { waiting.sign_outs() } else { 0 };
    if holder != Some(command.actor) && !is_sign_out(command.actor, holder, &command.action) {
        return others >= MAX_DEFERRED;
    }
    let creates_session =
        |action: &MetaAction| matches!(action, MetaAction::Account(AccountAction::MakeCredential { .. }));
    let own = || earlier.iter().filter(|other| !(is_separate && is_sign_out(other.actor, holder, &other.action)));
    let sessions = own().filter(|other| creates_session(&other.action)).count();
    others + RESERVED_FOR_OPERATORS >= MAX_DEFERRED
        || own().count() >= MAX_OWN_COMMANDS
        || (creates_session(&command.action) && sessions >= MAX_OWN_SESSIONS)
}

/// Runs the `earlier` commands and then `command` on a scratch stage. Returns `None` if the command can be deferred.
fn dry_run_after(
    rows: DynRows<'_>,
    head: Head,
    mut view: MetaView,
    earlier: &[&Deferred],
    command: &MetaCommand,
) -> Result<Option<Trial>, ReadFailed> {
    // Effects do not append to the audit log, so its leaves are not needed.
    let mut warm = WarmState::new(head, Vec::new(), 0, 0);
    let mut stage = Stage::new(ShardId::META, rows, &mut warm, earlier.len() + 1);
    for Deferred { actor, request, rule, time_us, action, .. } in earlier {
        let (actor, request, rule, action) = (*actor, *request, *rule, action.clone());
        let before = MetaCommand { actor, request, rule, action, stamp_us: *time_us, ..*command };
        // Ignore the result: each earlier command has already passed its own dry run.
        let _ = effect(&mut stage, &mut view, &before, *time_us)?;
    }
    let revoked = |view: &MetaView| match command.action {
        MetaAction::RevokePerson { person, .. } => Some(view.epoch_of(person).epoch),
        _ => None,
    };
    let before = revoked(&view);
    Ok(match effect(&mut stage, &mut view, command, command.stamp_us)? {
        Err(refusal) => Some(Trial::Refused(refusal)),
        // An unchanged epoch means that the command created an approval request, which only `meta` can hold.
        Ok(()) if before.is_some() && revoked(&view) == before => Some(Trial::NeedsMeta),
        Ok(()) => None,
    })
}
