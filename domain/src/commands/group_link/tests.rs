use crate::base::ids::{ClusterId, GroupId, PersonId, RoomId};
use crate::crypto::envelope::Salt;
use crate::level::GROUP_ROOMS;
use crate::limits::{MAX_GROUP_ROOMS, MAX_PAGE_BYTES};
use crate::meta::identity::{AccountAction, Attribute, Attributes};
use crate::meta::{Meta, MetaAction, MetaBatch, MetaCommand, MetaOutcome, NodeInfo};
use crate::properties::golden::{golden, rows_of};
use crate::read::group_links::{MemberChange, affected_users, audience_of, candidates, group_links, member_change};
use crate::read::{current_members, record};
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command, named};
use crate::{
    Action, Audience, Batch, Command, Content, GroupLink, MemRows, Outcome, Refusal, Role, RuleId, ShardId, Visibility,
    fuzzing,
};

const SALES: GroupId = GroupId::from_bytes([5; 16]);
const GROUP: Audience = Audience::Group(SALES);
const SYSTEM: PersonId = PersonId::SYSTEM;
const OPERATE: RuleId = RuleId::OperatorsOperate;
const LINK: Action = Action::LinkGroup { room: ROOM };
const UNLINK: Action = Action::UnlinkGroup { room: ROOM };

/// A shard whose room belongs to Ann, and a `meta` in which Ann, Bob and Cid have accounts. They share one clock.
struct Fixture {
    world: World,
    meta: Meta,
    directory: MemRows,
    last_request: u64,
}

fn reason(text: &impl ToString) -> Content {
    Content { reason: Some(text.to_string()), ..Content::default() }
}

impl Fixture {
    fn new(visibility: Visibility) -> Self {
        let directory = MemRows::default();
        let Ok(meta) = Meta::load(&directory);
        let mut fixture = Self { world: World::with_room(visibility), meta, directory, last_request: 100 };
        let nodes = vec![NodeInfo { id: 1, name: "n".into(), site: "s".into(), address: "a:1".into() }];
        let (cluster, shards) = (ClusterId::from_bytes([8; 16]), vec![(SHARD, vec![1])]);
        fixture.change_meta(MetaAction::Bootstrap { cluster, nodes, meta: vec![1], shards, for_load_tests: false });
        for person in [ANN, BOB, CID] {
            fixture.create_account(person, Attributes::default().with(Attribute::UserName, person.to_string()));
        }
        let attributes = Attributes::default().with(Attribute::Name, "Sales");
        fixture.change_meta(MetaAction::Account(AccountAction::MakeGroup { group: SALES, attributes }));
        fixture
    }

    /// Returns a fixture whose room follows the group, and has added its only member, Bob.
    fn with_bob(visibility: Visibility) -> Self {
        let mut fixture = Self::new(visibility);
        fixture.change_group(&[BOB], &[]);
        fixture.link(GROUP);
        assert_eq!(fixture.follow(), [(BOB, MemberChange::Add)]);
        fixture
    }

    fn command(&mut self, actor: PersonId, rule: u16, action: Action, content: &Content) -> Command {
        self.last_request += 1;
        Command { level: GROUP_ROOMS, rule, ..command(self.last_request, actor, action, content) }
    }

    fn change_meta(&mut self, action: MetaAction) {
        let Command { request, stamp_us, level, rule, .. } = self.command(ANN, OPERATE.number(), UNLINK, &named(""));
        let command = MetaCommand { request, actor: SYSTEM, stamp_us, level, rule, salt: Salt([9; 32]), action };
        let Ok(applied) = self.meta.apply(&self.directory, &[&MetaBatch { commands: vec![command] }]);
        assert!(matches!(applied.outcomes[0], MetaOutcome::Committed { .. } | MetaOutcome::Enrolled { .. }));
        self.directory.commit(&applied.changes);
    }

    fn create_account(&mut self, person: PersonId, attributes: Attributes) {
        let (issuer, subject) = ("https://id".into(), person.to_string());
        self.change_meta(MetaAction::Account(AccountAction::MakeAccount { person, issuer, subject, attributes }));
    }

    fn change_group(&mut self, add: &[PersonId], remove: &[PersonId]) {
        let change = AccountAction::ChangeMembers { group: SALES, add: add.to_vec(), remove: remove.to_vec() };
        self.change_meta(MetaAction::Account(change));
    }

    fn submit(&mut self, command: Command) -> Result<u64, Refusal> {
        match self.world.apply(vec![command])[0] {
            Outcome::Committed { seq, .. } => Ok(seq),
            Outcome::Refused(refusal) => Err(refusal),
        }
    }

    fn run(&mut self, actor: PersonId, rule: u16, action: Action, content: &Content) -> Result<u64, Refusal> {
        let command = self.command(actor, rule, action, content);
        self.submit(command)
    }

