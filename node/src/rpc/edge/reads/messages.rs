//! Read handlers of `MessageService`, except for history. History has its own call, because sessions also use it on the
//! hot path to catch up.

use hansard_domain::{
    Refusal,
    level::INBOX,
    limits::MAX_PAGE_BYTES,
    read::{self, HistoryRequest, Listing, saved::SavedMessage, scheduled::ScheduledMessage},
};
use hansard_proto::{
    convert::timestamp,
    fields::{self, TimePosition},
    rpc::Status,
    status, v1,
};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, event, next_token, nonempty_page, time_position, token_of};

pub(super) fn unread_counts(unread: read::Unread) -> v1::Unread {
    v1::Unread {
        room: unread.room.to_string(),
        read_seq: unread.read,
        head_seq: unread.head,
        messages: unread.messages,
        mentions: unread.mentions.len() as u64,
        thread_messages: unread.thread_messages,
        mention_seqs: unread.mentions,
        reply_seqs: unread.replies,
        marked_seq: unread.marked,
    }
}

impl Read for v1::ListUnreadRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListUnreadResponse, Status> {
        let (rooms, size) = (fields::rooms(&self.rooms)?, fields::page_size(self.page_size)? as usize);
        let (person, after) = (cx.caller.person, fields::page_token(&self.page_token)?);
        if cx.caller.is_restricted {
            return Ok(v1::ListUnreadResponse::default());
        }
        let query = move |rows: &ShardRows| {
            if rooms.is_empty() {
                return nonempty_page(size, |size| read::unread_all(rows, person, after, size));
            }
            Ok(Listing { items: read::unread(rows, person, &rooms)?, more: false })
        };
        let Listing { items, more } = cx.rows(query).await?;
        let next_page_token = next_token(&items, more, |unread| unread.room.to_string());
        let unread = items.into_iter().map(unread_counts);
        Ok(v1::ListUnreadResponse { unread: unread.collect(), next_page_token, incomplete: false })
    }
}

impl Read for v1::ListThreadRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListThreadResponse, Status> {
        let (room, root) = (fields::room(&self.room)?, fields::seq("root_seq", self.root_seq)?);
        let (limit, after, before) = (fields::page_size(self.page_size)? as usize, self.after_seq, self.before_seq);
        fields::single_direction(after, before)?;
        let request = HistoryRequest { after, before, limit, limit_bytes: MAX_PAGE_BYTES, from_now: false };
        let page = cx.thread(room, root, request).await?;
        if cx.caller.is_restricted {
            return Ok(v1::ListThreadResponse::default());
        }
        let count = |read::Reaction { reaction, count, own }| v1::ReactionCount { reaction, people: count, own };
        let reactions = |of: read::Reactions| v1::MessageReactions {
            seq: of.seq,
            counts: of.kinds.into_iter().map(count).collect(),
        };
        Ok(v1::ListThreadResponse {
            events: page.entries.iter().map(|entry| event(room, entry)).collect(),
            from_seq: page.from,
            to_seq: page.to,
            head_seq: page.head,
            reactions: page.reactions.into_iter().map(reactions).collect(),
            thread: page.thread.as_ref().map(thread),
            following: page.following,
        })
    }
}

fn thread(of: &read::ThreadView) -> v1::Thread {
    v1::Thread {
        seq: of.seq,
        replies: of.replies,
        last_seq: of.last,
        last_time: (of.last > 0).then(|| timestamp(of.last_us)),
        people: of.people.iter().map(ToString::to_string).collect(),
        unread: of.unread,
        last_imported: of.last_imported,
    }
}

impl Read for v1::ListFollowedThreadsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListFollowedThreadsResponse, Status> {
        let (person, size) = (cx.caller.person, fields::page_size(self.page_size)? as usize);
        let before = time_position(&self.page_token)?;
        let Listing { items, more } =
            cx.rows(move |rows| nonempty_page(size, |size| read::followed_threads(rows, person, before, size))).await?;
        let next_page_token =
            next_token(&items, more, |last| TimePosition { time_us: last.time_us, room: last.room }.to_string());
        let threads = items.into_iter().map(|followed| v1::FollowedThread {
            room: followed.room.to_string(),
            thread: Some(thread(&followed.thread)),
            root: followed.root.map(|entry| event(followed.room, &entry)),
            last: followed.last.map(|entry| event(followed.room, &entry)),
            time: Some(timestamp(followed.time_us)),
        });
        Ok(v1::ListFollowedThreadsResponse { threads: threads.collect(), next_page_token, incomplete: false })
    }
}

impl Read for v1::ListPinsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListPinsResponse, Status> {
        let (person, room) = (cx.caller.person, fields::room(&self.room)?);
        let pins = cx.room(room, move |rows| read::pins(rows, person, room)).await?;
        Ok(v1::ListPinsResponse { events: pins.iter().map(|entry| event(room, entry)).collect() })
    }
}

