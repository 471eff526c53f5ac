//! Runs all checks on the histories of a run.

use std::path::PathBuf;

use anyhow::{Result, ensure};

use crate::files::{History, of_kind, open};
use crate::format::Kind;
use crate::placement::Placement;
use crate::report::Report;
use crate::rooms::Rooms;
use crate::{clients, followers, nodes, order};

/// The totals of a check, and the violations that it found.
#[derive(Debug, Default, Clone)]
pub struct Summary {
    pub acked: u64,
    /// Sends whose outcome their sender never learned.
    pub unknown: u64,
    pub refused: u64,
    /// Acked sends whose first ack was provisional.
    pub provisional: u64,
    /// Resends of provisional messages after a failover.
    pub resent: u64,
    /// Entries in rooms.
    pub entries: u64,
    /// Events that subscribers received.
    pub events: u64,
    /// Replicas of shards.
    pub replicas: u64,
    pub report: Report,
}

impl Summary {
    /// One line with the counts of final acks, provisional acks and resends.
    pub fn describe_acks(&self) -> String {
        let Self { acked, provisional, resent, .. } = self;
        format!("acks: {} final, {provisional} provisional; {resent} resent after a failover", acked - provisional)
    }
}

/// Checks the histories in `paths`, which are files or directories of `.history` files, in `parts` passes.
///
/// # Errors
/// Fails if a history cannot be read, or if there is no client history or no node history.
pub fn check_files(paths: &[PathBuf], parts: u32) -> Result<Summary> {
    ensure!(parts > 0, "there must be at least one part");
    let histories = open(paths)?;
    for kind in [Kind::Client, Kind::Node] {
        ensure!(
            of_kind(&histories, kind).next().is_some(),
            "there is no history of a {kind:?}: nothing can be checked"
        );
    }
    check_all(&histories, parts)
}

fn check_all(histories: &[History], parts: u32) -> Result<Summary> {
    let placement = Placement::read(histories)?;
    let mut summary = Summary::default();
    for part in 0..parts {
        let mut rooms = Rooms::new(placement.clock, part, parts);
        let mut report = Report::default();
        let known = nodes::read(histories, &placement, &mut rooms, &mut report)?;
        if part == 0 {
            placement.report_missing_replicas(&known.seen, &mut report);
            summary.replicas = known.seen.len() as u64;
        }
        let outcomes = clients::read(histories, &placement.offices, &mut rooms, &mut report)?;
        order::check(&rooms, &mut report);
        placement.offices.check(&rooms, &mut report);
        summary.events += followers::read(histories, &mut rooms, &mut report)?;
        summary.acked += outcomes.acked;
        summary.unknown += outcomes.unknown;
        summary.refused += outcomes.refused;
        summary.provisional += outcomes.provisional;
        summary.resent += outcomes.resent;
        summary.entries += rooms.rooms.values().map(|room| room.entries.len() as u64).sum::<u64>();
        summary.report.merge(report);
    }
    Ok(summary)
}
