//! Reads for clients and workers: pure functions of a shard's rows that return what the caller may see.

pub mod acknowledgements;
pub(crate) mod archive_plan;
pub mod attached;
pub mod audit;
pub mod branches;
pub mod busiest;
mod current;
pub mod drafts;
pub(crate) mod expiring_requests;
pub mod facts;
pub mod failover;
pub mod feed;
pub mod file;
pub mod first_level;
mod followed;
pub mod group_links;
pub mod history;
pub mod hooks;
pub mod imported;
pub mod kept_ranges;
pub mod labels;
pub mod link_preview;
mod list_versions;
pub mod members;
pub mod mentions;
mod newest_first;
pub mod notifications;
pub mod office;
pub mod pins;
pub mod profile;
pub mod profile_emoji;
pub mod quarantine;
pub mod reactions;
pub mod reactors;
pub mod replay;
pub mod retention;
pub mod retries;
pub mod reviews;
pub mod room_files;
pub mod room_list;
pub mod rooms;
pub mod saved;
pub mod scheduled;
pub mod search;
pub mod sent;
mod since;
pub mod stored;
pub mod subtrees;
pub mod threads;
pub mod unread;
pub mod unread_summary;

pub use attached::{Attached, attached};
pub use busiest::{Busiest, Written, busiest, busiest_rooms};
pub use facts::{facts, first_outcome, membership};
pub use feed::{feed, room_head};
pub use file::{file, file_state, if_clean};
pub use followed::{FollowedView, followed_threads};
pub use history::{HistoryRequest, Page, history};
pub use list_versions::list_versions;
pub use members::{MemberView, Members, current_members, members};
pub use mentions::{MentionView, inbox, mentions};
pub use pins::pins;
pub use quarantine::{Quarantined, quarantine};
pub use reactions::{Reaction, Reactions};
pub use reviews::{QueueCursor, Reviewed, destination, is_in_extents, review, reviewed_content, reviews, unsent_texts};
pub use rooms::{RoomFilter, RoomView, list_rooms, room_ids, room_state, room_view};
pub use search::{RoomSight, messages, sights};
pub use sent::{Sent, SentIn, is_responding, sent};
pub use stored::{EntryLocation, StoredBlock, each_block};
pub use subtrees::{root_at, subtrees};
pub use threads::{ThreadPage, ThreadView, thread};
pub(crate) use unread::outline;
pub use unread::{Unread, UnreadBudget, unread, unread_all};
pub use unread_summary::{UnreadRoom, UnreadSummary, unread_summary};

pub use crate::lookup::entry_index::is_entry_index_complete;
pub use crate::lookup::leaf::{self, Leaf, leaf};
pub use crate::lookup::listing::Listing;
pub use crate::lookup::record::{self, OpaqueEntry, RecordEntry, cursors, record, record_root, record_size};
pub use crate::lookup::selection::selected;
pub use crate::model::time_index::is_time_index_complete;

use crate::audit_log::head::Head;
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::level::FIRST;
use crate::lookup::events::event;
use crate::lookup::listing::ids_after;
use crate::model::member::Member;
use crate::model::room::{Room, Visibility};
use crate::rules::authorize::non_member_refusal;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the shard's current feature level, or `None` if its audit log is empty.
pub fn level<R: Rows>(rows: &R) -> Result<Option<u64>, R::Error> {
    let head = rows.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
    Ok(head.map(|head| head.level.max(FIRST)))
}

/// Returns the time of the audit log's newest entry in microseconds UTC, or 0 if the log is empty.
pub fn last_us<R: Rows>(rows: &R) -> Result<i64, R::Error> {
    let head = rows.get(Table::Head, keys::SINGLE)?.map(|row| expect_intact(Head::decode(&row), Table::Head));
    Ok(head.map_or(0, |head| head.last_us))
}

/// Whether a user can be approved for this room, regardless of its other members. DMs are excluded, so that approvers
/// cannot probe for them.
pub fn is_approvable<R: Rows>(rows: &R, id: RoomId) -> Result<bool, R::Error> {
    Ok(room(rows, id)?.is_some_and(|room| room.visibility != Visibility::Direct))
}

pub(crate) fn room<R: Rows>(rows: &R, id: RoomId) -> Result<Option<Room>, R::Error> {
    Ok(rows.get(Table::Room, id.as_bytes())?.map(|row| expect_intact(Room::decode(&row), Table::Room)))
}

pub(crate) fn member<R: Rows>(rows: &R, room: RoomId, person: PersonId) -> Result<Option<Member>, R::Error> {
    let row = rows.get(Table::Member, &keys::member(room, person))?;
    Ok(row.map(|row| expect_intact(Member::decode(&row), Table::Member)))
}

/// Returns a room and a user's current membership of it, or the refusal that a non-member gets.
fn require_member<R: Rows>(
    rows: &R,
    id: RoomId,
    person: PersonId,
) -> Result<Result<(Room, Member), Refusal>, R::Error> {
    let Some(room) = room(rows, id)? else { return Ok(Err(Refusal::RoomUnknown)) };
    Ok(match member(rows, id, person)? {
        Some(member) if member.is_current() => Ok((room, member)),
        former => Err(non_member_refusal(&room, former.as_ref())),
    })
}

/// A page from a scan of a bounded number of rows. It may be empty although more pages follow.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Scan<T, C> {
    pub items: Vec<T>,
    /// The cursor for the next page, or `None` at the end.
    pub next: Option<C>,
}

impl<T, C> Default for Scan<T, C> {
    fn default() -> Self {
        Self { items: Vec::new(), next: None }
    }
}
