//! Deduplication behaves as a map from owner and id to the first outcome, whatever the order of ids.

use std::collections::HashMap;

use proptest::prelude::*;

use crate::base::ids::RequestId;
use crate::dedup::request_block::RequestBlock;
use crate::dedup::requests::{OwnerCache, Requests, find};
use crate::dedup::{DedupRow, Fingerprint};
use crate::proposal::outcome::Outcome;
use crate::store::cache::Cache;
use crate::store::changes::Changes;
use crate::store::rows::{Change, MemRows, Table};

/// The number of request ids per owner, enough for several full blocks.
const IDS: u16 = 400;

fn id(number: u16) -> RequestId {
    let mut bytes = [0; 16];
    bytes[4..6].copy_from_slice(&number.to_be_bytes());
    RequestId::from_bytes(bytes)
}

fn dedup_row(seq: u64) -> Vec<u8> {
    DedupRow::encode(1, &Outcome::Committed { seq, time_us: 1, repeated: false }, &Fingerprint::Event, |_| {})
}

/// Generates `(owner, id, boundary)` for two owners, with mostly ascending ids. A `boundary` of 0 or 1 ends the batch,
/// and 0 also commits it.
fn any_requests() -> impl Strategy<Value = Vec<(u8, u16, u8)>> {
    let up = (0u8..2, 0u16..IDS, 0u8..12);
    prop::collection::vec(up, 1..900).prop_perturb(|mut all, mut dice| {
        let mut next = [0, 0];
        for (owner, id, _) in &mut all {
            let next = &mut next[usize::from(*owner)];
            if dice.random_bool(0.6) {
                (*next, *id) = ((*next + 1 + *id % 3) % IDS, *next);
            }
        }
        all
    })
}

fn finish(requests: &mut Requests, newest: &mut OwnerCache) -> Vec<Change> {
    let mut changes = Changes::default();
    requests.finish(newest, &mut changes);
    changes.finish()
}

/// Checks that each block is keyed by its last request id, and that blocks do not overlap.
fn check_rows(rows: &MemRows) -> Result<(), TestCaseError> {
    let mut before: Option<(Vec<u8>, RequestId)> = None;
    for (_, key, value) in rows.iter().filter(|(table, ..)| *table == Table::Dedup) {
        let block = RequestBlock::decode(value).unwrap();
        let (owner, last) = key.split_at(32);
        let named = block.last();
        prop_assert_eq!(last, named.as_bytes());
        if let Some((_, last)) = before.filter(|(before, _)| before == owner) {
            prop_assert!(!block.spans(last));
        }
        before = Some((owner.to_vec(), block.last()));
    }
    Ok(())
}

proptest! {
    #![proptest_config(super::quarter_of_cases())]

    #[test]
    fn deduplication_behaves_like_a_map(requests in any_requests(), remembered in prop::sample::select(vec![0usize, 1_000])) {
        let (mut rows, mut model) = (MemRows::default(), HashMap::new());
        let (mut under_way, mut newest) = (Requests::default(), OwnerCache::new(remembered));
        for (seq, (owner, number, ends)) in requests.into_iter().enumerate() {
            let (owner, id, seq) = ([owner; 32], id(number), seq as u64);
            let Ok(found) = under_way.find(&rows, &mut newest, &owner, id);
            prop_assert_eq!(found.map(|row| row.outcome), model.get(&(owner, id)).copied());
            model.entry((owner, id)).or_insert_with(|| {
                let Ok(()) = under_way.insert(&rows, &mut newest, &owner, id, &dedup_row(seq));
                Outcome::Committed { seq, time_us: 1, repeated: false }
            });
            if ends < 2 {
                under_way.end_batch();
            }
            if ends == 0 {
                rows.commit(&finish(&mut under_way, &mut newest));
                check_rows(&rows)?;
            }
        }
        rows.commit(&finish(&mut under_way, &mut newest));
        check_rows(&rows)?;
        for ((owner, id), outcome) in model {
            let Ok(found) = find(&rows, &owner, id);
            prop_assert_eq!(found.map(|row| row.outcome), Some(outcome));
        }
    }
}

#[test]
fn ascending_ids_in_one_batch_are_stored_in_one_row() {
    let (rows, mut newest) = (MemRows::default(), Cache::new(16));
    let mut requests = Requests::default();
    for number in 0..20 {
        let Ok(()) = requests.insert(&rows, &mut newest, &[7; 32], id(number), &dedup_row(1));
    }
    assert_eq!(finish(&mut requests, &mut newest).len(), 1);
}
