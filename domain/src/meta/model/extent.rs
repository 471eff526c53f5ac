//! Selects content by users, rooms, words and time. Defines what an auditor may read, or what a hold protects.

use crate::audit_log::event::EventRow;
use crate::base::ids::{GroupId, PersonId, RoomId};
use crate::base::matching::{forms, without_invisible};
use crate::base::wire::{CodecError, Reader};
use crate::limits::{MAX_EXTENT_GROUPS, MAX_HOLD_WORDS, MAX_TITLE_BYTES};
use crate::model::content::Content;
use crate::model::field::{Field, coded};
use crate::model::visible_ranges::VisibleRanges;

coded! {
    /// A selection of messages. Each non-empty field narrows it: with both `people` and `rooms`, it selects what those
    /// users could see in those rooms.
    struct Extent {
        /// Selects the messages that these users could see.
        people: Vec<PersonId>,
        /// The current members of these groups are treated as if they were in `people`. A hold keeps those who leave.
        groups: Vec<GroupId>,
        rooms: Vec<RoomId>,
        /// Selects messages that contain one of these words in any of their versions.
        words: Vec<String>,
        /// The inclusive start, in microseconds UTC.
        from_us: i64,
        /// The exclusive end, in microseconds UTC, or 0 for no end.
        until_us: i64,
    }
}

impl Extent {
    /// Whether the extent has at least one criterion and is within the limits. It may have words only if `words` is
    /// true.
    pub(in crate::meta) fn is_valid(&self, words: bool) -> bool {
        let lists = self.people.len() + self.groups.len() + self.rooms.len() + self.words.len();
        let has_criteria = lists > 0 || self.from_us != 0 || self.until_us != 0;
        let ordered = self.until_us == 0 || self.from_us < self.until_us;
        let is_valid_word = |word: &String| !word.trim().is_empty() && word.len() <= MAX_TITLE_BYTES;
        let parts = words || self.words.is_empty();
        let bounded = self.groups.len() <= MAX_EXTENT_GROUPS && self.words.len() <= MAX_HOLD_WORDS;
        has_criteria && ordered && parts && bounded && self.words.iter().all(is_valid_word)
    }
}

/// An [`Extent`] whose groups are expanded to their members, so that a shard can evaluate it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ResolvedExtent {
    /// Selects the messages that these users could see. `None` means any user.
    pub people: Option<Vec<PersonId>>,
    /// Empty means all rooms.
    pub rooms: Vec<RoomId>,
    /// The words to match, in lower case.
    pub words: Vec<String>,
    /// The inclusive start, in microseconds UTC.
    pub from_us: i64,
    /// The exclusive end, in microseconds UTC.
    pub until_us: i64,
}

impl ResolvedExtent {
    /// Resolves an extent, given the members of its groups.
    pub fn new(extent: &Extent, members: Vec<PersonId>) -> Self {
        let named = !extent.people.is_empty() || !extent.groups.is_empty();
        Self {
            people: named.then(|| [&extent.people[..], &members].concat()),
            rooms: extent.rooms.clone(),
            words: extent.words.iter().map(|word| word.to_lowercase()).collect(),
            from_us: extent.from_us,
            until_us: if extent.until_us == 0 { i64::MAX } else { extent.until_us },
        }
    }

    pub fn has_room(&self, room: RoomId) -> bool {
        self.rooms.is_empty() || self.rooms.contains(&room)
    }

    pub fn has_time(&self, time_us: i64) -> bool {
        (self.from_us..self.until_us).contains(&time_us)
    }

    /// Whether any text or file name in the content contains one of the extent's words.
    pub fn has_word_in(&self, content: &Content) -> bool {
        content.typed().any(|text| self.has_word(text))
            || content.attached().iter().any(|file| self.has_word(&file.name))
    }

    /// Whether the extent covers a user's profile history. Its time range and words are ignored.
    pub fn has_profile(&self, person: PersonId) -> bool {
        self.has_room(RoomId::of_profile(person)) && self.people.as_ref().is_none_or(|people| people.contains(&person))
    }

    /// Whether any form of the text contains one of the extent's words, or the extent has no words. Leaders check this
    /// before they propose an erasure, so replicas need not agree on the result.
    pub fn has_word(&self, text: &str) -> bool {
        let contains = |form: &str, word: &str| {
            let visible = without_invisible(word);
            form.contains(word) || (!visible.trim().is_empty() && form.contains(&visible))
        };
        self.words.is_empty()
            || forms(text)
                .map(|form| form.to_lowercase())
                .any(|form| self.words.iter().any(|word| contains(&form, word)))
    }
}

/// Whether an entry is within one of the extents. Each extent is paired with the seq ranges of the room that its users
/// could see.
pub fn in_scope(views: &[(Vec<VisibleRanges>, ResolvedExtent)], seq: u64, row: &EventRow) -> bool {
    let target = row.target.filter(|_| row.kind.reveals_target());
    let applies = |sight: &&VisibleRanges| row.is_imported() || !sight.is_author_span();
    let seen = |sights: &[VisibleRanges], extent: &ResolvedExtent| {
        (row.is_imported() && extent.people.as_ref().is_some_and(|people| people.contains(&row.actor)))
            || sights.iter().filter(applies).any(|sight| sight.withholds(seq, target).is_none())
    };
    // A scheduled message was visible only to its author.
    let author = row.person.unwrap_or(row.actor);
    let author_matches = |extent: &ResolvedExtent| {
        !row.kind.is_concealed() || extent.people.as_ref().is_none_or(|people| people.contains(&author))
    };
    let time_us = row.original_time_us();
    views.iter().any(|(sights, extent)| extent.has_time(time_us) && seen(sights, extent) && author_matches(extent))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn word_holds_ignore_invisible_characters_and_markdown() {
        let words = ["falcon", "project her\u{ad}on", "a_b", "\u{2060}"].map(str::to_owned).to_vec();
        let hold = ResolvedExtent { words, ..ResolvedExtent::default() };
        for text in ["FAL\u{200b}CON", "fal\u{e0020}con", "fal**con**", "project\n_heron_", "a_\u{200b}b"] {
            assert!(hold.has_word(text), "{text:?}");
        }
        assert!(!hold.has_word("fal con, **about** heron"));
    }
}
