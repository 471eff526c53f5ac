//! A shard that archives and recalls at random behaves like one that never archives.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use proptest::sample::Index;

use super::fixture::{DAY_US, Replica, scan, scan_all};
use crate::archive::ArchiveChange;
use crate::file::{FileState, Verdict};
use crate::link_preview::LinkPreview;
use crate::lookup::events;
use crate::properties::imports::random::any_import;
use crate::properties::{PEOPLE, any_commands, quarter_of_cases, some_room, someone};
use crate::read::{self, HistoryRequest, RoomFilter, retention};
use crate::store::keys;
use crate::testkit::{ROOM, SHARD, named, with_file};
use crate::{
    Action, Command, Content, MemRows, Outcome, PersonId, Refusal, Role, RoomId, Rows, Shard, Table, Visibility,
    archive,
};

/// Selects an action, an actor, a target and further details.
type Dice = (u8, u8, Index, u8);

#[derive(Clone, Debug)]
enum Step {
    /// A batch. A change that was prepared earlier, if any, is inserted at the index.
    Commands(Vec<Dice>, Index),
    /// Archives the planned pages whose bits are set.
    Archive(u32),
    /// Prepares changes that are applied later, when they may be out of date.
    Prepare(u32, Index),
    Recall(Index),
}

fn any_steps() -> impl Strategy<Value = Vec<Step>> {
    let dice = prop::collection::vec((0..31u8, 0..2 * PEOPLE, any::<Index>(), any::<u8>()), 1..5);
    let step = prop_oneof![
        16 => (dice, any::<Index>()).prop_map(|(dice, at)| Step::Commands(dice, at)),
        2 => prop_oneof![Just(u32::MAX), any::<u32>()].prop_map(Step::Archive),
        1 => (any::<u32>(), any::<Index>()).prop_map(|(bits, page)| Step::Prepare(bits, page)),
        1 => any::<Index>().prop_map(Step::Recall),
    ];
    prop::collection::vec(step, 10..50)
}

/// A shard that archives, and one that gets only the commands that took effect in the first.
struct Pair {
    subject: Replica,
    model: Replica,
    prepared: Vec<ArchiveChange>,
    /// The commands so far, which may be retried unless archiving deletes their request ids.
    sent: Vec<Command>,
}

impl Pair {
    fn forgets(&self) -> bool {
        self.subject.delay_us > 0
    }

