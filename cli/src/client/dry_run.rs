//! `hansard policy dry-run`: replays the audit log against a draft policy, to show which users it would have separated
//! and which messages it would have blocked.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use chrono::Utc;
use hansard_domain::meta::accounts::{Attribute, find_group, person_by_user_name};
use hansard_domain::meta::book::{Book, ContentAction, Segments, may_meet, may_share, standing, unreviewed};
use hansard_domain::meta::{Replay, list_people, person};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, GroupId, Kind, MemRows, PersonId, Role, RoomId, ShardId, Visibility};
use hansard_policy::book::{Draft, Present, Screen, who_leaves};
use hansard_record::Record;

use super::policy;
use crate::exit::Failure;
use crate::output::{Output, print, render};

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// A room's state, reconstructed from the audit log.
#[derive(Default)]
struct Room {
    name: String,
    direct: bool,
    people: BTreeMap<PersonId, (Role, u64)>,
    /// Users who left voluntarily. An invitation does not make them members again until they accept it.
    left: BTreeSet<PersonId>,
    /// The members whom the policy would have excluded. This cache is cleared when the membership changes.
    parted: Option<BTreeSet<PersonId>>,
    /// All users who would have been excluded at some point in the tested period.
    ever: BTreeSet<PersonId>,
    /// The number of messages from excluded users, which would have been blocked.
    stopped: u64,
    /// The number of messages from other members, which the excluded users would not have seen.
    unread: u64,
}

/// Evaluates the draft policy against the users and groups that were replayed from the audit log of `meta`.
struct Rules<'a> {
    book: &'a Book,
    rows: &'a MemRows,
    known: HashMap<PersonId, Segments>,
    now_us: i64,
    screen: Option<Screen>,
    /// The action of each content rule and the number of messages that it matched, keyed by rule name.
    finds: BTreeMap<String, (ContentAction, u64)>,
}

impl Rules<'_> {
    fn of(&mut self, who: PersonId) -> Segments {
        let Self { book, rows, known, .. } = self;
        *known.entry(who).or_insert_with(|| {
            let Ok(found) = standing(*rows, book, who);
            found
        })
    }

    /// Checks a message or edit against the content rules, with the room's members as readers, and counts the matches.
    fn look(&mut self, room: &Room, entry: &RecordEntry) {
        let Some(screen) = self.screen.take() else { return };
        let content = entry.content().and_then(|bytes| Content::decode(&bytes).ok()).unwrap_or_default();
        let found = screen.find(&content);
        if !found.is_empty() {
            let writer = self.of(entry.header.actor);
            let readers = room.people.keys().fold(Segments::NONE, |all, person| all.and(self.of(*person)));
            // Evaluate each matching rule separately, because the report counts matches per rule.
            for found in found.iter().filter_map(|rule| screen.judge(&[*rule], writer, readers)) {
                self.finds.entry(found.rules).or_insert((found.answer, 0)).1 += 1;
            }
        }
        self.screen = Some(screen);
    }

    /// Returns the members whom the policy would exclude from the room.
    fn parted(&mut self, id: RoomId, room: &Room) -> BTreeSet<PersonId> {
        let people: Vec<PersonId> = room.people.keys().copied().collect();
        if let (true, [one, other]) = (room.direct, &people[..]) {
            let Ok(verdict) = may_meet(self.rows, self.book, [*one, *other], self.now_us);
            return if verdict.meeting.bars() { people.into_iter().collect() } else { BTreeSet::new() };
        }
        if self.book.is_common(id) {
            return BTreeSet::new();
        }
        let present = room.people.iter().map(|(person, (role, since))| Present {
            person: *person,
            role: *role,
            since: *since,
            segments: self.of(*person),
        });
        let present = present.collect();
        let approved = |pair| may_share(self.rows, self.book, id, pair, self.now_us);
        let Ok(leaving) = who_leaves(self.book, present, approved);
        leaving.into_iter().collect()
    }
}

