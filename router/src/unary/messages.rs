//! `MessageService`.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use hansard_domain::{Action, Content, RoomId, limits::MAX_PAGE_BYTES};
use hansard_proto::cluster::v1::ReadHistory;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::{fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals;

use super::{Cx, Serve, lists};
use crate::files;

impl Serve for v1::SendMessageRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let v1::SendMessageRequest {
            request_id,
            room,
            text,
            thread_seq,
            mentions,
            mention_all,
            mention_groups,
            automatic,
            files,
            confirmed,
            also_in_room,
        } = self;
        let has_text = !text.is_empty();
        let send = v1::Send {
            request_id,
            room,
            text: if has_text { text } else { files::text_or_placeholder(&text, &files).to_owned() },
            thread_seq,
            mentions,
            mention_all,
            mention_groups,
            automatic,
            confirmed,
        };
        let mut proposal = proposals::send(&send).map_err(|fault| {
            let refusal = fault.into_status();
            hansard_router_base::trace::refused(&send.request_id, &refusal);
            Fault::Router(refusal)
        })?;
        let (also_in_room, attachment_bytes) =
            ((also_in_room && thread_seq > 0).then(String::new), cx.attachment_mark());
        if also_in_room.is_some() || attachment_bytes.is_some() {
            let content = Content::decode(&proposal.content).unwrap_or_default();
            proposal.content = Content { also_in_room, attachment_bytes, ..content }.encode();
        }
        let proposal = files::attach(cx.edge, cx.who, proposal, has_text, &files).await?;
        let (room, request) = (proposal.room, proposal.request);
        let commit = cx.commit(proposal).await;
        if let Err(fault) = &commit {
            files::release_if_refused(cx.edge, fault, room, request, &files).await;
        }
        Ok(v1::SendMessageResponse { commit: commit? })
    }
}

impl Serve for v1::ListHistoryRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let room = fields::room(&self.room)?;
        let limit = fields::page_size(self.page_size)?;
        fields::single_direction(self.after_seq, self.before_seq)?;
        let max_staleness_ms = fields::max_staleness(self.max_staleness)?;
        let target = Target::Room(room);
        let newest = ReadHistory {
            room: bytes(room),
            after_seq: self.after_seq,
            before_seq: self.before_seq,
            limit,
            limit_bytes: MAX_PAGE_BYTES as u32,
            from_now: false,
            max_staleness_ms: 0,
        };
        let near = match max_staleness_ms {
            0 => None,
            _ => {
                let call = Call::ReadHistory(ReadHistory { max_staleness_ms, ..newest.clone() });
                cx.edge.upstream.read_near(cx.who, target, call).await
            }
        };
        let outcome = match near {
            Some(outcome) => outcome,
            None => cx.call_node(target, Call::ReadHistory(newest)).await?,
        };
        let Outcome::History(page) = outcome else { return Err(unexpected_response()) };
        Ok(v1::ListHistoryResponse {
            events: page.entries.iter().map(|entry| convert::event(room, entry)).collect(),
            gaps: page.gaps.iter().map(|gap| convert::gap(&self.room, gap)).collect(),
            from_seq: page.from_seq,
            to_seq: page.to_seq,
            head_seq: page.head_seq,
            staleness: (max_staleness_ms > 0).then(|| convert::milliseconds(page.staleness_ms)),
            reactions: page.reactions.into_iter().map(convert::reactions).collect(),
            threads: page.threads.into_iter().map(convert::thread).collect(),
        })
    }
}

impl Serve for v1::MarkReadRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let proposal = proposals::mark_read(&self.request_id, &self.room, self.seq)?;
        let room = proposal.room;
        let committed = cx.edge.upstream.propose(cx.who, proposal, None).await.map_err(Fault::Node)?;
        cx.edge.notify_own_sessions(cx.who.person, Some(cx.session), OwnUpdate::ReadMark { room, seq: committed.seq });
        Ok(v1::MarkReadResponse { seq: committed.seq, provisional: committed.provisional })
    }
}

