//! Reads the entry that marks a restore: it says which record this one continues, and from which size.

use chrono::DateTime;
use hansard_domain::meta::MetaAction;
use hansard_domain::restored::Statement;
use hansard_domain::{Content, Header, Kind, ShardId};
use hansard_evidence::Checkpoint;

/// What an entry says of a restore, if it is one of a record that goes on.
pub(super) fn statement(header: &Header, content: &[u8]) -> Option<Statement> {
    if header.kind != Kind::Restored {
        return None;
    }
    let text = if header.shard == ShardId::META {
        let Ok(MetaAction::Restore { statement, .. }) = MetaAction::of_entry(header.kind, content) else { return None };
        statement
    } else {
        Content::decode(content).ok()?.reason?
    };
    text.parse().ok()
}

/// Describes a restore in a line of the report.
pub(super) fn describe(shard: ShardId, statement: &Statement) -> String {
    let Statement { cluster, size, until_us, source, by: [one, other], .. } = statement;
    let until =
        DateTime::from_timestamp_micros(*until_us).map_or_else(|| until_us.to_string(), |time| time.to_rfc3339());
    format!(
        "shard {shard} was restored: it goes on from {size} entries of cluster {cluster}, from {source}; nothing is missing until {until}; by \
         {one} and {other}"
    )
}

/// How many entries of an earlier checkpoint the restore has lost.
pub(super) fn lost(statement: &Statement, before: &Checkpoint) -> u64 {
    before.size.saturating_sub(statement.size)
}
