//! Creates an imported room, and adds its members and former authors.

use std::collections::BTreeSet;

use hansard_domain::import::Provenance;
use hansard_domain::level::{IMPORT_REPAIRS, IMPORTED_LABELS};
use hansard_domain::meta::identity::Attribute;
use hansard_domain::{Action, Content, PersonId, Refusal, RequestId, Role, Room, RoomId, Visibility, read};
use hansard_proto::import_fields::{Conversation, Participant, Topic};
use hansard_storage::{ShardRows, StoreError};

use super::plan::{ApprovedImport, Plan, Step, refused, unconfirmed};
use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;

/// A user who gets a row in the room: the position in the request, the user, and the role of a member.
type Admission = (usize, PersonId, Option<Role>);

impl ShardHandle {
    /// Creates or finds a conversation's room. Returns the positions of the participants who were left out.
    ///
    /// # Errors
    /// Fails if the call is refused as a whole, or if the proposal has no outcome. Retrying is safe.
    pub(crate) async fn import_room(
        &self,
        import: ApprovedImport,
        room: RoomId,
        conversation: Conversation,
        must_exist: bool,
    ) -> Result<Vec<(usize, Refusal)>, ProposeError> {
        if !conversation.removed_members.is_empty() {
            let mut members = conversation.removed_members.clone();
            let find = move |rows: &ShardRows| {
                let mut imported = Vec::new();
                for person in members.drain(..) {
                    imported.extend(read::imported::is_imported_member(rows, room, person)?.then_some(person));
                }
                Ok(imported)
            };
            self.remove_imported_members(import.clone(), room, self.read(find).await.map_err(unconfirmed)?).await?;
        }
        let is_retired = !room.is_after_failovers(self.guard.lease.view().failovers_in_ids(self.id()));
        let fill = move |plan: &mut Plan, rows: &ShardRows| match read::room_state(rows, room)? {
            None if must_exist => Ok(Err(refused(Refusal::RoomUnknown, "no room has this id"))),
            None if is_retired => Ok(Err(ProposeError::RoomIdRetired)),
            Some(state) if is_wider(&state, &conversation) && !plan.can_make_private(&state) => {
                let note = "the conversation has become private, but its room is public; make the room private first";
                Ok(Err(refused(Refusal::RoomExists, note)))
            }
            state => {
                let planned = match conversation.pair() {
                    Some(pair) => plan.add_dm(rows, &conversation, pair)?,
                    None => plan.add_room(rows, &conversation, state.as_ref())?,
                };
                Ok(planned.map_err(|refusal| refused(refusal, "the room cannot be created")))
            }
        };
        let (mut plan, planned) = self.plan_import(import, room, fill).await?;
        planned?;
        plan.commit().await?;
        Ok(plan.into_refused())
    }
}

fn is_wider(room: &Room, conversation: &Conversation) -> bool {
    room.visibility == Visibility::Public && conversation.visibility != Visibility::Public
}

impl Plan {
    /// Whether a public room is empty, as after a withdrawal, so that no owner could make it private.
    fn can_make_private(&self, room: &Room) -> bool {
        self.shard.level() >= IMPORT_REPAIRS && room.members == 0 && room.messages == 0
    }

    fn add_dm(
        &mut self,
        rows: &ShardRows,
        conversation: &Conversation,
        pair: [PersonId; 2],
    ) -> Result<Result<(), Refusal>, StoreError> {
        for person in pair {
            if self.shard.people().account(person)?.is_none() {
                return Ok(Err(Refusal::PersonUnknown));
            }
        }
        let objection = self.turn.policy.check_pair(rows, pair)?;
        self.refused.extend(objection.into_iter().flat_map(|refusal| [(0, refusal), (1, refusal)]));
        if read::imported::room(rows, self.room)?.is_some() {
            return Ok(Ok(()));
        }
        // If the policy separates the two users, the room has no members, and only auditors can read it.
        let role = objection.is_none().then_some(Role::Member);
        self.add_creation(rows, conversation, (pair[0], role), Some(pair[1]))
    }

    fn add_room(
        &mut self,
        rows: &ShardRows,
        conversation: &Conversation,
        state: Option<&Room>,
    ) -> Result<Result<(), Refusal>, StoreError> {
        let mut conversation = conversation.clone();
        let provenance = read::imported::provenance(rows, self.room)?;
        let (is_new, becomes_private) =
            (provenance == Provenance::Native, state.is_some_and(|it| is_wider(it, &conversation)));
        if provenance == Provenance::Withdrawn || (becomes_private && !is_new) {
            self.begin(rows)?;
        }
        if becomes_private
            && let Err(refusal) =
                self.create(rows, self.step(self.import.operator, Action::ImportPrivate { room: self.room }))?
        {
            return Ok(Err(refusal));
        }
        let is_in_use = state.is_some_and(|state| state.messages > 0);
        let has_lost_topic = state.map_or(Ok(false), |state| read::imported::has_lost_topic(rows, self.room, state))?;
        if has_lost_topic {
            self.begin(rows)?;
        }
        if (is_new || has_lost_topic) && self.shard.level() >= IMPORTED_LABELS {
            conversation.labels.topic = None;
        } else {
            conversation.topics.clear();
        }
        let topic_authors = || conversation.topics.iter().filter_map(|topic| topic.author.as_ref());
        for author in topic_authors().chain(&conversation.creator) {
            if self.shard.people().account(author.person)?.is_none() {
                return Ok(Err(Refusal::PersonUnknown));
            }
        }
        topic_authors().for_each(|author| self.turn.policy.announce_author(author.person));
        let mut admissions = self.admit(rows, &conversation, is_in_use)?;
        let named = conversation.creator.as_ref().map(|creator| creator.person);
        let mut creator = (named.unwrap_or(self.import.operator), None);
        if is_new {
            let is_creator = |(_, person, role): &Admission| role.is_some() && named.is_none_or(|it| it == *person);
            if let Some((_, person, role)) = admissions.iter().position(is_creator).map(|at| admissions.remove(at)) {
                creator = (person, role);
            }
            if let Err(refusal) = self.add_creation(rows, &conversation, creator, None)? {
                return Ok(Err(refusal));
            }
        }
        for (position, person, role) in admissions {
            let (room, is_public) = (self.room, state.is_some_and(|state| state.visibility == Visibility::Public));
            let action = match role.filter(|_| conversation.adds_late_members && !is_new) {
                Some(role) => {
                    let reads_all = is_in_use && is_public && self.turn.policy.may_read_all(rows, person)?;
                    Action::ImportLateMember { room, role, reads_all }
                }
                None => Action::ImportMember { room, role },
            };
            self.add(rows, position, self.step(person, action))?;
        }
        self.add_topics(rows, conversation, creator.0)
    }

