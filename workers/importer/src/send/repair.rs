//! Brings a room that an earlier import created in line with this export: its members, and its deleted messages. It also
//! moves a direct message whose user has got another account.

use std::collections::{HashMap, HashSet};
use std::ops::RangeInclusive;

use anyhow::Result;
use hansard_client::v1::{ImportItem, ImportItemKind, ImportRoomRequest, ImportedMember, Person, Role, Visibility};
use hansard_domain::meta::compliance::imports::EXPECTED_ISSUER;

use super::{Outcome, RoomWriter};
use crate::batches::{Batch, MAX_ITEMS};
use crate::earlier::Earlier;
use crate::history::History;
use crate::members::{self, MAX_MEMBERS, MemberChanges};
use crate::retry::retry;
use crate::rooms::Accounts;
use crate::survey::Survey;

/// What a run compares its rooms with.
pub(crate) struct Baseline<'a> {
    pub(super) earlier: &'a Earlier,
    /// The period of which the export has every message, in microseconds UTC. `None` if nothing may be deleted.
    complete_us: Option<RangeInclusive<i64>>,
    /// The accounts that stand, or have stood, for several users. Their direct messages mix conversations.
    shared: HashSet<String>,
}

impl<'a> Baseline<'a> {
    pub(crate) fn new(earlier: &'a Earlier, survey: &Survey, accounts: &Accounts) -> Self {
        let can_delete = earlier.can_repair && !earlier.is_outdated && survey.is_complete();
        let (mut users, mut shared) = (HashMap::new(), HashSet::new());
        for user in &survey.users {
            let former = earlier.all_accounts(&user.id).into_iter().map(|account| &account.id);
            for account in former.chain(accounts.get(&user.id).map(|account| &account.person)) {
                shared.extend((*users.entry(account).or_insert(&user.id) != &user.id).then(|| account.clone()));
            }
        }
        let complete_us = survey.span_us.filter(|_| can_delete).map(|(first_us, last_us)| first_us..=last_us);
        Self { earlier, complete_us, shared }
    }
}