    fn act(&mut self, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        self.run(actor, 0, action, &Content::default())
    }

    fn link(&mut self, audience: Audience) -> u64 {
        self.run(ANN, OPERATE.number(), LINK, &reason(&audience)).unwrap()
    }

    fn links(&self) -> Vec<GroupLink> {
        group_links(&self.world.rows).unwrap()
    }

    /// Compares all users with the room as the leader does. Applies the changes, and returns them.
    fn follow(&mut self) -> Vec<(PersonId, MemberChange)> {
        let (link, mut changes) = (self.links()[0], Vec::new());
        for person in candidates(&self.directory, Audience::Everyone, None).unwrap() {
            let Ok(Some(change)) = member_change(&self.world.rows, &self.directory, &link, person) else { continue };
            let (room, link_seq, synced_us) = (ROOM, link.seq, 0);
            let action = match change {
                MemberChange::Add => Action::AddByGroup { room, person, link_seq, synced_us },
                MemberChange::Remove => Action::RemoveByGroup { room, person, link_seq, synced_us },
            };
            self.act(SYSTEM, action).unwrap();
            changes.push((person, change));
        }
        changes
    }

    fn members(&self) -> Vec<(PersonId, Role)> {
        current_members(&self.world.rows, ROOM).unwrap().into_iter().map(|it| (it.person, it.role)).collect()
    }
}

fn add(person: PersonId, link_seq: u64, synced_us: i64) -> Action {
    Action::AddByGroup { room: ROOM, person, link_seq, synced_us }
}

fn remove(person: PersonId, link_seq: u64) -> Action {
    Action::RemoveByGroup { room: ROOM, person, link_seq, synced_us: 0 }
}

fn invite(person: PersonId) -> Action {
    Action::Invite { room: ROOM, person, role: Role::Member }
}

fn set_role(person: PersonId, role: Role) -> Action {
    Action::SetRole { room: ROOM, person, role }
}

#[test]
fn only_an_owner_who_is_an_operator_links_a_group() {
    let mut fixture = Fixture::new(Visibility::Private);
    fixture.act(ANN, invite(BOB)).unwrap();
    let mut link = |actor, rule, text: &str| fixture.run(actor, rule, LINK, &reason(&text));
    assert_eq!(link(ANN, 0, "everyone"), Err(Refusal::NotOperator));
    assert_eq!(link(BOB, OPERATE.number(), "everyone"), Err(Refusal::NotAllowed));
    assert_eq!(link(CID, OPERATE.number(), "everyone"), Err(Refusal::RoomUnknown));
    assert_eq!(link(ANN, OPERATE.number(), "sales"), Err(Refusal::InvalidContent));
    assert_eq!(link(ANN, OPERATE.number(), "everyone"), Ok(3));
    assert_eq!(link(ANN, OPERATE.number(), "everyone"), Err(Refusal::NothingToChange));
    let shown = [BOB, CID].map(|person| audience_of(&fixture.world.rows, person, ROOM).unwrap());
    assert_eq!(shown, [Ok(Some(Audience::Everyone)), Err(Refusal::RoomUnknown)]);
}

#[test]
fn any_owner_unlinks_a_group_and_its_members_stay() {
    let mut fixture = Fixture::with_bob(Visibility::Private);
    assert_eq!(fixture.act(BOB, UNLINK), Err(Refusal::NotAllowed));
    fixture.act(ANN, Action::Archive { room: ROOM }).unwrap();
    fixture.act(ANN, UNLINK).unwrap();
    assert_eq!(fixture.act(ANN, UNLINK), Err(Refusal::NothingToChange));
    assert_eq!((fixture.links(), fixture.members().len()), (vec![], 2));
}

// Promise rolling-upgrades.
#[test]
fn group_links_need_feature_level_5() {
    let mut fixture = Fixture::new(Visibility::Public);
    for (actor, action) in [(ANN, LINK), (ANN, UNLINK), (SYSTEM, add(BOB, 2, 0)), (SYSTEM, remove(ANN, 2))] {
        let command = fixture.command(actor, OPERATE.number(), action, &reason(&GROUP));
        assert_eq!(fixture.submit(Command { level: GROUP_ROOMS - 1, ..command }), Err(Refusal::LevelTooLow));
    }
}

