//! Encodes an entry as a line of JSON.

use std::collections::BTreeMap;

use chrono::{DateTime, SecondsFormat};
use data_encoding::HEXLOWER;
use hansard_domain::level::COMMITMENTS_ONLY;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::compliance::policy::PolicyAction;
use hansard_domain::meta::identity::social::SocialAction;
use hansard_domain::meta::identity::{AccountAction, Attribute};
use hansard_domain::read::RecordEntry;
use hansard_domain::record::leaf_hashes;
use hansard_domain::tree::Hash;
use hansard_domain::{Body, Content, ContentState, Header, Kind, Refusal, Role, ShardId, Visibility};
use serde::Serialize;

use crate::imported::ImportMark;
use crate::masking::MaskedContent;

#[derive(Serialize)]
struct Line<'a> {
    shard: String,
    index: u64,
    time: String,
    kind: &'a str,
    actor: String,
    request_id: String,
    level: u64,
    rule: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    seq: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    person: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    target_seq: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    role: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    visibility: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<Refused>,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    subject_shard: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    epoch: Option<u64>,
    state: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    changed_by_seq: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    imported: Option<ImportMark>,
    /// The grounds on which parts of the content are masked. The commitment covers the unmasked content.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    blackened: &'a [String],
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    content: BTreeMap<&'a str, &'a str>,
    /// Binary content, such as that of the entries of `meta`.
    #[serde(skip_serializing_if = "Option::is_none")]
    content_hex: Option<String>,
    /// The user-written text in `content_hex`, for keyword searches.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    content_text: Vec<String>,
    leaf: String,
    /// Together with the salt or the commitment, this lets a verifier recompute the leaf hash.
    kind_number: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    salt: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commitment: Option<String>,
}

#[derive(Serialize)]
struct Refused {
    reason: String,
    count: u64,
    first: String,
    last: String,
    action_number: u16,
    reason_number: u16,
}

/// Appends a line for each selected entry. An unreadable entry is an error, since the export would be incomplete
/// without it.
pub fn write_all(
    entries: &[RecordEntry],
    selects: impl Fn(&RecordEntry) -> bool,
    out: &mut Vec<u8>,
) -> Result<(), String> {
    let selected: Vec<&RecordEntry> = entries.iter().filter(|entry| selects(entry)).collect();
    write_masked(&selected, |_| None, out)
}

/// Appends a line for each entry. `mask` returns the masked content of an entry, if any.
pub fn write_masked(
    entries: &[&RecordEntry],
    mask: impl Fn(&RecordEntry) -> Option<MaskedContent>,
    out: &mut Vec<u8>,
) -> Result<(), String> {
    let leaves = leaf_hashes(entries.iter().map(|entry| (entry.header, &entry.body)));
    entries.iter().zip(&leaves).try_for_each(|(entry, leaf)| write(entry, mask(entry), leaf, out))
}

fn write(entry: &RecordEntry, masked: Option<MaskedContent>, leaf: &Hash, out: &mut Vec<u8>) -> Result<(), String> {
    let header = &entry.header;
    let erased = matches!(entry.body, Body::Erased(_));
    let bytes = match entry.content() {
        Some(bytes) => bytes,
        None if erased => Default::default(),
        None => {
            let (index, shard) = (header.index, header.shard);
            return Err(format!("entry {index} of shard {shard} is encrypted with an unavailable key"));
        }
    };
    let (content, mask_grounds) = match masked {
        Some(MaskedContent { content, grounds }) => (Some(content), grounds),
        None if header.shard == ShardId::META => (None, Vec::new()),
        None => (Content::decode(&bytes).ok(), Vec::new()),
    };
    let refused = header.refused.map(|refused| Refused {
        reason: Refusal::from_number(refused.reason)
            .map_or_else(|| refused.reason.to_string(), |r| r.reason().to_owned()),
        count: refused.count,
        first: time(refused.first_us),
        last: time(refused.last_us),
        action_number: refused.action,
        reason_number: refused.reason,
    });
    let (salt, commitment) = match &entry.body {
        // Omit the salt, since it would let anyone confirm a guess of the masked text.
        body if !mask_grounds.is_empty() => (None, Some(HEXLOWER.encode(&body.commitment().0))),
        Body::Kept { salt, .. } => (Some(HEXLOWER.encode(&salt.0)), None),
        Body::Erased(commitment) => (None, Some(HEXLOWER.encode(&commitment.0))),
    };
    let line = Line {
        shard: header.shard.to_string(),
        index: header.index,
        time: time(header.time_us),
        kind: header.kind.name(),
        actor: header.actor.to_string(),
        request_id: header.request.to_string(),
        level: header.level,
        rule: header.rule,
        room: header.room.map(|id| id.to_string()),
        seq: header.seq,
        person: header.person.map(|id| id.to_string()),
        target_seq: header.target,
        role: header.role.map(role),
        visibility: header.visibility.map(visibility),
        refused,
        node: header.node.map(|id| id.to_string()),
        subject_shard: header.subject_shard.map(|id| id.to_string()),
        epoch: header.epoch,
        state: match entry.state {
            _ if erased
                && header.shard != ShardId::META
                && header.level >= COMMITMENTS_ONLY
                && matches!(header.kind, Kind::Refused | Kind::Claimed | Kind::SlotClaimed | Kind::Deferred) =>
            {
                "withheld"
            }
            _ if erased => "erased",
            ContentState::Shown => "shown",
            ContentState::Edited => "edited",
            ContentState::Redacted => "redacted",
            ContentState::Erased | ContentState::Expired => "erased",
        },
        changed_by_seq: (entry.changed_by > 0).then_some(entry.changed_by),
        imported: ImportMark::of(header, content.as_ref()),
        blackened: &mask_grounds,
        content: content.iter().flat_map(|content| content.named()).collect(),
        content_hex: (content.is_none() && !bytes.is_empty()).then(|| HEXLOWER.encode(&bytes)),
        content_text: content_text(header, &bytes),
        leaf: HEXLOWER.encode(leaf),
        kind_number: header.kind.number(),
        salt,
        commitment,
    };
    serde_json::to_writer(&mut *out, &line).map_err(|error| error.to_string())?;
    out.push(b'\n');
    Ok(())
}

