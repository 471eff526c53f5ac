//! Precautions against decisions that a restore has lost. Legal holds may have been placed and retention extended, so
//! the restored retention rules erase nothing until they have been reviewed. Approval requests may have been rejected,
//! so none takes effect automatically.

use hansard_domain::limits::MAX_HOLDS;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::compliance::approvals::open_approval_requests;
use hansard_domain::meta::compliance::audit::{AuditAction, Extent, RetentionTarget, holds, retention};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::{ClusterId, HoldId, Rows, RuleId};

pub(super) struct Restored<'a> {
    /// The cluster's new id.
    pub(super) cluster: ClusterId,
    /// The origin of the restored state.
    pub(super) source: &'a str,
    /// No restored entry is later than this, in microseconds UTC.
    pub(super) until_us: i64,
}

/// Builds the precautionary actions to apply after a restore, using the given id for the hold.
pub(super) fn precautions<R: Rows>(
    rows: &R,
    restored: &Restored<'_>,
    hold: HoldId,
) -> Result<Vec<MetaAction>, R::Error> {
    let automatic = open_approval_requests(rows)?.into_iter().filter(|(_, approval)| approval.auto_approve_us != 0);
    let refused = automatic.map(|(approval, _)| AccountAction::Reject(approval));
    let rules = retention(rows)?.into_iter().filter(|(_, seconds)| *seconds > 0);
    let rules: Vec<RetentionTarget> = rules.map(|(target, _)| target).collect();
    let kept = if rules.is_empty() {
        Vec::new()
    } else if holds(rows)?.1.len() < MAX_HOLDS {
        hold_everything(restored, hold)
    } else {
        // The limit of holds is reached, which must not fail the restore, so disable the retention rules instead.
        rules.into_iter().map(|target| AuditAction::SetRetention { target, rule: Some(0) }).collect()
    };
    Ok(refused.chain(kept.into_iter().map(AccountAction::Audit)).map(MetaAction::Account).collect())
}

/// Opens a case for the restore, and places a legal hold on all restored messages.
fn hold_everything(restored: &Restored<'_>, hold: HoldId) -> Vec<AuditAction> {
    let Restored { cluster, source, until_us } = restored;
    let case = format!("restore-{:.8}", cluster.to_string());
    let reason = format!(
        "The cluster was restored from {source}. Any later legal holds and retention extensions were lost. Apply \
         them again, then lift this hold. Until then, no restored message can be erased."
    );
    let title = "Restored: check legal holds and retention".to_owned();
    let extent = Extent { until_us: *until_us, ..Extent::default() };
    vec![
        AuditAction::SaveCase { number: case.clone(), title, closed: false },
        AuditAction::PlaceHold { hold, case, reason, extent },
    ]
}

