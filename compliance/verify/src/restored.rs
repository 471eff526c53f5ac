//! Reads the entry that marks a restore. It states which audit log was continued, and from which size.

use anyhow::Result;
use chrono::DateTime;
use hansard_command::text;
use hansard_domain::meta::MetaAction;
use hansard_domain::restored::Statement;
use hansard_domain::{Body, Content, Header, Kind, ShardId, stored_text};
use hansard_evidence::{Checkpoint, node_name};

use super::copies::count_missing;
use super::trusted::TrustedState;

/// Returns the restore statement of a `Restored` entry, or `None` for any other or a malformed entry.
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

pub(super) fn describe(shard: ShardId, statement: &Statement) -> String {
    let Statement { cluster, size, until_us, source, by: [one, other], .. } = statement;
    if *size == 0 && *until_us == 0 {
        return format!(
            "shard {shard} was restarted empty by {one} and {other}: any entries that it had in cluster {cluster} are lost"
        );
    }
    let source = stored_text::display_source(source);
    let until =
        DateTime::from_timestamp_micros(*until_us).map_or_else(|| until_us.to_string(), |time| time.to_rfc3339());
    format!(
        "shard {shard} was restored from {source} by {one} and {other}: it continues from {size} entries of cluster \
         {cluster}; nothing is missing up to {until}"
    )
}

/// Describes the changes that may have been lost in the forced failover that this entry records. Each shard and each
/// room has such an entry.
pub(super) fn loss(header: &Header, body: &Body) -> Option<String> {
    let (Kind::Restored | Kind::RoomRestored, Body::Kept { content, .. }) = (header.kind, body) else { return None };
    let (office, since_us) = match statement(header, &content.open()) {
        Some(statement) => (statement.lost_office()?.to_owned(), statement.until_us),
        None => {
            let content = Content::decode(&content.open()).ok()?;
            (content.lost_office?, content.lost_since?.parse().ok()?)
        }
    };
    Some(text::may_be_lost(&office, &text::utc_time(since_us), &text::utc_time(header.time_us)))
}

/// Finds the restore or forced failover that ended the history to which a trusted checkpoint belongs. A failover keeps
/// the cluster id, so it matches only if one of the lost voters signed the checkpoint.
pub(super) fn ending_statement<'a>(
    statements: &'a [Statement],
    checkpoint: &Checkpoint,
    known: &TrustedState,
) -> Option<&'a Statement> {
    let signed = |node: &u64| known.is_signed_by(checkpoint, &node_name(checkpoint.origin.cluster, *node));
    let mut ours = statements.iter().filter(|statement| statement.cluster == checkpoint.origin.cluster);
    ours.find(|statement| statement.lost_voters().is_none_or(|lost| lost.iter().any(signed)))
}

/// Describes how many entries of an earlier checkpoint a restore or forced failover lost, if any.
pub(super) fn lost(statement: &Statement, checkpoint: &Checkpoint) -> Option<String> {
    let lost = checkpoint.size.checked_sub(statement.size).filter(|lost| *lost > 0)?;
    let by = if statement.lost_voters().is_some() { "failover" } else { "restore" };
    Some(format!("the last {lost} of {} known entries were lost in the {by}", checkpoint.size))
}

/// Formats a finding if the evidence shows required entries up to `until_us` that were lost. The log that `before`
/// belongs to was cut to `kept` entries. A checkpoint by itself has no times, so it shows nothing.
pub(super) fn lost_until(
    known: &TrustedState,
    (before, kept): (&Checkpoint, u64),
    until_us: i64,
    should_contain: &dyn Fn(&Header) -> bool,
) -> Result<Option<String>> {
    let missing = match known.copies.iter().find(|copy| (copy.origin, copy.size) == (before.origin, before.size)) {
        Some(copy) => copy.describe_from(kept, &|header| header.time_us <= until_us && should_contain(header))?,
        None => (known.watched.get(&before.origin))
            .filter(|newest| (kept + 1..=before.size).contains(&newest.size) && newest.time_us <= until_us)
            .map(|newest| count_missing(newest.size - kept)),
    };
    Ok(missing.map(|missing| {
        format!(
            "shard {} is not complete up to --until: {missing}. A restore or failover lost them, so no later export \
             has them. Keep your evidence",
            before.origin.shard
        )
    }))
}
