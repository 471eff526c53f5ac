//! Keeps one copy of each attachment in the backup store, for all chains and parts (ADR 57).
//!
//! The copy has the layout of a file store. Files stay encrypted, and their keys are only in their messages.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_command::exit::Failure;
use hansard_domain::content::{self, Content};
use hansard_domain::{Kind, RoomId, Selector, ShardId};
use hansard_files::{Files, Stores};
use hansard_objects::{Credentials, Location, Objects};
use hansard_record::Record;
use tokio::time::timeout;

use super::catalog::Catalog;
use super::layout;
use super::manifest::{CopiedFiles, Manifest};
use super::pack::Throttle;

const FOLDER: &str = "attachments";
/// How long a scheduled backup copies one shard's files.
const TIME_LIMIT: Duration = Duration::from_secs(60);

/// The locations of the routers' file stores.
pub struct FileStores<'a> {
    /// The main store. Without it, attachments are left out.
    pub files: Option<&'a str>,
    /// The stores for the files of confined shards, each as `SITE=PLACE`.
    pub site_files: &'a [String],
}

impl FileStores<'_> {
    /// Opens the stores that a restore fills. Both flags are also node settings, which a script may pass to any restore.
    /// They are therefore ignored if there are no attachments to restore.
    pub(super) async fn create_for_restore(&self, catalog: &Catalog) -> Result<Option<Stores>> {
        if self.files.is_some() {
            for repository in &catalog.repositories {
                if existing_copy(&repository.store).await?.is_some() {
                    return self.create();
                }
            }
            eprintln!("warning: the backup has no attachments; take them from another copy of the file store");
        }
        Ok(None)
    }

    /// Opens the stores, and creates the directories that are missing.
    fn create(&self) -> Result<Option<Stores>> {
        self.files.map(|files| Stores::open(files, self.site_files)).transpose().context("bad configuration: files")
    }

    /// Opens the stores. Each must exist, because a mistyped directory would look like a store without files.
    pub(super) fn open(&self) -> Result<Option<Stores>> {
        if self.files.is_none() && !self.site_files.is_empty() {
            return Err(Failure::usage("--site-files needs --files; pass the routers' main file store too").into());
        }
        let site_places = self.site_files.iter().filter_map(|item| Some(item.split_once('=')?.1));
        for place in site_places.chain(self.files) {
            if matches!(place.parse(), Ok(Location::Directory(path)) if !path.is_dir()) {
                anyhow::bail!("bad configuration: {place} is not a directory; pass the routers' file store");
            }
        }
        self.create()
    }
}

fn open_copy(store: &Location) -> Result<Files> {
    Ok(Files::new(Objects::open(&layout::subfolder(store, FOLDER), Credentials::from_environment)?))
}

/// Opens the attachments of a backup store, if it has any.
pub(super) async fn existing_copy(store: &Location) -> Result<Option<Files>> {
    let folders = Objects::open(store, Credentials::from_environment)?.folders("").await?;
    folders.iter().any(|name| name == FOLDER).then(|| open_copy(store)).transpose()
}

pub(super) struct AttachmentCopier {
    stores: Stores,
    copy: Files,
    extent: Extent,
}

/// Which files one backup copies.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// The missing files of all messages.
    All,
    /// The files of the messages since the previous backup.
    New,
    /// As many of the new files as [`TIME_LIMIT`] allows, so that the next backup of the messages does not wait.
    Limited,
}

impl AttachmentCopier {
    pub(super) fn open(files: &FileStores<'_>, store: &Location, extent: Extent) -> Result<Option<Self>> {
        let Some(stores) = files.open()? else { return Ok(None) };
        Ok(Some(Self { stores, copy: open_copy(store)?, extent }))
    }

    /// Copies the files of a shard's audit log up to `end`. It returns no error: a failure of the file store must
    /// not prevent the backup of the messages.
    pub(super) async fn copy(
        &self,
        record: &Record,
        shard: ShardId,
        before: CopiedFiles,
        end: u64,
        throttle: &Throttle,
    ) -> CopiedFiles {
        let mut copied = if self.extent == Extent::All { CopiedFiles::default() } else { before };
        let work = async {
            // Once the first missing file is back, or its message is erased, the later ones are tried again too.
            if let Some(index) = copied.first_missing {
                let mut retried = CopiedFiles { size: index, first_missing: None };
                self.advance(record, shard, &mut retried, index + 1, throttle).await?;
                if retried.first_missing.is_none() {
                    copied = retried;
                }
            }
            self.advance(record, shard, &mut copied, end, throttle).await
        };
        // The objects that an interrupted copy has written are not copied again.
        match timeout(if self.extent == Extent::Limited { TIME_LIMIT } else { Duration::MAX }, work).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::error!(%shard, error = format!("{error:#}"), "cannot back up attachments"),
            Err(_) => tracing::warn!(%shard, "the attachments are not all copied yet; the next backup continues"),
        }
        copied
    }

    async fn advance(
        &self,
        record: &Record,
        shard: ShardId,
        copied: &mut CopiedFiles,
        end: u64,
        throttle: &Throttle,
    ) -> Result<()> {
        let selectors =
            vec![Selector::Attachments, Selector::Kind(Kind::ContentFound), Selector::Kind(Kind::Scheduled)];
        let (mut entries, mut has_listed_held) = (record.entries(shard, copied.size..end).select(selectors), false);
        while let Some(entry) = entries.next().await? {
            let header = &entry.header;
            let content = entry.content().and_then(|content| Content::decode(&content).ok()).unwrap_or_default();
            let mut files: Vec<_> = content.attached().iter().map(|file| *file.id.as_bytes()).collect();
            match (header.room, header.seq) {
                (Some(room), Some(seq)) if header.kind.is_message() && !files.is_empty() => {
                    self.copy.index(room.as_bytes(), seq, &files).await?
                }
                // The node knows which held and scheduled messages still own their files.
                _ if !has_listed_held
                    && (header.kind == Kind::ContentFound || header.kind == Kind::Scheduled && !files.is_empty()) =>
                {
                    files = record.held_files(shard).await?.iter().map(|file| *file.as_bytes()).collect();
                    has_listed_held = true;
                }
                _ => files.clear(),
            }
            for file in files {
                if let Some(bytes) = self.stores.of(&record.confinement(shard))?.copy_to(&self.copy, &file).await? {
                    throttle.acquire(bytes).await;
                } else {
                    let room = header.room.map(|room| room.to_string());
                    tracing::error!(room, seq = header.seq, "an attachment is missing from the file store");
                    copied.first_missing.get_or_insert(header.index);
                }
            }
            copied.size = header.index + 1;
        }
        copied.size = end;
        Ok(())
    }
}

/// Deletes the files of the messages whose erasure an expired backup lists. No later backup has those messages.
pub(super) async fn delete_erased(copy: &Files, expired: &Manifest) -> Result<()> {
    let mut by_room: BTreeMap<RoomId, Vec<u64>> = BTreeMap::new();
    for gone in expired.shards.values().flat_map(|shard| &shard.gone) {
        by_room.entry(gone.room.parse()?).or_default().extend(content::seqs(&gone.seqs).unwrap_or_default());
    }
    for (room, seqs) in by_room {
        copy.erase_all(room.as_bytes(), seqs).await?;
    }
    Ok(())
}
