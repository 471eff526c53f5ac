//! Applies one `meta` command: first deduplication, then its effect, then its audit log entry.

pub(super) mod accounts;

use std::borrow::Cow;

use super::cluster::{failover, nodes, pending_homes, placement, restore, shards};
use super::command::account::AccountAction;
use super::command::approval::Approval;
use super::command::failover::FailoverAction;
use super::command::import::ImportAction;
use super::command::shards::ShardAction;
use super::command::social::SocialAction;
use super::command::{MetaAction, MetaCommand};
use super::compliance::{imports, policy, throttle};
use super::context::Cx;
use super::identity::{enrolment, revocation, roles};
use super::outcome::MetaOutcome;
use super::rows::encoding::{ClusterRow, encode_cluster};
use super::rows::{approvals, bots, clock};
use super::view::MetaView;
use crate::audit_log::record::{Header, RefusedCount};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Envelope;
use crate::dedup::{DedupRow, Fingerprint};
use crate::level::{
    ACCOUNTS_NAME_HOLDERS, FIRST, GOVERNED_CONTENT, LOAD_TESTS, OFFICES, REQUESTS_RECORD_CLAIMS, SCHEDULE_TOKENS,
    TWO_PERSON_RULE, WITHDRAWN_ACCESS,
};
use crate::meta::identity::former;
use crate::proposal::outcome::Outcome;
use crate::quota::{self, Quota};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

pub(super) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
) -> Result<MetaOutcome, ReadFailed> {
    if let MetaAction::RecordTime(noted) = &command.action {
        return clock::note(stage, view, command, noted);
    }
    let key = keys::dedup(&keys::pair(command.actor.as_bytes(), command.actor.as_bytes()), command.request);
    if let Some(row) = stage.get(Table::Dedup, &key)? {
        let row = expect_intact(DedupRow::decode(&row), Table::Dedup);
        return handle_retry(stage, view, command, &row);
    }
    if let MetaAction::EnrollPerson { issuer, subject, .. } = &command.action
        && view.cluster.is_some()
        && let Some(person) = enrolment::enrolled(stage, issuer, subject)?
    {
        return Ok(enrolment::enrolled_outcome(view, person, true));
    }
    let time_us = stage.warm.head.next_time(command.stamp_us);
    let last_request = if cfg!(debug_assertions) { Some(approvals::board(stage)?.last_request) } else { None };
    let result = effect(stage, view, command, time_us)?;
    if let Some(before) = last_request {
        assert_declared_approval(&command.action, result, approvals::board(stage)?.last_request > before);
    }
    let fingerprint = record(stage, command, time_us, result)?;
    let outcome = match result {
        Ok(()) => {
            stage.warm.head.level = stage.warm.head.level.max(command.level);
            stage.build_entry_index()?;
            Outcome::Committed { seq: view.revision, time_us, repeated: false }
        }
        Err(refusal) if !refusal.is_final() => return Ok(MetaOutcome::Refused(refusal)),
        Err(refusal) => Outcome::Refused(refusal),
    };
    let number = command.action.kind().number();
    stage.put(Table::Dedup, &key, Some(DedupRow::encode(number, &outcome, &fingerprint, |_| {})));
    to_meta_outcome(stage, view, command, outcome, false)
}

/// Panics if a handler has not treated approval as its command declares.
fn assert_declared_approval(action: &MetaAction, result: Result<(), Refusal>, has_requested: bool) {
    let agrees = match action.approval() {
        Approval::NotNeeded => !has_requested && result != Err(Refusal::SecondPerson),
        Approval::Required => has_requested || result.is_err(),
        Approval::Conditional | Approval::Implicit => true,
        Approval::Prior => !has_requested,
    };
    assert!(agrees, "the handler of {:?} contradicts `Approval::{:?}`", action.kind(), action.approval());
}

