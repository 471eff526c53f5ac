//! Records the clients' operations and observations, with their times.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use hansard_client::v1::Event;

/// The outcome of an operation, as its client knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// Committed with this seq.
    Acked(u64),
    /// Definitely not committed. Holds the error reason.
    Refused(String),
    /// The client gave up.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Op {
    Send,
    /// Replies to the top-level message with this seq.
    Reply(u64),
    /// Edits the client's own message with this seq.
    Edit(u64),
    /// Hides the message with this seq.
    Redact(u64),
    Join,
    Leave,
    /// Invites the client with this index.
    Invite(usize),
    /// Removes the client with this index.
    Remove(usize),
}

/// An operation that is in progress or complete.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) client: usize,
    /// The request id, as 32 hexadecimal digits.
    pub(crate) request: String,
    pub(crate) room: String,
    pub(crate) op: Op,
    /// The text, which is unique per message.
    pub(crate) text: String,
    /// The index of the earlier operation whose request id this one reuses.
    pub(crate) reuses: Option<usize>,
    pub(crate) begun: Duration,
    /// The outcome and the time at which the client learned it, or `None` while the operation is in progress.
    pub(crate) ended: Option<(Duration, Outcome)>,
}

impl Operation {
    /// Returns the seq, if the operation was acked.
    pub(crate) fn acked(&self) -> Option<u64> {
        match self.ended {
            Some((_, Outcome::Acked(seq))) => Some(seq),
            _ => None,
        }
    }

    /// Returns the seq, if the operation was acked before `at`.
    pub(crate) fn acked_before(&self, at: Duration) -> Option<u64> {
        self.acked().filter(|_| self.ended.as_ref().is_some_and(|(ended, _)| *ended < at))
    }
}

/// An event as a client saw it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Shown {
    pub(crate) seq: u64,
    pub(crate) kind: String,
    /// The text, or the reason.
    pub(crate) text: String,
}

impl From<Event> for Shown {
    fn from(event: Event) -> Self {
        let text = if event.text.is_empty() { event.reason } else { event.text };
        Self { seq: event.seq, kind: event.kind, text }
    }
}

/// An item that a follower received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    Event(Shown),
    /// A range of seqs that the user may not see.
    Gap(u64, u64),
    /// A range of seqs that should have arrived, but did not.
    Hole(u64, u64),
}

impl Seen {
    /// Returns the first and last seq that the item covers.
    pub(crate) fn span(&self) -> (u64, u64) {
        match self {
            Self::Event(shown) => (shown.seq, shown.seq),
            Self::Gap(from, to) | Self::Hole(from, to) => (*from, *to),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Paged {
    pub(crate) client: usize,
    pub(crate) room: String,
    /// When the page was requested.
    pub(crate) begun: Duration,
    /// The seqs that it covers, if any.
    pub(crate) span: Option<(u64, u64)>,
    /// The room's newest seq.
    pub(crate) head: u64,
    /// Events and gaps, in ascending order.
    pub(crate) items: Vec<Seen>,
}

/// The histories of all clients, shared between clones on the simulation's single thread.
#[derive(Clone, Default)]
pub(crate) struct History {
    inner: Rc<RefCell<Inner>>,
}

#[derive(Default)]
pub(crate) struct Inner {
    /// User ids by client index.
    pub(crate) people: BTreeMap<usize, String>,
    /// Room ids by their creator's client index.
    pub(crate) rooms: BTreeMap<usize, String>,
    /// The number of clients that have entered their initial rooms.
    pub(crate) entered: usize,
    /// The operations, in the order in which they began.
    pub(crate) done: Vec<Operation>,
    pub(crate) pages: Vec<Paged>,
    /// The items received and their times, by client and room. Each follow resumes where the previous one ended.
    pub(crate) seen: BTreeMap<(usize, String), Vec<(Duration, Seen)>>,
    /// The clients that have finished their operations.
    pub(crate) clients_done: BTreeSet<usize>,
    /// The last seq of each room, set once no operation is in progress. Followers stop there.
    pub(crate) heads: Option<BTreeMap<String, u64>>,
    /// How far the clocks of all nodes have jumped together, in microseconds.
    pub(crate) leapt_us: i64,
    pub(crate) features: crate::features::Features,
    pub(crate) erasures: crate::features::erasure::Erasures,
    pub(crate) hooks: crate::hooks::Notes,
    pub(crate) content: crate::content::Notes,
    pub(crate) archive: crate::archive::Notes,
}

pub(crate) fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}

impl History {
    /// Accesses the data. The borrow cannot be held across an await.
    pub(crate) fn with<T>(&self, f: impl FnOnce(&mut Inner) -> T) -> T {
        f(&mut self.inner.borrow_mut())
    }

    /// Records the start of an operation, and returns its index.
    pub(crate) fn begin(&self, done: Operation) -> usize {
        self.with(|inner| {
            inner.done.push(done);
            inner.done.len() - 1
        })
    }

    pub(crate) fn end(&self, at: usize, outcome: Outcome) {
        self.with(|inner| inner.done[at].ended = Some((now(), outcome)));
    }

    /// Returns the last seq that a client has received in a room.
    pub(crate) fn cursor(&self, client: usize, room: &str) -> u64 {
        let last = |seen: &Vec<(Duration, Seen)>| seen.last().map(|(_, seen)| seen.span().1);
        self.with(|inner| inner.seen.get(&(client, room.to_owned())).and_then(last).unwrap_or(0))
    }
}
