//! The send queue of one router's link. It is bounded, preserves order within a room, and is drained in batches by the
//! link's writer.

pub(crate) mod directory_updates;
mod office_revocations;
mod pending_directory;

use std::{
    collections::{HashMap, VecDeque, hash_map::Entry as Slot},
    sync::Arc,
};

use bytes::Bytes;
use hansard_domain::{RoomId, meta::MetaView};
use hansard_proto::{
    cluster::v1::{
        Committed, Directory, Entry, LinkResponse, LinkWelcome, NodeReply, Proposed, RoomFeed, ShardChanges, Signal,
        SubscribedAt, node_reply::Outcome,
    },
    rpc::Status,
};
use prost::Message;
use tokio::sync::{Notify, OwnedSemaphorePermit};

use crate::{
    outbox::pending_directory::PendingDirectory,
    sync::{Mutex, Share},
};

/// The maximum number of rooms that one router may subscribe to. It exceeds any router's needs, and bounds the cost of
/// a link.
pub(crate) const MAX_SUBSCRIPTIONS: usize = 262_144;
/// The maximum bytes of entries queued for one link. Above this, the link's subscriptions lag and are fed from storage.
const MAX_FEED_BYTES: usize = 2 << 20;

/// The pump resumes when fewer bytes of entries than this are queued. At half the limit, it works in a few large steps.
const PUMP_RESUME_BYTES: usize = MAX_FEED_BYTES / 2;

/// The maximum number of feed items queued for a link before new subscriptions wait. It equals the subscription limit
/// because each subscription starts with one item.
const MAX_FEED_ITEMS: usize = MAX_SUBSCRIPTIONS;

/// The maximum number of typing and presence signals queued for one link. Further signals are dropped, since late
/// signals are useless.
const MAX_SIGNALS: usize = 4_096;

/// The maximum bytes of signals in one response, not counting the signal that crosses the limit. A presence signal may
/// list many rooms.
const SIGNAL_BYTES: usize = 64 << 10;

/// The size at which a response is complete. It is far below gRPC's message limit of 4 MiB, and small enough to encode
/// in one go.
const RESPONSE_BYTES: usize = 256 << 10;

/// The first version of the link protocol that sends commit acks as compact lists.
const COMMIT_LISTS_VERSION: u32 = 2;

/// The estimated size of a commit ack in a list, in bytes: an id, a seq and a time.
const COMMIT_BYTES: usize = 20;

/// The estimated size of an entry without its content, and of a subscription's start or end marker, in bytes.
const ENTRY_OVERHEAD: usize = 64;

/// The permits that one in-flight call holds, on its link and for its shard on that link.
pub(crate) struct Permit {
    /// Limits the calls per link.
    pub(crate) _link: OwnedSemaphorePermit,
    /// Limits the calls per shard.
    pub(crate) _shard: Option<Share>,
    /// Limits the bytes of pages, per shard and per link.
    pub(crate) _page: Option<[OwnedSemaphorePermit; 2]>,
}

/// The link's queue of entries is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Full;

#[derive(Default)]
pub(crate) struct Outbox {
    state: Mutex<State>,
    ready: Notify,
    space: Notify,
    taken: Notify,
    gone: Notify,
}

#[derive(Default)]
struct State {
    welcome: Option<LinkWelcome>,
    /// Whether the router supports commit acks in lists.
    lists: bool,
    committed: Committed,
    /// The permits of the calls in `committed`.
    permits: Vec<Permit>,
    replies: VecDeque<(NodeReply, Option<Permit>)>,
    feeds: VecDeque<(RoomId, Item)>,
    feed_bytes: usize,
    directory: PendingDirectory,
    signals: VecDeque<Signal>,
    changes: VecDeque<ShardChanges>,
    closed: bool,
}

enum Item {
    Subscribed(u64),
    Entries(Vec<Entry>),
    Ended(Status),
}

impl Outbox {
    /// Queues the link's first message. `protocol` is the router's version of the link protocol.
    pub(crate) fn welcome(&self, welcome: LinkWelcome, protocol: u32) {
        self.change(|state| {
            state.welcome = Some(welcome);
            state.lists = protocol >= COMMIT_LISTS_VERSION;
        });
    }

    /// Queues the ack of a committed proposal. See [`Outbox::reply`].
    pub(crate) fn proposed(&self, id: u64, proposed: Proposed, permit: Permit) {
        self.change(|state| {
            let Proposed { seq, time_us, repeated, provisional } = proposed;
            if repeated || provisional || !state.lists {
                let outcome = Some(Outcome::Proposed(proposed));
                state.replies.push_back((NodeReply { id, outcome, ..NodeReply::default() }, Some(permit)));
                return;
            }
            state.committed.calls.push(id);
            state.committed.seqs.push(seq);
            state.committed.times_us.push(time_us);
            state.permits.push(permit);
        });
    }

