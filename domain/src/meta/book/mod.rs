//! The rule book: who may talk to whom, as data.
//!
//! One operator proposes a book and a second one's approval puts it into force; each version is an entry of the record.
//! A book names *segments*, which are groups and people under one name, and *zones*. Two people may talk unless a wall
//! separates them or a rule requires an approved *contact*; all code that brings people together asks [`may_meet`].
//! *Content rules* say what to look for in their texts. Without a book everything is allowed and nothing needs
//! approval.

mod action;
mod contact_index;
mod contacts;
mod content;
mod coverage;
mod files;
mod read;
mod reviewers;
mod rows;
mod rule_index;
mod rules;
mod segments;
#[cfg(test)]
mod tests;

pub use action::BookAction;
pub use contacts::{Ask, AskState, Contact, as_contact};
pub use content::{ContentAction, ContentRule, Share};
pub use coverage::{EndingRule, ended, ending};
pub use files::{FileRule, is_type};
pub use read::{
    Pair, are_indexed, asks, book, concerned, contact, contacts, in_force, is_approved_for, is_open, may_meet,
    may_share, overdue, standing, standing_of, version_of_shard,
};
pub use reviewers::unreviewed;
pub use rows::BookRow;
pub use rules::{Book, BookError, Chapters, Effect, Rule, Segment, Verdict};
pub use segments::{Segments, Zone};

pub(crate) use rows::row;

use std::sync::Arc;

use super::accounts::{Checked, Cx, Deed, enter_act};
use super::command::MetaCommand;
use super::view::MetaView;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::level::{ACCOUNTS, SECOND_PEOPLE};
use crate::limits::MAX_BOOKS_KEPT;
use crate::model::book_head::BookHead;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

/// Changes the state, or not at all.
pub(super) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    action: &BookAction,
    time_us: i64,
) -> Checked {
    if command.level < ACCOUNTS {
        return Ok(Err(Refusal::LevelTooLow));
    }
    let cx = &mut Cx::new(stage, view, command, time_us);
    match action {
        BookAction::Propose(book) => propose(cx, book),
        BookAction::AskContact { person, name, reason } => contacts::ask(cx, *person, name, reason),
        BookAction::AllowContact { pair, until_us, ask } => contacts::allow(cx, *pair, *until_us, *ask),
        BookAction::AllowInRoom { person, room, until_us } => contacts::allow_in_room(cx, *person, *room, *until_us),
        BookAction::RefuseContact(ask) => contacts::refuse(cx, *ask),
        BookAction::EndContact(pair) => contacts::end(cx, *pair),
        BookAction::IndexContacts => match cx.actor {
            PersonId::SYSTEM => contact_index::go_on(cx),
            _ => Ok(Err(Refusal::NotAllowed)),
        },
    }
}

/// Keeps a book, and asks for the act by which it comes into force.
fn propose(cx: &mut Cx<'_, '_>, book: &Book) -> Checked {
    let mut head = rows::head(cx.stage)?;
    let version = head.last + 1;
    if let Err(refusal) = enter_act(cx, Deed::PutUpBook { version })? {
        return Ok(Err(refusal));
    }
    head.last = version;
    rows::put_head(cx.stage, &head);
    let row = BookRow { since_us: 0, book: book.clone() };
    cx.stage.put(Table::Book, &version.to_be_bytes(), Some(row.encode()));
    let oldest = version.saturating_sub(MAX_BOOKS_KEPT);
    if oldest > 0 && oldest != head.in_force {
        cx.stage.put(Table::Book, &oldest.to_be_bytes(), None);
    }
    Ok(Ok(()))
}

/// Whether a book can come into force: it is there, and newer than the one that is. Versions only grow, as shards
/// compare them.
pub(super) fn can_be_put_up(stage: &Stage<'_>, version: u64) -> Result<bool, ReadFailed> {
    let newer = version > rows::head(stage)?.in_force;
    Ok(newer && stage.get(Table::Book, &version.to_be_bytes())?.is_some())
}

/// A book comes into force.
pub(super) fn put_up(cx: &mut Cx<'_, '_>, version: u64) -> Checked {
    if !can_be_put_up(cx.stage, version)? {
        return Ok(Err(Refusal::InvalidAction));
    }
    let key = version.to_be_bytes();
    let row = cx.stage.get(Table::Book, &key)?.expect("a valid policy");
    let BookRow { book, .. } = expect_intact(BookRow::decode(&row), Table::Book);
    let book = if cx.level >= SECOND_PEOPLE { book.with_contacts_in_rooms() } else { book };
    let row = BookRow { since_us: cx.time_us, book };
    cx.stage.put(Table::Book, &key, Some(row.encode()));
    let head = BookHead { in_force: version, ..rows::head(cx.stage)? };
    rows::put_head(cx.stage, &head);
    (cx.view.book_version, cx.view.book) = (version, Arc::new(row.book));
    Ok(Ok(()))
}
