//! Serves the read calls of routers up to release 0.2. Newer routers send public requests instead. Remove this module
//! only when nodes no longer have to work with routers that old (ADR 26).

mod audit;
mod people;
mod rooms;

use hansard_proto::{
    cluster::v1::{ReadPolicy, node_call::Call, node_reply::Outcome, read_policy::About},
    rpc::Status,
};

use super::reads::ReadContext;

/// Handles a legacy read. Returns `None` for any other call.
pub(super) async fn handle(cx: &ReadContext<'_>, call: &Call) -> Result<Option<Outcome>, Status> {
    Ok(Some(match call {
        Call::ReadRoom(params) => Outcome::Room(rooms::get(cx, params).await?),
        Call::ScanRooms(params) => Outcome::Rooms(rooms::list(cx, params).await?),
        Call::ScanMembers(params) => Outcome::Members(rooms::members(cx, params).await?),
        Call::ReadUnread(params) => Outcome::Unread(rooms::unread(cx, params).await?),
        Call::ReadThread(params) => Outcome::Thread(rooms::thread(cx, params).await?),
        Call::ReadPins(params) => Outcome::Pins(rooms::pins(cx, params).await?),
        Call::ReadMentions(params) => Outcome::Mentions(rooms::mentions(cx, params).await?),
        Call::ScanActs(params) => Outcome::Acts(people::approvals(cx, params).await?),
        Call::ReadPolicy(ReadPolicy { about: Some(About::Contacts(params)) }) => {
            Outcome::Policy(people::contacts(cx, params).await?)
        }
        Call::ReadPolicy(ReadPolicy { about: Some(About::Asks(params)) }) => {
            Outcome::Policy(people::contact_requests(cx, params).await?)
        }
        Call::ScanStopped(params) => Outcome::Stopped(audit::stopped(cx, params).await?),
        Call::ReadSigners(params) => Outcome::RecordEntries(audit::signers(cx, params).await?),
        Call::ReadHashes(params) => Outcome::Hashes(audit::hashes(cx, params).await?),
        Call::ReadRecordCheckpoint(params) => Outcome::RecordCheckpoint(audit::checkpoint(cx, params).await?),
        Call::LookAtShard(params) if params.seqs.is_empty() => Outcome::Look(audit::access(cx, params).await?),
        Call::AskReview(params) if params.decide.is_none() => Outcome::Reviews(audit::reviews(cx, params).await?),
        Call::Quarantine(params) if params.release.is_none() => {
            Outcome::Quarantine(audit::quarantine(cx, params).await?)
        }
        _ => return Ok(None),
    }))
}
