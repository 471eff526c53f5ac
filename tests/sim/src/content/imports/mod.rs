//! Imports. An operator imports ever later exports of three conversations, and is often interrupted. Meanwhile, one
//! member writes in the imported rooms, and another member reads nothing.

mod export;
mod invariants;
mod notes;
mod repair;

use std::{error::Error, time::Duration};

use futures_util::future::try_join_all;
use hansard_client::{
    Client, ClientError, Config,
    v1::{
        EndImportRequest, ImportItem, ImportItemsRequest, ImportManifest, ImportRoomRequest, ImportedMember,
        ImportedUser, Role, Visibility,
    },
};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use tokio::time::{sleep, timeout};

use self::{
    export::Conversation,
    notes::{LIVE_MARKER, RoomNotes},
};
pub(super) use self::{invariants::check, notes::Notes};
use super::{PAUSE, pause, retry};
use crate::{history::History, layout::router_url, net::connector, tokens::token, trace::note};

const ROOMS: [Visibility; 3] = [Visibility::Public, Visibility::Private, Visibility::Direct];
/// The second import is the first that edits a message.
const MIN_IMPORTS: usize = 2;
const MAX_IMPORTS: usize = 6;
const MAX_LIVE_MESSAGES: usize = 100;
const MAX_BATCH: usize = 8;

struct Users {
    importer: Client,
    approver: Client,
    writer: Client,
    reader: Client,
    history: History,
}

/// Runs until the faults have ended, the last import is complete, and the reader has its unread counts.
pub(super) async fn run(routers: usize, history: History, mut rng: StdRng) -> turmoil::Result {
    let mut routers: Vec<String> = (0..routers).map(router_url).collect();
    let first = rng.random_range(0..routers.len());
    routers.rotate_left(first);
    let connect = |name: &str, is_operator| {
        let config = Config::new(routers.clone(), token(name, is_operator));
        Box::pin(Client::connect(Config { connector: Some(connector()), ..config }))
    };
    let (importer, approver) = (connect("importer", true).await?, connect("import-approver", true).await?);
    let (writer, reader) = (connect("migrant0", false).await?, connect("migrant1", false).await?);
    let users = Users { importer, approver, writer, reader, history };
    users.note(|notes| notes.has_connected = true);
    let live = Box::pin(users.write_live(StdRng::from_rng(&mut rng)));
    let imports = Box::pin(users.while_approved(Box::pin(users.import_exports(rng))));
    let repair = Box::pin(users.while_approved(Box::pin(users.repair_and_withdraw())));
    tokio::try_join!(imports, repair, live)?;
    while !users.must_stop() {
        sleep(PAUSE).await;
    }
    users.history.with(|inner| inner.content.imports.has_leapt = inner.leapt_us > 0);
    Box::pin(users.read_counts()).await
}

impl Users {
    /// Only a leap of all clocks justifies a refusal, because approvals and operators' roles then expire.
    async fn while_approved(&self, work: impl Future<Output = turmoil::Result>) -> turmoil::Result {
        let Err(error) = work.await else { return Ok(()) };
        if !matches!(error.downcast_ref::<ClientError>(), Some(ClientError::Refused(_))) {
            return Err(error);
        }
        note(&format!("the importer gives up: {error}"));
        // A leap is recorded when the faults end.
        while !self.must_stop() {
            sleep(PAUSE).await;
        }
        if self.history.with(|inner| inner.leapt_us > 0) { Ok(()) } else { Err(error) }
    }

