//! The `Groups` resource. Membership is changed incrementally, however large the group is.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::meta::identity::{Account, AccountAction, Attribute, Attributes};
use hansard_domain::{GroupId, PersonId, Refusal};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::status;
use serde_json::{Map, Value, json};

use super::Scim;
use super::error::Refused;
use super::patch::{Op, Operation, operations};
use super::path::get;
use super::query::{Query, list};
use super::schema::CORE;
use crate::accounts::truncate;

/// The largest group whose members are listed in the response to a change.
const FEW_MEMBERS: u64 = 10;

/// A group, without its members.
pub(super) struct Group {
    id: GroupId,
    row: Account,
}

impl Group {
    fn read(view: &wire::GroupView) -> Result<Self, Refused> {
        let id = GroupId::from_slice(&view.group).map_err(|_| super::unexpected_response())?;
        Ok(Self { id, row: Account::decode(&view.row).map_err(|_| super::unexpected_response())? })
    }

    /// Returns the SCIM resource, without its members.
    fn resource(&self, base: &str) -> Map<String, Value> {
        let known = &self.row.attributes;
        let mut resource = Map::new();
        resource.insert("displayName".to_owned(), known.text(Attribute::Name).into());
        if known.has(Attribute::ExternalId) {
            resource.insert("externalId".to_owned(), known.text(Attribute::ExternalId).into());
        }
        super::add_common_attributes(
            &mut resource,
            json!([CORE[1]]),
            "Group",
            &self.id.to_string(),
            &self.row,
            &self.version(),
            base,
        );
        resource
    }

    /// Whether the group is too large to list its members in the response to every change.
    pub(super) fn is_large(&self) -> bool {
        self.row.members > FEW_MEMBERS
    }

    /// Returns the group's version, as a weak ETag.
    pub(super) fn version(&self) -> String {
        format!("W/\"{}\"", self.row.revision)
    }
}

#[derive(Debug, Default, PartialEq)]
struct Changes {
    attributes: Attributes,
    add: BTreeSet<PersonId>,
    remove: BTreeSet<PersonId>,
    /// Whether all members other than those in `add` are to be removed.
    replace_all: bool,
}

impl Changes {
    /// Replaces the whole membership.
    fn set(&mut self, members: BTreeSet<PersonId>) {
        (self.add, self.remove, self.replace_all) = (members, BTreeSet::new(), true);
    }

    fn apply(&mut self, one: &Operation) -> Result<(), Refused> {
        if !one.path.is("members") {
            let value = if one.op == Op::Remove { Value::Null } else { one.value.clone() };
            if let Some(attribute) = attribute(&one.path.attribute).filter(|_| one.path.schema.is_none()) {
                self.attributes.set(attribute, text(&one.path.attribute, &value)?);
            }
            return Ok(());
        }
        let named = match one.path.filter.iter().find(|(name, _)| name.eq_ignore_ascii_case("value")) {
            Some((_, id)) => people(&json!([{"value": id}]))?,
            None => people(&one.value)?,
        };
        match one.op {
            Op::Replace => self.set(named),
            Op::Remove if one.value.is_null() && one.path.filter.is_empty() => self.set(BTreeSet::new()),
            Op::Add => {
                self.remove.retain(|person| !named.contains(person));
                self.add.extend(named);
            }
            Op::Remove => {
                self.add.retain(|person| !named.contains(person));
                self.remove.extend(named);
            }
        }
        Ok(())
    }
}