impl RoomWriter<'_> {
    /// Reads what earlier imports have made of the conversation, ends the memberships that the export lacks, and adapts
    /// the request. `pair` has the export's ids of the users of a direct message.
    pub(super) async fn compare(
        &mut self,
        request: &mut ImportRoomRequest,
        lists_members: bool,
        pair: Option<&[String; 2]>,
    ) -> Result<()> {
        let (client, number, earlier) = (self.importer.client, self.importer.number, self.importer.baseline.earlier);
        if !earlier.has_rooms(number) {
            return Ok(());
        }
        self.is_only_conversation = pair.is_some() || request.visibility() != Visibility::Direct;
        if let Some(pair) = pair {
            self.find_former_rooms(request, pair).await?;
        }
        let Some(room) = members::existing_room(client, earlier, request).await? else { return Ok(()) };
        let MemberChanges { removed, outsiders, .. } = MemberChanges::new(request, &room, earlier, lists_members);
        for people in removed.chunks(MAX_MEMBERS) {
            let removal =
                ImportRoomRequest { members: Vec::new(), removed_members: people.to_vec(), ..request.clone() };
            retry(async || client.import_room(&removal).await).await?;
        }
        self.importer.report.borrow_mut().removed_members += removed.len() as u64;
        request.add_late_members = earlier.can_repair;
        if earlier.is_outdated && request.visibility() != Visibility::Direct {
            request.members.retain(|member| !member.silent);
            request.members.iter_mut().for_each(|member| member.set_role(Role::Unspecified));
        }
        self.extra_members = outsiders;
        self.history = History::fetch(client, number, room.room).await?;
        Ok(())
    }

    async fn find_former_rooms(&mut self, request: &ImportRoomRequest, pair: &[String; 2]) -> Result<()> {
        let (client, baseline) = (self.importer.client, &self.importer.baseline);
        let current: HashSet<&String> = request.members.iter().map(|member| &member.person).collect();
        let [ones, others] = pair.each_ref().map(|user| baseline.earlier.all_accounts(user));
        let mut ids = ones.iter().chain(&others).map(|account| &account.id).chain(current.iter().copied());
        self.is_only_conversation = !ids.any(|id| baseline.shared.contains(id));
        // An import of release 0.4.0 has recorded no matches, so a user's current account may be an earlier one too.
        let with_current = |accounts: Vec<&Person>| -> HashSet<String> {
            accounts.into_iter().map(|account| &account.id).chain(current.iter().copied()).cloned().collect()
        };
        let (ones, others, mut seen) = (with_current(ones), with_current(others), HashSet::new());
        for (one, other) in ones.iter().flat_map(|one| others.iter().map(move |other| (one, other))) {
            let is_current = current.contains(one) && current.contains(other);
            if one == other
                || is_current
                || !baseline.earlier.can_repair
                || !seen.insert((one.min(other), one.max(other)))
            {
                continue;
            }
            let member = |person: &String| ImportedMember { person: person.clone(), ..ImportedMember::default() };
            let former = ImportRoomRequest { members: vec![member(one), member(other)], ..request.clone() };
            if let Some(room) = members::existing_room(client, baseline.earlier, &former).await? {
                self.former_rooms.push(History::fetch(client, self.importer.number, room.room).await?);
            }
        }
        Ok(())
    }

    /// Notes the messages of a batch, and leaves out those that were deleted or erased in a former room.
    pub(super) fn reconcile(&mut self, batch: Batch) -> Batch {
        let (mut kept, mut files) = (Batch::default(), batch.files.into_iter().peekable());
        for (position, item) in batch.items.into_iter().enumerate() {
            let attached = files.next_if(|(at, _)| *at == position).map(|(_, files)| files);
            if item.kind() == ImportItemKind::Message {
                self.note(&item);
                // Moving the message would take these files from its readers.
                let available = attached.as_ref().map_or(0, Vec::len).max(self.history.file_count(&item));
                if self.former_rooms.iter().any(|room| room.file_count(&item) > available) {
                    self.refused_messages.insert(item.source_id.clone());
                    self.count_refused("deletions", "FILES_MISSING");
                }
            }
            if self.former_rooms.iter().any(|room| room.is_removed(&item)) {
                if item.kind() == ImportItemKind::Message {
                    self.count("messages", Outcome::Present);
                }
                continue;
            }
            kept.files.extend(attached.map(|files| (kept.items.len(), files)));
            kept.items.push(item);
        }
        kept
    }

    fn note(&mut self, message: &ImportItem) {
        for room in &mut self.former_rooms {
            room.note(message);
        }
        let earlier = self.importer.baseline.earlier;
        let Some(author) = self.history.note(message).filter(|author| *author != message.author) else { return };
        let is_stand_in = author == earlier.locked_id(&message.source_author)
            || earlier.people.get(author).is_some_and(|it| it.issuer == EXPECTED_ISSUER && !it.successor.is_empty());
        self.importer.report.borrow_mut().messages_of_other_accounts += u64::from(!(is_stand_in && earlier.can_repair));
    }

    /// Deletes the messages that the export no longer has, and empties the former rooms. Call it after the last batch.
    pub(super) async fn remove_outdated(&mut self) -> Result<()> {
        let period_us = self.importer.baseline.complete_us.as_ref().filter(|_| self.is_only_conversation);
        let deletions = |history: &History| period_us.map(|period_us| history.deletions(period_us)).unwrap_or_default();
        for items in deletions(&self.history).chunks(MAX_ITEMS) {
            self.send(items.to_vec()).await?;
        }
        for former in self.former_rooms.iter().filter(|_| self.refusal.is_none()) {
            let mut writer =
                Self { id: former.room.clone(), ..Self::new(self.importer, self.name, self.conversation.clone()) };
            // The moves come last, because the room is hidden when a move leaves it empty.
            for items in [deletions(former), former.moves(&self.refused_messages)].concat().chunks(MAX_ITEMS) {
                writer.send(items.to_vec()).await?;
            }
        }
        Ok(())
    }
}
