//! Estimates the largest size of a node's answer to each call. Nodes limit the total on each link, and routers for each
//! person.

use hansard_domain::limits::{MAX_FOUND_BYTES, MAX_NOTES_BYTES, MAX_PAGE_BYTES};

use crate::cluster::v1::node_call::Call;
use crate::methods::Method;

/// KiB that any answer is reckoned with at most: a page of the largest size.
pub const MAX_ANSWER_KIB: u32 = 2_112;

/// KiB that a listing may have: 1,000 rooms with their names.
const LISTING_KIB: u32 = 256;

/// KiB that a listing of people may have: 1,000 accounts, most of which say little.
const PEOPLE_KIB: u32 = 1_024;

/// How large the answer of a public method may be.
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
    /// KiB that a node's answer is reckoned with.
    pub fn kib(self) -> u32 {
        match self {
            Self::Small => 0,
            Self::List => LISTING_KIB,
            Self::LongList => PEOPLE_KIB,
            Self::Page => page_kib(MAX_PAGE_BYTES),
            Self::Search => page_kib(MAX_FOUND_BYTES),
        }
    }
}

/// KiB that the answer to a call may have; 0 where it is a few rows at most, and no page. Each call stands here, so that a new one can't be forgotten.
pub fn answer_kib(call: &Call) -> u32 {
    match call {
        Call::Read(read) => Method::find(&read.method).map_or(0, |method| method.weight.kib()),
        Call::ReadShards(read) => Method::find(&read.method).map_or(0, |method| method.weight.kib()).max(LISTING_KIB),
        Call::ReadHistory(wanted) => match wanted.limit_bytes {
            0 => page_kib(MAX_PAGE_BYTES),
            asked => page_kib(MAX_PAGE_BYTES.min(asked as usize)),
        },
        Call::ReadThread(_)
        | Call::ReadPins(_)
        | Call::ReadMentions(_)
        | Call::LookAtShard(_)
        | Call::ExportMessages(_)
        | Call::AskReview(_) => page_kib(MAX_PAGE_BYTES),
        Call::Search(_) | Call::SearchRecord(_) => page_kib(MAX_FOUND_BYTES),
        Call::ScanPeople(_) | Call::ReadPeople(_) | Call::FindAccounts(_) | Call::ScanKeeping(_) => PEOPLE_KIB,
        // Reasons and notes stand in these, up to a thousand of them.
        Call::Quarantine(_) | Call::LookAtSent(_) | Call::CheckRooms(_) | Call::ReadPolicy(_) => PEOPLE_KIB,
        Call::RehearseRooms(_) => PEOPLE_KIB,
        // Routers of the second feature level ask for a thousand people at once.
        Call::ReadNotes(wanted) => {
            let all = u32::try_from(wanted.people.len() * MAX_NOTES_BYTES / 1_024 + 1).unwrap_or(u32::MAX);
            all.min(MAX_ANSWER_KIB)
        }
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
        // Answers of a few rows at most.
        Call::Propose(_)
        | Call::Claim(_)
        | Call::ReuseRoom(_)
        | Call::FindOutcome(_)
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
        | Call::CountGuess(_)
        | Call::CountLeavers(_) => 0,
    }
}

/// An entry weighs more than its content, and the last one may cross the bound.
fn page_kib(bytes: usize) -> u32 {
    u32::try_from(2 * bytes / 1_024 + 32).expect("pages are bounded")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::v1::{ReadHistory, ReadNotes};

    #[test]
    fn notes_weigh_as_much_as_people_may_have_written() {
        let of = |people| answer_kib(&Call::ReadNotes(ReadNotes { people: vec![vec![1; 16].into(); people], kind: 1 }));
        assert_eq!((of(1), of(128), of(1_000)), (9, 1_025, MAX_ANSWER_KIB));
    }

    #[test]
    fn no_page_weighs_more_than_any_answer_may() {
        assert!(answer_kib(&Call::ReadHistory(ReadHistory::default())) <= MAX_ANSWER_KIB);
    }
}
