//! The policy: the data that defines which users may communicate.
//!
//! One operator proposes a policy, and a second operator's approval activates it. Each version is an entry of the audit
//! log. A policy refers to *segments*, which are named sets of groups and users, and to *zones*. Two users may
//! communicate unless an information barrier separates them or a rule requires an approved *contact*. All code that
//! brings users together calls [`may_meet`]. *Content rules* define what to detect in messages. Without a policy,
//! everything is allowed and nothing needs approval.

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

use super::accounts::{Checked, Cx, Deed, submit_request};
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

/// Applies a policy action. A refused action changes nothing.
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

/// Stores a proposed policy, and creates the approval request that activates it.
fn propose(cx: &mut Cx<'_, '_>, book: &Book) -> Checked {
    let mut head = rows::head(cx.stage)?;
    let version = head.last + 1;
    if let Err(refusal) = submit_request(cx, Deed::PutUpBook { version })? {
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

/// Whether a policy version exists and is newer than the active one. Versions must only increase, because shards
/// compare them.
pub(super) fn can_be_put_up(stage: &Stage<'_>, version: u64) -> Result<bool, ReadFailed> {
    let newer = version > rows::head(stage)?.in_force;
    Ok(newer && stage.get(Table::Book, &version.to_be_bytes())?.is_some())
}

/// Makes this version the active policy.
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
