//! Maps an entry to an index document, with its words and its position. Each version of a message has its own document,
//! and the audit log decides which version is current.

use hansard_domain::matching::forms;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, PersonId, RoomId, content};
use tantivy::TantivyDocument;
use tantivy::schema::{BytesOptions, Field, IndexRecordOption, NumericOptions, Schema, TextFieldIndexing, TextOptions};

use crate::tokenizer::{have_same_words, plain_spelling};

pub(crate) const TOKENIZER: &str = "hansard";

/// Raise this when other entries or texts become searchable, so that existing indexes are rebuilt.
pub(crate) const COVERAGE: u32 = 5;

/// The names of the fast (columnar) fields.
pub(crate) const ROOM: &str = "room";
pub(crate) const SEQ: &str = "seq";
pub(crate) const EDIT: &str = "edit";
pub(crate) const TIME: &str = "time";

#[derive(Clone, Copy)]
pub(crate) struct Fields {
    /// The words, with their positions.
    pub(crate) text: Field,
    /// For an edit, the words of its message's file names. They are apart from `text` because an auditor's scope may
    /// cover an edit but not its message.
    pub(crate) inherited_text: Field,
    /// The message's file names. They are stored only to index later edits, whose entries do not repeat them.
    pub(crate) file_name: Field,
    pub(crate) room: Field,
    pub(crate) sender: Field,
    /// The ids of the mentioned users and groups. The system's id stands for a mention of everyone.
    pub(crate) mention: Field,
    /// True if the message comes with a file, and absent otherwise.
    pub(crate) has_file: Field,
    /// The message's seq.
    pub(crate) seq: Field,
    /// The seq of the edit that this text is from; absent for the message's original text. A text that only auditors
    /// may find has its own seq here.
    pub(crate) edit: Field,
    /// For a link preview, the seq of its message. An erasure lists only that seq.
    pub(crate) parent: Field,
    /// When the message was sent, in Unix microseconds. For imported history, the original time.
    pub(crate) time: Field,
}

impl Fields {
    pub(crate) fn schema() -> (Schema, Self) {
        let words = TextFieldIndexing::default()
            .set_tokenizer(TOKENIZER)
            .set_fieldnorms(true)
            .set_index_option(IndexRecordOption::WithFreqsAndPositions);
        let words = TextOptions::default().set_indexing_options(words);
        let (id, number) = (BytesOptions::default().set_indexed(), NumericOptions::default().set_fast());
        // The seqs are indexed so that documents can be deleted by them.
        let seq = number.clone().set_indexed();
        let mut schema = Schema::builder();
        let fields = Self {
            text: schema.add_text_field("text", words.clone()),
            inherited_text: schema.add_text_field("inherited_text", words),
            file_name: schema.add_text_field("file_name", TextOptions::default().set_stored()),
            room: schema.add_bytes_field(ROOM, id.clone().set_fast()),
            sender: schema.add_bytes_field("sender", id.clone()),
            mention: schema.add_bytes_field("mention", id),
            has_file: schema.add_bool_field("has_file", NumericOptions::default().set_indexed()),
            seq: schema.add_u64_field(SEQ, seq.clone()),
            edit: schema.add_u64_field(EDIT, seq),
            parent: schema.add_u64_field("parent", NumericOptions::default().set_indexed()),
            time: schema.add_i64_field(TIME, number),
        };
        (schema.build(), fields)
    }
}

/// Returns the seqs whose texts this entry erases, by an erasure or by retention. Redacted and edited texts stay in the
/// index for auditors. Other users never see them, because the audit log decides visibility.
pub(crate) fn erased_seqs(entry: &RecordEntry) -> Vec<u64> {
    match entry.header.kind {
        Kind::Erased | Kind::Expired => {
            let content = entry.content().and_then(|content| Content::decode(&content).ok()).unwrap_or_default();
            content::seqs(content.gone.as_deref().unwrap_or_default()).unwrap_or_default()
        }
        _ => Vec::new(),
    }
}

/// The properties that all versions of a message inherit from its original.
#[derive(Clone)]
pub(crate) struct Original {
    /// When the message was sent, in Unix microseconds.
    pub(crate) time_us: i64,
    pub(crate) has_file: bool,
    pub(crate) file_names: Vec<String>,
}

impl Original {
    /// Returns the size of the file names in bytes.
    pub(crate) fn weight(&self) -> usize {
        self.file_names.iter().map(String::len).sum()
    }
}

