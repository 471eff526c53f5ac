//! Pages of lists that are ordered by id.

use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// One page of a list, in ascending order of id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Listing<T> {
    pub items: Vec<T>,
    /// Whether more items may follow the last one.
    pub more: bool,
}

/// Returns up to `limit` ids above `after`, taken from the table's keys that start with `prefix`.
pub(crate) fn ids_after<R: Rows>(
    rows: &R,
    table: Table,
    prefix: &[u8],
    after: Option<&[u8; 16]>,
    limit: usize,
) -> Result<Listing<[u8; 16]>, R::Error> {
    let from = match after {
        Some(after) => keys::after(&[prefix, after].concat()),
        None => prefix.to_vec(),
    };
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(table, &from, &keys::end_of(prefix), false, &mut |key, _| {
        if listing.items.len() == limit {
            listing.more = true;
            return false;
        }
        listing.items.push(*key.last_chunk().expect("keys of this table end with an id"));
        true
    })?;
    Ok(listing)
}
