//! Keeps changes whose ack was provisional, and sends them again if a failover loses them. See
//! docs/operate/offices/set-homes.md#final-and-provisional-acks.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard},
    time::{Duration, SystemTime},
};

use futures_util::{StreamExt, stream};
use hansard_proto::v1::{CheckCommitsRequest, CheckCommitsResponse, Commit, CommitState};
use tokio::sync::{broadcast, watch};

use crate::{Client, ClientError, Receipt, change::Change, lock};

/// The maximum memory for kept changes, in bytes.
const MAX_BYTES: usize = 64 << 20;
/// The maximum number of seqs in one `CheckCommits` call.
const PAGE: usize = 1_000;
/// The number of rooms that are checked concurrently. The session's other call slots stay free for the program.
const ROOMS_AT_ONCE: usize = 8;
/// The initial and the maximum pause between two checks.
const PAUSE: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(8));
/// The number of settlements buffered for a slow receiver before the oldest are dropped.
const SETTLEMENTS: usize = 1_024;
/// The age up to which a change is resent. A cluster that archives history forgets request ids after 90 days.
const MAX_RESEND_AGE: Duration = Duration::from_secs(30 * 86_400);

/// The outcome of a change whose ack was provisional.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Settlement {
    /// The change's request id.
    pub request_id: String,
    /// The room's id.
    pub room: String,
    /// The seq in its provisional ack.
    pub seq: u64,
    /// The outcome.
    pub outcome: Settled,
}

/// The possible outcomes in a [`Settlement`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Settled {
    /// The change has reached an off-site replica.
    Final,
    /// A failover lost the change, and the client has resent it. If the new ack is provisional, another settlement
    /// follows.
    Resent(Commit),
    /// This client deleted the message, so it no longer keeps the text.
    Deleted,
    /// A failover lost the change, and the cluster refused it when it was resent.
    Refused(ClientError),
    /// The client already keeps 64 MiB of changes, so it cannot resend this change if it is lost.
    NotKept,
    /// A failover lost both a bot's reply and the message that it answers. The reply is not resent, because the bot
    /// handles the message again if its sender resends it.
    MessageLost,
    /// A failover lost the change, which is over 30 days old. An earlier resend may have succeeded, so check the room's
    /// history before you send it again.
    TooOld,
}

/// A client's unsettled changes.
pub(crate) struct Provisional {
    state: Mutex<State>,
    is_empty: watch::Sender<bool>,
    /// Created only for the first subscriber, because a load test holds very many clients.
    settlements: std::sync::OnceLock<broadcast::Sender<Settlement>>,
    on_call: std::sync::OnceLock<Box<dyn Fn() + Send + Sync>>,
}

#[derive(Default)]
struct State {
    rooms: BTreeMap<String, Room>,
    bytes: usize,
    /// Whether a change exceeded the memory limit since the state was last empty.
    has_overflowed: bool,
}

#[derive(Default)]
struct Room {
    /// Keyed by the seq in the change's ack.
    changes: BTreeMap<u64, Change>,
    /// The new seqs of resent messages, for the changes that refer to them.
    moved: BTreeMap<u64, u64>,
    /// For each of a bot's replies in `changes`, the seq of the message that it answers.
    answers: BTreeMap<u64, u64>,
    /// When each of `changes` was acked. Unlike a monotonic clock, this one includes the time of a suspension.
    acked_at: BTreeMap<u64, SystemTime>,
}

impl Provisional {
    pub(crate) fn report_call(&self) {
        if let Some(callback) = self.on_call.get() {
            callback();
        }
    }

