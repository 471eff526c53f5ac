//! Changes the home office or the sites of an open shard. The controller then moves its replicas.

use super::{offices, pending_homes, placement, shards};
use crate::base::ids::NodeId;
use crate::base::refusal::Refusal;
use crate::level::REVERSIBLE_LAYOUT;
use crate::limits::MAX_CONFINED_SITES;
use crate::meta::model::office::Home;
use crate::meta::model::orders::Orders;
use crate::meta::model::placement::ShardPlace;
use crate::meta::model::shard_change::ShardChange;
use crate::meta::view::MetaView;
use crate::stage::Stage;

/// Applies an approved change.
pub(in crate::meta) fn set(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    ordinal: u16,
    change: ShardChange,
) -> Result<(), Refusal> {
    let place = changed(view, ordinal, change)?;
    if change == ShardChange::Spread {
        pending_homes::forget(stage, view, place.shard);
    }
    placement::replace(stage, view, place);
    Ok(())
}

/// Checks a change, and returns the placement that results from it.
pub(in crate::meta) fn changed(view: &MetaView, ordinal: u16, change: ShardChange) -> Result<ShardPlace, Refusal> {
    if view.level() < REVERSIBLE_LAYOUT {
        return Err(Refusal::LevelTooLow);
    }
    let before = view.shards.get(usize::from(ordinal)).ok_or(Refusal::ShardUnknown)?;
    let mut place = before.clone();
    match change {
        // The operators' placement orders could keep the voters from moving.
        ShardChange::Home(site) => {
            (place.home, place.orders) =
                (Some(home(&pending_homes::as_if_settled(view), before, site.as_str())?), Orders::default())
        }
        ShardChange::Spread => (place.home, place.orders) = (None, Orders::default()),
        _ if !before.is_confined() => return Err(Refusal::NotConfined),
        ShardChange::AddSite(site) => add_site(view, &mut place, site.as_str())?,
        ShardChange::RemoveSite(site) => remove_site(view, &mut place, site.as_str())?,
        ShardChange::Unconfine => place.confined.clear(),
    }
    let takes_rooms = |site: &String| {
        let all = view.shards.iter().map(|other| if other.shard == place.shard { &place } else { other });
        let weights = all.filter(|other| other.is_confined() && other.allows_site(site)).map(|other| other.weight);
        weights.max() != Some(0)
    };
    // A site with confined shards creates its rooms only in those.
    if before.confined.iter().chain(&place.confined).all(takes_rooms) { Ok(place) } else { Err(Refusal::LastOpenShard) }
}

fn home(view: &MetaView, place: &ShardPlace, site: &str) -> Result<Home, Refusal> {
    let home = shards::home_at(view, site)?;
    let allowed = || shards::active(view).filter(|node| place.allows_site(&node.info.site));
    let on_site = allowed().filter(|node| node.info.site == site).count();
    if !place.allows_site(site) {
        Err(Refusal::OutsideConfinement)
    } else if !(home.form.voters()..allowed().count()).contains(&on_site) {
        Err(Refusal::TooFewNodes)
    } else if !view.shards.iter().any(|other| other.shard != place.shard && offices::is_company_wide(other)) {
        Err(Refusal::TooFewShards)
    } else {
        Ok(home)
    }
}

/// The site goes last, because the first site determines the file store.
fn add_site(view: &MetaView, place: &mut ShardPlace, site: &str) -> Result<(), Refusal> {
    if !shards::active(view).any(|node| node.info.site == site) {
        return Err(Refusal::TooFewNodesAtSites);
    }
    if !place.allows_site(site) {
        place.confined.push(site.to_owned());
    }
    if place.confined.len() > MAX_CONFINED_SITES { Err(Refusal::TooMany) } else { Ok(()) }
}

/// A leader sends nothing to a forbidden site, so the voters must have left it. Its observers are dropped, unless a
/// failover may need them.
fn remove_site(view: &MetaView, place: &mut ShardPlace, site: &str) -> Result<(), Refusal> {
    let is_there = |id: &NodeId| view.site_of(*id).is_some_and(|other| other.eq_ignore_ascii_case(site));
    if !place.allows_site(site) {
        return Err(Refusal::NotConfined);
    }
    place.confined.retain(|other| !other.eq_ignore_ascii_case(site));
    let loses_home = place.home.as_ref().is_some_and(|home| !place.allows_site(&home.site));
    if !place.is_confined() || loses_home || place.voters.iter().any(is_there) || view.awaits_failover(place.shard) {
        return Err(Refusal::SiteInUse);
    }
    if place.confined.len() == 1 {
        // A home office needs an off-site replica.
        place.home = None;
    }
    place.observers.retain(|id| !is_there(id));
    // The new epoch ends a move to that site that is in progress.
    place.epoch += 1;
    Ok(())
}
