//! `unsaid.jsonl`: messages that were held for review and are still waiting, or were rejected. They never reached a
//! room, so no audit log entry contains them.

use std::collections::BTreeMap;

use hansard_domain::{Content, ReviewItem};
use serde::{Deserialize, Serialize};

use crate::error::Result;
use crate::folder::Folder;
use crate::line::time;

const NAME: &str = "unsaid.jsonl";

/// A line of `unsaid.jsonl`.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeldMessage {
    pub(crate) written: String,
    room: String,
    kind: String,
    /// `waits` (for a reviewer) or `rejected`.
    pub(crate) state: String,
    pub(crate) content: BTreeMap<String, String>,
}

impl HeldMessage {
    fn new(item: &ReviewItem) -> Self {
        let content = Content::decode(&item.held).unwrap_or_default();
        Self {
            written: time(item.written_us),
            room: item.action.place().map(|room| room.to_string()).unwrap_or_default(),
            kind: item.action.kind().map_or("", |kind| kind.name()).to_owned(),
            state: if item.decided.is_some() { "rejected" } else { "waits" }.to_owned(),
            content: content.named().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        }
    }
}

pub fn write<'a>(folder: impl Into<Folder<'a>>, items: &[ReviewItem]) -> Result<()> {
    let mut lines = Vec::new();
    for item in items {
        serde_json::to_writer(&mut lines, &HeldMessage::new(item))?;
        lines.push(b'\n');
    }
    folder.into().put(NAME, &lines)
}

/// Reads an export's held messages. Returns an empty list if the file is absent.
pub(crate) fn read(folder: Folder<'_>) -> Result<Vec<HeldMessage>> {
    if !folder.has(NAME) {
        return Ok(Vec::new());
    }
    folder.lines(NAME)?.map(|line| Ok(serde_json::from_str(&line?)?)).collect()
}

#[cfg(test)]
mod tests {
    use hansard_domain::{Action, PersonId, ReviewReason, RoomId};

    use super::*;

    #[test]
    fn held_messages_round_trip() {
        let item = ReviewItem {
            reason: ReviewReason::Held,
            action: Action::SendMessage { room: RoomId::from_bytes([1; 16]) },
            writer: PersonId::from_bytes([2; 16]),
            written_us: 0,
            seq: 0,
            rules: "promises".into(),
            held: Content::text("We guarantee it").encode(),
            decided: None,
        };
        let (folder, message) = (tempfile::tempdir().unwrap(), HeldMessage::new(&item));
        assert_eq!((message.state.as_str(), message.content["text"].as_str()), ("waits", "We guarantee it"));
        assert_eq!(read(folder.path().into()).unwrap(), [], "earlier exports have none");
        write(folder.path(), &[item]).unwrap();
        assert_eq!(read(folder.path().into()).unwrap(), [message]);
    }
}
