//! Writes imported history (ADR 49). Each item becomes an ordinary entry that cites [`RuleId::OperatorsImport`].
//!
//! The commands store no deduplication rows. [`Table::Imported`] recognises an item whichever user it is mapped to, and
//! the other commands are idempotent. A refusal leaves no trace, because its actor has not requested anything.

mod repair;
pub(super) mod withdrawal;

use super::{
    Allowed, Done, Draft, add_entry, create_room, edit, join, pin, react, reply, review, room_settings, send, topic,
};
use crate::base::ids::RequestId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Envelope;
use crate::model::content::Content;
use crate::model::import::{AuthorSpan, Claim, ImportKey, ImportedItem, ImportedRoom};
use crate::model::member::Member;
use crate::model::room::{Role, Visibility};
use crate::model::row::{Row, SeqRow};
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::proposal::review::Review;
use crate::read::imported::outdated_author;
use crate::rules::authorize::{Facts, authorize};
use crate::rules::rule_id::RuleId;
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

/// Applies an import action. If there is nothing to add, the outcome is marked as repeated.
#[inline(never)]
pub(crate) fn apply(stage: &mut Stage<'_>, command: &Command) -> Result<Outcome, ReadFailed> {
    let content = Content::decode(&command.content.open()).unwrap_or_default();
    let Some(claim) = content.claim() else { return Ok(Outcome::Refused(Refusal::InvalidContent)) };
    let room = stage.load_room(command.action.place().expect("an import action has a room"))?;
    let actor = stage.load_member(room, command.actor)?;
    let import = Import { allowed: Allowed { command, rule: command.rule }, room, actor, content, claim };
    match import.run(stage)? {
        Done::New(outcome, _) => {
            import.record_review(stage, &outcome)?;
            Ok(outcome)
        }
        Done::Already(outcome) => Ok(outcome),
        Done::Refused(refusal) => Ok(Outcome::Refused(refusal)),
    }
}

/// One command of an import, with what it refers to.
struct Import<'a> {
    allowed: Allowed<'a>,
    room: RoomAt,
    actor: MemberAt,
    content: Content,
    claim: Claim,
}

