//! Converts entries between the domain type, the wire form used by nodes and routers, and the events that clients see.

use bytes::Bytes;
use hansard_domain::{
    Content, Entry, File, FileState, FileStates, Kind, PersonId, RoomId, Verdict,
    content::{ids, seqs},
    hook::HookKind,
    import::Claim,
    link_preview::LinkPreview,
};

use super::{
    ConvertError, bytes, clamped_timestamp, id_of_bytes, optional_id_of_bytes, role_of_number, text, timestamp,
    visibility_of_number,
};
use crate::{cluster::v1 as wire, v1};

impl From<Entry> for wire::Entry {
    fn from(entry: Entry) -> Self {
        let content = entry.content.clone();
        wire::Entry { content, ..without_content(&entry) }
    }
}

impl From<&Entry> for wire::Entry {
    fn from(entry: &Entry) -> Self {
        let content = entry.content.clone();
        wire::Entry { content, ..without_content(entry) }
    }
}

/// Converts all fields except the content, which the caller shares instead of copying.
fn without_content(entry: &Entry) -> wire::Entry {
    wire::Entry {
        seq: entry.seq,
        time_us: entry.time_us,
        kind: entry.kind.number().into(),
        actor: actor_bytes(entry.actor),
        person: entry.person.map(bytes).unwrap_or_default(),
        target_seq: entry.target.unwrap_or_default(),
        role: entry.role.map_or(0, |role| role.number().into()),
        visibility: entry.visibility.map_or(0, |visibility| visibility.number().into()),
        content: Bytes::new(),
        changed_by_seq: entry.changed_by,
        file_states: entry.files.number(),
    }
}

impl From<LinkPreview> for v1::LinkPreview {
    fn from(LinkPreview { url, title, description, site }: LinkPreview) -> Self {
        Self { url, title, description, site }
    }
}

impl From<Claim> for v1::Imported {
    fn from(Claim { source, import, source_id, source_author, edited_us }: Claim) -> Self {
        Self { source, import_number: import, source_id, source_author, edited: edited_us.map(clamped_timestamp) }
    }
}

impl v1::Event {
    /// Returns the time to show for the event: the original time of imported history, and `time` otherwise.
    pub fn original_time(&self) -> Option<prost_types::Timestamp> {
        self.written.filter(|_| self.imported.is_some()).or(self.time)
    }
}

fn actor_bytes(actor: PersonId) -> Bytes {
    if actor == PersonId::SYSTEM { Bytes::new() } else { bytes(actor) }
}

impl TryFrom<&wire::Entry> for Entry {
    type Error = ConvertError;

    fn try_from(entry: &wire::Entry) -> Result<Self, ConvertError> {
        if entry.seq == 0 {
            return Err(ConvertError::new("seq", "seqs start at 1"));
        }
        let kind = u16::try_from(entry.kind).ok().and_then(Kind::from_number);
        Ok(Self {
            seq: entry.seq,
            time_us: entry.time_us,
            kind: kind.ok_or_else(|| ConvertError::new("kind", format!("unknown entry kind {}", entry.kind)))?,
            actor: optional_id_of_bytes("actor", &entry.actor)?.unwrap_or(PersonId::SYSTEM),
            person: optional_id_of_bytes("person", &entry.person)?,
            target: (entry.target_seq != 0).then_some(entry.target_seq),
            role: role_of_number("role", entry.role)?,
            visibility: visibility_of_number("visibility", entry.visibility)?,
            content: entry.content.clone(),
            changed_by: entry.changed_by_seq,
            files: file_states(entry),
        })
    }
}

/// Converts an entry into the event that a room's members see. Fails only if the content cannot be decoded.
pub fn event(room: RoomId, entry: &Entry) -> Result<v1::Event, ConvertError> {
    let in_thread = entry.kind.is_in_thread();
    let shown = v1::Event {
        room: text(room),
        seq: entry.seq,
        time: Some(timestamp(entry.time_us)),
        kind: entry.kind.name().to_owned(),
        sender: if is_person(entry.actor, Some(entry.kind)) { text(entry.actor) } else { String::new() },
        target_seq: entry.target.filter(|_| !in_thread).unwrap_or_default(),
        thread_seq: entry.target.filter(|_| in_thread).unwrap_or_default(),
        person: entry.person.map(text).unwrap_or_default(),
        role: entry.role.map_or(0, |role| role.number().into()),
        visibility: entry.visibility.map_or(0, |visibility| visibility.number().into()),
        changed_by_seq: entry.changed_by,
        ..v1::Event::default()
    };
    with_content(shown, &entry.content, entry.files)
}

