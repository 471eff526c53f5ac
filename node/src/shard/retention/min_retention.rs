//! Minimum retention. A message's minimum is the longest of its room's rule, the rules of its writer's groups, and the
//! rules of groups that the writer was in at the time of writing. In a branch the origin's rule also counts, and for a
//! bot its owners' rules.

use std::collections::HashMap;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::audit::{
    LeftGroup, MinRetention, RetentionTarget, early_erasure_cutoff_us, left_group, min_retention_rules, with_owners,
};
use hansard_domain::meta::identity::groups_of;
use hansard_domain::read::branches;
use hansard_domain::read::retention::MinRetentionState;
use hansard_domain::{GroupId, PersonId, RoomId};
use hansard_storage::{ShardRows, StoreError};

use super::ErasureTarget;
use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;

/// The minimum retention rules, with a cache of the rules that apply to each writer.
pub(super) struct MinRetentionRules {
    rooms: HashMap<RoomId, MinRetention>,
    groups: HashMap<GroupId, MinRetention>,
    writers: HashMap<PersonId, Writer>,
    meta: Option<ShardRows>,
    /// The rows of the shard that holds the rooms.
    rows: ShardRows,
    /// The most recently queried room, and its origin if it is a branch.
    last_room: Option<(RoomId, Option<RoomId>)>,
}

#[derive(Clone, Default)]
struct Writer {
    groups: Vec<MinRetention>,
    left: Vec<LeftGroup>,
}

impl MinRetentionRules {
    pub(super) fn new(meta: Option<ShardRows>, rows: ShardRows) -> Result<Self, StoreError> {
        let (rooms, groups, writers) = (HashMap::new(), HashMap::new(), HashMap::new());
        let mut all = Self { rooms, groups, writers, meta, rows, last_room: None };
        for (of, minimum) in all.meta.as_ref().map_or(Ok(Vec::new()), min_retention_rules)? {
            match of {
                RetentionTarget::Room(room) => drop(all.rooms.insert(room, minimum)),
                RetentionTarget::Group(group) => drop(all.groups.insert(group, minimum)),
                RetentionTarget::Everything => {}
            }
        }
        Ok(all)
    }

    pub(super) fn origin(&mut self, room: RoomId) -> Result<Option<RoomId>, StoreError> {
        if let Some((_, origin)) = self.last_room.filter(|(last, _)| *last == room) {
            return Ok(origin);
        }
        let origin = branches::origin(&self.rows, room)?.map(|origin| origin.room);
        self.last_room = Some((room, origin));
        Ok(origin)
    }

    /// Returns the rules that apply to a message that `person` wrote in `room` at `time_us`.
    fn rules(&mut self, room: RoomId, person: PersonId, time_us: i64) -> Result<Vec<MinRetention>, StoreError> {
        let mut found: Vec<MinRetention> = self.rooms.get(&room).copied().into_iter().collect();
        if !self.rooms.is_empty()
            && let Some(origin) = self.origin(room)?
        {
            found.extend(self.rooms.get(&origin));
        }
        let Some(meta) = &self.meta else { return Ok(found) };
        let writer = match self.writers.get(&person) {
            Some(writers) => writers,
            None => {
                let mut writer = Writer::default();
                for id in with_owners(meta, person)? {
                    writer.left.extend(left_group(meta, id)?);
                    if !self.groups.is_empty() {
                        let groups = groups_of(meta, id, None, MAX_PAGE)?.items;
                        let rules = groups.into_iter().filter_map(|id| self.groups.get(&GroupId::from_bytes(id)));
                        writer.groups.extend(rules);
                    }
                }
                &*self.writers.entry(person).or_insert(writer)
            }
        };
        found.extend(&writer.groups);
        found.extend(writer.left.iter().filter(|left| time_us < left.until_us).map(|left| left.minimum));
        Ok(found)
    }

    /// Returns the minimum retention, in microseconds, of a message that `person` wrote in `room` at `time_us`.
    pub(super) fn of(&mut self, room: RoomId, person: PersonId, time_us: i64) -> Result<i64, StoreError> {
        let rules = self.rules(room, person, time_us)?;
        Ok(rules.into_iter().map(micros).max().unwrap_or(0))
    }

