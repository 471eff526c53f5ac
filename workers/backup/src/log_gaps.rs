//! Gaps in a shard's log within one chain. The backup after a gap has the shard's rows again, and the shard cannot be
//! restored to any position or time in between.

use std::ops::Range;

use super::manifest::{Manifest, Shard};

#[derive(Debug)]
pub(super) struct LogGap {
    pub(super) shard: String,
    /// The last position before the gap, and the first after it with its time.
    before: Shard,
    after: Shard,
}

impl LogGap {
    /// Returns the gaps that end in `backup`.
    pub(super) fn between(previous: &Manifest, backup: &Manifest) -> Vec<Self> {
        let restarted = backup.shards.iter().filter(|(_, copy)| !copy.rows.is_empty());
        let gap = |(shard, copy): (&String, &Shard)| Self {
            shard: shard.clone(),
            before: previous.shards.get(shard).map(|copy| copy.older_position(previous.until_us)).unwrap_or_default(),
            after: copy.older_position(backup.until_us),
        };
        restarted.map(gap).collect()
    }

    pub(super) fn contains(&self, position: &Shard, moment_us: Option<i64>) -> bool {
        !self.before.reaches(position) && !self.precedes(position, moment_us)
    }

    fn precedes(&self, position: &Shard, moment_us: Option<i64>) -> bool {
        position.reaches(&self.after) && (moment_us.is_none() || self.after.until_us <= moment_us)
    }
}

/// Returns the part of `lineage` from which a shard is restored, or `None` if the target is in a gap.
pub(super) fn unbroken(
    lineage: &[Manifest],
    shard: &str,
    position: &Shard,
    moment_us: Option<i64>,
) -> Option<Range<usize>> {
    let mut start = 0;
    for at in 1..lineage.len() {
        match LogGap::between(&lineage[at - 1], &lineage[at]).iter().find(|gap| gap.shard == shard) {
            Some(gap) if gap.precedes(position, moment_us) => start = at,
            Some(gap) => return (!gap.contains(position, moment_us)).then_some(start..at),
            None => {}
        }
    }
    Some(start..lineage.len())
}
