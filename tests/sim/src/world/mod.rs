//! The world simulation. Each seed draws its sites and nodes, a sequence of operator commands, and faults. Then it
//! destroys any node or site, and checks that the cluster survives what it claimed to survive and can be repaired.

mod commands;
pub(crate) mod coverage;
mod faults;
mod hosts;
mod invariants;
mod play;
mod repairs;

use std::time::Duration;

use anyhow::Result;
use rand::{RngExt, seq::IndexedRandom};

use self::{hosts::Shared, play::Play};
use crate::{
    layout::{DRAWN_SITES, OPERATOR, Size, client_name},
    run::{Report, Run},
    seed::Plan,
    trace::note,
};

/// The first seed of the world simulation.
pub(crate) const FIRST_SEED: u64 = 6_000_000_000;
const SITES: [&str; 4] = ["boston", "denver", "bangalore", "paris"];
/// The time step. It is coarse, because a run lasts for minutes.
const TICK: Duration = Duration::from_millis(10);

/// Whether the seed is a world with webhooks, drafts, link previews, statuses, imports and offboarding.
pub(crate) fn has_features(seed: u64) -> bool {
    (FIRST_SEED..crate::seed::FIRST_REPLACING_SEED).contains(&seed) && seed % 4 == 3
}

/// Whether the world's losses happen while the layout is changing.
fn loses_during_changes(seed: u64) -> bool {
    seed % 4 == 1
}

/// Runs a seed on the current thread, which must be new.
pub(crate) fn run(seed: u64) -> Result<Report> {
    let (plan, shared) = (draw(seed), Shared::default());
    let mut run = Run::new(&plan, TICK)?;
    for site in 0..plan.size.routers {
        run.sim.client(client_name(site), hosts::write(site, shared.clone()));
    }
    run.sim.client(OPERATOR, hosts::operate(shared.clone()));
    let mut play = Play::new(run, &plan, shared.clone());
    let played = play.play();
    let judged = invariants::final_acks_kept(&play);
    play.pairs.iter().for_each(|pair| println!("{}{pair}", coverage::PREFIX));
    let acked = (shared.borrow().final_acks.len(), shared.borrow().sent);
    Ok(Report { acked, ..play.run.report(played, judged, play.faults) })
}

/// Draws the sites and machines. Node, router and writer `n` are at site `n`, and further nodes at any site.
fn draw(seed: u64) -> Plan {
    let usual = Plan::new(seed);
    let mut rng = usual.rng("world", 0);
    let routers = *[1, 2, 2, 3, 3, 3, 3, 3, 4, 4].choose(&mut rng).expect("there are choices");
    let nodes = rng.random_range(routers + 2..=routers + 5);
    let site = |node| SITES[if node < routers { node } else { rng.random_range(0..routers) }];
    let sites = DRAWN_SITES.get_or_init(|| (0..nodes).map(site).collect());
    let initial_nodes = if rng.random_ratio(1, 4) { rng.random_range(3..=nodes) } else { nodes };
    let size = Size { nodes, initial_nodes, routers, shards: rng.random_range(2..=3) };
    note(&format!("WORLD {sites:?} {size:?}"));
    let clock = |_| (rng.random_range(-100_000..100_000), rng.random_range(-1_000..1_000));
    Plan { size, clocks: (0..nodes + routers).map(clock).collect(), upgraded: false, leap: None, ..usual }
}
