//! Converts audit events, and describes each in a line of text.

use bytes::Bytes;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::compliance::audit::{AuditAction, AuditEvent, MinRetention, RetentionTarget};
use hansard_domain::meta::compliance::imports::{ImportAction, ImportCount};
use hansard_domain::meta::compliance::policy::Zone;
use hansard_domain::meta::identity::{AccountAction, Attribute, InvitationAction};
use hansard_domain::{ErasureId, read::RecordEntry, stored_text::display_event};

use super::{clamped_timestamp, optional_timestamp, person_text};
use crate::v1;

/// Converts a row of the audit event list. Returns `None` if the row cannot be decoded.
pub fn audit_event(_key: &[u8], row: &[u8]) -> Option<v1::RecordDeed> {
    let AuditEvent { case, approval: change, entry } = AuditEvent::decode(&Bytes::copy_from_slice(row)).ok()?;
    let action = entry.content().and_then(|content| AuditAction::from_content(entry.header.kind, &content).ok());
    let (reason, room, details) = match &action {
        Some(AuditAction::Access { reason, room, details, .. }) => (reason.clone(), *room, display_event(details)),
        Some(AuditAction::Export { reason, room, details, .. }) => (reason.clone(), *room, details.clone()),
        Some(AuditAction::RecordErasure { ground, room, details, .. }) => {
            (ground.clone(), *room, display_event(details))
        }
        Some(AuditAction::PlaceHold { reason, hold, .. }) => (reason.clone(), None, format!("hold {hold}")),
        Some(AuditAction::SaveCase { title, closed, .. }) => {
            (String::new(), None, if *closed { format!("closed: {title}") } else { title.clone() })
        }
        Some(AuditAction::RequestScope { scope, auditor, .. }) => {
            (String::new(), None, format!("scope {scope} for {auditor}"))
        }
        Some(AuditAction::EndScope { scope }) => (String::new(), None, format!("scope {scope}")),
        Some(AuditAction::SetRetention { target, rule }) => (String::new(), None, describe_retention(*target, *rule)),
        Some(AuditAction::SetMinRetention { target, minimum }) => {
            (String::new(), None, describe_min_retention(*target, *minimum))
        }
        Some(AuditAction::RequestErasure { ground, room, person, details, .. }) => {
            let id = ErasureId::derive(*room, *person, details);
            let details =
                person.map_or_else(|| format!("messages {details}"), |person| format!("all messages of {person}"));
            (ground.clone(), Some(*room), format!("early erasure {id}: {details}"))
        }
        Some(AuditAction::PublishNotice { address, .. }) => (String::new(), None, address.clone()),
        Some(AuditAction::AcceptNotice { version }) => (String::new(), None, format!("version {version}")),
        Some(AuditAction::SaveCollection { name, note, .. }) => (note.clone(), None, format!("collection {name}")),
        Some(AuditAction::Collect { name, messages, remove, note, .. }) => {
            let how = if *remove { "removed from" } else { "added to" };
            (note.clone(), None, format!("{} messages {how} collection {name}", messages.len()))
        }
        None => (
            String::new(),
            None,
            change.map(describe_change).or_else(|| describe_account_change(&entry)).unwrap_or_default(),
        ),
    };
    Some(v1::RecordDeed {
        index: entry.header.index,
        time: optional_timestamp(entry.header.time_us),
        kind: entry.header.kind.name().to_owned(),
        person: person_text(entry.header.actor),
        case,
        reason,
        room: room.map(|room| room.to_string()).unwrap_or_default(),
        what: details,
    })
}

/// Describes an import, or an account change made by an operator, a sponsor or the company's directory.
fn describe_account_change(entry: &RecordEntry) -> Option<String> {
    let action = AccountAction::from_content(entry.header.kind, &entry.content()?).ok()?;
    let (person, changes) = match action {
        AccountAction::ChangeAccount { person, changes, .. } => (person, changes),
        AccountAction::Import(action) => return Some(describe_import(&action, entry.header.epoch.unwrap_or_default())),
        AccountAction::LinkSubject { person, subject, .. } => {
            return Some(format!("{person} signs in as {subject} (additional subject)"));
        }
        AccountAction::MakeAccount { person, attributes, .. } => {
            let role = if attributes.has(Attribute::Sponsor) { "a guest" } else { "an employee" };
            return Some(format!("invited {person} as {role}"));
        }
        AccountAction::Invitation(InvitationAction::CreateLink { person, .. }) => {
            return Some(format!("link that sets the password of {person}"));
        }
        AccountAction::Invitation(InvitationAction::SetGuestEnd { person, ends_us }) => {
            return Some(match ends_us {
                0 => format!("deactivated {person}"),
                _ => format!("set the account of {person} to expire at {}", clamped_timestamp(ends_us)),
            });
        }
        _ => return None,
    };
    Some(if changes.has(Attribute::Cut) {
        format!("suspended {person}")
    } else if changes.has(Attribute::Inactive) {
        format!("deactivated {person}")
    } else if changes.mentions(Attribute::Inactive) {
        format!("reactivated {person}")
    } else if changes.mentions(Attribute::Ends) {
        let ends = changes.number(Attribute::Ends).map(clamped_timestamp);
        format!(
            "set the account of {person} to {}",
            ends.map_or("never expire".to_owned(), |ends| format!("expire at {ends}"))
        )
    } else {
        let zone = changes.number(Attribute::Zone).and_then(Zone::from_number).unwrap_or_default();
        format!("moved {person} to zone {}", zone.name())
    })
}

