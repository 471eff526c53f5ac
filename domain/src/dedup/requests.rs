//! Looks up and stores the outcomes of a shard's requests. An id above the highest that a user has used in a scope must
//! be new, so clients that generate ascending ids cause no reads.

use crate::base::ids::RequestId;
use crate::dedup::DedupRow;
use crate::dedup::request_block::RequestBlock;
use crate::proposal::command::Command;
use crate::store::cache::{Cache, CacheIndex};
use crate::store::changes::{Changes, RETAINED_CAPACITY, put_block};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const LOWEST: RequestId = RequestId::from_bytes([0; 16]);
const HIGHEST: RequestId = RequestId::from_bytes([0xff; 16]);

/// A user and a request scope, within which a request id is unique.
pub(crate) type Owner = [u8; 32];

pub(crate) type OwnerCache = Cache<Owner, OwnerState>;

pub(crate) struct OwnerState {
    highest: Option<RequestId>,
    /// The owner's position in [`Requests`], while uncommitted batches add or change its blocks.
    pending: Option<u32>,
}

pub(crate) fn owner(command: &Command) -> Owner {
    keys::pair(command.actor.as_bytes(), &command.action.scope(command.actor))
}

/// The request outcomes of uncommitted batches.
#[derive(Default)]
pub(crate) struct Requests {
    owners: Vec<PendingOwner>,
    /// The positions in `owners` of the owners with requests in the current batch.
    in_batch: Vec<u32>,
}

/// An owner's uncommitted blocks.
struct PendingOwner {
    owner: Owner,
    index: CacheIndex,
    /// The open block of the current batch, whose ids are above all earlier ones.
    open: Option<RequestBlock>,
    /// The closed blocks that were added or changed, in ascending order.
    closed: Vec<RequestBlock>,
}

impl PendingOwner {
    fn add(&mut self, block: RequestBlock) {
        put_block(&mut self.closed, block, RequestBlock::last);
    }

    fn end_batch(&mut self) {
        if let Some(block) = self.open.take() {
            self.add(block);
        }
    }
}

impl Requests {
    /// Returns the stored outcome of a request, if its id was used before.
    pub(crate) fn find<R: Rows>(
        &self,
        rows: &R,
        owner_cache: &mut OwnerCache,
        owner: &Owner,
        id: RequestId,
    ) -> Result<Option<DedupRow>, R::Error> {
        let index = load_owner(rows, owner_cache, owner)?;
        let OwnerState { highest, pending } = owner_cache.at(index);
        if highest.is_none_or(|highest| id > highest) {
            return Ok(None);
        }
        let pending = pending.map(|at| &self.owners[at as usize]);
        if let Some(open) = pending.and_then(|blocks| blocks.open.as_ref()).filter(|block| block.spans(id)) {
            return Ok(expect_intact(open.get(id), Table::Dedup));
        }
        let block = nearest(rows, pending, owner, id)?;
        Ok(block.and_then(|block| expect_intact(block.get(id), Table::Dedup)))
    }

    /// Stores the outcome of a new request.
    pub(crate) fn insert<R: Rows>(
        &mut self,
        rows: &R,
        owner_cache: &mut OwnerCache,
        owner: &Owner,
        id: RequestId,
        row: &[u8],
    ) -> Result<(), R::Error> {
        let index = load_owner(rows, owner_cache, owner)?;
        let state = owner_cache.at_mut(index);
        let at = *state.pending.get_or_insert_with(|| {
            self.owners.push(PendingOwner { owner: *owner, index, open: None, closed: Vec::new() });
            self.owners.len() as u32 - 1
        });
        let pending = &mut self.owners[at as usize];
        if state.highest.is_none_or(|highest| id > highest) {
            state.highest = Some(id);
            match &mut pending.open {
                Some(open) => open.push(id, row),
                None => {
                    pending.open = Some(RequestBlock::new(id, row));
                    self.in_batch.push(at);
                }
            }
            if pending.open.as_ref().is_some_and(RequestBlock::is_full) {
                pending.end_batch();
            }
            return Ok(());
        }
        let late = match pending.open.as_mut().filter(|block| block.spans(id)) {
            Some(open) => expect_intact(open.insert(id, row), Table::Dedup),
            None => match nearest(rows, Some(pending), owner, id)?.filter(|block| block.spans(id)) {
                Some(mut block) => {
                    let lower = expect_intact(block.insert(id, row), Table::Dedup);
                    pending.add(block);
                    lower
                }
                None => Some(RequestBlock::new(id, row)),
            },
        };
        if let Some(block) = late {
            pending.add(block);
        }
        Ok(())
    }

