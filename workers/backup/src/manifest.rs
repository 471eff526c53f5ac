//! The JSON file that describes a backup: `CHAIN/ID/manifest.json`. It is written last, so a backup is complete once
//! its manifest exists.
//!
//! A chain begins with a full backup, and has that backup's id. The incremental backups that follow contain only Raft
//! log entries, each starting where the previous backup ended, or at the start of the log for an added shard.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use chrono::{DateTime, NaiveDateTime, SecondsFormat};
use hansard_domain::ShardId;
use hansard_domain::level::NEWEST;
use serde::{Deserialize, Serialize};

use super::pack::StoredObject;

const VERSION: u32 = 1;

/// Describes one backup: its position in a chain, its backup point, and the objects of each shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Manifest {
    pub(super) version: u32,
    pub(super) id: String,
    /// The id of the full backup that begins the chain.
    pub(super) chain: String,
    /// The id of the previous backup in the chain, or `None` for a full backup.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) after: Option<String>,
    pub(super) cluster: String,
    /// The id of the cluster key that protects this backup's objects, if they are encrypted. The manifest itself is
    /// not encrypted, because backup jobs must read it without that key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) cluster_key: Option<String>,
    pub(super) level: u64,
    /// The backup point in RFC 3339 format. The backup contains every change acknowledged up to this time.
    pub(super) until: String,
    /// The backup point in microseconds UTC.
    pub(super) until_us: i64,
    /// The site of the process that took the backup, if it is one of several parts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) site: Option<String>,
    pub(super) shards: BTreeMap<String, Shard>,
    /// The positions of the shards that other parts or sites copy, in a backup that contains `meta`. Also the
    /// unreachable shards that this chain lacks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) others: BTreeMap<String, Shard>,
}

/// A shard's state at the backup point.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shard {
    /// The term and index of the last Raft log entry.
    pub(super) term: u64,
    pub(super) index: u64,
    /// The size and Merkle root of the audit log, against which a restore is verified. Only a backup that contains
    /// `meta` has roots.
    pub(super) size: u64,
    pub(super) root: String,
    /// `None` for `meta`, and in manifests of releases before 0.4.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) ordinal: Option<usize>,
    /// The sites to which the shard is confined, if any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) confined: Vec<String>,
    /// Whether the shard was unreachable. Its position is then that of the previous backup in the chain, if any.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) unreachable: bool,
    /// The time of the position in microseconds UTC, if it is older than the backup point.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) until_us: Option<i64>,
    /// Whether `log` begins with the shard's first entry, so that the chain needs no rows for it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) from_start: bool,
    /// The messages erased or expired since the previous backup. Earlier backups still contain them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) gone: Vec<ErasedMessages>,
    /// The unreleased held texts that were erased or expired since the previous backup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) unsaid: Vec<ErasedHeldTexts>,
    /// The users whose avatars were erased, each with the legal ground.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) faces: BTreeMap<String, String>,
    /// Which attachments the store has, if any backup has copied them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) files: Option<CopiedFiles>,
    /// The objects with the shard's rows, in a full backup or after a gap in its log. The rows must
    /// be brought up to date with `log`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) rows: Vec<StoredObject>,
    /// The objects with the Raft log entries written since the rows or the previous backup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) log: Vec<StoredObject>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CopiedFiles {
    /// The audit log size up to which attachments were copied.
    pub(super) size: u64,
    /// The index of the first entry with a file that the file store lacked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) first_missing: Option<u64>,
}

impl CopiedFiles {
    /// The audit log size up to which no attachment is missing.
    pub(super) fn complete_size(self) -> u64 {
        self.first_missing.unwrap_or(self.size)
    }
}

/// Messages of one room that were erased or expired by a single audit log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(expecting = "struct Gone")] // The name used in error messages about a damaged manifest.
pub(super) struct ErasedMessages {
    pub(super) room: String,
    /// The seqs of the messages, such as `3,7-12`.
    pub(super) seqs: String,
    /// The legal ground, or `None` if the messages expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) ground: Option<String>,
}

/// Texts that were held for review, never released, and erased by a single audit log entry. Also used for other entries
/// outside rooms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(expecting = "struct Unsaid")] // The name used in error messages about a damaged manifest.
pub(super) struct ErasedHeldTexts {
    /// Maps each text's number in the shard's review queue to its leaf hash. The hash is needed because a restored
    /// cluster reuses some numbers for other texts.
    pub(super) items: BTreeMap<u64, String>,
    /// The legal ground, or `None` if the texts expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) ground: Option<String>,
}

