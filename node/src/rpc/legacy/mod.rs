//! Serves the read calls of routers up to release 0.2. Newer routers send public requests instead. This module will be
//! removed in the release after 0.3.

mod audit;
mod people;
mod rooms;

use hansard_proto::{
    cluster::v1::{ReadPolicy, node_call::Call, node_reply::Outcome, read_policy::About},
    rpc::Status,
};

use super::reads::ReadContext;

/// Handles a legacy read. Returns `None` for any other call.
pub(super) async fn answer(cx: &ReadContext<'_>, call: &Call) -> Result<Option<Outcome>, Status> {
    Ok(Some(match call {
        Call::ReadRoom(wanted) => Outcome::Room(rooms::get(cx, wanted).await?),
        Call::ScanRooms(wanted) => Outcome::Rooms(rooms::list(cx, wanted).await?),
        Call::ScanMembers(wanted) => Outcome::Members(rooms::members(cx, wanted).await?),
        Call::ReadUnread(wanted) => Outcome::Unread(rooms::unread(cx, wanted).await?),
        Call::ReadThread(wanted) => Outcome::Thread(rooms::thread(cx, wanted).await?),
        Call::ReadPins(wanted) => Outcome::Pins(rooms::pins(cx, wanted).await?),
        Call::ReadMentions(wanted) => Outcome::Mentions(rooms::mentions(cx, wanted).await?),
        Call::ScanActs(wanted) => Outcome::Acts(people::acts(cx, wanted).await?),
        Call::ReadPolicy(ReadPolicy { about: Some(About::Contacts(wanted)) }) => {
            Outcome::Policy(people::contacts(cx, wanted).await?)
        }
        Call::ReadPolicy(ReadPolicy { about: Some(About::Asks(wanted)) }) => {
            Outcome::Policy(people::asks(cx, wanted).await?)
        }
        Call::ScanStopped(wanted) => Outcome::Stopped(audit::stopped(cx, wanted).await?),
        Call::ReadSigners(wanted) => Outcome::RecordEntries(audit::signers(cx, wanted).await?),
        Call::ReadHashes(wanted) => Outcome::Hashes(audit::hashes(cx, wanted).await?),
        Call::ReadRecordCheckpoint(wanted) => Outcome::RecordCheckpoint(audit::checkpoint(cx, wanted).await?),
        Call::LookAtShard(wanted) if wanted.seqs.is_empty() => Outcome::Look(audit::look(cx, wanted).await?),
        Call::AskReview(wanted) if wanted.decide.is_none() => Outcome::Reviews(audit::reviews(cx, wanted).await?),
        Call::Quarantine(wanted) if wanted.release.is_none() => {
            Outcome::Quarantine(audit::quarantine(cx, wanted).await?)
        }
        _ => return Ok(None),
    }))
}
