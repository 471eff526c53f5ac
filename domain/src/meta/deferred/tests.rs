use super::logout::Logout;
use super::queue::Queue;
use super::revocations::{LOCKED_OUT, Subject};
use super::rows::{Deferred, MAX_DEFERRED, MAX_DEFERRED_SIGN_OUTS, all, head};
use super::trial::{Trial, trial};
use crate::base::ids::{ClusterId, PersonId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::meta::command::account::AccountAction;
use crate::meta::command::{MetaAction, MetaBatch, MetaCommand};
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{CredentialKind, id_of_hash, password_id};
use crate::meta::model::placement::NodeInfo;
use crate::meta::outcome::MetaOutcome;
use crate::meta::state::Meta;
use crate::meta::view::PersonEpoch;
use crate::model::content::Content;
use crate::properties::golden::{golden, rows_of};
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::rules::rule_id::RuleId;
use crate::store::rows::MemRows;
use crate::testkit::{ANN, BOB, CID, SHARD, World, command};

const NOW_S: i64 = 1_700_000_000;
const OPERATES: RuleId = RuleId::OperatorsOperate;
const OWN: RuleId = RuleId::PeopleKeepAccounts;

/// An office's replica of `meta`, and the office's first shard. Ann and Cid are operators.
struct Site {
    meta: Meta,
    rows: MemRows,
    first: World,
    /// The commands in `first`.
    queue: Queue,
    /// The feature level at which commands are deferred.
    level: u64,
    batches: Vec<(String, Vec<u8>)>,
}

fn meta_command(number: u64, actor: PersonId, rule: RuleId, action: MetaAction) -> MetaCommand {
    let Command { request, stamp_us, .. } = command(number, actor, Action::ForgetMarks {}, &Content::default());
    MetaCommand { request, actor, stamp_us, level: 3, rule: rule.number(), salt: Salt([9; 32]), action }
}

fn change(person: PersonId, changes: Attributes) -> MetaAction {
    MetaAction::Account(AccountAction::ChangeAccount { person, revision: 0, changes })
}

fn suspend(person: PersonId) -> MetaAction {
    change(person, Attributes::default().with(Attribute::Cut, "a thief"))
}

fn revoke(person: PersonId) -> MetaAction {
    MetaAction::RevokePerson { person, not_before_s: 0 }
}

fn secret(kind: CredentialKind, number: u8) -> MetaAction {
    let hash = [number; 32];
    let mut attributes = Attributes::default().with(Attribute::SecretHash, hash);
    attributes.set_number(Attribute::ExpiresS, Some(NOW_S + 3_600));
    let (id, data) = (id_of_hash(&hash), Default::default());
    MetaAction::Account(AccountAction::MakeCredential { id, kind, person: BOB, attributes, data })
}

impl Site {
    fn new() -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        let mut site =
            Self { meta, rows, first: World::empty(), queue: Queue::default(), level: 3, batches: Vec::new() };
        let nodes = vec![NodeInfo { id: 1, name: "node1".into(), site: "boston".into(), address: "host:1".into() }];
        let (cluster, shards) = (ClusterId::from_bytes([8; 16]), vec![(ShardId::from_bytes([1; 16]), vec![1])]);
        let bootstrap = MetaAction::Bootstrap { cluster, nodes, meta: vec![1], shards, for_load_tests: false };
        site.commit(meta_command(1, PersonId::SYSTEM, RuleId::ClusterKeepsItself, bootstrap));
        for (number, person) in (2..).zip([ANN, BOB, CID]) {
            let enroll = MetaAction::EnrollPerson { person, issuer: "https://id".into(), subject: person.to_string() };
            site.commit(meta_command(number, PersonId::SYSTEM, RuleId::ClusterKeepsItself, enroll));
        }
        let mut claimed = Attributes::default();
        claimed.set_number(Attribute::Claimed, Some(NOW_S));
        site.commit(meta_command(5, CID, OWN, change(CID, claimed)));
        site
    }

    fn commit(&mut self, command: MetaCommand) {
        let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands: vec![command] }]);
        assert!(!matches!(applied.outcomes[0], MetaOutcome::Refused(_)), "{:?}", applied.outcomes);
        self.rows.commit(&applied.changes);
    }

    fn waiting(&self) -> Vec<Deferred> {
        let (Ok(waiting), Ok(head)) = (all(&self.first.rows), head(&self.first.rows));
        assert_eq!(head.count, waiting.len() as u64);
        waiting
    }

    fn apply(&mut self, command: Command) {
        let commands = vec![Command { level: self.level, ..command }];
        let batch = Batch { commands: commands.clone() };
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        self.batches.push((commands[0].action.number().to_string(), batch.encode().to_vec()));
        assert!(matches!(self.first.apply(commands)[0], Outcome::Committed { .. }));
        self.update_queue();
    }

    fn update_queue(&mut self) {
        let Ok(queue) = self.queue.update(&self.first.rows, SHARD);
        self.queue = queue;
    }

    fn decide(&self, waiting: &Queue, command: MetaCommand) -> Trial {
        let Ok(decision) = trial(&self.rows, self.meta.view(), waiting, &MetaCommand { level: self.level, ..command });
        decision
    }

    /// Submits a command to the isolated office. Returns `None` if the command is deferred, and otherwise the reason.
    fn submit(&mut self, number: u64, actor: PersonId, rule: RuleId, action: MetaAction) -> Option<Trial> {
        let decision = self.decide(&self.queue, meta_command(number, actor, rule, action));
        let Trial::Defer(defer, content) = decision else { return Some(decision) };
        self.apply(command(number, actor, defer, &content));
        None
    }
}

