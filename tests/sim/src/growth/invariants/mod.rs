//! The invariants that the growth simulation checks at the end of a run. [`super::watch`], [`super::revocations`] and
//! [`super::read_marks`] check others during the run.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::{
    Header, Kind, PersonId, RoomId, ShardId,
    meta::{MetaView, NodeState, ShardPlace},
};

use super::{
    notes::Notes,
    story::{Scenario, Story},
};
use crate::{evidence::Evidence, layout::SITES};

/// Everything that is known about a run.
pub(super) struct Case<'a> {
    pub(super) story: Story,
    pub(super) notes: &'a Notes,
    pub(super) view: &'a MetaView,
    pub(super) evidence: &'a Evidence,
    /// The headers of each shard's audit log, including that of `meta`.
    pub(super) headers: &'a BTreeMap<ShardId, Vec<Header>>,
}

type Check = fn(&Case<'_>) -> Vec<String>;

const ALL: [(&str, Check); 5] = [
    ("shard_stable", shard_stable),
    ("one_room", one_room),
    ("one_user", one_user),
    ("holds_first", holds_first),
    ("confined", confined),
];

fn named(name: &str, violations: Vec<String>) -> Vec<String> {
    violations.into_iter().map(|what| format!("{name}: {what}")).collect()
}

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    ALL.iter().flat_map(|(name, check)| named(name, check(case))).collect()
}

/// Checks what holds only for a run that has reached its end.
pub(super) fn check_complete(story: Story, notes: &Notes, view: &MetaView) -> Vec<String> {
    let mut violations = named("shards_open", shards_open(story, notes, view));
    if story.scenario == Scenario::SiteOutage {
        violations.extend(named("placement_even", placement_even(story, view)));
    }
    violations.extend(named("exercised", exercised(story, notes, view)));
    violations
}

impl Case<'_> {
    fn added(&self) -> &[ShardPlace] {
        self.view.shards.get(self.story.size.shards..).unwrap_or_default()
    }

    fn is_added(&self, place: Option<&ShardPlace>) -> bool {
        place.is_some_and(|place| self.added().iter().any(|added| added.shard == place.shard))
    }

    fn place_of(&self, room: &str) -> Option<&ShardPlace> {
        self.view.shard_of(room.parse::<RoomId>().ok()?)
    }

    fn log(&self, shard: ShardId) -> &[Header] {
        self.headers.get(&shard).map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns the revision of the legal holds with which a shard opened. Only placing a hold raises it in a run.
    fn holds_at_opening(&self, shard: ShardId) -> u64 {
        let opens = |header: &Header| header.kind == Kind::ShardOpened && header.subject_shard == Some(shard);
        let before = self.log(ShardId::META).iter().take_while(|header| !opens(header));
        before.filter(|header| header.kind == Kind::HoldPlaced).count() as u64
    }

    /// Returns the marker, placement and sightings of each confined room whose marker was found.
    fn confined_markers(&self) -> impl Iterator<Item = (&String, &ShardPlace, &BTreeSet<&'static str>)> {
        self.notes.marker_sites.iter().filter_map(|(marker, sites)| {
            let place = self.place_of(self.notes.creations.get(marker)?.rooms.first()?)?;
            (!place.confined.is_empty()).then_some((marker, place, sites))
        })
    }
}

/// Every entry of a room is in the shard to which the room's id leads.
fn shard_stable(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for (shard, log) in case.headers.iter().filter(|(shard, _)| **shard != ShardId::META) {
        let rooms: BTreeSet<RoomId> = log.iter().filter(|it| it.seq.is_some()).filter_map(|it| it.room).collect();
        let strays = rooms.into_iter().filter(|room| case.view.shard_of(*room).is_none_or(|it| it.shard != *shard));
        violations.extend(strays.map(|room| format!("shard {shard} has entries of {room}, whose id leads elsewhere")));
    }
    violations
}

/// A request creates one room, however often and wherever it is repeated. Two users have one DM.
fn one_room(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for creation in case.notes.creations.values() {
        let made = creation.requests.iter().flat_map(|request| case.evidence.entries_of_request(request));
        let stored: BTreeSet<String> = made.map(|(room, _)| room.to_owned()).collect();
        if stored.len() != 1 || stored != creation.rooms {
            violations.push(format!("{creation:?} has made {stored:?}"));
        }
    }
    violations
}

/// A user has the same id in every session.
fn one_user(case: &Case<'_>) -> Vec<String> {
    let split = case.notes.user_ids.iter().filter(|(_, ids)| ids.len() > 1);
    split.map(|(user, ids)| format!("person{user} has the ids {ids:?}")).collect()
}

