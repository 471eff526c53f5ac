//! A message with its latest edit applied, for lists that do not show edits separately.

use bytes::Bytes;

use crate::audit_log::event::ContentState;
use crate::base::ids::RoomId;
use crate::lookup::events::event;
use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::rows::Rows;

/// Returns the message at `seq` with the content of its newest edit, or `None` if it is not a visible message.
pub(super) fn message<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    seq: u64,
) -> Result<Option<Entry>, R::Error> {
    let Some(row) = event(rows, room, seq)?.filter(|row| row.kind.is_message()) else { return Ok(None) };
    let Ok(mut entry) = sight.show(row.entry(seq, false)) else { return Ok(None) };
    // A user who may not see the edit gets the original content.
    if row.state == ContentState::Edited
        && entry.changed_by > 0
        && let Some(edit) = event(rows, room, entry.changed_by)?
    {
        entry.content = apply_edit(&entry.content, edit.entry(entry.changed_by, false).content);
    }
    Ok(Some(entry))
}

/// Like [`message`], with the message's link previews.
pub(super) fn previewed<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    seq: u64,
) -> Result<Option<Entry>, R::Error> {
    let Some(mut entry) = message(rows, room, sight, seq)? else { return Ok(None) };
    if Content::text_in(&entry.content).is_some_and(|text| text.contains("://")) {
        super::link_preview::add_to_page(rows, room, sight, std::slice::from_mut(&mut entry))?;
    }
    Ok(Some(entry))
}

/// Returns the edit's content with the message's files and `also_in_room`, since an edit changes only the text. An
/// imported message stays imported, and keeps its original time.
pub(super) fn apply_edit(message: &Bytes, edit: Bytes) -> Bytes {
    let Content { files, also_in_room, imported, written, .. } = Content::decode(message).unwrap_or_default();
    if edit.is_empty() || (files.is_none() && also_in_room.is_none() && imported.is_none()) {
        return edit;
    }
    let Ok(content) = Content::decode(&edit) else { return edit };
    let mut content = Content { files, also_in_room, ..content };
    if imported.is_some() {
        // An imported edit has the later claim. A reviewer or a recovery would be misread as applying to `written`.
        content.imported = content.imported.or(imported);
        (content.written, content.reviewer, content.recovered) = (written, None, None);
    }
    content.encode()
}

/// Like [`message`], but returns `None` for a redacted or erased message.
pub(super) fn readable<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    seq: u64,
) -> Result<Option<Entry>, R::Error> {
    Ok(message(rows, room, sight, seq)?.filter(|entry| !entry.content.is_empty()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edited_import_keeps_its_claim_and_original_time() {
        let content = |text: &str, claim: Option<&str>, written: Option<&str>| {
            let (imported, written) = (claim.map(str::to_owned), written.map(str::to_owned));
            Content { imported, written, ..Content::text(text) }.encode()
        };
        let message = content("one", Some("first"), Some("5"));
        assert_eq!(apply_edit(&message, content("two", None, None)), content("two", Some("first"), Some("5")));
        let later_export = content("two", Some("second"), Some("6"));
        assert_eq!(apply_edit(&message, later_export), content("two", Some("second"), Some("5")));
        assert_eq!(apply_edit(&message, Bytes::new()), Bytes::new(), "an erased edit stays empty");
    }
}