#[test]
fn isolated_office_defers_revocations_but_not_grants() {
    let mut site = Site::new();
    let readmit = change(BOB, Attributes::default().with(Attribute::Inactive, []).with(Attribute::Cut, []));
    let disguised = change(BOB, Attributes::default().with(Attribute::Cut, "x").with(Attribute::Email, "a@b.example"));
    for grant in [readmit, disguised, secret(CredentialKind::Token, 1), MetaAction::ActivateNode(1)] {
        assert_eq!(site.submit(10, ANN, OPERATES, grant), Some(Trial::NeedsMeta));
    }
    assert_eq!(site.submit(11, ANN, OPERATES, suspend(CID)), Some(Trial::Refused(Refusal::IsOperator)));
    assert_eq!(site.submit(12, ANN, OPERATES, revoke(CID)), None);
    assert_eq!(site.submit(13, ANN, OPERATES, revoke(CID)), Some(Trial::NeedsMeta), "a repeat needs approval");
    assert_eq!(site.submit(14, ANN, OPERATES, suspend(BOB)), None);
    let session = secret(CredentialKind::Browser, 1);
    assert_eq!(site.submit(15, BOB, OWN, session), Some(Trial::Refused(Refusal::PersonInactive)));
    let of_cid = site.queue.revocations().find(|(subject, _)| **subject == Subject::Person(CID)).unwrap().1;
    assert_eq!((of_cid, site.queue.epoch_of(BOB)), (PersonEpoch { epoch: 1, not_before_s: NOW_S + 1 }, LOCKED_OUT));
}

#[test]
fn deferred_request_is_deduplicated_before_and_after_forwarding() {
    let mut site = Site::new();
    assert_eq!(site.submit(10, ANN, OPERATES, revoke(BOB)), None);
    assert!(matches!(site.submit(10, ANN, OPERATES, revoke(BOB)), Some(Trial::Repeated(_))));
    assert_eq!(site.submit(10, ANN, OPERATES, suspend(BOB)), Some(Trial::Refused(Refusal::RequestReused)));
    let Deferred { index, action, .. } = site.waiting().remove(0);
    for number in [20, 21] {
        site.commit(meta_command(10, ANN, OPERATES, action.clone()));
        site.apply(command(number, PersonId::SYSTEM, Action::PassOn { index }, &Content::default()));
    }
    assert_eq!((site.meta.view().epoch_of(BOB).epoch, site.first.shard.record_size()), (1, 2));
    assert!(matches!(site.submit(10, ANN, OPERATES, revoke(BOB)), Some(Trial::Repeated(_))));
    assert_eq!(site.waiting(), []);
}

