//! A `meta` for the tests of offices, failovers and added shards. It keeps its commands for their golden files.

use crate::base::ids::{ClusterId, NodeId, PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::meta::compliance::approvals::{ApprovalAction, open_approval_requests};
use crate::meta::identity::AccountAction;
use crate::meta::{Meta, MetaAction, MetaBatch, MetaCommand, MetaOutcome, MetaView, NodeInfo, SiteName};
use crate::rules::rule_id::RuleId;
use crate::store::rows::MemRows;
use crate::testkit::BOB;

pub(super) struct Fixture {
    meta: Meta,
    pub(super) rows: MemRows,
    /// The number of the rule that permits the commands.
    pub(super) rule: u16,
    /// The name and encoding of each command so far.
    pub(super) lines: Vec<(String, Vec<u8>)>,
}

pub(super) fn site(name: &str) -> SiteName {
    SiteName::new(name).expect("a name")
}

pub(super) fn node_at(id: NodeId, site: &str) -> NodeInfo {
    NodeInfo { id, name: format!("node{id}"), site: site.into(), address: format!("h{id}:1") }
}

impl Fixture {
    /// Bootstraps a cluster at feature level 3, with a shard for each list of voters. Nodes 1, 3 and 4 vote in `meta`.
    pub(super) fn bootstrap(nodes: impl Iterator<Item = NodeInfo>, voters: &[[NodeId; 3]], rule: RuleId) -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        let mut company = Self { meta, rows, rule: rule.number(), lines: Vec::new() };
        let (cluster, nodes) = (ClusterId::from_bytes([8; 16]), nodes.collect());
        let shards =
            voters.iter().zip(1..).map(|(voters, n)| (ShardId::from_bytes([n; 16]), voters.to_vec())).collect();
        let bootstrap = MetaAction::Bootstrap { cluster, nodes, meta: vec![1, 3, 4], shards, for_load_tests: false };
        assert_eq!(company.run(PersonId::SYSTEM, bootstrap), Ok(()));
        company
    }

    pub(super) fn view(&self) -> &MetaView {
        self.meta.view()
    }

    pub(super) fn run(&mut self, actor: PersonId, action: MetaAction) -> Result<(), Refusal> {
        self.run_as(self.lines.len() as u8 + 1, actor, action)
    }

    /// Applies a command whose request id, salt and timestamp are derived from `n`.
    pub(super) fn run_as(&mut self, n: u8, actor: PersonId, action: MetaAction) -> Result<(), Refusal> {
        let needed = if let MetaAction::Account(action) = &action { action.min_level() } else { 0 };
        let (name, level, rule) = (format!("{:?}", action.kind()), self.view().level().max(needed).max(3), self.rule);
        let (request, salt) = (RequestId::from_bytes([n; 16]), Salt([n; 32]));
        let commands = vec![MetaCommand { request, actor, stamp_us: n.into(), level, rule, salt, action }];
        let batch = MetaBatch { commands };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        self.lines.push((name, batch.encode().to_vec()));
        let Ok(applied) = self.meta.apply(&self.rows, &[&batch]);
        self.rows.commit(&applied.changes);
        let Ok(again) = Meta::load(&self.rows);
        assert_eq!(again.view(), self.view(), "reloading gives the same view");
        if let MetaOutcome::Refused(refusal) = applied.outcomes[0] { Err(refusal) } else { Ok(()) }
    }

    /// Creates an approval request as the system actor, which needs no account. Returns the action that approves it.
    pub(super) fn request_approval(&mut self, change: ApprovalAction) -> Result<MetaAction, Refusal> {
        let before = self.view().clone();
        self.run(PersonId::SYSTEM, MetaAction::Account(AccountAction::RequestApproval(change)))?;
        assert_eq!(*self.view(), before, "an unapproved request changes nothing");
        let Ok(open) = open_approval_requests(&self.rows);
        let (number, request) = open.first().expect("the request is pending");
        assert!(
            !matches!(change, ApprovalAction::Failover { .. } | ApprovalAction::DeclareLost { .. })
                || request.auto_approve_us == 0,
            "a failover always needs approval"
        );
        Ok(MetaAction::Account(AccountAction::Approve(*number)))
    }

    /// Requests a change, and has Bob approve it.
    pub(super) fn approve(&mut self, change: ApprovalAction) -> Result<(), Refusal> {
        let approval = self.request_approval(change)?;
        self.run(BOB, approval)
    }
}
