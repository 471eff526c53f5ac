//! Looks up a file that a user wants to open.

use super::since;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::model::content::Content;
use crate::model::file::{File, FileState, Verdict};
use crate::model::visible_ranges::VisibleRanges;
use crate::store::rows::Rows;

/// Returns a message's file by its 1-based position. Users who may not see the message get `FileUnknown`.
pub fn file<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    seq: u64,
    position: usize,
) -> Result<Result<File, Refusal>, R::Error> {
    let Some(member) = super::member(rows, room, person)? else { return Ok(Err(Refusal::FileUnknown)) };
    let Some(row) = super::event(rows, room, seq)?.filter(|row| row.kind.is_message()) else {
        return Ok(Err(Refusal::FileUnknown));
    };
    let sight = VisibleRanges::from(&member);
    let Ok(entry) = sight.show(row.entry(seq, false)) else { return Ok(Err(Refusal::FileUnknown)) };
    let files = Content::decode(&entry.content).unwrap_or_default().attached();
    let Some(file) = position.checked_sub(1).and_then(|at| files.into_iter().nth(at)) else {
        return Ok(Err(Refusal::FileUnknown));
    };
    // The verdict is a later entry, so a former member can open the file only if they saw that entry.
    let state = entry.files.of(position);
    if state == FileState::Clean
        && !sight.covers_all(seq, u64::MAX)
        && !saw_clean_verdict(rows, room, &sight, (seq, position))?
    {
        return Ok(Err(Refusal::FileUnknown));
    }
    Ok(if_clean(file, state))
}

/// Returns whether `sight` covers a clean verdict or a release for a message's file.
fn saw_clean_verdict<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    (message, position): (u64, usize),
) -> Result<bool, R::Error> {
    let mut open = false;
    since::visit(rows, room, sight, message, &mut |seq, row| {
        let is_verdict = matches!(row.kind, Kind::FileJudged | Kind::FileReleased) && row.target == Some(message);
        let content = is_verdict.then(|| Content::decode(&row.entry(seq, false).content).ok()).flatten();
        let verdict = content
            .and_then(|content| Verdict::read(content.verdict.as_deref()?))
            .filter(|content| content.file == position);
        open |= verdict.is_some_and(|verdict| verdict.state == FileState::Clean);
        !open
    })?;
    Ok(open)
}

/// Returns the scan state of a message's file.
pub fn file_state<R: Rows>(rows: &R, room: RoomId, seq: u64, position: usize) -> Result<FileState, R::Error> {
    Ok(super::event(rows, room, seq)?.map_or(FileState::Waiting, |row| row.files.of(position)))
}

/// Returns the file if its scan state allows opening it, and otherwise the matching refusal.
pub fn if_clean(file: File, state: FileState) -> Result<File, Refusal> {
    match state {
        FileState::Clean => Ok(file),
        FileState::Waiting => Err(Refusal::FileWaits),
        FileState::Infected => Err(Refusal::FileInfected),
        FileState::Unscannable => Err(Refusal::FileUnscannable),
    }
}
