//! The policy's file rules, which block files by sender, room members, type and size.

use super::segments::Segments;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_MEDIA_TYPE_BYTES, MAX_POLICY_RULES, MAX_RULE_NAME_BYTES, MAX_RULE_NOTE_BYTES};
use crate::model::file::{File, is_media_type};

const MAX_TYPES: usize = 100;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FileRule {
    /// The name shown to explain a refusal.
    pub name: String,
    /// The senders to whom the rule applies.
    pub from: Segments,
    /// The rule applies if any other member of the room is in these segments.
    pub to: Segments,
    /// The blocked media types, such as `image/png` or `video/*`. Empty means all types.
    pub types: Vec<String>,
    /// The rule applies only to files larger than this. 0 means all sizes.
    pub over_bytes: u64,
    /// The message shown to a user whose file is blocked. It may be empty.
    pub note: String,
}

impl FileRule {
    pub fn applies_to(&self, file: &File) -> bool {
        self.covers(&file.media_type, file.bytes)
    }

    pub fn covers(&self, media_type: &str, bytes: u64) -> bool {
        let fits = |pattern: &String| match pattern.strip_suffix('*') {
            Some(start) => media_type.starts_with(start),
            None => media_type == pattern,
        };
        (bytes > self.over_bytes || self.over_bytes == 0) && (self.types.is_empty() || self.types.iter().any(fits))
    }

    /// Whether the rule is valid in a policy with this number of segments.
    pub(super) fn is_valid(&self, segments: usize) -> bool {
        let side = |side: Segments| !side.is_empty() && side.named().all(|segment| segment < segments);
        let types = self.types.len() <= MAX_TYPES && self.types.iter().all(|pattern| is_type_pattern(pattern));
        let words = (1..=MAX_RULE_NAME_BYTES).contains(&self.name.len()) && self.note.len() <= MAX_RULE_NOTE_BYTES;
        words && side(self.from) && side(self.to) && types
    }

    fn encode_to(&self, out: &mut Vec<u8>) {
        let Self { name, from, to, types, over_bytes, note } = self;
        out.put_blob(name.as_bytes());
        from.encode_to(out);
        to.encode_to(out);
        out.put_varint(types.len() as u64);
        types.iter().for_each(|pattern| out.put_blob(pattern.as_bytes()));
        out.put_varint(*over_bytes);
        out.put_blob(note.as_bytes());
    }

    fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let name = r.text(MAX_RULE_NAME_BYTES)?.to_owned();
        let (from, to) = (Segments::decode_from(r)?, Segments::decode_from(r)?);
        let types = (0..r.count(MAX_TYPES)?).map(|_| r.text(MAX_MEDIA_TYPE_BYTES).map(str::to_owned));
        let types = types.collect::<Result<_, _>>()?;
        let (over_bytes, note) = (r.varint()?, r.text(MAX_RULE_NOTE_BYTES)?.to_owned());
        Ok(Self { name, from, to, types, over_bytes, note })
    }
}

/// Whether `pattern` is a valid media type or `type/*` pattern.
pub fn is_type_pattern(pattern: &str) -> bool {
    is_media_type(&pattern.strip_suffix("/*").map_or_else(|| pattern.to_owned(), |kind| format!("{kind}/x")))
}

pub(super) fn encode_to(rules: &[FileRule], out: &mut Vec<u8>) {
    out.put_varint(rules.len() as u64);
    rules.iter().for_each(|rule| rule.encode_to(out));
}

pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Vec<FileRule>, CodecError> {
    (0..r.count(MAX_POLICY_RULES)?).map(|_| FileRule::decode_from(r)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_rule_matches_by_type_and_size() {
        let file = |media_type: &str, bytes| File {
            id: crate::base::ids::FileId::default(),
            key: crate::model::file::FileKey::default(),
            sha256: [0; 32],
            bytes,
            media_type: media_type.into(),
            name: "x".into(),
        };
        let rule = |types: &[&str], over_bytes| FileRule {
            types: types.iter().map(|pattern| (*pattern).to_owned()).collect(),
            over_bytes,
            ..FileRule::default()
        };
        assert!(rule(&[], 0).applies_to(&file("image/png", 0)));
        assert!(rule(&["text/html", "image/*"], 0).applies_to(&file("image/png", 1)));
        assert!(!rule(&["image/png"], 0).applies_to(&file("image/png2", 1)));
        assert!(rule(&[], 10).applies_to(&file("image/png", 11)) && !rule(&[], 10).applies_to(&file("image/png", 10)));
        assert!(is_type_pattern("image/png") && is_type_pattern("image/*"));
        assert!(["", "*", "image", "*/png", "Image/PNG", "image/p*"].iter().all(|pattern| !is_type_pattern(pattern)));
    }
}