/// `assigned` is the number that a request was given.
fn describe_import(action: &ImportAction, assigned: u64) -> String {
    match action {
        ImportAction::Request { manifest } => {
            let period = manifest.first_us.zip(manifest.last_us).map(|(first_us, last_us)| {
                format!(", from {} to {}", clamped_timestamp(first_us), clamped_timestamp(last_us))
            });
            format!(
                "import {assigned}: {} export {:?} with SHA-256 {}: {} messages, {} rooms, {} files{}",
                manifest.source,
                manifest.file_name,
                manifest.sha256,
                manifest.messages,
                manifest.rooms,
                manifest.files,
                period.unwrap_or_default(),
            )
        }
        ImportAction::End { number, cancel, imported, omitted } => {
            let mut parts = vec![format!("{} import {number}", if *cancel { "cancelled" } else { "finished" })];
            for (label, counts) in [("imported", imported), ("omitted", omitted)] {
                let counts: Vec<_> =
                    counts.iter().map(|ImportCount { name, count }| format!("{name} {count}")).collect();
                parts.extend((!counts.is_empty()).then(|| format!("{label}: {}", counts.join(", "))));
            }
            parts.join("; ")
        }
        ImportAction::AddUser { number, person, .. } => format!("locked account {person} for import {number}"),
        ImportAction::MatchUser { number, imported_user, person, .. } if person == imported_user => {
            format!("import {number} took the imported user {imported_user} back from their account")
        }
        ImportAction::MatchUser { number, imported_user, person, slack_id } => {
            let user = if slack_id.is_empty() { imported_user.to_string() } else { slack_id.clone() };
            format!("import {number} handed the imported user {user} to {person}")
        }
    }
}

/// Describes the change that an approval request makes. Returns an empty string for changes unrelated to compliance.
fn describe_change(change: ApprovalAction) -> String {
    match change {
        ApprovalAction::GrantScope(scope) => format!("scope {scope}"),
        ApprovalAction::LiftHold(hold) => format!("lift hold {hold}"),
        ApprovalAction::ShortenRetention { target, rule } => describe_retention(target, rule),
        ApprovalAction::SetMinRetention { target, minimum } => describe_min_retention(target, minimum),
        ApprovalAction::EraseEarly(erasure) => format!("early erasure {erasure}"),
        ApprovalAction::ResetPassword(person) => format!("password reset link for {person}"),
        ApprovalAction::LockOut(person) => format!("deactivate {person} (requested by the directory)"),
        ApprovalAction::ChangeSignIns(directory) => format!("allow {directory} to change sign-in names for one day"),
        ApprovalAction::Import(number) => format!("import {number}"),
        ApprovalAction::WithdrawImport(number) => format!("withdraw import {number}"),
        ApprovalAction::SetOperator { .. }
        | ApprovalAction::SetOfficer { .. }
        | ApprovalAction::ActivatePolicy { .. }
        | ApprovalAction::TrustClocks { .. }
        | ApprovalAction::SetShard { .. }
        | ApprovalAction::RemoveOffice(_)
        | ApprovalAction::SetOffice(_)
        | ApprovalAction::Failover { .. }
        | ApprovalAction::DeclareLost { .. }
        | ApprovalAction::EndTokens(_) => String::new(),
    }
}

fn describe_min_retention(of: RetentionTarget, minimum: Option<MinRetention>) -> String {
    let strict = if minimum.is_some_and(|minimum| minimum.strict) { ", strict" } else { "" };
    format!("minimum retention for {}{strict}", describe_retention(of, minimum.map(|minimum| minimum.seconds)))
}

fn describe_retention(of: RetentionTarget, rule: Option<u64>) -> String {
    let of = match of {
        RetentionTarget::Everything => "everything".to_owned(),
        RetentionTarget::Room(room) => format!("room {room}"),
        RetentionTarget::Group(group) => format!("group {group}"),
    };
    match rule {
        None => format!("{of}: no rule"),
        Some(0) => format!("{of}: keep indefinitely"),
        Some(seconds) => format!("{of}: {seconds} s"),
    }
}