impl Scim<'_> {
    pub(super) async fn group(&self, id: &str) -> Result<Group, Refused> {
        let unknown = || Refused::not_found("group with this id");
        let id: GroupId = id.parse().map_err(|_| unknown())?;
        let found = self.groups(wire::ReadGroups { groups: vec![bytes(id)], ..wire::ReadGroups::default() }).await?;
        found.0.into_iter().next().ok_or_else(unknown)
    }

    async fn groups(&self, wanted: wire::ReadGroups) -> Result<(Vec<Group>, bool), Refused> {
        let Outcome::Groups(page) = self.call_meta(Call::ReadGroups(wanted)).await? else {
            return Err(super::unexpected_response());
        };
        Ok((page.groups.iter().map(Group::read).collect::<Result<_, _>>()?, page.more))
    }

    /// Renders a group for a query, with its members unless the query excludes them.
    pub(super) async fn show_group(&self, group: &Group, query: &Query) -> Result<Value, Refused> {
        let mut resource = group.resource(&self.base);
        if query.shows("members") && group.row.members > 0 {
            let members = self.members(group.id).await?;
            let member = |person: &PersonId| json!({"value": person.to_string(), "$ref": format!("{}/Users/{person}", self.base)});
            resource.insert("members".to_owned(), members.iter().map(member).collect());
        }
        Ok(query.project(resource))
    }

    async fn members(&self, group: GroupId) -> Result<BTreeSet<PersonId>, Refused> {
        let all = self.memberships(bytes(group), false).await?;
        Ok(all.iter().filter_map(|id| PersonId::from_slice(id).ok()).collect())
    }

    /// Returns the ids of a group's members, or with `groups` the ids of a user's groups.
    async fn memberships(&self, of: bytes::Bytes, groups: bool) -> Result<Vec<bytes::Bytes>, Refused> {
        let (mut found, mut after) = (Vec::new(), bytes::Bytes::new());
        loop {
            let (of, limit) = (of.clone(), super::MAX_COUNT);
            let scan = Call::ScanMemberships(wire::ScanMemberships { of, groups, after, limit });
            let Outcome::Memberships(page) = self.call_meta(scan).await? else {
                return Err(super::unexpected_response());
            };
            after = page.ids.last().cloned().unwrap_or_default();
            found.extend(page.ids);
            if !page.more {
                return Ok(found);
            }
        }
    }

    /// Returns the groups of each user whom the filter names as a member. This avoids reading any group's full member
    /// list.
    async fn wanted_members(&self, query: &Query) -> Result<Vec<(String, BTreeSet<GroupId>)>, Refused> {
        let mut wanted = Vec::new();
        for (path, person) in query.filter.iter().filter(|(path, _)| path.is("members")) {
            let person = person.as_str().filter(|_| path.part.as_deref().is_none_or(|part| part == "value"));
            let person = person.ok_or_else(|| {
                Refused::bad("invalidFilter", "members can only be filtered by id, as in `members eq \"ID\"`")
            })?;
            let groups = match person.parse::<PersonId>() {
                Ok(id) => self.memberships(bytes(id), true).await?,
                Err(_) => Vec::new(),
            };
            let groups = groups.iter().filter_map(|id| GroupId::from_slice(id).ok()).collect();
            wanted.push((person.to_owned(), groups));
        }
        Ok(wanted)
    }

    /// Lists the groups that match the filter, or a page of all groups if there is no filter.
    pub(super) async fn list_groups(&self, query: &Query) -> Result<Value, Refused> {
        let by = |name: &str| {
            let condition = query.filter.iter().find(|(path, _)| path.is(name));
            condition.and_then(|(_, value)| value.as_str()).map(str::to_owned)
        };
        let none = wire::ReadGroups::default;
        let members = self.wanted_members(query).await?;
        let mut found = Vec::new();
        if query.filter.is_empty() {
            let mut after = bytes::Bytes::new();
            loop {
                let (page, more) = self.groups(wire::ReadGroups { after, limit: super::MAX_COUNT, ..none() }).await?;
                after = page.last().map(|last| bytes(last.id)).unwrap_or_default();
                found.extend(page);
                if !more {
                    break;
                }
            }
        } else if let Some(id) = by("id") {
            found.extend(self.group(&id).await.ok());
        } else if let Some(name) = by("displayName").filter(|name| !name.is_empty()) {
            found = self.groups(wire::ReadGroups { name, ..none() }).await?.0;
        } else if let Some(external_id) = by("externalId").filter(|id| !id.is_empty()) {
            found = self.groups(wire::ReadGroups { external_id, ..none() }).await?.0;
        } else if let Some((_, groups)) = members.first() {
            for part in Vec::from_iter(groups.iter().copied().map(bytes)).chunks(super::MAX_COUNT as usize) {
                found.extend(self.groups(wire::ReadGroups { groups: part.to_vec(), ..none() }).await?.0);
            }
        } else {
            let wanted = "groups can only be filtered by displayName, externalId, id or members";
            return Err(Refused::bad("invalidFilter", wanted));
        }
        found.retain(|group| {
            let mut resource = group.resource(&self.base);
            let there = members.iter().filter(|(_, groups)| groups.contains(&group.id));
            resource.insert("members".to_owned(), there.map(|(person, _)| json!({"value": person})).collect());
            query.matches(&resource)
        });
        let (total, mut shown) = (found.len(), Vec::new());
        for group in found.iter().skip(query.start - 1).take(query.count) {
            shown.push(self.show_group(group, query).await?);
        }
        Ok(list(total, query.start, shown))
    }

    pub(super) async fn create_group(&self, body: &Map<String, Value>) -> Result<Group, Refused> {
        let (changes, request) = (parse_group(body)?, self.new_request_id());
        let id = GroupId::derive(self.who.person, request);
        let attributes = changes.attributes.clone();
        self.change(request, &AccountAction::MakeGroup { group: id, attributes }).await?;
        self.change_members(id, changes).await?;
        self.group(&id.to_string()).await
    }

    /// Replaces a group (`PUT`).
    pub(super) async fn replace_group(
        &self,
        id: &str,
        body: &Map<String, Value>,
        if_match: &str,
    ) -> Result<Group, Refused> {
        self.change_group(id, parse_group(body)?, if_match).await
    }

    /// Modifies a group (`PATCH`).
    pub(super) async fn patch_group(
        &self,
        id: &str,
        body: &Map<String, Value>,
        if_match: &str,
    ) -> Result<Group, Refused> {
        let mut changes = Changes::default();
        let operations = operations(body)?;
        super::patch::check_not_removed(&operations, "displayName")?;
        operations.iter().try_for_each(|one| changes.apply(one))?;
        self.change_group(id, changes, if_match).await
    }

    async fn change_group(&self, id: &str, changes: Changes, if_match: &str) -> Result<Group, Refused> {
        let group = self.group(id).await?;
        super::check_version(if_match, &group.version())?;
        let known = &group.row.attributes;
        if known.changed(&changes.attributes) != *known {
            let attributes = changes.attributes.clone();
            let change = AccountAction::ChangeGroup { group: group.id, revision: 0, changes: attributes };
            self.change(self.new_request_id(), &change).await?;
        }
        self.change_members(group.id, changes).await?;
        self.group(id).await
    }

    async fn change_members(&self, group: GroupId, changes: Changes) -> Result<(), Refused> {
        let Changes { mut add, mut remove, replace_all, .. } = changes;
        if replace_all {
            let there = self.members(group).await?;
            remove.extend(there.difference(&add));
            add = &add - &there;
        }
        let (add, remove) = (self.known(&Vec::from_iter(add)).await?, Vec::from_iter(remove));
        let batch_size = super::MAX_COUNT as usize;
        for at in (0..add.len().max(remove.len())).step_by(batch_size) {
            let part = |all: &[PersonId]| all.iter().skip(at).take(batch_size).copied().collect();
            let change = AccountAction::ChangeMembers { group, add: part(&add), remove: part(&remove) };
            self.change(self.new_request_id(), &change).await?;
        }
        Ok(())
    }

    /// Returns only the ids of existing users. The server assigns ids, so an unknown id cannot become valid later.
    async fn known(&self, people: &[PersonId]) -> Result<Vec<PersonId>, Refused> {
        let mut known = Vec::with_capacity(people.len());
        for part in people.chunks(super::MAX_COUNT as usize) {
            let call = Call::ReadPeople(wire::ReadPeople {
                people: part.iter().copied().map(bytes).collect(),
                only_open: false,
            });
            let Outcome::People(page) = self.call_meta(call).await? else { return Err(super::unexpected_response()) };
            known.extend(page.people.iter().filter_map(|person| PersonId::from_slice(&person.person).ok()));
        }
        Ok(known)
    }

    /// Makes the directory-managed groups equal to `groups`, each given by its directory id, name and members.
    pub(crate) async fn sync_groups(&self, groups: Vec<(String, String, BTreeSet<PersonId>)>) -> Result<(), Refused> {
        let (mut before, mut after) = (BTreeMap::new(), bytes::Bytes::new());
        loop {
            let scan = wire::ReadGroups { after, limit: super::MAX_COUNT, ..wire::ReadGroups::default() };
            let (page, more) = self.groups(scan).await?;
            after = page.last().map(|last| bytes(last.id)).unwrap_or_default();
            let kept = page.into_iter().filter(|group| group.row.attributes.has(Attribute::Managed));
            before.extend(kept.map(|group| (group.row.attributes.text(Attribute::ExternalId).to_owned(), group)));
            if !more {
                break;
            }
        }
        for (external_id, name, members) in groups {
            let id = self.sync_group(before.remove(&external_id), &external_id, &name).await?;
            let mut changes = Changes::default();
            changes.set(members);
            self.change_members(id, changes).await?;
        }
        for group in before.into_values() {
            self.delete_group(&group.id.to_string(), "").await?;
        }
        Ok(())
    }

    async fn sync_group(&self, known: Option<Group>, external_id: &str, name: &str) -> Result<GroupId, Refused> {
        let name = truncate(name, 200);
        let request = self.new_request_id();
        let group = known.as_ref().map_or_else(|| GroupId::derive(self.who.person, request), |known| known.id);
        // Groups in different folders of the directory may share a name, so fall back to a name that includes the id.
        for name in [name.to_owned(), format!("{name} ({})", truncate(external_id, 50))] {
            let mut attributes =
                Attributes::default().with(Attribute::Name, &name).with(Attribute::ExternalId, external_id);
            attributes.set_flag(Attribute::Managed, true);
            let action = match &known {
                Some(known) if known.row.attributes.changed(&attributes) == known.row.attributes => break,
                Some(_) => AccountAction::ChangeGroup { group, revision: 0, changes: attributes },
                None => AccountAction::MakeGroup { group, attributes },
            };
            match self.change(self.new_request_id(), &action).await {
                Err(refused) if status::has_reason(&refused, Refusal::NameTaken.reason()) => {}
                done => {
                    done?;
                    return Ok(group);
                }
            }
        }
        if known.is_some() { Ok(group) } else { Err(Refused::taken("this group name")) }
    }

    /// Deletes a group; its members' accounts stay.
    pub(super) async fn delete_group(&self, id: &str, if_match: &str) -> Result<(), Refused> {
        let group = self.group(id).await?;
        super::check_version(if_match, &group.version())?;
        let mut no_members = Changes::default();
        no_members.set(BTreeSet::new());
        self.change_members(group.id, no_members).await?;
        Ok(self.change(self.new_request_id(), &AccountAction::EndGroup(group.id)).await.map(drop)?)
    }
}