    /// Decides whether a message that `person` wrote in `room` at `time_us` may be erased at `now_us`.
    pub(super) fn check(
        &mut self,
        room: RoomId,
        (person, time_us): (PersonId, i64),
        now_us: i64,
    ) -> Result<MinRetentionState, StoreError> {
        Ok(strictest(self.rules(room, person, time_us)?, time_us, now_us))
    }

    fn all_rules(&self) -> impl Iterator<Item = MinRetention> {
        self.rooms.values().chain(self.groups.values()).copied()
    }

    /// The longest minimum of any room or group, in microseconds.
    pub(super) fn longest_us(&self) -> i64 {
        self.all_rules().map(micros).max().unwrap_or(0)
    }
}

/// Decides whether `rules` allow a message written at `time_us` to be erased at `now_us`.
fn strictest(rules: impl IntoIterator<Item = MinRetention>, time_us: i64, now_us: i64) -> MinRetentionState {
    let unexpired = rules.into_iter().filter(|minimum| time_us.saturating_add(micros(*minimum)) > now_us);
    unexpired
        .map(|minimum| if minimum.strict { MinRetentionState::Locked } else { MinRetentionState::NeedsApproval })
        .max()
        .unwrap_or(MinRetentionState::Ended)
}

/// Checks minimum retention for one erasure.
pub(super) struct MinRetentionCheck {
    times: MinRetentionRules,
    room: RoomId,
    /// Two people have approved the early erasure of messages written before this time, in microseconds UTC.
    approved_before_us: i64,
    now_us: i64,
    /// Set if the rules could not be read. The check's results must then not be used to erase anything.
    pub(super) failed: Option<StoreError>,
}

impl MinRetentionCheck {
    /// Whether no room or group has a minimum retention.
    pub(super) fn has_no_rules(&self) -> bool {
        self.times.rooms.is_empty() && self.times.groups.is_empty()
    }

    /// Like `check`, for an entry that may hold an emoji. Every rule's period then runs from the emoji's last possible
    /// use.
    pub(super) fn check_with_emoji(
        &mut self,
        person: PersonId,
        time_us: i64,
        last_use_us: Option<i64>,
    ) -> MinRetentionState {
        let by_use = last_use_us.map(|last_us| strictest(self.times.all_rules(), last_us, self.now_us));
        let by_use =
            by_use.filter(|minimum| *minimum == MinRetentionState::Locked || time_us >= self.approved_before_us);
        self.check(person, time_us).max(by_use.unwrap_or(MinRetentionState::Ended))
    }

    pub(super) fn check(&mut self, person: PersonId, time_us: i64) -> MinRetentionState {
        match self.times.check(self.room, (person, time_us), self.now_us) {
            Ok(MinRetentionState::NeedsApproval) if time_us < self.approved_before_us => MinRetentionState::Ended,
            Ok(minimum) => minimum,
            Err(error) => {
                self.failed = Some(error);
                MinRetentionState::Locked
            }
        }
    }
}

impl ShardHandle {
    /// Builds the minimum retention check for an erasure in a room, allowing for an early erasure that two people have
    /// approved.
    pub(super) fn min_retention_check(
        &self,
        room: RoomId,
        wanted: &ErasureTarget,
    ) -> Result<MinRetentionCheck, ProposeError> {
        let meta = self.people().meta().map_err(unreadable)?;
        let (person, what) = match wanted {
            ErasureTarget::Messages(seqs) => (None, seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(",")),
            ErasureTarget::Of(person, _) => (Some(*person), String::new()),
        };
        let approved_before = meta.as_ref().map_or(Ok(0), |meta| early_erasure_cutoff_us(meta, room, person, &what));
        Ok(MinRetentionCheck {
            times: MinRetentionRules::new(meta, self.rows()).map_err(unreadable)?,
            room,
            approved_before_us: approved_before.map_err(unreadable)?,
            // While the time is uncertain, no retention period counts as expired.
            now_us: self.min_now_us().unwrap_or(i64::MIN),
            failed: None,
        })
    }
}

fn micros(minimum: MinRetention) -> i64 {
    i64::try_from(minimum.seconds).unwrap_or(i64::MAX).saturating_mul(1_000_000)
}
