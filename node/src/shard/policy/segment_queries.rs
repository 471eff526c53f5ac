//! Evaluates the policy for the users of a [`SegmentIndex`], once per group. Every query first looks up the users who
//! are new, or whom [`Rules`] reports as changed.

use hansard_domain::meta::compliance::policy::{Policy, Segments};
use hansard_domain::{Meeting, PersonId, RoomId};
use hansard_storage::StoreError;

use super::rules::Rules;
use super::segment_index::{SegmentGroup, SegmentIndex};

impl SegmentGroup {
    fn except(&self, user: PersonId) -> impl Iterator<Item = PersonId> {
        self.others.iter().chain(&self.approved).copied().filter(move |other| *other != user)
    }

    /// Whether every user is approved for the room or satisfies `is_exempt`.
    fn all_approved(
        &mut self,
        (rules, revision): (&Rules, u64),
        (room, now_us): (RoomId, i64),
        is_exempt: impl Fn(PersonId) -> Result<bool, StoreError>,
    ) -> Result<bool, StoreError> {
        let mut expiry_us = match self.validity {
            Some((id, expiry_us)) if id == room && now_us < expiry_us && rules.is_latest(revision)? => expiry_us,
            _ => {
                self.others.extend(std::mem::take(&mut self.approved));
                i64::MAX
            }
        };
        let (mut approved, mut all) = (Vec::new(), true);
        for user in &self.others {
            if let Some(until_us) = rules.approved_until(room, *user, now_us)? {
                expiry_us = expiry_us.min(until_us);
                approved.push(*user);
            } else if !is_exempt(*user)? {
                all = false;
                break;
            }
        }
        for user in approved {
            self.others.remove(&user);
            self.approved.insert(user);
        }
        self.validity = Some((room, expiry_us));
        Ok(all)
    }
}

impl SegmentIndex {
    fn refresh(&mut self, rules: &Rules) -> Result<(), StoreError> {
        let (revision, changed) = rules.changed_since(self.revision, self.users.len());
        match changed {
            Some(changed) => self.pending.extend(changed.into_iter().filter(|user| self.users.contains_key(user))),
            None => self.pending.extend(self.users.keys().copied()),
        }
        self.revision = revision;
        let users: Vec<PersonId> = self.pending.iter().copied().collect();
        for (user, (segments, is_tracked)) in users.iter().zip(rules.tracked_segments(&users)?) {
            self.remove(*user);
            self.users.insert(*user, Some(segments));
            self.groups.entry(segments).or_default().others.insert(*user);
            let former = rules.former_segments(*user)?;
            if !former.is_empty() {
                self.moved.insert(
                    *user,
                    former.into_iter().map(|(left, until_us)| (segments.union(left), until_us)).collect(),
                );
            }
            if !is_tracked {
                self.pending.insert(*user);
            }
        }
        Ok(())
    }

    /// The union of all users' segments.
    pub(in crate::shard) fn union(&mut self, rules: &Rules) -> Result<Segments, StoreError> {
        self.refresh(rules)?;
        Ok(self.groups.keys().copied().fold(Segments::NONE, Segments::union))
    }

    /// Whether any user other than `user` is in one of the `wanted` segments.
    pub(in crate::shard) fn has_others(
        &mut self,
        rules: &Rules,
        user: PersonId,
        wanted: Segments,
    ) -> Result<bool, StoreError> {
        self.refresh(rules)?;
        Ok(self
            .groups
            .iter()
            .any(|(segments, group)| segments.intersects(wanted) && group.except(user).next().is_some()))
    }

    /// Whether any user is a guest of another organisation than a guest with these segments.
    pub(super) fn has_other_organisation(&mut self, rules: &Rules, own: Segments) -> Result<bool, StoreError> {
        self.refresh(rules)?;
        Ok(self.groups.keys().any(|theirs| theirs.is_other_organisation(own)))
    }

