//! Reads the data at the end of a run, from the replicas that placement assigns to each shard.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
};

use anyhow::{Context, Result};
use hansard_domain::{
    Body, Content, ContentState, EventRow, Interval, Kind, PersonId, RoomId, Rows, Shard, ShardId, Table,
    decode_events,
    meta::{Meta, MetaView, ShardPlace},
    placement::REPLICAS,
    read::{self, HistoryRequest},
    tree::Frontier,
};
use hansard_node::raft::voters_of;
use hansard_storage::{ShardRows, Store};

use crate::archive;

/// A summary of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Head {
    /// The number of entries in its audit log.
    pub(crate) size: u64,
    /// The Merkle root of its audit log.
    pub(crate) root: [u8; 32],
    /// The term and index of the last applied log entry.
    pub(crate) applied: (u64, u64),
    /// The voter sets. There are two during a membership change.
    pub(crate) voters: Vec<BTreeSet<u64>>,
}

#[derive(Debug)]
pub(crate) struct Replica {
    /// The index of the replica's machine.
    pub(crate) node: usize,
    pub(crate) head: Head,
    /// A hash over all rows of all tables.
    pub(crate) rows: u64,
}

/// A decoded entry of a room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stored {
    pub(crate) seq: u64,
    pub(crate) kind: Kind,
    /// The user who made the entry.
    pub(crate) actor: String,
    /// The user that the entry is about.
    pub(crate) person: Option<String>,
    /// Microseconds since 1970.
    pub(crate) time_us: i64,
    pub(crate) request: String,
    /// The seq that the entry refers to.
    pub(crate) target: Option<u64>,
    /// The text, the reason, or the link previews.
    pub(crate) text: String,
    /// Whether the text is hidden from members.
    pub(crate) redacted: bool,
    /// The feature level at which it was proposed.
    pub(crate) level: u64,
    /// Whether it was recovered from a lost office's disks.
    pub(crate) recovered: bool,
    /// Set if it is marked as imported.
    pub(crate) origin: Option<Origin>,
}

/// What an imported entry says about its origin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    /// The import's number, or 0 if the entry has no claim.
    pub(crate) import: u64,
    /// The original time, in microseconds since 1970.
    pub(crate) time_us: i64,
}

impl Stored {
    /// Whether this request created the entry, directly or through a replay.
    pub(crate) fn is_made_by(&self, request: &str) -> bool {
        let replayed = || request.parse().map(|id: hansard_domain::RequestId| id.for_replay().to_string());
        self.request == request || (self.recovered && replayed().is_ok_and(|id| id == self.request))
    }
}

#[derive(Debug, Default)]
pub(crate) struct Room {
    pub(crate) shard: Option<ShardId>,
    /// The entries, in key order.
    pub(crate) entries: Vec<Stored>,
    /// The seqs that each user may see.
    pub(crate) visible: BTreeMap<String, Vec<Interval>>,
    /// The reply count that is reported for a thread, by user and root seq.
    pub(crate) replies: BTreeMap<(String, u64), u64>,
}

/// A shard's audit log.
#[derive(Debug)]
pub(crate) struct Record {
    /// The Merkle root, recomputed from the leaves.
    pub(crate) root: [u8; 32],
    /// The times of its entries, in order.
    pub(crate) times: Vec<i64>,
}

/// The data that the invariants check. Placement comes from the newest view, and rooms and audit logs from each shard's
/// most advanced replica.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    pub(crate) replicas: BTreeMap<ShardId, Vec<Replica>>,
    /// Each shard's voters according to placement.
    pub(crate) voters: BTreeMap<ShardId, BTreeSet<u64>>,
    pub(crate) records: BTreeMap<ShardId, Record>,
    /// Rooms by id.
    pub(crate) rooms: BTreeMap<String, Room>,
}

/// Returns the newest view of the cluster among these stores.
pub(crate) fn view<'a>(stores: impl IntoIterator<Item = &'a (usize, Store)>) -> Option<MetaView> {
    let view = |store: &Store| Some(Meta::load(&store.shard(ShardId::META).ok()?.rows()).ok()?.view().clone());
    let held = stores.into_iter().filter(|(_, store)| store.shards().contains(&ShardId::META));
    held.filter_map(|(_, store)| view(store)).filter(|view| view.cluster.is_some()).max_by_key(|view| view.revision)
}

