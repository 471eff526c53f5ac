//! Decides which users a caller may see. The policy hides the users that the caller may not communicate with.

use std::sync::Arc;

use hansard_domain::meta::PersonView;
use hansard_domain::meta::compliance::audit;
use hansard_domain::meta::compliance::policy::{FileRule, Policy, Segments, Zone};
use hansard_domain::meta::identity::social::{Picture, ProfileField};
use hansard_domain::meta::identity::{Account, Attribute, Attributes, OWN_ISSUER};
use hansard_domain::{Meeting, PersonId};
use hansard_storage::{ShardRows, StoreError};

use crate::{rpc::caller::Principal, shard::Rules, state::Node};

/// The attributes that stay visible for a user whom the caller knows but may no longer contact, so that history stays
/// readable.
const RESTRICTED_ATTRIBUTES: &[Attribute] =
    &[Attribute::UserName, Attribute::Inactive, Attribute::Bot, Attribute::Zone];

/// The attributes of a guest that employees also see, because they may share a room with the guest or approve one.
const GUEST_ATTRIBUTES: &[Attribute] = &[Attribute::Organisation, Attribute::Sponsor, Attribute::InvitedBy];

pub(crate) struct Visibility {
    /// The rules and the caller to filter by. `None` means that everyone is visible.
    viewer: Option<(Arc<Rules>, PersonId)>,
    caller: Option<Principal>,
    now_us: i64,
}

impl Visibility {
    /// Builds the filter for a caller. Operators, the directory's provisioner and a router without a principal see
    /// everyone.
    pub(crate) fn of(node: &Node, caller: Option<Principal>) -> Visibility {
        let rules = node.member.host.rules();
        let limited = caller.filter(|caller| rules.version() > 0 && !caller.operator && !caller.provision);
        Visibility {
            viewer: limited.map(|caller| (rules.clone(), caller.person)),
            caller,
            now_us: node.member.seams.clock.now_us(),
        }
    }

    /// Returns whether the policy restricts what the caller may see.
    pub(crate) fn is_limited(&self) -> bool {
        self.viewer.is_some()
    }

    /// Whether the caller's lists and searches include the locked accounts of imports. Only operators and records
    /// officers need them, for holds, scopes and erasures.
    pub(crate) fn lists_imported(&self, rows: &ShardRows) -> Result<bool, StoreError> {
        let Some(caller) = self.caller else { return Ok(false) };
        Ok(caller.operator || audit::is_officer(rows, caller.person)?)
    }

    pub(crate) fn sees(&self, person: PersonId) -> Result<bool, StoreError> {
        if self.caller.is_some_and(|caller| caller.is_restricted && !caller.provision && caller.person != person) {
            return Ok(false);
        }

        match &self.viewer {
            Some((rules, caller)) => Ok(!rules.may_meet([*caller, person], self.now_us)?.bars()),
            None => Ok(true),
        }
    }

    /// Whether an information barrier separates the caller from a user.
    pub(crate) fn is_across_barrier(&self, person: PersonId) -> Result<bool, StoreError> {
        let Some((rules, caller)) = &self.viewer else { return Ok(false) };
        Ok(rules.may_meet([*caller, person], self.now_us)? == Meeting::Never)
    }

    pub(crate) fn filter_visible(&self, people: Vec<PersonView>) -> Result<Vec<PersonView>, StoreError> {
        let mut visible = Vec::with_capacity(people.len());
        for person in people {
            if self.sees(person.person)? {
                visible.push(person);
            }
        }
        Ok(visible)
    }

    /// Filters the profile of a user whose id the caller knows from earlier contact. If the two may no longer
    /// communicate, only `RESTRICTED_ATTRIBUTES` and an assigned name remain.
    pub(crate) fn restrict_profile(&self, person: PersonView) -> Result<PersonView, StoreError> {
        if self.sees(person.person)? {
            return Ok(person);
        }
        // Hide a name that a user chose, for themselves or for a bot, because it could carry a message across the
        // barrier.
        let all = &person.account.attributes;
        let name = if all.has(Attribute::Owner) { "" } else { all.assigned_name() };
        let mut changes = Attributes::default().with(Attribute::Name, name);
        // Invited users choose their own user name, so hide that as well.
        if person.issuer == OWN_ISSUER && !all.has(Attribute::Managed) && self.is_across_barrier(person.person)? {
            changes.set(Attribute::UserName, "");
        }
        let mut attributes = all.only(RESTRICTED_ATTRIBUTES).changed(&changes);
        if all.has(Attribute::Organisation)
            && self.caller.is_some_and(|caller| !caller.is_restricted)
            && !self.is_external()?
            && !self.is_across_barrier(person.person)?
        {
            attributes = attributes.changed(&all.only(GUEST_ATTRIBUTES));
        }
        Ok(PersonView { account: Account { attributes, ..person.account }, ..person })
    }

    /// Whether the file rules let the caller see a user's avatar or emoji.
    pub(crate) fn sees_picture(
        &self,
        author: PersonId,
        field: ProfileField,
        picture: &Picture,
    ) -> Result<bool, StoreError> {
        let Some((rules, caller)) = self.viewer.as_ref().filter(|(_, caller)| *caller != author) else {
            return Ok(true);
        };
        let sides = rules.segments_of(&[author, *caller])?;
        Ok(rules.policy().is_none_or(|policy| {
            !picture_rules(&policy, sides[0], field, picture).any(|rule| rule.to.intersects(sides[1]))
        }))
    }

    /// Whether the caller is external, and so must not see the company's groups.
    pub(crate) fn is_external(&self) -> Result<bool, StoreError> {
        match &self.viewer {
            Some((rules, caller)) => Ok(rules.segments_of(&[*caller])?[0].has(Zone::Outside)),
            None => Ok(false),
        }
    }
}

/// Returns the file rules that apply to an avatar or emoji. Rules can target only these pictures with the pseudo media
/// types `profile/avatar` and `profile/emoji`.
pub(super) fn picture_rules<'a>(
    policy: &'a Policy,
    author: Segments,
    field: ProfileField,
    picture: &'a Picture,
) -> impl Iterator<Item = &'a FileRule> {
    let types = [picture.media_type(), if field == ProfileField::Avatar { "profile/avatar" } else { "profile/emoji" }];
    let rules = policy.spec().files.iter().filter(move |rule| rule.from.intersects(author));
    rules.filter(move |rule| types.iter().any(|media_type| rule.covers(media_type, picture.data.len() as u64)))
}