/// Applies a command's effect. A refused command changes nothing.
pub(super) fn effect(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    time_us: i64,
) -> Result<Result<(), Refusal>, ReadFailed> {
    let bootstrap = matches!(command.action, MetaAction::Bootstrap { .. });
    if view.cluster.is_none() && !bootstrap {
        return Ok(Err(Refusal::NotFounded));
    }
    let level_before = view.level();
    let result = match &command.action {
        MetaAction::Bootstrap { for_load_tests: true, .. } if command.level < LOAD_TESTS => Err(Refusal::LevelTooLow),
        MetaAction::Bootstrap { cluster, nodes, meta, shards, for_load_tests } => {
            let bootstrap = placement::bootstrap(stage, view, *cluster, nodes, meta, shards);
            if bootstrap.is_ok() {
                view.for_load_tests = *for_load_tests;
            }
            if bootstrap.is_ok() && command.level > FIRST {
                raise(view, command, command.level, time_us);
            }
            bootstrap
        }
        MetaAction::EnrollPerson { person, issuer, subject } => {
            // Users who sign in by themselves are enrolled by the system, which has no quota.
            let counted = match command.actor {
                PersonId::SYSTEM => Ok(()),
                by => quota::count(stage, by, Quota::Person, command.stamp_us)?,
            };
            match counted {
                Ok(()) => enrolment::enroll(stage, *person, issuer, subject)?,
                Err(refusal) => Err(refusal),
            }
        }
        MetaAction::RevokeToken { token, expires_s } => {
            let allowed = revocation::check_can_revoke(&Cx::new(stage, view, command, time_us), token)?;
            match allowed {
                Ok(()) => revocation::revoke_token(stage, view, token, *expires_s, time_us, command.level)?,
                Err(refusal) => Err(refusal),
            }
        }
        MetaAction::RevokePerson { person, not_before_s } => {
            revocation::revoke_all_tokens(&mut Cx::new(stage, view, command, time_us), *person, *not_before_s)?
        }
        MetaAction::RegisterNode(info) => nodes::register(stage, view, info),
        MetaAction::ActivateNode(node) => nodes::activate(stage, view, *node),
        MetaAction::DecommissionNode(node) => nodes::decommission(stage, view, *node),
        MetaAction::RetireNode(node) => nodes::retire(stage, view, *node),
        MetaAction::SetPlacement { shard, voters, epoch } => placement::set(stage, view, *shard, voters, &[], *epoch),
        MetaAction::SetReplicas { .. } if view.level() < OFFICES => Err(Refusal::LevelTooLow),
        MetaAction::SetReplicas { shard, voters, observers, epoch } => {
            placement::set(stage, view, *shard, voters, observers, *epoch)
        }
        MetaAction::RaiseLevel(level) if *level <= view.level() => Err(Refusal::LevelOld),
        MetaAction::RaiseLevel(level) => {
            raise(view, command, *level, time_us);
            Ok(())
        }
        MetaAction::SetNodeKey { node, key, signature } => {
            nodes::set_key(stage, view, *node, *key, signature.is_some())
        }
        MetaAction::Account(action) => accounts::apply(stage, view, command, action, time_us)?,
        MetaAction::Policy(action) => policy::apply(stage, view, command, action, time_us)?,
        MetaAction::Throttle(action) => throttle::apply(stage, view, command, action, time_us)?,
        MetaAction::Restore { .. } if command.actor != PersonId::SYSTEM => Err(Refusal::NotAllowed),
        MetaAction::Restore { cluster, node, .. } => {
            let restored = restore::apply(stage, view, *cluster, node, command.level);
            if restored.is_ok() {
                imports::cancel_approved(stage, time_us)?;
            }
            if restored.is_ok() && command.level > view.level() {
                raise(view, command, command.level, time_us);
            }
            restored
        }
        MetaAction::OrderPlacement { shard, order } => placement::apply_order(stage, view, *shard, *order),
        MetaAction::Shards(action) => shards::apply(stage, view, command, action)?,
        MetaAction::Failover(_) if command.actor != PersonId::SYSTEM => Err(Refusal::NotAllowed),
        MetaAction::Failover(action) => failover::apply(stage, view, action),
        MetaAction::RecordTime(_) => unreachable!("this action creates no entry"),
    };
    if level_before < GOVERNED_CONTENT && view.level() >= GOVERNED_CONTENT {
        bots::index_all(stage)?;
    }
    if view.level() >= WITHDRAWN_ACCESS && !bootstrap && result.is_ok() {
        let cx = &mut Cx::new(stage, view, command, time_us);
        if level_before < WITHDRAWN_ACCESS {
            former::start_backfill(cx);
        }
        former::backfill(cx)?;
    }
    if result.is_ok()
        && command.level >= SCHEDULE_TOKENS
        && let Some(token) = revocation::revoked_token(command.request, &command.action)
    {
        stage.put(Table::EverRevoked, token.as_bytes(), Some(vec![1]));
    }
    if result.is_ok()
        && command.level >= REQUESTS_RECORD_CLAIMS
        && command.rule == RuleId::OperatorsOperate.number()
        && matches!(command.action, MetaAction::Account(_) | MetaAction::Policy(_) | MetaAction::RevokePerson { .. })
    {
        roles::record_requester(&mut Cx::new(stage, view, command, time_us))?;
    }
    let changes_view = match &command.action {
        MetaAction::EnrollPerson { .. } | MetaAction::Policy(_) | MetaAction::Throttle(_) => false,
        MetaAction::Account(action) => {
            action.may_revoke() || (command.level >= TWO_PERSON_RULE && action.changes_owner())
        }
        _ => true,
    };
    if result.is_ok() && changes_view {
        failover::end_waits_for_voters(stage, view);
        pending_homes::settle(stage, view);
        view.revision += 1;
        let cluster = view.cluster.expect("bootstrapped by now");
        let &mut MetaView { raised_to, raised_us, revision, previous_ids: ref before, for_load_tests, .. } = view;
        let row = ClusterRow { cluster, raised_to, raised_us, revision, before: before.clone(), for_load_tests };
        stage.put(Table::Cluster, keys::SINGLE, Some(encode_cluster(&row)));
    }
    Ok(result)
}

