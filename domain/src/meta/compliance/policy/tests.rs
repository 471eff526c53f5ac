//! Tests the activation of a policy, and its decisions on which users may communicate.

use super::coverage::{CoverageGap, rules_lost_since};
use super::read::{affected_users, contact, contact_requests, contacts, is_open, may_meet, segments_of};
use crate::base::ids::{ClusterId, GroupId, PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::level::HOOKS;
use crate::lookup::record::record;
use crate::meta::command::account::AccountAction;
use crate::meta::command::policy::PolicyAction;
use crate::meta::command::{MetaAction, MetaBatch, MetaCommand};
use crate::meta::identity;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{CredentialKind, id_of_hash};
use crate::meta::model::placement::NodeInfo;
use crate::meta::model::policy::hook_targets::HookTarget;
use crate::meta::model::policy::rules::{Effect, Rule};
use crate::meta::model::policy::segments::{Segments, Zone};
use crate::meta::model::policy::{Policy, PolicySpec, Segment};
use crate::meta::outcome::MetaOutcome;
use crate::meta::round_trip::policy_row;
use crate::meta::rows::approvals::open_approval_requests;
use crate::meta::state::Meta;
use crate::rules::meeting::Meeting;
use crate::rules::rule_id::RuleId;
use crate::store::rows::{MemRows, Table};

pub(super) const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
pub(super) const BEN: PersonId = PersonId::from_bytes([0xb1; 16]);
pub(super) const CID: PersonId = PersonId::from_bytes([0xc1; 16]);
pub(super) const OLGA: PersonId = PersonId::from_bytes([0x01; 16]);
const OTTO: PersonId = PersonId::from_bytes([0x02; 16]);
const RESEARCH: GroupId = GroupId::from_bytes([1; 16]);
const SALES: GroupId = GroupId::from_bytes([2; 16]);
pub(super) const START_US: i64 = 1_700_000_000_000_000;
pub(super) const OPERATE: RuleId = RuleId::OperatorsOperate;

pub(super) struct World {
    meta: Meta,
    pub(super) rows: MemRows,
    last_request: u8,
}

impl World {
    /// Returns a world in which Ann is in research, Ben is in sales, and Olga and Otto are operators.
    pub(in crate::meta) fn new() -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        let mut world = Self { meta, rows, last_request: 0 };
        let node = NodeInfo { id: 1, name: "n".into(), site: "s".into(), address: "a:1".into() };
        let shards = vec![(ShardId::from_bytes([1; 16]), vec![1])];
        let bootstrap = MetaAction::Bootstrap {
            cluster: ClusterId::from_bytes([8; 16]),
            nodes: vec![node],
            meta: vec![1],
            shards,
            for_load_tests: false,
        };
        assert_eq!(world.run(PersonId::SYSTEM, OPERATE, bootstrap), Ok(()));
        for (person, name) in [(ANN, "ann"), (BEN, "ben"), (CID, "cid")] {
            let attributes = Attributes::default().with(Attribute::UserName, name);
            let make = AccountAction::MakeAccount { person, issuer: "i".into(), subject: name.into(), attributes };
            world.ok(PersonId::SYSTEM, RuleId::DirectoryKeepsPeople, make);
        }
        for (person, secret) in [(OLGA, [7; 32]), (OTTO, [8; 32])] {
            let mut attributes = Attributes::default().with(Attribute::SecretHash, secret);
            attributes.set_number(Attribute::ExpiresS, Some(1_701_000_000));
            attributes.set_flag(Attribute::Operator, true);
            let (id, kind) = (id_of_hash(&secret), CredentialKind::Invitation);
            let invite =
                AccountAction::MakeCredential { id, kind, person: PersonId::SYSTEM, attributes, data: "".into() };
            world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, invite);
            let attributes = Attributes::default().with(Attribute::UserName, person.to_string());
            let accept = AccountAction::AcceptInvitation { invitation: id, person, attributes, data: "".into() };
            world.ok(person, RuleId::InvitedEnter, accept);
        }
        for (group, name, person) in [(RESEARCH, "research", ANN), (SALES, "sales", BEN)] {
            let attributes = Attributes::default().with(Attribute::Name, name);
            world.ok(OLGA, OPERATE, AccountAction::MakeGroup { group, attributes });
            world.ok(OLGA, OPERATE, AccountAction::ChangeMembers { group, add: vec![person], remove: vec![] });
        }
        world
    }

    fn run(&mut self, actor: PersonId, rule: RuleId, action: MetaAction) -> Result<(), Refusal> {
        self.last_request += 1;
        let (request, stamp_us) =
            (RequestId::from_bytes([self.last_request; 16]), START_US + i64::from(self.last_request));
        let command =
            MetaCommand { request, actor, stamp_us, level: 2, rule: rule.number(), salt: Salt([9; 32]), action };
        assert_eq!(MetaCommand::decode(&command.encode()).as_ref(), Ok(&command));
        let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands: vec![command] }]);
        self.rows.commit(&applied.changes);
        for (table, key, value) in self.rows.iter() {
            if matches!(table, Table::Book | Table::Contact | Table::ContactAsk) {
                assert_eq!(policy_row(table, key, value), Ok(value.to_vec()));
            }
        }
        let Ok(reloaded) = Meta::load(&self.rows);
        assert_eq!(reloaded.view(), self.meta.view());
        match applied.outcomes[0] {
            MetaOutcome::Refused(refusal) => Err(refusal),
            _ => Ok(()),
        }
    }

    fn ok(&mut self, actor: PersonId, rule: RuleId, action: AccountAction) {
        assert_eq!(self.run(actor, rule, MetaAction::Account(action.clone())), Ok(()), "{action:?}");
    }

    pub(super) fn run_policy_action(
        &mut self,
        actor: PersonId,
        rule: RuleId,
        action: PolicyAction,
    ) -> Result<(), Refusal> {
        self.run(actor, rule, MetaAction::Policy(action))
    }

    /// Returns a world in which Olga and Otto have activated a barrier between research and sales.
    fn with_barrier() -> Self {
        let mut world = Self::new();
        assert_eq!(world.run_policy_action(OLGA, OPERATE, PolicyAction::Propose(Box::new(barrier_policy()))), Ok(()));
        assert_eq!(world.meta.view().policy_version, 0, "no change without approval");
        let Ok(open) = open_approval_requests(&world.rows);
        let confirm = MetaAction::Account(AccountAction::Approve(open[0].0));
        assert_eq!(world.run(OLGA, OPERATE, confirm.clone()), Err(Refusal::OwnAct));
        assert_eq!(world.run(OTTO, OPERATE, confirm), Ok(()));
        assert_eq!((world.meta.view().policy_version, &*world.meta.view().policy), (1, &barrier_policy()));
        world
    }

    fn meeting(&self, pair: [PersonId; 2]) -> Meeting {
        let Ok(verdict) = may_meet(&self.rows, &self.meta.view().policy, pair, START_US + 1_000);
        verdict.meeting
    }
}

