//! Tests of branches and their origins on separate shards, and the golden file of branches.

use super::golden::{golden, rows_of};
use crate::base::ids::{ClusterId, PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::MAX_NAME_BYTES;
use crate::meta::compliance::audit::{Extent, ResolvedExtent};
use crate::model::content::Content;
use crate::model::room::{Role, Visibility};
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::branches::{self, OriginView};
use crate::read::retention::{self, MinRetentionState};
use crate::read::{self, HistoryRequest};
use crate::rules::rule_id::RuleId;
use crate::testkit::{ANN, BOB, CID, ROOM, World, command, named};

const BRANCH: RoomId = RoomId::from_bytes([0x20; 16]);
const SYSTEM: PersonId = PersonId::SYSTEM;

/// Two shards: one has `ROOM`, with Ann as owner and Bob as guest, and the other is in an office that cannot reach it.
struct Offices {
    home: World,
    office: World,
}

impl Offices {
    fn new() -> Self {
        Self { home: World::with_bob(Role::Guest), office: World::empty() }
    }

    /// Returns offices in which Bob has created the branch and sent a message at seq 2.
    fn with_branch() -> Self {
        let mut offices = Self::new();
        assert_eq!(offices.enter(BOB), Ok(1));
        assert_eq!(offices.office.run_at(3, BOB, Action::SendMessage { room: BRANCH }, &Content::text("hi")), Ok(2));
        offices
    }

    fn origin(&self, people: &[PersonId]) -> OriginView {
        let Ok(view) = branches::origin_view(&self.home.rows, ROOM, people);
        view
    }

    fn entrance(&self, person: PersonId) -> Result<(Action, Content), Refusal> {
        let Ok(begun) = branches::origin(&self.office.rows, BRANCH);
        self.origin(&[person]).join_command(person, (ROOM, "bangalore"), (BRANCH, begun))
    }

    fn enter(&mut self, person: PersonId) -> Result<u64, Refusal> {
        let (action, content) = self.entrance(person)?;
        self.office.run_at(3, person, action, &content)
    }

    fn act(&mut self, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        self.office.run_at(3, actor, action, &Content::default())
    }

    /// Synchronises the branch's members with its origin, and returns them.
    fn sync_members(&mut self) -> Vec<(PersonId, Role)> {
        let Ok(members) = read::current_members(&self.office.rows, BRANCH);
        let people: Vec<_> = members.iter().map(|member| member.person).collect();
        for action in self.origin(&people).differences(BRANCH, &members) {
            self.act(SYSTEM, action).expect("the system may change members");
        }
        let Ok(members) = read::current_members(&self.office.rows, BRANCH);
        members.iter().map(|member| (member.person, member.role)).collect()
    }

    fn seqs(&self, person: PersonId) -> Result<Vec<u64>, Refusal> {
        let request = HistoryRequest { after: 0, before: 0, limit: 100, limit_bytes: 1 << 20, from_now: false };
        let Ok(page) = read::history(&self.office.rows, person, BRANCH, &request);
        Ok(page?.entries.iter().map(|entry| entry.seq).collect())
    }
}

// Promise members-only.
#[test]
fn branch_admits_only_members_of_its_origin() {
    let mut offices = Offices::with_branch();
    assert_eq!(offices.enter(CID), Err(Refusal::NotMember));
    assert_eq!(offices.act(CID, Action::Join { room: BRANCH }), Err(Refusal::RoomUnknown));
    assert_eq!((offices.enter(ANN), offices.seqs(ANN)), (Ok(3), Ok(vec![1, 2, 3])));
    assert_eq!(
        offices.sync_members(),
        [(ANN, Role::Owner), (BOB, Role::Guest)],
        "the creator keeps his role from the origin"
    );
    for action in [
        Action::Invite { room: BRANCH, person: CID, role: Role::Guest },
        Action::SetRole { room: BRANCH, person: BOB, role: Role::Member },
        Action::NameOwner { room: BRANCH, person: BOB },
    ] {
        assert_eq!(offices.act(ANN, action), Err(Refusal::BranchRoom), "{action:?}");
    }
    assert_eq!(offices.home.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(3));
    assert_eq!((offices.enter(CID), offices.seqs(CID)), (Ok(4), Ok(vec![4])), "no history, as in the origin");
    assert_eq!(offices.act(ANN, Action::Remove { room: BRANCH, person: CID }), Ok(5));
    assert_eq!(offices.enter(CID), Err(Refusal::Removed));
    assert_eq!(offices.act(ANN, Action::Leave { room: BRANCH }), Ok(6), "a branch needs no owner");
}

// Promise members-only.
#[test]
fn branch_membership_follows_its_origin() {
    let mut offices = Offices::with_branch();
    assert!(offices.home.act(ANN, Action::SetRole { room: ROOM, person: BOB, role: Role::Member }).is_ok());
    assert_eq!(offices.sync_members(), [(BOB, Role::Member)]);
    assert!(offices.home.act(ANN, Action::Remove { room: ROOM, person: BOB }).is_ok());
    assert_eq!((offices.sync_members(), offices.enter(BOB)), (vec![], Err(Refusal::NotMember)));
    assert_eq!(offices.enter(ANN), Ok(5));
    assert!(offices.home.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }).is_ok());
    assert_eq!((offices.enter(BOB), offices.seqs(BOB)), (Ok(6), Ok(vec![1, 2, 3, 4, 6])));
    assert!(offices.home.run_at(2, CID, Action::Close { room: ROOM }, &Content::default()).is_ok());
    assert!(offices.origin(&[]).has_ended());
    assert_eq!(offices.entrance(ANN), Err(Refusal::ClosedForGood));
    let remove = Action::Remove { room: ROOM, person: BOB };
    assert_eq!(World::with_bob(Role::Member).act(SYSTEM, remove), Err(Refusal::NotAllowed), "only in branches");
}