/// Before its first room, an added shard has all legal holds that `meta` had when the shard opened.
fn holds_first(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for shard in case.added().iter().map(|place| place.shard) {
        let before = case.log(shard).iter().take_while(|header| header.kind != Kind::RoomCreated);
        let followed = before.filter(|header| header.kind == Kind::HoldsFollowed).filter_map(|header| header.epoch);
        let (has, needs) = (followed.max().unwrap_or(0), case.holds_at_opening(shard));
        if has < needs {
            violations.push(format!("shard {shard} opened with the holds of revision {has} instead of {needs}"));
        }
    }
    violations
}

/// The name, topic and messages of a confined room were on no disk outside its sites.
fn confined(case: &Case<'_>) -> Vec<String> {
    let mut violations = Vec::new();
    for (marker, place, sites) in case.confined_markers() {
        let outside = sites.iter().filter(|site| !place.confined.iter().any(|allowed| allowed == **site));
        violations.extend(outside.map(|site| format!("{marker} of shard {} was on a disk at {site}", place.shard)));
    }
    violations
}

/// Each request adds its shards once, and all of them open.
fn shards_open(story: Story, notes: &Notes, view: &MetaView) -> Vec<String> {
    let (open, forming, expected) = (view.shards.len(), view.forming.len(), story.size.shards + notes.requested);
    let is_wrong = open != expected || forming > 0;
    Vec::from_iter(
        is_wrong.then(|| format!("{open} shards are open and {forming} forming, instead of {expected} open")),
    )
}

/// All nodes are active, their numbers of voters differ by at most one, and every shard has a voter at each site.
fn placement_even(story: Story, view: &MetaView) -> Vec<String> {
    let active = view.nodes.values().filter(|node| node.state == NodeState::Active).map(|node| node.info.id);
    let loads: Vec<usize> = active.map(|id| view.shards.iter().filter(|it| it.voters.contains(&id)).count()).collect();
    let range = loads.iter().max().zip(loads.iter().min()).map_or(0, |(most, fewest)| most - fewest);
    let is_uneven = loads.len() != story.size.nodes || range > 1;
    let mut violations = Vec::from_iter(is_uneven.then(|| format!("the active nodes have {loads:?} voters")));
    for place in view.places() {
        let sites: BTreeSet<&str> = place.voters.iter().filter_map(|id| view.site_of(*id)).collect();
        if sites.len() < SITES.len() {
            violations.push(format!("shard {} has voters only at {sites:?}", place.shard));
        }
    }
    violations
}

/// Counts the paths that the final data shows.
pub(super) fn count(case: &Case<'_>) -> Vec<(&'static str, usize)> {
    let rooms = || case.evidence.rooms.iter().filter(|(id, _)| case.is_added(case.place_of(id)));
    let pairs = case.notes.creations.values().filter(|creation| creation.is_direct);
    let directs = pairs.filter_map(|creation| creation.rooms.first()).filter(|room| case.is_added(case.place_of(room)));
    let users = case.notes.user_ids.values().filter_map(|ids| ids.first()?.parse::<PersonId>().ok());
    let failed_over = case.added().iter().filter(|place| case.view.shard_failovers.contains_key(&place.shard));
    vec![
        ("shards_added", case.added().len()),
        ("opened_under_hold", case.added().iter().filter(|place| case.holds_at_opening(place.shard) > 0).count()),
        ("added_rooms", rooms().count()),
        ("added_entries", rooms().map(|(_, room)| room.entries.len()).sum()),
        ("added_dms", directs.count()),
        ("added_users", users.filter(|user| case.is_added(case.view.home_of(*user))).count()),
        ("confined_markers", case.confined_markers().count()),
        ("confined_failovers", failed_over.filter(|place| !place.confined.is_empty()).count()),
    ]
}

/// The run took the paths that its scenario is meant to test.
fn exercised(story: Story, notes: &Notes, view: &MetaView) -> Vec<String> {
    let mut minimums = vec![("bootstraps", view.shards.len()), ("revocations", 2)];
    let mut once = vec!["opened_under_hold", "added_rooms", "added_users", "weights_set", "mark_signals"];
    once.extend(story.has_offices.then_some("confined_markers"));
    match story.scenario {
        Scenario::RandomFaults => {}
        // A confined shard that keeps its quorum at its other site needs no failover.
        Scenario::Failover if notes.counts.get("confined_survivors") > 0 => {}
        Scenario::Failover => once.push("confined_failovers"),
        Scenario::SiteOutage => once.push("opened_under_faults"),
    }
    minimums.extend(once.into_iter().map(|name| (name, 1)));
    let missed = minimums.into_iter().filter(|(name, minimum)| notes.counts.get(name) < *minimum);
    missed
        .map(|(name, minimum)| format!("{name} is {}, and must be at least {minimum}", notes.counts.get(name)))
        .collect()
}
