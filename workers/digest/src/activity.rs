//! Follows the record to learn when each person was last active. A person who writes is not away, even if they mark
//! nothing as read. Requests for password resets are picked up here as well.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, PersonId, ShardId};
use hansard_record::{Record, RecordError, Worker};
use hansard_runtime::Clock;
use tokio::sync::mpsc;

use crate::resets::{WAITS_US, asked_for};

/// People who are remembered: more than any company has that runs a cluster.
const REMEMBERED: usize = 500_000;
/// Entries of `meta`'s record that a new worker looks back at: what a large company does there in a day.
const LOOKED_BACK: u64 = 10_000;

/// The worker that remembers when each person was last active in a room.
pub(crate) struct ActivityTracker {
    name: String,
    record: Record,
    clock: Arc<dyn Clock>,
    /// Told for whom a link for another password is asked for.
    resets: mpsc::Sender<PersonId>,
    last_us: Mutex<HashMap<PersonId, i64>>,
}

impl ActivityTracker {
    pub(crate) fn new(name: &str, record: Record, clock: Arc<dyn Clock>, resets: mpsc::Sender<PersonId>) -> Self {
        Self { name: name.to_owned(), record, clock, resets, last_us: Mutex::default() }
    }

    /// When somebody last said or did something, as far as it was heard; 0 if nothing was.
    pub(crate) fn of(&self, person: PersonId) -> i64 {
        self.last_us.lock().unwrap_or_else(PoisonError::into_inner).get(&person).copied().unwrap_or(0)
    }
}

impl Worker for ActivityTracker {
    fn name(&self) -> &str {
        &self.name
    }

    /// What was said before this worker was ever there tells nothing new. But links that were asked for still wait.
    async fn begin(&self, shard: ShardId) -> Result<Option<u64>, RecordError> {
        if self.record.cursor(&self.name, shard).await?.is_some() {
            return Ok(None);
        }
        let size = self.record.size(shard).await?;
        Ok(Some(if shard == ShardId::META { size.saturating_sub(LOOKED_BACK) } else { size }))
    }

    async fn take(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        if shard == ShardId::META {
            let since_us = self.clock.now_us() - WAITS_US;
            let fresh = entries.iter().filter(|entry| entry.header.time_us > since_us);
            for person in fresh.filter_map(asked_for) {
                // What finds no place there another operator can still say yes to.
                let _ = self.resets.try_send(person);
            }
            return Ok(());
        }
        let in_rooms = entries.iter().filter(|entry| entry.header.room.is_some() && !is_automatic(entry));
        let mut last_us = self.last_us.lock().unwrap_or_else(PoisonError::into_inner);
        for entry in in_rooms {
            if last_us.len() >= REMEMBERED {
                last_us.clear();
            }
            last_us.insert(entry.header.actor, entry.header.time_us);
        }
        Ok(())
    }
}

/// Whether it was made without its actor: the answer of somebody who is away, or what became of a scheduled message.
fn is_automatic(entry: &RecordEntry) -> bool {
    if entry.header.request.scheduled_seq().is_some() || entry.header.kind == Kind::ScheduleFailed {
        return true;
    }
    let content = entry.content().filter(|_| entry.header.kind.is_message());
    content.and_then(|content| Content::decode(&content).ok()).is_some_and(|content| content.automatic.is_some())
}