/// Tests the policy in `text` against the last `days` days of the audit log, and prints the result.
pub(super) async fn run(record: &Record, text: &str, days: u32, output: Output) -> anyhow::Result<()> {
    let draft = Draft::read(text).map_err(|error| Failure::refused(error.to_string()))?;
    let mut meta = Replay::default();
    each(record, ShardId::META, |entry| meta.take(&entry)).await?;
    let rows = meta.rows();
    let book = draft.book(|name| group(rows, name), |name| find_person(rows, name));
    let book = book.map_err(|error| Failure::refused(error.to_string()))?.with_contacts_in_rooms();
    let mut rooms: HashMap<RoomId, Room> = HashMap::new();
    let now_us = Utc::now().timestamp_micros();
    let from_us = now_us - i64::from(days) * DAY_US;
    let screen = Screen::new(&book).map_err(|error| Failure::refused(error.to_string()))?;
    let mut rules = Rules { book: &book, rows, known: HashMap::new(), now_us, screen, finds: BTreeMap::new() };
    for shard in record.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
        each(record, shard, |entry| {
            if let Some(room) = entry.header.room.filter(|_| entry.header.refused.is_none()) {
                take(room, rooms.entry(room).or_default(), &entry, from_us, &mut rules);
            }
        })
        .await?;
    }
    let finds = rules.finds;
    let Ok(held) = unreviewed(rows, &book, now_us);
    for rule in held {
        let some: Vec<String> = rule.some.iter().map(|who| display_name(rows, who)).collect();
        eprintln!("{}", policy::unreviewed(&rule.rule, rule.people, some.iter().map(String::as_str)));
    }
    show(rows, rooms, &finds, output)
}

/// Calls `visit` for each entry of a shard's audit log, up to its current end.
async fn each(record: &Record, shard: ShardId, mut visit: impl FnMut(RecordEntry)) -> anyhow::Result<()> {
    let end = record.size(shard).await?;
    let (mut follow, mut done) = (record.follow(shard, 0), 0);
    while done < end {
        for entry in follow.next().await? {
            done += 1;
            visit(entry);
        }
    }
    Ok(())
}

/// Applies an audit log entry to the room's state, and evaluates the entry if it is a message in the tested period.
fn take(id: RoomId, room: &mut Room, entry: &RecordEntry, from_us: i64, rules: &mut Rules<'_>) {
    let header = &entry.header;
    let (role, since) = (header.role.unwrap_or(Role::Member), header.seq.unwrap_or_default());
    if header.time_us >= from_us && (header.kind.is_message() || header.kind == Kind::Edit) {
        rules.look(room, entry);
    }
    match header.kind {
        Kind::RoomCreated => {
            room.direct = header.visibility == Some(Visibility::Direct);
            let content = entry.content().and_then(|bytes| Content::decode(&bytes).ok());
            room.name = content.and_then(|content| content.name).unwrap_or_default();
            room.people
                .extend([Some(header.actor), header.person].into_iter().flatten().map(|who| (who, (role, since))));
        }
        Kind::Renamed => {
            if let Some(name) = entry.content().and_then(|bytes| Content::decode(&bytes).ok()?.name) {
                room.name = name;
            }
            // Only owners can rename a room, and the user who names a group DM becomes its owner.
            room.people.entry(header.actor).and_modify(|(role, _)| *role = Role::Owner);
        }
        // An entry without a seq only hides or unhides the room for its author, and does not change the membership.
        Kind::Joined | Kind::Left if header.seq.is_none() => return,
        Kind::Joined => {
            for who in [Some(header.actor), header.person].into_iter().flatten() {
                room.left.remove(&who);
                room.people.insert(who, (role, since));
            }
        }
        Kind::Invited => {
            let Some(who) = header.person.filter(|who| !room.left.contains(who)) else { return };
            room.people.insert(who, (role, since));
        }
        Kind::Left => {
            room.people.remove(&header.actor);
            room.left.insert(header.actor);
        }
        Kind::Removed => {
            let Some(who) = header.person else { return };
            room.people.remove(&who);
            room.left.remove(&who);
        }
        Kind::Role | Kind::OwnerNamed => {
            if let Some((known, _)) = header.person.and_then(|who| room.people.get_mut(&who)) {
                *known = role;
            }
        }
        kind if kind.is_message() && header.time_us >= from_us => {
            if room.parted.is_none() {
                room.parted = Some(rules.parted(id, room));
            }
            let parted = room.parted.as_ref().expect("computed above");
            if parted.contains(&header.actor) {
                room.stopped += 1;
            } else if !parted.is_empty() {
                room.unread += 1;
            }
            room.ever.extend(parted);
            return;
        }
        _ => return,
    }
    room.parted = None;
}

