//! Serves the read calls of routers up to release 0.2. Newer routers send public requests instead. Remove this module
//! only when nodes no longer have to work with routers that old (ADR 26).

mod audit;
mod people;
mod rooms;

use hansard_proto::cluster::v1::{ReadPolicy, node_call::Call, node_reply::Outcome, read_policy::About};

use super::{
    handler::{Handler, handler},
    reads::ReadContext,
};

/// Returns the handler of a legacy read, or `None` for any other call.
pub(super) fn handle<'a>(cx: &'a ReadContext<'a>, call: &'a Call) -> Option<Handler<'a>> {
    Some(match call {
        Call::ReadRoom(params) => handler(rooms::get(cx, params), Outcome::Room),
        Call::ScanRooms(params) => handler(rooms::list(cx, params), Outcome::Rooms),
        Call::ScanMembers(params) => handler(rooms::members(cx, params), Outcome::Members),
        Call::ReadUnread(params) => handler(rooms::unread(cx, params), Outcome::Unread),
        Call::ReadThread(params) => handler(rooms::thread(cx, params), Outcome::Thread),
        Call::ReadPins(params) => handler(rooms::pins(cx, params), Outcome::Pins),
        Call::ReadMentions(params) => handler(rooms::mentions(cx, params), Outcome::Mentions),
        Call::ScanActs(params) => handler(people::approvals(cx, params), Outcome::Acts),
        Call::ReadPolicy(ReadPolicy { about: Some(About::Contacts(params)) }) => {
            handler(people::contacts(cx, params), Outcome::Policy)
        }
        Call::ReadPolicy(ReadPolicy { about: Some(About::Asks(params)) }) => {
            handler(people::contact_requests(cx, params), Outcome::Policy)
        }
        Call::ScanStopped(params) => handler(audit::stopped(cx, params), Outcome::Stopped),
        Call::ReadSigners(params) => handler(audit::signers(cx, params), Outcome::RecordEntries),
        Call::ReadHashes(params) => handler(audit::hashes(cx, params), Outcome::Hashes),
        Call::ReadRecordCheckpoint(params) => handler(audit::checkpoint(cx, params), Outcome::RecordCheckpoint),
        Call::LookAtShard(params) if params.seqs.is_empty() => handler(audit::access(cx, params), Outcome::Look),
        Call::AskReview(params) if params.decide.is_none() => handler(audit::reviews(cx, params), Outcome::Reviews),
        Call::Quarantine(params) if params.release.is_none() => {
            handler(audit::quarantine(cx, params), Outcome::Quarantine)
        }
        _ => return None,
    })
}
