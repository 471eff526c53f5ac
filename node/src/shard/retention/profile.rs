//! Decides which profile entries of `meta` may be erased (ADR 39).

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::limits::{ENTRY_BASE, MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::compliance::audit::{RetentionTarget, holds};
use hansard_domain::meta::compliance::profile_erasure::ProfileEntry;
use hansard_domain::read::retention::{Erasable, MinRetentionState};
use hansard_domain::{PersonId, RoomId, ShardId, read};
use hansard_storage::{ShardRows, StoreError};

use super::ErasureTarget;
use super::periods::{Retention, max_expiry_delay_us};
use crate::shard::error::{ProposeError, ReadError};
use crate::shard::handle::ShardHandle;
use crate::shard::meta::MetaShard;

/// The maximum number of pages of `meta`'s audit log that one step reads.
const PAGES_PER_STEP: usize = 50;
/// The maximum number of entries that one step erases or lists.
const ENTRIES_PER_STEP: usize = 32;

/// One step of the expiry of profile entries.
pub(crate) struct ProfileExpiry {
    pub(crate) erasures: Vec<MetaAction>,
    /// The index at which the next step starts.
    pub(crate) next: u64,
    /// When the next step is due, in microseconds UTC.
    pub(crate) next_us: i64,
}

impl ShardHandle {
    /// Checks a user's profile entries in `meta`, from the index `from` on. Returns the erasures to propose, and the
    /// entries that must be kept.
    pub(crate) async fn erasable_profile(
        &self,
        meta: &MetaShard,
        person: PersonId,
        from: u64,
        reason: String,
    ) -> Result<(Vec<MetaAction>, Erasable), ProposeError> {
        let unavailable = || ProposeError::NotLeader { leader: None };
        let (revision, held) = self.current_holds().await?.ok_or_else(unavailable)?;
        let mut retention_check =
            self.min_retention_check(RoomId::of_profile(person), &ErasureTarget::Of(person, 0))?;
        let level = self.level();
        let can_erase = level >= GOVERNED_CONTENT;
        let check = move |rows: &ShardRows| {
            let (entries, next) = scan(rows, from, i64::MAX, |entry| Ok(entry.author == person))?;
            let mut kept = Erasable { next: next.map(|next| ENTRY_BASE + next), ..Erasable::default() };
            let mut erasures = Vec::new();
            for entry in entries {
                let number = ENTRY_BASE + entry.header.index;
                let last_use_us = entry.shows_emoji(rows)?.then_some(i64::MAX);
                match retention_check.check_with_emoji(person, entry.header.time_us, last_use_us) {
                    _ if entry.is_held(&held) || entry.shows_held_picture(rows, &held)? => kept.held.push(number),
                    MinRetentionState::Ended if can_erase => erasures.push(entry.erasure_at(level, revision, &reason)),
                    MinRetentionState::NeedsApproval => kept.early.push(number),
                    MinRetentionState::Ended | MinRetentionState::Locked => kept.locked.push(number),
                }
            }
            retention_check.failed.map_or(Ok((erasures, kept)), Err)
        };
        meta.read_applied(check).await.map_err(|_| unavailable())
    }
}

impl MetaShard {
    /// Finds expired profile entries from the index `from` on. They follow the retention of the author's profile
    /// history.
    pub(crate) async fn expired_profiles(
        &self,
        rules: Vec<(RetentionTarget, u64)>,
        from: u64,
        now_us: i64,
    ) -> Result<ProfileExpiry, ReadError> {
        let (meta, rooms) = (self.rows(), self.rows());
        let find = move |rows: &ShardRows| {
            let (revision, held) = holds(rows)?;
            let mut periods = Retention::new(&rules, Some(meta), rooms)?;
            let (entries, next) = scan(rows, from, now_us.saturating_sub(periods.min_period_us()), |entry| {
                let (author, time_us) = (entry.author, entry.header.time_us);
                let is_old = time_us.saturating_add(periods.of(RoomId::of_profile(author), author, time_us)) <= now_us;
                Ok(is_old && !entry.is_held(&held) && !entry.is_in_use(rows, now_us)?)
            })?;
            let pause_us = if next.is_some() { 0 } else { max_expiry_delay_us(periods.min_period_us()) };
            let erasures = entries.iter().map(|entry| entry.erasure(revision, "")).collect();
            periods
                .failed
                .map_or(Ok(ProfileExpiry { erasures, next: next.unwrap_or(0), next_us: now_us + pause_us }), Err)
        };
        self.read_applied(find).await
    }
}

/// Returns the next profile entries that satisfy `wanted`, up to `until_us`, and the index at which to continue.
fn scan(
    rows: &ShardRows,
    mut next: u64,
    until_us: i64,
    mut wanted: impl FnMut(&ProfileEntry) -> Result<bool, StoreError>,
) -> Result<(Vec<ProfileEntry>, Option<u64>), StoreError> {
    let mut found = Vec::new();
    for _ in 0..PAGES_PER_STEP {
        let page = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
        if page.first().is_none_or(|first| first.header.time_us > until_us) {
            return Ok((found, None));
        }
        next += page.len() as u64;
        for entry in page.iter().filter_map(|entry| ProfileEntry::of(&entry.header, &entry.body)) {
            if found.len() == ENTRIES_PER_STEP {
                return Ok((found, Some(entry.header.index)));
            }
            if wanted(&entry)? {
                found.push(entry);
            }
        }
    }
    Ok((found, Some(next)))
}
