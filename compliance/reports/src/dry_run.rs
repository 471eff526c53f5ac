//! Replays the audit log against a draft policy, to find the users whom it would have separated and the messages that
//! it would have blocked.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use chrono::Utc;
use hansard_command::exit::Failure;
use hansard_domain::meta::compliance::policy::{
    ContentAction, Policy, Segments, may_meet, may_share, segments_of, unreviewed,
};
use hansard_domain::meta::identity::{Attribute, find_group, person_by_user_name};
use hansard_domain::meta::{Replay, list_people, person};
use hansard_domain::read::RecordEntry;
use hansard_domain::{
    Content, GroupId, Kind, MEMBERSHIP_KINDS, MemRows, PersonId, Role, RoomId, Selector, ShardId, Visibility,
};
use hansard_policy::rules::{Draft, RoomMember, Screen, members_to_evict};
use hansard_record::Record;

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// What a policy would have done.
pub struct DryRun {
    /// The rooms with the most affected messages come first.
    pub rooms: Vec<AffectedRoom>,
    /// The action of each content rule and the number of messages that it matched, keyed by rule name.
    pub rule_matches: BTreeMap<String, (ContentAction, u64)>,
    pub unreviewed_rules: Vec<UnreviewedRule>,
}

/// A room from which the policy would have excluded users.
pub struct AffectedRoom {
    pub id: RoomId,
    pub name: String,
    pub direct: bool,
    /// The excluded users, and their names.
    pub excluded: BTreeMap<PersonId, String>,
    /// The number of messages from excluded users.
    pub blocked: u64,
    /// The number of messages that the excluded users would not have seen.
    pub hidden: u64,
}

/// A content rule that holds the messages of users who have no reviewer.
pub struct UnreviewedRule {
    pub rule: String,
    pub people: u64,
    /// The names of some of these users.
    pub examples: Vec<String>,
}

/// A room's state, reconstructed from the audit log.
#[derive(Default)]
struct ReplayedRoom {
    name: String,
    direct: bool,
    people: BTreeMap<PersonId, (Role, u64)>,
    /// Users who left voluntarily. An invitation does not make them members again until they accept it.
    left: BTreeSet<PersonId>,
    /// The members whom the policy would have excluded. This cache is cleared when the membership changes.
    excluded: Option<BTreeSet<PersonId>>,
    /// All users who would have been excluded at some point in the tested period.
    ever_excluded: BTreeSet<PersonId>,
    /// The number of messages from excluded users, which would have been blocked.
    blocked: u64,
    /// The number of messages from other members, which the excluded users would not have seen.
    hidden: u64,
}

/// Evaluates the draft policy against the users and groups that were replayed from the audit log of `meta`.
struct Evaluator<'a> {
    policy: &'a Policy,
    rows: &'a MemRows,
    segment_cache: HashMap<PersonId, Segments>,
    now_us: i64,
    screen: Option<Screen>,
    /// The action of each content rule and the number of messages that it matched, keyed by rule name.
    rule_matches: BTreeMap<String, (ContentAction, u64)>,
}

impl Evaluator<'_> {
    fn segments_of(&mut self, user: PersonId) -> Segments {
        let Self { policy, rows, segment_cache, .. } = self;
        *segment_cache.entry(user).or_insert_with(|| {
            let Ok(found) = segments_of(*rows, policy, user);
            found
        })
    }

    /// Checks a message or edit against the content rules, with the room's members as readers, and counts the matches.
    fn check_content(&mut self, room: &ReplayedRoom, entry: &RecordEntry) {
        let Some(screen) = self.screen.take() else { return };
        let content = entry.content().and_then(|bytes| Content::decode(&bytes).ok()).unwrap_or_default();
        let found = screen.find(&content);
        if !found.is_empty() {
            let writer = self.segments_of(entry.header.actor);
            let readers = room.people.keys().fold(Segments::NONE, |all, person| all.union(self.segments_of(*person)));
            // Evaluate each matching rule separately, because the report counts matches per rule.
            for found in found.iter().filter_map(|rule| screen.evaluate(&[*rule], writer, readers)) {
                self.rule_matches.entry(found.rules).or_insert((found.action, 0)).1 += 1;
            }
        }
        self.screen = Some(screen);
    }

    fn excluded_members(&mut self, id: RoomId, room: &ReplayedRoom) -> BTreeSet<PersonId> {
        let people: Vec<PersonId> = room.people.keys().copied().collect();
        if let (true, [first, second]) = (room.direct, &people[..]) {
            let Ok(verdict) = may_meet(self.rows, self.policy, [*first, *second], self.now_us);
            return if verdict.meeting.bars() { people.into_iter().collect() } else { BTreeSet::new() };
        }
        if self.policy.is_common(id) {
            return BTreeSet::new();
        }
        let present = room.people.iter().map(|(person, (role, since))| RoomMember {
            person: *person,
            role: *role,
            since: *since,
            segments: self.segments_of(*person),
        });
        let present = present.collect();
        let approved = |pair| may_share(self.rows, self.policy, id, pair, self.now_us);
        let Ok(leaving) = members_to_evict(self.policy, present, approved);
        leaving.into_iter().collect()
    }
}