fn parse_group(body: &Map<String, Value>) -> Result<Changes, Refused> {
    let mut changes = Changes::default();
    for name in ["displayName", "externalId"] {
        let value = get(body, name).unwrap_or(&Value::Null);
        changes.attributes.set(attribute(name).expect("the name is a known attribute"), text(name, value)?);
    }
    if !changes.attributes.has(Attribute::Name) {
        return Err(Refused::bad("invalidValue", "`displayName` is missing"));
    }
    changes.set(people(get(body, "members").unwrap_or(&Value::Null))?);
    Ok(changes)
}

fn attribute(name: &str) -> Option<Attribute> {
    let known = [("displayName", Attribute::Name), ("externalId", Attribute::ExternalId)];
    known.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, attribute)| attribute)
}

fn text<'a>(name: &str, value: &'a Value) -> Result<&'a str, Refused> {
    match value {
        Value::Null => Ok(""),
        Value::String(text) if text.len() <= 256 => Ok(text.trim()),
        _ => Err(Refused::bad("invalidValue", format!("`{name}` must be a string of at most 256 bytes"))),
    }
}

/// Parses the user ids in a list of members.
fn people(members: &Value) -> Result<BTreeSet<PersonId>, Refused> {
    let all = match members {
        Value::Null => return Ok(BTreeSet::new()),
        Value::Array(all) => &all[..],
        one => std::slice::from_ref(one),
    };
    let id = |member: &Value| {
        let id = member.as_object().and_then(|member| get(member, "value")).unwrap_or(member);
        let wanted = "`members` must be a list of users, each with the user's id as `value`";
        id.as_str().map(str::to_owned).ok_or_else(|| Refused::bad("invalidValue", wanted))
    };
    let ids = all.iter().map(id).collect::<Result<Vec<_>, _>>()?;
    // A value that is not a Hansard id cannot name a user, and is skipped.
    Ok(ids.iter().filter_map(|id| id.parse().ok()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entra_id_patch_adds_and_removes_members() {
        let (ann, ben) = ("a1".repeat(16), "b1".repeat(16));
        let changes = |operations: Value| {
            let mut changes = Changes::default();
            let body = json!({"Operations": operations});
            super::operations(body.as_object().unwrap()).unwrap().iter().for_each(|one| changes.apply(one).unwrap());
            changes
        };
        let people = |ids: &[&String]| ids.iter().map(|id| id.parse().unwrap()).collect::<BTreeSet<PersonId>>();
        let added = changes(json!([{"op": "Add", "path": "members", "value": [{"value": ann}, {"value": ben}]}]));
        assert_eq!((added.add, added.replace_all), (people(&[&ann, &ben]), false));
        for operation in [
            json!({"op": "Remove", "path": "members", "value": [{"value": ann}]}),
            json!({"op": "remove", "path": format!("members[value eq \"{ann}\"]")}),
        ] {
            let gone = changes(json!([operation]));
            assert_eq!((gone.remove, gone.replace_all), (people(&[&ann]), false), "{operation}");
        }
        let none = changes(json!([{"op": "remove", "path": "members"}]));
        assert!(none.replace_all && none.add.is_empty());
        let renamed = changes(json!([{"op": "Replace", "value": {"displayName": "Support"}}]));
        assert_eq!(renamed.attributes.text(Attribute::Name), "Support");
    }
}
