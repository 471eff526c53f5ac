//! Configures an office, and chooses its home shards. The controller then moves their replicas.

use super::{pending_homes, placement, shards};
use crate::base::refusal::Refusal;
use crate::level::{OFFICES, REVERSIBLE_LAYOUT};
use crate::limits::MAX_OFFICES;
use crate::meta::model::office::{FormerLease, Home, Office, OfficePlan};
use crate::meta::model::orders::Orders;
use crate::meta::model::placement::{NodeState, ShardPlace};
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::rows::Table;

/// The largest clock jump that is trusted immediately. A former lease is remembered for this much longer.
const MAX_CLOCK_JUMP_US: i64 = 86_400 * 1_000_000;

/// Checks that the plan is feasible with the cluster's current nodes and shards.
pub(in crate::meta) fn check(view: &MetaView, plan: &OfficePlan) -> Result<(), Refusal> {
    let view = &pending_homes::as_if_settled(view);
    let (site, wanted) = (plan.site.as_str(), usize::from(plan.shards));
    let is_new = !view.offices.contains_key(site);
    let active = view.nodes.values().filter(|node| node.state == NodeState::Active);
    let (on_site, offsite): (Vec<_>, Vec<_>) = active.partition(|node| node.info.site == site);
    // Only adding shards needs enough nodes, so an office that has lost nodes can still change its lease or give up
    // shards.
    let kept = view.shards_at(site).filter(|place| place.home.as_ref().is_some_and(|home| home.form == plan.form));
    let adds_shards = wanted > kept.count();
    let available = view.shards.iter().filter(|place| is_company_wide(place) || place.is_home(site)).count();
    if view.level() < OFFICES {
        Err(Refusal::LevelTooLow)
    } else if !plan.is_within_limits() {
        Err(Refusal::InvalidContent)
    } else if is_new && view.offices.len() >= MAX_OFFICES {
        Err(Refusal::TooMany)
    } else if (is_new && on_site.is_empty())
        || (adds_shards && (on_site.len() < plan.form.voters() || offsite.is_empty()))
    {
        Err(Refusal::TooFewNodes)
    } else if wanted >= available {
        Err(Refusal::TooFewShards)
    } else {
        Ok(())
    }
}

/// Applies an approved plan. `time_us` must not be earlier than the trusted cluster time.
pub(in crate::meta) fn set(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    plan: &OfficePlan,
    time_us: i64,
) -> Result<(), Refusal> {
    check(view, plan)?;
    let site = plan.site.as_str();
    let OfficePlan { lease_s, sign_in_s, offsite_ack, copies, .. } = *plan;
    let longer = view.offices.get(site).and_then(|before| former_lease(before, lease_s, time_us));
    let strict = offsite_ack && plan.strict.unwrap_or(view.offices.get(site).is_some_and(|before| before.strict));
    let office = Office { lease_s, sign_in_s, offsite_ack, strict, copies, former_lease: longer };
    stage.put(Table::Office, site.as_bytes(), Some(office.encode()));
    view.offices.insert(site.to_owned(), office);
    let chosen = choose(&pending_homes::as_if_settled(view), site, plan.shards.into());
    for ordinal in 0..view.shards.len() {
        if pending_homes::revise(stage, view, ordinal, plan, chosen.contains(&ordinal)) {
            continue;
        }
        let place = &view.shards[ordinal];
        // A confined shard keeps its home, because a number of shards could not give it back.
        let is_at_home = chosen.contains(&ordinal) || (place.is_confined() && place.is_home(site));
        let home = is_at_home.then(|| Home { site: site.to_owned(), form: plan.form });
        if (home.is_some() || place.is_home(site)) && home != place.home {
            // Clear the operators' placement orders, which could keep the shard out of its new home.
            let place = ShardPlace { home, orders: Orders::default(), ..place.clone() };
            placement::replace(stage, view, place);
        }
    }
    Ok(())
}

/// Removes all offices on a restore below feature level 5.
pub(super) fn remove_all(stage: &mut Stage<'_>, view: &mut MetaView) {
    for site in std::mem::take(&mut view.offices).into_keys() {
        stage.put(Table::Office, site.as_bytes(), None);
    }
}

/// Checks that an office can be removed. It must have no nodes, because those could still be using its lease.
pub(in crate::meta) fn check_removal(view: &MetaView, site: &str) -> Result<(), Refusal> {
    if view.level() < REVERSIBLE_LAYOUT {
        Err(Refusal::LevelTooLow)
    } else if !view.offices.contains_key(site) {
        Err(Refusal::OfficeUnknown)
    } else if view.live_nodes().any(|node| node.info.site == site) {
        Err(Refusal::OfficeInUse)
    } else {
        Ok(())
    }
}

/// Applies an approved removal. The office's remaining shards lose their home.
pub(in crate::meta) fn remove(stage: &mut Stage<'_>, view: &mut MetaView, site: &str) -> Result<(), Refusal> {
    check_removal(view, site)?;
    for place in view.shards_at(site).cloned().collect::<Vec<_>>() {
        placement::replace(stage, view, ShardPlace { home: None, ..place });
    }
    shards::clear_forming_homes(stage, view, site);
    stage.put(Table::Office, site.as_bytes(), None);
    view.offices.remove(site);
    Ok(())
}

/// Returns the longer, previous lease that an office may still use if it does not learn of the new one. The office last
/// reached `meta` before now, so it will have stopped after twice that lease, however its clock drifts.
fn former_lease(before: &Office, lease_s: u64, time_us: i64) -> Option<FormerLease> {
    let ends_us = time_us.saturating_add_unsigned(before.lease_s * 2_000_000).saturating_add(MAX_CLOCK_JUMP_US);
    let last = FormerLease { lease_s: before.lease_s, expires_us: ends_us };
    let earlier = before.former_lease.filter(|longer| time_us < longer.expires_us);
    let longer = [Some(last), earlier].into_iter().flatten().filter(|lease| lease.lease_s > lease_s);
    longer.reduce(|a, b| FormerLease { lease_s: a.lease_s.max(b.lease_s), expires_us: a.expires_us.max(b.expires_us) })
}

/// Whether an office may take this shard. A confined shard gets a home only if operators name it.
pub(super) fn is_company_wide(place: &ShardPlace) -> bool {
    place.home.is_none() && !place.is_confined()
}

/// Chooses the ordinals of an office's shards: first its current shards, then spread shards. It prefers ordinals after
/// the office's first shard, because that shard represents the office and should not change.
fn choose(view: &MetaView, site: &str, wanted: usize) -> Vec<usize> {
    let ordinals = || 0..view.shards.len();
    let own = ordinals().filter(|at| view.shards[*at].is_home(site));
    let first = own.clone().next().unwrap_or(0);
    let spread = ordinals().cycle().skip(first).take(view.shards.len()).filter(|at| is_company_wide(&view.shards[*at]));
    own.chain(spread).take(wanted).collect()
}
