//! Extends trust from the voters of `meta` to the other nodes.
//!
//! When a cluster grows, shards move to nodes whose keys a verifier has never seen. Those keys are in the audit log of
//! `meta`, whose voters stay where they are. A trusted checkpoint of `meta` therefore vouches for them.

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_domain::read::OpaqueEntry;
use hansard_domain::tree::Frontier;
use hansard_evidence::{Checkpoint, Ledger, Verifier};
use hansard_record::Record;

use super::keys::update_ledger;

/// Returns the nodes' keys according to the entries that a trusted checkpoint of `meta` covers.
///
/// # Errors
/// Fails if the entries that the nodes return do not match the checkpoint.
pub async fn vouched_keys(record: &Record, meta: &Checkpoint) -> Result<Vec<Verifier>> {
    let (mut follow, mut tree, mut ledger) = (record.follow(ShardId::META, 0), Frontier::default(), Ledger::default());
    while tree.size() < meta.size {
        let mut entries = follow.next_opaque().await?;
        entries.truncate(usize::try_from(meta.size - tree.size()).unwrap_or(usize::MAX));
        tree.extend(&mut entries.iter().map(OpaqueEntry::leaf_hash).collect::<Vec<_>>());
        update_ledger(&mut ledger, entries)?;
    }
    if tree.root() != meta.root {
        let what = "the entries of `meta` that the nodes returned do not match its checkpoint. Keep your saved \
                    checkpoints, and ask the cluster's operators to explain";
        return Err(Failure::refused(what).into());
    }
    Ok(ledger.keys())
}
