//! A session's calls that have not started yet. They wait until the outbound queue has space for their responses.

use std::collections::VecDeque;

use hansard_proto::v1::Call;
use hansard_router_base::limits::{CALL_RESERVE, OUTBOUND_HARD_BYTES};

use crate::unary;

/// The queued calls. Their number is bounded by the session's limit on calls in flight.
#[derive(Debug, Default)]
pub(super) struct Calls {
    waiting: VecDeque<Call>,
    /// Calls with potentially large replies, queued separately so that they do not block the others.
    long: VecDeque<Call>,
    /// Bytes reserved for the replies of the calls in flight.
    reserved: usize,
}

impl Calls {
    pub(super) fn push(&mut self, call: Call) {
        let long = unary::has_large_response(&call.method);
        if long { &mut self.long } else { &mut self.waiting }.push_back(call);
    }

    /// Returns the next call that may start while `outbound` bytes are queued for the client, and the bytes reserved
    /// for its reply.
    pub(super) fn start(&mut self, outbound: usize) -> Option<(Call, usize)> {
        if outbound >= OUTBOUND_HARD_BYTES {
            return None;
        }
        if let Some(call) = self.waiting.pop_front() {
            return Some((call, 0));
        }
        if outbound + self.reserved >= OUTBOUND_HARD_BYTES {
            return None;
        }
        let call = self.long.pop_front()?;
        self.reserved += CALL_RESERVE;
        Some((call, CALL_RESERVE))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.long.is_empty()
    }

    pub(super) fn release(&mut self, reserve: usize) {
        self.reserved -= reserve;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise resources-are-bounded: The data queued for a client is limited in bytes, whichever methods it calls.
    #[test]
    fn list_calls_wait_for_buffer_space_without_blocking_others() {
        let call = |method: &str| Call { method: method.into(), ..Call::default() };
        let mut calls = Calls::default();
        for _ in 0..32 {
            calls.push(call("hansard.v1.MessageService/ListHistory"));
            calls.push(call("hansard.v1.PersonService/GetPeople"));
        }
        for _ in 0..64 {
            calls.push(call("hansard.v1.RoomService/JoinRoom"));
        }
        assert!(calls.start(OUTBOUND_HARD_BYTES).is_none(), "no call starts while the outbound queue is full");
        for _ in 0..64 {
            assert_eq!(calls.start(0).unwrap().1, 0);
        }
        let at_once = std::iter::from_fn(|| calls.start(0)).count();
        assert_eq!(at_once, OUTBOUND_HARD_BYTES / CALL_RESERVE);
        calls.push(call("hansard.v1.RoomService/JoinRoom"));
        assert_eq!(calls.start(0).unwrap().1, 0, "waiting list calls block no other call");
        calls.release(CALL_RESERVE);
        assert!(calls.start(CALL_RESERVE).is_none(), "the queued response uses the released space");
        assert!(calls.start(CALL_RESERVE - 1).is_some());
    }
}
