//! Auditors' looks at the record, and the calls of records officers.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::{
    CollectionId, Kind, PersonId, Refusal, RequestId, RoomId,
    level::SECOND_PEOPLE,
    limits::MAX_PAGE,
    meta::{
        MetaAction, MetaCommand, MetaOutcome,
        accounts::{
            AccountAction,
            audit::{self, AuditAction, Grant, Listed, Reach, RecordFilter, RetentionTarget},
        },
    },
    read::{
        self,
        audit::{AuditedEntry, Presence, TalkRequest},
    },
};
use hansard_policy::{MetaPermit, decide_meta};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes, timestamp},
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;
use tokio::time::Instant;

use super::{
    audit_search,
    calls::{self, Principal, limit},
    people::replica,
    refusals, reply, views,
};
use crate::{
    error::invalid,
    meta,
    shard::{ErasureTarget, MetaShard, ReadError, ShardHandle},
    state::Node,
};

/// Seqs from this value up mean the end of a conversation. It is the largest integer that JavaScript represents safely.
const TALKS_END: u64 = (1 << 53) - 1;

/// Lists audit administration rows. Records officers see all of them, auditors see their own cases and scopes, and
/// everyone sees the retention periods and the notice.
pub(super) async fn scan(
    node: &Arc<Node>,
    principal: Principal,
    wanted: &wire::ScanKeeping,
) -> Result<wire::KeepingPage, Status> {
    let listed = u8::try_from(wanted.what).ok().and_then(Listed::from_number);
    let listed = listed.ok_or_else(|| invalid("there is no such list"))?;
    let kind = match wanted.kind {
        0 => None,
        number => u16::try_from(number).ok().and_then(Kind::from_number),
    };
    let (case, person) = (wanted.case.clone(), optional_id_of_bytes("person", &wanted.person)?);
    let mut filter = RecordFilter { case, person, kind, id: wanted.id.to_vec(), in_force_us: None };
    let (after, limit, now_us) = (wanted.after.clone(), limit(wanted.limit), node.member.seams.clock.now_us());
    let look = move |rows: &ShardRows| {
        let officer = principal.operator || audit::is_officer(rows, principal.person)?;
        match listed {
            _ if officer => {}
            Listed::Retention | Listed::LeastTimes | Listed::Notices => {}
            Listed::Cases | Listed::Scopes => filter.person = Some(principal.person),
            Listed::Collections => (filter.person, filter.in_force_us) = (Some(principal.person), Some(now_us)),
            Listed::Collected => {
                let of = match CollectionId::from_slice(&filter.id) {
                    Ok(id) => audit::collection(rows, id)?,
                    Err(_) => None,
                };
                let scopes =
                    of.map(|of| audit::scopes(rows, principal.person, &of.case, now_us, Grant::Reading)).transpose()?;
                if scopes.is_none_or(|scopes| scopes.is_empty()) {
                    return Ok(Err(Refusal::CollectionUnknown));
                }
            }
            Listed::Holds | Listed::Acceptances | Listed::Deeds => return Ok(Err(Refusal::NotOfficer)),
        }
        let (mut found, next) = audit::list(rows, listed, &filter, &after, limit)?;
        // The list must not reveal a private room to a caller who does not already know of it.
        let names_room = |(key, row): &(Vec<u8>, Vec<u8>)| match listed {
            Listed::Retention => matches!(RetentionTarget::read(key, row), Some((RetentionTarget::Room(_), _))),
            Listed::LeastTimes => matches!(audit::read_least(key, row), Some((RetentionTarget::Room(_), _))),
            _ => false,
        };
        found.retain(|row| officer || !names_room(row));
        Ok(Ok((found, next)))
    };
    let found = replica(node)?.read(look).await.map_err(reply::reading)?;
    let (rows, next) = found.map_err(status::from_refusal)?;
    if listed == Listed::Acceptances {
        note_look(node, principal, "who has accepted the notice".to_owned()).await?;
    }
    let row = |(id, row): (Vec<u8>, Vec<u8>)| wire::KeepingRow { id: id.into(), row: row.into() };
    Ok(wire::KeepingPage { rows: rows.into_iter().map(row).collect(), next: next.into() })
}