/// Returns the policy rule under which a restore performs this action.
pub(super) fn rule(action: &MetaAction) -> RuleId {
    match action {
        // Apply requires this rule for audit actions and erasures.
        MetaAction::Account(AccountAction::Audit(_) | AccountAction::Social(_)) => RuleId::ClusterKeepsItself,
        _ => RuleId::OperatorsRestore,
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::level::NEWEST;
    use hansard_domain::meta::compliance::approvals::ApprovalAction;
    use hansard_domain::meta::identity::{Attribute, Attributes};
    use hansard_domain::meta::{Meta, MetaBatch, MetaCommand, MetaOutcome, NodeInfo};
    use hansard_domain::{MemRows, PersonId, RequestId, Salt, ShardId};

    use super::*;

    const NOW_US: i64 = 1_700_000_000_000_000;
    const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
    const BEN: PersonId = PersonId::from_bytes([0xb1; 16]);
    const CLUSTER: ClusterId = ClusterId::from_bytes([9; 16]);

    struct World {
        rows: MemRows,
        meta: Meta,
        drawn: u8,
    }

    impl World {
        fn new() -> Self {
            let rows = MemRows::default();
            let Ok(meta) = Meta::load(&rows);
            let mut world = Self { rows, meta, drawn: 0 };
            let node = NodeInfo { id: 1, name: "n".into(), site: "s".into(), address: "a:1".into() };
            let (cluster, shards) = (ClusterId::from_bytes([8; 16]), vec![(ShardId::from_bytes([1; 16]), vec![1])]);
            let bootstrap =
                MetaAction::Bootstrap { cluster, nodes: vec![node], meta: vec![1], shards, for_load_tests: false };
            world.run(PersonId::SYSTEM, RuleId::ClusterKeepsItself, vec![bootstrap]);
            world
        }

        /// Applies actions, and asserts that none is refused.
        fn run(&mut self, actor: PersonId, rule: RuleId, actions: Vec<MetaAction>) {
            self.drawn += 1;
            let commands = actions.into_iter().enumerate().map(|(at, action)| {
                let mut request = [self.drawn; 16];
                request[..8].copy_from_slice(&(at as u64).to_be_bytes());
                let (request, salt, rule) = (RequestId::from_bytes(request), Salt([7; 32]), rule.number());
                MetaCommand { request, actor, stamp_us: NOW_US, level: NEWEST, rule, salt, action }
            });
            let batch = MetaBatch { commands: commands.collect() };
            let Ok(applied) = self.meta.apply(&self.rows, &[&batch]);
            self.rows.commit(&applied.changes);
            for (outcome, command) in applied.outcomes.iter().zip(&batch.commands) {
                assert!(!matches!(outcome, MetaOutcome::Refused(_)), "{outcome:?}: {:?}", command.action);
            }
        }

        fn precautions(&self) -> Vec<MetaAction> {
            let restored = Restored { cluster: CLUSTER, source: "backup 1", until_us: NOW_US + 1 };
            let Ok(actions) = precautions(&self.rows, &restored, HoldId::from_bytes([1; 16]));
            actions
        }

        fn restore(&mut self) {
            for action in self.precautions() {
                self.run(PersonId::SYSTEM, rule(&action), vec![action]);
            }
        }

        /// Makes `person` an operator, as if the company's identity provider had named them.
        fn name_operator(&mut self, person: PersonId) {
            let enroll = MetaAction::EnrollPerson { person, issuer: "i".into(), subject: "operator".into() };
            self.run(PersonId::SYSTEM, RuleId::ClusterKeepsItself, vec![enroll]);
            let mut changes = Attributes::default();
            changes.set_number(Attribute::Claimed, Some(NOW_US / 1_000_000));
            let note = AccountAction::ChangeAccount { person, revision: 0, changes };
            self.run(person, RuleId::PeopleKeepAccounts, vec![MetaAction::Account(note)]);
        }

        /// Sets a retention period of one hour for all messages, with a second operator's approval.
        fn retain_for_an_hour(&mut self) {
            self.name_operator(ANN);
            let hour = AuditAction::SetRetention { target: RetentionTarget::Everything, rule: Some(3_600) };
            let (request, confirm) = (AccountAction::Audit(hour), AccountAction::Approve(1));
            for (actor, action) in [(ANN, request), (BEN, confirm)] {
                self.run(actor, RuleId::OperatorsOperate, vec![MetaAction::Account(action)]);
            }
            let Ok(rules) = retention(&self.rows);
            assert_eq!(rules, [(RetentionTarget::Everything, 3_600)]);
        }
    }

    // Promise holds-preserve: After a restore, nothing expires and no pending approval request takes effect
    // automatically, until operators have checked what was lost.
    #[test]
    fn restore_places_legal_hold_on_everything_if_retention_is_set() {
        let mut world = World::new();
        assert_eq!(world.precautions(), [], "no precautions are needed without retention");
        world.retain_for_an_hour();
        world.restore();
        let Ok((revision, held)) = holds(&world.rows);
        assert_eq!((revision, held.len()), (1, 1));
        assert!(held[0].people.is_none() && held[0].rooms.is_empty() && held[0].words.is_empty());
        assert!(held[0].has_time(0) && held[0].has_time(NOW_US), "the hold covers all times");
    }

    // Promise holds-preserve.
    #[test]
    fn restore_rejects_approval_requests_that_would_apply_automatically() {
        let mut world = World::new();
        let ann = MetaAction::EnrollPerson { person: ANN, issuer: "i".into(), subject: "ann".into() };
        world.run(PersonId::SYSTEM, RuleId::ClusterKeepsItself, vec![ann]);
        let operator = ApprovalAction::SetOperator { person: ANN, operator: true };
        world.run(BEN, RuleId::OperatorsOperate, vec![MetaAction::Account(AccountAction::RequestApproval(operator))]);
        let Ok(open) = open_approval_requests(&world.rows);
        assert!(open.len() == 1 && open[0].1.auto_approve_us > NOW_US, "its delay has not passed: {open:?}");
        world.restore();
        let Ok(open) = open_approval_requests(&world.rows);
        assert_eq!(open, []);
    }

    #[test]
    fn restore_disables_retention_at_the_legal_hold_limit() {
        let mut world = World::new();
        world.retain_for_an_hour();
        let place = |number: usize| {
            let mut hold = [0xff; 16];
            hold[..8].copy_from_slice(&(number as u64).to_be_bytes());
            let extent = Extent { until_us: 1, ..Extent::default() };
            AuditAction::PlaceHold { hold: HoldId::from_bytes(hold), case: "1".into(), reason: "court".into(), extent }
        };
        let case = AuditAction::SaveCase { number: "1".into(), title: "A claim".into(), closed: false };
        let actions = [case].into_iter().chain((0..MAX_HOLDS).map(place));
        let actions = actions.map(|action| MetaAction::Account(AccountAction::Audit(action)));
        world.run(ANN, RuleId::OperatorsOperate, actions.collect());
        world.restore();
        let Ok(rules) = retention(&world.rows);
        assert_eq!(rules, [(RetentionTarget::Everything, 0)], "messages are retained indefinitely");
    }
}
