//! User lookups in this node's replica of `meta`: mentioned users, deactivated users, and auto-replies.

use hansard_domain::content::ids;
use hansard_domain::limits::{MAX_MENTIONED, MAX_NAME_BYTES, MAX_PAGE};
use hansard_domain::meta::compliance::throttle;
use hansard_domain::meta::identity::{self, Attribute, members_of, social};
use hansard_domain::meta::{PersonView, person};
use hansard_domain::read::acknowledgements::RecipientPage;
use hansard_domain::{Content, GroupId, PersonId, RequestId, RoomId, ShardId, read};
use hansard_storage::{ShardRows, Store, StoreError};

/// The maximum number of group members checked for one message. Mentioning more counts as mentioning the whole room.
const MAX_MEMBERS_CHECKED: usize = 10_000;

#[derive(Clone)]
pub(crate) struct People(Store);

impl People {
    pub(super) fn new(store: Store) -> People {
        People(store)
    }

    /// Returns the locally applied rows of `meta`, or `None` in tests that run without `meta`.
    pub(super) fn meta(&self) -> Result<Option<ShardRows>, StoreError> {
        match self.0.shards().contains(&ShardId::META) {
            true => Ok(Some(self.0.shard(ShardId::META)?.rows())),
            false => Ok(None),
        }
    }

    /// Returns the room's members that `content` mentions, by name or through a group. `PersonId::SYSTEM` stands for
    /// the whole room, and is also returned if there are too many members to notify individually.
    pub(super) fn mentioned(
        &self,
        rows: &ShardRows,
        room: RoomId,
        content: &Content,
    ) -> Result<Vec<PersonId>, StoreError> {
        let whole_room = || Ok(vec![PersonId::SYSTEM]);
        if content.all.is_some() {
            return whole_room();
        }
        let is_member = |person| -> Result<bool, StoreError> {
            Ok(read::membership(rows, room, person)?.is_some_and(|member| member.is_current()))
        };
        let mut found = Vec::new();
        for person in content.people() {
            if is_member(person)? {
                found.push(person);
            }
        }
        let Some(meta) = self.meta()?.filter(|_| content.groups.is_some()) else { return Ok(found) };
        let mut left = MAX_MEMBERS_CHECKED;
        for group in ids(content.groups.as_deref()).filter_map(|id| id.parse::<GroupId>().ok()) {
            let mut after = None;
            loop {
                let page = match social::group(&meta, group)? {
                    Some(custom) => custom.members_after(after.as_ref(), MAX_PAGE),
                    None => members_of(&meta, group, after.as_ref(), MAX_PAGE)?,
                };
                after = page.items.last().copied();
                if page.items.len() > left {
                    return whole_room();
                }
                left -= page.items.len();
                for person in page.items.into_iter().map(PersonId::from_bytes) {
                    if !found.contains(&person) && is_member(person)? {
                        found.push(person);
                    }
                    if found.len() > MAX_MENTIONED {
                        return whole_room();
                    }
                }
                if !page.more {
                    break;
                }
            }
        }
        Ok(found)
    }

    /// Whether an id names a user or a group. A room's members count even if this node's replica of meta lags.
    pub(super) fn is_known(&self, rows: &ShardRows, room: RoomId, id: &str) -> Result<bool, StoreError> {
        let (Ok(user), Ok(group)) = (id.parse::<PersonId>(), id.parse::<GroupId>()) else { return Ok(false) };
        if read::membership(rows, room, user)?.is_some() {
            return Ok(true);
        }
        let Some(meta) = self.meta()? else { return Ok(false) };
        Ok(person(&meta, user)?.is_some()
            || social::group(&meta, group)?.is_some()
            || identity::group(&meta, group)?.is_some())
    }

    pub(super) fn account(&self, user: PersonId) -> Result<Option<PersonView>, StoreError> {
        self.meta()?.map_or(Ok(None), |meta| person(&meta, user))
    }

    /// Whether a user is deactivated or locked out.
    pub(crate) fn is_deactivated(&self, user: PersonId) -> Result<bool, StoreError> {
        Ok(self.account(user)?.is_some_and(|view| view.account.attributes.has(Attribute::Inactive)))
    }