/// Tests the policy in `text` against the last `days` days of the audit log.
pub async fn run(record: &Record, text: &str, days: u32) -> anyhow::Result<DryRun> {
    let draft = Draft::read(text).map_err(|error| Failure::refused(error.to_string()))?;
    let mut meta = Replay::default();
    for_each_entry(record, ShardId::META, Vec::new(), |entry| meta.apply_entry(&entry)).await?;
    let rows = meta.rows();
    let policy = draft.resolve(|name| group(rows, name), |name| find_person(rows, name));
    let policy = policy.map_err(|error| Failure::refused(error.to_string()))?.with_contacts_in_rooms();
    let mut rooms: HashMap<RoomId, ReplayedRoom> = HashMap::new();
    let now_us = Utc::now().timestamp_micros();
    let from_us = now_us - i64::from(days) * DAY_US;
    let screen = Screen::new(&policy).map_err(|error| Failure::refused(error.to_string()))?;
    let mut rules = Evaluator {
        policy: &policy,
        rows,
        segment_cache: HashMap::new(),
        now_us,
        screen,
        rule_matches: BTreeMap::new(),
    };
    for shard in record.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
        if record.is_withheld(shard) {
            let sites = record.confinement(shard).join(", ");
            eprintln!("warning: the dry run omits shard {shard}, which is confined to {sites}; repeat it there");
            continue;
        }
        let selectors = MEMBERSHIP_KINDS.map(Selector::Kind).into_iter().chain([Selector::Since(from_us)]).collect();
        for_each_entry(record, shard, selectors, |entry| {
            if let Some(room) = entry.header.room.filter(|_| entry.header.refused.is_none()) {
                apply_entry(room, rooms.entry(room).or_default(), &entry, from_us, &mut rules);
            }
        })
        .await?;
    }
    let Ok(unreviewed_rules) = unreviewed(rows, &policy, now_us);
    let unreviewed_rules = unreviewed_rules.into_iter().map(|rule| UnreviewedRule {
        examples: rule.examples.iter().map(|user| display_name(rows, user)).collect(),
        rule: rule.rule,
        people: rule.people,
    });
    Ok(DryRun {
        rooms: affected_rooms(rows, rooms),
        rule_matches: rules.rule_matches,
        unreviewed_rules: unreviewed_rules.collect(),
    })
}

fn affected_rooms(rows: &MemRows, rooms: HashMap<RoomId, ReplayedRoom>) -> Vec<AffectedRoom> {
    let affected = rooms.into_iter().filter(|(_, room)| !room.ever_excluded.is_empty());
    let mut affected: Vec<AffectedRoom> = affected
        .map(|(id, ReplayedRoom { name, direct, ever_excluded, blocked, hidden, .. })| {
            let excluded = ever_excluded.iter().map(|user| (*user, display_name(rows, user))).collect();
            AffectedRoom { id, name, direct, excluded, blocked, hidden }
        })
        .collect();
    affected.sort_by_key(|room| (std::cmp::Reverse(room.blocked + room.hidden), room.id));
    affected
}

/// Calls `visit` for at least the selected entries of a shard's audit log, up to its current end.
async fn for_each_entry(
    record: &Record,
    shard: ShardId,
    selectors: Vec<Selector>,
    mut visit: impl FnMut(RecordEntry),
) -> anyhow::Result<()> {
    let mut entries = record.entries(shard, 0..record.size(shard).await?).select(selectors);
    while let Some(entry) = entries.next().await? {
        visit(entry);
    }
    Ok(())
}

/// Applies an audit log entry to the room's state, and evaluates the entry if it is a message in the tested period.
fn apply_entry(id: RoomId, room: &mut ReplayedRoom, entry: &RecordEntry, from_us: i64, rules: &mut Evaluator<'_>) {
    let header = &entry.header;
    let (role, since) = (header.role.unwrap_or(Role::Member), header.seq.unwrap_or_default());
    if header.time_us >= from_us && (header.kind.is_message() || header.kind == Kind::Edit) {
        rules.check_content(room, entry);
    }
    match header.kind {
        Kind::RoomCreated => {
            room.direct = header.visibility == Some(Visibility::Direct);
            let content = entry.content().and_then(|bytes| Content::decode(&bytes).ok());
            room.name = content.and_then(|content| content.name).unwrap_or_default();
            room.people
                .extend([Some(header.actor), header.person].into_iter().flatten().map(|user| (user, (role, since))));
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
            for user in [Some(header.actor), header.person].into_iter().flatten() {
                room.left.remove(&user);
                room.people.insert(user, (role, since));
            }
        }
        Kind::Invited => {
            let Some(user) = header.person.filter(|user| !room.left.contains(user)) else { return };
            room.people.insert(user, (role, since));
        }
        Kind::Left => {
            room.people.remove(&header.actor);
            room.left.insert(header.actor);
        }
        Kind::Removed => {
            let Some(user) = header.person else { return };
            room.people.remove(&user);
            room.left.remove(&user);
        }
        Kind::Role | Kind::OwnerNamed => {
            if let Some((current_role, _)) = header.person.and_then(|user| room.people.get_mut(&user)) {
                *current_role = role;
            }
        }
        kind if kind.is_message() && header.time_us >= from_us => {
            if room.excluded.is_none() {
                room.excluded = Some(rules.excluded_members(id, room));
            }
            let excluded = room.excluded.as_ref().expect("computed above");
            if excluded.contains(&header.actor) {
                room.blocked += 1;
            } else if !excluded.is_empty() {
                room.hidden += 1;
            }
            room.ever_excluded.extend(excluded);
            return;
        }
        _ => return,
    }
    room.excluded = None;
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
            if let Some(found) = page.items.into_iter().find(|candidate| candidate.subject == name) {
                return Some(found.person);
            }
            if !page.more {
                return None;
            }
        }
    };
    named.map(|found| found.person).or_else(by_id).or_else(by_subject)
}

fn display_name(rows: &MemRows, user: &PersonId) -> String {
    match person(rows, *user) {
        Ok(Some(found)) if found.account.attributes.has(Attribute::UserName) => {
            found.account.attributes.text(Attribute::UserName).to_owned()
        }
        Ok(Some(found)) => found.subject,
        _ => user.to_string(),
    }
}