    async fn import_exports(&self, mut rng: StdRng) -> turmoil::Result {
        let mut conversations = ROOMS.map(|_| Conversation::default());
        for round in 0..MAX_IMPORTS {
            if round >= MIN_IMPORTS && self.must_stop() {
                break;
            }
            let number = self.approved_import("T1").await?;
            let former = ImportedUser { source_id: "U0".to_owned(), name: "Former colleague".to_owned() };
            let locked =
                retry(&self.importer, async |importer| importer.import_users(number, vec![former.clone()]).await)
                    .await?;
            let rooms = conversations.iter_mut().enumerate().map(|(at, conversation)| {
                Box::pin(self.import_conversation(number, at, conversation, &locked[0], StdRng::from_rng(&mut rng)))
            });
            try_join_all(rooms).await?;
            self.end(number, false).await?;
            Box::pin(self.trespass(number, &mut rng)).await?;
            // This import is never approved, so that even a delayed attempt must not write anything.
            let unapproved = self.request("T1").await?;
            Box::pin(self.trespass(unapproved, &mut rng)).await?;
            self.end(unapproved, true).await?;
            pause(&mut rng, 2_000).await;
        }
        Ok(())
    }

    async fn approved_import(&self, workspace: &str) -> Result<u64, ClientError> {
        let number = self.request(workspace).await?;
        let id = number.to_string();
        retry(&self.approver, async |approver| approver.confirm_act(&id).await).await?;
        note(&format!("OPERATOR approve import {number}"));
        self.note(|notes| notes.approved.push(number));
        Ok(number)
    }

    async fn request(&self, workspace: &str) -> Result<u64, ClientError> {
        let manifest = ImportManifest {
            source: "slack".to_owned(),
            workspace: workspace.to_owned(),
            file_name: "export.zip".to_owned(),
            sha256: "a".repeat(64),
            mapping_sha256: "b".repeat(64),
            unmatched_users: 1,
            ..ImportManifest::default()
        };
        Ok(retry(&self.importer, async |importer| importer.request_import(manifest.clone()).await).await?.number)
    }

    async fn end(&self, import_number: u64, cancel: bool) -> Result<(), ClientError> {
        let end = EndImportRequest { import_number, cancel, ..EndImportRequest::default() };
        retry(&self.importer, async |importer| importer.end_import(end.clone()).await).await?;
        note(&format!("OPERATOR end import {import_number}"));
        Ok(())
    }

    /// Describes a room of the writer and the reader. A channel can also have a former author.
    fn room_request(&self, import_number: u64, at: usize, former: Option<&str>) -> ImportRoomRequest {
        let is_direct = ROOMS[at] == Visibility::Direct;
        let member = |person: String, role: Role| ImportedMember { person, role: role.into(), silent: false };
        let mut members = vec![
            member(self.writer.person(), if is_direct { Role::Member } else { Role::Owner }),
            member(self.reader.person(), Role::Member),
        ];
        members.extend(former.filter(|_| !is_direct).map(|former| member(former.to_owned(), Role::Unspecified)));
        ImportRoomRequest {
            import_number,
            conversation: format!("C{at}"),
            visibility: ROOMS[at].into(),
            name: if is_direct { String::new() } else { format!("history{at}") },
            members,
            ..ImportRoomRequest::default()
        }
    }

    /// Imports the next export of a conversation. After an interruption, it starts again from the beginning.
    async fn import_conversation(
        &self,
        number: u64,
        at: usize,
        conversation: &mut Conversation,
        former: &str,
        mut rng: StdRng,
    ) -> turmoil::Result {
        let request = self.room_request(number, at, Some(former));
        let authors: Vec<String> = request.members.iter().map(|member| member.person.clone()).collect();
        let expected = conversation.grow(number, &authors, &mut rng);
        self.note_room(at, |room| {
            room.unacknowledged = expected.len();
            room.expected.extend(expected);
        });
        loop {
            let imported = retry(&self.importer, async |importer| importer.import_room(&request).await).await?;
            let earlier = self.note_room(at, |room| std::mem::replace(&mut room.id, imported.room.clone()));
            if !imported.refused.is_empty() || (!earlier.is_empty() && earlier != imported.room) {
                return Err(format!("conversation {at} with the room {earlier:?} was imported as {imported:?}").into());
            }
            if Box::pin(self.send_items(number, &imported.room, &conversation.items, &mut rng)).await? {
                self.note_room(at, |room| room.unacknowledged = 0);
                return Ok(());
            }
            self.note(|notes| notes.restarts += 1);
        }
    }