/// One version of a message, or another text that a user wrote in a room: a name, topic, reaction or reason.
pub(crate) struct TextVersion {
    pub(crate) room: RoomId,
    /// The message's seq.
    pub(crate) seq: u64,
    /// The seq of the edit that this text is from.
    pub(crate) edit: Option<u64>,
    /// The entry's time, or the original time of imported history, in Unix microseconds.
    pub(crate) time_us: i64,
    sender: PersonId,
    is_audit_only: bool,
    parent: Option<u64>,
    content: Content,
}

impl TextVersion {
    /// Extracts the searchable text of an entry, if it has any.
    pub(crate) fn of(entry: &RecordEntry) -> Option<Self> {
        let header = &entry.header;
        let (room, own_seq) = (header.room?, header.seq?);
        let (seq, edit) = match header.kind {
            Kind::Edit => (header.target?, Some(own_seq)),
            // The cluster chooses the name of a profile history.
            Kind::RoomCreated if room == RoomId::of_profile(header.actor) => return None,
            Kind::Closed | Kind::OwnerNamed => (own_seq, None),
            kind if kind.is_erasable() => (own_seq, None),
            _ => return None,
        };
        let content = Content::decode(&entry.content()?).ok()?;
        // A name or topic that the cluster repeats keeps its author, and a link preview has that of its message.
        let is_repeated = header.kind.is_label() && header.actor == PersonId::SYSTEM;
        let parent = header.target.filter(|_| header.kind == Kind::LinkPreview);
        let sender = header.person.filter(|_| is_repeated || parent.is_some()).unwrap_or(header.actor);
        if content.text.is_none() && (sender == PersonId::SYSTEM || content.typed().all(str::is_empty)) {
            return None;
        }
        let written = content.written.as_deref().filter(|_| header.is_imported());
        // Sort keys require times that are not negative.
        let original_us = written.and_then(|time_us| time_us.parse::<i64>().ok()).map(|time_us| time_us.max(0));
        Some(Self {
            room,
            seq,
            edit,
            time_us: original_us.unwrap_or(header.time_us),
            sender,
            parent,
            is_audit_only: edit.is_none() && !header.kind.is_message(),
            content,
        })
    }

    /// Returns the size of the text in bytes.
    pub(crate) fn weight(&self) -> usize {
        self.content.typed().map(str::len).sum()
    }

    /// Returns the properties from this version's own entry.
    pub(crate) fn as_original(&self) -> Original {
        let file_names = self.content.attached().into_iter().map(|file| file.name).collect();
        Original { time_us: self.time_us, has_file: self.content.files.is_some(), file_names }
    }

    pub(crate) fn document(&self, fields: &Fields, original: &Original) -> TantivyDocument {
        let mut document = TantivyDocument::new();
        for text in self.content.typed() {
            add_forms(&mut document, fields.text, text);
        }
        let name_field = if self.edit.is_some() { fields.inherited_text } else { fields.text };
        for name in &original.file_names {
            add_forms(&mut document, name_field, name);
            document.add_text(fields.file_name, name);
        }
        document.add_bytes(fields.room, self.room.as_bytes());
        document.add_bytes(fields.sender, self.sender.as_bytes());
        for person in self.content.people() {
            document.add_bytes(fields.mention, person.as_bytes());
        }
        for group in content::ids(self.content.groups.as_deref()).filter_map(|id| id.parse::<PersonId>().ok()) {
            document.add_bytes(fields.mention, group.as_bytes());
        }
        if self.content.all.is_some() {
            document.add_bytes(fields.mention, PersonId::SYSTEM.as_bytes());
        }
        document.add_u64(fields.seq, self.seq);
        if let Some(edit) = self.edit.or(self.is_audit_only.then_some(self.seq)) {
            document.add_u64(fields.edit, edit);
        }
        if let Some(parent) = self.parent {
            document.add_u64(fields.parent, parent);
        }
        document.add_i64(fields.time, original.time_us);
        if original.has_file {
            document.add_bool(fields.has_file, true);
        }
        document
    }
}

/// Indexes a text as typed, and each other form that has different words.
fn add_forms(document: &mut TantivyDocument, field: Field, text: &str) {
    document.add_text(field, text);
    for form in forms(text).skip(1).chain([plain_spelling(text)]).filter(|form| !have_same_words(text, form)) {
        document.add_text(field, &*form);
    }
}
