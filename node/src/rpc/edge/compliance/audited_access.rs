//! Auditors' audited accesses to a shard. Each access is authorised and committed first. Only then are the scopes read,
//! and finally the shard.

use std::sync::Arc;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::audit::{AuditAction, Grant, ResolvedExtent, may_access};
use hansard_domain::read::audit::{
    AuditedEntry, ConversationPage, ConversationRequest, LaterReader, Presence, RoomInScope,
};
use hansard_domain::stored_text::event;
use hansard_domain::{PersonId, RequestId, RoomId, read};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{id_of_bytes, timestamp},
    rpc::Status,
};
use hansard_storage::ShardRows;
use tokio::time::Instant;

use super::{audit, audit_search};
use crate::{
    rpc::{
        caller::Principal,
        refusals,
        replicas::{self, replica},
        reply,
    },
    shard::ShardHandle,
    state::Node,
};

/// An audited access that has not been recorded yet.
pub(crate) struct PendingAccess<'a> {
    pub(crate) node: &'a Arc<Node>,
    pub(crate) shard: ShardHandle,
    pub(crate) caller: Principal,
    /// The request id. All retries of a call use the same id, so they share one audit event.
    pub(crate) request: RequestId,
    pub(crate) case: String,
    pub(crate) reason: String,
}

impl<'a> PendingAccess<'a> {
    pub(crate) fn of_call(
        node: &'a Arc<Node>,
        shard: ShardHandle,
        caller: Principal,
        params: &wire::LookAtShard,
    ) -> Result<Self, Status> {
        let request = id_of_bytes("request_id", &params.request_id)?;
        Ok(Self { node, shard, caller, request, case: params.case.clone(), reason: params.reason.clone() })
    }

    /// Commits the access, and returns what the auditor's scopes with `grant` cover.
    pub(crate) async fn record(
        &self,
        room: Option<RoomId>,
        description: String,
        grant: Grant,
    ) -> Result<Vec<ResolvedExtent>, Status> {
        let action =
            AuditAction::Access { case: self.case.clone(), reason: self.reason.clone(), room, details: description };
        audit::commit_access(self.node, self.caller, self.request, action, grant).await
    }

    /// Like `record`, for read access. First rejects an unauthorised caller who has been refused too often.
    pub(crate) async fn record_reading(
        &self,
        room: Option<RoomId>,
        description: String,
    ) -> Result<Vec<ResolvedExtent>, Status> {
        reject_repeated_refusals(self.node, self.caller.person, &self.case, &self.reason).await?;
        self.record(room, description, Grant::Reading).await
    }

    /// Returns the rooms in scope, and the room after which the next page begins.
    pub(crate) async fn rooms(
        self,
        after: Option<RoomId>,
        limit: usize,
    ) -> Result<(Vec<RoomInScope>, Option<RoomId>), Status> {
        let reaches = self.record_reading(None, event::ROOMS.to_owned()).await?;
        let people = self.shard.people().clone();
        let query = move |rows: &ShardRows| {
            let (mut found, next) = read::audit::rooms(rows, &reaches, after, limit)?;
            for (view, _) in &mut found {
                view.name = people.title(std::mem::take(&mut view.name), view.group.as_deref(), |_| Ok(false))?;
            }
            Ok(Ok((found, next)))
        };
        replicas::read(&self.shard, query).await
    }

    /// Returns a page of the in-scope entries that a user wrote, and the place after which the next page begins.
    pub(crate) async fn authored(
        self,
        wanted: read::audit::Authored,
        after: Option<read::audit::EntryPosition>,
        limit: usize,
    ) -> Result<(Vec<read::audit::EntryPosition>, Option<read::audit::EntryPosition>), Status> {
        let mut description = format!("the list of entries by {} from {}", wanted.person, timestamp(wanted.from_us));
        if wanted.until_us != i64::MAX {
            description += &format!(" until {}", timestamp(wanted.until_us));
        }
        let reaches = self.record_reading(None, description).await?;
        replicas::read(&self.shard, move |rows| read::audit::authored(rows, &reaches, wanted, after, limit).map(Ok))
            .await
    }

