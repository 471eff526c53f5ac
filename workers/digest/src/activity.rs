//! Follows the audit log to learn when each user was last active. A user who writes is not away, even if they mark
//! nothing as read. This module also picks up requests for e-mailed links.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use hansard_domain::part::Part;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, PersonId, ShardId};
use hansard_record::{Record, RecordError, Worker};
use hansard_runtime::Clock;
use tokio::sync::{OnceCell, mpsc};

use crate::links::{MAX_RESET_AGE_US, link_requested_for};

/// The maximum number of users that one part tracks.
const MAX_TRACKED_USERS: usize = 500_000;
/// The number of past `meta` entries that a new worker reads. It is about one day's worth in a large company.
const META_LOOKBACK_ENTRIES: u64 = 10_000;

/// The worker that tracks when each user was last active in a room.
pub(crate) struct ActivityTracker {
    name: String,
    part: Part,
    record: Record,
    clock: Arc<dyn Clock>,
    /// Receives the users for whom a link was requested.
    links: mpsc::Sender<PersonId>,
    last_us: Mutex<HashMap<PersonId, i64>>,
    /// The shards that existed when the worker started.
    initial_shards: OnceCell<Vec<ShardId>>,
}

impl ActivityTracker {
    pub(crate) fn new(
        name: &str,
        part: Part,
        record: Record,
        clock: Arc<dyn Clock>,
        links: mpsc::Sender<PersonId>,
    ) -> Self {
        Self {
            name: part.worker_name(name),
            part,
            record,
            clock,
            links,
            last_us: Mutex::default(),
            initial_shards: OnceCell::new(),
        }
    }

    /// Returns the time of the user's last observed activity in Unix microseconds, or 0 if there was none.
    pub(crate) fn last_active_us(&self, person: PersonId) -> i64 {
        self.last_us.lock().unwrap_or_else(PoisonError::into_inner).get(&person).copied().unwrap_or(0)
    }
}

impl Worker for ActivityTracker {
    fn name(&self) -> &str {
        &self.name
    }

    /// A new worker skips past room activity, which adds no information. It reads recent `meta` entries, because
    /// password resets requested there may still be pending. A shard that is added later is read from its first entry.
    async fn start_index(&self, shard: ShardId) -> Result<Option<u64>, RecordError> {
        let initial_shards = self.initial_shards.get_or_try_init(|| self.record.shards()).await?;
        if !initial_shards.contains(&shard) || self.record.cursor(&self.name, shard).await?.is_some() {
            return Ok(None);
        }
        let size = self.record.size(shard).await?;
        Ok(Some(if shard == ShardId::META { size.saturating_sub(META_LOOKBACK_ENTRIES) } else { size }))
    }

    async fn process(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        if shard == ShardId::META {
            let since_us = self.clock.now_us() - MAX_RESET_AGE_US;
            let fresh = entries.iter().filter(|entry| entry.header.time_us > since_us);
            for person in fresh.filter_map(link_requested_for).filter(|person| self.part.has_person(*person)) {
                // If the queue is full, an invitation is listed later, and a second operator can approve a reset.
                let _ = self.links.try_send(person);
            }
            return Ok(());
        }
        let own = entries.iter().filter(|entry| self.part.has_person(entry.header.actor));
        let in_rooms = own.filter(|entry| entry.header.room.is_some() && !is_automatic(entry));
        let mut last_us = self.last_us.lock().unwrap_or_else(PoisonError::into_inner);
        for entry in in_rooms {
            if last_us.len() >= MAX_TRACKED_USERS {
                last_us.clear();
            }
            last_us.insert(entry.header.actor, entry.header.time_us);
        }
        Ok(())
    }
}

/// Returns whether the entry was created without its actor being active: an out-of-office reply, imported history, or
/// the delivery or failure of a scheduled message.
fn is_automatic(entry: &RecordEntry) -> bool {
    let header = &entry.header;
    if header.request.scheduled_seq().is_some() || header.kind == Kind::ScheduleFailed || header.is_imported() {
        return true;
    }
    let content = entry.content().filter(|_| header.kind.is_message());
    content.and_then(|content| Content::decode(&content).ok()).is_some_and(|content| content.automatic.is_some())
}

#[cfg(test)]
mod tests {
    use hansard_domain::{Body, ContentState, Envelope, Header, RequestId, RuleId, Salt};

    use super::*;

    #[test]
    fn imported_message_is_no_activity_of_its_author() {
        let (author, request) = (PersonId::from_bytes([1; 16]), RequestId::from_bytes([2; 16]));
        let header = Header::new(ShardId::from_bytes([3; 16]), 0, 0, Kind::Message, author, request);
        let body = Body::Kept { salt: Salt([0; 32]), content: Envelope::clear(Content::text("hello").encode()) };
        let mut entry = RecordEntry { header, state: ContentState::Shown, changed_by: 0, body };
        assert!(!is_automatic(&entry));
        entry.header.rule = RuleId::OperatorsImport.number();
        assert!(is_automatic(&entry));
    }
}