    fn command(&mut self, (what, actor, target, pick): Dice) -> Command {
        if what == 0 && !self.forgets() {
            return target.get(&self.sent).clone();
        }
        let Ok(head) = read::room_head(&self.model.rows, ROOM);
        let target = 1 + target.index(head.unwrap_or(1) as usize) as u64;
        let Ok(row) = events::event(&self.model.rows, ROOM, target);
        // Half of the commands are by the target's author.
        let author = row.filter(|_| actor >= PEOPLE).map(|row| row.actor);
        let (actor, other, room) = (author.unwrap_or(someone(actor % PEOPLE)), someone(pick % PEOPLE), ROOM);
        let (none, text) = (Content::default(), Content::text(format!("https://a.example {pick}")));
        let reaction = Content { reaction: Some((pick % 2).to_string()), ..Content::default() };
        let due = |content| Content { due: Some("9".into()), ..content };
        let gone = Content { gone: Some(format!("{target}-{}", target + u64::from(pick % 3))), ..Content::default() };
        let verdict =
            Verdict { file: 0, state: FileState::Infected, signatures_s: 0, scanner: "a".into(), found: "b".into() };
        let (system, changed) = (PersonId::SYSTEM, u64::MAX);
        let (actor, action, content) = match what {
            0..=3 => (actor, Action::SendMessage { room }, if pick % 4 == 0 { with_file(pick) } else { text }),
            4..=7 => (actor, Action::Reply { room, target }, text),
            8..=10 => (actor, Action::EditMessage { room, target }, text),
            11 => (actor, Action::RedactMessage { room, target }, none),
            12 | 13 => (actor, Action::React { room, target }, reaction),
            14 => (actor, Action::Unreact { room, target }, reaction),
            15 => {
                (actor, if pick % 3 > 0 { Action::Pin { room, target } } else { Action::Unpin { room, target } }, none)
            }
            16 => (actor, Action::MarkRead { room, seq: target }, none),
            17 => (actor, Action::FollowThread { room, target, stop: pick % 2 == 0 }, none),
            18 => (actor, Action::Save { room, target, remind_us: 0 }, none),
            19 if pick % 2 == 0 => (actor, Action::AskAcknowledgement { room, target }, due(none)),
            19 => (actor, Action::Acknowledge { room, target }, none),
            20 if pick % 2 == 0 => {
                (actor, Action::Schedule { room, target: target * u64::from(pick % 4 / 2) }, due(text))
            }
            20 => (actor, Action::CancelScheduled { room, seq: target }, none),
            21 => {
                let Ok(drafts) = read::drafts::drafts(&self.model.rows, actor, None, 1);
                (
                    actor,
                    Action::SaveDraft {
                        room,
                        target: 0,
                        replaces: drafts.items.first().map_or(0, |it| it.current.seq),
                    },
                    text,
                )
            }
            22 => (system, Action::JudgeFile { room, target }, Content { verdict: Some(verdict.to_string()), ..none }),
            23 => (
                system,
                Action::RecordPreviews { room, target, version: target },
                Content {
                    previews: Some(LinkPreview::format_all(&[LinkPreview::new("https://a.example", "a", "b", "c")])),
                    ..none
                },
            ),
            24 => (actor, Action::RemovePreviews { room, target }, none),
            25 => (system, Action::Expire { room, holds: 0, changed }, gone),
            26 | 27 => (
                someone(PEOPLE),
                Action::Erase { room, holds: 0, changed },
                Content { reason: Some("law".into()), ..gone },
            ),
            29 => (system, Action::WithdrawItems { room }, gone),
            28 => (actor, Action::MarkRepliesRead { room, root: target, seq: u64::MAX }, none),
            _ => match pick % 4 {
                0 => (actor, Action::Leave { room }, none),
                1 => (actor, Action::SetTopic { room }, Content { topic: Some("topic".into()), ..none }),
                _ => (actor, Action::Join { room }, none),
            },
        };
        let mentions = action.checks().side_effects.is_some() && action.checks().throttled && pick % 3 == 0;
        Command {
            mentioned: Vec::from_iter(mentions.then_some(other)),
            ..self.subject.command(actor, action, &content)
        }
    }

    /// Applies a batch to both shards. The commands that need a page are repeated afterwards.
    fn apply(&mut self, commands: Vec<Command>) {
        let applied = self.subject.apply(commands.clone());
        let (mut parts, mut outcomes, mut deferred) = (vec![Vec::new()], Vec::new(), Vec::new());
        for (at, (command, outcome)) in commands.into_iter().zip(applied.outcomes).enumerate() {
            let is_deferred = applied.archived.iter().any(|(position, _)| *position == at);
            assert_eq!(is_deferred, outcome == Outcome::Refused(Refusal::HistoryUnavailable));
            if command.action == (Action::ChangeArchive {}) {
                parts.push(Vec::new());
                continue;
            }
            self.sent.push(command.clone());
            if is_deferred {
                assert!(!matches!(command.action, Action::MarkRead { .. }));
                deferred.push(command);
            } else {
                parts.last_mut().expect("there is a part").push(command);
                outcomes.push(outcome);
            }
        }
        let expected: Vec<_> = parts.into_iter().flat_map(|part| self.model.apply(part).outcomes).collect();
        assert_eq!(outcomes, expected);
        assert_eq!(self.subject.shard.record_root(), self.model.shard.record_root());
        for command in deferred {
            assert_eq!(self.subject.apply_recalling(&command), self.model.apply(vec![command]).outcomes[0]);
        }
    }

    fn planned(&mut self, bits: u32) -> Vec<archive::PageRows> {
        let filler = self.subject.filler();
        self.apply(filler);
        let pages = self.subject.plan(i64::MAX).into_iter().zip(0..);
        pages.filter(|(_, at)| bits >> (at % 32) & 1 == 1).map(|(page, _)| page).collect()
    }

