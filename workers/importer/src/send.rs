//! Creates a room, uploads its files and sends its items, one request after the other.

mod repair;

use std::cell::RefCell;
use std::collections::HashSet;
use std::io::Cursor;

use anyhow::{Context, Result};
use hansard_client::v1::{ImportItem, ImportItemKind, ImportItemsRequest, ImportItemsResponse, ImportRoomRequest};
use hansard_client::{Client, ClientError};
use hansard_command::text::printable;
use hansard_domain::Refusal;
use hansard_import::{File, Files};
use tokio::sync::Semaphore;

pub(super) use self::repair::Baseline;
use super::batches::{Batch, RoomQueue};
use super::history::{self, History};
use super::mapping::account_name;
use super::members::MAX_MEMBERS;
use super::report::{BlockedRoom, Refused, Report};
use super::retry::{is_among, retry};
use super::survey;
use super::uploads::UploadJournal;

/// The most users that the advice for one room names.
const MAX_NAMED_USERS: usize = 20;
/// The MiB of files that are in memory at once. A larger file is uploaded by itself.
const FILE_MEMORY_MIB: u32 = 128;
/// The refusals that concern only one conversation. Any other refusal of a whole request stops the import.
const OF_ONE_ROOM: [Refusal; 9] = [
    Refusal::RoomExists,
    Refusal::ClosedForGood,
    Refusal::RoomArchived,
    Refusal::RoomInUse,
    Refusal::KeptApart,
    Refusal::ContactNeeded,
    Refusal::ContentRefused,
    Refusal::RoomConfined,
    Refusal::TooManyMembers,
];

/// What the rooms of one run share.
pub(super) struct Importer<'a> {
    client: &'a Client,
    number: u64,
    home: String,
    files: Files,
    file_memory: Semaphore,
    uploads: UploadJournal,
    baseline: Baseline<'a>,
    report: &'a RefCell<Report>,
}

impl<'a> Importer<'a> {
    pub(super) fn new(
        client: &'a Client,
        home: String,
        files: Files,
        uploads: UploadJournal,
        baseline: Baseline<'a>,
        report: &'a RefCell<Report>,
    ) -> Self {
        let (number, file_memory) = (report.borrow().import, Semaphore::new(FILE_MEMORY_MIB as usize));
        Self { client, number, home, files, file_memory, uploads, baseline, report }
    }

    pub(super) async fn import_room(&self, mut queue: RoomQueue) -> Result<()> {
        let mut room = RoomWriter::new(self, &queue.name, queue.request.conversation.clone());
        let context = || format!("cannot import the conversation \"{}\"", printable(&queue.name));
        (queue.request.import_number, queue.request.home) = (self.number, self.home.clone());
        room.compare(&mut queue.request, queue.lists_members, queue.pair.as_ref()).await.with_context(context)?;
        room.create(queue.request).await.with_context(context)?;
        while let Some(batch) = queue.batches.recv().await {
            let Some(batch) = batch else {
                room.remove_outdated().await.with_context(context)?;
                self.report.borrow_mut().rooms += u64::from(room.refusal.is_none());
                break;
            };
            room.write(batch).await.with_context(context)?;
        }
        Ok(())
    }
}

struct RoomWriter<'a> {
    importer: &'a Importer<'a>,
    name: &'a str,
    conversation: String,
    id: String,
    /// Why the cluster accepts nothing more for this room. The remaining items are only counted.
    refusal: Option<String>,
    /// The room's members who could not read the conversation when it was exported.
    extra_members: Vec<String>,
    /// What earlier imports have added to the room.
    history: History,
    /// What they have added to the direct messages of the users' earlier accounts.
    former_rooms: Vec<History>,
    /// Whether all messages in those rooms belong to this conversation.
    is_only_conversation: bool,
    /// The export's ids of the messages that stay in the former rooms, because this room lacks them or their files.
    refused_messages: HashSet<String>,
}

impl<'a> RoomWriter<'a> {
    fn new(importer: &'a Importer<'a>, name: &'a str, conversation: String) -> Self {
        Self {
            importer,
            name,
            conversation,
            id: String::new(),
            refusal: None,
            extra_members: Vec::new(),
            history: History::default(),
            former_rooms: Vec::new(),
            is_only_conversation: true,
            refused_messages: HashSet::new(),
        }
    }

    fn count_refused(&self, kind: &'static str, reason: &str) {
        let (room, conversation, reason) = (self.name.to_owned(), self.conversation.clone(), reason.to_owned());
        let mut report = self.importer.report.borrow_mut();
        *report.refused.entry(Refused { room, conversation, kind, reason }).or_default() += 1;
        if let Some(outcomes) = report.outcomes_of(kind) {
            outcomes.refused += 1;
        }
    }

