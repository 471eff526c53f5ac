//! Webhooks, which run beside the users of the main, office or growth simulation. Owners manage webhooks and write
//! messages, senders post to the incoming webhooks, and real workers deliver the outgoing ones to a receiver.

mod departures;
mod invariants;
mod notes;
mod owners;
mod receiver;
mod senders;
mod workers;

use std::time::Duration;

use futures_util::future::try_join_all;
use hansard_domain::limits::{HOOK_LEASE_S, MAX_HOOK_BACKOFF_S};
use turmoil::Sim;

pub(crate) use self::{invariants::check, notes::Notes, workers::Workers};
use crate::{content, history::History, offices, seed::Plan};

/// The first seed with webhooks.
const FIRST_SEED: u64 = 4_000_000_000;
/// The number of simulations that take turns in these seeds.
const SIMULATIONS: u64 = 3;
/// The number of rooms with webhooks. Each has its own owner and sender.
const ROOMS: usize = 2;
/// The host of the owners and senders. Like the workers, it reaches all sites at all times.
const HOST: &str = "hooks";
/// The time allowed for the remaining deliveries after the faults: a crashed worker's lease, the longest backoff, and
/// the cluster's recovery.
pub(crate) const DELIVERY: Duration = Duration::from_secs((HOOK_LEASE_S + MAX_HOOK_BACKOFF_S) as u64 + 30);

pub(crate) fn is_enabled(seed: u64) -> bool {
    (FIRST_SEED..crate::world::FIRST_SEED).contains(&seed) || crate::world::has_features(seed)
}

/// Returns the seed whose simulation and scenario a seed runs. For a seed without webhooks, that is the seed itself.
pub(crate) fn scenario_seed(seed: u64) -> u64 {
    let Some(number) = seed.checked_sub(FIRST_SEED) else { return seed };
    let range = offices::FIRST_SEED;
    number % SIMULATIONS * range + number / SIMULATIONS % range
}

/// Adds the hosts, with the users of [`content`] if the seed has them. All users wait for [`Notes::may_start`].
pub(crate) fn add_hosts(sim: &mut Sim<'_>, plan: &Plan, history: &History) -> Workers {
    let (shared, routers, mut rng) = (history.clone(), plan.size.routers, plan.rng("hook policy", 0));
    let rooms: Vec<_> = (0..ROOMS)
        .map(|number| {
            let owner = owners::run(number, routers, history.clone(), plan.rng("hook owner", number));
            let sender = senders::run(number, routers, history.clone(), plan.rng("hook sender", number));
            async { tokio::try_join!(Box::pin(owner), Box::pin(sender)) }
        })
        .collect();
    let departing_rng = plan.rng("departing", 0);
    let content_rng = content::is_enabled(plan.seed).then(|| plan.rng("content", 0));
    sim.client(HOST, async move {
        notes::until(&shared, |notes| notes.may_start).await;
        Box::pin(owners::allow_receiver(content_rng.is_some(), &mut rng)).await?;
        let departing = Box::pin(departures::Departures::enter(routers)).await?;
        let hooks = async { tokio::try_join!(try_join_all(rooms), Box::pin(departing.run(&shared, departing_rng))) };
        match content_rng {
            Some(rng) => tokio::try_join!(hooks, content::run(routers, shared.clone(), rng)).map(drop)?,
            None => hooks.await.map(drop)?,
        }
        shared.with(|inner| inner.hooks.has_stopped = true);
        Ok(())
    });
    Workers::new(sim, plan, history)
}

/// Whether the faults have ended, so that owners and senders finish, and the workers and the receiver stay up.
fn must_stop(history: &History) -> bool {
    history.with(|inner| inner.features.must_stop)
}
