//! A shard's access to the log: submitting operations in order, and reading entries.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::bug::{self, Bug};

use super::front::{EntryLookup, Front};
use super::ledger::FrameLocation;
use super::queue::{Done, Op};
use super::record::Record;
use super::{NodeLog, Shared, locked};
use crate::encryption::{decrypt_entry, encrypt_entry};
use crate::entry::LogEntry;
use crate::mark::{LogPosition, Vote};
use crate::options::WriterMode;
use crate::stats::Stats;

/// The maximum number of attempts to read an entry, which may move during the read.
const READ_ATTEMPTS: usize = 4;

impl Shared {
    /// Reads the frame at `location` without verifying it.
    pub(super) fn read_frame(&self, location: FrameLocation) -> io::Result<Bytes> {
        let file = locked(&self.files).get(&location.segment).cloned();
        let file = file.ok_or_else(|| io::Error::from(io::ErrorKind::NotFound))?;
        Stats::add(&self.stats.log_disk_reads, 1);
        file.read_at(u64::from(location.offset), location.len as usize)
    }

    fn location(&self, shard: u32, index: u64) -> Option<(u64, FrameLocation)> {
        self.ledger().shards.get(&shard)?.entries.get(&index).copied()
    }
}

impl NodeLog {
    /// Submits entries for writing. They are readable as soon as this returns.
    pub(crate) fn append(&self, front: &Front, entries: &[LogEntry], done: Done) {
        let limit = (self.shared.segment_bytes / 4) as usize;
        {
            let _order = locked(&front.order);
            {
                let mut state = front.state();
                assert!(!state.removed, "an append to a shard that was removed");
                let bytes = state.append(entries);
                Stats::add(&self.shared.stats.tail_cache_bytes, bytes as u64);
            }
            let (mut records, mut size) = (Vec::new(), 0);
            for entry in entries {
                assert!(
                    entry.encoded_len() <= limit,
                    "an entry of {} bytes is too long for the log's segments",
                    entry.encoded_len()
                );
                if size + entry.encoded_len() > limit {
                    self.shared.submit(Op::new(front.number, std::mem::take(&mut records), None));
                    size = 0;
                }
                size += entry.encoded_len();
                records.push(Record::Entry(encrypt_entry(self.shared.encryptor.as_deref(), entry)));
            }
            self.shared.submit(Op::new(front.number, records, Some(done)));
        }
        self.pump_inline();
    }

    pub(crate) fn save_vote(&self, front: &Front, vote: Vote, done: Done) {
        {
            let _order = locked(&front.order);
            front.state().vote = Some(vote);
            let records = if bug::is(Bug::VoteUnsynced) { Vec::new() } else { vec![Record::Vote(vote)] };
            self.shared.submit(Op::new(front.number, records, Some(done)));
        }
        self.pump_inline();
    }

    /// Calls back once all earlier operations are durable.
    pub(crate) fn barrier(&self, front: &Front, done: Done) {
        self.shared.submit(Op::new(front.number, Vec::new(), Some(done)));
        self.pump_inline();
    }

    /// Drops entries after `last`.
    pub(crate) fn truncate_after(&self, front: &Front, last: Option<u64>, done: Done) {
        {
            let _order = locked(&front.order);
            let (end, freed) = front.state().truncate_after(last);
            self.shared.uncache(freed);
            self.shared.submit(Op::new(front.number, vec![Record::Truncate(end)], Some(done)));
        }
        self.pump_inline();
    }

    /// Drops entries up to `upto`.
    pub(crate) fn purge(&self, front: &Front, upto: LogPosition, done: Done) {
        {
            let _order = locked(&front.order);
            let purged = front.state().purge(upto);
            let mut records = Vec::new();
            if let Some((reset, freed)) = purged {
                self.shared.uncache(freed);
                records.push(Record::Purge { upto, reset });
            }
            self.shared.submit(Op::new(front.number, records, Some(done)));
        }
        self.pump_inline();
    }

    pub(crate) fn remove(&self, front: &Front, done: Done) {
        {
            let _order = locked(&front.order);
            let freed = front.state().remove();
            self.shared.uncache(freed);
            self.shared.submit(Op::new(front.number, vec![Record::Remove], Some(done)));
            locked(&self.shared.fronts).remove(&front.number);
        }
        self.pump_inline();
    }

    pub(super) fn pump_inline(&self) {
        if self.mode == WriterMode::Inline {
            self.pump();
        }
    }

    /// Reads the entries `from..to`, up to `max_bytes` of frames but at least one if `from` exists. Stops at the first
    /// missing entry.
    pub(crate) fn read(
        &self,
        front: &Arc<Front>,
        from: u64,
        to: u64,
        max_bytes: usize,
        is_reader: bool,
    ) -> io::Result<Vec<LogEntry>> {
        let (mut entries, mut bytes) = (Vec::new(), 0);
        for index in from..to {
            let read = self.read_one(front, index).inspect_err(|error| match error.kind() {
                io::ErrorKind::InvalidData if is_reader => Stats::add(&self.shared.stats.damaged_log_reads, 1),
                // A replica that cannot read its log is useless, so treat this as fatal, like a failed write.
                _ => self.shared.fail(error, Vec::new()),
            });
            let Some(entry) = read? else {
                break;
            };
            bytes += entry.encoded_len();
            if !entries.is_empty() && bytes > max_bytes {
                break;
            }
            entries.push(entry);
        }
        Ok(entries)
    }

    fn read_one(&self, front: &Front, index: u64) -> io::Result<Option<LogEntry>> {
        let mut problem = String::new();
        for _ in 0..READ_ATTEMPTS {
            let found = front.state().find(index);
            let term = match found {
                EntryLookup::Nothing => return Ok(None),
                EntryLookup::Memory(frame) => {
                    return Ok(Some(LogEntry::trusted(frame).map_err(io::Error::other)?));
                }
                EntryLookup::Disk(term) => term,
            };
            // The entry was truncated and appended again in the meantime, so retry.
            let Some((indexed_term, location)) = self.shared.location(front.number, index) else {
                continue;
            };
            let frame = self.shared.read_frame(location);
            // A segment is recycled only after the ledger no longer points into it. If the location is unchanged, the
            // bytes just read are current.
            if indexed_term != term || self.shared.location(front.number, index) != Some((term, location)) {
                continue;
            }
            match frame.map(|frame| decrypt_entry(self.shared.encryptor.as_deref(), frame)) {
                Ok(Ok(entry)) if (entry.term, entry.index) == (term, index) => {
                    return Ok(Some(entry));
                }
                Ok(Ok(entry)) => problem = format!("found entry {} of term {} instead", entry.index, entry.term),
                Ok(Err(error)) => problem = error.to_string(),
                Err(error) => return Err(error),
            }
        }
        let what = format!("cannot read log entry {index} of shard {}: {problem}; the disk is damaged", front.id);
        Err(io::Error::new(io::ErrorKind::InvalidData, what))
    }
}
