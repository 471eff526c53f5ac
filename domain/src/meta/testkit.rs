//! A bootstrapped `meta` with a few users, for the identity and compliance tests.

pub(super) mod guests;

use super::command::account::AccountAction;
use super::command::{MetaAction, MetaBatch, MetaCommand};
use super::identity::read::person;
use super::model::account::Account;
use super::model::approval::ApprovalAction;
use super::model::attributes::{Attribute, Attributes};
use super::model::credential::{CredentialKind, id_of_hash};
use super::model::placement::NodeInfo;
use super::outcome::MetaOutcome;
use super::state::Meta;
use crate::base::ids::{ClusterId, PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::rules::rule_id::RuleId;
use crate::store::rows::MemRows;

pub(super) const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
pub(super) const BEN: PersonId = PersonId::from_bytes([0xb1; 16]);
pub(super) const CID: PersonId = PersonId::from_bytes([0xc1; 16]);
pub(super) const START_US: i64 = 1_700_000_000_000_000;
const END_S: i64 = 1_701_000_000;

pub(super) struct World {
    pub(super) meta: Meta,
    pub(super) rows: MemRows,
    last_request: u64,
    pub(super) now_us: i64,
    /// The feature level at which commands are proposed.
    pub(super) level: u64,
}

impl World {
    /// Returns a world in which Ann, Ben and Cid have accounts.
    pub(super) fn new() -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        let mut world = Self { meta, rows, last_request: 0, now_us: START_US, level: 2 };
        let node = NodeInfo { id: 1, name: "n".into(), site: "s".into(), address: "a:1".into() };
        let shards = vec![(ShardId::from_bytes([1; 16]), vec![1])];
        let (cluster, nodes) = (ClusterId::from_bytes([8; 16]), vec![node]);
        let bootstrap = MetaAction::Bootstrap { cluster, nodes, meta: vec![1], shards, for_load_tests: false };
        assert!(matches!(world.run(PersonId::SYSTEM, 18, bootstrap), MetaOutcome::Committed { .. }));
        for (person, name) in [(ANN, "ann"), (BEN, "ben"), (CID, "cid")] {
            world.ok(PersonId::SYSTEM, RuleId::DirectoryKeepsPeople, create_account(person, name));
        }
        world
    }

    pub(super) fn run(&mut self, actor: PersonId, rule: u16, action: MetaAction) -> MetaOutcome {
        self.last_request += 1;
        self.now_us += 1_000;
        self.run_as(self.last_request, actor, rule, action)
    }

    /// Lengthens the history by repeating an action. It skips the checks of [`Self::run_as`], which copy all rows.
    pub(super) fn repeat(&mut self, times: usize, actor: PersonId, rule: RuleId, action: &MetaAction) {
        for _ in 0..times {
            self.last_request += 1;
            let commands = vec![self.command(self.last_request, actor, rule.number(), action.clone())];
            let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands }]);
            assert!(!matches!(applied.outcomes[0], MetaOutcome::Refused(_)), "{:?}", applied.outcomes[0]);
            self.rows.commit(&applied.changes);
        }
    }

    fn command(&self, request: u64, actor: PersonId, rule: u16, action: MetaAction) -> MetaCommand {
        let mut id = [0; 16];
        id[8..].copy_from_slice(&request.to_be_bytes());
        let request = RequestId::from_bytes(id);
        let (stamp_us, level) = (self.now_us, self.level);
        MetaCommand { request, actor, stamp_us, level, rule, salt: Salt([9; 32]), action }
    }

    pub(super) fn run_as(&mut self, request: u64, actor: PersonId, rule: u16, action: MetaAction) -> MetaOutcome {
        let command = self.command(request, actor, rule, action);
        assert_eq!(MetaCommand::decode(&command.encode()).as_ref(), Ok(&command));
        let (before, view_before) = (self.rows.clone(), self.meta.view().clone());
        let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands: vec![command] }]);
        self.rows.commit(&applied.changes);
        if let MetaOutcome::Refused(refusal) = applied.outcomes[0] {
            let kept = |rows: &MemRows| {
                let ours = rows.iter().filter(|(table, ..)| *table as u8 >= 16 && *table != crate::Table::EntryIndex);
                ours.map(|(table, key, value)| (table, key.to_vec(), value.clone())).collect::<Vec<_>>()
            };
            assert_eq!(kept(&self.rows), kept(&before), "{refusal:?} changes nothing");
        }
        let view = self.meta.view();
        let has_revoked = view.tokens != view_before.tokens || view.people != view_before.people;
        assert!(!has_revoked || view.revision > view_before.revision, "routers receive revocations by revision");
        let Ok(reloaded) = Meta::load(&self.rows);
        assert_eq!((reloaded.view(), reloaded.record_root()), (self.meta.view(), self.meta.record_root()));
        applied.outcomes[0]
    }

    pub(super) fn ok(&mut self, actor: PersonId, rule: RuleId, action: AccountAction) {
        let outcome = self.run(actor, rule.number(), MetaAction::Account(action.clone()));
        assert!(matches!(outcome, MetaOutcome::Committed { repeated: false, .. }), "{action:?}: {outcome:?}");
    }

    pub(super) fn refused(&mut self, actor: PersonId, rule: RuleId, action: AccountAction) -> Refusal {
        match self.run(actor, rule.number(), MetaAction::Account(action.clone())) {
            MetaOutcome::Refused(refusal) => refusal,
            outcome => panic!("{action:?}: {outcome:?}"),
        }
    }

    pub(super) fn account(&self, id: PersonId) -> Account {
        let Ok(Some(found)) = person(&self.rows, id) else { panic!("{id} is known") };
        found.account
    }

    /// Returns a world in which Olga became an operator through an invitation from a node's machine.
    pub(super) fn with_operator() -> Self {
        let mut world = Self::new();
        let secret = [7; 32];
        world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, invitation(secret, PersonId::SYSTEM, true));
        let named = Attributes::default().with(Attribute::UserName, "olga").with(Attribute::Name, "Olga");
        let olga = PersonId::from_bytes([0x01; 16]);
        let accept = AccountAction::AcceptInvitation {
            invitation: id_of_hash(&secret),
            person: olga,
            attributes: named,
            data: "$argon2id$".into(),
        };
        world.ok(olga, RuleId::InvitedEnter, accept.clone());
        assert_eq!(world.refused(BEN, RuleId::InvitedEnter, accept), Refusal::CredentialUnknown);
        assert!(world.account(olga).attributes.has(Attribute::Operator));
        world
    }
}