/// Raises the feature level. The row format of level 1 has no field for the time, so a level 1 command stores 0.
fn raise(view: &mut MetaView, command: &MetaCommand, level: u64, time_us: i64) {
    view.raised_to = level;
    view.raised_us = if command.level > FIRST { time_us } else { 0 };
}

/// Appends the command's entry to the audit log, as committed or refused. Returns the fingerprint for deduplication.
fn record(
    stage: &mut Stage<'_>,
    command: &MetaCommand,
    time_us: i64,
    result: Result<(), Refusal>,
) -> Result<Fingerprint, ReadFailed> {
    let logged_action = logged_action(stage, command)?;
    let kind = if result.is_ok() { command.action.kind() } else { Kind::Refused };
    let index = stage.warm.head.size;
    let mut header = Header::new(stage.shard, index, time_us, kind, command.actor, command.request);
    header.level = command.level;
    match &*logged_action {
        MetaAction::EnrollPerson { person, .. } | MetaAction::RevokePerson { person, .. } => {
            header.person = Some(*person)
        }
        MetaAction::RegisterNode(info) | MetaAction::Restore { node: info, .. } => header.node = Some(info.id),
        MetaAction::ActivateNode(node) | MetaAction::DecommissionNode(node) | MetaAction::RetireNode(node) => {
            header.node = Some(*node);
        }
        MetaAction::SetNodeKey { node, .. } => header.node = Some(*node),
        MetaAction::SetPlacement { shard, epoch, .. } | MetaAction::SetReplicas { shard, epoch, .. } => {
            (header.subject_shard, header.epoch) = (Some(*shard), Some(*epoch));
        }
        MetaAction::Failover(FailoverAction::HandOver { shard, successor, .. }) => {
            (header.subject_shard, header.node) = (Some(*shard), Some(successor.node));
        }
        MetaAction::Failover(FailoverAction::Begin { .. })
        | MetaAction::Shards(ShardAction::Add { .. } | ShardAction::Cancel) => {}
        MetaAction::OrderPlacement { shard, .. }
        | MetaAction::Shards(
            ShardAction::Place { shard, .. }
            | ShardAction::Open { shard, .. }
            | ShardAction::GiveUp { shard, .. }
            | ShardAction::SetWeight { shard, .. },
        ) => header.subject_shard = Some(*shard),
        MetaAction::RaiseLevel(level) => header.epoch = Some(*level),
        MetaAction::Account(AccountAction::Social(SocialAction::EraseProfile { person, index, .. })) => {
            (header.person, header.target) = (Some(*person), Some(*index));
        }
        // The content cannot hold the import's number, which the request has only just been given.
        MetaAction::Account(AccountAction::Import(ImportAction::Request { .. })) if result.is_ok() => {
            header.epoch = Some(approvals::board(stage)?.last_request);
        }
        MetaAction::Account(action) => header.person = action.person(),
        MetaAction::Policy(action) => header.person = action.person(),
        MetaAction::Throttle(action) => header.person = Some(action.person()),
        MetaAction::Bootstrap { .. } | MetaAction::RevokeToken { .. } | MetaAction::RecordTime(_) => {}
    }
    match result {
        Ok(()) => header.rule = command.rule,
        Err(refusal) => {
            let (action, reason) = (command.action.kind().number(), refusal.number());
            header.refused = Some(RefusedCount { action, reason, count: 1, first_us: time_us, last_us: time_us });
        }
    }
    let content = logged_action.recorded();
    let commitment = command.salt.commit(&content);
    stage.record(&header, &commitment, &command.salt, &Envelope::clear(content));
    // A retry is recognised by the action as it was requested, not as it was logged.
    let requested = match logged_action {
        Cow::Borrowed(_) => commitment,
        Cow::Owned(_) => command.salt.commit(&command.action.recorded()),
    };
    Ok(Fingerprint::Salted(command.salt, requested))
}

