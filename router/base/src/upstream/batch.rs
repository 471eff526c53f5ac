//! A link's send queue: items are encoded as they come, and drained in batches.

use std::collections::VecDeque;
use std::task::Waker;

use bytes::{Bytes, BytesMut};
use hansard_domain::PersonId;
use hansard_proto::cluster::v1::{LinkRequest, NodeCall, Signal, Subscribe, WatchChanges};
use hansard_proto::hot::{ProposeCall, put_call};
use prost::Message;

use crate::limits::{BATCH_BYTES, BATCH_ITEMS, LINK_QUEUE};

#[derive(Debug)]
pub(super) enum Item<'a> {
    Propose(ProposeCall<'a>),
    Call(Box<NodeCall>),
    Subscribe(Subscribe),
    Unsubscribe(Bytes),
    Signal(Signal),
    Watch(WatchChanges),
    /// A request about the link itself.
    Control(&'a LinkRequest),
}

/// Returns the user on whose behalf a call is made, or the system user for the router's own calls.
pub(super) fn person_of(call: &NodeCall) -> PersonId {
    call.principal.as_ref().and_then(|who| PersonId::from_slice(&who.person).ok()).unwrap_or(PersonId::SYSTEM)
}

impl Item<'_> {
    /// Returns the span that a call continues, or an empty string.
    pub(super) fn traceparent(&self) -> &str {
        match self {
            Item::Propose(call) => call.traceparent,
            Item::Call(call) => &call.traceparent,
            _ => "",
        }
    }

    /// Encodes the item as a fragment of a `LinkRequest`.
    pub(super) fn encode(self, out: &mut BytesMut) {
        let request = match self {
            Item::Propose(call) => return put_call(out, &call),
            Item::Control(request) => request.clone(),
            Item::Call(call) => LinkRequest { calls: vec![*call], ..LinkRequest::default() },
            Item::Subscribe(subscribe) => LinkRequest { subscribe: vec![subscribe], ..LinkRequest::default() },
            Item::Unsubscribe(room) => LinkRequest { unsubscribe: vec![room], ..LinkRequest::default() },
            Item::Watch(watch) => LinkRequest { watches: vec![watch], ..LinkRequest::default() },
            Item::Signal(signal) => LinkRequest { signals: vec![signal], ..LinkRequest::default() },
        };
        request.encode(out).expect("a growable buffer cannot run out of space");
    }
}

/// The queued batches. A batch is the bytes of a `LinkRequest`, whose items can be concatenated.
#[derive(Debug, Default)]
pub(super) struct Batches {
    /// Finished batches with their item counts: full, or closed early to preserve order.
    closed: VecDeque<(BytesMut, usize)>,
    open: BytesMut,
    /// The number of items in the open batch.
    items: usize,
    /// The number of items in all batches.
    waiting: usize,
    /// Whether the open batch contains an unsubscribe.
    unsubscribes: bool,
    /// Wakes the link's writer; set while it has nothing to write.
    pub(super) writer: Option<Waker>,
}

impl Batches {
    /// Adds an item. Returns false if the queue is full.
    pub(super) fn put(&mut self, item: Item<'_>) -> bool {
        if self.waiting >= LINK_QUEUE {
            return false;
        }
        // A node handles a batch's subscribes before its unsubscribes, so the opposite order needs a new batch.
        let conflicts = matches!(item, Item::Subscribe(_)) && self.unsubscribes;
        if conflicts || self.items >= BATCH_ITEMS || self.open.len() >= BATCH_BYTES {
            self.close();
        }
        self.items += 1;
        self.waiting += 1;
        self.unsubscribes |= matches!(item, Item::Unsubscribe(_));
        item.encode(&mut self.open);
        true
    }

    /// Adds a call that was held back and is already encoded. Held calls are few enough to need no further bound.
    pub(super) fn put_held(&mut self, call: &[u8]) {
        if self.items >= BATCH_ITEMS || self.open.len() >= BATCH_BYTES {
            self.close();
        }
        self.items += 1;
        self.waiting += 1;
        self.open.extend_from_slice(call);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting == 0
    }

    /// Removes and returns the next batch.
    pub(super) fn take(&mut self) -> Option<Bytes> {
        if self.closed.is_empty() && self.items > 0 {
            self.close();
        }
        let (batch, items) = self.closed.pop_front()?;
        self.waiting -= items;
        Some(batch.freeze())
    }

    fn close(&mut self) {
        self.closed.push_back((std::mem::take(&mut self.open), std::mem::take(&mut self.items)));
        self.unsubscribes = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subscribe(room: u8) -> Item<'static> {
        Item::Subscribe(Subscribe { room: vec![room; 16].into(), ..Subscribe::default() })
    }

    fn unsubscribe(room: u8) -> Item<'static> {
        Item::Unsubscribe(vec![room; 16].into())
    }

    fn call(id: u64) -> Item<'static> {
        Item::Call(Box::new(NodeCall { id, ..NodeCall::default() }))
    }

    fn taken(batches: &mut Batches) -> LinkRequest {
        LinkRequest::decode(batches.take().expect("a batch is queued")).unwrap()
    }

    #[test]
    fn resubscribe_after_unsubscribe_starts_a_new_batch() {
        let mut batches = Batches::default();
        for item in [subscribe(1), unsubscribe(1), subscribe(1), subscribe(2), call(1)] {
            assert!(batches.put(item));
        }
        let (first, second) = (taken(&mut batches), taken(&mut batches));
        assert_eq!((first.subscribe.len(), first.unsubscribe.len()), (1, 1));
        assert_eq!((second.subscribe.len(), second.unsubscribe.len(), second.calls.len()), (2, 0, 1));
        assert!(batches.take().is_none());
    }

    #[test]
    fn batch_size_and_queue_length_are_bounded() {
        let mut batches = Batches::default();
        let mut put = 0;
        while batches.put(call(put)) {
            put += 1;
        }
        assert_eq!(put as usize, LINK_QUEUE);
        let mut ids = 0..put;
        while let Some(batch) = batches.take() {
            let calls = LinkRequest::decode(batch).unwrap().calls;
            assert!(calls.len() <= BATCH_ITEMS);
            assert!(calls.iter().all(|call| Some(call.id) == ids.next()), "in order");
        }
        assert!(ids.next().is_none() && batches.put(call(1)), "there is room again");
        let large =
            |id| Item::Call(Box::new(NodeCall { id, traceparent: "x".repeat(BATCH_BYTES / 2), ..NodeCall::default() }));
        assert!((0..4).all(|id| batches.put(large(id))));
        assert_eq!(taken(&mut batches).calls.len(), 3, "the small call, plus large calls until the batch is full");
        assert_eq!(taken(&mut batches).calls.len(), 2);
    }
}
