//! Parses a line of an export back into the header and body that were hashed.

use std::collections::BTreeMap;
use std::fmt;

use chrono::DateTime;
use data_encoding::HEXLOWER;
use hansard_domain::level::COMMITMENTS_ONLY;
use hansard_domain::meta::compliance::profile_erasure::is_profile_kind;
use hansard_domain::record::RefusedCount;
use hansard_domain::{Body, Commitment, Content, Envelope, Header, Kind, Refusal, Role, Salt, ShardId, Visibility};
use hansard_export::imported::ImportMark;
use hansard_export::line::{content_kind, content_text, role, visibility};
use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Line<'a> {
    shard: &'a str,
    index: u64,
    time: &'a str,
    kind: &'a str,
    actor: &'a str,
    request_id: &'a str,
    level: u64,
    rule: u16,
    room: Option<&'a str>,
    seq: Option<u64>,
    person: Option<&'a str>,
    target_seq: Option<u64>,
    role: Option<&'a str>,
    visibility: Option<&'a str>,
    #[serde(borrow)]
    refused: Option<Refused<'a>>,
    node: Option<&'a str>,
    subject_shard: Option<&'a str>,
    epoch: Option<u64>,
    state: &'a str,
    /// Checked against the other lines by `export::changes`.
    #[serde(rename = "changed_by_seq")]
    _changed_by_seq: Option<u64>,
    imported: Option<ImportMark>,
    #[serde(default)]
    blackened: Vec<String>,
    #[serde(default, deserialize_with = "values")]
    content: BTreeMap<String, String>,
    content_hex: Option<&'a str>,
    /// Absent from the lines of earlier releases.
    content_text: Option<Vec<String>>,
    leaf: &'a str,
    kind_number: Option<u16>,
    salt: Option<&'a str>,
    commitment: Option<&'a str>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Refused<'a> {
    reason: &'a str,
    count: u64,
    first: &'a str,
    last: &'a str,
    action_number: u16,
    reason_number: u16,
}

/// Deserializes the content's fields. Rejects a duplicate name, since one value would be hashed while a reader might
/// see the other.
fn values<'de, D: Deserializer<'de>>(line: D) -> Result<BTreeMap<String, String>, D::Error> {
    struct Values;
    impl<'de> Visitor<'de> for Values {
        type Value = BTreeMap<String, String>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a map of strings")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            let mut values = BTreeMap::new();
            while let Some((name, text)) = map.next_entry::<String, String>()? {
                if values.insert(name, text).is_some() {
                    return Err(A::Error::custom("`content` has a duplicate field"));
                }
            }
            Ok(values)
        }
    }
    line.deserialize_map(Values)
}

/// An entry as an export's line states it. Its hash is not checked yet.
pub(super) struct ParsedEntry {
    pub(super) header: Header,
    pub(super) body: Body,
    /// The leaf hash stated in the line.
    pub(super) leaf: [u8; 32],
    /// The reasons for which parts of the content are masked. The visible rest of a masked entry is not covered by the
    /// hash.
    pub(super) mask_reasons: Vec<String>,
}

pub(super) fn read(line: &[u8]) -> Result<ParsedEntry, String> {
    let line: Line<'_> = serde_json::from_slice(line).map_err(|error| match error.to_string() {
        message if message.starts_with("unknown field") => {
            let field = message.split(',').next().unwrap_or_default();
            format!("{field}: it was inserted, or the export is from a later release")
        }
        message => format!("cannot parse the line ({message})"),
    })?;
    let number =
        line.kind_number.ok_or("`kind_number` is missing: the export is from an earlier release, without proofs")?;
    let kind = Kind::from_number(number).ok_or("the entry's kind is from a later release; verify with that release")?;
    if kind.name() != line.kind {
        return Err(format!("`kind` is {:?}, but `kind_number` means {:?}", line.kind, kind.name()));
    }
    let shard: ShardId = id("shard", line.shard)?;
    let (time_us, actor, request) = (time(line.time)?, id("actor", line.actor)?, id("request_id", line.request_id)?);
    let header = Header {
        level: line.level,
        rule: line.rule,
        room: line.room.map(|room| id("room", room)).transpose()?,
        seq: line.seq,
        person: line.person.map(|person| id("person", person)).transpose()?,
        target: line.target_seq,
        role: parse_variant("role", line.role, &[Role::Owner, Role::Member, Role::Guest], role)?,
        visibility: parse_variant(
            "visibility",
            line.visibility,
            &[Visibility::Public, Visibility::Private, Visibility::Direct, Visibility::Group],
            visibility,
        )?,
        refused: line.refused.map(refused).transpose()?,
        node: line.node.map(|node| node.parse().map_err(|_| "`node` is not a valid id".to_owned())).transpose()?,
        subject_shard: line.subject_shard.map(|shard| id("subject_shard", shard)).transpose()?,
        epoch: line.epoch,
        ..Header::new(shard, line.index, time_us, kind, actor, request)
    };
    let is_masked = !line.blackened.is_empty();
    let is_maskable = hansard_export::masking::is_maskable(kind);
    if is_masked && !(is_maskable && line.commitment.is_some()) {
        return Err("the entry is marked as masked, which is invalid for this entry".to_owned());
    }
    // Only one form of the content is hashed. Any other form would be visible to readers but unproved.
    let forms_present = [!line.content.is_empty() && !is_masked, line.content_hex.is_some(), line.commitment.is_some()];
    if forms_present.into_iter().filter(|forms_present| *forms_present).count() > 1 {
        return Err("the entry has extra content that its hash does not cover: it was inserted".to_owned());
    }
    if !is_valid_state(line.state, line.commitment.is_some() && !is_masked, &header) {
        return Err(format!("`state` is {:?}, which is invalid for this entry", line.state));
    }
    let content = match line.content_hex {
        Some(hex) => HEXLOWER.decode(hex.as_bytes()).map_err(|_| "`content_hex` is not valid hexadecimal")?.into(),
        None => {
            let content = Content::from_named(line.content.iter().map(|(name, text)| (&**name, &**text)));
            content.ok_or("`content` has an unknown field")?.encode()
        }
    };
    if line.content_text.is_some_and(|texts| texts != content_text(&header, &content)) {
        return Err("`content_text` does not match the entry's content: it was changed afterwards".to_owned());
    }
    let claimed = header.is_imported().then(|| Content::decode(&content).ok()).flatten();
    if line.imported != ImportMark::of(&header, claimed.as_ref()) {
        return Err("`imported` does not match the entry: the mark was removed, added or changed".to_owned());
    }
    let body = match (line.salt, line.commitment) {
        (Some(salt), None) => Body::Kept { salt: Salt(hash("salt", salt)?), content: Envelope::clear(content) },
        (None, Some(commitment)) => Body::Erased(Commitment(hash("commitment", commitment)?)),
        _ => return Err("expected exactly one of `salt` and `commitment`".to_owned()),
    };
    Ok(ParsedEntry { header, body, leaf: hash("leaf", line.leaf)?, mask_reasons: line.blackened })
}