fn barrier_policy() -> Policy {
    let segment = |name: &str, group| Segment { name: name.into(), groups: vec![group], people: vec![] };
    let between = [Segments::of(0), Segments::of(1)];
    let rules = vec![Rule { name: "wall".into(), effect: Effect::Barrier, between, note: String::new() }];
    let segments = vec![segment("research", RESEARCH), segment("sales", SALES)];
    Policy::new(PolicySpec { segments, rules, approvers: Segments::of(0), ..PolicySpec::default() }).expect("a policy")
}

// Promise barriers-hold: A policy change needs a second approval, and no decision uses an older policy than the
// shard's.
#[test]
fn approved_barrier_follows_current_group_membership() {
    let mut world = World::with_barrier();
    assert_eq!((world.meeting([ANN, BEN]), world.meeting([ANN, CID])), (Meeting::Never, Meeting::Free));
    let size = world.meta.record_size();
    let moved = AccountAction::ChangeMembers { group: SALES, add: vec![CID], remove: vec![BEN] };
    world.ok(OLGA, OPERATE, moved);
    assert_eq!((world.meeting([BEN, ANN]), world.meeting([ANN, CID])), (Meeting::Free, Meeting::Never));
    let Ok(entries) = record(&world.rows, ShardId::META, size, 10, 1 << 20);
    assert_eq!(affected_users(&world.rows, &entries[0]), Ok(vec![CID, BEN]));
    world.ok(OLGA, OPERATE, AccountAction::ChangeMembers { group: SALES, add: vec![], remove: vec![CID] });
    let end = MetaAction::Account(AccountAction::EndGroup(SALES));
    assert_eq!(world.run(OLGA, OPERATE, end), Err(Refusal::GroupInBook), "the barrier refers to the group");
    let again = MetaAction::Account(AccountAction::RequestApproval(ApprovalAction::ActivatePolicy { version: 1 }));
    assert_eq!(world.run(OLGA, OPERATE, again), Err(Refusal::InvalidAction), "versions only grow");
}

#[test]
fn policy_with_webhook_targets_is_refused_below_their_level() {
    let host = "example.com".parse().expect("a host");
    let hook_targets = vec![HookTarget { host, port: None, networks: vec![], allow_http: false, internal: false }];
    let policy = Policy::new(PolicySpec { hook_targets, ..PolicySpec::default() }).expect("a policy");
    let propose = PolicyAction::Propose(Box::new(policy));
    assert_eq!(MetaAction::Policy(propose.clone()).min_level(), HOOKS, "earlier releases cannot decode it");
    assert_eq!(World::new().run_policy_action(OLGA, OPERATE, propose), Err(Refusal::LevelTooLow));
}