impl Shard {
    /// Whether the log at this position has reached `position`. The term tells apart the logs before and after a forced
    /// failover, which reuse indexes.
    pub(super) fn reaches(&self, position: &Self) -> bool {
        self.term >= position.term && self.index >= position.index
    }

    /// Returns the shard's name for messages.
    pub(super) fn name(&self) -> String {
        let name = self.ordinal.map_or_else(|| "?".to_owned(), |ordinal| ordinal.to_string());
        if self.confined.is_empty() { name } else { format!("{name} (confined to {})", self.confined.join(", ")) }
    }

    /// Returns only the position, for use in a later backup. `until_us` is the point of this entry's backup.
    pub(super) fn older_position(&self, until_us: i64) -> Self {
        let Self { term, index, size, ordinal, files, .. } = *self;
        let (root, confined, until_us) = (self.root.clone(), self.confined.clone(), self.until_us.or(Some(until_us)));
        Self { term, index, size, root, ordinal, confined, until_us, files, ..Self::default() }
    }

    pub(super) fn allows_site(&self, site: &str) -> bool {
        self.confined.is_empty() || self.confined.iter().any(|allowed| allowed.eq_ignore_ascii_case(site))
    }
}

impl Manifest {
    /// Fails if this release cannot restore the backup. A backup job can copy data of later feature levels.
    pub(super) fn check_level(&self) -> Result<()> {
        let Self { id, level, .. } = self;
        anyhow::ensure!(
            *level <= NEWEST,
            "backup {id} is at feature level {level}, but this release supports levels up to {NEWEST}: use the \
             nodes' release to verify or restore it"
        );
        Ok(())
    }

    pub(super) const NAME: &'static str = "manifest.json";

    /// Creates a manifest without shards. `place` is the chain's id and the backup's id.
    pub(super) fn new(
        place: (&str, &str),
        after: Option<String>,
        cluster: String,
        cut: &hansard_record::ConsistentPoint,
    ) -> Self {
        Self {
            version: VERSION,
            id: place.1.to_owned(),
            chain: place.0.to_owned(),
            after,
            cluster,
            cluster_key: None,
            level: cut.level,
            until: format_time(cut.at_us),
            until_us: cut.at_us,
            site: None,
            shards: BTreeMap::new(),
            others: BTreeMap::new(),
        }
    }

    pub(super) fn path(chain: &str, id: &str) -> String {
        format!("{chain}/{id}/{}", Self::NAME)
    }

    pub(super) fn encode(&self) -> Result<Vec<u8>> {
        Ok(serde_json::to_vec_pretty(self)?)
    }

    pub(super) fn decode(name: &str, bytes: &[u8]) -> Result<Self> {
        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }
        let damaged = || format!("{name} is damaged; use another backup, and check the disk or bucket");
        let Versioned { version } = serde_json::from_slice(bytes).with_context(damaged)?;
        if version > VERSION {
            bail!("{name} was written by a newer release; use that release");
        }
        let manifest: Self = serde_json::from_slice(bytes).with_context(damaged)?;
        if Self::path(&manifest.chain, &manifest.id) != name {
            bail!(
                "{name} is the manifest of backup {}, so it was moved or copied; move it back to its original location",
                manifest.id
            );
        }
        if format_time(manifest.until_us) != manifest.until {
            bail!(damaged());
        }
        Ok(manifest)
    }

    pub(super) fn shard(&self, shard: ShardId) -> Result<&Shard> {
        self.shards
            .get(&shard.to_string())
            .with_context(|| format!("backup {} does not contain shard {shard}", self.id))
    }

    /// Returns a shard's position at the backup point, whichever process copies the shard.
    pub(super) fn position(&self, shard: ShardId) -> Result<&Shard> {
        self.others.get(&shard.to_string()).map_or_else(|| self.shard(shard), Ok)
    }

    /// Returns the positions of all shards by id, whichever process copies them.
    pub(super) fn positions(&self) -> impl Iterator<Item = (&String, &Shard)> {
        self.shards.iter().chain(&self.others)
    }

    /// Returns the names of the shards that were unreachable, by ordinal.
    pub(super) fn unreachable(&self) -> Vec<String> {
        let mut shards: Vec<&Shard> =
            self.positions().map(|(_, shard)| shard).filter(|shard| shard.unreachable).collect();
        shards.sort_by_key(|shard| shard.ordinal);
        shards.into_iter().map(Shard::name).collect()
    }

    pub(super) fn objects(&self) -> impl Iterator<Item = &StoredObject> {
        self.shards.values().flat_map(|shard| shard.rows.iter().chain(&shard.log))
    }

    /// Returns the sum of the shards' Raft log indexes. This orders a cluster's backups without relying on any clock.
    pub(super) fn progress(&self) -> u128 {
        self.shards.values().map(|shard| u128::from(shard.index)).sum()
    }

    pub(super) fn shard_ids(&self) -> Result<Vec<ShardId>> {
        self.shards.keys().map(|id| id.parse().with_context(|| format!("invalid shard id {id:?}"))).collect()
    }
}