/// Returns the kind that determines the layout of an entry's content. A refusal has the content of the refused action.
pub fn content_kind(header: &Header) -> Option<Kind> {
    header.refused.map_or(Some(header.kind), |refused| Kind::from_number(refused.action))
}

/// Returns the user-written text in an entry of `meta`. Verifiers recompute it, so it must not change for existing
/// entries.
pub fn content_text(header: &Header, content: &[u8]) -> Vec<String> {
    use Attribute::{AbsenceAnswer, AbsenceNote, Name, Office, Status, TimeZone, Title};
    let kind = content_kind(header).filter(|_| header.shard == ShardId::META);
    let mut texts = match kind.and_then(|kind| MetaAction::of_entry(kind, content).ok()) {
        Some(MetaAction::Account(
            AccountAction::MakeAccount { attributes, .. }
            | AccountAction::ChangeAccount { changes: attributes, .. }
            | AccountAction::AcceptInvitation { attributes, .. },
        )) => {
            let fields = [Name, Title, Office, TimeZone, AbsenceNote, AbsenceAnswer, Status];
            Vec::from(fields.map(|field| attributes.text(field).to_owned()))
        }
        Some(MetaAction::Account(AccountAction::Social(
            SocialAction::CreateGroup { name, .. }
            | SocialAction::RenameGroup { name, .. }
            | SocialAction::AddEmoji { name, .. }
            | SocialAction::RemoveEmoji { name },
        ))) => vec![name],
        Some(MetaAction::Account(AccountAction::Import(action))) => action.texts(),
        Some(MetaAction::Policy(PolicyAction::RequestContact { name, reason, .. })) => vec![name, reason],
        _ => Vec::new(),
    };
    texts.retain(|text| !text.is_empty());
    texts
}

pub fn time(time_us: i64) -> String {
    let time = DateTime::from_timestamp_micros(time_us);
    time.map_or_else(|| format!("{time_us} us"), |time| time.to_rfc3339_opts(SecondsFormat::Micros, true))
}

pub fn role(role: Role) -> &'static str {
    match role {
        Role::Owner => "owner",
        Role::Member => "member",
        Role::Guest => "guest",
    }
}

pub fn visibility(visibility: Visibility) -> &'static str {
    match visibility {
        Visibility::Public => "public",
        Visibility::Private => "private",
        Visibility::Direct => "direct",
        Visibility::Group => "group",
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn docs_and_python_verifier_list_every_content_field() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let read = |path: &str| fs::read_to_string(root.join(path)).unwrap();
        let (page, reader) = (read("docs/comply/entry-format.md"), read("tests/reader/export.py"));
        // A field number is in use if content with only that field, left empty, can be decoded.
        let values = (1..=u8::MAX).filter_map(|number| {
            let content = Content::decode(&[number, 0]).ok()?;
            let (name, _) = content.named().next()?;
            Some((number, name))
        });
        let values: Vec<(u8, &str)> = values.collect();
        assert!(values.len() > 10, "{values:?}");
        for (number, name) in values {
            assert!(page.contains(&format!("`{name}` {number}")), "docs/comply/entry-format.md: {name} {number}");
            assert!(reader.contains(&format!("\"{name}\": {number}")), "tests/reader/export.py: {name} {number}");
        }
    }
}
