//! Reads the entry that marks a restore. It states which audit log was continued, and from which size.

use chrono::DateTime;
use hansard_command::text;
use hansard_domain::meta::MetaAction;
use hansard_domain::restored::Statement;
use hansard_domain::tree::Hash;
use hansard_domain::{Body, Content, Header, Kind, ShardId, stored_text};
use hansard_evidence::{Checkpoint, node_name};

use super::copies::RecordCopy;
use super::report::Report;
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

/// Like [`ending_statement`], for a trusted copy.
pub(super) fn ending_of_copy<'a>(
    statements: &'a [Statement],
    copy: &RecordCopy,
    known: &TrustedState,
) -> Option<&'a Statement> {
    let unsigned = Checkpoint { origin: copy.origin, size: copy.size, root: Hash::default() };
    let signed =
        known.of_shard(copy.origin.shard).into_iter().find(|it| it.origin == copy.origin && it.size == copy.size);
    ending_statement(statements, &signed.unwrap_or(unsigned), known)
}

/// Finds a trusted copy from before `ending` that has all of the entries that it kept.
pub(super) fn copy_of_kept<'a>(
    statements: &[Statement],
    ending: &Statement,
    shard: ShardId,
    known: &'a TrustedState,
) -> Option<&'a RecordCopy> {
    let mut copies = known.copies.iter().filter(|copy| copy.origin.shard == shard && copy.size >= ending.size);
    copies.find(|copy| ending_of_copy(statements, copy, known) == Some(ending))
}

/// Reports that `ending` has lost the last entries of a trusted checkpoint. The checkpoint then proves nothing about the
/// entries that were kept, so they count as checked only if `is_compared` with a copy.
pub(super) fn report_lost(report: &mut Report, ending: &Statement, before: &Checkpoint, is_compared: bool) {
    let (shard, lost) = (before.origin.shard, before.size - ending.size);
    let by = if ending.lost_voters().is_some() { "failover" } else { "restore" };
    report
        .details
        .push(format!("shard {shard}: the last {lost} of {} known entries were lost in the {by}", before.size));
    report.lacks_known_entries = true;
    let unchecked = format!(
        "shard {shard}: only an earlier full export or a witness folder can show that the {} entries that the {by} \
         kept are unaltered",
        ending.size
    );
    if !is_compared && ending.size > 0 && !report.unchecked.contains(&unchecked) {
        report.unchecked.push(unchecked);
    }
}
