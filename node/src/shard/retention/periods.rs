//! Computes retention periods. A message follows its room's rule, or else the longest rule of its writer's groups, or
//! else the default. It is never kept for less than its minimum retention. A branch without a rule uses its origin's
//! rule.
//!
//! Directories remove departing users from their groups, so such a user's messages follow the longest of the group
//! rules and the default.

use std::collections::HashMap;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::audit::{RetentionTarget, with_owners};
use hansard_domain::meta::identity::{Attribute, groups_of};
use hansard_domain::{GroupId, PersonId, RoomId};
use hansard_storage::{ShardRows, StoreError};

use super::min_retention::MinRetentionRules;

/// Returns how late expiry may run: a thirtieth of the retention period, and a day at most. Expiry is batched, so that
/// a room is not notified of each message.
pub(super) fn max_expiry_delay_us(period_us: i64) -> i64 {
    const DAY_US: i64 = 24 * 3_600 * 1_000_000;
    (period_us / 30).min(DAY_US)
}

/// Returns when a message whose period ends at `due_us` expires at the latest. All rooms use the same times, because
/// rooms share the files that an expiry rewrites.
pub(super) fn batch_time_us(due_us: i64, period_us: i64) -> i64 {
    let delay_us = max_expiry_delay_us(period_us).max(1);
    due_us.checked_add(delay_us).map_or(i64::MAX, |late_us| late_us - late_us.rem_euclid(delay_us))
}

/// The retention rules, with a cache of each writer's period. All times are microseconds.
pub(super) struct Retention {
    rooms: HashMap<RoomId, i64>,
    groups: HashMap<GroupId, i64>,
    default_us: i64,
    /// Each writer's retention period, cached from their groups.
    writers: HashMap<PersonId, i64>,
    minimum: MinRetentionRules,
    meta: Option<ShardRows>,
    /// Set if a lookup failed. The periods returned must then not be used to erase anything.
    pub(super) failed: Option<StoreError>,
}

impl Retention {
    pub(super) fn new(
        rules: &[(RetentionTarget, u64)],
        meta: Option<ShardRows>,
        rows: ShardRows,
    ) -> Result<Retention, StoreError> {
        let (rooms, groups, writers) = (HashMap::new(), HashMap::new(), HashMap::new());
        let minimum = MinRetentionRules::new(meta.clone(), rows)?;
        let mut retention = Retention { rooms, groups, default_us: i64::MAX, writers, minimum, meta, failed: None };
        for (of, seconds) in rules {
            let us = match i64::try_from(*seconds) {
                Ok(0) | Err(_) => i64::MAX,
                Ok(seconds) => seconds.saturating_mul(1_000_000),
            };
            match of {
                RetentionTarget::Everything => retention.default_us = us,
                RetentionTarget::Room(room) => drop(retention.rooms.insert(*room, us)),
                RetentionTarget::Group(group) => drop(retention.groups.insert(*group, us)),
            }
        }
        Ok(retention)
    }

    /// The shortest retention period that can apply in a room.
    pub(super) fn shortest_us(&mut self, room: RoomId) -> i64 {
        self.by_room(room).unwrap_or_else(|| self.groups.values().copied().fold(self.default_us, i64::min))
    }

    fn by_room(&mut self, room: RoomId) -> Option<i64> {
        let own = self.rooms.get(&room).copied();
        if own.is_some() || self.rooms.is_empty() {
            return own;
        }
        match self.minimum.origin(room) {
            Ok(origin) => self.rooms.get(&origin?).copied(),
            Err(error) => {
                self.failed = Some(error);
                Some(i64::MAX)
            }
        }
    }

    /// The shortest retention period of any rule.
    pub(super) fn min_period_us(&self) -> i64 {
        self.rooms.values().chain(self.groups.values()).copied().fold(self.default_us, i64::min)
    }

    /// The longest time for which any message is kept.
    pub(super) fn longest_us(&self) -> i64 {
        self.rooms
            .values()
            .chain(self.groups.values())
            .copied()
            .fold(self.default_us, i64::max)
            .max(self.minimum.longest_us())
    }

    /// Returns the retention period of a message that `person` wrote in `room` at `time_us`. The period is unlimited if
    /// the user's groups cannot be read.
    pub(super) fn of(&mut self, room: RoomId, person: PersonId, time_us: i64) -> i64 {
        let min_period_us = self.minimum.of(room, person, time_us).unwrap_or_else(|error| {
            self.failed = Some(error);
            i64::MAX
        });
        self.by_rule(room, person).max(min_period_us)
    }

    fn by_rule(&mut self, room: RoomId, person: PersonId) -> i64 {
        if let Some(room_us) = self.by_room(room) {
            return room_us;
        }
        let Some(meta) = self.meta.as_ref().filter(|_| !self.groups.is_empty()) else { return self.default_us };
        if let Some(writers) = self.writers.get(&person) {
            return *writers;
        }
        let found = self.by_owners(meta, person).unwrap_or_else(|error| {
            self.failed = Some(error);
            i64::MAX
        });
        self.writers.insert(person, found);
        found
    }

    /// A bot's messages are kept for at least as long as those of its owners.
    fn by_owners(&self, meta: &ShardRows, person: PersonId) -> Result<i64, StoreError> {
        with_owners(meta, person)?
            .into_iter()
            .try_fold(0, |longest_us, id| Ok(self.by_groups(meta, id)?.max(longest_us)))
    }

    fn by_groups(&self, meta: &ShardRows, person: PersonId) -> Result<i64, StoreError> {
        let groups = groups_of(meta, person, None, MAX_PAGE)?.items;
        if groups.is_empty()
            && hansard_domain::meta::person(meta, person)?
                .is_some_and(|view| view.account.attributes.has(Attribute::Inactive))
        {
            return Ok(self.groups.values().copied().fold(self.default_us, i64::max));
        }
        let periods = groups.into_iter().filter_map(|id| self.groups.get(&GroupId::from_bytes(id)));
        Ok(periods.copied().max().unwrap_or(self.default_us))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_that_are_due_on_the_same_day_expire_together() {
        const DAY_US: i64 = 86_400_000_000;
        let times = [DAY_US, 2 * DAY_US - 1, 2 * DAY_US, i64::MAX].map(|due_us| batch_time_us(due_us, 90 * DAY_US));
        assert_eq!(times, [2 * DAY_US, 2 * DAY_US, 3 * DAY_US, i64::MAX]);
    }
}
