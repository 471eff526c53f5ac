//! Checks or restores the attachments to which the messages of a restored state refer.

use anyhow::{Context, Result};
use aws_lc_rs::digest;
use data_encoding::HEXLOWER;
use futures_util::TryStreamExt;
use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::{Content, File, FileId, RoomId, Selector, ShardId, read};
use hansard_files::{Files, FilesError, ObjectsError, Stores, Ticket};
use hansard_node::rebuild::Rebuild;
use hansard_storage::ShardRows;
use tokio::task::block_in_place;

use super::attachments::existing_copy;
use super::catalog::{Catalog, RestorePoint};

/// The most files that are named as missing or damaged.
const MAX_NAMED: u64 = 20;

#[derive(Clone, Copy, Debug, Default)]
pub struct FileCounts {
    pub intact: u64,
    /// The files that the backup should have, but that are missing or damaged.
    pub lost: u64,
    /// The files of shards that were backed up without attachments.
    pub excluded: u64,
}

/// Verifies the attachments of `shards`. With `target`, also copies the intact ones to it.
pub(super) async fn process(
    rebuild: &Rebuild,
    (catalog, point): (&Catalog, &RestorePoint),
    shards: &[ShardId],
    target: Option<&Stores>,
) -> Result<FileCounts> {
    let mut counts = FileCounts::default();
    for (shard, source) in catalog.sources(point, shards).await? {
        let confined = &point.manifest.position(shard)?.confined;
        let mut files = ShardFiles {
            copy: existing_copy(&source.repository.store).await?,
            target: target
                .map(|stores| stores.of(confined))
                .transpose()
                .context("cannot restore the attachments; add --site-files")?,
            is_included: source.copies(shard).any(|copy| copy.files.is_some()),
            counts: &mut counts,
        };
        let rows = rebuild.rebuilt_rows(shard)?;
        files.posted(&rows, shard).await?;
        for file in block_in_place(|| unposted(&rows))? {
            files.unposted(file).await?;
        }
    }
    Ok(counts)
}

struct ShardFiles<'a> {
    copy: Option<Files>,
    target: Option<&'a Files>,
    is_included: bool,
    counts: &'a mut FileCounts,
}

impl ShardFiles<'_> {
    async fn posted(&mut self, rows: &ShardRows, shard: ShardId) -> Result<()> {
        // A restore must be quick. A drill reads every entry, so that it does not depend on the same index as the backup.
        let (mut next, selectors) = (0, self.target.map(|_| Selector::Attachments));
        loop {
            let page = block_in_place(|| read::selected(rows, shard, selectors.as_slice(), next, MAX_PAGE_BYTES))?;
            let Some(last) = page.last() else { return Ok(()) };
            next = last.header.index + 1;
            for entry in page.iter().filter(|entry| entry.header.kind.is_message()) {
                let files = attached(&entry.content().unwrap_or_default());
                if let (Some(room), Some(seq)) = (entry.header.room, entry.header.seq)
                    && !files.is_empty()
                {
                    self.message(room, seq, &files).await?;
                }
            }
        }
    }

    async fn message(&mut self, room: RoomId, seq: u64, files: &[File]) -> Result<()> {
        if let Some(target) = self.target {
            // The restore may erase this message again. The files worker then needs to find its files.
            let ids: Vec<_> = files.iter().map(|file| *file.id.as_bytes()).collect();
            target.index(room.as_bytes(), seq, &ids).await?;
        }
        for file in files {
            let is_intact = match &self.copy {
                Some(copy) => is_intact(copy, file).await?,
                None => false,
            };
            self.settle(file.id, is_intact, &format!("message {seq} in room {room}")).await?;
        }
        Ok(())
    }

    async fn unposted(&mut self, file: FileId) -> Result<()> {
        let is_present = match &self.copy {
            Some(copy) => copy.contains(file.as_bytes()).await?,
            None => false,
        };
        self.settle(file, is_present, "a held or scheduled message").await
    }

    async fn settle(&mut self, file: FileId, is_intact: bool, message: &str) -> Result<()> {
        if is_intact {
            if let Some((copy, target)) = self.copy.as_ref().zip(self.target) {
                copy.copy_to(target, file.as_bytes()).await?;
            }
            self.counts.intact += 1;
        } else if self.is_included {
            self.counts.lost += 1;
            if self.counts.lost <= MAX_NAMED {
                eprintln!(
                    "warning: attachments/files/{} of {message} is missing or damaged",
                    HEXLOWER.encode(file.as_bytes())
                );
            }
        } else {
            self.counts.excluded += 1;
        }
        Ok(())
    }
}

/// Decrypts a file, and compares it with the hash in its message.
async fn is_intact(store: &Files, file: &File) -> Result<bool> {
    let ticket = Ticket { id: *file.id.as_bytes(), key: file.key.0 };
    let hash = async {
        let pieces = store.reader(&ticket, &store.info(&ticket).await?).read(0..file.bytes);
        let mut hash = digest::Context::new(&digest::SHA256);
        pieces.map_ok(|piece| hash.update(&piece)).try_collect::<()>().await?;
        Ok(hash.finish())
    };
    match hash.await {
        Err(FilesError::Store(error)) if !matches!(error, ObjectsError::Missing(_)) => Err(error.into()),
        hash => Ok(hash.is_ok_and(|hash| hash.as_ref() == file.sha256)),
    }
}

fn attached(content: &[u8]) -> Vec<File> {
    Content::decode(content).unwrap_or_default().attached()
}

/// Returns the files of the messages that are held for review or scheduled.
fn unposted(rows: &ShardRows) -> Result<Vec<FileId>> {
    let (mut files, mut held, mut scheduled) = (Vec::new(), Some((false, 0)), Some(0));
    while let Some(after) = held {
        let (items, next) = read::unsent_texts(rows, after, MAX_PAGE, |_| true)?;
        files.extend(items.iter().flat_map(|(_, item)| attached(&item.held)).map(|file| file.id));
        held = next;
    }
    while let Some(after) = scheduled {
        let (found, next) = read::scheduled::unsent_files(rows, after, MAX_PAGE)?;
        files.extend(found);
        scheduled = next;
    }
    Ok(files)
}
