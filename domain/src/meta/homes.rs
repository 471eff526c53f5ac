//! Sets an office, and chooses the shards that are at home there. The controller then moves their replicas.

use super::office::{FormerLease, Home, Office, OfficePlan};
use super::orders::Orders;
use super::places;
use super::view::{MetaView, NodeState, ShardPlace};
use crate::base::refusal::Refusal;
use crate::level::OFFICES;
use crate::limits::MAX_OFFICES;
use crate::stage::Stage;
use crate::store::rows::Table;

/// By so much the clocks may leap and still be believed, microseconds: a former lease is remembered that much longer.
const LEAP_US: i64 = 86_400 * 1_000_000;

/// Whether the cluster, as it is, can do what is planned.
pub(super) fn check(view: &MetaView, plan: &OfficePlan) -> Result<(), Refusal> {
    let (site, wanted) = (plan.site.as_str(), usize::from(plan.shards));
    let is_new = !view.offices.contains_key(site);
    let active = view.nodes.values().filter(|node| node.state == NodeState::Active);
    let (there, outside): (Vec<_>, Vec<_>) = active.partition(|node| node.info.site == site);
    // An office that has lost nodes can still get another lease, or fewer shards.
    let kept = view.shards_at(site).filter(|place| place.home.as_ref().is_some_and(|home| home.form == plan.form));
    let asks_for_more = wanted > kept.count();
    let available = view.shards.iter().filter(|place| place.home.is_none() || place.is_home(site)).count();
    if view.level() < OFFICES {
        Err(Refusal::LevelTooLow)
    } else if !plan.is_bounded() {
        Err(Refusal::InvalidContent)
    } else if is_new && view.offices.len() >= MAX_OFFICES {
        Err(Refusal::TooMany)
    } else if (is_new && there.is_empty())
        || (asks_for_more && (there.len() < plan.form.voters() || outside.is_empty()))
    {
        Err(Refusal::TooFewNodes)
    } else if wanted >= available {
        Err(Refusal::TooFewShards)
    } else {
        Ok(())
    }
}

/// Two people have said yes to the plan. `time_us`: no earlier than the time that the cluster believes.
pub(super) fn set(stage: &mut Stage<'_>, view: &mut MetaView, plan: &OfficePlan, time_us: i64) -> Result<(), Refusal> {
    check(view, plan)?;
    let site = plan.site.as_str();
    let OfficePlan { alone_s, sign_in_s, beyond, copies, .. } = *plan;
    let longer = view.offices.get(site).and_then(|before| former_lease(before, alone_s, time_us));
    let strict = beyond && plan.strict.unwrap_or(view.offices.get(site).is_some_and(|before| before.strict));
    let office = Office { alone_s, sign_in_s, beyond, strict, copies, longer };
    stage.put(Table::Office, site.as_bytes(), Some(office.encode()));
    view.offices.insert(site.to_owned(), office);
    let chosen = choose(view, site, plan.shards.into());
    for ordinal in 0..view.shards.len() {
        let place = &view.shards[ordinal];
        let home = chosen.contains(&ordinal).then(|| Home { site: site.to_owned(), form: plan.form });
        if (home.is_some() || place.is_home(site)) && home != place.home {
            // Operators' orders were for the shard as it was, and would keep it from its home.
            let place = ShardPlace { home, orders: Orders::default(), ..place.clone() };
            places::replace(stage, view, place);
        }
    }
    Ok(())
}

/// Forgets all offices: their nodes are gone.
pub(super) fn forget(stage: &mut Stage<'_>, view: &mut MetaView) {
    for site in std::mem::take(&mut view.offices).into_keys() {
        stage.put(Table::Office, site.as_bytes(), None);
    }
}

/// The longer lease that an office may go by which does not hear of this one. It last heard of `meta` before now, so
/// twice that lease from now it has stopped, however its clock drifts.
fn former_lease(before: &Office, alone_s: u64, time_us: i64) -> Option<FormerLease> {
    let ends_us = time_us.saturating_add_unsigned(before.alone_s * 2_000_000).saturating_add(LEAP_US);
    let last = FormerLease { alone_s: before.alone_s, over_us: ends_us };
    let earlier = before.longer.filter(|longer| time_us < longer.over_us);
    let longer = [Some(last), earlier].into_iter().flatten().filter(|lease| lease.alone_s > alone_s);
    longer.reduce(|a, b| FormerLease { alone_s: a.alone_s.max(b.alone_s), over_us: a.over_us.max(b.over_us) })
}

/// The ordinals of an office's shards: those that it has, then spread ones. Those after its first come before those in
/// front of it, as the first one speaks for the office and should stay the same.
fn choose(view: &MetaView, site: &str, wanted: usize) -> Vec<usize> {
    let ordinals = || 0..view.shards.len();
    let own = ordinals().filter(|at| view.shards[*at].is_home(site));
    let first = own.clone().next().unwrap_or(0);
    let spread = ordinals().cycle().skip(first).take(view.shards.len()).filter(|at| view.shards[*at].home.is_none());
    own.chain(spread).take(wanted).collect()
}
