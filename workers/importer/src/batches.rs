//! Reads the export on a blocking thread, and queues each room's items in batches that fit one request.

use std::ops::ControlFlow;

use anyhow::{Result, bail};
use bytes::Bytes;
use hansard_client::v1::{ImportItem, ImportItemKind, ImportRoomRequest, Visibility};
use hansard_import::{ConversationKind, Export, File, ItemId, Message, Omitted};
use tokio::sync::mpsc;

use super::rooms::{self, Accounts};
use super::survey::{self, Activity, Filter};

/// The most items in one request.
pub(super) const MAX_ITEMS: usize = 500;
/// The most bytes of items in one request. The rest of a frame's 64 KiB is for the envelope.
const MAX_BYTES: usize = 62 << 10;
/// More bytes than an item needs besides its text, source ids and files: two ids, the author, two times and the tags.
const ITEM_OVERHEAD_BYTES: usize = 112;
/// More bytes than the reference to an uploaded file needs.
const FILE_REFERENCE_BYTES: usize = 256;
/// The batches that wait for one room, about 10 MB. The reader can start on the next room once the rest fits here.
const QUEUED_BATCHES: usize = 64;
/// The id of the item that archives a room. The ids of other items start with a time, so none equals this.
const ARCHIVE_ID: ItemId = [0xff; 16];

#[derive(Default)]
pub(super) struct Batch {
    pub(super) items: Vec<ImportItem>,
    /// The positions of the items that have attachments, in ascending order, and the attachments.
    pub(super) files: Vec<(usize, Vec<File>)>,
    bytes: usize,
}

/// A room to create, and the queue of its history.
pub(super) struct RoomQueue {
    /// The conversation's name, which a direct message's request lacks.
    pub(super) name: String,
    pub(super) request: ImportRoomRequest,
    /// Whether the export says who the members are.
    pub(super) lists_members: bool,
    /// The export's ids of the two users of a direct message.
    pub(super) pair: Option<[String; 2]>,
    /// The reader sends `None` after the last batch. A queue that closes without it is incomplete.
    pub(super) batches: mpsc::Receiver<Option<Batch>>,
}

pub(super) struct Reader {
    pub(super) export: Export,
    pub(super) rooms: Vec<Activity>,
    pub(super) accounts: Accounts,
    pub(super) filter: Filter,
    /// The importing operator's id.
    pub(super) operator: String,
}

