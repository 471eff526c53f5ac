//! Indexes bots by owner, so that holds, scopes and retention rules on a user cover the user's bots. Rows are never
//! removed: otherwise one operator could take a bot out of a hold by transferring it.

use std::collections::BTreeSet;

use super::audit::{holds_person, holds_row, put_holds_row};
use super::audit_keys::{key, row_kind};
use super::encoding::decode_cluster;
use super::users::{account, merged_id};
use crate::base::ids::PersonId;
use crate::level::GOVERNED_CONTENT;
use crate::limits::MAX_BOTS_A_PERSON;
use crate::meta::context::Cx;
use crate::meta::model::account::Account;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::encoding::encode;
use crate::meta::model::extent::ResolvedExtent;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the account, followed by its current and former owners if it is a bot.
pub fn with_owners<R: Rows>(rows: &R, person: PersonId) -> Result<Vec<PersonId>, R::Error> {
    Ok(std::iter::once(person).chain(linked(rows, row_kind::BOT_OWNER, person)?).collect())
}

/// A user's current and former bots, or `None` if the cluster's feature level has no index.
pub(in crate::meta) fn ever_owned<R: Rows>(rows: &R, owner: PersonId) -> Result<Option<BTreeSet<PersonId>>, R::Error> {
    let cluster = rows.get(Table::Cluster, keys::SINGLE)?;
    let level = cluster.map_or(0, |row| expect_intact(decode_cluster(&row), Table::Cluster).raised_to);
    (level >= GOVERNED_CONTENT).then(|| linked(rows, row_kind::OWNED_BOT, owner)).transpose()
}

/// Returns up to `limit` of all bots, in the order of their ids.
pub fn bots_after<R: Rows>(rows: &R, after: Option<PersonId>, limit: usize) -> Result<BTreeSet<PersonId>, R::Error> {
    let prefix = [row_kind::BOT_OWNER];
    let from = after.map_or(prefix.to_vec(), |bot| keys::end_of(&key(row_kind::BOT_OWNER, bot.as_bytes())));
    let mut found = BTreeSet::new();
    rows.scan(Table::Keeping, &from, &keys::end_of(&prefix), false, &mut |pair, _| {
        found.extend(PersonId::from_slice(&pair[1..17]));
        found.len() < limit
    })?;
    Ok(found)
}

/// The bots that a user has owned, and that now have another owner.
pub fn transferred_bots<R: Rows>(rows: &R, owner: PersonId) -> Result<Vec<PersonId>, R::Error> {
    let mut found = Vec::new();
    for bot in linked(rows, row_kind::OWNED_BOT, owner)? {
        let account =
            rows.get(Table::Account, bot.as_bytes())?.map(|row| expect_intact(Account::decode(&row), Table::Account));
        let new_owner = account.and_then(|account| account.attributes.id(Attribute::Owner));
        found.extend(new_owner.filter(|other| *other != owner).map(|_| bot));
    }
    Ok(found)
}

/// Adds the bots of the users whom a hold or scope covers.
pub(in crate::meta) fn with_bots<R: Rows>(rows: &R, mut reach: ResolvedExtent) -> Result<ResolvedExtent, R::Error> {
    if let Some(people) = &mut reach.people {
        let mut bots = BTreeSet::new();
        for person in people.iter() {
            bots.extend(linked(rows, row_kind::OWNED_BOT, *person)?);
        }
        people.extend(bots);
    }
    Ok(reach)
}

/// Whether the actor has too many bots to create another.
pub(in crate::meta) fn is_at_limit(cx: &Cx<'_, '_>) -> Result<bool, ReadFailed> {
    Ok(cx.view.level() >= GOVERNED_CONTENT && bots_of(cx.stage, cx.actor)?.len() >= MAX_BOTS_A_PERSON)
}

