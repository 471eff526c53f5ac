//! The measurements that a worker reports each second.

use std::{collections::BTreeMap, fmt};

use serde::{Deserialize, Serialize};

use super::{histogram::Histogram, units};

/// The maximum number of distinct reasons per operation. Further reasons are counted as [`OTHER_REASONS`].
const MAX_REASONS: usize = 16;
const OTHER_REASONS: &str = "other reasons";
/// The maximum number of examples kept per kind of violation.
const MAX_EXAMPLES: usize = 5;
/// Reasons and examples are truncated to this many characters.
const MAX_CHARS: usize = 240;

/// A timed operation of a simulated user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Opening a new session, until its welcome frame.
    Connect,
    /// Reconnecting a session, until its welcome frame.
    Resume,
    /// Joining a room, or starting to follow it.
    Join,
    /// Sending a message, until its ack.
    Send,
    /// From a message's scheduled send time until one reader receives it.
    Delivery,
    /// From a message's commit until one reader receives it.
    Fanout,
    /// From a reader's return until they have a message that was sent during their absence.
    CatchUp,
    /// Reading a page of history.
    History,
    /// Reading a page of a thread.
    Thread,
    /// Marking a room as read.
    ReadMark,
    Search,
    Upload,
    Download,
    /// Loading the web client, until all its lists are loaded.
    SignIn,
    /// A web client's reconnect or poll, until its cached lists (such as rooms and unread counts) are current.
    Resync,
    /// Opening a room, until its history and members are loaded.
    OpenRoom,
    Inbox,
    /// A change of the user's presence, until it is stored.
    Presence,
    /// A ping, until its pong.
    Ping,
}

impl Operation {
    pub(super) const ALL: [Self; 19] = [
        Self::Connect,
        Self::Resume,
        Self::Join,
        Self::Send,
        Self::Delivery,
        Self::Fanout,
        Self::CatchUp,
        Self::History,
        Self::Thread,
        Self::ReadMark,
        Self::Search,
        Self::Upload,
        Self::Download,
        Self::SignIn,
        Self::Resync,
        Self::OpenRoom,
        Self::Inbox,
        Self::Presence,
        Self::Ping,
    ];

    /// Whether this is the arrival of a message at a reader, rather than a request.
    pub(super) fn is_delivery(self) -> bool {
        matches!(self, Self::Delivery | Self::Fanout | Self::CatchUp)
    }

    /// Returns the name used in thresholds, JSON and Prometheus.
    pub fn name(self) -> &'static str {
        match self {
            Self::Connect => "connect",
            Self::Resume => "resume",
            Self::Join => "join",
            Self::Send => "send",
            Self::Delivery => "delivery",
            Self::Fanout => "fanout",
            Self::CatchUp => "catch_up",
            Self::History => "history",
            Self::Thread => "thread",
            Self::ReadMark => "read_mark",
            Self::Search => "search",
            Self::Upload => "upload",
            Self::Download => "download",
            Self::SignIn => "sign_in",
            Self::Resync => "resync",
            Self::OpenRoom => "open_room",
            Self::Inbox => "inbox",
            Self::Presence => "presence",
            Self::Ping => "ping",
        }
    }
}

/// A violated correctness guarantee. A single violation in any phase fails the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Violation {
    /// An acked message never reached a session that should have received it.
    Lost,
    /// A session received a message twice.
    Doubled,
    /// A session received a message after a later message of the same room.
    Reordered,
    /// A room's sequence skipped a number.
    #[serde(rename = "holes")]
    Hole,
    /// A user received a message that they may not see.
    Forbidden,
}

impl Violation {
    pub(super) const ALL: [Self; 5] = [Self::Lost, Self::Doubled, Self::Reordered, Self::Hole, Self::Forbidden];

    /// Returns the name used in JSON and Prometheus.
    pub fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Doubled => "doubled",
            Self::Reordered => "reordered",
            Self::Hole => "holes",
            Self::Forbidden => "forbidden",
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sessions {
    /// Sessions that share a trunk.
    pub on_trunks: u64,
    /// Sessions that have their own socket.
    pub on_sockets: u64,
}

impl Sessions {
    pub fn total(self) -> u64 {
        self.on_trunks + self.on_sockets
    }
}

/// Always shows both counts. A session on a trunk costs the servers no socket, so the sum would overstate the result.
impl fmt::Display for Sessions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on trunks, {} on sockets", units::count(self.on_trunks), units::count(self.on_sockets))
    }
}

impl std::iter::Sum for Sessions {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, one| Self {
            on_trunks: sum.on_trunks + one.on_trunks,
            on_sockets: sum.on_sockets + one.on_sockets,
        })
    }
}

/// Counts by reason, for a bounded number of distinct reasons.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Reasons(pub(super) BTreeMap<String, u64>);

impl Reasons {
    pub(super) fn add(&mut self, reason: &str, count: u64) {
        let reason = shortened(reason);
        if let Some(sum) = self.0.get_mut(reason) {
            *sum += count;
        } else {
            let reason = if self.0.len() < MAX_REASONS { reason } else { OTHER_REASONS };
            *self.0.entry(reason.to_owned()).or_default() += count;
        }
    }

