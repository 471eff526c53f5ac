//! The commands by which a later import follows what has changed in the other messenger, or in the mapping of its users.

use super::{Import, role_in, withdrawal};
use crate::base::ids::RequestId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::commands::{Done, Draft, add_entry, join, leave, redact, role, room_settings};
use crate::model::import::ImportKey;
use crate::model::member::Member;
use crate::model::room::{Role, Visibility};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

impl Import<'_> {
    /// Adds a member, readmits a former one, or lowers a current one's role. If a new member sees only a part of the
    /// history, the entry's target is that part's last seq.
    pub(super) fn late_member(&self, stage: &mut Stage<'_>, role: Role, reads_all: bool) -> Result<Done, ReadFailed> {
        if let Some(member) = stage.member(self.actor).filter(|member| member.is_current()) {
            // The roles are ordered from the owner downwards.
            return Ok(match role > member.role {
                true => role::apply(stage, &self.allowed, self.room, self.actor, role),
                false => self.present(member.since),
            });
        }
        let room = stage.room(self.room).expect("authorisation found the room");
        let role = role_in(room.visibility, role);
        let last = (room.messages > 0 && !reads_all).then(|| self.last_before_use(stage, room.head)).transpose()?;
        let draft = Draft { role: Some(role), target: last, ..Draft::default() };
        let done = add_entry(stage, &self.allowed, Kind::Joined, self.room, draft);
        // This undoes an earlier import's removal.
        if let Some(before) = stage.get(Table::Imported, &self.revoked_key())?
            && stage.member(self.actor).is_some_and(|member| !member.was_admitted())
        {
            stage.member_mut(self.actor).intervals = expect_intact(Member::decode(&before), Table::Imported).intervals;
        }
        join::add_member(stage, self.room, self.actor, role, last.is_none().then_some(1));
        if let Some(last) = last {
            stage.member_mut(self.actor).grant_first(last);
        }
        Ok(done)
    }

    /// Returns the last seq before the first message that a user wrote. Seqs that a restore skipped end the search early.
    fn last_before_use(&self, stage: &Stage<'_>, head: u64) -> Result<u64, ReadFailed> {
        let (mut unused, mut used) = (1, head);
        while used - unused > 1 {
            let middle = unused.midpoint(used);
            match stage.event(self.room, middle)?.is_some_and(|row| row.messages == 0) {
                true => unused = middle,
                false => used = middle,
            }
        }
        Ok(unused)
    }

    /// Ends a membership. As in the other messenger, the user also loses the history. Holds and scopes on the user still
    /// cover what they could read.
    pub(super) fn removal(&self, stage: &mut Stage<'_>) -> Done {
        if !stage.member(self.actor).is_some_and(Member::is_current) {
            return self.present(0);
        }
        let draft = Draft { person: Some(self.actor.person()), ..Draft::default() };
        let done = add_entry(stage, &self.allowed, Kind::Removed, self.room, draft);
        // A user who may join a public room may still do so.
        let is_public = stage.room_mut(self.room).visibility == Visibility::Public;
        leave::end_membership(stage, self.room, self.actor, !is_public);
        let (member, mut before) = (stage.member_mut(self.actor), Vec::new());
        member.encode_to(&mut before);
        member.intervals.clear();
        stage.put(Table::Imported, &self.revoked_key(), Some(before));
        done
    }

    fn revoked_key(&self) -> [u8; 33] {
        ImportKey::Revoked(self.actor.person()).of(self.room.id())
    }

    /// Deletes a message in the name of its author.
    pub(super) fn deletion(&self, stage: &mut Stage<'_>, id: RequestId, is_moved: bool) -> Result<Done, ReadFailed> {
        let Some((seq, false)) = self.target(stage, id)? else { return Ok(self.present(0)) };
        if stage.event(self.room, seq)?.is_none_or(|row| row.actor != self.actor.person()) {
            return Ok(Done::Refused(Refusal::NotAllowed));
        }
        if is_moved {
            withdrawal::forget(stage, self.room, seq)?;
        }
        redact::apply(stage, &self.allowed, self.room, seq)
    }

    pub(super) fn make_private(&self, stage: &mut Stage<'_>) -> Done {
        match stage.room(self.room).is_some_and(|room| room.visibility == Visibility::Public) {
            true => room_settings::make_private(stage, &self.allowed, self.room),
            false => self.present(0),
        }
    }
}