    pub(crate) fn new() -> Self {
        Self {
            state: Mutex::default(),
            is_empty: watch::Sender::new(true),
            settlements: Default::default(),
            on_call: Default::default(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Keeps a change that got a provisional ack, unless that exceeds [`MAX_BYTES`]. A deletion also drops the kept
    /// texts of its message.
    pub(crate) fn keep(&self, room: &str, seq: u64, change: Change) {
        let mut state = self.lock();
        let deleted = change.deletes();
        if state.bytes + change.bytes() > MAX_BYTES {
            state.has_overflowed = true;
            self.report(room, seq, &change, Settled::NotKept);
        } else {
            state.bytes += change.bytes();
            let kept = state.rooms.entry(room.to_owned()).or_default();
            kept.acked_at.entry(seq).or_insert_with(SystemTime::now);
            let repeated = kept.changes.insert(seq, change);
            state.bytes -= repeated.map_or(0, |change| change.bytes());
            self.is_empty.send_replace(false);
        }
        let Some((message, kept)) = deleted.zip(state.rooms.get(room)) else { return };
        let texts = kept.changes.iter().filter(|(seq, change)| **seq == message || change.edits() == Some(message));
        let texts: Vec<u64> = texts.map(|(seq, _)| *seq).collect();
        drop(state);
        texts.into_iter().for_each(|seq| self.settle(room, seq, Settled::Deleted));
    }

    /// Makes the change at `seq`, if it is kept, depend on the message at `message_seq`.
    pub(crate) fn mark_as_reply(&self, room: &str, seq: u64, message_seq: u64) {
        if let Some(kept) = self.lock().rooms.get_mut(room).filter(|kept| kept.changes.contains_key(&seq)) {
            kept.answers.insert(seq, message_seq);
        }
    }

    /// Returns the seq of the message that the change at `seq` answers, if it is a bot's reply.
    fn answered_message(&self, room: &str, seq: u64) -> Option<u64> {
        self.lock().rooms.get(room)?.answers.get(&seq).copied()
    }

    fn settle(&self, room: &str, seq: u64, outcome: Settled) {
        let mut state = self.lock();
        let Some(kept) = state.rooms.get_mut(room) else { return };
        let Some(change) = kept.changes.remove(&seq) else { return };
        kept.acked_at.remove(&seq);
        let answered = kept.answers.remove(&seq);
        if let Settled::Resent(commit) = &outcome {
            kept.moved.insert(seq, commit.seq);
            if let Some(message_seq) = answered.filter(|_| kept.changes.contains_key(&commit.seq)) {
                kept.answers.insert(commit.seq, message_seq);
            }
        }
        if kept.changes.is_empty() {
            state.rooms.remove(room);
        }
        state.bytes -= change.bytes();
        self.report(room, seq, &change, outcome);
        if state.rooms.is_empty() {
            state.has_overflowed = false;
            self.is_empty.send_replace(true);
        }
    }

    fn report(&self, room: &str, seq: u64, change: &Change, outcome: Settled) {
        if let Some(listeners) = self.settlements.get() {
            let (request_id, room) = (change.request_id().to_owned(), room.to_owned());
            // All receivers may have been dropped.
            let _ = listeners.send(Settlement { request_id, room, seq, outcome });
        }
    }

    /// Returns the change at `seq`, updated for the new seqs of resent messages.
    fn to_resend(&self, room: &str, seq: u64) -> Option<Change> {
        let state = self.lock();
        let kept = state.rooms.get(room)?;
        Some(kept.changes.get(&seq)?.retargeted(|target| kept.moved.get(&target).copied().unwrap_or(target)))
    }
}

impl Client {
    /// Sets the function that runs before a call returns, if its change is stored at only one site so far. The function
    /// must not use the client. Only the first function that is set takes effect.
    pub fn on_provisional_call(&self, callback: impl Fn() + Send + Sync + 'static) {
        self.core().provisional.on_call.get_or_init(|| Box::new(callback));
    }

    /// Returns whether a message had a provisional ack and is not settled yet. See [`Client::settlements`].
    pub fn is_provisional(&self, receipt: &Receipt) -> bool {
        let state = self.core().provisional.lock();
        state.has_overflowed || state.rooms.get(&receipt.room).is_some_and(|it| it.changes.contains_key(&receipt.seq))
    }

    /// Subscribes to the outcomes of messages, edits, redactions and removals whose ack was provisional. A receiver
    /// that falls 1,024 items behind loses the oldest.
    pub fn settlements(&self) -> broadcast::Receiver<Settlement> {
        self.core().provisional.settlements.get_or_init(|| broadcast::channel(SETTLEMENTS).0).subscribe()
    }

    /// Waits until no change is provisional, which takes as long as the office stays isolated. The client keeps
    /// provisional changes only in memory, so call this before the program exits.
    ///
    /// # Errors
    /// Fails if the client ends first.
    pub async fn settled(&self) -> Result<(), ClientError> {
        let mut is_empty = self.core().provisional.is_empty.subscribe();
        while tokio::time::timeout(PAUSE.0, is_empty.wait_for(|is_empty| *is_empty)).await.is_err() {
            self.ended().map_or(Ok(()), Err)?;
        }
        Ok(())
    }

    /// Settles provisional changes. Never returns.
    pub(crate) async fn settle_provisional(&self) {
        let provisional = &self.core().provisional;
        let (mut is_empty, mut pause) = (provisional.is_empty.subscribe(), PAUSE.0);
        while is_empty.wait_for(|is_empty| !is_empty).await.is_ok() {
            tokio::time::sleep(pause).await;
            let rooms: Vec<String> = provisional.lock().rooms.keys().cloned().collect();
            let checks = stream::iter(rooms).map(|room| self.settle_room(room)).buffer_unordered(ROOMS_AT_ONCE);
            let has_settled = checks.collect::<Vec<_>>().await.contains(&Some(()));
            pause = if has_settled { PAUSE.0 } else { (pause * 2).min(PAUSE.1) };
        }
    }

    /// Settles a room's changes in order. Returns `None` at the first change that cannot be settled yet.
    async fn settle_room(&self, room: String) -> Option<()> {
        let provisional = &self.core().provisional;
        let seqs: Vec<u64> = provisional.lock().rooms.get(&room)?.changes.keys().copied().collect();
        for page in seqs.chunks(PAGE) {
            let request = CheckCommitsRequest { room: room.clone(), seqs: page.to_vec() };
            let checked: CheckCommitsResponse =
                self.call("hansard.v1.MessageService/CheckCommits", &request, None).await.ok()?;
            for (&seq, state) in page.iter().zip(checked.states) {
                let outcome = match CommitState::try_from(state).ok()? {
                    CommitState::Final => Settled::Final,
                    CommitState::Lost => self.resend(&room, seq).await?,
                    CommitState::Provisional | CommitState::Unspecified => return None,
                };
                provisional.settle(&room, seq, outcome);
                // Lets listeners keep up with a full page.
                tokio::task::yield_now().await;
            }
        }
        Some(())
    }

    /// Resends a lost change. Returns `None` if the outcome is not known yet.
    async fn resend(&self, room: &str, seq: u64) -> Option<Settled> {
        let provisional = &self.core().provisional;
        let change = provisional.to_resend(room, seq)?;
        let acked_at = *provisional.lock().rooms.get(room)?.acked_at.get(&seq)?;
        if acked_at.elapsed().is_ok_and(|age| age > MAX_RESEND_AGE) {
            return Some(Settled::TooOld);
        }
        let has_message = match provisional.answered_message(room, seq) {
            Some(message_seq) => self.has_event(room, message_seq).await,
            None => Ok(true),
        };
        let sent = match has_message {
            Ok(true) => change.send(self).await,
            Ok(false) => return Some(Settled::MessageLost),
            Err(error) => Err(error),
        };
        match sent {
            Ok(commit) => Some(Settled::Resent(commit)),
            Err(error @ ClientError::Refused(_)) => match error.reason() {
                Some("TOO_MANY_IN_FLIGHT") => None,
                Some("TARGET_UNKNOWN" | "TARGET_REDACTED") if change.deletes().is_some() => Some(Settled::Deleted),
                _ => Some(Settled::Refused(error)),
            },
            Err(_) => None,
        }
    }

    /// Whether a room has an event at `seq`. A failover never reuses the seqs that it lost.
    async fn has_event(&self, room: &str, seq: u64) -> Result<bool, ClientError> {
        let page = self.history(room, seq.saturating_sub(1), 0, 1).await?;
        Ok(page.events.iter().any(|event| event.seq == seq))
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::v1::{EditMessageRequest, RedactMessageRequest, SendMessageRequest};

    use super::*;
    use crate::{Config, fake::Fake};

    fn message(text: &str) -> Change {
        Change::Send(SendMessageRequest { text: text.to_owned(), ..Default::default() })
    }

    fn edit(target_seq: u64) -> Change {
        Change::Edit(EditMessageRequest { target_seq, ..Default::default() })
    }

    #[test]
    fn deleting_a_message_drops_its_texts_and_keeps_the_redaction() {
        let kept = Provisional::new();
        let redaction = Change::Redact(RedactMessageRequest { target_seq: 5, ..Default::default() });
        for (seq, change) in (5..).zip([message("secret"), edit(5), message("other"), redaction]) {
            kept.keep("room", seq, change);
        }
        assert_eq!(kept.lock().rooms["room"].changes.keys().copied().collect::<Vec<_>>(), [7, 8]);
    }

    #[test]
    fn edit_targets_new_seq_of_resent_message() {
        let kept = Provisional::new();
        kept.keep("room", 5, message("first"));
        kept.keep("room", 6, edit(5));
        kept.settle("room", 5, Settled::Resent(Commit { seq: 900, ..Default::default() }));
        assert_eq!(kept.to_resend("room", 6).unwrap().edits(), Some(900));
        kept.settle("room", 6, Settled::Final);
        assert!(*kept.is_empty.borrow());
        assert_eq!(kept.lock().bytes, 0);
    }

    #[tokio::test]
    async fn lost_reply_is_resent_only_if_its_message_survived() {
        let (fake, url) = Fake::start().await;
        let client = Client::connect(Config::new([url], "token")).await.unwrap();
        let survivor = fake.commit("request", "room", "ping");
        for (seq, message_seq) in [(10_u64, survivor), (11, survivor + 1)] {
            let reply = SendMessageRequest { room: "room".into(), request_id: seq.to_string(), ..Default::default() };
            client.core().provisional.keep("room", seq, Change::Send(reply));
            client.core().provisional.mark_as_reply("room", seq, message_seq);
        }
        assert!(matches!(client.resend("room", 11).await, Some(Settled::MessageLost)));
        assert_eq!(fake.events("room").len(), 1);
        assert!(matches!(client.resend("room", 10).await, Some(Settled::Resent(_))));
        assert_eq!(fake.events("room").len(), 2);
    }

    #[tokio::test]
    async fn lost_change_is_not_resent_after_30_days() {
        let (fake, url) = Fake::start().await;
        let client = Client::connect(Config::new([url], "token")).await.unwrap();
        let kept = &client.core().provisional;
        for seq in [5_u64, 6] {
            let send = SendMessageRequest { room: "room".into(), request_id: seq.to_string(), ..Default::default() };
            kept.keep("room", seq, Change::Send(send));
        }
        kept.lock().rooms.get_mut("room").unwrap().acked_at.insert(5, SystemTime::now() - MAX_RESEND_AGE * 2);
        assert!(matches!(client.resend("room", 5).await, Some(Settled::TooOld)));
        assert_eq!(fake.events("room").len(), 0);
        assert!(matches!(client.resend("room", 6).await, Some(Settled::Resent(_))), "a newer change of the same room");
    }

    #[test]
    fn a_change_beyond_the_memory_bound_is_reported() {
        let (kept, text) = (Provisional::new(), "x".repeat(MAX_BYTES / 2));
        let mut settlements = kept.settlements.get_or_init(|| broadcast::channel(4).0).subscribe();
        kept.keep("room", 1, message(&text));
        kept.keep("room", 2, message(&text));
        assert!(matches!(settlements.try_recv(), Ok(Settlement { seq: 2, outcome: Settled::NotKept, .. })));
        assert!(kept.lock().bytes <= MAX_BYTES);
    }
}