    fn merge(&mut self, other: &Self) {
        other.0.iter().for_each(|(reason, count)| self.add(reason, *count));
    }

    pub(super) fn total(&self) -> u64 {
        self.0.values().sum()
    }

    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

fn shortened(text: &str) -> &str {
    text.char_indices().nth(MAX_CHARS).map_or(text, |(end, _)| &text[..end])
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Outcomes {
    /// The times of successful and unfinished operations, measured from their scheduled start.
    pub(super) latency: Histogram,
    /// The times of successful operations, measured from their actual start.
    pub(super) service: Histogram,
    /// How many values in `latency` are waits that did not end in success.
    pub(super) unfinished: u64,
    #[serde(skip_serializing_if = "Reasons::is_empty")]
    pub(super) refusals: Reasons,
    #[serde(skip_serializing_if = "Reasons::is_empty")]
    pub(super) errors: Reasons,
}

impl Outcomes {
    pub(super) fn successes(&self) -> u64 {
        self.latency.count().saturating_sub(self.unfinished)
    }
}

/// Deliveries that are in no latency distribution, by cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct UntimedDeliveries {
    /// The reader never waited for the message, because the scenario kept them offline or paused.
    pub(super) reader_absent: u64,
    /// The message never arrived, and the wait is unknown.
    pub(super) missing: u64,
}

impl UntimedDeliveries {
    pub(super) fn merge(&mut self, other: Self) {
        self.reader_absent += other.reader_absent;
        self.missing += other.missing;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Operations(pub(super) BTreeMap<Operation, Outcomes>);

impl Operations {
    pub(super) fn merge(&mut self, other: &Self) {
        self.merge_matching(other, |_| true);
    }

    pub(super) fn merge_matching(&mut self, other: &Self, include: impl Fn(Operation) -> bool) {
        for (operation, theirs) in other.0.iter().filter(|(operation, _)| include(**operation)) {
            let ours = self.0.entry(*operation).or_default();
            ours.latency.merge(&theirs.latency);
            ours.service.merge(&theirs.service);
            ours.unfinished += theirs.unfinished;
            ours.refusals.merge(&theirs.refusals);
            ours.errors.merge(&theirs.errors);
        }
    }

    pub(super) fn refusals_and_errors(&self) -> (u64, u64) {
        let sum = |of: fn(&Outcomes) -> &Reasons| self.0.values().map(|outcomes| of(outcomes).total()).sum();
        (sum(|outcomes| &outcomes.refusals), sum(|outcomes| &outcomes.errors))
    }

    /// Returns the number of successes.
    pub(super) fn count(&self, operation: Operation) -> u64 {
        self.0.get(&operation).map_or(0, Outcomes::successes)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Violations {
    pub(super) count: u64,
    pub(super) examples: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Correctness(pub(super) BTreeMap<Violation, Violations>);

impl Correctness {
    pub(super) fn add(&mut self, kind: Violation, count: u64, examples: impl Iterator<Item = String>) {
        let ours = self.0.entry(kind).or_default();
        ours.count += count;
        let free_slots = MAX_EXAMPLES.saturating_sub(ours.examples.len());
        ours.examples.extend(examples.take(free_slots).map(|example| shortened(&example).to_owned()));
    }

    pub(super) fn merge(&mut self, other: &Self) {
        other.0.iter().for_each(|(kind, theirs)| self.add(*kind, theirs.count, theirs.examples.iter().cloned()));
    }

    pub(super) fn count(&self, kind: Violation) -> u64 {
        self.0.get(&kind).map_or(0, |violations| violations.count)
    }

    pub(super) fn total(&self) -> u64 {
        self.0.values().map(|violations| violations.count).sum()
    }
}

/// The measurements of one worker since its previous interval.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Interval {
    pub(super) elapsed_us: u64,
    pub(super) operations: Operations,
    pub(super) correctness: Correctness,
    #[serde(default)]
    pub(super) untimed: UntimedDeliveries,
    /// The open sessions at the end of the interval.
    pub(super) sessions: Sessions,
    /// The number of cores that the worker can keep busy.
    pub(super) threads: u32,
    pub(super) cpu_us: u64,
    pub(super) rss_bytes: u64,
    /// The worker's delays in starting scheduled actions.
    pub(super) lag: Histogram,
}

impl Interval {
    /// Merges the concurrent interval of another thread of the same process. Both report the CPU time and memory of the
    /// whole process, so these are counted only once.
    pub fn merge(&mut self, other: &Self) {
        self.elapsed_us = self.elapsed_us.max(other.elapsed_us);
        self.operations.merge(&other.operations);
        self.correctness.merge(&other.correctness);
        self.untimed.merge(other.untimed);
        self.sessions = [self.sessions, other.sessions].into_iter().sum();
        self.threads += other.threads;
        self.cpu_us = self.cpu_us.max(other.cpu_us);
        self.rss_bytes = self.rss_bytes.max(other.rss_bytes);
        self.lag.merge(&other.lag);
    }
}
