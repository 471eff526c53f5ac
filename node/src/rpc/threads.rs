//! Reads of threads, pins and mentions.

use hansard_domain::RoomId;
use hansard_domain::limits::MAX_PAGE_BYTES;
use hansard_domain::read::{self, HistoryRequest};
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::{id_of_bytes, optional_id_of_bytes};
use hansard_proto::rpc::Status;

use super::calls::{Principal, limit, read};
use super::views;
use crate::shard::ShardHandle;

pub(super) async fn answer(shard: &ShardHandle, principal: Principal, call: &Call) -> Result<Outcome, Status> {
    let person = principal.person;
    match call {
        Call::ReadThread(wanted) => {
            let (room, root): (RoomId, u64) = (id_of_bytes("room", &wanted.room)?, wanted.root_seq);
            let request = HistoryRequest {
                after: wanted.after_seq,
                before: wanted.before_seq,
                limit: limit(wanted.limit),
                limit_bytes: MAX_PAGE_BYTES,
                from_now: false,
            };
            let page = read(shard, move |rows| read::thread(rows, person, room, root, &request)).await?;
            Ok(Outcome::Thread(views::thread_page(page)))
        }
        Call::ReadPins(wanted) => {
            let room: RoomId = id_of_bytes("room", &wanted.room)?;
            let entries = read(shard, move |rows| read::pins(rows, person, room)).await?;
            Ok(Outcome::Pins(wire::PinPage { entries: entries.into_iter().map(Into::into).collect() }))
        }
        Call::ReadMentions(wanted) => {
            let room: Option<RoomId> = optional_id_of_bytes("before_room", &wanted.before_room)?;
            let (before, limit) = (room.map(|room| (wanted.before_us, room)), limit(wanted.limit));
            let page = read(shard, move |rows| read::mentions(rows, person, before, limit).map(Ok)).await?;
            let mentions = page.items.into_iter().map(views::mention).collect();
            Ok(Outcome::Mentions(wire::MentionPage { mentions, more: page.more }))
        }
        _ => Err(crate::error::invalid("this call is not about threads, pins or mentions")),
    }
}