    /// Queues a reply. Its permit limits the number of calls in flight, and is released when the writer takes the
    /// reply.
    pub(crate) fn reply(&self, reply: NodeReply, permit: Option<Permit>) {
        self.change(|state| state.replies.push_back((reply, permit)));
    }

    pub(crate) fn entries(&self, room: RoomId, mut entries: Vec<Entry>) -> Result<(), Full> {
        // Copy the content, so that queued entries do not keep their network frames or storage blocks alive.
        entries.iter_mut().for_each(|entry| entry.content = Bytes::copy_from_slice(&entry.content));
        let bytes = weight(&entries);
        let mut state = self.state.lock();
        if state.feed_bytes >= MAX_FEED_BYTES {
            return Err(Full);
        }
        state.feed_bytes += bytes;
        state.feeds.push_back((room, Item::Entries(entries)));
        drop(state);
        self.ready.notify_one();
        Ok(())
    }

    /// Queues the confirmation of a subscription. These are bounded because each subscription first waits for
    /// [`Outbox::wait_for_capacity`].
    pub(crate) fn subscribed(&self, room: RoomId, after_seq: u64) {
        self.change(|state| state.feeds.push_back((room, Item::Subscribed(after_seq))));
    }

    /// Queues the end of a subscription. These are bounded because they cannot outnumber the confirmations.
    pub(crate) fn ended(&self, room: RoomId, why: Status) {
        self.change(|state| state.feeds.push_back((room, Item::Ended(why))));
    }

    /// Queues a directory update that reflects `view`. The router receives it after the revocations of `view`.
    pub(crate) fn directory_at(&self, view: &Arc<MetaView>, update: Directory) {
        self.change(|state| {
            state.directory.advance(view);
            state.directory.add(update);
        });
    }

    /// Starts sending revocations to a router that has all of those up to `revision`. Until then, it is sent only the
    /// leaders.
    pub(crate) fn send_revocations_after(&self, revision: u64) {
        self.change(|state| state.directory.start_after(revision));
    }

    /// Queues a directory update without a revision, merging it with any pending update.
    pub(crate) fn directory(&self, update: Directory) {
        self.change(|state| state.directory.add(update));
    }

    /// Queues a typing indicator, presence or read mark. Drops the signal if the queue is full.
    pub(crate) fn signal(&self, signal: Signal) {
        self.change(|state| {
            if state.signals.len() < MAX_SIGNALS {
                state.signals.push_back(signal);
            }
        });
    }

    /// Queues the response to a watch. It supersedes any unsent response for the same shard.
    pub(crate) fn changes(&self, changes: ShardChanges) {
        self.change(|state| {
            state.changes.retain(|queued| queued.shard != changes.shard);
            state.changes.push_back(changes);
        });
    }

    /// Closes the outbox. The writer sends the messages that are already queued, and then exits.
    pub(crate) fn close(&self) {
        self.change(|state| state.closed = true);
        self.space.notify_waiters();
        self.taken.notify_waiters();
        self.gone.notify_waiters();
    }

    /// Closes the outbox after the writer has exited. Drops all queued messages and releases their permits.
    pub(crate) fn abandon(&self) {
        self.close();
        let waiting = State { closed: true, ..State::default() };
        drop(std::mem::replace(&mut *self.state.lock(), waiting));
    }

    pub(crate) async fn closed(&self) {
        loop {
            let gone = self.gone.notified();
            if self.state.lock().closed {
                return;
            }
            gone.await;
        }
    }

    /// Applies backpressure: waits until the router has read enough to add more subscriptions, or the link is closed.
    pub(crate) async fn wait_for_capacity(&self) {
        loop {
            let taken = self.taken.notified();
            {
                let state = self.state.lock();
                if state.closed || state.feeds.len() < MAX_FEED_ITEMS {
                    return;
                }
            }
            taken.await;
        }
    }

    /// Waits until there is room for a page of entries. Returns false if the link is closed.
    pub(crate) async fn space(&self) -> bool {
        loop {
            let notified = self.space.notified();
            {
                let state = self.state.lock();
                if state.closed {
                    return false;
                }
                if state.feed_bytes < PUMP_RESUME_BYTES {
                    return true;
                }
            }
            notified.await;
        }
    }