#[test]
fn rules_lost_through_group_change_list_affected_users() {
    let (earlier, mut world) = (World::with_barrier(), World::with_barrier());
    assert_eq!(rules_lost_since(&world.rows, &earlier.rows, &barrier_policy()), Ok(vec![]));
    world.ok(OLGA, OPERATE, AccountAction::ChangeMembers { group: SALES, add: vec![CID], remove: vec![BEN] });
    let lost = CoverageGap { rule: "wall".into(), people: 1, examples: vec![BEN] };
    assert_eq!(rules_lost_since(&world.rows, &earlier.rows, &barrier_policy()), Ok(vec![lost]));
}

#[test]
fn new_external_account_reports_already_enrolled_id_as_affected() {
    let mut world = World::with_barrier();
    let dan = PersonId::from_bytes([0xd1; 16]);
    let (issuer, subject) = ("https://id".to_owned(), "dan".to_owned());
    let enroll = MetaAction::EnrollPerson { person: dan, issuer: issuer.clone(), subject: subject.clone() };
    assert_eq!(world.run(PersonId::SYSTEM, RuleId::ClusterKeepsItself, enroll), Ok(()));
    let (size, other) = (world.meta.record_size(), PersonId::from_bytes([0xd2; 16]));
    let mut attributes = Attributes::default().with(Attribute::Name, "Dan");
    attributes.set_number(Attribute::Zone, Some(Zone::Outside as i64));
    world.ok(OLGA, OPERATE, AccountAction::MakeAccount { person: other, issuer, subject, attributes });
    let Ok(entries) = record(&world.rows, ShardId::META, size, 10, 1 << 20);
    assert_eq!(affected_users(&world.rows, &entries[0]), Ok(vec![dan]), "the enrolled id is reported");
}

#[test]
fn bot_inherits_owners_segments_and_zone() {
    let mut world = World::with_barrier();
    let bot = PersonId::from_bytes([0xbb; 16]);
    let mut attributes = Attributes::default().with(Attribute::Name, "Builds").with(Attribute::Owner, ANN.as_bytes());
    attributes.set_flag(Attribute::Bot, true);
    let make = AccountAction::MakeAccount { person: bot, issuer: "hansard".into(), subject: "1".into(), attributes };
    world.ok(ANN, RuleId::PeopleKeepAccounts, make);
    assert_eq!((world.meeting([bot, BEN]), world.meeting([bot, ANN])), (Meeting::Never, Meeting::Free));
    let (mut nested_bot, mut outside) =
        (Attributes::default().with(Attribute::Owner, bot.as_bytes()), Attributes::default());
    nested_bot.set_flag(Attribute::Bot, true);
    let (person, issuer, subject) = (PersonId::from_bytes([0xbc; 16]), "hansard".into(), "2".into());
    let make = MetaAction::Account(AccountAction::MakeAccount { person, issuer, subject, attributes: nested_bot });
    assert_eq!(world.run(bot, RuleId::PeopleKeepAccounts, make), Err(Refusal::NotAllowed), "no bot hides its owner");
    outside.set_number(Attribute::Zone, Some(Zone::Outside as i64));
    world.ok(OLGA, OPERATE, AccountAction::ChangeAccount { person: ANN, revision: 0, changes: outside });
    let Ok(Some(seen)) = identity::read::person(&world.rows, bot) else { panic!("the bot is missing") };
    assert_eq!(seen.account.attributes.number(Attribute::Zone), Some(Zone::Outside as i64));
    let Ok(segments) = segments_of(&world.rows, &barrier_policy(), bot);
    assert_eq!(segments.zones().collect::<Vec<_>>(), [Zone::Outside]);
}