impl Read for v1::ListMentionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListMentionsResponse, Status> {
        let (mentions, next_page_token) = inbox(cx, self.page_size, &self.page_token, false).await?;
        Ok(v1::ListMentionsResponse { mentions, next_page_token, incomplete: false })
    }
}

impl Read for v1::ListInboxRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListInboxResponse, Status> {
        if cx.view.level() < INBOX {
            return Err(status::from_refusal(Refusal::LevelTooLow));
        }
        let (mentions, next_page_token) = inbox(cx, self.page_size, &self.page_token, true).await?;
        Ok(v1::ListInboxResponse { mentions, next_page_token, incomplete: false })
    }
}

async fn inbox(
    cx: &ReadContext<'_>,
    size: i32,
    token: &str,
    with_replies: bool,
) -> Result<(Vec<v1::Mention>, String), Status> {
    let (person, size, before) = (cx.caller.person, fields::page_size(size)? as usize, time_position(token)?);
    let page =
        move |rows: &ShardRows| nonempty_page(size, |size| read::inbox(rows, person, before, size, with_replies));
    let Listing { items, more } = cx.rows(page).await?;
    let next = next_token(&items, more, |last| TimePosition { time_us: last.notified_us, room: last.room }.to_string());
    let mentions = items.iter().map(|mention| v1::Mention {
        room: mention.room.to_string(),
        event: Some(event(mention.room, &mention.entry)),
        unread: mention.unread,
        time: Some(timestamp(mention.notified_us)),
        reply: mention.is_reply,
    });
    Ok((mentions.collect(), next))
}

impl Read for v1::ListSavedRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListSavedResponse, Status> {
        let (person, size) = (cx.caller.person, fields::page_size(self.page_size)? as usize);
        let before = time_position(&self.page_token)?;
        let Listing { items, more } = cx.rows(move |rows| read::saved::saved(rows, person, before, size)).await?;
        let next_page_token = next_token(&items, more, |last| {
            TimePosition { time_us: last.bookmark.saved_us, room: last.room }.to_string()
        });
        let messages = items.into_iter().map(|SavedMessage { room, bookmark, entry }| v1::SavedMessage {
            room: room.to_string(),
            seq: bookmark.seq,
            event: entry.map(|entry| event(room, &entry)),
            saved: Some(timestamp(bookmark.saved_us)),
            remind_at: (bookmark.remind_us > 0).then(|| timestamp(bookmark.remind_us)),
        });
        Ok(v1::ListSavedResponse { messages: messages.collect(), next_page_token, incomplete: false })
    }
}

impl Read for v1::ListScheduledRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListScheduledResponse, Status> {
        let (person, size) = (cx.caller.person, fields::page_size(self.page_size)? as usize);
        let before = time_position(&self.page_token)?;
        let Listing { items, more } =
            cx.rows(move |rows| read::scheduled::scheduled(rows, person, before, size)).await?;
        let next_page_token = next_token(&items, more, |last| {
            TimePosition { time_us: last.schedule.written_us, room: last.room }.to_string()
        });
        let messages = items.into_iter().map(|ScheduledMessage { room, schedule, entry }| {
            let refusal = Refusal::from_number(schedule.refusal);
            v1::ScheduledMessage {
                room: room.to_string(),
                seq: schedule.seq,
                event: entry.map(|entry| event(room, &entry)),
                scheduled: Some(timestamp(schedule.written_us)),
                send_at: Some(timestamp(schedule.due_us)),
                refusal: refusal.map(|refusal| refusal.reason().to_owned()).unwrap_or_default(),
                refusal_message: refusal.map(|refusal| refusal.to_string()).unwrap_or_default(),
            }
        });
        Ok(v1::ListScheduledResponse { messages: messages.collect(), next_page_token, incomplete: false })
    }
}

impl Read for v1::ListReactionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListReactionsResponse, Status> {
        let (person, room, seq) = (cx.caller.person, fields::room(&self.room)?, fields::seq("seq", self.seq)?);
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let page = cx.room(room, move |rows| read::reactors::reactors(rows, person, (room, seq), after, size)).await?;
        let people = page
            .items
            .into_iter()
            .map(|(person, reactions)| v1::PersonReactions { person: person.to_string(), reactions });
        Ok(v1::ListReactionsResponse { people: people.collect(), next_page_token: token_of(page.next) })
    }
}

impl Read for v1::ListFilesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListFilesResponse, Status> {
        let (person, room) = (cx.caller.person, fields::room(&self.room)?);
        let (size, before) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let page = cx.room(room, move |rows| read::room_files::with_files(rows, person, room, before, size)).await?;
        let events = page.items.iter().map(|entry| event(room, entry)).collect();
        Ok(v1::ListFilesResponse { events, next_page_token: token_of(page.next) })
    }
}
