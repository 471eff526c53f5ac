//! Groups of users, such as a department, used for mentions and permissions. They come from the company's directory.

use super::former;
use crate::base::ids::{GroupId, PersonId};
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::TWO_PERSON_RULE;
use crate::limits::{MAX_GROUP_MEMBERS, MAX_PAGE};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::account::Account;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::names::Unique;
use crate::meta::rows::account_index::{check_keys_free, replace_uniques, replace_words, unique_keys};
use crate::meta::rows::audit;
use crate::meta::rows::users::{is_known, principal};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// The user who added a member to a group, and the time. It is recorded since feature level 3.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::meta) struct Added {
    /// The responsible user. For a directory token, the owner of its bot.
    pub(in crate::meta) by: PersonId,
    /// When the member was added, in microseconds UTC.
    pub(in crate::meta) time_us: i64,
}

impl Added {
    fn encode(self) -> Vec<u8> {
        let mut out = vec![ADDED_VERSION];
        out.put_array(self.by.as_bytes());
        out.put_i64(self.time_us);
        out
    }

    /// Decodes a member row. Returns `None` for a row written before feature level 3, which is empty.
    pub(in crate::meta) fn decode(row: &[u8]) -> Result<Option<Self>, CodecError> {
        if row.is_empty() {
            return Ok(None);
        }
        let mut r = Reader::new(row, "group member row");
        r.version(ADDED_VERSION)?;
        let added = Self { by: PersonId::from_bytes(r.array()?), time_us: r.i64()? };
        r.end()?;
        Ok(Some(added))
    }
}

const ADDED_VERSION: u8 = 1;

const GROUP_ATTRIBUTES: &[Attribute] = &[Attribute::Name, Attribute::ExternalId, Attribute::Managed];

fn group(stage: &Stage<'_>, id: GroupId) -> Result<Option<Account>, ReadFailed> {
    Ok(stage.get(Table::Group, id.as_bytes())?.map(|row| expect_intact(Account::decode(&row), Table::Group)))
}

fn uniques(group: &Attributes) -> Vec<[u8; 32]> {
    let wanted = [(Attribute::Name, Unique::GroupName), (Attribute::ExternalId, Unique::GroupExternalId)];
    unique_keys(group, &wanted)
}

pub(in crate::meta) fn make(cx: &mut Cx<'_, '_>, id: GroupId, attributes: &Attributes) -> Checked {
    if group(cx.stage, id)?.is_some() {
        return Ok(Err(Refusal::NameTaken));
    }
    put(cx, id, &Account::default(), attributes)
}

/// Changes a group. `revision` is the expected revision, or 0 to accept any.
pub(in crate::meta) fn change(cx: &mut Cx<'_, '_>, id: GroupId, revision: u64, changes: &Attributes) -> Checked {
    let Some(before) = group(cx.stage, id)? else { return Ok(Err(Refusal::GroupUnknown)) };
    if revision != 0 && revision != before.revision {
        return Ok(Err(Refusal::RevisionStale));
    }
    put(cx, id, &before, changes)
}

fn put(cx: &mut Cx<'_, '_>, id: GroupId, before: &Account, changes: &Attributes) -> Checked {
    let attributes = before.attributes.changed(changes);
    if !changes.is_valid(GROUP_ATTRIBUTES) || !attributes.has(Attribute::Name) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let (old, new) = (uniques(&before.attributes), uniques(&attributes));
    if let Err(refusal) = check_keys_free(cx.stage, id.as_bytes(), &new)? {
        return Ok(Err(refusal));
    }
    replace_uniques(cx.stage, &old, &new, id.as_bytes());
    replace_words(cx.stage, Table::GroupWord, (&before.attributes, &attributes), id.as_bytes());
    put_row(cx.stage, id, &before.next(cx.time_us, attributes));
    Ok(Ok(()))
}

fn put_row(stage: &mut Stage<'_>, id: GroupId, row: &Account) {
    stage.put(Table::Group, id.as_bytes(), Some(row.encode()));
}

/// Adds and removes members. Adding an existing member or removing a non-member has no effect.
pub(in crate::meta) fn change_members(
    cx: &mut Cx<'_, '_>,
    id: GroupId,
    add: &[PersonId],
    remove: &[PersonId],
) -> Checked {
    let Some(mut row) = group(cx.stage, id)? else { return Ok(Err(Refusal::GroupUnknown)) };
    if add.len() > MAX_PAGE || remove.len() > MAX_PAGE || add.iter().any(|person| remove.contains(person)) {
        return Ok(Err(Refusal::InvalidContent));
    }
    for person in add {
        if !is_known(cx.stage, *person)? {
            return Ok(Err(Refusal::PersonUnknown));
        }
    }
    if row.members + add.len() as u64 > MAX_GROUP_MEMBERS {
        return Ok(Err(Refusal::TooMany));
    }
    audit::hold_new_members(cx.stage, id, add)?;
    let by = principal(cx.stage, cx.actor)?;
    for (people, is_member) in [(add, true), (remove, false)] {
        for person in people {
            let (member, reverse) =
                (keys::pair(id.as_bytes(), person.as_bytes()), keys::pair(person.as_bytes(), id.as_bytes()));
            if cx.stage.get(Table::GroupMember, &member)?.is_some() == is_member {
                continue;
            }
            if !is_member {
                audit::record_group_exit(cx, id, *person)?;
                former::record_group(cx, *person, id)?;
            }
            row.members = if is_member { row.members + 1 } else { row.members - 1 };
            let value =
                if cx.level >= TWO_PERSON_RULE { Added { by, time_us: cx.time_us }.encode() } else { Vec::new() };
            cx.stage.put(Table::GroupMember, &member, is_member.then_some(value));
            cx.stage.put(Table::PersonGroup, &reverse, is_member.then(Vec::new));
        }
    }
    let attributes = std::mem::take(&mut row.attributes);
    put_row(cx.stage, id, &row.next(cx.time_us, attributes));
    Ok(Ok(()))
}

/// Deletes a group. The group must be empty, so that no single command has to remove many members.
pub(in crate::meta) fn end(cx: &mut Cx<'_, '_>, id: GroupId) -> Checked {
    let Some(row) = group(cx.stage, id)? else { return Ok(Err(Refusal::GroupUnknown)) };
    if row.members > 0 {
        return Ok(Err(Refusal::GroupInUse));
    }
    if !cx.view.policy.of_group(id).is_empty() {
        // Deleting a group that the policy names could remove an information barrier without approval.
        return Ok(Err(Refusal::GroupInBook));
    }
    replace_uniques(cx.stage, &uniques(&row.attributes), &[], id.as_bytes());
    replace_words(cx.stage, Table::GroupWord, (&row.attributes, &Attributes::default()), id.as_bytes());
    cx.stage.put(Table::Group, id.as_bytes(), None);
    Ok(Ok(()))
}
