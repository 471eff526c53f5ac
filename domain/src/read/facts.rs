//! Loads the facts that authorisation needs for a decision.

use crate::audit_log::event::target_of;
use crate::base::ids::{PersonId, RoomId};
use crate::dedup::requests;
use crate::model::member::Member;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::rules::authorize::LoadedFacts;
use crate::rules::import::provenance_for;
use crate::rules::target::may_reach_target;
use crate::store::rows::{Rows, Table};

/// Loads the room, members and target message that the rules need to authorise `action`.
pub fn facts<R: Rows>(rows: &R, actor: PersonId, action: &Action) -> Result<LoadedFacts, R::Error> {
    load(rows, actor, action, false)
}

/// Like [`facts`]. With `redacts`, it also loads the target for an operator who is not a member. Loading it for any
/// other user could fetch an archived page, and a failure to do so would reveal that the room exists.
pub(super) fn load<R: Rows>(
    rows: &R,
    actor: PersonId,
    action: &Action,
    redacts: bool,
) -> Result<LoadedFacts, R::Error> {
    let Some(room) = action.room().filter(|_| !matches!(action, Action::Refused { .. })) else {
        return Ok(LoadedFacts::default());
    };
    let subject = match action.person() {
        Some(person) => super::member(rows, room, person)?,
        None => None,
    };
    let member = super::member(rows, room, actor)?;
    let target = match action.target().filter(|_| may_reach_target(action, member.as_ref(), redacts)) {
        Some(seq) => super::event(rows, room, seq)?.as_ref().map(target_of),
        None => None,
    };
    let state = super::room(rows, room)?;
    let provenance = provenance_for(action, state.as_ref(), |key| rows.get(Table::Imported, key))?;
    Ok(LoadedFacts { room: state, actor: member, subject, target, provenance })
}

/// Returns the outcome for a known request id: the original outcome, or a refusal if the id was used for another
/// request. Returns `None` if these rows do not have the id, although apply may still find it.
pub fn first_outcome<R: Rows>(rows: &R, command: &Command) -> Result<Option<Outcome>, R::Error> {
    let Some(row) = requests::find(rows, &requests::owner(command), command.request)? else {
        return Ok(None);
    };
    let outcome = row.resolve_retry(command, |seq| match command.action.room() {
        Some(room) => super::event(rows, room, seq),
        None => Ok(None),
    })?;
    Ok(Some(outcome))
}

/// Returns a user's current or former membership of a room.
pub fn membership<R: Rows>(rows: &R, room: RoomId, person: PersonId) -> Result<Option<Member>, R::Error> {
    super::member(rows, room, person)
}