    /// Sends the items in batches of random sizes. Returns `false` if it was interrupted, possibly during a call.
    async fn send_items(
        &self,
        import_number: u64,
        room: &str,
        mut items: &[ImportItem],
        rng: &mut StdRng,
    ) -> Result<bool, Box<dyn Error>> {
        while !items.is_empty() {
            let (batch, rest) = items.split_at(rng.random_range(1..=MAX_BATCH).min(items.len()));
            let request =
                ImportItemsRequest { import_number, room: room.to_owned(), items: batch.to_vec(), dry_run: false };
            let call = retry(&self.importer, async |importer| importer.import_items(&request).await);
            note(&format!("import {import_number} sends {} items from {} to {room}", batch.len(), batch[0].source_id));
            if !self.must_stop() && rng.random_ratio(1, 8) {
                let _ = timeout(Duration::from_millis(rng.random_range(1..100)), call).await;
                return Ok(false);
            }
            let response = call.await?;
            if !response.refused.is_empty() {
                return Err(format!("items of import {import_number} were refused in {room}: {response:?}").into());
            }
            items = rest;
            pause(rng, 300).await;
        }
        Ok(true)
    }

    /// Tries to add a message and a room with an import that is not approved, or has ended.
    async fn trespass(&self, import_number: u64, rng: &mut StdRng) -> Result<(), ClientError> {
        let room = self.note_room(rng.random_range(0..ROOMS.len()), |room| room.id.clone());
        let items = vec![export::message(1_000_000 + import_number, &self.writer.person())];
        let items = ImportItemsRequest { import_number, room, items, dry_run: false };
        let (conversation, name) = ("forbidden".to_owned(), "forbidden".to_owned());
        let room = ImportRoomRequest { conversation, name, ..self.room_request(import_number, 0, None) };
        let outcomes = [
            ("a message", retry(&self.importer, async |importer| importer.import_items(&items).await).await.map(drop)),
            ("a room", retry(&self.importer, async |importer| importer.import_room(&room).await).await.map(drop)),
        ];
        for (what, outcome) in outcomes {
            match outcome {
                Ok(()) => self.note(|notes| notes.trespasses.push(format!("import {import_number} added {what}"))),
                Err(ClientError::Refused(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    async fn write_live(&self, mut rng: StdRng) -> turmoil::Result {
        let mut sent = 0;
        while sent < MAX_LIVE_MESSAGES && !self.must_stop() {
            pause(&mut rng, 800).await;
            let at = rng.random_range(0..ROOMS.len());
            let room = self.note_room(at, |room| room.id.clone());
            if room.is_empty() {
                continue;
            }
            sent += 1;
            let text = format!("{LIVE_MARKER} {sent}");
            let seq = retry(&self.writer, async |writer| writer.send(&room, text.as_str()).await).await?.seq;
            self.note_room(at, |room| room.live.push((seq, text)));
        }
        Ok(())
    }

    async fn read_counts(&self) -> turmoil::Result {
        for at in 0..ROOMS.len() {
            let rooms = [self.note_room(at, |room| room.id.clone())];
            if rooms[0].is_empty() {
                continue;
            }
            let page = loop {
                let page = retry(&self.reader, async |reader| reader.unread(&rooms, 1, "").await).await?;
                if !page.incomplete {
                    break page;
                }
                sleep(PAUSE).await;
            };
            self.note_room(at, |room| room.unread = Some(page.unread.into_iter().next().unwrap_or_default()));
        }
        Ok(())
    }

    fn note<T>(&self, change: impl FnOnce(&mut Notes) -> T) -> T {
        self.history.with(|inner| change(&mut inner.content.imports))
    }

    fn note_room<T>(&self, at: usize, change: impl FnOnce(&mut RoomNotes) -> T) -> T {
        self.note(|notes| change(notes.rooms.entry(at).or_default()))
    }

    fn must_stop(&self) -> bool {
        self.history.with(|inner| inner.features.must_stop)
    }
}