    /// Gives each topic an entry of its own, so that it is held, exported and erased with its author's content.
    fn add_topics(
        &mut self,
        rows: &ShardRows,
        conversation: Conversation,
        creator: PersonId,
    ) -> Result<Result<(), Refusal>, StoreError> {
        for (Topic { text, author, time_us }, number) in conversation.topics.into_iter().zip(0_u8..) {
            let mut times = std::iter::once(time_us).chain(conversation.created_us);
            let mut step = Step {
                request: RequestId::from_parts(&[b"imported topic", &[number]]),
                content: Content { topic: Some(text), ..Content::default() },
                written_us: times.find(|time_us| (1..=self.shard.now_us()).contains(time_us)),
                ..self.step(creator, Action::ImportTopic { room: self.room })
            };
            if let Some(author) = author {
                (step.actor, step.claim.source_author) = (author.person, author.source_id);
            }
            if let Err(refusal) = self.create(rows, step)? {
                return Ok(Err(refusal));
            }
        }
        Ok(Ok(()))
    }

    fn add_creation(
        &mut self,
        rows: &ShardRows,
        conversation: &Conversation,
        (creator, role): (PersonId, Option<Role>),
        peer: Option<PersonId>,
    ) -> Result<Result<(), Refusal>, StoreError> {
        let action = Action::ImportRoom { room: self.room, visibility: conversation.visibility, peer, role };
        let written_us = conversation.created_us.filter(|time_us| (1..=self.shard.now_us()).contains(time_us));
        let mut step = Step { content: conversation.labels.clone(), written_us, ..self.step(creator, action) };
        step.claim.source_author = conversation.creator.as_ref().map(|it| it.source_id.clone()).unwrap_or_default();
        let created = self.create(rows, step)?;
        // A DM that already exists is only marked.
        if read::room_state(rows, self.room)?.is_none() {
            self.begin(rows)?;
        }
        Ok(created)
    }

    /// Decides who becomes a member, and who is recorded as a former author. Leaves out users who need no change.
    fn admit(
        &mut self,
        rows: &ShardRows,
        conversation: &Conversation,
        is_in_use: bool,
    ) -> Result<Vec<Admission>, StoreError> {
        let (mut known, mut seen) = (Vec::new(), BTreeSet::new());
        for (position, participant) in conversation.participants.iter().enumerate() {
            if !seen.insert(participant.person) {
                continue;
            }
            let Some(account) = self.shard.people().account(participant.person)? else {
                self.refused.push((position, Refusal::PersonUnknown));
                continue;
            };
            let role = match conversation.visibility {
                // A group DM is named after its members, so it keeps locked accounts.
                Visibility::Group => participant.role.map(|_| Role::Member),
                _ => participant.role.filter(|_| !account.account.attributes.has(Attribute::Imported)),
            };
            if !participant.is_silent {
                self.turn.policy.announce_author(participant.person);
            }
            known.push((position, Participant { role, ..*participant }));
        }
        // If a barrier separates an author from a silent member, the author stays.
        known.sort_by_key(|(_, participant)| participant.is_silent);
        // Otherwise the approval of one export would let its requester read what another export brought in.
        let has_private_history = read::room_state(rows, self.room)?
            .is_some_and(|it| it.visibility != Visibility::Public)
            && known.iter().any(|(_, participant)| participant.person == self.import.operator)
            && read::imported::has_shown_message(rows, self.room)?;
        let mut admissions = Vec::new();
        for (position, Participant { person, mut role, is_silent }) in known {
            let row = read::membership(rows, self.room, person)?;
            // What happened in Hansard stands: a user has left or was removed there, or has got another role.
            if let Some(member) = row.as_ref().filter(|member| member.was_admitted()) {
                let may_lower = conversation.adds_late_members && role > Some(member.role);
                if may_lower && read::imported::imported_role(rows, self.room, member)?.is_some() {
                    admissions.push((position, person, role));
                }
                continue;
            }
            let objection = match role {
                None => None,
                Some(_) if is_in_use && !conversation.adds_late_members => Some(Refusal::RoomInUse),
                Some(_) if has_private_history && person == self.import.operator => Some(Refusal::NotAllowed),
                Some(_) => self.turn.policy.admit_member(rows, person)?,
            };
            if let Some(refusal) = objection {
                self.refused.push((position, refusal));
                role = None;
            }
            if role.is_some() || (row.is_none() && !is_silent) {
                admissions.push((position, person, role));
            }
        }
        Ok(admissions)
    }
}