#[test]
fn deferred_session_is_invalid_after_revocation_in_another_office() {
    let (id, kind, attributes) = (password_id(BOB), CredentialKind::Password, Attributes::default());
    let password = AccountAction::MakeCredential { id, kind, person: BOB, attributes, data: "hash".into() };
    for elsewhere in [revoke(BOB), suspend(BOB), MetaAction::Account(AccountAction::EndCredential(id))] {
        let mut site = Site::new();
        site.commit(meta_command(9, BOB, OWN, MetaAction::Account(password.clone())));
        assert_eq!(site.submit(10, BOB, OWN, secret(CredentialKind::Browser, 1)), None);
        let session = site.waiting().remove(0);
        site.commit(meta_command(11, BOB, OWN, secret(CredentialKind::Browser, 2)));
        assert_eq!(session.is_sign_in_valid(&site.rows), Ok(true));
        site.commit(meta_command(12, ANN, OPERATES, elsewhere));
        assert_eq!(session.is_sign_in_valid(&site.rows), Ok(false));
    }
}

// Promise resources-are-bounded.
#[test]
fn user_at_deferred_session_limit_can_still_sign_out() {
    let mut site = Site::new();
    let refused = (1..).find_map(|n| site.submit(u64::from(n) + 10, BOB, OWN, secret(CredentialKind::Browser, n)));
    assert_eq!((refused, site.waiting().len()), (Some(Trial::Refused(Refusal::TooMany)), 16));
    let id = id_of_hash(&[1; 32]);
    let end = MetaAction::Account(AccountAction::EndCredential(id));
    assert_eq!(site.submit(40, CID, OWN, end.clone()), Some(Trial::Refused(Refusal::CredentialUnknown)));
    assert_eq!(site.submit(41, BOB, OWN, end), None);
    assert!(site.queue.revocations().map(|(subject, _)| subject).eq([&Subject::Token(id.to_string())]));
}

fn sign_out(number: u8) -> MetaAction {
    MetaAction::Account(AccountAction::EndCredential(id_of_hash(&[number; 32])))
}

fn revoke_token() -> MetaAction {
    MetaAction::RevokeToken { token: "stolen".into(), expires_s: 0 }
}

// Promise revoked-within-a-second.
#[test]
fn full_queue_accepts_sign_outs_from_level_4() {
    let (mut site, too_many) = (Site::new(), Some(Trial::Refused(Refusal::TooMany)));
    site.commit(meta_command(10, BOB, OWN, secret(CredentialKind::Browser, 1)));
    let Trial::Defer(defer, content) = site.decide(&site.queue, meta_command(99, ANN, OPERATES, revoke_token())) else {
        panic!("a revocation is deferred")
    };
    let filler = |number| Command { level: 3, ..command(1_000 + number, ANN, defer, &content) };
    let outcomes = site.first.apply((0..=MAX_DEFERRED).map(filler).collect());
    assert_eq!(outcomes.last(), Some(&Outcome::Refused(Refusal::TooMany)));
    site.update_queue();
    assert_eq!(site.submit(100, BOB, OWN, sign_out(1)), too_many, "replicas of release 0.3 would refuse it");

    site.level = 4;
    assert_eq!(site.submit(101, BOB, OWN, sign_out(1)), None);
    assert!(site.queue.is_revoked(id_of_hash(&[1; 32])));
    assert_eq!(site.submit(102, BOB, OWN, sign_out(1)), Some(Trial::Refused(Refusal::CredentialUnknown)));
    assert_eq!(site.submit(103, BOB, OWN, secret(CredentialKind::Browser, 61)), too_many);
    assert_eq!(site.submit(104, ANN, OPERATES, revoke_token()), too_many);
}

