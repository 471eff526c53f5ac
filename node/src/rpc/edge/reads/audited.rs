//! Read handlers that are recorded as audited accesses. Each handler validates its request first, so that an invalid
//! request is not recorded.

use hansard_domain::{
    RoomId,
    limits::MAX_PAGE,
    read::{
        Quarantined,
        audit::{AuditedEntry, Authored, ConversationRequest, RoomInScope},
    },
};
use hansard_proto::{
    audit_fields::{self, index_of_token, key_of_token, token_of_index, token_of_key},
    cluster::v1::node_call::Call,
    convert::{audit as shown, id_of_bytes, person_text, timestamp},
    fields,
    rpc::Status,
    v1,
};

use super::{Read, ReadContext, audit::unreadable, event};
use crate::{
    error::invalid,
    rpc::edge::compliance::{audited_access::PendingAccess, quarantine, reviews},
};

pub(super) fn pending_access<'a>(
    cx: &ReadContext<'a>,
    justification: Option<v1::Look>,
) -> Result<PendingAccess<'a>, Status> {
    let v1::Look { case, reason } = audit_fields::audited_access(justification)?;
    let Some(Call::Read(read)) = &cx.call.call else { return Err(invalid("audited access requires a request id")) };
    let request = id_of_bytes("request_id", &read.request_id)?;
    Ok(PendingAccess { node: cx.node, shard: cx.shard()?, caller: cx.caller, request, case, reason })
}

fn entries(room: RoomId, found: &[AuditedEntry]) -> Vec<v1::TalkEntry> {
    found.iter().map(|(entry, state)| shown::conversation_entry(event(room, entry), *state as u32)).collect()
}

impl Read for v1::ListTalkRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListTalkResponse, Status> {
        let (room, limit) = (fields::room(&self.room)?, fields::page_size(self.page_size)? as usize);
        let (after, before, as_written) = (self.after_seq, self.before_seq, self.as_written);
        fields::single_direction(after, before)?;
        let request =
            ConversationRequest { after, before, limit, at_us: audit_fields::time_us("at", self.at)?, as_written };
        let (page, presence, later) =
            pending_access(cx, self.look)?.conversation(room, request, self.with_people).await?;
        let people = presence
            .members()
            .map(|(person, role)| v1::Participant { person: person_text(person), role: role.number().into() });
        let later = later.into_iter().map(|reader| v1::LaterReader {
            person: person_text(reader.person),
            role: reader.role.number().into(),
            joined_seq: reader.joined_seq,
            joined: Some(timestamp(reader.joined_us)),
            reads_from_seq: reader.reads_from_seq,
        });
        Ok(v1::ListTalkResponse {
            entries: entries(room, &page.entries),
            gaps: page.gaps.into_iter().map(|gap| (room, gap).into()).collect(),
            from_seq: page.from,
            to_seq: page.to,
            head_seq: page.head,
            people: people.take(MAX_PAGE).collect(),
            people_count: presence.members().count() as u64,
            later_readers: later.collect(),
        })
    }
}

impl Read for v1::ListVersionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListVersionsResponse, Status> {
        let (room, seq) = (fields::room(&self.room)?, fields::seq("seq", self.seq)?);
        let found = pending_access(cx, self.look)?.versions(room, seq).await?;
        Ok(v1::ListVersionsResponse { entries: entries(room, &found) })
    }
}

impl Read for v1::ListScopedRoomsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListScopedRoomsResponse, Status> {
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let (found, next) = pending_access(cx, self.look)?.rooms(after, size).await?;
        let room = |(view, pair): RoomInScope| v1::ScopedRoom {
            room: view.room.to_string(),
            name: view.name,
            visibility: view.visibility.number().into(),
            pair: pair.into_iter().flatten().map(person_text).collect(),
            members: view.members,
            created: Some(timestamp(view.created_us)),
            head_seq: view.head,
        };
        let next_page_token = next.map(|room| room.to_string()).unwrap_or_default();
        Ok(v1::ListScopedRoomsResponse { rooms: found.into_iter().map(room).collect(), next_page_token })
    }
}

impl Read for v1::ListAuthoredRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListAuthoredResponse, Status> {
        let (person, size) = (fields::person("person", &self.person)?, fields::page_size(self.page_size)? as usize);
        let from_us = audit_fields::time_us("from", self.from)?;
        let until_us = if self.until.is_some() { audit_fields::time_us("until", self.until)? } else { i64::MAX };
        let place = self.page_token.split_once('-').and_then(|(room, seq)| room.parse().ok().zip(seq.parse().ok()));
        if place.is_none_or(|(_, seq)| seq == u64::MAX) && !self.page_token.is_empty() {
            return Err(fields::bad_page_token().into());
        }
        let (found, next) =
            pending_access(cx, self.look)?.authored(Authored { person, from_us, until_us }, place, size).await?;
        Ok(v1::ListAuthoredResponse {
            messages: found.into_iter().map(|(room, seq)| v1::MessagePlace { room: room.to_string(), seq }).collect(),
            next_page_token: next.map(|(room, seq)| format!("{room}-{seq}")).unwrap_or_default(),
        })
    }
}

impl Read for v1::ListReviewsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListReviewsResponse, Status> {
        let (size, after) = (fields::page_size(self.page_size)? as usize, index_of_token(&self.page_token)?);
        let (found, next) = reviews::list(pending_access(cx, self.look)?, self.decided, after, size).await?;
        let items = found.into_iter().map(shown::review).collect::<Option<_>>().ok_or_else(unreadable)?;
        Ok(v1::ListReviewsResponse { items, next_page_token: token_of_index(next) })
    }
}

impl Read for v1::ListQuarantineRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListQuarantineResponse, Status> {
        let (size, after) = (fields::page_size(self.page_size)? as usize, key_of_token(&self.page_token)?);
        let (found, next) = quarantine::list(cx.node, &cx.shard()?, cx.caller, after, size).await?;
        let file = |Quarantined { room, position: place, file, message, verdict }| {
            let file = shown::file(file, v1::FileState::Unspecified);
            shown::quarantined(place as u32, file, event(room, &message), event(room, &verdict))
        };
        Ok(v1::ListQuarantineResponse {
            files: found.into_iter().map(file).collect(),
            next_page_token: token_of_key(&next),
        })
    }
}
