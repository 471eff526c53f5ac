//! The reasons for leaving something out. `docs/administer/import-formats.md` explains each.

use crate::model::Omitted;
use crate::text::printable;

/// The most examples of one reason.
const MAX_EXAMPLES: usize = 20;

/// A reason's name and description.
#[derive(Clone, Copy)]
pub(crate) struct Reason(&'static str, &'static str);

pub(crate) const CALLS: Reason = Reason("calls", "notices of calls and huddles");
pub(crate) const CUSTOM_EMOJI: Reason = Reason("custom_emoji", "images of custom emoji");
pub(crate) const DELETED_FILES: Reason = Reason("deleted_files", "files that were deleted before the export");
pub(crate) const DELETED_MESSAGES: Reason = Reason("deleted_messages", "messages that were deleted before the export");
pub(crate) const DUPLICATE_MESSAGES: Reason = Reason("duplicate_messages", "further copies of a message");
pub(crate) const EARLIER_VERSIONS: Reason = Reason("earlier_versions", "earlier versions of edited messages");
pub(crate) const EMPTY_MESSAGES: Reason = Reason("empty_messages", "messages without text or files");
pub(crate) const EXCESS_REACTIONS: Reason =
    Reason("excess_reactions", "reactions beyond 20 different ones on a message");
pub(crate) const EXTERNAL_FILES: Reason = Reason("external_files", "files in other services, which become links");
pub(crate) const LINK_PREVIEWS: Reason = Reason("link_previews", "previews of links");
pub(crate) const MISSING_FILES: Reason =
    Reason("missing_files", "files of which neither the export nor the files directory has a correct copy");
pub(crate) const OTHER_FILES: Reason = Reason("other_files", "parts of the export that are not message history");
pub(crate) const PUBLIC_ACCESS: Reason =
    Reason("public_access", "public access to channels that not every user could join, which become private rooms");
pub(crate) const SAVED_MESSAGES: Reason = Reason("saved_messages", "users' marks on messages that they saved");
pub(crate) const SETTINGS: Reason = Reason("settings", "roles and permission schemes");
pub(crate) const SYSTEM_MESSAGES: Reason = Reason("system_messages", "notices of joins, leaves and channel changes");
pub(crate) const TRUNCATED_TEXTS: Reason = Reason("truncated_texts", "the ends of texts above 256 KiB");
pub(crate) const UNAVAILABLE_FILES: Reason = Reason("unavailable_files", "files for which Slack gives no link");
pub(crate) const UNKNOWN_FORMATTING: Reason =
    Reason("unknown_formatting", "the special form of messages of unknown types, whose text is imported");
pub(crate) const UNKNOWN_RECORDS: Reason = Reason("unknown_records", "records of unknown types");
pub(crate) const UNLISTED_CONVERSATIONS: Reason =
    Reason("unlisted_conversations", "directories of messages that belong to no listed conversation");
pub(crate) const UNLISTED_MESSAGES: Reason =
    Reason("unlisted_messages", "messages in directories that belong to no listed conversation");
pub(crate) const UNNAMED_REACTIONS: Reason = Reason("unnamed_reactions", "reactions whose user or emoji is not named");
pub(crate) const UNUSABLE_RECORDS: Reason = Reason("unusable_records", "records that cannot be used");

impl Omitted {
    /// Counts one item. The example is made printable.
    pub fn add(&mut self, reason: &'static str, description: &'static str, example: Option<&str>) {
        self.record(Reason(reason, description), 1, example);
    }

    /// Adds the counts and examples of another report.
    pub fn merge(&mut self, other: &Self) {
        for (name, omission) in &other.0 {
            let reason = Reason(name, omission.description);
            self.record(reason, omission.count, None);
            for example in &omission.examples {
                self.record(reason, 0, Some(example));
            }
        }
    }

    /// Returns the number of items that were left out for a reason.
    pub fn count(&self, reason: &str) -> u64 {
        self.0.get(reason).map_or(0, |omission| omission.count)
    }

    pub(crate) fn record(&mut self, Reason(name, description): Reason, count: u64, example: Option<&str>) {
        if count == 0 && example.is_none() {
            return;
        }
        let omission = self.0.entry(name).or_default();
        omission.description = description;
        omission.count = omission.count.saturating_add(count);
        if omission.examples.len() < MAX_EXAMPLES
            && let Some(example) = example.map(printable)
            && !omission.examples.contains(&example)
        {
            omission.examples.push(example);
        }
    }
}