    pub(crate) fn end_batch(&mut self) {
        for at in self.in_batch.drain(..) {
            self.owners[at as usize].end_batch();
        }
    }

    /// Ends the last batch, and adds all pending blocks to `changes`.
    pub(crate) fn finish(&mut self, owner_cache: &mut OwnerCache, changes: &mut Changes) {
        self.in_batch.clear();
        for PendingOwner { owner, index, open, closed } in self.owners.drain(..) {
            owner_cache.at_mut(index).pending = None;
            for block in closed.iter().chain(&open) {
                changes.put_new(Table::Dedup, &keys::dedup(&owner, block.last()), |out| {
                    out.extend_from_slice(block.bytes());
                });
            }
        }
        self.owners.shrink_to(RETAINED_CAPACITY);
        self.in_batch.shrink_to(RETAINED_CAPACITY);
        owner_cache.trim();
    }
}

/// The owner's index in the cache. On a miss, its highest request id is read from the rows.
fn load_owner<R: Rows>(rows: &R, owner_cache: &mut OwnerCache, owner: &Owner) -> Result<CacheIndex, R::Error> {
    if let Some(index) = owner_cache.find(owner) {
        return Ok(index);
    }
    Ok(owner_cache.put(*owner, OwnerState { highest: highest(rows, owner)?, pending: None }))
}

pub(super) fn highest<R: Rows>(rows: &R, owner: &Owner) -> Result<Option<RequestId>, R::Error> {
    let (from, to) = (keys::dedup(owner, LOWEST), keys::dedup(owner, HIGHEST));
    let mut highest = None;
    rows.scan(Table::Dedup, &from, &keys::after(&to), true, &mut |key, _| {
        highest = Some(keys::last_request(key));
        false
    })?;
    Ok(highest)
}

/// Returns the only block, apart from the open one, that may contain `id`.
fn nearest<R: Rows>(
    rows: &R,
    pending: Option<&PendingOwner>,
    owner: &Owner,
    id: RequestId,
) -> Result<Option<RequestBlock>, R::Error> {
    let uncommitted =
        pending.and_then(|blocks| blocks.closed.get(blocks.closed.partition_point(|block| block.last() < id)));
    let stored = block(rows, owner, id)?;
    Ok(match (uncommitted, stored) {
        (Some(uncommitted), Some(stored)) if stored.last() < uncommitted.last() => Some(stored),
        (Some(uncommitted), _) => Some(uncommitted.clone()),
        (None, stored) => stored,
    })
}

/// Returns the outcome of a request from the committed rows.
pub(crate) fn find<R: Rows>(rows: &R, owner: &Owner, id: RequestId) -> Result<Option<DedupRow>, R::Error> {
    Ok(block(rows, owner, id)?.and_then(|block| expect_intact(block.get(id), Table::Dedup)))
}

pub(super) fn block<R: Rows>(rows: &R, owner: &Owner, id: RequestId) -> Result<Option<RequestBlock>, R::Error> {
    let (from, to) = (keys::dedup(owner, id), keys::after(&keys::dedup(owner, HIGHEST)));
    let mut found = None;
    rows.scan(Table::Dedup, &from, &to, false, &mut |_, value| {
        found = Some(expect_intact(RequestBlock::decode(value), Table::Dedup));
        false
    })?;
    Ok(found)
}