impl Import<'_> {
    fn run(&self, stage: &mut Stage<'_>) -> Result<Done, ReadFailed> {
        let Command { action, request, .. } = *self.allowed.command;
        let is_item = matches!(
            action,
            Action::ImportMessage { .. }
                | Action::ImportReaction { .. }
                | Action::ImportPin { .. }
                | Action::ImportTopic { .. }
                | Action::ImportArchive { .. }
        );
        if is_item && let Some(item) = self.item(stage, request)? {
            return Ok(self.present(item.seq));
        }
        if let Err(refusal) = self.reauthorize(stage) {
            return Ok(Done::Refused(refusal));
        }
        let state: Option<ImportedRoom> = self.get(stage, ImportKey::Room)?;
        let done = match action {
            Action::ImportRoom { visibility, role, .. } => self.room(stage, state, visibility, role)?,
            Action::BeginImport { .. } => return self.begin(stage, state),
            _ if !self.has_begun(stage, state)? => Done::Refused(Refusal::NotImported),
            Action::ImportMember { role, .. } => self.member(stage, role),
            Action::ImportLateMember { role, reads_all, .. } => self.late_member(stage, role, reads_all)?,
            // These entries have no original time, and their actor has written nothing with them.
            Action::ImportRemoval { .. } => return Ok(self.removal(stage)),
            Action::ImportDeletion { item, is_moved, .. } => return self.deletion(stage, item, is_moved),
            Action::ImportPrivate { .. } => return Ok(self.make_private(stage)),
            Action::ImportMessage { parent, .. } => self.message(stage, parent)?,
            Action::ImportEdit { item, .. } => self.edit(stage, item)?,
            Action::ImportReaction { item, .. } | Action::ImportPin { item, .. } => self.annotate(stage, item)?,
            Action::ImportTopic { .. } => topic::apply(stage, &self.allowed, self.room),
            Action::ImportArchive { .. } => self.archive(stage),
            _ => unreachable!("{action:?} is not part of an import"),
        };
        match done {
            Done::New(Outcome::Committed { seq, .. }, _) => {
                if is_item {
                    self.put(stage, ImportKey::Item(request), &ImportedItem { seq, edited_us: self.claim.edited_us });
                }
                self.index(stage, state.unwrap_or_default(), seq)?;
            }
            // A user has made the same change. If they undo it, a later run must not make it again.
            Done::Already(_) if is_item => self.put(stage, ImportKey::Item(request), &ImportedItem::default()),
            _ => {}
        }
        Ok(done)
    }

    /// Checks what replicas can know. The rule shows that the proposer has checked the approval and the policy.
    fn reauthorize(&self, stage: &Stage<'_>) -> Result<(), Refusal> {
        let command = self.allowed.command;
        if command.policy < stage.warm.policy {
            return Err(Refusal::PolicyChanged);
        }
        if !command.mentioned.is_empty() || matches!(command.review.as_deref(), Some(Review::Release { .. })) {
            return Err(Refusal::InvalidAction);
        }
        let facts = Facts {
            level: command.level,
            operator: command.rule == RuleId::of_import(&command.action).number(),
            room: stage.room(self.room),
            actor: stage.member(self.actor),
            ..Facts::default()
        };
        authorize(command.actor, &command.action, &facts).map(drop)
    }

    /// Creates the room, or marks an existing DM as one that accepts imports.
    fn room(
        &self,
        stage: &mut Stage<'_>,
        state: Option<ImportedRoom>,
        visibility: Visibility,
        role: Option<Role>,
    ) -> Result<Done, ReadFailed> {
        if stage.room(self.room).is_some() {
            match state {
                None if visibility != Visibility::Direct => return Ok(Done::Refused(Refusal::RoomExists)),
                None => self.put(stage, ImportKey::Room, &ImportedRoom::default()),
                Some(_) => {}
            }
            return Ok(self.present(1));
        }
        let peer = self.allowed.command.action.person().map(|peer| stage.load_member(self.room, peer)).transpose()?;
        let role = role.map(|role| role_in(visibility, role));
        let done = create_room::create(stage, &self.allowed, self.room, (self.actor, peer), visibility, role);
        if let (Some(peer), None) = (peer, role) {
            stage.put_member(self.actor, Member::without_access(1));
            stage.put_member(peer, Member::without_access(1));
        }
        let room = stage.room_mut(self.room);
        room.created_us = self.content.written_us().map_or(room.created_us, |time_us| time_us.min(room.created_us));
        Ok(done)
    }

    /// Adds the `imported` entry, unless the room has one for this import.
    fn begin(&self, stage: &mut Stage<'_>, state: Option<ImportedRoom>) -> Result<Done, ReadFailed> {
        // The mark on an existing DM has no entry, so the replay after a failover cannot restore it beforehand.
        if state.is_none() && stage.room(self.room).is_none_or(|room| room.visibility != Visibility::Direct) {
            return Ok(Done::Refused(Refusal::NotImported));
        }
        let key = ImportKey::Import(self.claim.import);
        if let Some(SeqRow { seq }) = self.get(stage, key)? {
            return Ok(self.present(seq));
        }
        withdrawal::undo(stage, self.room)?;
        let done = add_entry(stage, &self.allowed, Kind::Imported, self.room, Draft::default());
        let seq = stage.room_mut(self.room).head;
        self.put(stage, key, &SeqRow { seq });
        self.put(stage, ImportKey::Room, &ImportedRoom { last_import: self.claim.import, ..state.unwrap_or_default() });
        Ok(done)
    }

    /// Whether the audit log already says who runs this import in this room.
    fn has_begun(&self, stage: &Stage<'_>, state: Option<ImportedRoom>) -> Result<bool, ReadFailed> {
        Ok(state.is_some_and(|state| state.last_import == self.claim.import)
            || self.get::<SeqRow>(stage, ImportKey::Import(self.claim.import))?.is_some())
    }

    /// Adds a member who sees the whole room or, without a role, a former author who sees nothing.
    fn member(&self, stage: &mut Stage<'_>, role: Option<Role>) -> Done {
        if let Some(member) = stage.member(self.actor).filter(|member| role.is_none() || member.was_admitted()) {
            return self.present(member.since);
        }
        let Some(role) = role else { return add_entry(stage, &self.allowed, Kind::Left, self.room, Draft::default()) };
        let role = role_in(stage.room_mut(self.room).visibility, role);
        let draft = Draft { role: Some(role), ..Draft::default() };
        let done = add_entry(stage, &self.allowed, Kind::Joined, self.room, draft);
        join::add_member(stage, self.room, self.actor, role, Some(1));
        done
    }

    /// Adds a message. It is a reply if the room has its parent, even a deleted or erased one.
    fn message(&self, stage: &mut Stage<'_>, parent: Option<RequestId>) -> Result<Done, ReadFailed> {
        let parent = parent.map(|parent| self.target(stage, parent)).transpose()?.flatten();
        let done = match parent {
            Some((seq, _)) => reply::add(stage, &self.allowed, self.room, seq)?.0,
            None => send::apply(stage, &self.allowed, self.room)?,
        };
        let seq = stage.room_mut(self.room).head;
        for file in self.content.attached() {
            self.put(stage, ImportKey::File(file.id), &SeqRow { seq });
        }
        Ok(done)
    }

    fn edit(&self, stage: &mut Stage<'_>, id: RequestId) -> Result<Done, ReadFailed> {
        let Some(item) = self.item(stage, id)? else { return Ok(Done::Refused(Refusal::TargetUnknown)) };
        let edited_us = self.claim.edited_us;
        let done = match outdated_author(&item, edited_us, |seq| stage.event(self.room, seq))? {
            None => self.present(item.seq),
            Some(author) if author != self.actor.person() => Done::Refused(Refusal::NotAllowed),
            Some(_) => edit::apply(stage, &self.allowed, self.room, item.seq)?,
        };
        if matches!(done, Done::New(..)) {
            self.put(stage, ImportKey::Item(id), &ImportedItem { edited_us, ..item });
        }
        Ok(done)
    }

    /// Adds a reaction to the message `id`, or pins it.
    fn annotate(&self, stage: &mut Stage<'_>, id: RequestId) -> Result<Done, ReadFailed> {
        let seq = match self.target(stage, id)? {
            None => return Ok(Done::Refused(Refusal::TargetUnknown)),
            Some((_, true)) => return Ok(Done::Refused(Refusal::TargetRedacted)),
            Some((seq, false)) => seq,
        };
        let done = if matches!(self.allowed.command.action, Action::ImportPin { .. }) {
            pin::add(stage, &self.allowed, self.room, seq)?
        } else {
            // Without the claim, equal reactions count together, whether or not they were imported.
            let reaction = Content { reaction: self.content.reaction.clone(), ..Content::default() };
            react::add_as(stage, &self.allowed, self.room, seq, &Envelope::clear(reaction.encode()))?
        };
        Ok(if matches!(done, Done::Refused(Refusal::HasReacted | Refusal::IsPinned)) { self.present(0) } else { done })
    }

    fn archive(&self, stage: &mut Stage<'_>) -> Done {
        match stage.room(self.room).is_some_and(|room| room.settings.archived) {
            true => self.present(0),
            false => room_settings::archive(stage, &self.allowed, self.room, true),
        }
    }

    /// Notes the imported entry at `seq` in the rows of its room and of its actor.
    fn index(&self, stage: &mut Stage<'_>, mut state: ImportedRoom, seq: u64) -> Result<(), ReadFailed> {
        let action = &self.allowed.command.action;
        if state.first_seq == 0 {
            state.first_seq = seq;
        }
        state.last_seq = seq;
        state.messages += u64::from(matches!(action, Action::ImportMessage { .. }));
        self.put(stage, ImportKey::Room, &state);
        let key = ImportKey::Author(self.actor.person());
        let first = self.get(stage, key)?.map_or(seq, |span: AuthorSpan| span.first);
        self.put(stage, key, &AuthorSpan { first, last: seq });
        // Information barriers consider every user who has a membership row. A user who creates an empty room or
        // archives one has written nothing in it. In a DM, a row would reveal the room to a third author.
        let is_author = match action {
            Action::ImportRoom { .. } | Action::ImportArchive { .. } => false,
            Action::ImportTopic { .. } => !self.claim.source_author.is_empty(),
            _ => true,
        };
        if is_author && stage.member(self.actor).is_none() && stage.room_mut(self.room).pair.is_none() {
            stage.put_member(self.actor, Member::without_access(seq));
        }
        Ok(())
    }

    /// Records that a content rule matched. Reviewers see the kind of entry that was added.
    fn record_review(&self, stage: &mut Stage<'_>, outcome: &Outcome) -> Result<(), ReadFailed> {
        let (command, room) = (self.allowed.command, self.room.id());
        if command.review.is_none() {
            return Ok(());
        }
        let head = stage.room_mut(self.room).head;
        let action = match (command.action, stage.event(self.room, head)?.and_then(|row| row.target)) {
            (Action::ImportRoom { visibility, peer, .. }, _) => Action::CreateRoom { room, visibility, peer },
            (Action::ImportMessage { .. }, None) => Action::SendMessage { room },
            (Action::ImportMessage { .. }, Some(target)) => Action::Reply { room, target },
            (Action::ImportEdit { .. }, Some(target)) => Action::EditMessage { room, target },
            (Action::ImportReaction { .. }, Some(target)) => Action::React { room, target },
            (Action::ImportTopic { .. }, _) => Action::SetTopic { room },
            (action, _) => action,
        };
        review::record_result(stage, &Command { action, ..command.clone() }, outcome)
    }

    /// Returns the seq of the imported message `id`, and whether it was deleted or erased.
    fn target(&self, stage: &Stage<'_>, id: RequestId) -> Result<Option<(u64, bool)>, ReadFailed> {
        let Some(item) = self.item(stage, id)?.filter(|item| item.seq > 0) else { return Ok(None) };
        let message = stage.event(self.room, item.seq)?.filter(|row| row.kind.is_message());
        Ok(message.map(|row| (item.seq, row.state.is_hidden())))
    }

    fn present(&self, seq: u64) -> Done {
        Done::Already(self.allowed.committed(seq, true))
    }

    fn item(&self, stage: &Stage<'_>, id: RequestId) -> Result<Option<ImportedItem>, ReadFailed> {
        self.get(stage, ImportKey::Item(id))
    }

    fn get<T: Row>(&self, stage: &Stage<'_>, key: ImportKey) -> Result<Option<T>, ReadFailed> {
        Ok(T::stored(Table::Imported, stage.get(Table::Imported, &key.of(self.room.id()))?))
    }

    fn put(&self, stage: &mut Stage<'_>, key: ImportKey, row: &impl Row) {
        stage.put(Table::Imported, &key.of(self.room.id()), Some(row.encode()));
    }
}

/// Returns the role that a user gets. All members of a DM or a group DM are equal.
fn role_in(visibility: Visibility, role: Role) -> Role {
    if matches!(visibility, Visibility::Direct | Visibility::Group) { Role::Member } else { role }
}