/// Returns the action to write to the audit log. The creator of an account proposes a new user id. If the subject
/// already has an id, it keeps that id, and the entry names it instead.
fn logged_action<'a>(stage: &Stage<'_>, command: &'a MetaCommand) -> Result<Cow<'a, MetaAction>, ReadFailed> {
    if let MetaAction::Account(action) = &command.action
        && command.level >= ACCOUNTS_NAME_HOLDERS
        && let Some((issuer, subject)) = action.subject()
        && let Some(holder) = enrolment::enrolled(stage, &issuer, &subject)?
        && action.person() != Some(holder)
    {
        return Ok(Cow::Owned(MetaAction::Account(action.with_person(holder))));
    }
    Ok(Cow::Borrowed(&command.action))
}

/// Returns the original outcome of a retried request. Refuses a different request that reuses the id.
fn handle_retry(
    stage: &mut Stage<'_>,
    view: &MetaView,
    command: &MetaCommand,
    row: &DedupRow,
) -> Result<MetaOutcome, ReadFailed> {
    let same = row.action == command.action.kind().number()
        && match &row.fingerprint {
            Fingerprint::Salted(salt, commitment) => salt.commit(&command.action.recorded()) == *commitment,
            Fingerprint::Event | Fingerprint::Nothing => false,
        };
    // Each retry of an enrolment proposes a new user id, so its fingerprint differs. The subject identifies it instead.
    let enrolment =
        matches!(command.action, MetaAction::EnrollPerson { .. }) && row.action == Kind::PersonEnrolled.number();
    if !same && !enrolment {
        let time_us = stage.warm.head.next_time(command.stamp_us);
        record(stage, command, time_us, Err(Refusal::RequestReused))?;
        return Ok(MetaOutcome::Refused(Refusal::RequestReused));
    }
    to_meta_outcome(stage, view, command, row.outcome, true)
}

fn to_meta_outcome(
    stage: &Stage<'_>,
    view: &MetaView,
    command: &MetaCommand,
    outcome: Outcome,
    repeated: bool,
) -> Result<MetaOutcome, ReadFailed> {
    let (revision, time_us) = match outcome {
        Outcome::Committed { seq, time_us, .. } => (seq, time_us),
        Outcome::Refused(refusal) => return Ok(MetaOutcome::Refused(refusal)),
    };
    if let MetaAction::EnrollPerson { issuer, subject, .. } = &command.action {
        return Ok(match enrolment::enrolled(stage, issuer, subject)? {
            Some(person) => enrolment::enrolled_outcome(view, person, repeated),
            None => MetaOutcome::Refused(Refusal::RequestReused),
        });
    }
    Ok(MetaOutcome::Committed { revision, time_us, repeated })
}
