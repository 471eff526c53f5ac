//! Content is everything that must be erasable. It is a map of numbered values with a canonical encoding, so equal
//! content has equal bytes. One table lists the values. A new value is one more line in it, and never occurs at an
//! earlier feature level.

use bytes::Bytes;

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::FIRST;
use crate::limits::{
    ID_TEXT_BYTES, MAX_CLAIM_BYTES, MAX_CONTENT_BYTES, MAX_ERASED, MAX_ERASED_BYTES, MAX_FILES_BYTES,
    MAX_FOUND_RULES_BYTES, MAX_HOOK_HOST_BYTES, MAX_HOOK_KIND_BYTES, MAX_HOOK_URL_BYTES, MAX_MENTION_GROUPS_BYTES,
    MAX_MENTIONS_BYTES, MAX_NAME_BYTES, MAX_OFFICE_BYTES, MAX_PICTURE_HEX_BYTES, MAX_PREVIEWS_BYTES,
    MAX_REACTION_BYTES, MAX_REASON_BYTES, MAX_TEXT_BYTES, MAX_TIME_BYTES, MAX_TOPIC_BYTES, MAX_VERDICT_BYTES,
};
use crate::model::file::{self, Verdict as FileVerdict};
use crate::model::import::Claim;

/// The format that a value must have when an action requires valid values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Form {
    Free,
    /// Not empty.
    Filled,
    /// A single line that is not blank and has no control characters.
    Line,
    /// One or more concatenated hexadecimal ids.
    Ids,
    /// Empty: only the value's presence matters.
    Flag,
    /// Seqs: see [`seqs`].
    Seqs,
    /// Files: see [`file::files`].
    Files,
    /// A virus scanner's verdict: see [`FileVerdict`].
    Verdict,
    /// A decimal number of microseconds UTC.
    Time,
    /// The origin of an imported entry: see [`Claim`].
    Claim,
}

const NO_BYTES: usize = 0;

impl Form {
    fn fits(self, value: &str) -> bool {
        match self {
            Self::Free => true,
            Self::Filled => !value.is_empty(),
            Self::Line => !value.chars().any(char::is_control) && !value.trim().is_empty(),
            Self::Ids => {
                let digit = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
                !value.is_empty() && value.len().is_multiple_of(ID_TEXT_BYTES) && value.bytes().all(digit)
            }
            Self::Flag => value.is_empty(),
            Self::Seqs => seqs(value).is_some(),
            Self::Files => file::files(value).is_some(),
            Self::Verdict => FileVerdict::read(value).is_some(),
            Self::Time => value.parse::<i64>().is_ok_and(|time_us| time_us.to_string() == value),
            Self::Claim => Claim::parse(value).is_some(),
        }
    }
}

