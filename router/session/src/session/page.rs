//! A page of a room's history, as a node builds it for one person.

use hansard_domain::{Interval, RoomId, Sight};
use hansard_proto::cluster::v1 as edge;
use hansard_proto::v1::Event;
use hansard_router_base::convert;

/// A page of history.
#[derive(Debug, Clone, PartialEq)]
pub struct Page {
    /// Events and gaps, ascending and contiguous.
    pub items: Vec<Item>,
    /// The newest seq that the person may know of.
    pub head: u64,
    /// The person's view ends with this page.
    pub ended: bool,
    /// What the person may see of the room, for what comes later.
    pub(crate) sight: Sight,
}

/// One item of a page.
#[allow(clippy::large_enum_variant, reason = "gaps are rare: boxing would cost every event")]
#[derive(Debug, Clone, PartialEq)]
pub enum Item {
    /// An entry.
    Event(Event),
    /// Seqs that the person does not get.
    Gap {
        /// The first.
        from: u64,
        /// The last.
        to: u64,
        /// As `hansard.v1.GapReason`.
        reason: i32,
    },
}

impl Page {
    /// Converts a node's answer.
    pub fn from_wire(room: RoomId, page: &edge::HistoryPage) -> Self {
        let mut items: Vec<Item> = page.entries.iter().map(|entry| Item::Event(convert::event(room, entry))).collect();
        items.extend(page.gaps.iter().map(|gap| Item::Gap {
            from: gap.from_seq,
            to: gap.to_seq,
            reason: i32::try_from(gap.reason).unwrap_or(0),
        }));
        items.sort_by_key(|item| match item {
            Item::Event(event) => event.seq,
            Item::Gap { from, .. } => *from,
        });
        Self { items, head: page.head_seq, ended: page.ended, sight: sight(&page.visible) }
    }
}

/// Converts the seq ranges that a person may see. If the node sends none, everything is visible.
fn sight(visible: &[edge::SeqRange]) -> Sight {
    if visible.is_empty() {
        return Sight::whole();
    }
    let interval =
        |range: &edge::SeqRange| Interval { from: range.from_seq, to: (range.to_seq > 0).then_some(range.to_seq) };
    Sight::new(visible.iter().map(interval).collect())
}
