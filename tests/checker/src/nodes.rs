//! Checks the nodes' audit logs. The first replica of each shard defines the content of its rooms, and the other
//! replicas must equal it leaf by leaf.

use std::collections::{BTreeSet, HashMap};

use anyhow::{Context, Result};

use crate::files::{History, of_kind};
use crate::format::Kind;
use crate::header::{OFFICE_ALONE, OFFICE_BACK, ROOM_RESTORED};
use crate::placement::Placement;
use crate::record::{self, Head, Item, Leaf};
use crate::report::{Report, Violation};
use crate::rooms::{Entry, NEVER, Rooms, UNCLAIMED};
use crate::tree::Tree;

/// The combined content of the replicas read so far.
#[derive(Default)]
pub(crate) struct Known {
    /// For each shard, the first 8 bytes of each leaf hash, up to the end of the longest replica.
    leaves: HashMap<u128, Vec<u64>>,
    /// The shards whose rooms have been filled.
    rooms: BTreeSet<u128>,
    /// The node and shard of each replica.
    pub(crate) seen: BTreeSet<(String, u128)>,
}

/// Reads and checks the dumps of all nodes, and fills `rooms` with their entries.
pub(crate) fn read(
    histories: &[History],
    placement: &Placement,
    rooms: &mut Rooms,
    report: &mut Report,
) -> Result<Known> {
    let mut known = Known::default();
    for history in of_kind(histories, Kind::Node) {
        let mut replica: Option<Replica> = None;
        record::read(history, |item| {
            match item {
                Item::Head(head) => {
                    if let Some(done) = replica.take() {
                        done.end(&mut known, placement, report);
                    }
                    if placement.counts(&history.title.name, head.shard) {
                        replica = Some(Replica::new(&history.title.name, head, &known, placement, rooms));
                    }
                }
                Item::Leaf(leaf) => {
                    if let Some(replica) = &mut replica {
                        replica.entry(&leaf, &known, rooms, report)?;
                    }
                }
                Item::End => {}
            }
            Ok(())
        })?;
        if let Some(done) = replica {
            done.end(&mut known, placement, report);
        }
    }
    Ok(known)
}

/// A replica that is being read.
struct Replica<'a> {
    node: &'a str,
    head: Head,
    size: u64,
    time_us: i64,
    /// Set if the current part checks this shard's tree.
    tree: Option<Tree>,
    /// The leaves that no earlier replica had. For the shard's first replica, these are all leaves.
    new_leaves: Vec<u64>,
    fills_rooms: bool,
    differs: bool,
    /// Whether the shard was restored or failed over, so that its rooms may skip seqs.
    may_skip: bool,
    /// Whether the current entries were written while the home office was isolated.
    isolated: bool,
}

impl<'a> Replica<'a> {
    fn new(node: &'a str, head: Head, known: &Known, placement: &Placement, rooms: &Rooms) -> Self {
        let tree = rooms.covers(head.shard).then(Tree::default);
        Self {
            node,
            head,
            size: 0,
            time_us: i64::MIN,
            tree,
            new_leaves: Vec::new(),
            fills_rooms: !known.rooms.contains(&head.shard),
            differs: false,
            may_skip: placement.is_restored || placement.offices.is_destroyed(head.shard),
            isolated: false,
        }
    }

    fn entry(&mut self, leaf: &Leaf, known: &Known, rooms: &mut Rooms, report: &mut Report) -> Result<()> {
        let header = &leaf.header;
        let (node, shard, index) = (self.node, self.head.shard, self.size);
        if header.shard != shard || header.index != index {
            let claimed = (header.shard, header.index);
            report
                .add(Violation::Gap, || format!("{node}: entry {index} of {shard:032x} says that it is {claimed:x?}"));
        }
        if header.time_us <= self.time_us {
            report.add(Violation::Gap, || format!("{node}: time runs backwards at entry {index} of {shard:032x}"));
        }
        (self.size, self.time_us) = (index + 1, header.time_us);
        if let Some(tree) = &mut self.tree {
            let hash = leaf.hash()?;
            tree.push(hash);
            let start = u64::from_be_bytes(*hash.first_chunk().context("a hash has 32 bytes")?);
            let others = known.leaves.get(&shard).and_then(|leaves| leaves.get(usize::try_from(index).ok()?));
            match others {
                None => self.new_leaves.push(start),
                Some(other) if *other == start || self.differs => {}
                Some(_) => {
                    self.differs = true;
                    report.add(Violation::Replica, || format!("{node} differs from entry {index} of {shard:032x} on"));
                }
            }
        }
        match header.kind {
            OFFICE_ALONE => self.isolated = true,
            OFFICE_BACK => self.isolated = false,
            _ => {}
        }
        if self.fills_rooms {
            self.fill(leaf, rooms, report);
        }
        Ok(())
    }

    /// Appends an entry to its room.
    fn fill(&self, leaf: &Leaf, rooms: &mut Rooms, report: &mut Report) {
        let header = &leaf.header;
        let Some((id, seq)) = header.place.filter(|(room, _)| rooms.covers(*room)) else { return };
        let made = rooms.clock.map_or(NEVER, |clock| clock.moment(header.time_us));
        let room = rooms.rooms.entry(id).or_default();
        let (node, head) = (self.node, room.head());
        let due = head.saturating_add(1);
        if self.may_skip && header.kind == ROOM_RESTORED && header.target == Some(head) && seq > due {
            room.skips.push(due..seq);
        } else if seq != due {
            report.add(Violation::Gap, || format!("{node}: room {id:032x} has seq {seq} where {due} is due"));
        }
        room.shard = self.head.shard;
        room.entries.push(Entry {
            request: header.request,
            digest: leaf.digest,
            invoked: made,
            returned: NEVER,
            client: UNCLAIMED,
            message: header.is_message(),
            isolated: self.isolated,
        });
    }

    fn end(self, known: &mut Known, placement: &Placement, report: &mut Report) {
        let (node, shard, size) = (self.node, self.head.shard, self.size);
        known.seen.insert((node.to_owned(), shard));
        known.rooms.insert(shard);
        let claimed = self.head.size;
        if size != claimed {
            report.add(Violation::Gap, || {
                format!("{node}: the record of {shard:032x} has {size} entries, its head {claimed}")
            });
        }
        let Some(tree) = self.tree else { return };
        if tree.root() != self.head.root {
            report
                .add(Violation::Tree, || format!("{node}: the root of {shard:032x} is not that of its {size} leaves"));
        }
        let min_entries = placement.entries(shard);
        if let Some(min_entries) = min_entries.filter(|min_entries| size < *min_entries) {
            report.add(Violation::Replica, || {
                format!("{node} has {size} entries of {shard:032x}, and had {min_entries}")
            });
        }
        let first = !known.leaves.contains_key(&shard);
        let others = known.leaves.entry(shard).or_default();
        if min_entries.is_none() && !first && others.len() as u64 != size {
            let count = others.len();
            report.add(Violation::Replica, || format!("{node} has {size} entries of {shard:032x}, another {count}"));
        }
        if !self.differs {
            others.extend(self.new_leaves);
        }
    }
}