    /// Returns `None`, and stops writing to the room, if the cluster has refused the room as a whole.
    fn unless_refused<T>(&mut self, outcome: Result<T, ClientError>) -> Result<Option<T>> {
        match outcome {
            Err(error) if is_among(&error, &OF_ONE_ROOM) => {
                let reason = error.reason().unwrap_or_default();
                self.count_refused("rooms", reason);
                self.refusal = Some(reason.to_owned());
                if let ClientError::Refused(detail) = &error
                    && reason == Refusal::RoomExists.reason()
                {
                    let note = detail.metadata.get("note").unwrap_or(&detail.message);
                    self.block(format!("{note}, with `hansard room make-private` as one of its owners"));
                }
                Ok(None)
            }
            outcome => Ok(Some(outcome?)),
        }
    }

    /// Keeps the import open, so that the same approval covers the room once its access is corrected.
    fn block(&self, advice: String) {
        let blocked = BlockedRoom { room: self.name.to_owned(), conversation: self.conversation.clone(), advice };
        self.importer.report.borrow_mut().blocked_rooms.push(blocked);
    }

    async fn create(&mut self, mut request: ImportRoomRequest) -> Result<()> {
        let importer = self.importer;
        let mut members = std::mem::take(&mut request.members).into_iter();
        loop {
            request.members = members.by_ref().take(MAX_MEMBERS).collect();
            let outcome = retry(async || importer.client.import_room(&request).await).await;
            let Some(response) = self.unless_refused(outcome)? else { return Ok(()) };
            response.refused.iter().for_each(|refused| self.count_refused("members", &refused.reason));
            self.id = response.room;
            if members.as_slice().is_empty() {
                return Ok(());
            }
        }
    }

    /// Stops writing to the room if its extra members would read anything new in these items.
    async fn protect_from_extra_members(&mut self, items: &[ImportItem]) -> Result<()> {
        if self.extra_members.is_empty() {
            return Ok(());
        }
        let dry_run = self.call(&self.request(items.to_vec(), true)).await?.unwrap_or_default();
        if dry_run.added.is_empty() && dry_run.edited.is_empty() {
            return Ok(());
        }
        let reason = Refusal::AlreadyMember.reason();
        self.count_refused("rooms", reason);
        self.refusal = Some(reason.to_owned());
        let people = &self.importer.baseline.earlier.people;
        let named = self.extra_members.iter().take(MAX_NAMED_USERS);
        let names: Vec<&str> = named.map(|id| people.get(id).map_or(id.as_str(), account_name)).collect();
        let more = if self.extra_members.len() > names.len() { " and others" } else { "" };
        self.block(format!(
            "the room has members whom the export does not list: {}{more}; an owner must remove them with \
             `hansard room remove {} USER`",
            names.join(", "),
            self.id
        ));
        Ok(())
    }

    /// Sends a batch. A message's files are uploaded just before the message is sent, because a user can have only a
    /// few unattached uploads.
    async fn write(&mut self, batch: Batch) -> Result<()> {
        let Batch { mut items, files, .. } = self.reconcile(batch);
        self.protect_from_extra_members(&items).await?;
        let with_files: Vec<ImportItem> = files.iter().map(|(position, _)| items[*position].clone()).collect();
        let dry_run = self.call(&self.request(with_files, true)).await?.unwrap_or_default();
        let mut sent = 0;
        for ((position, files), index) in files.into_iter().zip(0_u32..) {
            let refused = dry_run.refused.iter().find(|refused| refused.index == index).map(|it| &it.reason);
            if let Some(reason) = self.refusal.as_ref().or(refused) {
                files.iter().for_each(|_| self.count_refused("files", reason));
            } else if dry_run.added.contains(&index) {
                let mut part: Vec<ImportItem> = items.drain(..=position - sent).collect();
                for file in files {
                    part[position - sent].files.extend(self.upload(file).await?);
                }
                self.send(part).await?;
                sent = position + 1;
            } else {
                let missing = self.history.missing_files(&items[position - sent], &files);
                self.importer.report.borrow_mut().files.already_present += (files.len() - missing.len()) as u64;
                if !missing.is_empty() {
                    self.add_files(history::files_item(&items[position - sent], &missing), missing).await?;
                }
            }
        }
        self.send(items).await
    }

    /// Adds the files that an imported message lacks.
    async fn add_files(&mut self, mut item: ImportItem, files: Vec<File>) -> Result<()> {
        if !self.importer.baseline.earlier.can_repair {
            files.iter().for_each(|_| self.count_refused("files", Refusal::LevelTooLow.reason()));
            return Ok(());
        }
        self.protect_from_extra_members(std::slice::from_ref(&item)).await?;
        let dry_run = self.call(&self.request(vec![item.clone()], true)).await?.unwrap_or_default();
        let refusal = self.refusal.as_ref().or(dry_run.refused.first().map(|refused| &refused.reason));
        for file in files {
            match refusal {
                None if !dry_run.added.is_empty() => item.files.extend(self.upload(file).await?),
                _ => self.count("files", refusal.map_or(Outcome::Present, |reason| Outcome::Refused(reason))),
            }
        }
        if item.files.is_empty() { Ok(()) } else { self.send(vec![item]).await }
    }

