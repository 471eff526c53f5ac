//! Looks up a file that a user wants to open.

use super::since;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::model::content::Content;
use crate::model::file::{File, FileState, Verdict};
use crate::model::sight::Sight;
use crate::store::rows::Rows;

/// Returns a message's file by its 1-based position. Users who may not see the message get `FileUnknown`.
pub fn file<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    seq: u64,
    place: usize,
) -> Result<Result<File, Refusal>, R::Error> {
    let Some(member) = super::member(rows, room, person)? else { return Ok(Err(Refusal::FileUnknown)) };
    let Some(row) = super::event(rows, room, seq)?.filter(|row| row.kind.is_message()) else {
        return Ok(Err(Refusal::FileUnknown));
    };
    let sight = Sight::from(&member);
    let Ok(entry) = sight.show(row.entry(seq, false)) else { return Ok(Err(Refusal::FileUnknown)) };
    let files = Content::decode(&entry.content).unwrap_or_default().attached();
    let Some(file) = place.checked_sub(1).and_then(|at| files.into_iter().nth(at)) else {
        return Ok(Err(Refusal::FileUnknown));
    };
    // The verdict is a later entry, so a former member can open the file only if they saw that entry.
    let state = entry.files.of(place);
    if state == FileState::Clean && !sight.covers_all(seq, u64::MAX) && !saw_it_open(rows, room, &sight, (seq, place))?
    {
        return Ok(Err(Refusal::FileUnknown));
    }
    Ok(opened(file, state))
}

/// Returns whether `sight` covers a clean verdict or a release for a message's file.
fn saw_it_open<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &Sight,
    (message, place): (u64, usize),
) -> Result<bool, R::Error> {
    let mut open = false;
    since::visit(rows, room, sight, message, &mut |seq, row| {
        let about = matches!(row.kind, Kind::FileJudged | Kind::FileReleased) && row.target == Some(message);
        let said = about.then(|| Content::decode(&row.entry(seq, false).content).ok()).flatten();
        let verdict = said.and_then(|said| Verdict::read(said.verdict.as_deref()?)).filter(|said| said.file == place);
        open |= verdict.is_some_and(|verdict| verdict.state == FileState::Clean);
        !open
    })?;
    Ok(open)
}

/// Returns the scan state of a message's file.
pub fn file_state<R: Rows>(rows: &R, room: RoomId, seq: u64, place: usize) -> Result<FileState, R::Error> {
    Ok(super::event(rows, room, seq)?.map_or(FileState::Waiting, |row| row.files.of(place)))
}

/// Returns the file if its scan state allows opening it, and otherwise the matching refusal.
pub fn opened(file: File, state: FileState) -> Result<File, Refusal> {
    match state {
        FileState::Clean => Ok(file),
        FileState::Waiting => Err(Refusal::FileWaits),
        FileState::Infected => Err(Refusal::FileInfected),
        FileState::Unscannable => Err(Refusal::FileUnscannable),
    }
}