    pub(crate) async fn versions(self, room: RoomId, seq: u64) -> Result<Vec<AuditedEntry>, Status> {
        let reaches = self.record_reading(Some(room), format!("{}{seq}", event::VERSIONS)).await?;
        replicas::read(&self.shard, move |rows| read::audit::shown_versions(rows, room, &reaches, seq)).await
    }

    /// Returns a page of a conversation, and its members if `with_people` is set. An `at_us` of 0 in the request means
    /// the present.
    pub(crate) async fn conversation(
        self,
        room: RoomId,
        mut request: ConversationRequest,
        with_people: bool,
    ) -> Result<(ConversationPage, Presence, Vec<LaterReader>), Status> {
        let reaches = self.record_reading(Some(room), describe_conversation_access(&request, with_people)).await?;
        if request.at_us == 0 {
            request.at_us = i64::MAX;
        }
        let scopes = reaches.clone();
        let page =
            replicas::read(&self.shard, move |rows| read::audit::conversation(rows, room, &scopes, &request)).await?;
        let (seq, mut later) = (page.members_seq, Vec::<LaterReader>::new());
        let presence = if with_people { presence(&self.shard, room, seq).await? } else { Presence::default() };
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
pub(crate) async fn messages(
    node: &Arc<Node>,
    shard: &ShardHandle,
    caller: Principal,
    params: &wire::LookAtShard,
) -> Result<wire::LookPage, Status> {
    let (access, room) =
        (PendingAccess::of_call(node, shard.clone(), caller, params)?, id_of_bytes("room", &params.room)?);
    audit_search::check_seqs(&params.seqs)?;
    let named = params.seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
    let description = event::messages(&named, params.file);
    let (reaches, seqs) = (access.record_reading(Some(room), description).await?, params.seqs.clone());
    let found = replicas::read(shard, move |rows| read::audit::written(rows, room, &reaches, &seqs).map(Ok)).await?;
    Ok(page_of(found))
}

pub(crate) fn page_of(entries: Vec<AuditedEntry>) -> wire::LookPage {
    let entry = |(entry, state): AuditedEntry| wire::LookEntry { entry: Some(entry.into()), state: state as u32 };
    wire::LookPage { entries: entries.into_iter().map(entry).collect(), ..wire::LookPage::default() }
}

/// Describes an access to a conversation, for its audit event.
fn describe_conversation_access(request: &ConversationRequest, with_people: bool) -> String {
    let mut description = event::conversation(request.after, request.before, request.limit);
    if request.at_us != 0 {
        description += &format!("{}{}", event::AS_OF, timestamp(request.at_us));
    }
    if request.as_written {
        description += event::AS_WRITTEN;
    }
    if with_people {
        description += event::WITH_MEMBERS;
    }
    description
}

/// Rejects a caller who was refused too often in this minute and is still not authorised. These refusals are only
/// counted, rather than recorded individually in the audit log.
async fn reject_repeated_refusals(node: &Arc<Node>, person: PersonId, case: &str, reason: &str) -> Result<(), Status> {
    if !node.throttles.refused_accesses.is_over_limit(person, Instant::now()) {
        return Ok(());
    }
    let (case, reason, now_us) = (case.to_owned(), reason.to_owned(), node.member.seams.clock.now_us());
    // Any replica of meta will do; its leader is rarely on this node.
    let allowed = replica(node)?.read_applied(move |rows| may_access(rows, person, &case, &reason, now_us)).await;
    match allowed.map_err(reply::reading)? {
        Ok(()) => Ok(()),
        Err(refusal) => Err(refusals::refuse(node, person, refusal).await),
    }
}

/// Reconstructs a room's membership over time. Each read scans a bounded number of entries.
async fn presence(shard: &ShardHandle, room: RoomId, head: u64) -> Result<Presence, Status> {
    let mut presence = Presence::default();
    while presence.replayed_seq < head {
        let advance = move |rows: &ShardRows| {
            presence.replay(rows, room, head)?;
            Ok(presence)
        };
        presence = shard.read_applied(advance).await.map_err(reply::reading)?;
    }
    Ok(presence)
}