/// Returns what an auditor may see of this shard. The access is authorized and committed first; only then are the
/// scopes read, and after them the shard.
pub(super) async fn look(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::LookAtShard,
) -> Result<wire::LookPage, Status> {
    let request: RequestId = id_of_bytes("request_id", &wanted.request_id)?;
    let room: Option<RoomId> = optional_id_of_bytes("room", &wanted.room)?;
    audit_search::check_seqs(&wanted.seqs)?;
    let what = said(wanted);
    let (case, reason) = (wanted.case.clone(), wanted.reason.clone());
    check_vain(node, principal.person, &case, &reason).await?;
    let reaches =
        reaches(node, principal, request, AuditAction::Look { case, reason, room, what }, Grant::Reading).await?;
    let Some(room) = room else { return rooms(shard, reaches, wanted).await };
    if !wanted.seqs.is_empty() {
        let seqs = wanted.seqs.clone();
        let found = calls::read(shard, move |rows| read::audit::written(rows, room, &reaches, &seqs).map(Ok)).await?;
        return Ok(wire::LookPage { entries: found.into_iter().map(entry).collect(), ..wire::LookPage::default() });
    }
    if wanted.version_of > 0 {
        let seq = wanted.version_of;
        let found = calls::read(shard, move |rows| read::audit::shown_versions(rows, room, &reaches, seq)).await?;
        return Ok(wire::LookPage { entries: found.into_iter().map(entry).collect(), ..wire::LookPage::default() });
    }
    let request = TalkRequest {
        after: wanted.after_seq,
        before: wanted.before_seq,
        limit: limit(wanted.limit),
        at_us: if wanted.at_us == 0 { i64::MAX } else { wanted.at_us },
        as_written: wanted.as_written,
    };
    let page = calls::read(shard, move |rows| read::audit::talk(rows, room, &reaches, &request)).await?;
    let presence = match wanted.with_people {
        true => presence(shard, room, page.head).await?,
        false => Presence::default(),
    };
    let member = |(person, role): (PersonId, hansard_domain::Role)| wire::MemberView {
        person: bytes(person),
        role: role.number().into(),
        since_seq: 0,
    };
    Ok(wire::LookPage {
        entries: page.entries.into_iter().map(entry).collect(),
        gaps: page.gaps.into_iter().map(Into::into).collect(),
        from_seq: page.from,
        to_seq: page.to,
        head_seq: page.head,
        people: presence.members().take(MAX_PAGE).map(member).collect(),
        people_count: presence.members().count() as u64,
        ..wire::LookPage::default()
    })
}

/// Describes an auditor's access for its record entry.
fn said(wanted: &wire::LookAtShard) -> String {
    if wanted.room.is_empty() {
        return "rooms in scope".to_owned();
    }
    if !wanted.seqs.is_empty() {
        let seqs = wanted.seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        return match wanted.file {
            0 => format!("messages {seqs}"),
            file => format!("file {file} of message {seqs}"),
        };
    }
    if wanted.version_of > 0 {
        return format!("versions of message {}", wanted.version_of);
    }
    let part = match wanted.before_seq {
        0 => format!("from seq {} on", wanted.after_seq.saturating_add(1)),
        TALKS_END.. => "up to its end".to_owned(),
        before => format!("before seq {before}"),
    };
    let mut said = format!("talk {part}, {} at most", limit(wanted.limit));
    if wanted.at_us != 0 {
        said += &format!(", as of {}", timestamp(wanted.at_us));
    }
    if wanted.as_written {
        said += ", as written, redacted texts too";
    }
    if wanted.with_people {
        said += ", and who was there";
    }
    said
}

/// Rejects a caller who was refused too often in this minute and is still not authorized. These refusals are counted
/// instead of getting a record entry each.
async fn check_vain(node: &Arc<Node>, person: PersonId, case: &str, reason: &str) -> Result<(), Status> {
    if !node.throttles.refused_looks.is_over_limit(person, Instant::now()) {
        return Ok(());
    }
    let (case, reason, now_us) = (case.to_owned(), reason.to_owned(), node.member.seams.clock.now_us());
    // Any replica of meta will do; its leader is rarely on this node.
    let may = replica(node)?.read_applied(move |rows| audit::may_look(rows, person, &case, &reason, now_us)).await;
    match may.map_err(reply::reading)? {
        Ok(()) => Ok(()),
        Err(refusal) => {
            refusals::note(node, person, refusal).await;
            Err(status::from_refusal(refusal))
        }
    }
}

