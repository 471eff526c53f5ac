//! Adds shards to a running cluster, and sets their weights (ADR 42).
//!
//! An added shard is forming until the controller has placed it, and its Raft group has adopted the legal holds and the
//! policy. Only then does it get an ordinal and a slot, by which routers and workers find it.

use super::placement;
use crate::base::bug::{self, Bug};
use crate::base::ids::{NodeId, PersonId, ShardId};
use crate::base::refusal::Refusal;
use crate::level::{ADDED_SHARDS, REVERSIBLE_LAYOUT};
use crate::limits::{MAX_CONFINED_SITES, MAX_SHARDS, MAX_SHARDS_PER_NODE, MAX_WEIGHT, REPLICAS};
use crate::meta::command::MetaCommand;
use crate::meta::command::shards::ShardAction;
use crate::meta::context::Checked;
use crate::meta::model::office::{Form, Home, SiteName};
use crate::meta::model::placement::{Node, NodeState, ShardPlace};
use crate::meta::rows::audit::holds_row;
use crate::meta::rows::encoding::{CANCELLED_ORDINAL, FORMING_ORDINAL, encode_shard};
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::rows::Table;

pub(in crate::meta) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    action: &ShardAction,
) -> Checked {
    Ok(match action {
        _ if view.level() < ADDED_SHARDS => Err(Refusal::LevelTooLow),
        ShardAction::Add { count, office, confined } => add(stage, view, command, *count, *office, confined),
        ShardAction::SetWeight { shard, weight } => set_weight(stage, view, *shard, *weight),
        ShardAction::Cancel => cancel(stage, view),
        _ if command.actor != PersonId::SYSTEM => Err(Refusal::NotAllowed),
        ShardAction::Place { shard, voters } => place(stage, view, *shard, voters),
        ShardAction::GiveUp { shard, unconfined } => give_up(stage, view, *shard, *unconfined),
        ShardAction::Open { shard, ordinal, voters, holds_revision, policy_version } => {
            // Routers announce a new hold only to open shards, so a shard that missed one must not open.
            let has_holds = *holds_revision == holds_row(stage)?.0 || bug::is(Bug::ShardOpensBeforeHolds);
            match has_holds && *policy_version == view.policy_version {
                true => open(stage, view, *shard, *ordinal, voters),
                false => Err(Refusal::PolicyChanged),
            }
        }
    })
}

fn add(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    command: &MetaCommand,
    count: u16,
    office: Option<SiteName>,
    confined: &[SiteName],
) -> Result<(), Refusal> {
    let mut confined: Vec<String> = confined.iter().map(|site| site.as_str().to_owned()).collect();
    confined.sort_unstable();
    confined.dedup();
    let home = office.map(|site| home_at(view, site.as_str())).transpose()?;
    let template = ShardPlace { home, confined, ..ShardPlace::new(ShardId::META, &[]) };
    check_add(view, &template, count.into())?;
    for number in 0..count {
        let shard = ShardId::derive(command.actor, command.request, number);
        put_forming(stage, view, ShardPlace { shard, ..template.clone() });
    }
    Ok(())
}

/// Removes the forming shards. The id of each placed one is kept, so that its voters know to delete their replicas.
fn cancel(stage: &mut Stage<'_>, view: &mut MetaView) -> Result<(), Refusal> {
    if view.level() < REVERSIBLE_LAYOUT {
        return Err(Refusal::LevelTooLow);
    }
    let added: Vec<ShardPlace> = view.forming.values().cloned().collect();
    if added.is_empty() {
        return Err(Refusal::NothingToCancel);
    }
    if view.cancelled.len() >= MAX_SHARDS {
        // At worst, a node that has been down since then keeps a replica without rooms.
        std::mem::take(&mut view.cancelled).iter().for_each(|shard| stage.put(Table::Shard, shard.as_bytes(), None));
    }
    for place in added {
        let is_placed = !place.voters.is_empty();
        stage.put(Table::Shard, place.shard.as_bytes(), is_placed.then(|| encode_shard(CANCELLED_ORDINAL, &place)));
        view.cancelled.extend(is_placed.then_some(place.shard));
        view.forming.remove(&place.shard);
    }
    Ok(())
}

/// Returns the home of an office's new shards. They have the form of its existing shards.
pub(super) fn home_at(view: &MetaView, site: &str) -> Result<Home, Refusal> {
    if !view.offices.contains_key(site) {
        return Err(Refusal::OfficeUnknown);
    }
    let existing = view.shards_at(site).find_map(|place| place.home.clone());
    Ok(existing.unwrap_or_else(|| Home { site: site.to_owned(), form: Form::Near }))
}

