//! A conversation in another messenger. It grows from one export to the next.

use hansard_client::v1::{ImportItem, ImportItemKind};
use hansard_domain::{Kind, RequestId};
use rand::{RngExt, rngs::StdRng, seq::IndexedRandom};

use super::notes::{Expected, LINK_MARKER};
use crate::{content::pages::HOST, evidence::Origin, os::EPOCH_S};

/// The time of the oldest item. It is 20 minutes before the run starts, because retention erases items after an hour.
const FIRST_US: i64 = (EPOCH_S as i64 - 20 * 60) * 1_000_000;
/// The number of messages that each export adds.
const NEW_MESSAGES: usize = 6;

#[derive(Default)]
pub(super) struct Conversation {
    /// The items of the newest export, oldest first.
    pub(super) items: Vec<ImportItem>,
    /// The number of items and edits so far.
    changes: u64,
}

/// Returns a message whose id, text and time derive from `number`. Its link and mention must have no effect.
pub(super) fn message(number: u64, author: &str) -> ImportItem {
    ImportItem {
        id: u128::from(number).to_be_bytes().to_vec().into(),
        kind: ImportItemKind::Message.into(),
        author: author.to_owned(),
        source_author: format!("U{author}"),
        source_id: number.to_string(),
        time_us: FIRST_US + number as i64,
        text: format!("@all see https://{HOST}/{LINK_MARKER}-{number}"),
        ..ImportItem::default()
    }
}

/// Returns an item's id in the form in which entries show their request id.
fn request_of(id: &[u8]) -> String {
    RequestId::from_bytes(id.try_into().expect("an item's id has 16 bytes")).to_string()
}

impl Conversation {
    /// Edits one earlier message, and adds messages, replies and reactions. Returns the entries that import number
    /// `import` must add to the room, in order.
    pub(super) fn grow(&mut self, import: u64, authors: &[String], rng: &mut StdRng) -> Vec<Expected> {
        let mut expected = Vec::from_iter(self.edit(import, rng));
        let known = self.items.len();
        for _ in 0..NEW_MESSAGES {
            let roots: Vec<_> = self.items.iter().filter(|item| item.target.is_empty()).collect();
            let root = roots.choose(rng).filter(|_| rng.random()).map(|root| root.id.clone());
            let new = ImportItem { target: root.unwrap_or_default(), ..self.next_message(authors, rng) };
            let target = new.id.clone();
            self.items.push(new);
            if rng.random_ratio(1, 3) {
                let (kind, text) = (ImportItemKind::Reaction.into(), "👍".to_owned());
                let reaction = ImportItem { kind, text, target, ..self.next_message(authors, rng) };
                self.items.push(reaction);
            }
        }
        expected.extend(self.items[known..].iter().map(|item| entry_of(item, import)));
        expected
    }

    fn next_message(&mut self, authors: &[String], rng: &mut StdRng) -> ImportItem {
        self.changes += 1;
        message(self.changes, authors.choose(rng).expect("a conversation has authors"))
    }

    fn edit(&mut self, import: u64, rng: &mut StdRng) -> Option<Expected> {
        let is_message = |at: &usize| self.items[*at].kind() == ImportItemKind::Message;
        let at = *Vec::from_iter((0..self.items.len()).filter(is_message)).choose(rng)?;
        self.changes += 1;
        let item = &mut self.items[at];
        let edited = message(self.changes, &item.author);
        (item.text, item.edited_us) = (edited.text, edited.time_us);
        Some(Expected {
            kind: Kind::Edit,
            request: None,
            author: item.author.clone(),
            text: item.text.clone(),
            target: Some(request_of(&item.id)),
            origin: Origin { import, time_us: item.edited_us },
        })
    }
}

fn entry_of(item: &ImportItem, import: u64) -> Expected {
    let target = (!item.target.is_empty()).then(|| request_of(&item.target));
    let (kind, text) = match item.kind() {
        ImportItemKind::Reaction => (Kind::Reaction, String::new()),
        _ if target.is_some() => (Kind::Reply, item.text.clone()),
        _ => (Kind::Message, item.text.clone()),
    };
    let origin = Origin { import, time_us: item.time_us };
    Expected { kind, request: Some(request_of(&item.id)), author: item.author.clone(), text, target, origin }
}