/// Converts an entry from a node directly into the event that a room's members see. A kind that only newer nodes know
/// becomes `kind_N`, which clients render generically.
pub fn event_from_wire(room: RoomId, entry: &wire::Entry) -> Result<v1::Event, ConvertError> {
    let kind = u16::try_from(entry.kind).ok().and_then(Kind::from_number);
    let sender: Option<PersonId> = optional_id_of_bytes("actor", &entry.actor)?;
    let person = match entry.person.is_empty() {
        true => String::new(),
        false => text(id_of_bytes::<PersonId>("person", &entry.person)?),
    };
    let (target_seq, thread_seq) = match kind {
        Some(kind) if kind.is_in_thread() => (0, entry.target_seq),
        _ => (entry.target_seq, 0),
    };
    let shown = v1::Event {
        room: text(room),
        seq: entry.seq,
        time: Some(timestamp(entry.time_us)),
        kind: kind.map_or_else(|| format!("kind_{}", entry.kind), |kind| kind.name().to_owned()),
        sender: sender.filter(|sender| is_person(*sender, kind)).map(text).unwrap_or_default(),
        target_seq,
        thread_seq,
        person,
        role: number("role", entry.role)?,
        visibility: number("visibility", entry.visibility)?,
        changed_by_seq: entry.changed_by_seq,
        ..v1::Event::default()
    };
    with_content(shown, &entry.content, file_states(entry))
}

/// Returns whether the actor is a user whom clients can look up. Entries by the cluster or a virus scanner have no
/// sender.
fn is_person(actor: PersonId, kind: Option<Kind>) -> bool {
    actor != PersonId::SYSTEM && kind != Some(Kind::FileJudged)
}

/// Decodes the entry's file states. States that only newer nodes know are treated as unset.
fn file_states(entry: &wire::Entry) -> FileStates {
    FileStates::from_number(entry.file_states.into()).unwrap_or_default()
}

fn with_content(mut event: v1::Event, content: &[u8], files: FileStates) -> Result<v1::Event, ConvertError> {
    if content.is_empty() {
        return Ok(event);
    }
    let content = Content::decode(content).map_err(|error| ConvertError::new("content", error.to_string()))?;
    event.files = content
        .attached()
        .into_iter()
        .zip(1..)
        .map(|(attached, position)| file(attached, files.of(position)))
        .collect();
    event.due = content.due_us().map(timestamp);
    let is_imported = content.imported.is_some();
    if is_imported {
        event.imported = content.claim().map(v1::Imported::from);
    }
    event.text = content.text.unwrap_or_default();
    match content.hook.as_deref().and_then(HookKind::from_name) {
        Some(kind) => (event.hook_kind, event.hook_command) = (kind.number().into(), content.name.unwrap_or_default()),
        None => event.name = content.name.unwrap_or_default(),
    }
    event.hook_url = content.url.unwrap_or_default();
    event.hook_host = content.host.unwrap_or_default();
    event.topic = content.topic.unwrap_or_default();
    event.reason = content.reason.unwrap_or_default();
    event.origin = content.origin.unwrap_or_default();
    event.branch = content.branch.unwrap_or_default();
    event.reaction = content.reaction.unwrap_or_default();
    event.mentions = ids(content.mentions.as_deref()).map(str::to_owned).collect();
    event.mention_groups = ids(content.groups.as_deref()).map(str::to_owned).collect();
    event.mention_all = content.all.is_some();
    // Bots that predate imports must not answer history.
    event.automatic = content.automatic.is_some() || is_imported;
    event.call = content.call.is_some();
    event.attachment_bytes = content.attachment_bytes.and_then(|count| count.parse().ok()).unwrap_or(0);
    // A reply whose thread was lost in a failover becomes a plain message, and keeps its content.
    event.also_in_room = content.also_in_room.is_some() && event.thread_seq > 0;
    event.released_by = content.reviewer.unwrap_or_default();
    event.recovered = content.recovered.is_some();
    event.lost_office = content.lost_office.unwrap_or_default();
    event.lost_since = content.lost_since.and_then(|time_us| time_us.parse().ok()).map(timestamp);
    let written = if is_imported { content.written } else { content.recovered.or(content.written) };
    event.written = written.and_then(|time_us| time_us.parse().ok()).map(timestamp);
    event.gone_seqs = content.gone.as_deref().and_then(seqs).unwrap_or_default();
    event.file_verdict = content.verdict.as_deref().and_then(Verdict::read).map(file_verdict);
    if let Some(previews) = content.previews.as_deref().and_then(LinkPreview::parse_all) {
        event.link_previews = previews.into_iter().map(v1::LinkPreview::from).collect();
    }
    Ok(event)
}