/// Checks that the active nodes can host `count` more shards like `template`.
fn check_add(view: &MetaView, template: &ShardPlace, count: usize) -> Result<(), Refusal> {
    let (home, voters) = (template.home.as_ref(), REPLICAS.min(active(view).count()));
    let allowed = active(view).filter(|node| template.allows_site(&node.info.site)).count();
    let nodes_at = |site: &str| active(view).filter(|node| node.info.site == site).count();
    let all = || view.shards.iter().chain(view.forming.values());
    let alike = all().filter(|place| place.confined == template.confined).count();
    let fits = |shards: usize, nodes: usize| (shards + count) * voters <= nodes * MAX_SHARDS_PER_NODE;
    if count == 0
        || template.confined.len() > MAX_CONFINED_SITES
        || home.is_some_and(|home| !template.allows_site(&home.site))
    {
        Err(Refusal::InvalidContent)
    } else if allowed < voters || template.confined.iter().any(|site| nodes_at(site) == 0) {
        Err(Refusal::TooFewNodesAtSites)
    } else if home.is_some_and(|home| !(home.form.voters()..allowed).contains(&nodes_at(&home.site))) {
        Err(Refusal::TooFewNodes)
    } else if all().count() + count > MAX_SHARDS || !fits(all().count(), active(view).count()) || !fits(alike, allowed)
    {
        Err(Refusal::TooManyShards)
    } else {
        Ok(())
    }
}

/// The new id ensures that no Raft group is bootstrapped twice, whatever became of the earlier voters.
fn place(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, voters: &[NodeId]) -> Result<(), Refusal> {
    let before = view.forming.get(&shard).ok_or(Refusal::StaleEpoch)?;
    check_voters(view, before, voters)?;
    let keeps_id = bug::is(Bug::ShardBootstrappedTwice) && !before.voters.is_empty();
    let id = if keeps_id { shard } else { shard.placed_again() };
    let placed = ShardPlace { shard: id, voters: voters.to_vec(), ..before.clone() };
    stage.put(Table::Shard, shard.as_bytes(), None);
    view.forming.remove(&shard);
    put_forming(stage, view, placed);
    Ok(())
}

fn open(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    shard: ShardId,
    ordinal: u16,
    voters: &[NodeId],
) -> Result<(), Refusal> {
    let is_current = |place: &&ShardPlace| place.voters == voters && usize::from(ordinal) == view.shards.len();
    let formed = view.forming.get(&shard).filter(is_current).ok_or(Refusal::StaleEpoch)?;
    check_voters(view, formed, voters)?;
    // No node bootstraps a group after its first epoch.
    let opened = ShardPlace { epoch: formed.epoch + 1, ..formed.clone() };
    view.forming.remove(&shard);
    placement::put(stage, view, ordinal, opened);
    view.slots.push(ordinal);
    Ok(())
}

/// Checks that a forming shard has as many voters as the cluster allows, all on active nodes within its sites.
fn check_voters(view: &MetaView, place: &ShardPlace, voters: &[NodeId]) -> Result<(), Refusal> {
    placement::check_voters(voters, |id| active(view).any(|node| node.info.id == id))?;
    placement::check_confinement(view, place, voters)?;
    if voters.len() < REPLICAS.min(active(view).count()) { Err(Refusal::InvalidContent) } else { Ok(()) }
}

fn set_weight(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, weight: u32) -> Result<(), Refusal> {
    let place = view.shards.iter().find(|place| place.shard == shard).ok_or(Refusal::ShardUnknown)?;
    if weight > MAX_WEIGHT {
        return Err(Refusal::InvalidContent);
    }
    // Without a confined shard to go to, a site's new rooms would silently be stored elsewhere.
    let others = || view.shards.iter().filter(|other| other.shard != shard && other.weight > 0);
    let has_substitute = match place.is_confined() {
        true => place.confined.iter().all(|site| others().any(|other| other.is_confined() && other.allows_site(site))),
        false => others().any(|other| !other.is_confined()),
    };
    if weight == 0 && !has_substitute {
        return Err(Refusal::LastOpenShard);
    }
    let place = ShardPlace { weight, ..place.clone() };
    placement::replace(stage, view, place);
    Ok(())
}

/// Takes the home from the forming shards of an office that is failed over or removed, as its open shards lose theirs.
pub(super) fn clear_forming_homes(stage: &mut Stage<'_>, view: &mut MetaView, site: &str) {
    for place in view.forming.values().filter(|place| place.is_home(site)).cloned().collect::<Vec<_>>() {
        put_forming(stage, view, ShardPlace { home: None, ..place });
    }
}

/// Removes the forming shards on a restore. They have no rooms, and are in no backup.
pub(super) fn remove_forming(stage: &mut Stage<'_>, view: &mut MetaView) {
    for shard in std::mem::take(&mut view.forming).into_keys() {
        stage.put(Table::Shard, shard.as_bytes(), None);
    }
}

/// Records that a restore or a recovery has replaced a shard with an empty one.
fn give_up(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, unconfined: bool) -> Result<(), Refusal> {
    if view.level() < crate::level::LOST_SHARDS {
        return Err(Refusal::LevelTooLow);
    }
    let place = view.shards.iter().find(|place| place.shard == shard).cloned().ok_or(Refusal::ShardUnknown)?;
    if unconfined {
        end_confinement(stage, view, place);
    }
    Ok(())
}

pub(super) fn end_confinement(stage: &mut Stage<'_>, view: &mut MetaView, place: ShardPlace) {
    placement::replace(stage, view, ShardPlace { confined: Vec::new(), home: None, ..place });
}

fn put_forming(stage: &mut Stage<'_>, view: &mut MetaView, place: ShardPlace) {
    stage.put(Table::Shard, place.shard.as_bytes(), Some(encode_shard(FORMING_ORDINAL, &place)));
    view.forming.insert(place.shard, place);
}

pub(super) fn active(view: &MetaView) -> impl Iterator<Item = &Node> {
    view.nodes.values().filter(|node| node.state == NodeState::Active)
}