    /// Whether `user` lacks an approval that is needed to share the room with these users.
    pub(in crate::shard) fn needs_approval(
        &mut self,
        rules: &Rules,
        (policy, room): (&Policy, RoomId),
        user: PersonId,
        now_us: i64,
    ) -> Result<bool, StoreError> {
        self.refresh(rules)?;
        let own = rules.segments_of(&[user])?[0];
        let needs_contact_with = policy.needs_contact_with(own);
        for (theirs, group) in self.groups.iter_mut().filter(|(theirs, _)| needs_contact_with.intersects(**theirs)) {
            let may_share = |other| rules.may_share(room, [user, other], now_us);
            let is_allowed = match policy.may_meet(own, *theirs, false).meeting {
                Meeting::Never => group.except(user).next().is_none(),
                Meeting::Ask => {
                    rules.approved_until(room, user, now_us)?.is_some()
                        || group.all_approved((rules, self.revision), (room, now_us), may_share)?
                }
                _ => true,
            };
            if !is_allowed {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether `reader` may read everything that these users wrote in the room.
    pub(super) fn is_readable_by(
        &mut self,
        rules: &Rules,
        (policy, room): (&Policy, RoomId),
        reader: PersonId,
        now_us: i64,
    ) -> Result<bool, StoreError> {
        self.refresh(rules)?;
        let (own, is_common) = (rules.segments_of(&[reader])?[0], policy.is_common(room));
        let is_approved = rules.is_approved_for_history(room, reader, now_us)?;
        for (theirs, group) in &self.groups {
            if group.except(reader).next().is_some() && policy.screens_for(*theirs, own) {
                return Ok(false);
            }
            if is_common || !policy.may_meet(*theirs, own, is_approved).meeting.bars() {
                continue;
            }
            // This stops at the first writer who is not one of the reader's contacts.
            for writer in group.except(reader) {
                if rules.may_meet([writer, reader], now_us)?.bars() {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Returns the users whose earlier messages `reader` may not read, each with the time until which that holds.
    pub(super) fn formerly_barred(
        &mut self,
        rules: &Rules,
        (policy, room): (&Policy, RoomId),
        reader: PersonId,
        now_us: i64,
    ) -> Result<Vec<(PersonId, i64)>, StoreError> {
        self.refresh(rules)?;
        let (own, mut found) = (rules.segments_of(&[reader])?[0], Vec::new());
        for (writer, former) in self.moved.iter().filter(|(writer, _)| **writer != reader) {
            let last_barred = |is_contact| {
                let bars = |theirs| {
                    policy.screens_for(theirs, own)
                        || (!policy.is_common(room) && policy.may_meet(theirs, own, is_contact).meeting.bars())
                };
                former.iter().filter(|(theirs, _)| bars(*theirs)).map(|(_, until_us)| (*writer, *until_us)).max()
            };
            if last_barred(rules.is_approved_for_history(room, reader, now_us)?).is_some() {
                found.extend(last_barred(rules.may_meet([*writer, reader], now_us)? == Meeting::Contact));
            }
        }
        Ok(found)
    }

    /// Whether all these users may share the room, without relying on contacts between individual users.
    pub(in crate::shard) fn are_compatible(
        &mut self,
        rules: &Rules,
        (policy, room): (&Policy, RoomId),
        now_us: i64,
    ) -> Result<bool, StoreError> {
        let all = self.union(rules)?;
        if policy.separated_from(all).intersects(all) {
            return Ok(false);
        }
        if !policy.spec().contacts_in_rooms || !policy.needs_contact_with(all).intersects(all) {
            return Ok(true);
        }
        let mut unapproved = Vec::new();
        for (segments, group) in &mut self.groups {
            if !group.all_approved((rules, self.revision), (room, now_us), |_| Ok(false))? {
                unapproved.push((*segments, group.others.len()));
            }
        }
        Ok(unapproved.iter().all(|(one, count)| {
            let mut partners = unapproved.iter().filter(|(other, _)| other != one || *count > 1);
            partners.all(|(other, _)| !policy.may_meet(*one, *other, false).meeting.bars())
        }))
    }
}
