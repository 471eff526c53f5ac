//! Runs one or two real archive workers. They crash, and sometimes restart with archiving turned off.

use std::{cell::Cell, rc::Rc, sync::Arc, time::Duration};

use hansard_backup::archive::{Archiver, Mode};
use hansard_domain::part::Part;
use hansard_record::{Record, RecordConfig};
use rand::{RngExt, rngs::StdRng};
use turmoil::Sim;

use super::{backups::Backups, stores::Stores};
use crate::{
    layout::{SITES, node_address},
    net::TurmoilTransport,
    seed::Plan,
    trace::note,
};

const RETRY_TIMEOUT: Duration = Duration::from_secs(4);

pub(super) struct Workers {
    count: usize,
    age: Duration,
    /// The mode of the workers that start from now on.
    mode: Rc<Cell<Mode>>,
    /// The first node's address at the time that the workers were last configured.
    address: String,
}

fn worker_name(index: usize) -> String {
    format!("archiver{index}")
}

impl Workers {
    pub(super) fn new(
        sim: &mut Sim<'_>,
        plan: &Plan,
        stores: &'static Stores,
        backups: &Backups,
        rng: &mut StdRng,
    ) -> Self {
        let (count, age) = (rng.random_range(1..=2), Duration::from_secs(rng.random_range(0..4)));
        let mode = Rc::new(Cell::new(Mode::After(age)));
        for index in 0..count {
            let (nodes, mode, backups) = (plan.size.initial_nodes, Rc::clone(&mode), backups.clone());
            sim.host(worker_name(index), move || run(nodes, mode.get(), stores, backups.clone()));
        }
        Self { count, age, mode, address: node_address(0) }
    }

    /// Like the routers, the workers restart when the nodes have moved.
    pub(super) fn follow_nodes(&mut self, sim: &mut Sim<'_>) {
        if std::mem::replace(&mut self.address, node_address(0)) != self.address {
            self.restart_all(sim, self.mode.get() != Mode::Off);
        }
    }

    /// Restarts one worker. The other one keeps its mode, so the two may work against each other.
    pub(super) fn restart_one(&self, sim: &mut Sim<'_>, rng: &mut StdRng) {
        self.restart(sim, rng.random_range(0..self.count), rng.random_ratio(4, 5));
    }

    pub(super) fn restart_all(&self, sim: &mut Sim<'_>, is_on: bool) {
        (0..self.count).for_each(|index| self.restart(sim, index, is_on));
    }

    fn restart(&self, sim: &mut Sim<'_>, index: usize, is_on: bool) {
        self.mode.set(if is_on { Mode::After(self.age) } else { Mode::Off });
        note(&format!("FAULT {} restarts with {:?}", worker_name(index), self.mode.get()));
        sim.crash(worker_name(index));
        sim.bounce(worker_name(index));
    }

    pub(super) fn stop(&self, sim: &mut Sim<'_>) {
        (0..self.count).for_each(|index| sim.crash(worker_name(index)));
    }
}

/// Runs a worker's process.
async fn run(initial_nodes: usize, mode: Mode, stores: &'static Stores, backups: Backups) -> turmoil::Result {
    let nodes = (0..initial_nodes).map(node_address).collect();
    let config = RecordConfig { nodes, site: SITES[1].to_owned(), tls: None, retry_timeout: RETRY_TIMEOUT };
    let record = Record::new(config, Arc::new(TurmoilTransport))?;
    let archiver = match mode {
        Mode::After(age) => Archiver::with_stores(age, stores.open(), Part::ONLY).collecting(backups, String::new()),
        Mode::Off => Archiver::new(mode, &[], false, Part::ONLY)?,
    };
    match Box::pin(archiver.run(record)).await {}
}