fn group(rows: &MemRows, name: &str) -> Option<GroupId> {
    let Ok(found) = find_group(rows, name, "");
    found.map(|(id, _)| id).or_else(|| name.parse().ok())
}

/// Finds a user by user name, id or token subject.
fn find_person(rows: &MemRows, name: &str) -> Option<PersonId> {
    let Ok(named) = person_by_user_name(rows, name);
    let by_id = || name.parse::<PersonId>().ok().filter(|id| matches!(person(rows, *id), Ok(Some(_))));
    let by_subject = || {
        let mut after = None;
        loop {
            let Ok(page) = list_people(rows, after, 1_000);
            after = page.items.last().map(|last| last.person);
            if let Some(found) = page.items.into_iter().find(|one| one.subject == name) {
                return Some(found.person);
            }
            if !page.more {
                return None;
            }
        }
    };
    named.map(|found| found.person).or_else(by_id).or_else(by_subject)
}

fn display_name(rows: &MemRows, who: &PersonId) -> String {
    match person(rows, *who) {
        Ok(Some(found)) if found.account.attributes.has(Attribute::UserName) => {
            found.account.attributes.text(Attribute::UserName).to_owned()
        }
        Ok(Some(found)) => found.subject,
        _ => who.to_string(),
    }
}

fn show(
    rows: &MemRows,
    rooms: HashMap<RoomId, Room>,
    finds: &BTreeMap<String, (ContentAction, u64)>,
    output: Output,
) -> anyhow::Result<()> {
    let mut touched: Vec<(RoomId, Room)> = rooms.into_iter().filter(|(_, room)| !room.ever.is_empty()).collect();
    touched.sort_by_key(|(id, room)| (std::cmp::Reverse(room.stopped + room.unread), *id));
    if output == Output::Json {
        touched.iter().try_for_each(|(id, room)| {
            let people: Vec<String> = room.ever.iter().map(ToString::to_string).collect();
            let line = serde_json::json!({"room": id.to_string(), "name": room.name, "direct": room.direct, "people": people,
                "stopped": room.stopped, "unread": room.unread});
            print::line(&line.to_string())
        })?;
        return finds.iter().try_for_each(|(rule, (answer, messages))| {
            let line = serde_json::json!({"rule": rule, "answer": answer.name(), "messages": messages});
            print::line(&line.to_string())
        });
    }
    if !finds.is_empty() {
        let lines =
            finds.iter().map(|(rule, (answer, count))| vec![rule.clone(), answer.name().into(), count.to_string()]);
        render::table(&["content rule", "action", "messages"], lines)?;
    }
    if touched.is_empty() {
        let kept = if finds.is_empty() {
            "The policy would have blocked nothing."
        } else {
            "The policy would not have separated any users."
        };
        return print::line(kept);
    }
    let people: BTreeSet<&PersonId> = touched.iter().flat_map(|(_, room)| &room.ever).collect();
    let stopped: u64 = touched.iter().map(|(_, room)| room.stopped).sum();
    let (people, rooms) = (people.len(), touched.len());
    let total = format!("Messages that would have been blocked: {stopped}. Users excluded: {people}. Rooms: {rooms}.");
    let lines = touched.iter().map(|(id, room)| {
        let name = if room.direct { "(direct message)" } else { room.name.as_str() };
        let excluded: Vec<String> = room.ever.iter().map(|who| display_name(rows, who)).collect();
        vec![id.to_string(), name.to_owned(), excluded.join(", "), room.stopped.to_string(), room.unread.to_string()]
    });
    render::table(&["room", "name", "excluded users", "messages blocked", "hidden from them"], lines)?;
    print::line(&total)
}