pub(super) const OLGA: PersonId = PersonId::from_bytes([0x01; 16]);

fn create_account(person: PersonId, name: &str) -> AccountAction {
    let attributes = Attributes::default()
        .with(Attribute::UserName, format!("{name}@example.com"))
        .with(Attribute::ExternalId, format!("id-{name}"))
        .with(Attribute::Name, format!("{name} Müller"));
    AccountAction::MakeAccount { person, issuer: "https://id".into(), subject: format!("id-{name}"), attributes }
}

pub(super) fn token(secret: [u8; 32], person: PersonId, kind: CredentialKind) -> AccountAction {
    let mut attributes = Attributes::default().with(Attribute::SecretHash, secret);
    attributes.set_number(Attribute::ExpiresS, Some(END_S));
    AccountAction::MakeCredential { id: id_of_hash(&secret), kind, person, attributes, data: "".into() }
}

pub(super) fn invitation(secret: [u8; 32], by: PersonId, operator: bool) -> AccountAction {
    let AccountAction::MakeCredential { id, mut attributes, data, .. } = token(secret, by, CredentialKind::Invitation)
    else {
        unreachable!("a credential")
    };
    attributes.set_flag(Attribute::Operator, operator);
    AccountAction::MakeCredential { id, kind: CredentialKind::Invitation, person: by, attributes, data }
}

pub(super) const OPERATE: RuleId = RuleId::OperatorsOperate;

/// Returns a world at feature level 3 in which Olga and Ben are operators, with no open approval requests.
pub(super) fn two_operators() -> World {
    let mut world = World::with_operator();
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: true }),
    );
    world.ok(CID, OPERATE, AccountAction::Approve(1));
    world.level = 3;
    world
}
