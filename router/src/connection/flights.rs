//! A session's proposals whose first attempt is in flight, indexed by slot number.

use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::upstream::Ticket;
use hansard_router_session::codec::Tag;
use tracing::Span;

#[derive(Debug)]
pub(super) struct Flight {
    /// The ids by which the client identifies the proposal.
    pub(super) tag: Tag,
    pub(super) proposal: Proposal,
    pub(super) ticket: Ticket,
    /// The tracing span that lasts until the response arrives. It is disabled if tracing is off.
    pub(super) span: Span,
}

/// The proposals in flight. Their number is bounded by the session's limit on sends.
#[derive(Debug, Default)]
pub(super) struct Flights {
    slots: Vec<Option<Flight>>,
    free: Vec<u32>,
}

impl Flights {
    /// Allocates a slot number for a proposal. The caller must either `put` a proposal there or release it with `take`.
    pub(super) fn number(&mut self) -> u32 {
        self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() as u32 - 1
        })
    }

    pub(super) fn put(&mut self, number: u32, flight: Flight) {
        self.slots[number as usize] = Some(flight);
    }

    /// Removes and returns the proposal in a slot, if any, and frees the slot number for reuse.
    pub(super) fn take(&mut self, number: u32) -> Option<Flight> {
        let flight = self.slots.get_mut(number as usize)?.take();
        self.free.push(number);
        flight
    }

    pub(super) fn is_empty(&self) -> bool {
        self.free.len() >= self.slots.len()
    }

    pub(super) fn drain(&mut self) -> impl Iterator<Item = Flight> {
        self.free.clear();
        self.slots.drain(..).flatten()
    }
}
