//! The positions up to which one backup copies the shards.
//!
//! Part 0 pauses all shards at once, and records their positions as a restore point. The other parts pause nothing.
//! They copy their shards up to the present, which includes every earlier restore point.

use std::collections::BTreeSet;
use std::time::Instant;

use anyhow::{Context, Result, bail};
use data_encoding::HEXLOWER;
use hansard_domain::ShardId;
use hansard_domain::bug::{self, Bug};
use hansard_domain::level::LOST_SHARDS;
use hansard_domain::part::Part;
use hansard_record::{ConsistentPoint, Record, RecordError, ShardInfo};

use super::manifest::{Manifest, Shard};

pub(super) struct BackupPoint {
    pub(super) positions: ConsistentPoint,
    /// At least the room shards that `meta` had at this point.
    pub(super) rooms: Vec<ShardInfo>,
    part: Part,
    /// The shards that have no position.
    unreachable: BTreeSet<ShardId>,
}

/// Whether this part copies `meta`, and so defines the restore points.
pub(super) fn has_meta(part: Part) -> bool {
    part.index() == 0
}

/// Returns the shards that a process with this part copies.
pub(super) fn shards_of(part: Part, rooms: &[ShardInfo]) -> Vec<ShardId> {
    let rooms = rooms.iter().filter(|room| room.is_in(part)).map(|room| room.id);
    has_meta(part).then_some(ShardId::META).into_iter().chain(rooms).collect()
}

/// Returns the shards that a backup of this part must leave out, apart from those in `known`.
pub(super) async fn find_unreachable(
    record: &Record,
    part: Part,
    known: &BTreeSet<ShardId>,
) -> Result<BTreeSet<ShardId>> {
    let mut rooms = record.room_shard_list().await?;
    rooms.retain(|room| (has_meta(part) || room.is_in(part)) && !known.contains(&room.id));
    let shards: Vec<ShardId> = rooms.iter().map(|room| room.id).chain([ShardId::META]).collect();
    let unreachable = record.unreachable(&shards).await?;
    let Some(ShardInfo { ordinal, .. }) = rooms.iter().find(|room| unreachable.contains(&room.id)) else {
        return Ok(unreachable);
    };
    // Earlier releases would take such a backup for a complete one.
    if record.current_positions(&[ShardId::META]).await.is_ok_and(|meta| meta.level >= LOST_SHARDS) {
        return Ok(unreachable);
    }
    let why =
        format!("shard {ordinal} is unreachable, and a backup needs all shards below feature level {LOST_SHARDS}");
    bail!(RecordError::Unreachable { waited_s: record.retry_timeout().as_secs(), why })
}

impl BackupPoint {
    pub(super) async fn take(record: &Record, part: Part, unreachable: BTreeSet<ShardId>) -> Result<Self> {
        if !has_meta(part) {
            let rooms = record.confirmed_room_shards().await?;
            // `meta` gives the time and the feature level even if the part has no shards.
            let mut shards = [vec![ShardId::META], shards_of(part, &rooms)].concat();
            shards.retain(|shard| !unreachable.contains(shard));
            return Ok(Self { positions: record.current_positions(&shards).await?, rooms, part, unreachable });
        }
        let started = Instant::now();
        loop {
            let positions = record.consistent_point(&unreachable).await?;
            // The list never shrinks, so one from after the pause has every shard that `meta` had during it.
            let rooms = record.confirmed_room_shards().await?;
            if rooms.iter().all(|room| positions.shards.contains_key(&room.id) || unreachable.contains(&room.id)) {
                return Ok(Self { positions, rooms, part, unreachable });
            }
            if started.elapsed() > record.retry_timeout() {
                bail!("shards are being added continuously; run the backup again when they are all open");
            }
        }
    }

    /// Returns the shards to copy, each with the Raft log index up to which `previous` has it, if it does.
    pub(super) fn shards_after(&self, previous: &Manifest) -> Vec<(ShardId, Option<u64>)> {
        let copied = |shard| (shard, previous.shard(shard).ok().map(|copy| copy.index));
        let shards = self.own_shards().into_iter().map(copied);
        shards.filter(|(_, index)| index.is_some() || !bug::is(Bug::ManifestWithoutNewShard)).collect()
    }

    /// Returns the reachable shards that this process copies.
    pub(super) fn own_shards(&self) -> Vec<ShardId> {
        shards_of(self.part, &self.rooms).into_iter().filter(|shard| !self.unreachable.contains(shard)).collect()
    }

    /// Whether this process may still read all shards of `previous`. A chain never loses a shard.
    pub(super) fn continues(&self, previous: &Manifest) -> Result<bool> {
        let own = shards_of(self.part, &self.rooms);
        Ok(previous.shard_ids()?.iter().all(|shard| own.contains(shard)))
    }

