//! The meta group's state machine.

use std::sync::Arc;

use super::apply;
use super::cluster::failover;
use super::command::MetaBatch;
use super::compliance::audit::newest_notice;
use super::compliance::{policy, throttle};
use super::model::office::Office;
use super::outcome::MetaOutcome;
use super::rows::encoding::{
    CANCELLED_ORDINAL, ClusterRow, FORMING_ORDINAL, META_ORDINAL, decode_cluster, decode_epoch, decode_node_row,
    decode_shard, decode_slots, decode_token,
};
use super::view::{MetaView, NoticeHead};
use crate::base::ids::{PersonId, ShardId};
use crate::crypto::tree::Frontier;
use crate::lookup::head::load_head;
use crate::stage::{Stage, WarmState};
use crate::store::dyn_rows::{DynRows, ErrorTrap, ReadFailed};
use crate::store::keys;
use crate::store::rows::{Change, Key, Rows, Table, expect_intact};

/// The `meta` group's state. The view is kept in memory, while users are only in rows.
pub struct Meta {
    view: MetaView,
    warm: WarmState,
    /// Set if a batch failed half-way, so that the in-memory state may be ahead of the rows.
    poisoned: bool,
}

#[derive(Debug, Default)]
pub struct MetaApplied {
    /// One outcome per command, in order.
    pub outcomes: Vec<MetaOutcome>,
    /// The row changes. They must be committed atomically before the next batch is applied.
    pub changes: Vec<Change>,
    /// The rows whose former values must be scrubbed from disk.
    pub erased: Vec<(Table, Key)>,
}

impl Meta {
    pub fn load<R: Rows>(rows: &R) -> Result<Self, R::Error> {
        let (head, tail) = load_head(ShardId::META, rows)?;
        Ok(Self { view: load_view(rows)?, warm: WarmState::new(head, tail, 0, 0), poisoned: false })
    }

    /// Returns the cluster's state as of the last applied batch.
    pub fn view(&self) -> &MetaView {
        &self.view
    }

    /// Returns the frontier of the Merkle tree over the audit log of `meta`.
    pub fn record(&self) -> &Frontier {
        &self.warm.head.frontier
    }

    /// Returns the number of entries in the audit log of `meta`.
    pub fn record_size(&self) -> u64 {
        self.warm.head.frontier.size()
    }

    /// Returns the RFC 6962 root of the audit log of `meta`.
    pub fn record_root(&self) -> [u8; 32] {
        self.warm.head.frontier.root()
    }

    /// Returns the timestamp of the newest entry, in microseconds UTC.
    pub fn last_us(&self) -> i64 {
        self.warm.head.last_us
    }

    /// Applies batches in order. `rows` must include the changes of all earlier batches. Like [`crate::Shard::apply`],
    /// this is deterministic. After an error, the state must be reloaded with [`Meta::load`].
    pub fn apply<R: Rows>(&mut self, rows: &R, batches: &[&MetaBatch]) -> Result<MetaApplied, R::Error> {
        assert!(!self.poisoned, "a batch failed half-way: load the meta group again");
        self.poisoned = true;
        let guard = ErrorTrap::new(rows);
        let applied = self.apply_erased(DynRows::new(&guard), batches);
        let applied = guard.release(applied)?;
        self.poisoned = false;
        Ok(applied)
    }

    fn apply_erased(&mut self, rows: DynRows<'_>, batches: &[&MetaBatch]) -> Result<MetaApplied, ReadFailed> {
        let commands = batches.iter().map(|batch| batch.commands.len()).sum();
        let mut stage = Stage::new(ShardId::META, rows, &mut self.warm, commands);
        let mut outcomes = Vec::with_capacity(commands);
        for (at, batch) in batches.iter().enumerate() {
            if at > 0 {
                stage.end_batch();
            }
            for command in &batch.commands {
                outcomes.push(apply::apply(&mut stage, &mut self.view, command)?);
            }
        }
        let (changes, _, erased) = stage.finish();
        Ok(MetaApplied { outcomes, changes, erased })
    }
}

fn load_view<R: Rows>(rows: &R) -> Result<MetaView, R::Error> {
    let mut view = MetaView::default();
    if let Some(row) = rows.get(Table::Cluster, keys::SINGLE)? {
        let ClusterRow { cluster, raised_to, raised_us, revision, before, for_load_tests } =
            expect_intact(decode_cluster(&row), Table::Cluster);
        (view.cluster, view.previous_ids, view.for_load_tests) = (Some(cluster), before, for_load_tests);
        (view.raised_to, view.raised_us, view.revision) = (raised_to, raised_us, revision);
    }
    if let Some((version, row)) = policy::active_policy(rows)? {
        (view.policy_version, view.policy) = (version, Arc::new(row.policy));
    }
    if let Some(row) = rows.get(Table::Slot, keys::SINGLE)? {
        view.slots = expect_intact(decode_slots(&row), Table::Slot);
    }
    each(rows, Table::Node, |_, value| {
        let node = expect_intact(decode_node_row(value), Table::Node);
        view.nodes.insert(node.info.id, node);
    })?;
    let mut places = Vec::new();
    each(rows, Table::Shard, |key, value| {
        places.push(expect_intact(decode_shard(ShardId::from_bytes(id(key)), value), Table::Shard));
    })?;
    places.sort_by_key(|(ordinal, _)| *ordinal);
    view.meta = places.pop_if(|(ordinal, _)| *ordinal == META_ORDINAL).map(|(_, place)| place);
    while let Some((_, place)) = places.pop_if(|(ordinal, _)| *ordinal == FORMING_ORDINAL) {
        view.forming.insert(place.shard, place);
    }
    while let Some((_, place)) = places.pop_if(|(ordinal, _)| *ordinal == CANCELLED_ORDINAL) {
        view.cancelled.insert(place.shard);
    }
    view.shards = places.into_iter().map(|(_, place)| place).collect();
    // The row has only the slots of the initial shards. Each later shard has one slot.
    let first_added = view.slots.last().map_or(0, |ordinal| ordinal + 1);
    view.slots.extend(first_added..view.shards.len() as u16);
    each(rows, Table::Office, |site, value| {
        let office = expect_intact(Office::decode(value), Table::Office);
        view.offices.insert(String::from_utf8_lossy(site).into_owned(), office);
    })?;
    each(rows, Table::PendingHome, |key, value| {
        let home = expect_intact(super::model::encoding::decode(value), Table::PendingHome);
        view.pending_homes.insert(ShardId::from_bytes(id(key)), home);
    })?;
    each(rows, Table::Revoked, |_, value| {
        let (token, expires_s) = expect_intact(decode_token(value), Table::Revoked);
        view.tokens.load(&token, expires_s, view.revision);
    })?;
    each(rows, Table::Epoch, |key, value| {
        let epoch = expect_intact(decode_epoch(value), Table::Epoch);
        view.people.load(PersonId::from_bytes(id(key)), epoch, view.revision);
    })?;
    failover::load(rows, &mut view)?;
    view.notice = newest_notice(rows)?.map(|(version, notice)| NoticeHead::of(version, &notice));
    view.throttled = Arc::new(throttle::load(rows)?);
    Ok(view)
}

fn each<R: Rows>(rows: &R, table: Table, mut visit: impl FnMut(&[u8], &[u8])) -> Result<(), R::Error> {
    rows.scan(table, &[], &keys::end_of(&[]), false, &mut |key, value| {
        visit(key, value);
        true
    })
}

fn id(key: &[u8]) -> [u8; 16] {
    key.try_into().expect("keys of this table are ids")
}