    /// Uploads a file, and returns its reference. Returns `None` if the file is too large for the cluster.
    async fn upload(&self, file: File) -> Result<Option<String>> {
        let mib = file.bytes.div_ceil(1 << 20).min(FILE_MEMORY_MIB.into()) as u32;
        let _memory = self.importer.file_memory.acquire_many(mib).await?;
        let (mut files, name) = (self.importer.files.clone(), file.name.clone());
        let content = tokio::task::spawn_blocking(move || files.read_file(&file, file.bytes));
        let mut content = Cursor::new(content.await?.map_err(survey::read_error)?);
        let uploads = &self.importer.uploads;
        match self.importer.client.upload_tracked(&self.id, &name, &mut content, |begun| uploads.add(begun)).await {
            Ok(attachment) => Ok(Some(attachment.into_reference())),
            Err(error) => match error.reason() {
                Some(reason @ "FILE_TOO_LARGE") => {
                    self.count_refused("files", reason);
                    Ok(None)
                }
                Some("FILES_OFF") => Err(error).context(
                    "the cluster stores no files; configure a file store, or request an import with --max-file-bytes 0",
                ),
                _ => Err(error).context(format!("cannot upload \"{}\"", printable(&name))),
            },
        }
    }

    fn request(&self, items: Vec<ImportItem>, dry_run: bool) -> ImportItemsRequest {
        ImportItemsRequest { import_number: self.importer.number, room: self.id.clone(), items, dry_run }
    }

    /// Returns `None` if there is nothing to send, or the room is refused.
    async fn call(&mut self, request: &ImportItemsRequest) -> Result<Option<ImportItemsResponse>> {
        if request.items.is_empty() || self.refusal.is_some() {
            return Ok(None);
        }
        let client = self.importer.client;
        self.unless_refused(retry(async || client.import_items(request).await).await)
    }

    /// Sends items, and counts what happened to each.
    async fn send(&mut self, items: Vec<ImportItem>) -> Result<()> {
        let request = self.request(items, false);
        let response = self.call(&request).await?.unwrap_or_default();
        let refusal = self.refusal.clone();
        let mut outcomes = vec![refusal.as_deref().map_or(Outcome::Present, Outcome::Refused); request.items.len()];
        let added = response.added.iter().map(|index| (index, Outcome::Added));
        let edited = response.edited.iter().map(|index| (index, Outcome::Edited));
        let refused = response.refused.iter().map(|refused| (&refused.index, Outcome::Refused(&refused.reason)));
        for (index, outcome) in added.chain(edited).chain(refused) {
            *outcomes.get_mut(*index as usize).context("the response refers to an item that was not sent")? = outcome;
        }
        for ((item, outcome), index) in request.items.iter().zip(outcomes).zip(0_u32..) {
            match (item.kind(), outcome) {
                (ImportItemKind::Message | ImportItemKind::Unspecified, _) => self.count("messages", outcome),
                (ImportItemKind::Reaction, _) => self.count("reactions", outcome),
                (ImportItemKind::Pin, _) => self.count("pins", outcome),
                (ImportItemKind::Archive, _) => self.count("archiving", outcome),
                (ImportItemKind::Deletion, Outcome::Added) => self.importer.report.borrow_mut().deleted_messages += 1,
                (ImportItemKind::Moved, Outcome::Added) => self.importer.report.borrow_mut().moved_messages += 1,
                (ImportItemKind::Deletion | ImportItemKind::Moved, _) => self.count("deletions", outcome),
                (ImportItemKind::Files, _) => {}
            }
            if item.kind() == ImportItemKind::Message
                && matches!(outcome, Outcome::Refused(_))
                && !self.former_rooms.is_empty()
            {
                self.refused_messages.insert(item.source_id.clone());
            }
            if !item.files.is_empty() {
                self.importer.uploads.remove(&item.files);
                let mut barred = response.refused_files.iter().filter(|refused| refused.index == index);
                for _ in &item.files {
                    self.count("files", barred.next().map_or(outcome, |refused| Outcome::Refused(&refused.reason)));
                }
            }
        }
        Ok(())
    }

    fn count(&self, kind: &'static str, outcome: Outcome<'_>) {
        if let Outcome::Refused(reason) = outcome {
            return self.count_refused(kind, reason);
        }
        let mut report = self.importer.report.borrow_mut();
        match (report.outcomes_of(kind), outcome) {
            (Some(outcomes), Outcome::Added) => outcomes.added += 1,
            (Some(outcomes), Outcome::Edited) => outcomes.edited += 1,
            (Some(outcomes), _) => outcomes.already_present += 1,
            (None, _) => {}
        }
    }
}

/// What happened to one item.
#[derive(Clone, Copy)]
enum Outcome<'a> {
    Added,
    Edited,
    Present,
    Refused(&'a str),
}
