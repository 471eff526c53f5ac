//! Finds the held texts that were released after the restore point, and then erased.
//!
//! Such an erasure names the message's seq, which the restored state does not know. Only a later state links that seq
//! to the item in the review queue.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{Action, RoomId, ShardId, read};

use super::{Contents, Erasure, Rebuild, RebuildError, WORK_DIR};

fn posted(erasures: &[Erasure]) -> impl Iterator<Item = (RoomId, &Vec<u64>, &String)> {
    erasures.iter().filter_map(|erasure| match &erasure.contents {
        Contents::Posted(room, seqs) => Some((*room, seqs, &erasure.ground)),
        Contents::Unposted(..) | Contents::Avatar(_) => None,
    })
}

impl Rebuild {
    /// Returns a directory for a second rebuild. It must be removed before this one finishes.
    pub fn scratch_dir(&self) -> PathBuf {
        self.data.join(WORK_DIR).join("scratch")
    }

    /// Returns the numbers of a shard's held texts that await review in a room that one of `erasures` concerns.
    pub fn held_in_erased_rooms(&self, shard: ShardId, erasures: &[Erasure]) -> Result<Vec<u64>, RebuildError> {
        let rooms: BTreeSet<RoomId> = posted(erasures).map(|(room, ..)| room).collect();
        let (rows, mut found, mut next) = (self.rebuilt_rows(shard)?, Vec::new(), Some(0));
        while let Some(after) = next {
            let (page, rest) = read::reviews(&rows, false, after, MAX_PAGE, |item| {
                !item.held.is_empty() && item.action.place().is_some_and(|room| rooms.contains(&room))
            })?;
            found.extend(page.into_iter().map(|(number, _)| number));
            next = rest;
        }
        Ok(found)
    }

    /// Returns an erasure for each of `items` that this state has released as a message that `erasures` covers.
    pub fn erasures_of_released(
        &self,
        shard: ShardId,
        items: &[u64],
        erasures: &[Erasure],
    ) -> Result<Vec<Erasure>, RebuildError> {
        let (rows, mut found) = (self.rebuilt_rows(shard)?, Vec::new());
        for &number in items {
            let Some(item) = read::review(&rows, number)?.filter(|item| item.seq > 0) else { continue };
            // Erasing a message erases its edits too.
            let message = if let Action::EditMessage { target, .. } = item.action { target } else { item.seq };
            let erasure = posted(erasures).find(|(room, seqs, _)| {
                item.action.place() == Some(*room) && (seqs.contains(&item.seq) || seqs.contains(&message))
            });
            if let (Some((.., ground)), Some(leaf)) = (erasure, read::leaf(&rows, shard, number)?) {
                let contents = Contents::Unposted(shard, BTreeMap::from([(number, leaf.hash())]));
                found.push(Erasure { contents, ground: ground.clone() });
            }
        }
        Ok(found)
    }
}