// Promise barriers-hold.
#[test]
fn external_users_need_an_approved_unexpired_contact() {
    let mut world = World::new();
    let outside = |person| {
        let mut changes = Attributes::default();
        changes.set_number(Attribute::Zone, Some(Zone::Outside as i64));
        MetaAction::Account(AccountAction::ChangeAccount { person, revision: 0, changes })
    };
    assert_eq!(world.run(OLGA, OPERATE, outside(CID)), Err(Refusal::NoBook));
    let mut world = World::with_barrier();
    assert_eq!(world.run(OLGA, OPERATE, outside(CID)), Ok(()));
    assert_eq!(world.meta.view().epoch_of(CID).epoch, 1, "sessions are notified");
    assert_eq!(world.meeting([BEN, CID]), Meeting::Ask);
    let request = |person, name: &str| PolicyAction::RequestContact {
        person,
        name: name.into(),
        reason: "a deal".into(),
        room: None,
    };
    assert_eq!(world.run_policy_action(BEN, RuleId::PeopleKeepAccounts, request(CID, "cid")), Ok(()));
    assert_eq!(
        world.run_policy_action(BEN, RuleId::PeopleKeepAccounts, request(PersonId::SYSTEM, "nobody")),
        Ok(()),
        "same outcome"
    );
    let until_us = START_US + 500;
    let allow = |request, until_us| PolicyAction::AllowContact { pair: [CID, BEN], until_us, request };
    assert_eq!(world.run_policy_action(BEN, RuleId::ApproversDecide, allow(1, until_us)), Err(Refusal::NotApprover));
    let other = PolicyAction::AllowContact { pair: [CID, OTTO], until_us, request: 1 };
    assert_eq!(world.run_policy_action(OLGA, OPERATE, other), Err(Refusal::ContactUnknown), "no request for these two");
    assert_eq!(
        world.run_policy_action(ANN, RuleId::ApproversDecide, allow(1, until_us)),
        Ok(()),
        "the policy names research"
    );
    assert_eq!(world.run_policy_action(ANN, RuleId::ApproversDecide, allow(1, until_us)), Err(Refusal::ContactUnknown));
    let Ok(waiting) = contact_requests(&world.rows, 0, 10, is_open);
    assert_eq!(
        waiting.items.iter().map(|(number, request)| (*number, &request.name[..])).collect::<Vec<_>>(),
        [(2, "nobody")]
    );
    let Ok(Some(found)) = contact(&world.rows, [BEN, CID]) else { panic!("the contact exists in either order") };
    assert!(found.is_active(until_us - 1) && !found.is_active(until_us) && found.by == ANN);
    assert_eq!(world.meeting([BEN, CID]), Meeting::Ask, "the contact has expired");
    assert_eq!(world.run_policy_action(OLGA, OPERATE, allow(0, 0)), Ok(()));
    assert_eq!(world.meeting([BEN, CID]), Meeting::Contact);
    let end = PolicyAction::EndContact([BEN, CID]);
    assert_eq!(
        world.run_policy_action(PersonId::SYSTEM, RuleId::ClusterKeepsItself, end.clone()),
        Err(Refusal::InvalidAction)
    );
    assert_eq!(world.run_policy_action(CID, RuleId::ApproversDecide, end), Ok(()), "either user may end a contact");
    assert_eq!(world.meeting([BEN, CID]), Meeting::Ask);
    let Ok(none) = contacts(&world.rows, None, None, 10, START_US);
    assert!(none.items.is_empty());
}

#[test]
fn approver_zone_lets_users_and_their_bots_approve_contacts() {
    let mut world = World::new();
    let approvers = Segments::zone(Zone::Dmz);
    let policy = Policy::new(PolicySpec { approvers, ..PolicySpec::default() }).expect("a policy");
    assert_eq!(world.run_policy_action(OLGA, OPERATE, PolicyAction::Propose(Box::new(policy))), Ok(()));
    assert_eq!(world.run(OTTO, OPERATE, MetaAction::Account(AccountAction::Approve(1))), Ok(()));
    let bot = PersonId::from_bytes([0xbb; 16]);
    let mut attributes = Attributes::default().with(Attribute::Name, "Desk").with(Attribute::Owner, ANN.as_bytes());
    attributes.set_flag(Attribute::Bot, true);
    let make = AccountAction::MakeAccount { person: bot, issuer: "hansard".into(), subject: "1".into(), attributes };
    world.ok(ANN, RuleId::PeopleKeepAccounts, make);
    let allow = PolicyAction::AllowContact { pair: [BEN, CID], until_us: 0, request: 0 };
    for person in [ANN, bot] {
        assert_eq!(world.run_policy_action(person, RuleId::ApproversDecide, allow.clone()), Err(Refusal::NotApprover));
    }
    let mut dmz = Attributes::default();
    dmz.set_number(Attribute::Zone, Some(Zone::Dmz as i64));
    world.ok(OLGA, OPERATE, AccountAction::ChangeAccount { person: ANN, revision: 0, changes: dmz });
    for person in [ANN, bot] {
        assert_eq!(world.run_policy_action(person, RuleId::ApproversDecide, allow.clone()), Ok(()));
    }
    assert_eq!(world.run_policy_action(BEN, RuleId::ApproversDecide, allow), Err(Refusal::NotApprover));
    for own in [ANN, bot] {
        let allow = PolicyAction::AllowContact { pair: [own, CID], until_us: 0, request: 0 };
        assert_eq!(
            world.run_policy_action(ANN, RuleId::ApproversDecide, allow),
            Err(Refusal::NotApprover),
            "another user must approve"
        );
    }
}