    fn step(&mut self, step: Step) {
        let live = self.subject.pages();
        match step {
            Step::Commands(dice, at) => {
                let mut commands: Vec<_> = dice.into_iter().map(|dice| self.command(dice)).collect();
                if let Some(change) = self.prepared.pop() {
                    commands.insert(at.index(commands.len() + 1), self.subject.change_command(&change));
                }
                self.apply(commands);
            }
            Step::Archive(bits) => {
                let pages = self.planned(bits);
                self.subject.archive(&pages);
            }
            Step::Prepare(bits, page) => {
                let pages = self.planned(bits);
                let mut changes = self.subject.upload(&pages);
                changes.extend(live.get(page.index(live.len() + 1)).and_then(|page| self.subject.recall_of(page.id)));
                self.prepared.extend(changes.iter().chain(&changes).cloned());
            }
            Step::Recall(page) => {
                live.get(page.index(live.len() + 1)).into_iter().for_each(|it| self.subject.recall(it.id))
            }
        }
    }

    /// Compares all rows, and scans and lookups that begin and end anywhere in the room.
    fn assert_same_rows(&self) {
        let (merged, model) = (self.subject.merged(), &self.model.rows);
        let is_compared = |table: &&Table| {
            !matches!(table, Table::Page | Table::Object) && (**table != Table::Dedup || !self.forgets())
        };
        for &table in Table::ALL.iter().filter(is_compared) {
            let Ok(expected) = scan_all(model, table);
            let mut found = scan_all(&merged, table).expect("every page is available");
            found.retain(|(key, _)| !(self.forgets() && is_expiry_row(table, key)));
            assert!(found == expected, "{table:?}");
            let keys: Vec<_> = expected.iter().map(|(key, _)| key).filter(|_| table.is_archivable()).collect();
            for (at, from) in keys.iter().enumerate() {
                assert_eq!(merged.get(table, from).ok(), model.get(table, from).ok());
                let (to, after) = (keys[keys.len().min(at + 4) - 1], keys::after(from));
                for (range, reverse) in [((&from[..], &to[..]), true), ((&after, &keys::after(to)), at % 2 == 0)] {
                    assert!(scan(&merged, table, range, reverse).ok() == scan(model, table, range, reverse).ok());
                }
            }
        }
    }

    fn assert_same_reads(&self) {
        let (merged, offline, model) = (self.subject.merged(), self.subject.offline(), &self.model.rows);
        let expected = reads(model);
        assert_eq!(reads(&merged), expected);
        for (read, expected) in reads(&offline).iter().zip(&expected) {
            assert!(read.is_none() || read == expected, "a missing page is an error, not a gap: {read:?}");
        }
        assert_eq!(local_reads(&offline).ok(), local_reads(model).ok());
    }

    /// Replays the log in larger commits, with small caches and restarts.
    fn assert_replicas_agree(&self, batches_per_commit: usize) {
        let mut rows = MemRows::default();
        let Ok(mut shard) = Shard::load_with_caches(SHARD, &rows, 1, 1);
        let mut events = Vec::new();
        for (number, batches) in self.subject.log.chunks(batches_per_commit).enumerate() {
            let Ok(applied) = shard.apply(&rows, &batches.iter().collect::<Vec<_>>());
            rows.commit(&applied.changes);
            events.extend(applied.updates.events(batches));
            if number % 4 == 3 {
                shard = Shard::load(SHARD, &archive::Merged::without_source(&rows)).expect("no page is needed");
            }
        }
        assert!(rows == self.subject.rows);
        let Ok(mut shard) = Shard::load(SHARD, &MemRows::default());
        let Ok(expected) = shard.apply(&MemRows::default(), &self.model.log.iter().collect::<Vec<_>>());
        assert!(events.into_iter().eq(expected.updates.events(&self.model.log)), "followers get the same events");
    }
}

