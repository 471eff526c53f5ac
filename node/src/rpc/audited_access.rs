//! Auditors' audited accesses to a shard. Each access is authorised and committed first. Only then are the scopes read,
//! and finally the shard.

use std::sync::Arc;

use hansard_domain::{
    PersonId, RequestId, RoomId,
    limits::MAX_PAGE,
    meta::accounts::audit::{AuditAction, Grant, Reach, may_look},
    read::{
        self,
        audit::{AuditedEntry, LaterReader, Presence, RoomInScope, TalkPage, TalkRequest},
    },
    stored_text::event,
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{id_of_bytes, timestamp},
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;
use tokio::time::Instant;

use super::{
    audit, audit_search,
    calls::{self, Principal},
    people::replica,
    refusals, reply,
};
use crate::{shard::ShardHandle, state::Node};

/// An audited access that has not been recorded yet.
pub(super) struct PendingLook<'a> {
    pub(super) node: &'a Arc<Node>,
    pub(super) shard: ShardHandle,
    pub(super) who: Principal,
    /// The request id. All retries of a call use the same id, so they share one audit event.
    pub(super) request: RequestId,
    pub(super) case: String,
    pub(super) reason: String,
}

impl<'a> PendingLook<'a> {
    /// Builds the access that a router's call requests.
    pub(super) fn of_call(
        node: &'a Arc<Node>,
        shard: ShardHandle,
        who: Principal,
        wanted: &wire::LookAtShard,
    ) -> Result<Self, Status> {
        let request = id_of_bytes("request_id", &wanted.request_id)?;
        Ok(Self { node, shard, who, request, case: wanted.case.clone(), reason: wanted.reason.clone() })
    }

    /// Commits the access, and returns what the auditor's scopes with `grant` cover.
    pub(super) async fn record(&self, room: Option<RoomId>, what: String, grant: Grant) -> Result<Vec<Reach>, Status> {
        let look = AuditAction::Look { case: self.case.clone(), reason: self.reason.clone(), room, what };
        audit::reaches(self.node, self.who, self.request, look, grant).await
    }

    /// Like `record`, for read access. First rejects an unauthorised caller who has been refused too often.
    pub(super) async fn record_reading(&self, room: Option<RoomId>, what: String) -> Result<Vec<Reach>, Status> {
        check_vain(self.node, self.who.person, &self.case, &self.reason).await?;
        self.record(room, what, Grant::Reading).await
    }

    /// Returns the rooms in scope, and the room after which the next page begins.
    pub(super) async fn rooms(
        self,
        after: Option<RoomId>,
        limit: usize,
    ) -> Result<(Vec<RoomInScope>, Option<RoomId>), Status> {
        let reaches = self.record_reading(None, event::ROOMS.to_owned()).await?;
        let people = self.shard.people().clone();
        let look = move |rows: &ShardRows| {
            let (mut found, next) = read::audit::rooms(rows, &reaches, after, limit)?;
            for (view, _) in &mut found {
                view.name = people.title(std::mem::take(&mut view.name), view.group.as_deref(), |_| Ok(false))?;
            }
            Ok(Ok((found, next)))
        };
        calls::read(&self.shard, look).await
    }

    /// Returns all versions of a message.
    pub(super) async fn versions(self, room: RoomId, seq: u64) -> Result<Vec<AuditedEntry>, Status> {
        let reaches = self.record_reading(Some(room), format!("{}{seq}", event::VERSIONS)).await?;
        calls::read(&self.shard, move |rows| read::audit::shown_versions(rows, room, &reaches, seq)).await
    }

