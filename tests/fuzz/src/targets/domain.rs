//! Targets for the `domain` formats that are stored in the log and sent between nodes.

use bytes::Bytes;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::compliance::audit::{AuditEvent, RetentionTarget};
use hansard_domain::meta::{MetaBatch, MetaCommand, MetaOutcome};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Batch, CodecError, Content, Header, HoldId, Outcome, file};

use crate::corpus::golden::{lines, values};
use crate::property::{canonical, round_trips_exactly};
use crate::target::{Target, Verdict};

pub(super) const TARGETS: [Target; 10] = [
    Target::new("domain/batch", batches, batch),
    Target::new("domain/content", contents, content),
    Target::new("domain/files", file_texts, file_text),
    Target::new("domain/outcome", outcomes, outcome),
    Target::new("domain/header", headers, header),
    Target::new("domain/record-entry", record_entries, record_entry),
    Target::new("domain/record-deed", audit_events, audit_event),
    Target::new("domain/meta-batch", meta_batches, meta_batch),
    Target::new("domain/meta-command", meta_commands, meta_command),
    Target::new("domain/meta-outcome", meta_outcomes, meta_outcome),
];

fn batches() -> Vec<Vec<u8>> {
    let first = values(include_str!("../../../../domain/tests/golden/batch.hex"));
    [first, values(include_str!("../../../../domain/tests/golden/level2_talk_batch.hex"))].concat()
}

fn batch(input: &[u8]) -> Verdict {
    canonical(input, |bytes| {
        let batch = Batch::decode(&Bytes::copy_from_slice(bytes))?;
        Ok::<_, CodecError>(batch.encode().to_vec())
    })
}

fn contents() -> Vec<Vec<u8>> {
    let field = |text: &str| Some(text.to_owned());
    let full = Content {
        picture: Some("89504e47".into()),
        attachment_bytes: field("12"),
        hook: field("command"),
        url: field("https://ci.example.com/run"),
        host: field("ci.example.com"),
        sent: field("3,7-9"),
        withheld: field("4"),
        recovered: Some("1700000000000000".into()),
        lost_office: Some("bangalore".into()),
        lost_since: Some("1700000000000000".into()),
        due: field("9"),
        text: field("hello"),
        name: field("a room"),
        topic: field("Grüße ✓"),
        reason: field("why"),
        reaction: field("✓"),
        mentions: Some("1a".repeat(32)),
        groups: Some("2b".repeat(16)),
        all: field(""),
        automatic: field(""),
        call: field(""),
        also_in_room: field(""),
        previews: field("a preview"),
        imported: field("slack\n7\n\n5.000001\nU1"),
        gone: field("4 17 18"),
        files: field("a file"),
        verdict: field("a verdict"),
        confirmed: field(""),
        written: field("1"),
        reviewer: Some("1a".repeat(16)),
        rules: field("a rule"),
        through: field("17"),
        origin: Some("3c".repeat(16)),
        branch: Some("4d".repeat(16)),
    };
    [Content::text("hello"), full, Content::text("x".repeat(300))].map(|content| content.encode().to_vec()).to_vec()
}

fn content(input: &[u8]) -> Verdict {
    // The fields extend to the end of the input, so a prefix can be valid content too.
    round_trips_exactly(input, |bytes| Content::decode(bytes).map(|content| content.encode().to_vec()))
}

fn file_texts() -> Vec<Vec<u8>> {
    let file = |name: &str| format!("{} {} {} 68 image/png {name}", "1a".repeat(16), "2b".repeat(32), "3c".repeat(32));
    let two = format!("{}\n{}", file("a b.png"), file("Grüße").replace("1a", "1b"));
    [file("x"), two, "2 infected 1766000000\nClamAV 1.4.6\nEicar".to_owned()].map(String::into_bytes).to_vec()
}

/// The file list of a message, or a scanner's verdict on one file.
fn file_text(input: &[u8]) -> Verdict {
    round_trips_exactly(input, |bytes| {
        let text = std::str::from_utf8(bytes).map_err(|_| "no text")?;
        let files = file::files(text).map(|files| file::files_text(&files));
        let again = files.or_else(|| file::Verdict::read(text).map(|verdict| verdict.to_string()));
        again.map(String::into_bytes).ok_or("neither")
    })
}

fn outcomes() -> Vec<Vec<u8>> {
    values(include_str!("../../../../domain/tests/golden/outcome.hex"))
}

fn outcome(input: &[u8]) -> Verdict {
    canonical(input, |bytes| Outcome::decode(bytes).map(|outcome| outcome.encode()))
}

fn headers() -> Vec<Vec<u8>> {
    values(include_str!("../../../../domain/tests/golden/header.hex"))
}

fn header(input: &[u8]) -> Verdict {
    canonical(input, |bytes| Header::decode(bytes).map(|header| header.encode()))
}

fn record_entries() -> Vec<Vec<u8>> {
    values(include_str!("../../../../domain/tests/golden/record_feed.hex"))
}

fn record_entry(input: &[u8]) -> Verdict {
    canonical(input, |bytes| RecordEntry::decode(&Bytes::copy_from_slice(bytes)).map(|entry| entry.encode()))
}

fn audit_events() -> Vec<Vec<u8>> {
    let less = ApprovalAction::ShortenRetention { target: RetentionTarget::Everything, rule: Some(86_400) };
    let changes = [None, Some(ApprovalAction::LiftHold(HoldId::from_bytes([7; 16]))), Some(less)].into_iter().cycle();
    let entries = record_entries().into_iter().map(|entry| RecordEntry::decode(&entry.into()).expect("golden"));
    let events =
        entries.zip(changes).map(|(entry, change)| AuditEvent { case: "2026-14".to_owned(), approval: change, entry });
    events.map(|event| event.encode()).collect()
}

fn audit_event(input: &[u8]) -> Verdict {
    canonical(input, |bytes| AuditEvent::decode(&Bytes::copy_from_slice(bytes)).map(|event| event.encode()))
}

fn meta_batches() -> Vec<Vec<u8>> {
    let accounts = values(include_str!("../../../../domain/tests/golden/level2_accounts.hex"));
    let first_level = lines(include_str!("../../../../domain/tests/golden/meta_batch.hex"));
    first_level.filter(|(kind, _)| *kind != "RoomMoved").map(|(_, batch)| batch).chain(accounts).collect()
}

fn meta_batch(input: &[u8]) -> Verdict {
    canonical(input, |bytes| {
        let batch = MetaBatch::decode(&Bytes::copy_from_slice(bytes))?;
        Ok::<_, CodecError>(batch.encode().to_vec())
    })
}

fn meta_commands() -> Vec<Vec<u8>> {
    let batches = meta_batches().into_iter().map(|batch| MetaBatch::decode(&batch.into()).expect("golden"));
    batches.flat_map(|batch| batch.commands).map(|command| command.encode().to_vec()).collect()
}

fn meta_command(input: &[u8]) -> Verdict {
    canonical(input, |bytes| {
        let command = MetaCommand::decode(&Bytes::copy_from_slice(bytes))?;
        Ok::<_, CodecError>(command.encode().to_vec())
    })
}

fn meta_outcomes() -> Vec<Vec<u8>> {
    values(include_str!("../../../../domain/tests/golden/meta_outcome.hex"))
}

fn meta_outcome(input: &[u8]) -> Verdict {
    canonical(input, |bytes| MetaOutcome::decode(bytes).map(|outcome| outcome.encode()))
}
