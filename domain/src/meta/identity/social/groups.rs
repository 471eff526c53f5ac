//! Custom groups. They are small, so the members are stored in the group's row.

use super::usage::{may_manage, update_usage, usage};
use crate::base::ids::{GroupId, PersonId};
use crate::base::refusal::Refusal;
use crate::limits::{MAX_CUSTOM_GROUP_MEMBERS, MAX_CUSTOM_GROUPS, MAX_CUSTOM_GROUPS_A_PERSON};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::encoding::encode;
use crate::meta::model::social::{CustomGroup, name_key};
use crate::meta::rows::encoding::get;
use crate::meta::rows::users::is_known;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(in crate::meta) fn create(cx: &mut Cx<'_, '_>, id: GroupId, name: &str, members: &[PersonId]) -> Checked {
    let creator = cx.actor;
    if group(cx, id)?.is_some() || find_by_name(cx, name)?.is_some() {
        return Ok(Err(Refusal::NameTaken));
    }
    let (own, all) = (usage(cx, creator)?.groups, usage(cx, PersonId::SYSTEM)?.groups);
    if own >= MAX_CUSTOM_GROUPS_A_PERSON || all >= MAX_CUSTOM_GROUPS {
        return Ok(Err(Refusal::TooManyGroups));
    }
    let empty = CustomGroup { name: name.to_owned(), creator, members: Vec::new() };
    if let Err(refusal) = put_with_members(cx, id, empty, members)? {
        return Ok(Err(refusal));
    }
    cx.stage.put(Table::CustomGroupName, &name_key(name), Some(encode(&id)));
    update_usage(cx, creator, |usage| usage.groups += 1).map(Ok)
}

pub(in crate::meta) fn rename(cx: &mut Cx<'_, '_>, id: GroupId, name: &str) -> Checked {
    let Some(group) = group(cx, id)? else { return Ok(Err(Refusal::GroupUnknown)) };
    if !may_manage(cx, group.creator) {
        return Ok(Err(Refusal::NotCreator));
    }
    if find_by_name(cx, name)?.is_some_and(|other| other != id) {
        return Ok(Err(Refusal::NameTaken));
    }
    cx.stage.put(Table::CustomGroupName, &name_key(&group.name), None);
    cx.stage.put(Table::CustomGroupName, &name_key(name), Some(encode(&id)));
    cx.stage.put(Table::CustomGroup, id.as_bytes(), Some(encode(&CustomGroup { name: name.to_owned(), ..group })));
    Ok(Ok(()))
}

pub(in crate::meta) fn change_members(
    cx: &mut Cx<'_, '_>,
    id: GroupId,
    add: &[PersonId],
    remove: &[PersonId],
) -> Checked {
    let Some(mut group) = group(cx, id)? else { return Ok(Err(Refusal::GroupUnknown)) };
    if !may_manage(cx, group.creator) && !group.members.contains(&cx.actor) {
        return Ok(Err(Refusal::NotCreator));
    }
    group.members.retain(|member| !remove.contains(member));
    put_with_members(cx, id, group, add)
}

pub(in crate::meta) fn end(cx: &mut Cx<'_, '_>, id: GroupId) -> Checked {
    let Some(group) = group(cx, id)? else { return Ok(Err(Refusal::GroupUnknown)) };
    if !may_manage(cx, group.creator) {
        return Ok(Err(Refusal::NotCreator));
    }
    delete(cx, id, &group).map(Ok)
}

pub(in crate::meta) fn delete(cx: &mut Cx<'_, '_>, id: GroupId, group: &CustomGroup) -> Result<(), ReadFailed> {
    cx.stage.put(Table::CustomGroup, id.as_bytes(), None);
    cx.stage.put(Table::CustomGroupName, &name_key(&group.name), None);
    update_usage(cx, group.creator, |usage| usage.groups -= 1)
}

fn put_with_members(cx: &mut Cx<'_, '_>, id: GroupId, mut group: CustomGroup, add: &[PersonId]) -> Checked {
    group.members.extend(add);
    group.members.sort_unstable();
    group.members.dedup();
    if group.members.len() > MAX_CUSTOM_GROUP_MEMBERS {
        return Ok(Err(Refusal::GroupFull));
    }
    for person in add {
        if !is_known(cx.stage, *person)? {
            return Ok(Err(Refusal::PersonUnknown));
        }
    }
    cx.stage.put(Table::CustomGroup, id.as_bytes(), Some(encode(&group)));
    Ok(Ok(()))
}

fn group(cx: &Cx<'_, '_>, id: GroupId) -> Result<Option<CustomGroup>, ReadFailed> {
    get(cx.stage, Table::CustomGroup, id.as_bytes())
}

fn find_by_name(cx: &Cx<'_, '_>, name: &str) -> Result<Option<GroupId>, ReadFailed> {
    get(cx.stage, Table::CustomGroupName, &name_key(name))
}