/// Converts a file for clients, omitting its encryption key and storage id.
fn file(file: File, state: FileState) -> v1::File {
    let File { sha256, bytes, media_type, name, .. } = file;
    let sha256 = sha256.iter().map(|byte| format!("{byte:02x}")).collect();
    v1::File { name, bytes, media_type, sha256, state: file_state(state) }
}

fn file_state(state: FileState) -> i32 {
    // On the wire, 0 means "unspecified".
    state as i32 + 1
}

fn file_verdict(verdict: Verdict) -> v1::FileVerdict {
    let Verdict { file, state, signatures_s, scanner, found } = verdict;
    let signatures = (signatures_s > 0).then(|| timestamp(signatures_s.saturating_mul(1_000_000)));
    v1::FileVerdict { file: file as u32, state: file_state(state), scanner, found, signatures }
}

fn number(field: &'static str, number: u32) -> Result<i32, ConvertError> {
    i32::try_from(number).map_err(|_| ConvertError::new(field, format!("{number} is not a valid enum value")))
}

#[cfg(test)]
mod tests {
    use hansard_domain::file::files_text;
    use hansard_domain::{FileId, FileKey, Role, Visibility};
    use proptest::prelude::*;
    use prost::Message;

    use super::*;

    prop_compose! {
        fn entries()(
            seq in 1_u64..,
            time_us: i64,
            kind in prop::sample::select(Kind::ALL),
            actor: [u8; 16],
            person: Option<[u8; 16]>,
            target in prop::option::of(1_u64..),
            role in prop::option::of(prop::sample::select(Role::ALL)),
            visibility in prop::option::of(prop::sample::select(Visibility::ALL)),
            text: Option<String>,
            changed_by: u64,
        ) -> Entry {
            let content = Content { text, ..Content::default() }.encode();
            Entry {
                seq, time_us, kind, actor: PersonId::from_bytes(actor), person: person.map(PersonId::from_bytes), target, role,
                visibility, content, changed_by, files: FileStates::default().with(2, FileState::Clean),
            }
        }
    }

    proptest! {
        #[test]
        fn entry_round_trips_through_wire_form(entry in entries()) {
            let wire = wire::Entry::from(&entry);
            prop_assert_eq!(Entry::try_from(&wire), Ok(entry.clone()));
            prop_assert_eq!(wire::Entry::from(entry), wire);
        }

        #[test]
        fn domain_and_wire_entries_yield_same_event(entry in entries(), room: [u8; 16]) {
            let room = RoomId::from_bytes(room);
            let shown = event(room, &entry).unwrap();
            prop_assert_eq!(event_from_wire(room, &wire::Entry::from(&entry)), Ok(shown.clone()));
            prop_assert_eq!(shown.kind, entry.kind.name());
            let text = Content::decode(&entry.content).unwrap().text.unwrap_or_default();
            prop_assert_eq!(shown.text, text);
        }

        #[test]
        fn converting_arbitrary_wire_entries_never_panics(bytes: Vec<u8>, content: Vec<u8>, id: Vec<u8>) {
            if let Ok(wire) = wire::Entry::decode(bytes.as_slice()) {
                let _ = Entry::try_from(&wire);
                let _ = event_from_wire(RoomId::default(), &wire);
            }
            let invalid = wire::Entry { content: content.into(), actor: id.into(), kind: u32::MAX, ..wire::Entry::default() };
            let _ = Entry::try_from(&invalid);
            let _ = event_from_wire(RoomId::default(), &invalid);
        }
    }

    #[test]
    fn unknown_kind_gets_generic_name() {
        let newer = wire::Entry { seq: 1, kind: 9_999, ..wire::Entry::default() };
        assert!(Entry::try_from(&newer).is_err());
        assert_eq!(event_from_wire(RoomId::default(), &newer).unwrap().kind, "kind_9999");
    }

