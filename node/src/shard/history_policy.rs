//! Decides by the rule book whether somebody who comes into a room may read what was said before.

use hansard_domain::meta::book::{Book, Segments, Zone};
use hansard_domain::read::branches::governed_as;
use hansard_domain::{Meeting, PersonId, RoomId, read};
use hansard_storage::{ShardRows, StoreError};

use super::rules::Rules;

/// Whether a person who joins a public room now may read its history: the rule book would have let them read all of it
/// when it was written.
pub(super) fn reads_back(
    rules: &Rules,
    rows: &ShardRows,
    (book, room): (&Book, RoomId),
    person: PersonId,
    now_us: i64,
) -> Result<bool, StoreError> {
    let own = rules.standings(&[person])?[0];
    if own.has(Zone::Outside) {
        return Ok(false);
    }
    let writers: Vec<PersonId> = read::ever_present(rows, room)?.into_iter().filter(|other| *other != person).collect();
    // Even large rooms have few distinct sets of segments, so each allowed set is evaluated once.
    let mut free: Vec<Segments> = Vec::new();
    let is_common = book.is_common(governed_as(rows, room)?);
    for (writer, theirs) in writers.iter().zip(rules.standings(&writers)?) {
        if free.contains(&theirs) {
            continue;
        }
        if book.screens_for(theirs, own) {
            return Ok(false);
        }
        if is_common || book.may_meet(theirs, own, false).meeting == Meeting::Free {
            free.push(theirs);
        } else if rules.may_meet([*writer, person], now_us)?.bars() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The same of a private room, if it shares its history. Nor does anybody read it whose being there would have kept
/// some files out.
pub(super) fn reads_shared(
    rules: &Rules,
    rows: &ShardRows,
    (book, room): (&Book, RoomId),
    person: PersonId,
    now_us: i64,
) -> Result<bool, StoreError> {
    let is_shared = read::room_state(rows, room)?.is_some_and(|state| state.settings.shared_from.is_some());
    Ok(is_shared && !is_kept_from_files(rules, book, person)? && reads_back(rules, rows, (book, room), person, now_us)?)
}

/// Whether the book keeps any files from a person.
pub(super) fn is_kept_from_files(rules: &Rules, book: &Book, person: PersonId) -> Result<bool, StoreError> {
    let own = rules.standings(&[person])?[0];
    Ok(book.chapters().files.iter().any(|rule| rule.to.meets(own)))
}