impl Reader {
    /// Queues all rooms. Blocks while the queues are full, and returns early if their receiver is dropped.
    pub(super) fn run(mut self, queue: &mpsc::Sender<RoomQueue>) -> Result<()> {
        for room in &self.rooms {
            let request = rooms::request(room, &self.accounts, self.filter.now_us);
            let archiver = rooms::archiver(&request).unwrap_or(&self.operator).to_owned();
            let (sender, batches) = mpsc::channel(QUEUED_BATCHES);
            let (name, lists_members) = (room.conversation.name.clone(), rooms::lists_members(&room.conversation));
            let pair = room
                .conversation
                .members
                .clone()
                .try_into()
                .ok()
                .filter(|_| request.visibility() == Visibility::Direct);
            if queue.blocking_send(RoomQueue { name, request, lists_members, pair, batches }).is_err() {
                break;
            }
            let mut batcher = Batcher::new(&self.accounts, self.filter.now_us, sender);
            // The survey has already counted what is left out.
            let (mut unread, mut filtered) = (Omitted::default(), Omitted::default());
            let read = self.export.read(room.index, &mut unread, &mut |mut message: Message| {
                if self.filter.admit(&mut message, &mut filtered) {
                    batcher.add_message(message);
                }
                if batcher.is_closed || batcher.has_new_author {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
            read.map_err(survey::read_error)?;
            if batcher.has_new_author {
                bail!("the export was changed while it was being imported; restore the approved export");
            }
            if room.conversation.is_archived && room.conversation.kind != ConversationKind::Direct {
                let (id, kind) = (id_bytes(&ARCHIVE_ID), ImportItemKind::Archive.into());
                batcher.add(ImportItem { id, kind, author: archiver, ..ImportItem::default() }, Vec::new());
            }
            batcher.finish();
        }
        Ok(())
    }
}

fn id_bytes(id: &ItemId) -> Bytes {
    Bytes::copy_from_slice(id)
}

/// Collects one room's items, and queues each batch when it is full.
struct Batcher<'a> {
    accounts: &'a Accounts,
    now_us: i64,
    sender: mpsc::Sender<Option<Batch>>,
    batch: Batch,
    /// The receiver was dropped, because the import has stopped.
    is_closed: bool,
    /// A message named a user whom the survey did not find.
    has_new_author: bool,
}

impl<'a> Batcher<'a> {
    fn new(accounts: &'a Accounts, now_us: i64, sender: mpsc::Sender<Option<Batch>>) -> Self {
        Self { accounts, now_us, sender, batch: Batch::default(), is_closed: false, has_new_author: false }
    }

    /// Adds a message, followed by its reactions and its pin.
    fn add_message(&mut self, message: Message) {
        let (time_us, now_us) = (message.time_us, self.now_us);
        let mut followers = Vec::new();
        for reaction in message.reactions {
            let item = self.item(ImportItemKind::Reaction, &reaction.id, reaction.user, message.source_id.clone());
            let time_us = if reaction.time_us > now_us { time_us } else { reaction.time_us };
            followers.push(ImportItem { time_us, text: reaction.emoji, ..item });
        }
        if let Some(pin) = message.pin {
            // Clients name the user who pinned only if the pin has a time, so the author never passes for that user.
            let time_us = pin.time_us.filter(|time_us| pin.user.is_some() && (1..=now_us).contains(time_us));
            let user = pin.user.unwrap_or_else(|| message.author.clone());
            let item = self.item(ImportItemKind::Pin, &pin.id, user, message.source_id.clone());
            followers.push(ImportItem { time_us: time_us.unwrap_or(0), ..item });
        }
        let mut item = self.item(ImportItemKind::Message, &message.id, message.author, message.source_id);
        if self.has_new_author {
            return;
        }
        if let Some(thread) = &message.thread {
            (item.target, item.also_in_room) = (id_bytes(thread), message.also_in_room);
        }
        (item.time_us, item.text) = (time_us, message.text);
        item.edited_us = message.edited_us.filter(|edited_us| *edited_us <= now_us).unwrap_or(0);
        self.add(item, message.files);
        for follower in followers {
            self.add(ImportItem { target: id_bytes(&message.id), ..follower }, Vec::new());
        }
    }

    fn item(&mut self, kind: ImportItemKind, id: &ItemId, source_author: String, source_id: String) -> ImportItem {
        let account = self.accounts.get(&source_author);
        self.has_new_author |= account.is_none();
        let author = account.map_or_else(String::new, |account| account.person.clone());
        ImportItem { id: id_bytes(id), kind: kind.into(), author, source_author, source_id, ..ImportItem::default() }
    }

    fn add(&mut self, item: ImportItem, files: Vec<File>) {
        let text_bytes = item.text.len() + item.source_id.len() + item.source_author.len();
        let bytes = ITEM_OVERHEAD_BYTES + text_bytes + files.len() * FILE_REFERENCE_BYTES;
        if self.batch.items.len() == MAX_ITEMS || self.batch.bytes + bytes > MAX_BYTES {
            self.flush();
        }
        if !files.is_empty() {
            self.batch.files.push((self.batch.items.len(), files));
        }
        self.batch.items.push(item);
        self.batch.bytes += bytes;
    }

    fn flush(&mut self) {
        if !self.batch.items.is_empty() {
            self.is_closed |= self.sender.blocking_send(Some(std::mem::take(&mut self.batch))).is_err();
        }
    }

    fn finish(mut self) {
        self.flush();
        // This fails only if the import has stopped, which the next room's queue also reports.
        let _ = self.sender.blocking_send(None);
    }
}

#[cfg(test)]
mod tests {
    use hansard_client::Message as _;
    use hansard_client::v1::{ImportItemsRequest, Role};
    use hansard_import::{Pin, Reaction};

    use super::super::rooms::Account;
    use super::*;

    #[test]
    fn batches_fit_a_frame_and_keep_the_order() {
        let account = Account { person: "0".repeat(32), role: Role::Member, is_active: true, is_admin: false };
        let author = "u".repeat(128);
        let accounts = Accounts::from([(author.clone(), account)]);
        let (sender, mut receiver) = mpsc::channel(QUEUED_BATCHES);
        let mut batcher = Batcher::new(&accounts, i64::MAX, sender);
        let (id, time_us) = (|number: u128| number.to_be_bytes(), 4_000_000_000_000_000);
        for number in 0..600 {
            let reaction = Reaction { id: id(3 * number + 1), user: author.clone(), emoji: "x".into(), time_us };
            batcher.add_message(Message {
                id: id(3 * number),
                source_id: "s".repeat(128),
                author: author.clone(),
                time_us,
                edited_us: Some(time_us),
                thread: Some(id(0)),
                also_in_room: true,
                text: "t".repeat(if number < 10 { 16_384 } else { 128 }),
                files: Vec::new(),
                reactions: vec![reaction],
                pin: Some(Pin { id: id(3 * number + 2), user: Some(author.clone()), time_us: Some(time_us) }),
            });
        }
        batcher.finish();
        let mut ids = Vec::new();
        while let Some(Batch { items, .. }) = receiver.try_recv().expect("the queue ends with None") {
            ids.extend(items.iter().map(|item| item.id.to_vec()));
            let request = ImportItemsRequest { items, room: "0".repeat(32), ..ImportItemsRequest::default() };
            assert!(request.encoded_len() <= 63 << 10, "{}", request.encoded_len());
        }
        assert!(ids.into_iter().eq((0..1_800).map(|number| id(number).to_vec())));
    }
}
