//! Adds and removes members because of changes in `meta`: approved requests for rooms, and the groups that rooms follow
//! (ADR 63). Every step is safe to repeat, so a new leader starts again from the rows.

use std::time::Duration;

use futures_util::stream::{self, StreamExt, TryStreamExt};
use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::meta::compliance::policy::{self, Admission};
use hansard_domain::read::group_links::{self, MemberChange};
use hansard_domain::{
    Action, Audience, Content, Facts, GroupLink, Outcome, PersonId, Refusal, Role, ShardId, authorize, read,
};
use hansard_storage::{ShardRows, StoreError};

use crate::shard::error::{ProposeError, UNREADABLE, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

pub(crate) const PERIOD: Duration = Duration::from_secs(1);

/// An approval that no leader has carried out within a week is left to the room's members.
const ADMISSION_LIFE_US: i64 = 7 * 24 * 3_600 * 1_000_000;

/// Enough for the changes to share Raft entries.
const MAX_CONCURRENT_CHANGES: usize = 64;

const REMOVAL_REASON: &str = "no longer in the room's group";

const RETRY: ProposeError = ProposeError::Unknown { reason: "the policy or the room has changed" };

/// What this leader has done under one policy version.
#[derive(Default)]
struct Progress {
    epoch: PolicyEpoch,
    /// The time of the last approval that was carried out.
    admitted_us: i64,
    /// The links whose rooms were compared with the whole group, each with whether its room was archived.
    compared: Vec<(GroupLink, bool)>,
    /// The index of the first entry of `meta` that those rooms may not reflect.
    next_index: u64,
}

impl ShardHandle {
    /// Runs until the shard stops.
    pub(super) async fn admit_members(self) {
        let (mut leadership, mut progress) = (self.leadership(), Progress::default());
        loop {
            tokio::select! {
                () = self.inner.ticks.next(PERIOD), if self.leads().serving => {}
                changed = leadership.changed() => if changed.is_err() { return } else { continue },
            }
            let Ok(Some(meta)) = self.people().meta() else { continue };
            if progress.epoch != self.epoch() {
                progress = Progress { epoch: self.epoch(), ..Progress::default() };
            }
            let admitted = Box::pin(self.admit_approved(&meta, &mut progress)).await;
            if let Err(error) = admitted.and(Box::pin(self.follow_groups(&meta, &mut progress)).await) {
                tracing::debug!(shard = %self.id(), %error, "failed to update room members; retrying");
            }
        }
    }

    async fn admit_approved(&self, meta: &ShardRows, progress: &mut Progress) -> Result<(), ProposeError> {
        if progress.epoch.policy_version == 0 {
            return Ok(());
        }
        let after_us = progress.admitted_us.max(self.now_us() - ADMISSION_LIFE_US);
        for admission in policy::admissions(meta, after_us, MAX_PAGE).map_err(unreadable)? {
            let Admission { room, person, requester, .. } = admission;
            if read::room_state(&self.rows(), room).map_err(unreadable)?.is_some()
                && !self.people().is_deactivated(requester).map_err(unreadable)?
            {
                let is_external = self.rules.segments_of(&[person]).map_err(unreadable)?[0].has(policy::Zone::Outside);
                let action =
                    Action::Invite { room, person, role: if is_external { Role::Guest } else { Role::Member } };
                let (request, content) = (admission.request(), Default::default());
                let invitation = ProposeRequest { actor: requester, operator: false, request, action, content };
                if self.find_any_outcome(&invitation).await?.is_none() {
                    match self.submit(invitation).await {
                        Ok(Outcome::Refused(Refusal::PolicyChanged)) => return Err(RETRY),
                        Ok(_) | Err(ProposeError::RefusedWithNote { .. }) => {}
                        Err(error) => return Err(error),
                    }
                }
            }
            progress.admitted_us = admission.time_us;
        }
        Ok(())
    }

    async fn follow_groups(&self, meta: &ShardRows, progress: &mut Progress) -> Result<(), ProposeError> {
        let links = group_links::group_links(&self.rows()).map_err(unreadable)?;
        if links.is_empty() {
            progress.compared.clear();
            return Ok(());
        }
        let meta_us = read::last_us(meta).map_err(unreadable)?;
        if links.iter().any(|link| link.synced_us > meta_us) {
            return Ok(());
        }
        let end = read::record_size(meta).map_err(unreadable)?.min(self.rules.processed());
        let mut current = Vec::new();
        for link in links {
            let room = read::room_state(&self.rows(), link.room).map_err(unreadable)?;
            current.push((GroupLink { synced_us: 0, ..link }, room.is_some_and(|room| room.settings.archived)));
        }
        progress.compared.retain(|compared| current.contains(compared));
        while !progress.compared.is_empty() && progress.next_index < end {
            let (from, count) = (progress.next_index, (end - progress.next_index).min(MAX_PAGE as u64) as usize);
            let (count, users) = self.read_with_meta(meta, move |_, meta| affected_users(meta, from, count)).await?;
            for (link, _) in &progress.compared {
                self.update_members(meta, progress.epoch, *link, users.clone()).await?;
            }
            progress.next_index += count.max(1);
        }
        progress.next_index = end;
        for item @ (link, _) in current {
            if !progress.compared.contains(&item) {
                self.compare_with_group(meta, progress.epoch, link).await?;
                progress.compared.push(item);
            }
        }
        Ok(())
    }

    /// Checks all members of a group, and all members of its room.
    async fn compare_with_group(
        &self,
        meta: &ShardRows,
        epoch: PolicyEpoch,
        link: GroupLink,
    ) -> Result<(), ProposeError> {
        if link.audience != Audience::Everyone {
            let members = self.read_with_meta(meta, move |rows, _| read::current_members(rows, link.room)).await?;
            for page in members.chunks(MAX_PAGE) {
                self.update_members(meta, epoch, link, page.iter().map(|member| member.person).collect()).await?;
            }
        }
        let mut after = None;
        loop {
            let page =
                self.read_with_meta(meta, move |_, meta| group_links::candidates(meta, link.audience, after)).await?;
            after = page.last().copied();
            if after.is_none() {
                return Ok(());
            }
            self.update_members(meta, epoch, link, page).await?;
        }
    }

    async fn update_members(
        &self,
        meta: &ShardRows,
        epoch: PolicyEpoch,
        link: GroupLink,
        users: Vec<PersonId>,
    ) -> Result<(), ProposeError> {
        if users.is_empty() {
            return Ok(());
        }
        let find = move |rows: &ShardRows, meta: &ShardRows| {
            let mut changes = Vec::new();
            for person in users {
                changes.extend(group_links::member_change(rows, meta, &link, person)?.map(|change| (person, change)));
            }
            Ok((changes, read::last_us(meta)?))
        };
        let (changes, synced_us) = self.read_with_meta(meta, find).await?;
        let (room, link_seq) = (link.room, link.seq);
        let actions = changes.into_iter().map(|(person, change)| match change {
            MemberChange::Add => Action::AddByGroup { room, person, link_seq, synced_us },
            MemberChange::Remove => Action::RemoveByGroup { room, person, link_seq, synced_us },
        });
        let actions: Vec<Action> = actions.collect();
        stream::iter(actions)
            .map(Ok)
            .try_for_each_concurrent(MAX_CONCURRENT_CHANGES, |it| self.change_member(epoch, it))
            .await
    }

    /// Proposes a change if the room's rules and the policy allow it. Otherwise nothing is recorded, because no user has
    /// requested it.
    async fn change_member(&self, epoch: PolicyEpoch, action: Action) -> Result<(), ProposeError> {
        self.make_compliant(epoch, action.place()).await?;
        let (rows, actor) = (self.rows(), PersonId::SYSTEM);
        let facts = read::facts(&rows, actor, &action).map_err(unreadable)?;
        let meeting = match action {
            Action::AddByGroup { .. } => {
                self.room_policy.meeting(&self.rules, &rows, epoch, (actor, &action), &facts, self.policy_time())
            }
            _ => Ok(Default::default()),
        };
        let (meeting, policy) = (meeting.map_err(unreadable)?, epoch.policy_version);
        let Ok(rule) = authorize(actor, &action, &Facts { level: self.level(), meeting, policy, ..facts.facts() })
        else {
            return Ok(());
        };
        let removed = if let Action::RemoveByGroup { room, person, .. } = action { Some((room, person)) } else { None };
        if let Some((room, person)) = removed {
            self.remove_bots_before(actor, Action::Remove { room, person }).await?;
        }
        let content = Content { reason: removed.map(|_| REMOVAL_REASON.to_owned()), ..Content::default() };
        let item = Permitted { policy_version: policy, ..self.system_command(action, &content, rule) };
        match self.propose_and_learn(epoch, item).await? {
            Outcome::Refused(refusal) if !refusal.is_final() => Err(RETRY),
            _ => Ok(()),
        }
    }

    async fn read_with_meta<T: Send + 'static>(
        &self,
        meta: &ShardRows,
        read: impl FnOnce(&ShardRows, &ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, ProposeError> {
        let meta = meta.clone();
        self.read_applied(move |rows| read(rows, &meta)).await.map_err(|_| UNREADABLE)
    }
}

/// Reads up to `count` entries of `meta`. Returns their number, and the users that they affect.
fn affected_users(meta: &ShardRows, from: u64, count: usize) -> Result<(u64, Vec<PersonId>), StoreError> {
    let (entries, mut users) = (read::record(meta, ShardId::META, from, count, MAX_PAGE_BYTES)?, Vec::new());
    for entry in &entries {
        users.extend(group_links::affected_users(meta, entry)?);
    }
    users.sort_unstable();
    users.dedup();
    Ok((entries.len() as u64, users))
}
