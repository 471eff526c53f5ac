//! Stores a witness's hashes and checkpoints in a directory or bucket, in the layout of <https://c2sp.org/tlog-tiles>.

use anyhow::{Context, Result};
use bytes::Bytes;
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_domain::tree::Hash;
use hansard_evidence::{History, Origin, Tile, new_tiles, push_entry};
use hansard_objects::{Credentials, Location, Objects, ObjectsError};
use hansard_record::{Entries, Record, Run};

use super::extension::Extension;

pub struct Folder(Objects);

impl Folder {
    pub fn open(location: &Location) -> Result<Self> {
        Ok(Self(Objects::open(location, Credentials::from_environment)?))
    }

    pub(super) async fn history_of(&self, origin: &Origin) -> Result<History> {
        let (prefix, mut history) = (prefix_of(origin), History::default());
        if let Some(before) = self.read(&format!("{prefix}/checkpoint")).await? {
            history.remember(&before)?;
            for key in self.read(&format!("{prefix}/keys")).await?.unwrap_or_default().lines() {
                history.trust(&key.parse()?);
            }
        }
        Ok(history)
    }

    pub(super) async fn store(&self, record: &Record, extension: &Extension<'_>) -> Result<()> {
        let prefix = prefix_of(&extension.origin);
        let (shard, tiles) = (extension.origin.shard, new_tiles(extension.old, extension.size));
        // One feed serves all tiles, because a node reads far ahead for each feed.
        let mut entries = record.entries(shard, tiles.first().map_or(0, |tile| tile.subtrees().1)..extension.size);
        for tile in tiles {
            self.put(record, &prefix, shard, tile, &mut entries).await?;
        }
        let keys: String = extension.keys.iter().map(|key| format!("{key}\n")).collect();
        self.0.replace(&format!("{prefix}/keys"), keys.into()).await?;
        // The checkpoint is written last, so that all tiles that it covers exist.
        let note = Bytes::copy_from_slice(extension.note.as_bytes());
        Ok(self.0.replace(&format!("{prefix}/checkpoint"), note).await?)
    }

    async fn put(
        &self,
        record: &Record,
        prefix: &str,
        shard: ShardId,
        tile: Tile,
        entries: &mut Entries,
    ) -> Result<()> {
        let (height, first) = tile.subtrees();
        let hashes = record.tree(shard, &[Run { height, first, count: tile.width as u32 }]).await?;
        if tile.level == 0 {
            let bundle = bundle(entries, shard, first, &hashes).await?;
            self.0.replace(&format!("{prefix}/{}", tile.entries_path()), bundle.into()).await?;
        }
        Ok(self.0.replace(&format!("{prefix}/{}", tile.path()), hashes.concat().into()).await?)
    }

    async fn read(&self, name: &str) -> Result<Option<String>> {
        match self.0.read(name).await {
            Ok(bytes) => {
                Ok(Some(String::from_utf8(bytes.into()).with_context(|| format!("{name} is not valid UTF-8"))?))
            }
            Err(ObjectsError::Missing(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

fn prefix_of(origin: &Origin) -> String {
    format!("{}/{}", origin.cluster, origin.shard)
}

/// Builds the entry bundle for these leaf hashes. Fails if the next entries do not match the hashes.
async fn bundle(entries: &mut Entries, shard: ShardId, first: u64, leaves: &[Hash]) -> Result<Vec<u8>> {
    let mut bundle = Vec::new();
    for leaf in leaves {
        let Some(entry) = entries.next_opaque().await?.filter(|entry| entry.leaf_hash() == *leaf) else {
            let message = format!("shard {shard}, entries from {first} onwards: the entries do not match their hashes");
            return Err(Failure::refused(message).into());
        };
        push_entry(&mut bundle, &entry.header, &entry.body.commitment());
    }
    Ok(bundle)
}