    /// Waits for the next batch. Returns `None` once the link is closed and the queue is empty. Only one task may call
    /// this.
    pub(crate) async fn next(&self) -> Option<LinkResponse> {
        loop {
            {
                let mut state = self.state.lock();
                if let Some(response) = state.take() {
                    drop(state);
                    self.space.notify_one();
                    self.taken.notify_waiters();
                    return Some(response);
                }
                if state.closed {
                    return None;
                }
            }
            self.ready.notified().await;
        }
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.lock();
        if !state.closed {
            change(&mut state);
        }
        drop(state);
        self.ready.notify_one();
    }
}

impl State {
    fn take(&mut self) -> Option<LinkResponse> {
        if let Some(welcome) = self.welcome.take() {
            return Some(LinkResponse { welcome: Some(welcome), ..LinkResponse::default() });
        }
        let mut response = LinkResponse { directory: self.directory.take(), ..LinkResponse::default() };
        let mut bytes = 0;
        while bytes < SIGNAL_BYTES
            && let Some(signal) = self.signals.pop_front()
        {
            bytes += signal.encoded_len();
            response.signals.push(signal);
        }
        while bytes < RESPONSE_BYTES
            && let Some(changes) = self.changes.pop_front()
        {
            bytes += changes.encoded_len();
            response.changes.push(changes);
        }
        bytes += self.permits.len() * COMMIT_BYTES;
        if !self.permits.is_empty() {
            self.permits.clear();
            response.committed = Some(std::mem::take(&mut self.committed));
        }
        while bytes < RESPONSE_BYTES
            && let Some((reply, _permit)) = self.replies.pop_front()
        {
            bytes += reply.encoded_len();
            response.replies.push(reply);
        }
        // Deliveries have space in every response, so that they do not wait until all queued pages are sent.
        self.take_feeds(&mut response, bytes.min(RESPONSE_BYTES / 2));
        let empty = response.directory.is_none()
            && response.committed.is_none()
            && response.replies.is_empty()
            && response.feeds.is_empty()
            && response.changes.is_empty()
            && response.signals.is_empty();
        (!empty).then_some(response)
    }

    /// Moves queued feed items into `response`, merging the items of a room into one feed where order allows it.
    /// Nothing may follow an `ended` in the same feed.
    fn take_feeds(&mut self, response: &mut LinkResponse, mut bytes: usize) {
        let mut open: HashMap<RoomId, usize> = HashMap::new();
        while bytes < RESPONSE_BYTES
            && let Some((room, item)) = self.feeds.pop_front()
        {
            let fresh = matches!(item, Item::Subscribed(_));
            let at = match open.entry(room) {
                Slot::Occupied(slot) if !fresh => *slot.get(),
                slot => {
                    response
                        .feeds
                        .push(RoomFeed { room: Bytes::copy_from_slice(room.as_bytes()), ..RoomFeed::default() });
                    *slot.insert_entry(response.feeds.len() - 1).get()
                }
            };
            let feed = &mut response.feeds[at];
            match item {
                Item::Subscribed(after_seq) => {
                    bytes += ENTRY_OVERHEAD;
                    feed.subscribed = Some(SubscribedAt { after_seq });
                }
                Item::Entries(entries) => {
                    let weight = weight(&entries);
                    self.feed_bytes -= weight;
                    bytes += weight;
                    feed.entries.extend(entries);
                }
                Item::Ended(why) => {
                    bytes += ENTRY_OVERHEAD + why.encoded_len();
                    feed.ended = Some(why);
                    open.remove(&room);
                }
            }
        }
    }
}

