//! A session's proposals whose first try is in flight, indexed by number.

use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::upstream::Ticket;
use hansard_router_session::codec::Tag;
use tokio::time::Instant;
use tracing::Span;

/// A proposal under way.
#[derive(Debug)]
pub(super) struct Flight {
    /// The ids by which the client identifies the proposal.
    pub(super) tag: Tag,
    pub(super) proposal: Proposal,
    pub(super) started: Instant,
    pub(super) ticket: Ticket,
    /// From here until the answer; disabled while nothing is traced.
    pub(super) span: Span,
}

/// The proposals in flight, bounded by what a session may have in flight.
#[derive(Debug, Default)]
pub(super) struct Flights {
    places: Vec<Option<Flight>>,
    free: Vec<u32>,
}

impl Flights {
    /// Allocates a slot number for a proposal. The caller must either `put` a proposal there or release it with `take`.
    pub(super) fn number(&mut self) -> u32 {
        self.free.pop().unwrap_or_else(|| {
            self.places.push(None);
            self.places.len() as u32 - 1
        })
    }

    /// Stores a proposal under its allocated number.
    pub(super) fn put(&mut self, number: u32, flight: Flight) {
        self.places[number as usize] = Some(flight);
    }

    /// Takes the proposal, if there is one; the number may be used again.
    pub(super) fn take(&mut self, number: u32) -> Option<Flight> {
        let flight = self.places.get_mut(number as usize)?.take();
        self.free.push(number);
        flight
    }

    /// Whether none is under way.
    pub(super) fn is_empty(&self) -> bool {
        self.free.len() >= self.places.len()
    }

    /// All that are under way.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = Flight> {
        self.free.clear();
        self.places.drain(..).flatten()
    }
}