impl Serve for v1::MarkUnreadRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = |room| Action::MarkUnread { room, seq: self.seq };
        change_unread(cx, &self.request_id, &self.room, action).await?;
        Ok(v1::MarkUnreadResponse { provisional: cx.is_provisional() })
    }
}

impl Serve for v1::MarkRepliesReadRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = |room| Action::MarkRepliesRead { room, root: self.root_seq, seq: self.seq };
        change_unread(cx, &self.request_id, &self.room, action).await?;
        Ok(v1::MarkRepliesReadResponse { provisional: cx.is_provisional() })
    }
}

impl Serve for v1::MarkMentionReadRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let seq = fields::seq("seq", self.seq)?;
        change_unread(cx, &self.request_id, &self.room, |room| Action::MarkMentionRead { room, seq }).await?;
        Ok(v1::MarkMentionReadResponse { provisional: cx.is_provisional() })
    }
}

/// Changes the caller's unread state, and notifies their other devices.
async fn change_unread(
    cx: &Cx<'_>,
    request_id: &str,
    room: &str,
    action: impl FnOnce(RoomId) -> Action,
) -> Result<(), Fault> {
    let (request, room) = (fields::request(request_id)?, fields::room(room)?);
    cx.commit(Proposal { request, room, action: action(room), content: Bytes::new() }).await?;
    cx.notify_changed(v1::OwnState::UnreadMark, Some(room));
    Ok(())
}

impl Serve for v1::FollowThreadRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("root_seq", self.root_seq)?;
        let action = |room| Action::FollowThread { room, target, stop: self.stop };
        change_unread(cx, &self.request_id, &self.room, action).await?;
        Ok(v1::FollowThreadResponse { provisional: cx.is_provisional() })
    }
}

impl Serve for v1::SaveMessageRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, room) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        let seq = fields::seq("seq", self.seq)?;
        let remind_us = match self.remind_at {
            None => 0,
            Some(at) if at.seconds > 0 && convert::SECONDS.contains(&at.seconds) => at.seconds * 1_000_000,
            Some(_) => {
                return Err(invalid_argument("remind_at", "`remind_at` must be in the years 1970 to 9999"));
            }
        };
        let action =
            if self.remove { Action::Unsave { room, seq } } else { Action::Save { room, target: seq, remind_us } };
        cx.commit(Proposal { request, room, action, content: Bytes::new() }).await?;
        cx.notify_changed(v1::OwnState::Saved, Some(room));
        Ok(v1::SaveMessageResponse { provisional: cx.is_provisional() })
    }
}

impl Serve for v1::ListUnreadRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        if self.rooms.is_empty() {
            return lists::serve(cx, &self).await;
        }
        fields::page_size(self.page_size)?;
        unread_of(cx, fields::rooms(&self.rooms)?).await
    }
}

/// Returns the unread counts of these rooms, in the given order.
async fn unread_of(cx: &Cx<'_>, rooms: Vec<RoomId>) -> Result<v1::ListUnreadResponse, Fault> {
    if rooms.iter().any(|room| cx.edge.directory().route(Target::Room(*room)).is_none()) {
        cx.require_all_shards().await?;
    }
    let mut by_shard: BTreeMap<_, Vec<RoomId>> = BTreeMap::new();
    for room in &rooms {
        // The shard of the remaining rooms does not exist, so they are omitted like any unknown room.
        if let Some(route) = cx.edge.directory().route(Target::Room(*room)) {
            by_shard.entry(route.shard).or_default().push(*room);
        }
    }
    let mut requests = Vec::new();
    for rooms in by_shard.into_values() {
        let request =
            v1::ListUnreadRequest { rooms: rooms.iter().map(RoomId::to_string).collect(), ..Default::default() };
        requests.push((Target::Room(rooms[0]), request));
    }
    let (pages, incomplete) = lists::read_reachable(cx, requests).await?;
    let counts = pages.into_iter().flat_map(|page| page.unread);
    let counts: HashMap<String, v1::Unread> = counts.map(|unread| (unread.room.clone(), unread)).collect();
    let unread = rooms.iter().filter_map(|room| counts.get(&room.to_string()).cloned()).collect();
    Ok(v1::ListUnreadResponse { unread, next_page_token: String::new(), incomplete })
}
