//! Estimates the maximum size of a node's response to each call. Nodes limit the total per link, and routers limit it
//! per user.

use hansard_domain::limits::{MAX_NOTES_BYTES, MAX_PAGE_BYTES, MAX_SEARCH_PAGE_BYTES};

use crate::cluster::v1::{ReadHistory, node_call::Call};
use crate::methods::{Method, Unary};
use crate::v1::GetPeopleRequest;

/// The largest estimate for any response, in KiB: a page of the maximum size.
pub const MAX_RESPONSE_KIB: u32 = 2_112;

/// The estimate for a list, in KiB: 1,000 rooms with their names.
const LISTING_KIB: u32 = 256;

/// The estimate for a list of users, in KiB: 1,000 accounts, most of them with short profiles.
const PEOPLE_KIB: u32 = 1_024;

/// The size of a user's id in an encoded public request, at least.
const ENCODED_ID_BYTES: usize = 32;

/// The maximum number of rooms in a `ReadHistories` call.
pub const MAX_BATCHED_HISTORIES: usize = 32;

/// A node adds no further page to the reply to `ReadHistories` once it has this size, in KiB.
pub const BATCHED_HISTORIES_KIB: u32 = 64;

/// The size class of a public method's response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Weight {
    /// A few rows at most.
    Small,
    /// A thousand items with a name each.
    List,
    /// A thousand items with some lines of text each.
    LongList,
    /// A page of messages.
    Page,
    /// The hits of a search.
    Search,
}

impl Weight {
    /// Returns the estimated maximum size of a node's response, in KiB.
    pub fn kib(self) -> u32 {
        match self {
            Self::Small => 0,
            Self::List => LISTING_KIB,
            Self::LongList => PEOPLE_KIB,
            Self::Page => page_kib(MAX_PAGE_BYTES),
            Self::Search => page_kib(MAX_SEARCH_PAGE_BYTES),
        }
    }
}

/// Returns the estimated maximum size of the response to a call in KiB, or 0 if it is only a few rows. The match is
/// exhaustive, so that a new call cannot be forgotten.
pub fn response_kib(call: &Call) -> u32 {
    match call {
        // Every session reads a few profiles when it starts, so these calls must not count as a full list.
        Call::Read(read) if read.method == GetPeopleRequest::PATH => {
            u32::try_from(read.request.len() / ENCODED_ID_BYTES + 1).map_or(PEOPLE_KIB, |kib| kib.min(PEOPLE_KIB))
        }
        Call::Read(read) => Method::find(&read.method).map_or(0, |method| method.weight.kib()),
        Call::ReadShards(read) => Method::find(&read.method).map_or(0, |method| method.weight.kib()).max(LISTING_KIB),
        Call::ReadHistory(request) => history_kib(request),
        Call::ReadHistories(batch) => {
            let last_page = batch.reads.iter().flat_map(|it| &it.read).map(history_kib).max().unwrap_or(0);
            MAX_RESPONSE_KIB.min(BATCHED_HISTORIES_KIB + last_page)
        }
        Call::ReadThread(_)
        | Call::ReadPins(_)
        | Call::ReadMentions(_)
        | Call::LookAtShard(_)
        | Call::ExportMessages(_)
        | Call::AskReview(_) => page_kib(MAX_PAGE_BYTES),
        Call::Search(_) | Call::SearchRecord(_) => page_kib(MAX_SEARCH_PAGE_BYTES),
        Call::ScanPeople(_) | Call::ReadPeople(_) | Call::FindAccounts(_) | Call::ScanKeeping(_) => PEOPLE_KIB,
        // These responses contain up to a thousand reasons and notes.
        Call::Quarantine(_) | Call::LookAtSent(_) | Call::CheckRooms(_) | Call::ReadPolicy(_) => PEOPLE_KIB,
        Call::RehearseRooms(_) => PEOPLE_KIB,
        // Routers at the second feature level request a thousand users at once.
        Call::ReadNotes(request) => {
            let all = u32::try_from(request.people.len() * MAX_NOTES_BYTES / 1_024 + 1).unwrap_or(u32::MAX);
            all.min(MAX_RESPONSE_KIB)
        }
        // These responses list a reason for each member, item or file at most, and a request fits in a frame.
        Call::ImportRoom(_) | Call::ImportItems(_) | Call::PreviewImportRoom(_) | Call::WithdrawImport(_) => 32,
        Call::ScanRooms(_)
        | Call::ScanMembers(_)
        | Call::ReadUnread(_)
        | Call::ReadGroups(_)
        | Call::ScanMemberships(_)
        | Call::ScanActs(_)
        | Call::ScanStopped(_)
        | Call::ShareKeys(_)
        | Call::ReadCredentials(_)
        | Call::ReadHashes(_)
        | Call::ReadSigners(_) => LISTING_KIB,
        // These responses have a few rows at most.
        Call::Propose(_)
        | Call::Claim(_)
        | Call::ReuseRoom(_)
        | Call::FindOutcome(_)
        | Call::ResolveHook(_)
        | Call::CheckHook(_)
        | Call::ClaimConversation(_)
        | Call::FindImportedRooms(_)
        | Call::EnterBranch(_)
        | Call::Ping(_)
        | Call::ReportRefusals(_)
        | Call::ReadRoom(_)
        | Call::ResolvePerson(_)
        | Call::Operate(_)
        | Call::ReadStatus(_)
        | Call::ChangeMeta(_)
        | Call::FollowHolds(_)
        | Call::EraseContents(_)
        | Call::FindNextRoom(_)
        | Call::FindMembership(_)
        | Call::FindRoom(_)
        | Call::ReadFile(_)
        | Call::ReadRecordCheckpoint(_)
        | Call::TakeTurn(_)
        | Call::LeaseGroupDm(_)
        | Call::CountGuess(_)
        | Call::CopyGuess(_)
        | Call::RecordOffboarding(_)
        | Call::CountLeavers(_) => 0,
    }
}

fn history_kib(request: &ReadHistory) -> u32 {
    match request.limit_bytes {
        0 => page_kib(MAX_PAGE_BYTES),
        limit => page_kib(MAX_PAGE_BYTES.min(limit as usize)),
    }
}

/// Adds headroom, because an entry is larger than its content and a page's last entry may exceed the limit.
fn page_kib(bytes: usize) -> u32 {
    u32::try_from(2 * bytes / 1_024 + 32).expect("pages are bounded")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::v1::{Read, ReadNotes};

    #[test]
    fn get_people_estimate_grows_with_users_up_to_cap() {
        let of = |people| {
            let request = prost::Message::encode_to_vec(&GetPeopleRequest { ids: vec!["0".repeat(32); people] }).into();
            response_kib(&Call::Read(Read { method: GetPeopleRequest::PATH.to_owned(), request, ..Read::default() }))
        };
        assert_eq!((of(0), of(1), of(100), of(1_000)), (1, 2, 107, PEOPLE_KIB));
    }

    #[test]
    fn read_notes_estimate_grows_with_users_up_to_cap() {
        let of =
            |people| response_kib(&Call::ReadNotes(ReadNotes { people: vec![vec![1; 16].into(); people], kind: 1 }));
        assert_eq!((of(1), of(128), of(1_000)), (9, 1_025, MAX_RESPONSE_KIB));
    }

    #[test]
    fn estimated_size_of_history_response_is_within_maximum() {
        assert!(response_kib(&Call::ReadHistory(ReadHistory::default())) <= MAX_RESPONSE_KIB);
    }
}
