//! Decides what an export does about shards that are confined to other sites. The nodes refuse it their content, and it
//! must never omit them silently.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::limits::SLOTS;
use hansard_domain::{RoomId, ShardId};
use hansard_export::shard_file_path;
use hansard_record::ShardInfo;

/// What the user asked an export to contain.
pub(super) struct ExportScope {
    /// The selected rooms, or none for all rooms.
    pub(super) rooms: BTreeSet<RoomId>,
    /// Whether the export is of one user, whose messages held for review may be in any shard.
    pub(super) is_personal: bool,
    /// Whether the user accepts that shards are omitted.
    pub(super) skips_confined: bool,
}

impl ExportScope {
    /// Whether shards other than those of the selected rooms may contain something to export.
    fn spans_all_shards(&self) -> bool {
        self.rooms.is_empty() || self.is_personal
    }

    /// Whether the export may continue without a shard that it cannot read.
    pub(super) fn may_skip(&self) -> bool {
        self.skips_confined || !self.spans_all_shards()
    }

    /// Returns the shards whose omission makes the export incomplete. `shards` are all room shards, by ordinal.
    ///
    /// # Errors
    /// Fails if the user has not accepted that, or has named a room in such a shard. Also fails if an earlier run has
    /// exported such a shard into `folder`.
    pub(super) fn skipped(&self, shards: &[ShardInfo], folder: &Path) -> Result<BTreeSet<ShardId>> {
        let advice = "Run the export there, with a worker certificate that names the site";
        // Only added shards can be confined, and the k-th of them owns the k-th slot after the initial slots.
        let added = shards.iter().filter(|shard| shard.is_added).zip(SLOTS..);
        let withheld: Vec<(&ShardInfo, usize)> = added.filter(|(shard, _)| shard.is_withheld).collect();
        for (shard, slot) in &withheld {
            if let Some(room) = self.rooms.iter().find(|room| usize::from(room.slot()) == *slot) {
                return Err(Failure::refused(format!("room {room} is in {}. {advice}", describe(shard))).into());
            }
            if shard_file_path(folder, shard.id).metadata().is_ok_and(|file| file.len() > 0) {
                let what = format!("{} already has entries of {}", folder.display(), describe(shard));
                return Err(Failure::refused(format!("{what}. {advice}, or choose another folder")).into());
            }
        }
        if !withheld.is_empty() && !self.may_skip() {
            let listed: Vec<String> = withheld.iter().map(|(shard, _)| describe(shard)).collect();
            let what = format!("this worker may not read {}", listed.join("; "));
            return Err(
                Failure::refused(format!("{what}. {advice}, or add --skip-confined for a partial export")).into()
            );
        }
        Ok(withheld.iter().filter(|_| self.spans_all_shards()).map(|(shard, _)| shard.id).collect())
    }
}

pub(super) fn describe(shard: &ShardInfo) -> String {
    format!("shard {}, which is confined to {}", shard.ordinal, shard.confined.join(" and "))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFINED: ShardId = ShardId::from_bytes([3; 16]);

    /// An initial shard, an added shard, and an added shard that is confined to another site.
    fn shards() -> Vec<ShardInfo> {
        let shard = |ordinal: u8| ShardInfo {
            id: ShardId::from_bytes([ordinal + 1; 16]),
            ordinal: ordinal.into(),
            is_added: ordinal > 0,
            confined: if ordinal == 2 { vec!["paris".to_owned()] } else { Vec::new() },
            is_withheld: ordinal == 2,
        };
        (0..3).map(shard).collect()
    }

    // Promise exports-are-complete.
    #[test]
    fn confined_shard_is_never_omitted_silently() {
        let folder = tempfile::tempdir().unwrap();
        let skipped = |slots: &[u16], is_personal, skips_confined| {
            let rooms = slots.iter().map(|slot| RoomId::from_bytes([5; 16]).in_slot(*slot)).collect();
            let skipped = ExportScope { rooms, is_personal, skips_confined }.skipped(&shards(), folder.path());
            skipped.map(Vec::from_iter).map_err(|error| error.to_string())
        };
        for refused in [skipped(&[], false, false), skipped(&[], true, false), skipped(&[7], true, false)] {
            let why = refused.unwrap_err();
            assert!(why.contains("shard 2, which is confined to paris") && why.contains("--skip-confined"), "{why}");
        }
        assert_eq!(skipped(&[], false, true), Ok(vec![CONFINED]));
        assert_eq!(skipped(&[7, 4_096], false, false), Ok(vec![]), "the selected rooms are all in other shards");
        assert!(skipped(&[7, 4_097], false, true).unwrap_err().contains("is in shard 2"));
        std::fs::write(shard_file_path(folder.path(), CONFINED), "{}\n").unwrap();
        assert!(skipped(&[], false, true).unwrap_err().contains("already has entries of shard 2"));
    }
}