/// Formats microseconds UTC as RFC 3339.
pub fn format_time(us: i64) -> String {
    let time = DateTime::from_timestamp_micros(us);
    time.map_or_else(|| format!("{us} us"), |time| time.to_rfc3339_opts(SecondsFormat::Micros, true))
}

/// Parses a time into microseconds UTC. Accepts RFC 3339, or a time without a zone, which is taken as UTC.
pub fn moment(text: &str) -> Result<i64, String> {
    let zoned = DateTime::parse_from_rfc3339(text).map(|time| time.timestamp_micros());
    let plain = |form| NaiveDateTime::parse_from_str(text, form).map(|time| time.and_utc().timestamp_micros());
    let plain = || plain("%Y-%m-%dT%H:%M:%S").or_else(|_| plain("%Y-%m-%d %H:%M:%S"));
    zoned.or_else(|_| plain()).map_err(|_| format!("invalid time {text:?}; use a format such as 2026-12-20T14:02:00Z"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_manifest_round_trips() {
        let text = include_str!("golden/manifest.json");
        let name = "20261220T140000.000Z-00000001/20261220T140500.000Z-00000002/manifest.json";
        let manifest = Manifest::decode(name, text.as_bytes()).unwrap();
        assert_eq!(String::from_utf8(manifest.encode().unwrap()).unwrap(), text.trim_end());
        assert_eq!(moment(&manifest.until), Ok(manifest.until_us));
        assert!(Manifest::decode("a/b/manifest.json", text.as_bytes()).is_err(), "a moved manifest is rejected");
        let other = text.replace(&manifest.until_us.to_string(), &(manifest.until_us + 1).to_string());
        assert!(Manifest::decode(name, other.as_bytes()).unwrap_err().to_string().contains("is damaged"));
        let newer = text.replace("\"version\": 1", "\"version\": 2");
        assert!(Manifest::decode(name, newer.as_bytes()).unwrap_err().to_string().contains("newer release"));
    }

    #[test]
    fn erasures_round_trip_and_unknown_fields_are_ignored() {
        let text = include_str!("golden/erased.json");
        let name = "20261220T140000.000Z-00000001/20261220T140500.000Z-00000002/manifest.json";
        let manifest = Manifest::decode(name, text.as_bytes()).unwrap();
        assert_eq!(String::from_utf8(manifest.encode().unwrap()).unwrap(), text.trim_end());
        let later = text.replace("\"unsaid\"", "\"later\"");
        let shards = Manifest::decode(name, later.as_bytes()).unwrap().shards;
        assert!(shards.values().all(|shard| shard.unsaid.is_empty() && shard.gone.len() == 2));
    }

    #[test]
    fn backup_of_a_later_level_is_readable_but_not_restorable() {
        let name = "20261220T140000.000Z-00000001/20261220T140500.000Z-00000002/manifest.json";
        let at_level = |level: u64| {
            let text = include_str!("golden/manifest.json").replace("\"level\": 2", &format!("\"level\": {level}"));
            Manifest::decode(name, text.as_bytes()).unwrap().check_level()
        };
        assert!(at_level(NEWEST).is_ok());
        assert!(at_level(NEWEST + 1).unwrap_err().to_string().contains("use the nodes' release"));
    }

    #[test]
    fn times_parse_with_or_without_zone() {
        assert_eq!(moment("2026-12-20T14:02:00Z"), moment("2026-12-20 14:02:00"));
        assert_eq!(moment("2026-12-20T15:02:00+01:00"), moment("2026-12-20T14:02:00"));
        assert!(moment("yesterday").unwrap_err().contains("2026-12-20T14:02:00Z"));
    }
}
