//! Reads the live objects again, a slice in each pass, and repairs their copies.

use std::collections::BTreeSet;
use std::ops::Range;

use anyhow::Result;
use hansard_domain::archive::object_site;
use hansard_record::ArchivedObject;

use super::pass::Pass;

/// At the longest interval, each pass verifies one of this many slices of the objects: all of them in 90 days.
const SLICES: u64 = 360;

/// The progress of verifying one shard.
#[derive(Default)]
pub(super) struct Verification {
    /// The first slice that has not been verified.
    next_slice: Option<u64>,
    /// The live objects without an intact copy. Every pass checks them again.
    lost: BTreeSet<String>,
    /// Whether `lost` includes the objects that an earlier process has marked in the stores.
    has_read_marks: bool,
}

impl Verification {
    /// Verifies the slices up to `slice`, or all objects without one. One failure does not stop the others.
    pub(super) async fn verify(
        &mut self,
        pass: &Pass<'_>,
        objects: &[ArchivedObject],
        slice: Option<u64>,
    ) -> Result<()> {
        let counted = self.lost.len();
        if !self.has_read_marks
            && !objects.is_empty()
            && let Some(marked) = pass.stores.marked_lost(pass.shard.id).await
        {
            self.lost.extend(marked);
            self.has_read_marks = true;
        }
        let slices = slice.map_or(0..SLICES, |slice| *self.next_slice.get_or_insert(slice)..slice + 1);
        let (mut lost, mut result) = (BTreeSet::new(), Ok(()));
        for ArchivedObject { name, .. } in objects.iter().filter(|object| object.pages > 0) {
            let was_lost = self.lost.contains(name);
            let is_readable = !pass.shard.is_withheld && pass.stores.has_site(object_site(name));
            if !is_readable || !(was_lost || is_in(&slices, name)) {
                continue;
            }
            let _turn = pass.turn.lock().await;
            let checked = pass.stores.check_and_repair(name).await;
            pass.counters.repaired_copies.inc_by(checked.repaired);
            // A store that has failed may have an intact copy.
            let is_lost = !checked.has_intact_copy && (was_lost || checked.failure.is_none());
            if is_lost != was_lost {
                pass.stores.set_lost(name, is_lost).await;
            }
            if is_lost {
                tracing::error!(shard = %pass.shard.id, name, "no history store has an intact copy of an object");
                lost.insert(name.clone());
            }
            if let Some(error) = checked.failure {
                result = Err(error.into());
            }
        }
        pass.counters.lost_objects.inc_by(lost.len() as i64 - counted as i64);
        self.lost = lost;
        if result.is_ok() {
            self.next_slice = slice.map(|slice| slice + 1);
        }
        result
    }
}

/// Whether an object belongs to one of `slices`, whose numbers repeat.
fn is_in(slices: &Range<u64>, name: &str) -> bool {
    let slice = u64::from(crc32c::crc32c(name.as_bytes())) % SLICES;
    (slice + SLICES - slices.start % SLICES) % SLICES < slices.end.saturating_sub(slices.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_object_is_verified_once_per_cycle() {
        for name in ["history/a/1", "history/a/2", "history/b/3"] {
            assert_eq!((1_000..1_000 + SLICES).filter(|slice| is_in(&(*slice..slice + 1), name)).count(), 1);
            assert!(is_in(&(77..77 + SLICES), name) && !is_in(&(77..77), name));
        }
    }
}