// Promise barriers-hold.
#[test]
fn policy_applies_to_joining_a_branch() {
    let mut offices = Offices::with_branch();
    let (action, content) = offices.entrance(ANN).expect("she is a member");
    let mut run_with_rule = |request_number, rule: RuleId| {
        let command =
            Command { level: 3, rule: rule.number(), policy: 1, ..command(request_number, ANN, action, &content) };
        offices.office.apply(vec![command])[0]
    };
    assert_eq!(run_with_rule(100, RuleId::PolicySeparates), Outcome::Refused(Refusal::KeptApart));
    assert!(matches!(run_with_rule(101, RuleId::SeenFromNow), Outcome::Committed { seq: 3, .. }));
    assert_eq!(offices.seqs(ANN), Ok(vec![3]));
}

#[test]
fn origin_has_at_most_one_open_branch_per_shard() {
    let mut offices = Offices::new();
    let (first, content) = offices.entrance(ANN).expect("she is a member");
    assert_eq!(offices.office.run_at(2, ANN, first, &content), Err(Refusal::LevelTooLow));
    assert_eq!(offices.enter(BOB), Ok(1));
    let other =
        Action::CreateBranch { room: RoomId::from_bytes([0x21; 16]), origin: ROOM, since: 9, role: Role::Owner };
    for late in [first, other] {
        assert_eq!(offices.office.run_at(3, ANN, late, &content), Err(Refusal::PolicyChanged));
    }
    let rejoin = Action::RejoinBranch { room: BRANCH };
    assert_eq!(offices.act(BOB, rejoin), Err(Refusal::NotAllowed));
    assert_eq!((offices.act(SYSTEM, rejoin), offices.act(SYSTEM, rejoin)), (Ok(2), Err(Refusal::InvalidAction)));
    assert_eq!(offices.office.run_at(3, ANN, other, &content), Ok(1));
    let listed =
        [false, true].map(|rejoined| branches::list(&offices.office.rows, rejoined, None, 9).map(|of| of.items));
    assert_eq!(listed, [Ok(Vec::from_iter(other.room())), Ok(vec![BRANCH])]);
}

#[test]
fn dms_and_branches_cannot_be_branched() {
    let mut direct = World::empty();
    assert!(
        direct.act(ANN, Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(BOB) }).is_ok()
    );
    let offices = Offices { home: direct, office: World::empty() };
    assert_eq!((offices.entrance(ANN), offices.entrance(CID)), (Err(Refusal::DirectRoom), Err(Refusal::NotMember)));
    let offices = Offices::with_branch();
    let Ok(branch) = branches::origin_view(&offices.office.rows, BRANCH, &[BOB]);
    assert_eq!((branch.name.as_str(), branch.refusal), ("room (bangalore)", Some(Refusal::BranchRoom)));
    let long = OriginView { name: "é".repeat(MAX_NAME_BYTES / 2), ..offices.origin(&[ANN]) };
    let (action, content) = long.join_command(ANN, (ROOM, &"x".repeat(199)), (BRANCH, None)).expect("she is a member");
    assert_eq!(action.takes().check(&content, 3), Ok(()));
}