/// Returns the replicas that placement assigns and that are running.
pub(crate) fn placed<'a>(view: &MetaView, stores: &'a [(usize, Store)]) -> BTreeMap<ShardId, Vec<(usize, &'a Store)>> {
    let of = |id: &u64| stores.iter().find(|(_, store)| store.identity().node == *id);
    let replicas = |place: &ShardPlace| {
        place.voters.iter().chain(&place.observers).filter_map(of).map(|(node, store)| (*node, store)).collect()
    };
    view.places().map(|place| (place.shard, replicas(place))).collect()
}

fn voters_placed(view: &MetaView, id: ShardId) -> BTreeSet<u64> {
    view.place(id).map(|place| place.voters.iter().copied().collect()).unwrap_or_default()
}

/// Whether every shard has enough voters, all its replicas are running and equal, and its voters match placement.
pub(crate) fn is_settled(stores: &[(usize, Store)]) -> Result<bool> {
    let Some(view) = view(stores) else { return Ok(false) };
    for (id, up) in placed(&view, stores) {
        let voters = voters_placed(&view, id);
        let wanted = voters.len() + view.place(id).map_or(0, |place| place.observers.len());
        let heads: Vec<Head> = up.iter().map(|(_, store)| head(id, store)).collect::<Result<_>>()?;
        if voters.len() < REPLICAS || heads.len() < wanted || heads.iter().any(|head| *head != heads[0]) {
            return Ok(false);
        }
        if heads[0].voters != [voters] {
            return Ok(false);
        }
    }
    Ok(true)
}

fn head(id: ShardId, store: &Store) -> Result<Head> {
    let rows = store.shard(id)?.rows();
    let (size, root) = if id == ShardId::META {
        let meta = Meta::load(&rows)?;
        (meta.record_size(), meta.record_root())
    } else {
        let shard = Shard::load(id, &rows)?;
        (shard.record_size(), shard.record_root())
    };
    let mark = rows.applied();
    let voters = voters_of(mark.as_ref().map_or(&[], |mark| &mark.membership))?;
    Ok(Head { size, root, applied: mark.map(|mark| mark.position()).unwrap_or_default(), voters })
}

impl Evidence {
    pub(crate) fn read(stores: &[(usize, Store)], people: &[String]) -> Result<Self> {
        let view = view(stores).context("no node knows the cluster")?;
        let mut evidence = Self::default();
        for (id, placed) in placed(&view, stores) {
            evidence.voters.insert(id, voters_placed(&view, id));
            for (node, store) in &placed {
                let rows = hash_rows(&archive::rows(store, id)?)?;
                let replica = Replica { node: *node, head: head(id, store)?, rows };
                evidence.replicas.entry(id).or_default().push(replica);
            }
            // In a stuck cluster, a lagging replica would make acked entries look lost.
            let replicas = evidence.replicas.get(&id).into_iter().flatten().zip(&placed);
            let Some((_, (_, furthest))) = replicas.max_by_key(|(replica, _)| replica.head.applied) else { continue };
            let rows = archive::rows(furthest, id)?;
            evidence.records.insert(id, read_record(id, &rows)?);
            if id != ShardId::META {
                evidence.read_rooms(id, &rows, people)?;
            }
        }
        Ok(evidence)
    }

