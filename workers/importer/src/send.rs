//! Creates a room, uploads its files and sends its items, one request after the other.

use std::cell::RefCell;
use std::io::Cursor;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_client::v1::{ImportItem, ImportItemKind, ImportItemsRequest, ImportItemsResponse, ImportRoomRequest};
use hansard_client::{Client, ClientError};
use hansard_command::text::printable;
use hansard_domain::Refusal;
use hansard_import::{File, Files};
use tokio::sync::Semaphore;

use super::batches::{Batch, RoomQueue};
use super::report::{Refused, Report};
use super::survey;

/// The most members in one request.
const MAX_MEMBERS: usize = 500;
/// The MiB of files that are in memory at once. A larger file is uploaded by itself.
const FILE_MEMORY_MIB: u32 = 128;
/// How often, and after which pause, a request is repeated after a temporary refusal that the SDK does not retry.
const MAX_ATTEMPTS: u32 = 600;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const TEMPORARY: [Refusal; 3] = [Refusal::PolicyChanged, Refusal::RateLimited, Refusal::StaleEpoch];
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

fn is_among(error: &ClientError, refusals: &[Refusal]) -> bool {
    matches!(error, ClientError::Refused(detail) if refusals.iter().any(|refusal| refusal.reason() == detail.reason))
}

/// Repeats a call while the cluster refuses it for a temporary reason.
pub(super) async fn retry<T>(call: impl AsyncFn() -> Result<T, ClientError>) -> Result<T, ClientError> {
    for _ in 1..MAX_ATTEMPTS {
        match call().await {
            Err(error) if is_among(&error, &TEMPORARY) => tokio::time::sleep(RETRY_PAUSE).await,
            outcome => return outcome,
        }
    }
    call().await
}

/// What the rooms of one run share.
pub(super) struct Importer<'a> {
    client: &'a Client,
    number: u64,
    home: String,
    files: Files,
    file_memory: Semaphore,
    report: &'a RefCell<Report>,
}

impl<'a> Importer<'a> {
    pub(super) fn new(client: &'a Client, home: String, files: Files, report: &'a RefCell<Report>) -> Self {
        let (number, file_memory) = (report.borrow().import, Semaphore::new(FILE_MEMORY_MIB as usize));
        Self { client, number, home, files, file_memory, report }
    }

    pub(super) async fn import_room(&self, mut queue: RoomQueue) -> Result<()> {
        let conversation = queue.request.conversation.clone();
        let mut room = RoomWriter { importer: self, name: &queue.name, conversation, id: String::new(), refusal: None };
        let context = || format!("cannot import the conversation \"{}\"", printable(&queue.name));
        room.create(queue.request).await.with_context(context)?;
        while let Some(batch) = queue.batches.recv().await {
            let Some(batch) = batch else {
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
}

impl RoomWriter<'_> {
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
                Ok(None)
            }
            outcome => Ok(Some(outcome?)),
        }
    }

    async fn create(&mut self, mut request: ImportRoomRequest) -> Result<()> {
        let importer = self.importer;
        let mut members = std::mem::take(&mut request.members).into_iter();
        (request.import_number, request.home) = (importer.number, importer.home.clone());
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

    /// Sends a batch. A message's files are uploaded just before the message is sent, because a user can have only a
    /// few unattached uploads, and those of a killed run count for a day.
    async fn write(&mut self, batch: Batch) -> Result<()> {
        let Batch { mut items, files, .. } = batch;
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
                self.importer.report.borrow_mut().files.already_present += files.len() as u64;
            }
        }
        self.send(items).await
    }

    /// Uploads a file, and returns its reference. Returns `None` if the file is too large for the cluster.
    async fn upload(&self, file: File) -> Result<Option<String>> {
        let mib = file.bytes.div_ceil(1 << 20).min(FILE_MEMORY_MIB.into()) as u32;
        let _memory = self.importer.file_memory.acquire_many(mib).await?;
        let (mut files, name) = (self.importer.files.clone(), file.name.clone());
        let content = tokio::task::spawn_blocking(move || files.read_file(&file, file.bytes));
        let mut content = Cursor::new(content.await?.map_err(survey::read_error)?);
        match self.importer.client.upload_to(&self.id, &name, &mut content).await {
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
        let mut outcomes =
            vec![self.refusal.as_deref().map_or(Outcome::Present, Outcome::Refused); request.items.len()];
        let added = response.added.iter().map(|index| (index, Outcome::Added));
        let edited = response.edited.iter().map(|index| (index, Outcome::Edited));
        let refused = response.refused.iter().map(|refused| (&refused.index, Outcome::Refused(&refused.reason)));
        for (index, outcome) in added.chain(edited).chain(refused) {
            *outcomes.get_mut(*index as usize).context("the response refers to an item that was not sent")? = outcome;
        }
        for ((item, outcome), index) in request.items.iter().zip(outcomes).zip(0_u32..) {
            let kind = match item.kind() {
                ImportItemKind::Message | ImportItemKind::Unspecified => "messages",
                ImportItemKind::Reaction => "reactions",
                ImportItemKind::Pin => "pins",
                ImportItemKind::Archive => "archiving",
            };
            self.count(kind, outcome);
            if !item.files.is_empty() {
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
