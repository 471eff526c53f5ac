//! The reader's side of a followed room.

use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, Ordering},
};

use hansard_proto::v1::{Event, Gap};
use tokio::sync::mpsc;

use crate::{ClientError, core::Core, lock};

/// Where a follow starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// Starts right after this seq. 0 starts at the room's first event.
    After(u64),
    /// Starts with the next new event.
    Now,
}

/// An item that a follow delivers. Events, gaps and holes together cover every seq exactly once, in order.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[expect(clippy::large_enum_variant, reason = "boxing the event would break the public API")]
pub enum Item {
    /// The follow is established. Repeated after each reconnect, and omitted if the reader is behind.
    Followed {
        /// The first item covers the seq right after this one.
        after_seq: u64,
        /// The room's newest seq at that time.
        head_seq: u64,
    },
    /// An event in the room.
    Event(Event),
    /// A range of seqs that this user may not see, with the reason.
    Gap(Gap),
    /// A range of seqs that the server failed to send. This is a bug and should be reported.
    Hole {
        /// The room's id.
        room: String,
        /// The first missing seq.
        from_seq: u64,
        /// The last missing seq.
        to_seq: u64,
    },
    /// The follow ended, for example because the user was removed from the room. This is the last item.
    Ended(ClientError),
}

/// The state that the driver and a follow's reader share.
#[derive(Default)]
pub(crate) struct Shared {
    /// Set while the follow is paused at the server because the reader is behind.
    pub(crate) paused: AtomicBool,
    end: Mutex<Option<ClientError>>,
}

impl Shared {
    pub(crate) fn end(&self, error: ClientError) {
        *lock(&self.end) = Some(error);
    }

    fn take_end(&self) -> Option<ClientError> {
        lock(&self.end).take()
    }
}

/// A room that is being followed. Dropping it ends the follow.
pub struct Follow {
    pub(crate) core: Arc<Core>,
    pub(crate) room: String,
    pub(crate) id: u64,
    pub(crate) items: mpsc::Receiver<Item>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) buffer: usize,
}

impl Follow {
    /// Returns the room's id in canonical form.
    pub fn room(&self) -> &str {
        &self.room
    }

    /// Returns the next item, or `None` after the last. Cancel-safe.
    pub async fn next(&mut self) -> Option<Item> {
        let item = self.items.recv().await;
        self.resume_if_drained();
        item.or_else(|| self.shared.take_end().map(Item::Ended))
    }

    /// Waits for items, and appends up to `limit` of them to `items`. Returns how many were appended, which is 0 after
    /// the last item. Cancel-safe.
    pub async fn next_many(&mut self, items: &mut Vec<Item>, limit: usize) -> usize {
        let count = self.items.recv_many(items, limit).await;
        self.resume_if_drained();
        if count > 0 {
            return count;
        }
        let end = self.shared.take_end();
        let ended = usize::from(end.is_some());
        items.extend(end.map(Item::Ended));
        ended
    }

    fn resume_if_drained(&self) {
        if self.shared.paused.load(Ordering::Acquire) && self.items.len() <= self.buffer / 2 {
            self.core.resume_follow(&self.room, self.id);
        }
    }
}

impl Drop for Follow {
    fn drop(&mut self) {
        self.core.end_follow(&self.room, self.id);
    }
}