    fn read_rooms(&mut self, shard: ShardId, rows: &ShardRows, people: &[String]) -> Result<()> {
        for (key, value) in scan(rows, Table::Event)? {
            let id = RoomId::from_bytes(key[..16].try_into()?);
            let last = u64::from_be_bytes(key[16..].try_into()?);
            let room = self.rooms.entry(id.to_string()).or_default();
            for (seq, row) in decode_events(last, &value.into()).context("a block of entries")? {
                room.entries.push(stored(seq, row)?);
            }
        }
        for (key, _) in scan(rows, Table::Room)? {
            let id = RoomId::from_bytes(key[..16].try_into()?);
            let room = self.rooms.entry(id.to_string()).or_default();
            room.shard = Some(shard);
            for person in people {
                let member = read::membership(rows, id, person.parse::<PersonId>()?)?;
                room.visible.extend(member.map(|member| (person.clone(), member.intervals)));
                let replied_to = room.entries.iter().filter(|entry| entry.kind == Kind::Reply);
                let roots: BTreeSet<u64> = replied_to.filter_map(|entry| entry.target).collect();
                for root in roots {
                    let request = HistoryRequest { after: 0, before: 0, limit: 1, limit_bytes: 1, from_now: false };
                    let page = read::thread(rows, person.parse::<PersonId>()?, id, root, &request)?;
                    let reported = page.ok().and_then(|page| page.thread).map_or(0, |thread| thread.replies);
                    room.replies.insert((person.clone(), root), reported);
                }
            }
        }
        Ok(())
    }

    /// Returns the room and entry of each effect of a request.
    pub(crate) fn entries_of_request<'a>(&'a self, request: &'a str) -> Vec<(&'a str, &'a Stored)> {
        let entries =
            self.rooms.iter().flat_map(|(room, held)| held.entries.iter().map(move |entry| (&room[..], entry)));
        entries.filter(|(_, entry)| entry.request == request).collect()
    }

    pub(crate) fn entry(&self, room: &str, seq: u64) -> Option<&Stored> {
        self.rooms.get(room)?.entries.iter().find(|entry| entry.seq == seq)
    }
}

impl Room {
    /// Whether a user may see this seq at the end of the run.
    pub(crate) fn sees(&self, person: &str, seq: u64) -> bool {
        let intervals = self.visible.get(person).map(Vec::as_slice).unwrap_or_default();
        intervals.iter().any(|visible| visible.from <= seq && visible.to.is_none_or(|to| seq <= to))
    }

    /// Whether a user entered more than once, so that entries that were hidden in between may now be visible.
    pub(crate) fn came_back(&self, person: &str) -> bool {
        let entered = |entry: &&Stored| {
            let subject = entry.person.as_deref().unwrap_or(&entry.actor);
            matches!(entry.kind, Kind::Joined | Kind::Invited) && subject == person
        };
        self.entries.iter().filter(entered).count() > 1
    }
}

fn stored(seq: u64, row: EventRow) -> Result<Stored> {
    let content = match &row.body {
        Body::Kept { content, .. } => Content::decode(&content.open())?,
        Body::Erased(_) => Content::default(),
    };
    let origin = row
        .is_imported()
        .then(|| Origin { import: content.claim().map_or(0, |claim| claim.import), time_us: row.original_time_us() });
    Ok(Stored {
        seq,
        kind: row.kind,
        actor: row.actor.to_string(),
        person: row.person.map(|person| person.to_string()),
        time_us: row.time_us,
        request: row.request.to_string(),
        target: row.target,
        text: content.text.or(content.reason).or(content.previews).unwrap_or_default(),
        redacted: row.state == ContentState::Redacted,
        level: row.level,
        recovered: content.recovered.is_some(),
        origin,
    })
}

fn read_record(id: ShardId, rows: &ShardRows) -> Result<Record> {
    let (mut tree, mut times) = (Frontier::default(), Vec::new());
    while let Some(leaf) = read::leaf(rows, id, tree.size())? {
        times.push(leaf.header.time_us);
        tree.push(leaf.hash());
    }
    Ok(Record { root: tree.root(), times })
}

type Row = (Vec<u8>, Vec<u8>);

pub(crate) fn scan(rows: &ShardRows, table: Table) -> Result<Vec<Row>> {
    let mut found = Vec::new();
    rows.scan(table, &[], &[0xff; 64], false, &mut |key, value| {
        found.push((key.to_vec(), value.to_vec()));
        true
    })?;
    Ok(found)
}

fn hash_rows(rows: &ShardRows) -> Result<u64> {
    let mut hasher = DefaultHasher::new();
    for &table in Table::ALL {
        for (key, value) in scan(rows, table)? {
            hasher.write_u8(table as u8);
            hasher.write(&key);
            hasher.write(&value);
        }
    }
    Ok(hasher.finish())
}
