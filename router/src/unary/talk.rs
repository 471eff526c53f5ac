//! The parts of `MessageService` that list threads, pins, and the messages that mention the caller.

use std::cmp::Reverse;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::RoomId;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{MentionView, ReadMentions, ReadPins, ReadThread};
use hansard_proto::convert::bytes;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::requests::fields;
use hansard_router_base::{convert, reason};

use super::Cx;

/// Shards that are asked at once.
const AT_ONCE: usize = 16;

pub(super) async fn list_thread(cx: &Cx<'_>, asked: v1::ListThreadRequest) -> Result<v1::ListThreadResponse, Fault> {
    let room = fields::room(&asked.room)?;
    let root_seq = fields::seq("root_seq", asked.root_seq)?;
    let limit = fields::page_size(asked.page_size)?;
    fields::one_way(asked.after_seq, asked.before_seq)?;
    let (after_seq, before_seq) = (asked.after_seq, asked.before_seq);
    let call = Call::ReadThread(ReadThread { room: bytes(room), root_seq, after_seq, before_seq, limit });
    let Outcome::Thread(page) = cx.ask(Target::Room(room), call).await? else { return Err(wrong_answer()) };
    Ok(v1::ListThreadResponse {
        events: page.entries.iter().map(|entry| convert::event(room, entry)).collect(),
        from_seq: page.from_seq,
        to_seq: page.to_seq,
        head_seq: page.head_seq,
        reactions: page.reactions.into_iter().map(convert::reactions).collect(),
        thread: page.thread.map(convert::thread),
    })
}

pub(super) async fn list_pins(cx: &Cx<'_>, asked: v1::ListPinsRequest) -> Result<v1::ListPinsResponse, Fault> {
    let room = fields::room(&asked.room)?;
    let call = Call::ReadPins(ReadPins { room: bytes(room) });
    let Outcome::Pins(page) = cx.ask(Target::Room(room), call).await? else { return Err(wrong_answer()) };
    Ok(v1::ListPinsResponse { events: page.entries.iter().map(|entry| convert::event(room, entry)).collect() })
}

/// Where the next page begins: at what is older than this, by time and room.
type Older = Option<(i64, RoomId)>;

fn read_token(token: &str) -> Result<Older, Fault> {
    if token.is_empty() {
        return Ok(None);
    }
    let parsed = token.split_once('.').and_then(|(time, room)| Some((time.parse().ok()?, room.parse().ok()?)));
    parsed
        .map(Some)
        .ok_or_else(|| field(reason::BAD_PAGE, "page_token", "`page_token` is none that a page before gave"))
}

/// By time over all shards, newest first.
pub(super) async fn list_mentions(
    cx: &Cx<'_>,
    asked: v1::ListMentionsRequest,
) -> Result<v1::ListMentionsResponse, Fault> {
    let limit = fields::page_size(asked.page_size)?;
    let older = read_token(&asked.page_token)?;
    let call = ReadMentions {
        before_us: older.map_or(0, |(time_us, _)| time_us),
        before_room: older.map_or_else(Bytes::new, |(_, room)| bytes(room)),
        limit,
    };
    let asks = (0..cx.edge.directory.shards()).map(|shard| {
        let call = Call::ReadMentions(call.clone());
        async move {
            match cx.ask(Target::Ordinal(shard), call).await? {
                Outcome::Mentions(page) => Ok((page.mentions, page.more)),
                _ => Err(wrong_answer()),
            }
        }
    });
    let answers: Vec<(Vec<MentionView>, bool)> = stream::iter(asks).buffered(AT_ONCE).try_collect().await?;
    Ok(merge(answers, limit as usize))
}

fn merge(answers: Vec<(Vec<MentionView>, bool)>, limit: usize) -> v1::ListMentionsResponse {
    let mut more = answers.iter().any(|(_, more)| *more);
    let mut all: Vec<MentionView> = answers.into_iter().flat_map(|(mentions, _)| mentions).collect();
    all.sort_by_key(|mention| Reverse((mention.told_us, mention.room.clone())));
    more |= all.len() > limit;
    all.truncate(limit);
    let last = all.last().filter(|_| more);
    let next_page_token = last.map(|last| format!("{}.{}", last.told_us, convert::room_text(&last.room)));
    let mentions = all.iter().filter_map(|mention| {
        let (room, entry) = (convert::room(&mention.room)?, mention.entry.as_ref()?);
        let event = Some(convert::event(room, entry));
        Some(v1::Mention { room: room.to_string(), event, unread: mention.unread })
    });
    v1::ListMentionsResponse { mentions: mentions.collect(), next_page_token: next_page_token.unwrap_or_default() }
}

#[cfg(test)]
mod tests {
    use hansard_proto::cluster::v1::Entry;

    use super::*;

    #[test]
    fn mentions_of_all_shards_come_by_time_and_each_once() {
        let shards: [&[i64]; 3] = [&[9, 5, 4, 1], &[], &[8, 7, 2]];
        for size in 1..=8 {
            let (mut seen, mut token) = (Vec::new(), String::new());
            loop {
                let older = read_token(&token).unwrap().map_or(i64::MAX, |(time_us, _)| time_us);
                let of = |times: &&[i64]| {
                    let rest: Vec<i64> = times.iter().copied().filter(|time| *time < older).collect();
                    let view = |time: &i64| MentionView {
                        room: bytes(RoomId::from_bytes([7; 16])),
                        entry: Some(Entry { seq: time.cast_unsigned(), ..Entry::default() }),
                        told_us: *time,
                        unread: false,
                    };
                    (rest.iter().take(size).map(view).collect(), rest.len() > size)
                };
                let page = merge(shards.iter().map(of).collect(), size);
                assert!(page.mentions.len() <= size);
                seen.extend(page.mentions.into_iter().map(|mention| mention.event.unwrap().seq));
                token = page.next_page_token;
                if token.is_empty() {
                    break;
                }
            }
            assert_eq!(seen, [9, 8, 7, 5, 4, 2, 1], "pages of {size}");
        }
        assert!(["x", "1", "1.x", ".", "-"].iter().all(|bad| read_token(bad).is_err()));
    }
}
