//! Deletes the request ids of archived entries.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::base::ids::RequestId;
use crate::dedup::request_block::{RequestBlock, items};
use crate::dedup::requests::{self, Owner};
use crate::dedup::{DedupRow, Fingerprint};
use crate::proposal::outcome::Outcome;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::overlay::Overlay;
use crate::store::rows::{Table, expect_intact};

/// Deletes each of these requests if it added the entry at the given seq. The owner's highest id stays: shards cache
/// it, and readers find a user's rooms by it.
pub(crate) fn requests(
    rows: &mut Overlay<'_>,
    owner: &Owner,
    entries: &BTreeSet<(RequestId, u64)>,
) -> Result<(), ReadFailed> {
    let (highest, mut done) = (requests::highest(rows, owner)?, None);
    for (id, _) in entries {
        if Some(*id) <= done {
            continue;
        }
        let Some(block) = requests::block(rows, owner, *id)? else { break };
        done = Some(block.last());
        let mut kept = expect_intact(items(block.bytes()), Table::Dedup);
        let count = kept.len();
        kept.retain(|(id, row)| {
            let row = expect_intact(DedupRow::decode(&Bytes::copy_from_slice(row)), Table::Dedup);
            let (Outcome::Committed { seq, .. }, Fingerprint::Event) = (row.outcome, row.fingerprint) else {
                return true;
            };
            Some(*id) == highest || !entries.contains(&(*id, seq))
        });
        if kept.len() < count {
            rows.put(Table::Dedup, &keys::dedup(owner, block.last()), None);
            if let Some(rest) = RequestBlock::from_items(&kept) {
                rows.put(Table::Dedup, &keys::dedup(owner, rest.last()), Some(Bytes::copy_from_slice(rest.bytes())));
            }
        }
    }
    Ok(())
}