#[test]
fn number_of_links_is_limited_for_each_shard() {
    let mut fixture = Fixture::new(Visibility::Public);
    fixture.link(GROUP);
    for number in 1..=MAX_GROUP_ROOMS {
        let id = (number as u128).to_be_bytes();
        let (room, owner) = (RoomId::from_bytes(id), PersonId::from_bytes(id));
        let create = Action::CreateRoom { room, visibility: Visibility::Public, peer: None };
        fixture.run(owner, 0, create, &named("room")).unwrap();
        let linked = fixture.run(owner, OPERATE.number(), Action::LinkGroup { room }, &reason(&GROUP));
        assert_eq!(linked, if number < MAX_GROUP_ROOMS { Ok(2) } else { Err(Refusal::TooMany) });
    }
    assert_eq!(fixture.link(Audience::Everyone), 3, "a link can still be changed");
    assert_eq!(fixture.links().len(), MAX_GROUP_ROOMS);
}

// Promise members-only.
#[test]
fn private_room_follows_its_group() {
    let mut fixture = Fixture::with_bob(Visibility::Private);
    assert_eq!(candidates(&fixture.directory, GROUP, None), Ok(vec![BOB]));
    assert_eq!(candidates(&fixture.directory, GROUP, Some(BOB)), Ok(vec![]));
    fixture.change_group(&[CID], &[BOB]);
    assert_eq!(fixture.follow(), [(BOB, MemberChange::Remove), (CID, MemberChange::Add)]);
    assert_eq!(fixture.run(ANN, 0, Action::SendMessage { room: ROOM }, &Content::text("without Bob")), Ok(6));
    fixture.change_group(&[BOB], &[]);
    assert_eq!([fixture.follow(), fixture.follow()], [vec![(BOB, MemberChange::Add)], vec![]]);
    assert_eq!([BOB, CID].map(|person| fixture.world.seqs(person)), [vec![3, 4, 7], vec![5, 6, 7]]);
}

#[test]
fn public_room_shows_its_history_and_keeps_its_members() {
    let mut fixture = Fixture::with_bob(Visibility::Public);
    fixture.change_group(&[], &[BOB]);
    assert_eq!((fixture.follow(), fixture.world.seqs(BOB)), (vec![], vec![1, 2, 3]));
}

#[test]
fn user_who_left_or_was_removed_is_not_added_again() {
    for (actor, action) in [(BOB, Action::Leave { room: ROOM }), (ANN, Action::Remove { room: ROOM, person: BOB })] {
        let mut fixture = Fixture::with_bob(Visibility::Private);
        fixture.act(actor, action).unwrap();
        fixture.change_group(&[], &[BOB]);
        fixture.change_group(&[BOB], &[]);
        assert_eq!(fixture.follow(), [], "{action:?}");
    }
}

#[test]
fn invited_member_is_removed_only_if_they_leave_the_group_later() {
    let mut fixture = Fixture::new(Visibility::Private);
    fixture.change_group(&[ANN, BOB, CID], &[]);
    fixture.act(ANN, invite(BOB)).unwrap();
    fixture.act(ANN, invite(CID)).unwrap();
    fixture.change_group(&[], &[CID]);
    fixture.link(GROUP);
    assert_eq!(fixture.follow(), []);
    fixture.change_group(&[], &[ANN, BOB]);
    assert_eq!(fixture.follow(), [(BOB, MemberChange::Remove)], "the last owner stays");
    fixture.act(ANN, invite(BOB)).unwrap();
    assert_eq!(fixture.follow(), [], "an owner can make an exception");
}

#[test]
fn default_room_adds_only_active_employees() {
    let mut fixture = Fixture::new(Visibility::Public);
    let others = [(Attribute::Inactive, &[1][..]), (Attribute::Bot, &[1]), (Attribute::Ends, &i64::MAX.to_be_bytes())];
    for (id, (attribute, value)) in (1..).zip(others) {
        fixture.create_account(PersonId::from_bytes([id; 16]), Attributes::default().with(attribute, value));
    }
    let (person, issuer, subject) = (PersonId::from_bytes([9; 16]), "https://id".into(), "typo".into());
    fixture.change_meta(MetaAction::EnrollPerson { person, issuer, subject });
    fixture.link(Audience::Everyone);
    assert_eq!(fixture.follow(), [(BOB, MemberChange::Add), (CID, MemberChange::Add)]);
}

#[test]
fn added_user_gets_the_role_that_joining_would_give() {
    let mut fixture = Fixture::with_bob(Visibility::Private);
    fixture.act(ANN, set_role(BOB, Role::Guest)).unwrap();
    for (add, remove) in [(&[][..], &[BOB][..]), (&[BOB], &[])] {
        fixture.change_group(add, remove);
        fixture.follow();
    }
    assert_eq!(fixture.members(), [(ANN, Role::Owner), (BOB, Role::Guest)]);
    for person in [BOB, ANN] {
        fixture.act(person, Action::Leave { room: ROOM }).unwrap();
    }
    fixture.change_group(&[CID], &[]);
    fixture.follow();
    assert_eq!(fixture.members(), [(CID, Role::Owner)]);
}