#[test]
fn legal_hold_on_origin_covers_its_branch() {
    let offices = Offices::with_branch();
    let held = |room| {
        let hold = ResolvedExtent::new(&Extent { rooms: vec![room], ..Extent::default() }, Vec::new());
        let Ok(found) =
            retention::erasable(&offices.office.rows, BRANCH, &[hold], |_, _| MinRetentionState::Ended, &[2]);
        found.held
    };
    assert_eq!((held(ROOM), held(RoomId::from_bytes([0x30; 16]))), (vec![2], vec![]));
}

// Promise rolling-upgrades.
#[test]
fn branch_formats_match_golden_file() {
    let mut world = World::with_room(Visibility::Private);
    let none = Content::default;
    let (created, link) = (named("room (bangalore)"), named("room (bangalore)"));
    let actions = [
        (
            ANN,
            Action::CreateBranch { room: BRANCH, origin: ROOM, since: 1, role: Role::Owner },
            Content { origin: Some(ROOM.to_string()), ..created },
        ),
        (BOB, Action::JoinBranch { room: BRANCH, role: Role::Guest, from_start: true }, none()),
        (SYSTEM, Action::LinkBranch { room: ROOM }, Content { branch: Some(BRANCH.to_string()), ..link }),
        (SYSTEM, Action::RejoinBranch { room: BRANCH }, none()),
    ];
    let id = RoomId::derive_branch(ClusterId::from_bytes([8; 16]), ROOM, "bangalore", 1);
    let mut lines = vec![("id".to_owned(), id.as_bytes().to_vec())];
    for (n, (actor, action, content)) in (70..).zip(actions) {
        let batch = Batch { commands: vec![Command { level: 3, ..command(n, actor, action, &content) }] };
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        lines.push((action.number().to_string(), batch.encode().to_vec()));
        assert!(matches!(world.apply(batch.commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    world.reload();
    for event in &world.events {
        let Ok(row) = crate::lookup::events::event(&world.rows, event.room, event.entry.seq);
        assert_eq!(
            row.map(|row| row.entry(event.entry.seq, false)).as_ref(),
            Some(&event.entry),
            "events match the stored entries"
        );
    }
    let ours = ["Room ", "Event", "Branch", "NewestBranch"];
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| ours.iter().any(|table| name.starts_with(table))));
    golden("level3_branches.hex", &lines);
}

#[test]
fn branch_can_detect_that_the_name_it_copied_was_erased() {
    let mut home = Offices::new().home;
    for (seq, name) in [(3, "secret"), (4, "other")] {
        assert_eq!(home.run_at(4, ANN, Action::Rename { room: ROOM }, &named(name)), Ok(seq));
    }
    let Ok(applied) = home.shard.erase_for_tests(&home.rows, ROOM, 3);
    home.rows.commit(&applied.changes);
    let erased = [2, 3, 4].map(|head| read::labels::is_name_erased(&home.rows, ROOM, head));
    assert_eq!(erased, [Ok(false), Ok(true), Ok(false)]);
    assert_eq!(branches::name_parts("deal (new) (denver)"), Some(("deal (new)", "denver")));
}

#[test]
fn branch_join_records_whether_history_is_visible() {
    use crate::rules::rule_id::RuleId::{MembersBranch, SeenFromNow};
    for (level, from_start, rule) in [(3, false, MembersBranch), (4, true, MembersBranch), (4, false, SeenFromNow)] {
        let mut office = Offices::with_branch().office;
        let join = Action::JoinBranch { room: BRANCH, role: Role::Member, from_start };
        assert_eq!(office.run_at(level, CID, join, &Content::default()), Ok(3));
        let Ok(row) = crate::lookup::events::event(&office.rows, BRANCH, 3);
        assert_eq!(row.map(|row| row.rule), Some(rule.number()));
    }
}
