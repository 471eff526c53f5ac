//! The rules of Hansard: pure and deterministic, without IO, clock or randomness.
//!
//! This crate contains everything that replicas must agree on: ids and limits, the formats of commands and rows, room
//! permissions, [`Shard::apply`] (the only transition of a room shard), the audit log with its RFC 6962 tree, the
//! cluster's own state in [`meta`], and the [`placement`] algorithms.

pub mod archive;
mod audit_log;
mod base;
mod commands;
mod crypto;
mod dedup;
#[doc(hidden)]
pub mod fuzzing;
pub mod level;
pub mod limits;
mod lookup;
pub mod meta;
mod model;
pub mod placement;
mod proposal;
mod quota;
pub mod read;
mod rules;
pub mod shard;
mod stage;
mod store;

// Public modules are re-exported at the root, so that other crates do not depend on this crate's folder layout.
pub use audit_log::selector::{MEMBERSHIP_KINDS, Selector};
pub use audit_log::{record, restored};
pub use base::{bug, ids, kind, matching, part, refusal, stored_text};
pub use crypto::{envelope, tree};
pub use model::{content, entry, file, hook, import, link_preview, room};
pub use proposal::action::checks;
pub use proposal::{command, outcome};
pub use read::office;
pub use rules::authorize;
pub use store::rows;

pub use audit_log::event::{ContentState, EventRow};
pub use audit_log::event_block::{Secret, decode_events, secrets};
pub use audit_log::record::Header;
pub use base::bug::Bug;
pub use base::hook_url::{HookUrl, Host, UrlError};
pub use base::ids::{
    ClusterId, CollectionId, CredentialId, ErasureId, FileId, GroupId, HoldId, IdError, NodeId, PersonId, RequestId,
    RoomId, ScopeId, ShardId, TokenHash,
};
pub use base::kind::Kind;
pub use base::network::{Network, NetworkError};
pub use base::refusal::{Refusal, RefusalKind};
pub use base::wire::CodecError;
pub use crypto::envelope::{Body, Commitment, Envelope, Salt};
pub use model::content::Content;
pub use model::cursor::Cursor;
pub use model::entry::{Entry, Gap, GapReason, RoomEvent};
pub use model::file::{File, FileKey, FileState, FileStates, Verdict};
pub use model::group_link::{Audience, GroupLink};
pub use model::member::{Interval, Member};
pub use model::room::{Notify, Origin, Role, Room, RoomSettings, Visibility};
pub use model::timer::{Task, Timer};
pub use model::visible_ranges::VisibleRanges;
pub use proposal::batch::Batch;
pub use proposal::command::{Action, Command};
pub use proposal::outcome::Outcome;
pub use proposal::review::{Decided, Decision, Review, ReviewItem, ReviewReason};
pub use rules::authorize::{Facts, LoadedFacts, Target, authorize};
pub use rules::meeting::Meeting;
pub use rules::rule_id::{COUNTED_REFUSAL, RuleId};
pub use shard::{Applied, Shard};
pub use stage::updates::RoomUpdates;
pub use store::rows::{Change, Key, MemRows, Rows, Table};

#[cfg(test)]
mod testkit;

#[cfg(test)]
mod properties;