    /// Returns a page of a conversation, and its members if `with_people` is set. An `at_us` of 0 in the request means
    /// the present.
    pub(super) async fn talk(
        self,
        room: RoomId,
        mut request: TalkRequest,
        with_people: bool,
    ) -> Result<(TalkPage, Presence, Vec<LaterReader>), Status> {
        let reaches = self.record_reading(Some(room), talk_words(&request, with_people)).await?;
        if request.at_us == 0 {
            request.at_us = i64::MAX;
        }
        let scopes = reaches.clone();
        let page = calls::read(&self.shard, move |rows| read::audit::talk(rows, room, &scopes, &request)).await?;
        let presence = if with_people { presence(&self.shard, room, page.head).await? } else { Presence::default() };
        let (seq, mut later) = (page.head, Vec::<LaterReader>::new());
        let mut next = (with_people && request.at_us != i64::MAX).then_some(seq);
        while let Some(after) = next.filter(|_| later.len() < MAX_PAGE) {
            let reaches = reaches.clone();
            let scan = move |rows: &ShardRows| read::audit::later_readers(rows, room, &reaches, seq, after);
            let (found, rest) = self.shard.read_applied(scan).await.map_err(reply::reading)?;
            later.extend(found);
            next = rest;
        }
        later.truncate(MAX_PAGE);
        Ok((page, presence, later))
    }
}

/// Reads individual messages as an audited access, for a collection or a file download.
pub(super) async fn messages(
    node: &Arc<Node>,
    shard: &ShardHandle,
    who: Principal,
    wanted: &wire::LookAtShard,
) -> Result<wire::LookPage, Status> {
    let (look, room) = (PendingLook::of_call(node, shard.clone(), who, wanted)?, id_of_bytes("room", &wanted.room)?);
    audit_search::check_seqs(&wanted.seqs)?;
    let named = wanted.seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
    let what = event::messages(&named, wanted.file);
    let (reaches, seqs) = (look.record_reading(Some(room), what).await?, wanted.seqs.clone());
    let found = calls::read(shard, move |rows| read::audit::written(rows, room, &reaches, &seqs).map(Ok)).await?;
    Ok(page_of(found))
}

/// Converts entries to the response for a router's call.
pub(super) fn page_of(entries: Vec<AuditedEntry>) -> wire::LookPage {
    let entry = |(entry, state): AuditedEntry| wire::LookEntry { entry: Some(entry.into()), state: state as u32 };
    wire::LookPage { entries: entries.into_iter().map(entry).collect(), ..wire::LookPage::default() }
}

/// Describes an access to a conversation, for its audit event.
fn talk_words(request: &TalkRequest, with_people: bool) -> String {
    let mut said = event::conversation(request.after, request.before, request.limit);
    if request.at_us != 0 {
        said += &format!("{}{}", event::AS_OF, timestamp(request.at_us));
    }
    if request.as_written {
        said += event::AS_WRITTEN;
    }
    if with_people {
        said += event::WITH_MEMBERS;
    }
    said
}

/// Rejects a caller who was refused too often in this minute and is still not authorised. These refusals are only
/// counted, rather than recorded individually in the audit log.
async fn check_vain(node: &Arc<Node>, person: PersonId, case: &str, reason: &str) -> Result<(), Status> {
    if !node.throttles.refused_looks.is_over_limit(person, Instant::now()) {
        return Ok(());
    }
    let (case, reason, now_us) = (case.to_owned(), reason.to_owned(), node.member.seams.clock.now_us());
    // Any replica of meta will do; its leader is rarely on this node.
    let may = replica(node)?.read_applied(move |rows| may_look(rows, person, &case, &reason, now_us)).await;
    match may.map_err(reply::reading)? {
        Ok(()) => Ok(()),
        Err(refusal) => {
            refusals::note(node, person, refusal).await;
            Err(status::from_refusal(refusal))
        }
    }
}

/// Reconstructs a room's membership over time. Each read scans a bounded number of entries.
async fn presence(shard: &ShardHandle, room: RoomId, head: u64) -> Result<Presence, Status> {
    let mut presence = Presence::default();
    while presence.told < head {
        let tell = move |rows: &ShardRows| {
            presence.tell(rows, room, head)?;
            Ok(presence)
        };
        presence = shard.read_applied(tell).await.map_err(reply::reading)?;
    }
    Ok(presence)
}
