//! A private room of a second workspace is imported, repaired and withdrawn.

use hansard_client::{
    Client,
    v1::{
        ImportItem, ImportItemKind, ImportItemsRequest, ImportRoomRequest, ImportedMember, ImportedUser, MatchedUser,
        Role, Visibility,
    },
};

use super::{Users, export, notes::LIVE_MARKER};
use crate::{content::retry, trace::note};

const WORKSPACE: &str = "T2";
const MESSAGES: u64 = 4;

impl Users {
    pub(super) async fn repair_and_withdraw(&self) -> turmoil::Result {
        let member = |person: String, role: Role| ImportedMember { person, role: role.into(), silent: false };
        let first = self.approved_import(WORKSPACE).await?;
        let late = ImportedUser { source_id: "U1".to_owned(), name: "Late colleague".to_owned() };
        let locked =
            retry(&self.importer, async |it| it.import_users(first, vec![late.clone()]).await).await?.remove(0);
        let mut request = ImportRoomRequest {
            import_number: first,
            conversation: "repaired".to_owned(),
            visibility: Visibility::Private.into(),
            name: "repaired".to_owned(),
            members: vec![member(locked.clone(), Role::Unspecified), member(self.writer.person(), Role::Owner)],
            ..ImportRoomRequest::default()
        };
        self.note(|notes| notes.repaired_room = Some(String::new()));
        let room = retry(&self.importer, async |importer| importer.import_room(&request).await).await?.room;
        self.note(|notes| notes.repaired_room = Some(room.clone()));
        let items: Vec<ImportItem> = (1..=MESSAGES).map(|number| export::message(number, &locked)).collect();
        self.send(first, &room, items.clone()).await?;
        self.end(first, false).await?;
        let live = format!("{LIVE_MARKER} before the repair");
        retry(&self.writer, async |writer| writer.send(&room, live.as_str()).await).await?;

        // The reader is the late colleague, and the export no longer has the first message.
        let second = self.approved_import(WORKSPACE).await?;
        let matched = MatchedUser { source_id: late.source_id, person: self.reader.person(), ..MatchedUser::default() };
        retry(&self.importer, async |importer| importer.match_users(second, vec![matched.clone()]).await).await?;
        request.members[0] = member(self.reader.person(), Role::Member);
        (request.import_number, request.add_late_members) = (second, true);
        retry(&self.importer, async |importer| importer.import_room(&request).await).await?;
        let deletion = ImportItem { kind: ImportItemKind::Deletion.into(), ..items[0].clone() };
        self.send(second, &room, vec![deletion]).await?;
        self.end(second, false).await?;
        self.expect(&self.reader, &room, items[1..].iter().map(|item| item.text.clone()).collect()).await?;

        let approval = retry(&self.importer, async |importer| importer.request_withdrawal(first).await).await?;
        retry(&self.approver, async |approver| approver.confirm_act(&approval).await).await?;
        note(&format!("OPERATOR withdraw import {first}"));
        let mut token = String::new();
        loop {
            let step = retry(&self.importer, async |importer| importer.withdraw_import(first, &token).await).await?;
            token = step.next_page_token;
            if token.is_empty() {
                break;
            }
        }
        self.expect(&self.reader, &room, Vec::new()).await?;
        self.expect(&self.writer, &room, vec![live]).await?;
        self.note(|notes| notes.withdrawals += 1);
        Ok(())
    }

    async fn send(&self, import_number: u64, room: &str, items: Vec<ImportItem>) -> turmoil::Result {
        let request = ImportItemsRequest { import_number, room: room.to_owned(), items, dry_run: false };
        let response = retry(&self.importer, async |importer| importer.import_items(&request).await).await?;
        if response.refused.is_empty() { Ok(()) } else { Err(format!("items were refused: {response:?}").into()) }
    }

    /// Notes the texts that a user must be able to read, and those that they can.
    async fn expect(&self, user: &Client, room: &str, expected: Vec<String>) -> turmoil::Result {
        let events = retry(user, async |user| user.history(room, 0, 0, 100).await).await?.events.into_iter();
        let read = events.filter(|event| event.kind == "message" && !event.text.is_empty()).map(|event| event.text);
        self.note(|notes| notes.repair_reads.push((expected, read.collect())));
        Ok(())
    }
}