    #[test]
    fn reply_becomes_message_with_thread_seq() {
        let ids = ["1".repeat(32), "2".repeat(32)];
        let content = Content {
            mentions: Some(ids.concat()),
            all: Some(String::new()),
            automatic: Some(String::new()),
            ..Content::text("yes")
        };
        let entry = wire::Entry {
            seq: 5,
            kind: Kind::Reply.number().into(),
            target_seq: 3,
            content: content.encode(),
            ..wire::Entry::default()
        };
        let shown = event_from_wire(RoomId::default(), &entry).unwrap();
        assert_eq!((shown.kind.as_str(), shown.thread_seq, shown.target_seq), ("message", 3, 0));
        assert_eq!((&shown.mentions[..], shown.mention_all, shown.automatic), (&ids[..], true, true));
        assert!(shown.mention_groups.is_empty());
    }

    #[test]
    fn event_includes_file_state_but_not_key() {
        let sent = File {
            id: FileId::from_bytes([1; 16]),
            key: FileKey([0xab; 32]),
            sha256: [0xcd; 32],
            bytes: 5,
            media_type: "text/plain".into(),
            name: "a b.txt".into(),
        };
        let content = Content { files: Some(files_text(&[sent])), ..Content::text("a b.txt") };
        let known = FileStates::default().with(1, FileState::Clean).number();
        let (kind, content) = (Kind::Message.number().into(), content.encode());
        let entry = wire::Entry { seq: 5, kind, content, file_states: known, ..wire::Entry::default() };
        let shown = event_from_wire(RoomId::default(), &entry).unwrap();
        assert_eq!((&*shown.files[0].name, shown.files[0].state()), ("a b.txt", v1::FileState::Clean));
        assert_eq!(shown.files[0].sha256, "cd".repeat(32));
        assert!(!crate::json::encode(&shown).unwrap().contains("abab"));
    }

    #[test]
    fn added_webhook_shows_its_kind_command_and_host() {
        let named = [("hook", "command"), ("name", "deploy"), ("host", "ci.example.com")];
        let (kind, content) = (Kind::HookAdded.number().into(), Content::from_named(named).unwrap().encode());
        let entry = wire::Entry { seq: 5, kind, content, ..wire::Entry::default() };
        let shown = event_from_wire(RoomId::default(), &entry).unwrap();
        assert_eq!((shown.hook_kind(), shown.name.as_str()), (v1::HookKind::Command, ""));
        assert_eq!((shown.hook_command.as_str(), shown.hook_host.as_str()), ("deploy", "ci.example.com"));
    }

    #[test]
    fn imported_message_shows_its_claim_and_original_time() {
        let (source, source_id, source_author) = ("slack".to_owned(), "5.000001".to_owned(), "U1".to_owned());
        let claim = Claim { source, import: 7, source_id, source_author, edited_us: Some(6_000_000) };
        let held = Content { written: Some("5000000".into()), ..Content::text("hello") };
        let shown = |content: &Content| {
            let (kind, content) = (Kind::Message.number().into(), content.encode());
            let entry = wire::Entry { seq: 5, time_us: 9_000_000, kind, content, ..wire::Entry::default() };
            event_from_wire(RoomId::default(), &entry).unwrap()
        };
        let message = shown(&Content { imported: Some(claim.format()), ..held.clone() });
        let imported = message.imported.clone().unwrap();
        assert_eq!((&*imported.source, imported.import_number, &*imported.source_author), ("slack", 7, "U1"));
        assert_eq!((&*imported.source_id, imported.edited), ("5.000001", Some(timestamp(6_000_000))));
        assert_eq!((message.original_time(), message.time), (Some(timestamp(5_000_000)), Some(timestamp(9_000_000))));
        assert!(message.automatic);
        let held = shown(&held);
        assert_eq!((held.original_time(), held.imported, held.automatic), (held.time, None, false));
    }

    #[test]
    fn system_entry_has_empty_sender() {
        let entry = Entry {
            seq: 1,
            time_us: 0,
            kind: Kind::RoomOpened,
            actor: PersonId::SYSTEM,
            person: None,
            target: None,
            role: None,
            visibility: None,
            content: Bytes::new(),
            changed_by: 0,
            files: FileStates::default(),
        };
        assert_eq!(event(RoomId::default(), &entry).unwrap().sender, "");
        assert!(wire::Entry::from(&entry).actor.is_empty());
    }
}