// Promise resources-are-bounded.
#[test]
fn sign_outs_have_their_own_limit_and_leave_room_for_other_commands() {
    let mut site = Site { level: 4, ..Site::new() };
    for number in 1..=60 {
        site.commit(meta_command(u64::from(number) + 10, BOB, OWN, secret(CredentialKind::Browser, number)));
    }
    for number in 1..60 {
        assert_eq!(site.submit(u64::from(number) + 100, BOB, OWN, sign_out(number)), None);
    }
    let of_cid = Deferred { actor: CID, holder: Some(CID), ..site.waiting().remove(0) };
    let mut waiting = Queue::default();
    (0..MAX_DEFERRED_SIGN_OUTS).for_each(|index| waiting.push(Deferred { index, ..of_cid.clone() }));
    let last = meta_command(200, BOB, OWN, sign_out(60));
    assert_eq!(site.decide(&waiting, last.clone()), Trial::Refused(Refusal::TooMany));
    for (actor, rule, action) in [(ANN, OPERATES, revoke_token()), (BOB, OWN, secret(CredentialKind::Browser, 61))] {
        assert!(matches!(site.decide(&waiting, meta_command(201, actor, rule, action)), Trial::Defer(..)));
    }
    waiting.remove(0);
    assert!(matches!(site.decide(&waiting, last), Trial::Defer(..)));
}

fn record(logout: Logout, expires_s: i64) -> MetaAction {
    MetaAction::RevokeToken { token: logout.to_string(), expires_s }
}

// Promise sign-in-is-safe.
#[test]
fn recorded_logout_ends_only_the_earlier_sessions_that_it_names() {
    let ended = |logout: Logout, expires_s: i64| {
        let mut site = Site::new();
        for (number, name) in [(1, "office"), (2, "phone"), (3, ""), (4, "office")] {
            let mut session = secret(CredentialKind::Browser, number);
            if let MetaAction::Account(AccountAction::MakeCredential { attributes, .. }) = &mut session
                && !name.is_empty()
            {
                *attributes = attributes.clone().with(Attribute::ExternalId, name);
            }
            site.commit(meta_command(u64::from(number) + 10, BOB, OWN, session));
        }
        assert_eq!(Logout::recorded_by(&record(logout, expires_s)), Some(logout));
        site.commit(meta_command(20, ANN, OPERATES, record(logout, expires_s)));
        let Ok(ids) = logout.open_sessions(&site.rows, site.meta.view());
        Vec::from_iter((1..=4).filter(|number| ids.contains(&id_of_hash(&[*number; 32]))))
    };
    let (earlier, later) = (NOW_S + 3_599, NOW_S + 3_601);
    assert_eq!(ended(Logout::of_session("office"), later), [1, 4]);
    assert_eq!(ended(Logout::Unnamed(BOB), later), [3]);
    assert_eq!(ended(Logout::User(BOB), later), [1, 2, 3, 4]);
    assert_eq!([ended(Logout::User(BOB), earlier), ended(Logout::of_session("other"), later)], [[0; 0]; 2]);
}

// Promise resources-are-bounded.
#[test]
fn logouts_leave_room_for_an_operators_revocation() {
    for level in [3, 4] {
        let mut site = Site { level, ..Site::new() };
        let logout = record(Logout::User(BOB), NOW_S + 60);
        assert_eq!(site.submit(100, ANN, OPERATES, logout.clone()), None);
        let (first, mut waiting) = (site.waiting().remove(0), Queue::default());
        let count = if level == 4 { MAX_DEFERRED_SIGN_OUTS } else { MAX_DEFERRED - 1 };
        (0..count).for_each(|index| waiting.push(Deferred { index, ..first.clone() }));
        let decide = |action| site.decide(&waiting, meta_command(101, ANN, OPERATES, action));
        assert_eq!(decide(logout), Trial::Refused(Refusal::TooMany));
        assert!(matches!(decide(revoke_token()), Trial::Defer(..)));
    }
}

// Promise rolling-upgrades.
#[test]
fn deferred_formats_match_golden_file() {
    let mut site = Site::new();
    assert_eq!(site.submit(10, BOB, OWN, secret(CredentialKind::Browser, 1)), None);
    assert_eq!(site.submit(11, ANN, OPERATES, suspend(BOB)), None);
    for (number, action) in [(12, Action::PassOn { index: 0 }), (13, Action::NoteRevokedPosted { person: BOB })] {
        site.apply(command(number, PersonId::SYSTEM, action, &Content::default()));
    }
    golden("level3_deferred.hex", &[site.batches, rows_of(&site.first.rows)].concat());
}