macro_rules! values {
    ($(
        $(#[$doc:meta])*
        $field:ident: $name:ident = $number:literal, $max:ident bytes, $form:ident, since $level:literal;
    )*) => {
        /// The content of a command. Encoded as `(number: u8, length: varint, UTF-8)*` with ascending numbers; absent
        /// values are left out.
        #[derive(Clone, Debug, Default, PartialEq, Eq)]
        pub struct Content {
            $($(#[$doc])* pub $field: Option<String>,)*
        }

        /// A value that content can have. The numbers are part of the stored formats, so they never change and are
        /// never reused.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        #[repr(u8)]
        pub enum Value {
            $($(#[$doc])* $name = $number,)*
        }

        impl Value {
            #[cfg(test)]
            const ALL: &'static [Self] = &[$(Self::$name,)*];

            const fn max_bytes(self) -> usize {
                match self {
                    $(Self::$name => $max,)*
                }
            }

            const fn form(self) -> Form {
                match self {
                    $(Self::$name => Form::$form,)*
                }
            }

            /// The feature level that introduced the value.
            const fn level(self) -> u64 {
                match self {
                    $(Self::$name => $level,)*
                }
            }
        }

        impl Content {
            /// Returns the values that are present, in ascending order of number.
            fn values(&self) -> impl Iterator<Item = (Value, &str)> {
                let all = [$((Value::$name, self.$field.as_deref()),)*];
                all.into_iter().filter_map(|(value, text)| Some((value, text?)))
            }

            /// Returns the values that are present, with their field names.
            pub fn named(&self) -> impl Iterator<Item = (&'static str, &str)> {
                let all = [$((stringify!($field), self.$field.as_deref()),)*];
                all.into_iter().filter_map(|(name, text)| Some((name, text?)))
            }

            /// Builds content from field names and values. Returns `None` if a name is unknown.
            pub fn from_named<'a, 'b>(named: impl IntoIterator<Item = (&'a str, &'b str)>) -> Option<Self> {
                let mut content = Self::default();
                for (name, text) in named {
                    match name {
                        $(stringify!($field) => content.$field = Some(text.to_owned()),)*
                        _ => return None,
                    }
                }
                Some(content)
            }

            /// Returns the field for a value's number, and its size limit in bytes.
            fn field_mut(&mut self, number: u8) -> Option<(&mut Option<String>, usize)> {
                match number {
                    $($number => Some((&mut self.$field, $max)),)*
                    _ => None,
                }
            }
        }
    };
}

values! {
    /// The text of a message or an edit. At most 16,384 bytes.
    text: Text = 1, MAX_TEXT_BYTES bytes, Filled, since 1;
    /// A room's name, or a slash command's word. At most 128 bytes.
    name: Name = 2, MAX_NAME_BYTES bytes, Line, since 1;
    /// A room's topic. At most 1,024 bytes.
    topic: Topic = 3, MAX_TOPIC_BYTES bytes, Free, since 1;
    /// The reason for an action. At most 1,024 bytes.
    reason: Reason = 4, MAX_REASON_BYTES bytes, Free, since 1;
    /// A reaction: an emoji or a word. At most 40 bytes.
    reaction: Reaction = 5, MAX_REACTION_BYTES bytes, Line, since 2;
    /// The users that a message mentions by name, at most 50.
    mentions: Mentions = 6, MAX_MENTIONS_BYTES bytes, Ids, since 2;
    /// The groups that a message mentions, at most 10.
    groups: Groups = 7, MAX_MENTION_GROUPS_BYTES bytes, Ids, since 2;
    /// The message mentions all members of the room.
    all: All = 8, NO_BYTES bytes, Flag, since 2;
    /// The message was written by a program, not by a user.
    automatic: Automatic = 9, NO_BYTES bytes, Flag, since 2;
    /// The seqs of the erased entries, at most 500.
    gone: Gone = 13, MAX_ERASED_BYTES bytes, Seqs, since 2;
    /// A message's attachments, including their keys, at most 10.
    files: Files = 14, MAX_FILES_BYTES bytes, Files, since 2;
    /// A virus scanner's verdict on one attachment.
    verdict: Verdict = 15, MAX_VERDICT_BYTES bytes, Verdict, since 2;
    /// The author confirmed the text after a content rule's warning.
    confirmed: Confirmed = 16, NO_BYTES bytes, Flag, since 2;
    /// For a text that was held for review, or for an imported entry: when it was written, in microseconds UTC.
    written: Written = 17, MAX_TIME_BYTES bytes, Time, since 2;
    /// For a text that was held for review: the reviewer who released it.
    reviewer: Reviewer = 18, ID_TEXT_BYTES bytes, Ids, since 2;
    /// The names of the policy rules that matched, one per line.
    rules: Rules = 19, MAX_FOUND_RULES_BYTES bytes, Filled, since 2;
    /// The seq up to which the room has no content left that could expire.
    through: Through = 20, MAX_TIME_BYTES bytes, Seqs, since 3;
    /// A branch's origin room.
    origin: Origin = 24, ID_TEXT_BYTES bytes, Ids, since 3;
    /// A branch of the room.
    branch: Branch = 25, ID_TEXT_BYTES bytes, Ids, since 3;
    /// The send time of a scheduled message, or the deadline for a confirmation, in microseconds UTC.
    due: Due = 26, MAX_TIME_BYTES bytes, Time, since 3;
    /// The message starts a call, and its text is the meeting's link.
    call: Call = 27, NO_BYTES bytes, Flag, since 3;
    /// For a text that was recovered after a failover: when it was written, in microseconds UTC.
    recovered: Recovered = 28, MAX_TIME_BYTES bytes, Time, since 4;
    /// The office that was lost in a failover.
    lost_office: LostOffice = 29, MAX_OFFICE_BYTES bytes, Filled, since 4;
    /// The time after which changes made in the lost office may be missing, in microseconds UTC.
    lost_since: LostSince = 30, MAX_TIME_BYTES bytes, Time, since 4;
    /// In a profile history: an avatar or a custom emoji, as PNG or JPEG in hex.
    picture: Picture = 31, MAX_PICTURE_HEX_BYTES bytes, Filled, since 4;
    /// The kind of a new webhook: `incoming`, `outgoing` or `command`.
    hook: Hook = 32, MAX_HOOK_KIND_BYTES bytes, Filled, since 4;
    /// A new webhook's URL. Entries have it from feature level 5, but members see only `host`.
    url: Url = 33, MAX_HOOK_URL_BYTES bytes, Filled, since 4;
    /// The host that receives a webhook's events, with the port unless it is the default.
    host: Host = 34, MAX_HOOK_HOST_BYTES bytes, Filled, since 4;
    /// The seqs of the events that are released to a webhook's receiver, or the positions of released links.
    sent: Sent = 35, MAX_ERASED_BYTES bytes, Seqs, since 4;
    /// The seqs of the events that the policy withholds from a webhook's receiver.
    withheld: Withheld = 36, MAX_ERASED_BYTES bytes, Seqs, since 4;
    /// The reply is shown in the room as well as in its thread.
    also_in_room: AlsoInRoom = 37, NO_BYTES bytes, Flag, since 4;
    /// The previews of a message's links: see [`crate::link_preview::LinkPreview::format_all`].
    previews: Previews = 38, MAX_PREVIEWS_BYTES bytes, Filled, since 4;
    /// The origin of an imported entry: see [`Claim`].
    imported: Imported = 39, MAX_CLAIM_BYTES bytes, Claim, since 4;
    /// The number of bytes at the end of the text that were converted from Slack attachments.
    attachment_bytes: AttachmentBytes = 40, MAX_TIME_BYTES bytes, Seqs, since 5;
}

/// The content values that an action requires and allows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Takes {
    /// A bit mask, indexed by value number.
    needed: u64,
    allowed: u64,
    /// Whether each value's format is checked.
    checks_form: bool,
}

impl Takes {
    /// Accepts any values within their size limits. Their meaning is up to the caller.
    pub const ANYTHING: Self = Self { needed: 0, allowed: u64::MAX, checks_form: false };

    /// Requires the `needed` values, allows the `optional` ones, and rejects all others.
    pub(crate) const fn only(needed: &[Value], optional: &[Value]) -> Self {
        let needed = bits(needed);
        Self { needed, allowed: needed | bits(optional), checks_form: true }
    }

    #[cfg(test)]
    pub(crate) fn allows(self, value: Value) -> bool {
        self.allowed & bit(value) != 0
    }

    /// Checks that `content` has all required values, only allowed values, and none from a feature level above `level`.
    ///
    /// # Errors
    /// Returns the refusal. The level is checked first, because this level cannot validate the values of a later one.
    pub fn check(self, content: &Content, level: u64) -> Result<(), Refusal> {
        let (mut found, mut newest, mut bounded, mut checks_form) = (0, FIRST, true, true);
        for (value, text) in content.values() {
            found |= bit(value);
            newest = newest.max(value.level());
            bounded &= text.len() <= value.max_bytes();
            checks_form &= !self.checks_form || value.form().fits(text);
        }
        if newest > level.max(FIRST) {
            Err(Refusal::LevelTooLow)
        } else if !bounded {
            Err(Refusal::TextTooLong)
        } else if !checks_form || found & self.needed != self.needed || found & !self.allowed != 0 {
            Err(Refusal::InvalidContent)
        } else {
            Ok(())
        }
    }
}

/// Splits a value into its hexadecimal ids.
pub fn ids(value: Option<&str>) -> impl Iterator<Item = &str> {
    let value = value.unwrap_or_default();
    (0..value.len() / ID_TEXT_BYTES).filter_map(move |at| value.get(at * ID_TEXT_BYTES..(at + 1) * ID_TEXT_BYTES))
}

/// Formats ascending seqs as comma-separated numbers and ranges, as in `3,7-12`.
pub fn seqs_text(seqs: &[u64]) -> String {
    let (mut text, mut at) = (String::new(), 0);
    while at < seqs.len() {
        let run = seqs[at..].iter().zip(seqs[at]..).take_while(|(seq, next)| **seq == *next).count();
        let (first, last) = (seqs[at], seqs[at + run - 1]);
        let comma = if text.is_empty() { "" } else { "," };
        text += &if run == 1 { format!("{comma}{first}") } else { format!("{comma}{first}-{last}") };
        at += run;
    }
    text
}

/// Parses the output of [`seqs_text`]. Returns `None` for other input, or for more seqs than one command may erase.
pub fn seqs(text: &str) -> Option<Vec<u64>> {
    let mut found = Vec::new();
    for part in text.split(',') {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let (first, last) = (first.parse::<u64>().ok()?, last.parse::<u64>().ok()?);
        if first == 0 || last < first || last - first >= (MAX_ERASED - found.len()) as u64 {
            return None;
        }
        found.extend(first..=last);
    }
    // Accept only the canonical form.
    (found.is_sorted_by(|a, b| a < b) && seqs_text(&found) == text).then_some(found)
}

const fn bit(value: Value) -> u64 {
    1 << value as u8
}

const fn bits(values: &[Value]) -> u64 {
    let (mut all, mut at) = (0, 0);
    while at < values.len() {
        all |= bit(values[at]);
        at += 1;
    }
    all
}

impl Content {
    pub fn text(text: impl Into<String>) -> Self {
        Self { text: Some(text.into()), ..Self::default() }
    }

    /// Whether the content mentions a user, a group or the entire room.
    pub fn has_mentions(&self) -> bool {
        self.mentions.is_some() || self.groups.is_some() || self.all.is_some()
    }

    pub fn due_us(&self) -> Option<i64> {
        self.due.as_ref()?.parse().ok()
    }

    pub fn written_us(&self) -> Option<i64> {
        self.written.as_ref()?.parse().ok()
    }

    pub fn claim(&self) -> Option<Claim> {
        Claim::parse(self.imported.as_ref()?)
    }

    /// Whether encoded content has a claim. Unlike decoding, this allocates nothing.
    pub fn has_claim(bytes: &[u8]) -> bool {
        let mut reader = Reader::new(bytes, "content");
        while let Ok(number) = reader.u8() {
            if number == Value::Imported as u8 {
                return true;
            }
            if reader.text(MAX_CONTENT_BYTES).is_err() {
                break;
            }
        }
        false
    }

    pub fn attached(&self) -> Vec<file::File> {
        self.files.as_deref().and_then(file::files).unwrap_or_default()
    }

    /// Whether encoded content has files or a picture. It is much cheaper than decoding the content.
    #[inline]
    pub(crate) fn has_attachments(bytes: &[u8]) -> bool {
        let mut reader = Reader::new(bytes, "content");
        while let Ok(number) = reader.u8() {
            if number == Value::Files as u8 || number == Value::Picture as u8 {
                return true;
            }
            if reader.count(bytes.len()).and_then(|len| reader.take(len)).is_err() {
                break;
            }
        }
        false
    }

    /// Returns the free-text values, which a user typed and others read.
    pub fn typed(&self) -> impl Iterator<Item = &str> {
        [&self.text, &self.name, &self.topic, &self.reason, &self.reaction, &self.host, &self.url, &self.previews]
            .into_iter()
            .flatten()
            .map(String::as_str)
    }

    /// Whether the content is marked as released by a reviewer. Only the cluster may set that mark.
    pub fn is_released(&self) -> bool {
        self.written.is_some() || self.reviewer.is_some()
    }

    /// Whether the content has a value that only the cluster may set: a release or recovery mark, a claim or a picture.
    pub fn is_privileged(&self) -> bool {
        self.is_released() || self.recovered.is_some() || self.picture.is_some() || self.imported.is_some()
    }

    /// Returns the users that are mentioned by name.
    pub fn people(&self) -> impl Iterator<Item = PersonId> {
        ids(self.mentions.as_deref()).filter_map(|id| id.parse().ok())
    }

    pub fn mentioned_ids(&self) -> impl Iterator<Item = &str> {
        ids(self.mentions.as_deref()).chain(ids(self.groups.as_deref()))
    }

    /// Returns the content with only those mentions of users and groups that `keep` accepts.
    pub fn retain_mentions<E>(mut self, keep: impl Fn(&str) -> Result<bool, E>) -> Result<Self, E> {
        for value in [&mut self.mentions, &mut self.groups] {
            let mut kept = String::new();
            for id in ids(value.as_deref()) {
                if keep(id)? {
                    kept.push_str(id);
                }
            }
            *value = (!kept.is_empty()).then_some(kept);
        }
        Ok(self)
    }

    /// Borrows the text from encoded content. Returns `None` if it has no text.
    pub fn text_in(bytes: &[u8]) -> Option<&str> {
        // The text has the lowest number, so it comes first.
        let mut reader = Reader::new(bytes, "content");
        (reader.u8().ok()? == Value::Text as u8).then(|| reader.text(MAX_TEXT_BYTES).ok()).flatten()
    }

    /// Encodes content that has only a text.
    pub fn text_bytes(text: &str) -> Bytes {
        let len_len = text.len().checked_ilog2().map_or(1, |bits| bits as usize / 7 + 1);
        // Allocate the exact size, because spare capacity would cost another allocation in `Bytes`.
        let mut out = Vec::with_capacity(1 + len_len + text.len());
        out.put_u8(Value::Text as u8);
        out.put_blob(text.as_bytes());
        out.into()
    }

    pub fn encode(&self) -> Bytes {
        let len = self.values().map(|(_, text)| text.len() + 4).sum();
        let mut out = Vec::with_capacity(len);
        for (value, text) in self.values() {
            out.put_u8(value as u8);
            out.put_blob(text.as_bytes());
        }
        out.into()
    }

    /// Decodes content. Fails unless it is canonical and within the size limits.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut reader = Reader::new(bytes, "content");
        let mut content = Self::default();
        let mut last = 0;
        while !reader.rest().is_empty() {
            let number = reader.u8()?;
            if number <= last {
                return Err(reader.malformed());
            }
            last = number;
            let (field_mut, max) = content.field_mut(number).ok_or(reader.malformed())?;
            *field_mut = Some(reader.text(max)?.to_owned());
        }
        Ok(content)
    }
}

#[cfg(test)]
mod tests;