fn weight(entries: &[Entry]) -> usize {
    entries.iter().map(|entry| entry.content.len() + ENTRY_OVERHEAD).sum()
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    fn room(n: u8) -> RoomId {
        RoomId::from_bytes([n; 16])
    }

    fn entry(seq: u64, bytes: usize) -> Entry {
        Entry { seq, content: vec![b'x'; bytes].into(), ..Entry::default() }
    }

    #[tokio::test]
    async fn outbox_batches_preserve_order_within_a_room() {
        let outbox = Outbox::default();
        outbox.subscribed(room(1), 4);
        outbox.entries(room(1), vec![entry(5, 1)]).unwrap();
        outbox.entries(room(2), vec![entry(9, 1)]).unwrap();
        outbox.entries(room(1), vec![entry(6, 1)]).unwrap();
        outbox.ended(room(1), Status::default());
        outbox.subscribed(room(1), 6);
        outbox.entries(room(1), vec![entry(7, 1)]).unwrap();
        let response = outbox.next().await.unwrap();
        let seqs = |at: usize| response.feeds[at].entries.iter().map(|entry| entry.seq).collect::<Vec<_>>();
        assert_eq!(response.feeds.len(), 3);
        assert_eq!((seqs(0), seqs(1), seqs(2)), (vec![5, 6], vec![9], vec![7]));
        assert!(response.feeds[0].ended.is_some() && response.feeds[2].ended.is_none());
        assert_eq!(response.feeds[2].subscribed.as_ref().unwrap().after_seq, 6);
    }

    #[tokio::test]
    async fn full_outbox_refuses_entries_until_drained() {
        let outbox = Outbox::default();
        let mut taken = 0;
        while outbox.entries(room(1), vec![entry(taken + 1, 16 << 10)]).is_ok() {
            taken += 1;
        }
        assert!(taken as usize * (16 << 10) <= MAX_FEED_BYTES + (16 << 10));
        let mut sent = 0;
        while sent < taken {
            let response = outbox.next().await.unwrap();
            assert!(response.encoded_len() < RESPONSE_BYTES + (32 << 10));
            sent += response.feeds[0].entries.len() as u64;
        }
        assert!(outbox.space().await);
        outbox.close();
        assert!(!outbox.space().await);
        assert!(outbox.next().await.is_none());
    }

    // Promise clients-are-isolated.
    #[tokio::test]
    async fn entry_does_not_wait_for_queued_pages() {
        let outbox = Outbox::default();
        let page = Some(Outcome::Response(vec![0; RESPONSE_BYTES].into()));
        (0..3).for_each(|id| outbox.reply(NodeReply { id, outcome: page.clone(), ..NodeReply::default() }, None));
        outbox.entries(room(1), vec![entry(1, 1)]).unwrap();
        let response = outbox.next().await.unwrap();
        assert_eq!((response.replies.len(), response.feeds.len()), (1, 1));
    }

    #[test]
    fn queued_entry_does_not_keep_its_frame_alive() {
        let (outbox, frame) = (Outbox::default(), Bytes::from(vec![b'x'; 1 << 20]));
        outbox.entries(room(1), vec![Entry { seq: 1, content: frame.slice(..100), ..Entry::default() }]).unwrap();
        assert!(frame.is_unique());
    }

    // Promise resources-are-bounded.
    #[tokio::test]
    async fn large_signals_are_split_across_responses() {
        let outbox = Outbox::default();
        let rooms = vec![Bytes::copy_from_slice(&[7; 16]); 64];
        (0..MAX_SIGNALS).for_each(|_| outbox.signal(Signal { rooms: rooms.clone(), ..Signal::default() }));
        let mut sent = 0;
        while sent < MAX_SIGNALS {
            let response = outbox.next().await.unwrap();
            assert!(response.encoded_len() < SIGNAL_BYTES * 2);
            sent += response.signals.len();
        }
    }

    #[tokio::test]
    async fn router_that_subscribes_without_reading_gets_backpressure() {
        let outbox = Outbox::default();
        for _ in 0..MAX_FEED_ITEMS {
            outbox.wait_for_capacity().now_or_never().expect("the queue has capacity");
            outbox.subscribed(room(1), 0);
        }
        let mut capacity = Box::pin(outbox.wait_for_capacity());
        assert!(futures_util::poll!(&mut capacity).is_pending());
        assert!(outbox.next().await.unwrap().encoded_len() < RESPONSE_BYTES + ENTRY_OVERHEAD);
        capacity.await;
    }

    #[tokio::test]
    async fn commit_acks_use_lists_if_router_supports_them() {
        let proposed = |repeated| Proposed { seq: 3, time_us: 4, repeated, provisional: false };
        let link = std::sync::Arc::new(tokio::sync::Semaphore::new(3));
        for (protocol, in_lists) in [(COMMIT_LISTS_VERSION, 2), (COMMIT_LISTS_VERSION - 1, 0)] {
            let outbox = Outbox::default();
            outbox.welcome(LinkWelcome::default(), protocol);
            for (id, repeated) in [(7, false), (8, true), (9, false)] {
                let permit = Permit { _link: link.clone().try_acquire_owned().unwrap(), _shard: None, _page: None };
                outbox.proposed(id, proposed(repeated), permit);
            }
            assert!(outbox.next().await.unwrap().welcome.is_some());
            assert_eq!(link.available_permits(), 0);
            let response = outbox.next().await.unwrap();
            assert_eq!(link.available_permits(), 3, "sent replies release their permits");
            let Committed { calls, seqs, times_us } = response.committed.unwrap_or_default();
            assert_eq!((calls.len(), seqs.len(), times_us.len()), (in_lists, in_lists, in_lists));
            assert!(in_lists == 0 || (calls, seqs, times_us) == (vec![7, 9], vec![3, 3], vec![4, 4]));
            assert_eq!(response.replies.len(), 3 - in_lists);
        }
    }
}
