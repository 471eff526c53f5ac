//! A page of a room's history, as a node builds it for one user.

use hansard_domain::{Interval, RoomId, VisibleRanges};
use hansard_proto::cluster::v1 as edge;
use hansard_proto::v1::Event;
use hansard_router_base::convert;

#[derive(Debug, Clone, PartialEq)]
pub struct Page {
    /// Events and gaps, ascending and contiguous.
    pub items: Vec<Item>,
    /// The newest seq that the user may know about.
    pub head: u64,
    /// Whether the user's view of the room ends with this page.
    pub ended: bool,
    /// The parts of the room that the user may see. It is used to filter later live entries.
    pub(crate) sight: VisibleRanges,
}

/// One item of a page.
#[allow(clippy::large_enum_variant, reason = "gaps are rare: boxing would cost every event")]
#[derive(Debug, Clone, PartialEq)]
pub enum Item {
    Event(Event),
    /// An inclusive range of seqs that the user may not see.
    Gap {
        from: u64,
        to: u64,
        /// A `hansard.v1.GapReason` value.
        reason: i32,
    },
}

impl Page {
    /// Converts a node's response.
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

/// Converts the seq ranges that a user may see. If the node sends none, everything is visible.
fn sight(visible: &[edge::SeqRange]) -> VisibleRanges {
    if visible.is_empty() {
        return VisibleRanges::all();
    }
    let interval =
        |range: &edge::SeqRange| Interval { from: range.from_seq, to: (range.to_seq > 0).then_some(range.to_seq) };
    VisibleRanges::new(visible.iter().map(interval).collect())
}