/// Returns the results of reads that may need pages, or `None` for those that fail.
fn reads<R: Rows>(rows: &R) -> Vec<Option<String>> {
    let mut all = Vec::new();
    macro_rules! add {
        ($($read:expr),*) => {{ $(all.push($read.ok().map(|found| format!("{found:?}")));)* }};
    }
    let head = read::room_head(rows, ROOM).ok().flatten().unwrap_or(0);
    let request = |after, before, limit| HistoryRequest { after, before, limit, limit_bytes: 1 << 20, from_now: false };
    for user in (0..PEOPLE).map(someone) {
        add!(read::history(rows, user, ROOM, &request(0, 0, 1_000)), read::pins(rows, user, ROOM));
        add!(read::inbox(rows, user, None, 100, true), read::followed_threads(rows, user, None, 100));
        add!(read::saved::saved(rows, user, None, 100), read::sent(rows, user, 0, None, 100));
        add!(read::room_files::with_files(rows, user, ROOM, None, 100));
        for seq in (1..=head).filter(|seq| seq % 4 == u64::from(user.as_bytes()[0] % 4)) {
            add!(read::history(rows, user, ROOM, &request(0, seq, 3)), read::messages(rows, user, &[(ROOM, seq)]));
            add!(read::thread(rows, user, ROOM, seq, &request(0, 0, 100)));
            add!(read::reactors::reactors(rows, user, (ROOM, seq), None, 100));
        }
    }
    add!(read::record(rows, SHARD, 0, 300, 1 << 20), read::subtrees(rows, SHARD, 0, 0, 300));
    add!(read::root_at(rows, SHARD, head), read::root_at(rows, SHARD, 256 + head));
    add!(expiring(rows));
    add!(retention::due(rows, ROOM, &[], (0, u64::MAX), i64::MAX / 2, 1, |_, _| 1));
    all
}

/// Returns all seqs that expire if the entries up to the room's middle one are due.
fn expiring<R: Rows>(rows: &R) -> Result<BTreeSet<u64>, R::Error> {
    let middle = events::event(rows, ROOM, read::room_head(rows, ROOM)?.unwrap_or(0) / 2)?;
    let (now_us, mut seqs, mut next) = (middle.map_or(0, |row| row.time_us) + DAY_US, BTreeSet::new(), Some(0));
    while let Some(after) = next {
        let due = retention::due(rows, ROOM, &[], (after, u64::MAX), now_us, DAY_US, |_, _| DAY_US)?;
        seqs.extend(due.seqs);
        next = due.next;
    }
    Ok(seqs)
}

/// Returns the results of reads that must work without the store.
fn local_reads<R: Rows>(rows: &R) -> Result<String, R::Error> {
    let (size, now_us) = (read::record_size(rows)?, read::last_us(rows)?);
    let mut all = format!("{:?}", (read::root_at(rows, SHARD, size)?, read::current_members(rows, ROOM)?));
    for user in (0..PEOPLE).map(someone) {
        all += &format!("{:?}", read::list_rooms(rows, user, RoomFilter::Joined, None, 100)?);
        read::list_versions(rows, user)?;
        all += &format!("{:?}", read::unread_all(rows, user, None, 100)?);
        all += &format!("{:?}", read::unread_summary(rows, user)?.rooms);
        all += &format!("{:?}", read::members(rows, user, ROOM, None, 100)?);
        all += &format!("{:?}", read::drafts::drafts(rows, user, None, 100)?);
        all += &format!("{:?}", read::scheduled::scheduled(rows, user, None, 100)?);
        all += &format!("{:?}", read::facts(rows, user, &Action::SendMessage { room: ROOM })?);
        all += &format!("{:?}", read::sent(rows, user, now_us + 1, None, 100)?);
        all += &format!("{:?}", read::members::was_any_present(rows, ROOM, &BTreeMap::from([(user, now_us)]))?);
    }
    Ok(all
        + &format!(
            "{:?}",
            retention::due(rows, ROOM, &[], (0, u64::MAX), now_us, 10_000 * DAY_US, |_, _| i64::MAX)?.seqs
        ))
}

