//! `AuditService.ErasePerson`: erases all of a user's messages, room by room and shard by shard, and finally their
//! avatar.

use hansard_domain::meta::identity::social::SocialAction;
use hansard_domain::{PersonId, Refusal, RequestId, RoomId, stored_text};
use hansard_proto::cluster::v1::FindNextRoom;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::{fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};

use super::page::PageCursor;
use super::{Cx, Serve, audit, social};

/// Erases the user's messages in part of one room per call. The pagination token holds the previous room, and the seq
/// after which this room continues.
impl Serve for v1::ErasePersonRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        if fields::stated_reason(&self.ground)?.trim().is_empty() {
            return Err(invalid_argument("ground", "`ground` is missing: an erasure requires a legal basis"));
        }
        let (cursor, after_seq) = self.page_token.split_once('/').unwrap_or((&self.page_token, "0"));
        let wrong = |_| Fault::from(fields::bad_page_token());
        let (cursor, after_seq) = (PageCursor::read(cursor)?, after_seq.parse().map_err(wrong)?);
        let mut last = v1::ErasePersonResponse::default();
        let Some((cursor, room, bot)) = next_room(cx, person, cursor, &mut last).await? else {
            let erase = SocialAction::EraseAvatar { person, case: self.case, ground: self.ground };
            let request = RequestId::from_parts(&[stored_text::AVATAR_ERASURE_DOMAIN, request.as_bytes()]);
            let avatar_held = match social::change(cx, request, erase).await {
                Ok(_) => false,
                Err(fault) if fault.has_reason(Refusal::Held.reason()) => true,
                // Avatars do not exist at this feature level, so there is none to erase.
                Err(fault) if fault.has_reason(Refusal::LevelTooLow.reason()) => false,
                Err(fault) => return Err(fault),
            };
            return Ok(v1::ErasePersonResponse { face_held: avatar_held, ..last });
        };
        let bot = bot.map(|bot| bot.to_string());
        let in_room = v1::EraseMessagesRequest {
            // Derive a separate request id for each room, which stays the same across retries.
            request_id: RequestId::from_parts(&[b"erasure", request.as_bytes(), room.as_bytes()]).to_string(),
            room: room.to_string(),
            seqs: Vec::new(),
            person: bot.clone().unwrap_or(self.person),
            ground: self.ground,
            case: self.case,
            after_seq,
        };
        let done = audit::erase_messages(cx, in_room).await?;
        let next_page_token = match done.next_seq {
            0 => PageCursor { after: Some(room), ..cursor }.write(),
            next_seq => format!("{}/{next_seq}", cursor.write()),
        };
        Ok(v1::ErasePersonResponse {
            room: room.to_string(),
            done: Some(done),
            next_page_token,
            face_held: false,
            transferred_bots: Vec::new(),
            imported_accounts: Vec::new(),
            bot: bot.unwrap_or_default(),
        })
    }
}

/// Serves `EraseMessages`. Programs written for 0.2.0 take an empty `held_seqs` to mean that everything was erased, so
/// it also lists the messages that remain for other reasons. `ErasePerson` is newer, and keeps the lists separate.
impl Serve for v1::EraseMessagesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let mut done = audit::erase_messages(cx, self).await?;
        done.held_seqs.extend(done.early_seqs.iter().chain(&done.locked_seqs));
        done.held_seqs.sort_unstable();
        Ok(done)
    }
}

/// Returns the next room to erase in, and the cursor just before it. For a bot's profile history, also returns the bot.
/// If no room is left, `last` has the user's former bots and imported accounts.
async fn next_room(
    cx: &Cx<'_>,
    person: PersonId,
    mut cursor: PageCursor,
    last: &mut v1::ErasePersonResponse,
) -> Result<Option<(PageCursor, RoomId, Option<PersonId>)>, Fault> {
    let shards = cx.confirmed_shards().await?;
    while cursor.shard < shards {
        let wanted = FindNextRoom { person: bytes(person), after: cursor.after_bytes() };
        let Outcome::NextRoom(found) = cx.call_node(Target::Ordinal(cursor.shard), Call::FindNextRoom(wanted)).await?
        else {
            return Err(unexpected_response());
        };
        if let Some(room) = convert::room(&found.room) {
            return Ok(Some((cursor, room, convert::person(&found.bot))));
        }
        let ids = |ids: &[_]| ids.iter().filter_map(convert::person).map(|id| id.to_string()).collect();
        (last.transferred_bots, last.imported_accounts) = (ids(&found.transferred_bots), ids(&found.imported_accounts));
        cursor = PageCursor { shard: cursor.shard + 1, after: None };
    }
    Ok(None)
}