    /// Whether a shard that the chain of `previous` had to leave out is reachable again, and so needs a full backup.
    pub(super) fn has_regained_shard(&self, previous: &Manifest) -> bool {
        self.own_shards().iter().any(|shard| previous.others.get(&shard.to_string()).is_some_and(|it| it.unreachable))
    }

    /// Returns a shard's entry for the manifest, without objects or erasures.
    pub(super) fn describe(&self, shard: ShardId) -> Result<Shard> {
        let position = self.positions.shards.get(&shard).with_context(|| format!("shard {shard} no longer exists"))?;
        let room = self.rooms.iter().find(|room| room.id == shard);
        Ok(Shard {
            term: position.term,
            index: position.index,
            size: position.size,
            root: HEXLOWER.encode(&position.root),
            ordinal: room.map(|room| room.ordinal),
            confined: room.map(|room| room.confined.clone()).unwrap_or_default(),
            ..Shard::default()
        })
    }

    /// Creates a manifest that still lacks the shards to copy. See [`Manifest::new`].
    pub(super) fn manifest(
        &self,
        place: (&str, &str),
        previous: Option<&Manifest>,
        cluster: String,
    ) -> Result<Manifest> {
        let mut manifest = Manifest::new(place, previous.map(|previous| previous.id.clone()), cluster, &self.positions);
        for room in &self.rooms {
            let (id, unreachable) = (room.id.to_string(), self.unreachable.contains(&room.id));
            if unreachable {
                let (ordinal, confined) = (Some(room.ordinal), room.confined.clone());
                match previous.and_then(|previous| Some(previous.shards.get(&id)?.older_position(previous.until_us))) {
                    Some(older) => manifest.shards.insert(id, Shard { unreachable, ordinal, ..older }),
                    None => manifest.others.insert(id, Shard { unreachable, ordinal, confined, ..Shard::default() }),
                };
            } else if has_meta(self.part) && !room.is_in(self.part) {
                manifest.others.insert(id, self.describe(room.id)?);
            }
        }
        Ok(manifest)
    }
}

#[cfg(test)]
mod tests {
    use hansard_record::ShardPosition;

    use super::*;

    fn id(ordinal: usize) -> ShardId {
        ShardId::from_bytes([ordinal as u8 + 1; 16])
    }

    /// Returns a point of a cluster with this many shards. Shard 4 is confined to another site.
    fn point(part: &str, shards: usize) -> BackupPoint {
        let room = |ordinal| ShardInfo {
            id: id(ordinal),
            ordinal,
            is_added: ordinal > 1,
            confined: if ordinal == 4 { vec!["paris".to_owned()] } else { Vec::new() },
            is_withheld: ordinal == 4,
        };
        let position = ShardPosition { term: 1, index: 7, size: 3, root: vec![9; 32].into() };
        let positions = (0..shards).map(id).chain([ShardId::META]).map(|shard| (shard, position.clone()));
        let positions = ConsistentPoint { at_us: 1, level: 4, shards: positions.collect() };
        BackupPoint {
            positions,
            rooms: (0..shards).map(room).collect(),
            part: part.parse().unwrap(),
            unreachable: BTreeSet::new(),
        }
    }

    fn manifest(point: &BackupPoint) -> Manifest {
        let mut manifest = point.manifest(("a", "a"), None, "c".to_owned()).unwrap();
        let own = point.own_shards().into_iter();
        manifest.shards.extend(own.map(|shard| (shard.to_string(), point.describe(shard).unwrap())));
        manifest
    }

    #[test]
    fn first_part_records_the_shards_that_it_does_not_copy() {
        let (first, second) = (point("0/2", 5), point("1/2", 5));
        assert_eq!(first.own_shards(), [ShardId::META, id(0), id(2)]);
        assert_eq!(second.own_shards(), [id(1), id(3)]);
        let others: Vec<String> = manifest(&first).others.values().map(Shard::name).collect();
        assert_eq!(others, ["1", "3", "4 (confined to paris)"]);
        assert!(manifest(&second).others.is_empty() && manifest(&point("0/1", 4)).others.is_empty());
    }

    // Promise backups-restore.
    /// The injected bug `manifest-without-new-shard` makes this test fail.
    #[test]
    fn incremental_backup_includes_added_shard() {
        let (previous, now) = (manifest(&point("0/2", 2)), point("0/2", 4));
        assert_eq!(now.shards_after(&previous), [(ShardId::META, Some(7)), (id(0), Some(7)), (id(2), None)]);
        assert!(now.continues(&previous).unwrap());
        assert!(!now.continues(&manifest(&point("0/1", 2))).unwrap(), "shard 1 would be dropped");
    }
}