/// Runs the steps, with the commands of `script` in between.
fn check(script: Vec<Command>, first: usize, steps: Vec<Step>, forgets: bool, batches_per_commit: usize) {
    let mut pair = Pair { subject: Replica::new(), model: Replica::new(), prepared: Vec::new(), sent: Vec::new() };
    pair.subject.delay_us = if forgets { 100 * DAY_US } else { 0 };
    let mut script = script.into_iter().map(|command| Command { level: 5, ..command });
    pair.apply(script.by_ref().take(first).collect());
    for step in steps {
        script.by_ref().take(2).for_each(|command| pair.apply(vec![command]));
        pair.step(step);
    }
    pair.assert_same_rows();
    pair.assert_same_reads();
    pair.assert_replicas_agree(batches_per_commit);
    pair.subject.pages().into_iter().for_each(|page| pair.subject.recall(page.id));
    let is_compared = |(table, key, _): &(Table, &[u8], _)| {
        *table != Table::Object && !(forgets && (*table == Table::Dedup || is_expiry_row(*table, key)))
    };
    assert!(pair.subject.rows.iter().filter(is_compared).eq(pair.model.rows.iter().filter(is_compared)));
    let Ok(objects) = archive::objects(&pair.subject.rows, None, usize::MAX);
    assert!(objects.iter().all(|object| (object.live_pages, object.live_bytes) == (0, 0)));
}

/// Creates a room in which the second user has only the later history, and the last user is not a member.
fn setup(room: RoomId, visibility: Visibility) -> Vec<Command> {
    let (mut replica, none) = (Replica::new(), Content::default());
    let invite = |user| Action::Invite { room, person: someone(user), role: Role::Member };
    let create = Action::CreateRoom { room, visibility, peer: None };
    let steps = [
        (create, named("room")),
        (invite(2), none.clone()),
        (Action::SendMessage { room }, Content::text("a")),
        (invite(1), none),
    ];
    let with_id = |(command, id): (Command, u8)| Command { request: crate::RequestId::from_bytes([id; 16]), ..command };
    steps
        .iter()
        .map(|(action, content)| replica.command(someone(0), *action, content))
        .zip(100..)
        .map(with_id)
        .collect()
}

/// Adds the commands of a later import: a late addition or a removal after a member, and deletions after a pin.
fn with_repairs(import: Vec<Command>) -> Vec<Command> {
    let mut commands = Vec::new();
    for (number, command) in import.into_iter().enumerate() {
        let is_even = number % 2 == 0;
        let repairs = match command.action {
            Action::ImportMember { room, role: Some(role) } => vec![
                (command.actor, Action::ImportRemoval { room }),
                (someone(number as u8 % PEOPLE), Action::ImportLateMember { room, role, reads_all: is_even }),
            ],
            Action::ImportPin { room, item } => (0..PEOPLE)
                .map(|user| (someone(user), Action::ImportDeletion { room, item, is_moved: is_even }))
                .collect(),
            _ => Vec::new(),
        };
        commands.push(command.clone());
        for (actor, action) in repairs {
            commands.push(Command {
                actor,
                action,
                rule: crate::RuleId::of_import(&action).number(),
                ..command.clone()
            });
        }
    }
    commands
}

proptest! {
    #![proptest_config(quarter_of_cases())]

    // Promise replicas-agree.
    #[test]
    fn archiving_changes_no_outcome_read_or_root(
        steps in any_steps(),
        forgets: bool,
        public: bool,
        joined in 1..6usize,
    ) {
        let visibility = if public { Visibility::Public } else { Visibility::Private };
        check(setup(ROOM, visibility), 4, steps, forgets, joined);
    }

    #[test]
    fn archiving_does_not_affect_imports(import in any_import(true), steps in any_steps(), joined in 1..6usize) {
        check(with_repairs(import), 2, steps, false, joined);
    }

    /// These commands reuse request ids, and change the rooms' members and settings.
    #[test]
    fn archiving_does_not_affect_colliding_requests(
        commands in any_commands(),
        steps in any_steps(),
        joined in 1..6usize,
    ) {
        let script = [setup(ROOM, Visibility::Private), setup(some_room(0), Visibility::Public), commands].concat();
        check(script, 8, steps, false, joined);
    }
}

fn is_expiry_row(table: Table, key: &[u8]) -> bool {
    table == Table::Keeping && key == read::expiring_requests::EXPIRED_KEY
}
