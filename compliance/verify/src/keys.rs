//! Reads the public keys with which the nodes sign checkpoints.

use anyhow::Result;
use hansard_domain::read::OpaqueEntry;
use hansard_domain::{Selector, ShardId};
use hansard_evidence::Ledger;
use hansard_record::Record;

/// Reads the signing keys and voters from the audit log of `meta`.
pub async fn read_ledger(record: &Record) -> Result<Ledger> {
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
