//! `hansard audit keys`: prints the public keys with which the nodes sign checkpoints.

use anyhow::Result;
use hansard_domain::read::OpaqueEntry;
use hansard_domain::{Selector, ShardId};
use hansard_evidence::Ledger;
use hansard_record::Record;

use crate::exit::{Exit, Failure};
use crate::output::print;
use crate::settings::worker::WorkerArgs;

pub(crate) async fn run(common: &WorkerArgs) -> Result<Exit> {
    let (record, _) = common.connect()?;
    let keys = read_ledger(&record).await?.keys();
    if keys.is_empty() {
        let what = "no node has published a signing key yet; this requires feature level 2 (`hansard cluster upgrade`)";
        return Err(Failure::refused(what).into());
    }
    keys.iter().try_for_each(|key| print::line(&key.to_string()))?;
    Ok(Exit::Ok)
}

/// Reads the signing keys and voters from the audit log of `meta`.
pub(crate) async fn read_ledger(record: &Record) -> Result<Ledger> {
    let (size, mut ledger) = (record.size(ShardId::META).await?, Ledger::default());
    let mut entries = record.entries(ShardId::META, 0..size).select(Selector::kinds(Ledger::is_affected_by));
    while let Some(entry) = entries.next_opaque().await? {
        update_ledger(&mut ledger, vec![entry])?;
    }
    Ok(ledger)
}

/// Applies those entries of `meta` that change signing keys or voters.
pub(super) fn update_ledger(ledger: &mut Ledger, entries: Vec<OpaqueEntry>) -> Result<()> {
    for entry in entries {
        if let Some(entry) = entry.interpret_known()?.filter(|entry| Ledger::is_affected_by(entry.header.kind)) {
            ledger.take(entry.header.kind, &entry.content().unwrap_or_default())?;
        }
    }
    Ok(())
}