    /// Among the users who have not confirmed reading a message, drops bots and users who were deactivated before the
    /// request, and marks those who were deactivated after it.
    pub(crate) fn drop_ineligible_recipients(&self, confirmations: &mut RecipientPage) -> Result<(), StoreError> {
        let Some(meta) = self.meta()? else { return Ok(()) };
        // The time of a deactivation is not stored, but it changes the account and revokes its tokens.
        let deactivated_by_us =
            |view: &PersonView| view.account.changed_us.min(view.epoch.not_before_s.saturating_mul(1_000_000));
        for mut recipient in std::mem::take(&mut confirmations.items) {
            if recipient.confirmation.is_none()
                && let Some(view) = person(&meta, recipient.person)?
            {
                recipient.deactivated = view.account.attributes.has(Attribute::Inactive);
                let was_inactive = recipient.deactivated && deactivated_by_us(&view) < recipient.asked_us;
                if was_inactive || view.account.attributes.has(Attribute::Bot) {
                    continue;
                }
            }
            confirmations.items.push(recipient);
        }
        Ok(())
    }

    /// Returns a room's title: the members' names for a group DM, and `name` otherwise. Users for whom `is_hidden` is
    /// true do not appear under a name that they chose.
    pub(crate) fn title(
        &self,
        name: String,
        group: Option<&[PersonId]>,
        is_hidden: impl Fn(PersonId) -> Result<bool, StoreError>,
    ) -> Result<String, StoreError> {
        let Some(group) = group else { return Ok(name) };
        let Some(meta) = self.meta()? else { return Ok(name) };
        let mut names = Vec::new();
        for user in group {
            let Some(view) = person(&meta, *user)? else { continue };
            let attributes = &view.account.attributes;
            let known = match is_hidden(view.person)? {
                true if attributes.has(Attribute::Owner) => [""; 2],
                true => [attributes.assigned_name(), ""],
                false => [Attribute::Name, Attribute::UserName].map(|attribute| attributes.text(attribute)),
            };
            names.push(known.into_iter().find(|name| !name.is_empty()).unwrap_or(&view.subject).to_owned());
        }
        names.sort_by_key(|name| name.to_lowercase());
        let mut title = names.join(", ");
        title.truncate(title.floor_char_boundary(MAX_NAME_BYTES));
        Ok(title)
    }

    /// Returns an absent user's auto-reply to direct messages. Its request id is derived from the absence, so each
    /// absence produces only one reply per room.
    pub(super) fn auto_reply(&self, absent: PersonId, now_us: i64) -> Result<Option<(RequestId, Content)>, StoreError> {
        let Some(meta) = self.meta()? else { return Ok(None) };
        let Some(view) = person(&meta, absent)? else { return Ok(None) };
        let attributes = &view.account.attributes;
        // No auto-reply is sent for an account that is inactive or blocked by the spam throttle.
        let stopped = throttle::send_block(&meta, absent)?.is_some_and(|stop| stop.is_active(now_us));
        if attributes.has(Attribute::Inactive) || stopped {
            return Ok(None);
        }
        let auto_reply = attributes.text(Attribute::AbsenceAnswer);
        let is_outside_period = attributes.number(Attribute::AbsentUntil).is_some_and(|until_us| until_us <= now_us)
            || attributes.number(Attribute::AbsentFrom).is_some_and(|from_us| from_us > now_us);
        if auto_reply.is_empty() || is_outside_period || !attributes.has(Attribute::Availability) {
            return Ok(None);
        }
        let parts = [Attribute::Availability, Attribute::AbsentUntil, Attribute::AbsenceNote, Attribute::AbsenceAnswer];
        let mut parts = parts.map(|part| attributes.get(part)).to_vec();
        // The start time is included only if it is set, so that an absence without one keeps the request id it always
        // had.
        parts.extend(Some(attributes.get(Attribute::AbsentFrom)).filter(|from| !from.is_empty()));
        let request = RequestId::from_parts(&parts);
        Ok(Some((request, Content { automatic: Some(String::new()), ..Content::text(auto_reply) })))
    }
}
