//! Creates a room, uploads its files and sends its items, one request after the other.

use std::cell::RefCell;
use std::collections::HashSet;
use std::io::Cursor;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_client::v1::{
    ImportItem, ImportItemKind, ImportItemsRequest, ImportItemsResponse, ImportRoomRequest, ImportedMember, Person,
    Role, Visibility, Zone,
};
use hansard_client::{Client, ClientError};
use hansard_command::text::printable;
use hansard_domain::Refusal;
use hansard_import::{File, Files};
use tokio::sync::Semaphore;

use super::batches::{Batch, RoomQueue};
use super::mapping::account_name;
use super::report::{BlockedRoom, Refused, Report};
use super::survey;
use super::uploads::UploadJournal;

/// The most members in one request.
const MAX_MEMBERS: usize = 500;
/// The most users that the advice for one room names.
const MAX_NAMED_USERS: usize = 20;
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
    uploads: UploadJournal,
    /// The users who may already be members of the rooms.
    possible_members: Vec<Person>,
    report: &'a RefCell<Report>,
}

impl<'a> Importer<'a> {
    pub(super) fn new(
        client: &'a Client,
        home: String,
        files: Files,
        uploads: UploadJournal,
        possible_members: Vec<Person>,
        report: &'a RefCell<Report>,
    ) -> Self {
        let (number, file_memory) = (report.borrow().import, Semaphore::new(FILE_MEMORY_MIB as usize));
        Self { client, number, home, files, file_memory, uploads, possible_members, report }
    }

    pub(super) async fn import_room(&self, mut queue: RoomQueue) -> Result<()> {
        let conversation = queue.request.conversation.clone();
        let mut room = RoomWriter {
            importer: self,
            name: &queue.name,
            conversation,
            id: String::new(),
            refusal: None,
            extra_members: Vec::new(),
        };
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
    /// The room's members who could not read the conversation when it was exported.
    extra_members: Vec<&'a Person>,
}

impl<'a> RoomWriter<'a> {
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
        let outsiders = self.outsiders(&request);
        let mut members = std::mem::take(&mut request.members).into_iter();
        (request.import_number, request.home) = (importer.number, importer.home.clone());
        loop {
            request.members = members.by_ref().take(MAX_MEMBERS).collect();
            let outcome = retry(async || importer.client.import_room(&request).await).await;
            let Some(response) = self.unless_refused(outcome)? else { return Ok(()) };
            response.refused.iter().for_each(|refused| self.count_refused("members", &refused.reason));
            self.id = response.room;
            if members.as_slice().is_empty() {
                break;
            }
        }
        // An operator cannot list a private room's members, but the cluster says which silent non-members it has.
        for outsiders in outsiders.chunks(MAX_MEMBERS) {
            let silent =
                |person: &&Person| ImportedMember { person: person.id.clone(), silent: true, ..Default::default() };
            request.members = outsiders.iter().map(silent).collect();
            let outcome = retry(async || importer.client.import_room(&request).await).await;
            let Some(response) = self.unless_refused(outcome)? else { break };
            let members = response.refused.iter().filter(|it| it.reason == Refusal::AlreadyMember.reason());
            self.extra_members.extend(members.filter_map(|it| outsiders.get(it.index as usize)));
        }
        Ok(())
    }

    /// Returns the users who must not be members of a room when it gets more history.
    fn outsiders(&self, request: &ImportRoomRequest) -> Vec<&'a Person> {
        let members = request.members.iter().filter(|member| member.role() != Role::Unspecified);
        let members: HashSet<&String> = members.map(|member| &member.person).collect();
        let needs_membership = |person: &Person| match request.visibility() {
            Visibility::Direct => false,
            Visibility::Public => person.zone() == Zone::Outside,
            _ => true,
        };
        self.importer.possible_members.iter().filter(|it| needs_membership(it) && !members.contains(&it.id)).collect()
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
        let names: Vec<&str> = self.extra_members.iter().take(MAX_NAMED_USERS).map(|it| account_name(it)).collect();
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
        let Batch { mut items, files, .. } = batch;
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