#[test]
fn apply_checks_each_change_against_the_room() {
    let mut fixture = Fixture::with_bob(Visibility::Private);
    for (actor, action, expected) in [
        (ANN, add(CID, 2, 0), Refusal::RoomUnknown),
        (ANN, remove(BOB, 2), Refusal::RoomUnknown),
        (SYSTEM, add(BOB, 2, 0), Refusal::AlreadyMember),
        (SYSTEM, remove(CID, 2), Refusal::PersonNotMember),
        (SYSTEM, remove(ANN, 2), Refusal::LastOwner),
    ] {
        assert_eq!(fixture.act(actor, action), Err(expected), "{action:?}");
    }
    fixture.act(BOB, Action::Leave { room: ROOM }).unwrap();
    assert_eq!(fixture.act(SYSTEM, add(BOB, 2, 0)), Err(Refusal::NotAllowed));
    fixture.act(ANN, Action::Archive { room: ROOM }).unwrap();
    assert_eq!(fixture.act(SYSTEM, add(CID, 2, 0)), Err(Refusal::RoomArchived));
}

#[test]
fn change_for_an_earlier_link_is_refused() {
    let mut fixture = Fixture::with_bob(Visibility::Private);
    let seq = fixture.link(Audience::Everyone);
    assert_eq!([add(CID, 2, 0), remove(BOB, 2)].map(|it| fixture.act(SYSTEM, it)), [Err(Refusal::PolicyChanged); 2]);
    fixture.act(ANN, UNLINK).unwrap();
    assert_eq!(fixture.act(SYSTEM, add(CID, seq, 0)), Err(Refusal::PolicyChanged));
}

#[test]
fn link_keeps_the_newest_time_that_a_change_was_based_on() {
    let mut fixture = Fixture::with_bob(Visibility::Private);
    fixture.act(SYSTEM, add(CID, 2, 70)).unwrap();
    fixture.act(SYSTEM, remove(BOB, 2)).unwrap();
    assert_eq!(fixture.links()[0].synced_us, 70);
}

// Promise barriers-hold.
#[test]
fn policy_applies_to_the_members_of_a_group() {
    let mut fixture = Fixture::new(Visibility::Public);
    fixture.link(GROUP);
    for (rule, policy, expected) in [
        (RuleId::PolicySeparates, 2, Err(Refusal::KeptApart)),
        (RuleId::ContactRequired, 2, Err(Refusal::ContactNeeded)),
        (RuleId::GroupsAdmit, 1, Err(Refusal::PolicyChanged)),
        (RuleId::SeenFromNow, 2, Ok(3)),
    ] {
        let command = fixture.command(SYSTEM, rule.number(), add(BOB, 2, 0), &Content::default());
        assert_eq!(fixture.submit(Command { policy, ..command }), expected);
    }
    assert_eq!(fixture.world.seqs(BOB), [3]);
}

#[test]
fn new_accounts_and_changed_groups_name_the_users_to_compare() {
    let (mut fixture, dan) = (Fixture::new(Visibility::Public), PersonId::from_bytes([0xd4; 16]));
    let from = fixture.meta.record_size();
    fixture.create_account(dan, Attributes::default().with(Attribute::Name, "Dan"));
    fixture.change_group(&[BOB], &[CID]);
    let entries = record(&fixture.directory, ShardId::META, from, 9, MAX_PAGE_BYTES).unwrap();
    let affected: Vec<_> = entries.iter().map(|entry| affected_users(&fixture.directory, entry).unwrap()).collect();
    assert_eq!(affected, [vec![dan], vec![BOB, CID]]);
}

// Promise rolling-upgrades.
#[test]
fn group_link_commands_and_rows_match_golden_file() {
    let (mut fixture, mut lines) = (Fixture::new(Visibility::Private), Vec::new());
    for (actor, rule, action, content) in [
        (ANN, OPERATE, LINK, reason(&Audience::Everyone)),
        (ANN, RuleId::OwnersChangeRoom, UNLINK, Content::default()),
        (ANN, OPERATE, LINK, reason(&GROUP)),
        (SYSTEM, RuleId::GroupsAdmit, add(BOB, 4, 70), Content::default()),
        (SYSTEM, RuleId::GroupsRemove, remove(BOB, 4), reason(&"why")),
    ] {
        let batch = Batch { commands: vec![fixture.command(actor, rule.number(), action, &content)] };
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        lines.push((action.number().to_string(), batch.encode().to_vec()));
        fixture.submit(batch.commands[0].clone()).unwrap();
    }
    for (table, key, row) in fixture.world.rows.iter() {
        assert_eq!(fuzzing::row(table, key, row), Ok(row.to_vec()), "{table:?}");
    }
    lines.extend(rows_of(&fixture.world.rows));
    golden("level5_group_rooms.hex", &lines);
}
