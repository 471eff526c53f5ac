//! Replays a lost history into the history that survived a failover.

use super::golden::{golden, rows_of};
use crate::read::replay::{self, Plan, Survivor};
use crate::read::{failover, office};
use crate::restored::{Statement, failover_source};
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command, named};
use crate::{Action, Command, Content, Outcome, PersonId, Refusal, Role, RoomId, Visibility};

const SEND: Action = Action::SendMessage { room: ROOM };

/// Both histories start with Ann and Bob in a room, and Ann's message at seq 3. The survivor resumes at seq 100.
struct Failover {
    lost: World,
    survivor: World,
    kept: u64,
    request_number: u64,
}

impl Failover {
    fn new() -> Self {
        let [lost, survivor] = [(); 2].map(|()| {
            let mut world = World::with_bob(Role::Member);
            assert_eq!(world.say(ANN, "a password"), Ok(3));
            world
        });
        let (kept, root) = (survivor.shard.record_size(), survivor.shard.record_root());
        let (source, by) = (failover_source("bangalore", true, &[7]), ["a".into(), "b".into()]);
        let statement = Statement { cluster: Default::default(), size: kept, root, until_us: 5, source, by };
        let reason = Content { reason: Some(statement.to_string()), ..Content::default() };
        let loss =
            Content { lost_office: Some("bangalore".into()), lost_since: Some("5".into()), ..Content::default() };
        let mut both = Self { lost, survivor, kept, request_number: 100 };
        both.later(PersonId::SYSTEM, Action::Restore {}, &reason);
        both.later(PersonId::SYSTEM, Action::Resume { room: ROOM, kept: 3, seq: 100 }, &loss);
        both
    }

    fn command(&mut self, actor: PersonId, action: Action, content: &Content) -> Command {
        self.request_number += 1;
        Command { level: 4, ..command(self.request_number, actor, action, content) }
    }

    /// Commits a command in the office that is later lost. Returns the command, which a device could resend.
    fn in_office(&mut self, actor: PersonId, action: Action, content: &Content) -> Command {
        let command = self.command(actor, action, content);
        assert!(matches!(self.lost.apply(vec![command.clone()])[0], Outcome::Committed { .. }), "{action:?}");
        command
    }

    /// Commits a command on the surviving replica, after the failover.
    fn later(&mut self, actor: PersonId, action: Action, content: &Content) {
        let command = self.command(actor, action, content);
        assert!(matches!(self.survivor.apply(vec![command])[0], Outcome::Committed { .. }), "{action:?}");
    }

    /// Returns how many entries were replayed, and why others were skipped.
    fn recover(&mut self) -> (usize, Vec<String>) {
        let (mut replayed, mut skipped) = (0, Vec::new());
        for lost in replay::lost(&self.lost.rows, SHARD, self.kept).unwrap().0 {
            match (Survivor { rows: &self.survivor.rows, kept: self.kept, failovers: 1 }).plan(&lost).unwrap() {
                Plan::Present => {}
                Plan::Skip(reason) => skipped.push(reason),
                Plan::Propose(request, action, content) => {
                    let command = Command { request, ..self.command(lost.entry.header.actor, action, &content) };
                    assert!(matches!(self.survivor.apply(vec![command])[0], Outcome::Committed { .. }), "{action:?}");
                    replayed += 1;
                }
            }
        }
        (replayed, skipped)
    }
}

#[test]
fn message_is_stored_once_whether_resent_or_replayed_first() {
    let mut it = Failover::new();
    let first = it.in_office(BOB, SEND, &Content::text("first"));
    let reply = it.in_office(ANN, Action::Reply { room: ROOM, target: 4 }, &Content::text("reply"));
    it.survivor.apply(vec![first]);
    assert_eq!((it.recover(), it.recover()), ((1, vec![]), (0, vec![])));
    assert!(matches!(it.survivor.apply(vec![reply])[0], Outcome::Committed { seq: 102, repeated: true, .. }));
    let (entry, written_us) = (it.survivor.entry(BOB, 102), it.lost.entry(BOB, 5).time_us);
    assert_eq!((entry.actor, entry.target), (ANN, Some(101)));
    assert_eq!(Content::decode(&entry.content).unwrap().recovered, Some(written_us.to_string()));
    golden("level4_failover.hex", &rows_of(&it.survivor.rows));
}