/// Whether `state` is valid for the entry. For refusals and claims, the audit log only ever had the commitment. Any
/// other entry has its text, unless it was erased.
fn is_valid_state(state: &str, has_commitment: bool, header: &Header) -> bool {
    let withheld = matches!(header.kind, Kind::Refused | Kind::Claimed | Kind::SlotClaimed | Kind::Deferred);
    match state {
        "withheld" => has_commitment && withheld && header.level >= COMMITMENTS_ONLY && header.shard != ShardId::META,
        "erased" if header.shard == ShardId::META => {
            has_commitment && content_kind(header).is_some_and(is_profile_kind)
        }
        "erased" if matches!(header.kind, Kind::Refused | Kind::Claimed) => {
            has_commitment && header.level < COMMITMENTS_ONLY && header.seq.is_none()
        }
        "erased" => has_commitment && header.kind.is_erasable() && header.seq.is_some(),
        "edited" => !has_commitment && header.kind.is_message(),
        "redacted" => !has_commitment && header.seq.is_some(),
        "shown" => !has_commitment,
        _ => false,
    }
}

fn refused(refused: Refused<'_>) -> Result<RefusedCount, String> {
    let name = Refusal::from_number(refused.reason_number)
        .map_or_else(|| refused.reason_number.to_string(), |known| known.reason().to_owned());
    if name != refused.reason {
        return Err(format!("the recorded refusal is {name}, but the line states {:?}", refused.reason));
    }
    Ok(RefusedCount {
        action: refused.action_number,
        reason: refused.reason_number,
        count: refused.count,
        first_us: time(refused.first)?,
        last_us: time(refused.last)?,
    })
}

fn id<T: std::str::FromStr>(field: &str, text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("`{field}` is not a valid id"))
}

fn hash(field: &str, text: &str) -> Result<[u8; 32], String> {
    let mut hash = [0; 32];
    let invalid = || format!("`{field}` is not a valid hash");
    if text.len() != 64 {
        return Err(invalid());
    }
    HEXLOWER.decode_mut(text.as_bytes(), &mut hash).map_err(|_| invalid())?;
    Ok(hash)
}

/// Parses a time in RFC 3339 format, or as `N us` if it is outside the calendar's range.
fn time(text: &str) -> Result<i64, String> {
    let number = text.strip_suffix(" us").and_then(|number| number.parse().ok());
    let time = || DateTime::parse_from_rfc3339(text).ok().map(|time| time.timestamp_micros());
    number.or_else(time).ok_or_else(|| format!("{text:?} is not a valid time"))
}

fn parse_variant<T: Copy>(
    field: &str,
    text: Option<&str>,
    all: &[T],
    name: fn(T) -> &'static str,
) -> Result<Option<T>, String> {
    let Some(text) = text else { return Ok(None) };
    let found = all.iter().copied().find(|value| name(*value) == text);
    found.map(Some).ok_or_else(|| format!("{text:?} is not a valid {field}"))
}

/// Describes an entry's position for a finding.
pub(super) fn position_of(header: &Header) -> String {
    match header.room.zip(header.seq) {
        Some((room, seq)) => format!("entry {}, seq {seq} of room {room}", header.index),
        None => format!("entry {}", header.index),
    }
}
