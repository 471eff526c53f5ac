//! Evaluates the active policy for users and rooms, and caches the results. Nothing here proposes a command.

mod entrants;
pub(super) mod exclusions;
pub(super) mod history;
pub(super) mod imports;
mod meta_catch_up;
pub(super) mod permit_cache;
pub(super) mod room_policy;
pub(super) mod rosters;
pub(super) mod rules;
mod segment_index;
mod segment_queries;