#[test]
fn deletions_and_removals_are_replayed_in_order() {
    let (mut it, none) = (Failover::new(), Content::default());
    it.in_office(ANN, Action::RedactMessage { room: ROOM, target: 3 }, &none);
    it.in_office(ANN, SEND, &Content::text("a secret"));
    it.in_office(ANN, Action::EditMessage { room: ROOM, target: 5 }, &Content::text("another secret"));
    it.in_office(ANN, Action::RedactMessage { room: ROOM, target: 5 }, &none);
    it.in_office(ANN, Action::Remove { room: ROOM, person: BOB }, &none);
    it.in_office(ANN, SEND, &Content::text("not for Bob"));
    assert_eq!(it.recover(), (5, vec![]));
    assert_eq!((it.survivor.text(ANN, 3), it.survivor.text(ANN, 105)), (None, Some("not for Bob".into())));
    assert!(!it.survivor.seqs(BOB).contains(&105));
    let delivered = it.survivor.events.iter().filter_map(|event| Content::text_in(&event.entry.content));
    assert_eq!(delivered.filter(|text| text.contains("secret")).count(), 0);
}

#[test]
fn a_replay_does_not_undo_later_decisions() {
    let (mut it, none) = (Failover::new(), Content::default());
    let invite = Action::Invite { room: ROOM, person: CID, role: Role::Member };
    let edit = Action::EditMessage { room: ROOM, target: 3 };
    it.in_office(ANN, invite, &none);
    let hello = it.in_office(CID, SEND, &Content::text("hello"));
    it.in_office(ANN, edit, &Content::text("older"));
    assert_eq!(it.survivor.apply(vec![hello]), [Outcome::Refused(Refusal::RoomUnknown)]);
    it.later(ANN, invite, &none);
    it.later(ANN, Action::Remove { room: ROOM, person: CID }, &none);
    it.later(ANN, edit, &Content::text("newer"));
    let (replayed, skipped) = it.recover();
    assert_eq!((replayed, skipped.len()), (0, 3), "{skipped:?}");
    it.later(ANN, invite, &none);
    assert_eq!(it.recover(), (1, vec!["the message was edited after the failover".to_owned()]));
}

#[test]
fn replay_creates_a_lost_room_under_a_new_id() {
    let (mut it, room) = (Failover::new(), RoomId::from_bytes([0x22; 16]));
    it.in_office(BOB, Action::CreateRoom { room, visibility: Visibility::Private, peer: None }, &named("new"));
    it.in_office(BOB, Action::SendMessage { room }, &Content::text("hello"));
    assert_eq!((it.recover(), it.recover()), ((2, vec![]), (0, vec![])));
    let has_message = |room| failover::is_by(&it.survivor.rows, BOB, room, 2).unwrap();
    assert!(has_message(room.after_failovers(1)) && !has_message(room));
}

#[test]
fn replay_skips_and_reports_a_lost_room_that_was_never_used() {
    let (mut it, room) = (Failover::new(), RoomId::from_bytes([0x22; 16]));
    it.in_office(BOB, Action::CreateRoom { room, visibility: Visibility::Private, peer: None }, &named("new"));
    let reason = "the room was never used, and its creator may have created it again";
    assert_eq!(it.recover(), (0, vec![reason.to_owned()]));
}

#[test]
fn a_failover_is_listed_with_its_period_and_voters() {
    let rows = &Failover::new().survivor.rows;
    let [period] = office::partitions(rows, None, 9).unwrap().items[..] else { panic!("one period") };
    assert!(period.is_failover() && period.since_us == 5);
    assert_eq!(failover::of_voter(rows, SHARD, 7).unwrap().unwrap().lost_office(), Some("bangalore"));
    assert_eq!(failover::of_voter(rows, SHARD, 8).unwrap(), None);
    assert_eq!([3, 4, 100, 101].map(|seq| failover::is_skipped(rows, ROOM, seq).unwrap()), [false, true, false, false]);
}