/// Updates the index when an account gets an owner or a successor, or is merged into another account.
pub(super) fn update(
    cx: &mut Cx<'_, '_>,
    person: PersonId,
    before: &Attributes,
    after: &Attributes,
) -> Result<(), ReadFailed> {
    // The cluster's level counts, because a command of the previous level can be applied after `index_all`.
    if cx.view.level() < GOVERNED_CONTENT {
        return Ok(());
    }
    let new = |attribute| after.id(attribute).filter(|id| before.id(attribute) != Some(*id));
    let (owner, bots) = match (new(Attribute::Owner).or(new(Attribute::Successor)), new(Attribute::Joined)) {
        (Some(owner), _) => (owner, BTreeSet::from([person])),
        (None, Some(successor)) => (successor, bots_of(cx.stage, person)?),
        (None, None) => return Ok(()),
    };
    for bot in &bots {
        link(cx.stage, owner, *bot);
    }
    if !bots.is_empty() && holds_person(cx.stage, owner)? {
        revise_holds(cx.stage)?;
    }
    Ok(())
}

/// Indexes the existing bots when the cluster reaches feature level 4.
pub(in crate::meta) fn index_all(stage: &mut Stage<'_>) -> Result<(), ReadFailed> {
    let mut candidates: BTreeSet<PersonId> =
        stage.changed(Table::Account).filter_map(|id| PersonId::from_slice(id).ok()).collect();
    stage.rows.scan(Table::Account, &[], &keys::end_of(&[]), false, &mut |id, row| {
        if expect_intact(Account::decode(row), Table::Account).attributes.has(Attribute::Owner) {
            candidates.extend(PersonId::from_slice(id));
        }
        true
    })?;
    for bot in candidates {
        if let Some(owner) = account(stage, bot)?.attributes.id(Attribute::Owner) {
            let successor = merged_id(stage, owner)?;
            link(stage, owner, bot);
            link(stage, successor, bot);
        }
    }
    revise_holds(stage)
}

/// Raises the revision of the legal holds, which invalidates erasures that were decided while the holds covered fewer
/// bots.
fn revise_holds(stage: &mut Stage<'_>) -> Result<(), ReadFailed> {
    let (revision, count) = holds_row(stage)?;
    if count > 0 {
        put_holds_row(stage, revision + 1, count);
    }
    Ok(())
}

fn link(stage: &mut Stage<'_>, owner: PersonId, bot: PersonId) {
    for (kind, from, to) in [(row_kind::OWNED_BOT, owner, bot), (row_kind::BOT_OWNER, bot, owner)] {
        let pair = [&key(kind, from.as_bytes())[..], &to.as_bytes()[..]].concat();
        stage.put(Table::Keeping, &pair, Some(encode(&true)));
    }
}

pub(in crate::meta) fn linked<R: Rows>(rows: &R, kind: u8, from: PersonId) -> Result<BTreeSet<PersonId>, R::Error> {
    let (prefix, mut found) = (key(kind, from.as_bytes()), BTreeSet::new());
    rows.scan(Table::Keeping, &prefix, &keys::end_of(&prefix), false, &mut |pair, _| {
        found.extend(PersonId::from_slice(&pair[prefix.len()..]));
        true
    })?;
    Ok(found)
}

/// A user's bots, including those in uncommitted changes.
pub(in crate::meta) fn bots_of(stage: &Stage<'_>, owner: PersonId) -> Result<BTreeSet<PersonId>, ReadFailed> {
    linked_in_stage(stage, row_kind::OWNED_BOT, owner)
}

/// Like [`linked`], including uncommitted changes.
pub(in crate::meta) fn linked_in_stage(
    stage: &Stage<'_>,
    kind: u8,
    from: PersonId,
) -> Result<BTreeSet<PersonId>, ReadFailed> {
    let (prefix, mut found) = (key(kind, from.as_bytes()), linked(&stage.rows, kind, from)?);
    let staged = stage.changed(Table::Keeping).filter_map(|pair| pair.strip_prefix(&prefix[..]));
    found.extend(staged.filter_map(|bot| PersonId::from_slice(bot).ok()));
    Ok(found)
}