/// Authorizes and commits an auditor's access, then returns what the auditor's scopes in that case cover. Only scopes
/// that grant `wanted` count.
pub(super) async fn reaches(
    node: &Arc<Node>,
    principal: Principal,
    request: RequestId,
    look: AuditAction,
    wanted: Grant,
) -> Result<Vec<Reach>, Status> {
    let case = look.case().to_owned();
    let time_us = commit(node, principal, request, look).await?;
    audit_search::reaches(node, principal.person, &case, time_us, wanted).await
}

fn entry((entry, state): AuditedEntry) -> wire::LookEntry {
    wire::LookEntry { entry: Some(entry.into()), state: state as u32 }
}

async fn rooms(shard: &ShardHandle, reaches: Vec<Reach>, wanted: &wire::LookAtShard) -> Result<wire::LookPage, Status> {
    let (after, limit) = (optional_id_of_bytes("after_room", &wanted.after_room)?, limit(wanted.limit));
    let look = move |rows: &ShardRows| read::audit::rooms(rows, &reaches, after, limit).map(Ok);
    let (found, next) = calls::read(shard, look).await?;
    let room = |(room, pair): read::audit::RoomInScope| wire::LookRoom {
        room: Some(views::room(room, false)),
        pair: pair.into_iter().flatten().map(bytes).collect(),
    };
    let rooms = found.into_iter().map(room).collect();
    Ok(wire::LookPage { rooms, next_room: next.map_or_else(Bytes::new, bytes), ..wire::LookPage::default() })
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

/// Commits an audit action through meta's leader, on whichever node that is, and returns the commit time.
pub(super) async fn commit(
    node: &Arc<Node>,
    principal: Principal,
    request: RequestId,
    action: AuditAction,
) -> Result<i64, Status> {
    let action = MetaAction::Account(AccountAction::Audit(action));
    check_readable(node, &action)?;
    match decide_meta(Some(&asks(principal)), action) {
        Ok(permit) => propose(node, request, permit).await,
        Err(refusal) => {
            refusals::note(node, principal.person, refusal).await;
            Err(status::from_refusal(refusal))
        }
    }
}

/// Records an access that the caller's role permits. Identical calls within a minute, such as one to each shard, share
/// one entry.
pub(super) async fn look_by_role(
    node: &Arc<Node>,
    principal: Principal,
    reason: &str,
    what: String,
) -> Result<(), Status> {
    let permit = hansard_policy::look_by_role(&asks(principal), reason.to_owned(), what);
    check_readable(node, permit.action())?;
    let request = RequestId::derive_minute(node.member.seams.clock.now_us(), &permit.action().content());
    propose(node, request, permit).await.map(drop)
}

/// Like `look_by_role`, for a list that exists at every feature level. At levels that cannot record the access the list
/// is still empty, so nothing is recorded.
pub(super) async fn note_look(node: &Arc<Node>, principal: Principal, what: String) -> Result<(), Status> {
    match node.member.view().is_none_or(|view| view.level() < hansard_domain::level::ACCOUNTS) {
        true => Ok(()),
        false => look_by_role(node, principal, "", what).await,
    }
}

fn asks(Principal { person, operator, provision }: Principal) -> hansard_policy::Principal {
    hansard_policy::Principal { person, operator, provision }
}

/// Refuses an action above the cluster's feature level: replicas of earlier releases could not decode it, so it must
/// never reach the log.
fn check_readable(node: &Node, action: &MetaAction) -> Result<(), Status> {
    if node.member.view().is_none_or(|view| view.level() < action.since()) {
        return Err(status::from_refusal(Refusal::LevelTooLow));
    }
    MetaAction::of_people(action.kind(), &action.content()).map(drop).map_err(|error| invalid(error.to_string()))
}

async fn propose(node: &Arc<Node>, request: RequestId, permit: MetaPermit) -> Result<i64, Status> {
    let (person, rule) = (permit.actor(), permit.rule().number());
    let command = MetaCommand { rule, ..meta::command(&node.member, permit.actor(), request, permit.into_action()) };
    match meta::propose(&node.member, command).await {
        Ok(MetaOutcome::Committed { time_us, .. }) => Ok(time_us),
        Ok(MetaOutcome::Refused(refusal)) => {
            node.throttles.refused_looks.note(person, Instant::now());
            Err(status::from_refusal(refusal))
        }
        Ok(MetaOutcome::Enrolled { .. }) => Err(status::unknown_outcome("meta gave an answer of another kind")),
        Err(error) => Err(status::unknown_outcome(error.to_string())),
    }
}

/// Waits until the local replica of meta has applied its record up to `time_us`.
pub(super) async fn catch_up(meta: &MetaShard, time_us: i64) -> Result<(), Status> {
    let mut applied = meta.progress().applied();
    loop {
        applied.borrow_and_update();
        if meta.read_applied(read::last_us).await.map_err(reply::reading)? >= time_us {
            return Ok(());
        }
        applied.changed().await.map_err(|_| reply::reading(ReadError::Stopped))?;
    }
}

/// Brings holds into this shard that were placed or lifted by this time.
pub(super) async fn follow_holds(
    node: &Arc<Node>,
    shard: &ShardHandle,
    wanted: &wire::FollowHolds,
) -> Result<wire::Done, Status> {
    catch_up(&replica(node)?, wanted.time_us).await?;
    shard.follow_holds().await.map_err(reply::proposing)?;
    Ok(wire::Done::default())
}

/// Refuses a caller who is not a records officer.
pub(super) async fn check_officer(node: &Arc<Node>, principal: Principal) -> Result<(), Status> {
    let who = principal.person;
    let officer = replica(node)?.read_applied(move |rows| audit::is_officer(rows, who)).await;
    if !principal.operator && !officer.map_err(reply::reading)? {
        refusals::note(node, who, Refusal::NotOfficer).await;
        return Err(status::from_refusal(Refusal::NotOfficer));
    }
    Ok(())
}

/// Erases contents on a legal ground, for a records officer.
pub(super) async fn erase(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::EraseContents,
) -> Result<wire::ErasedContents, Status> {
    let who = principal.person;
    check_officer(node, principal).await?;
    let (request, room) = (id_of_bytes("request_id", &wanted.request_id)?, id_of_bytes("room", &wanted.room)?);
    let of: Option<PersonId> = optional_id_of_bytes("person", &wanted.person)?;
    let now_us = node.member.seams.clock.now_us();
    // The room's leader need not lead meta. Catch up first, so that the two-person approval, the record of who searched
    // for whom and all rules of that time are visible here.
    catch_up(&replica(node)?, wanted.time_us).await?;
    let look = move |rows: &ShardRows| audit::looked_for(rows, who, now_us);
    let (found, seqs) = (replica(node)?.read_applied(look).await.map_err(reply::reading)?, wanted.seqs.clone());
    let look = move |rows: &ShardRows| read::audit::is_own_case(rows, room, who, &found, (&seqs, of));
    let takes_another = node.member.view().is_some_and(|view| view.level() >= SECOND_PEOPLE);
    if takes_another && shard.read(look).await.map_err(reply::reading)? {
        refusals::note(node, who, Refusal::AboutYou).await;
        return Err(status::from_refusal(Refusal::AboutYou));
    }
    let what = match of {
        Some(person) => ErasureTarget::Of(person, wanted.after_seq),
        None => ErasureTarget::Messages(wanted.seqs.clone()),
    };
    let done = shard.erase(who, request, room, what, wanted.ground.clone()).await.map_err(reply::proposing)?;
    let found = done.map_err(status::from_refusal)?;
    Ok(wire::ErasedContents {
        erased: found.gone,
        held_seqs: found.held,
        next_seq: found.next.unwrap_or(0),
        early_seqs: found.early,
        locked_seqs: found.locked,
    })
}
