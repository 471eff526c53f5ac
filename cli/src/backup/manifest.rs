//! What a backup holds, as JSON: `CHAIN/ID/manifest.json`. It is written last, so a backup is there when its manifest
//! is.
//!
//! A chain begins with a full backup, whose id it has. What follows it has the log alone: each goes on where the one
//! before stopped.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use chrono::{DateTime, NaiveDateTime, SecondsFormat};
use hansard_domain::ShardId;
use serde::{Deserialize, Serialize};

use super::erasures::{ErasedHeldTexts, ErasedMessages};
use super::pack::Part;

const VERSION: u32 = 1;

/// Describes one backup: its place in a chain, its cut, and the objects of each shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Manifest {
    pub(super) version: u32,
    pub(super) id: String,
    /// The full backup that it goes back to.
    pub(super) chain: String,
    /// The backup that it goes on from; none if it is full.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) after: Option<String>,
    pub(super) cluster: String,
    /// The id of the cluster key that protects this backup's objects, if they are encrypted. The manifest itself is
    /// not encrypted, because backup jobs must read it without that key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) cluster_key: Option<String>,
    pub(super) level: u64,
    /// All that was acknowledged until then is there, for people to read,
    pub(super) until: String,
    /// and in microseconds UTC.
    pub(super) until_us: i64,
    pub(super) shards: BTreeMap<String, Shard>,
}

/// A shard at that moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shard {
    /// The newest entry of its log.
    pub(super) term: u64,
    pub(super) index: u64,
    /// Entries of its record, and the root over them, by which a restore is compared.
    pub(super) size: u64,
    pub(super) root: String,
    /// What was erased, or went as its time was over, since the backup before: earlier ones still have it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) gone: Vec<ErasedMessages>,
    /// The same of texts that were held and never said.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) unsaid: Vec<ErasedHeldTexts>,
    /// The people whose pictures were erased, each with the legal ground.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) faces: BTreeMap<String, String>,
    /// Its rows, in a full backup; they stand somewhere below the log that follows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) rows: Vec<Part>,
    /// The log since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) log: Vec<Part>,
}

impl Manifest {
    pub(super) const NAME: &'static str = "manifest.json";

    /// A manifest without shards for a cut; `place` is the chain and the backup's id.
    pub(super) fn new(place: (&str, &str), after: Option<String>, cluster: String, cut: &hansard_record::Cut) -> Self {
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
            shards: BTreeMap::new(),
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

    /// A shard of it.
    pub(super) fn shard(&self, shard: ShardId) -> Result<&Shard> {
        self.shards
            .get(&shard.to_string())
            .with_context(|| format!("backup {} does not contain shard {shard}", self.id))
    }

    /// Its objects.
    pub(super) fn parts(&self) -> impl Iterator<Item = &Part> {
        self.shards.values().flat_map(|shard| shard.rows.iter().chain(&shard.log))
    }

    /// Bytes of its objects: what a restore takes of a disk is about as much.
    pub(super) fn bytes(&self) -> u64 {
        self.parts().map(|part| part.bytes).fold(0, u64::saturating_add)
    }

    /// How far the shards' logs had come. Of two backups of a cluster the later one has at least as much, whatever any clock said.
    pub(super) fn progress(&self) -> u128 {
        self.shards.values().map(|shard| u128::from(shard.index)).sum()
    }

    /// Its shards' ids.
    pub(super) fn ids(&self) -> Result<Vec<ShardId>> {
        self.shards.keys().map(|id| id.parse().with_context(|| format!("invalid shard id {id:?}"))).collect()
    }
}

/// A time for people and scripts.
pub(super) fn format_time(us: i64) -> String {
    let time = DateTime::from_timestamp_micros(us);
    time.map_or_else(|| format!("{us} us"), |time| time.to_rfc3339_opts(SecondsFormat::Micros, true))
}

/// A moment as people write it, in microseconds UTC: RFC 3339, or without a zone, which is UTC.
pub(super) fn moment(text: &str) -> Result<i64, String> {
    let zoned = DateTime::parse_from_rfc3339(text).map(|time| time.timestamp_micros());
    let plain = |form| NaiveDateTime::parse_from_str(text, form).map(|time| time.and_utc().timestamp_micros());
    let plain = || plain("%Y-%m-%dT%H:%M:%S").or_else(|_| plain("%Y-%m-%d %H:%M:%S"));
    zoned.or_else(|_| plain()).map_err(|_| format!("invalid time {text:?}; use a format such as 2026-12-20T14:02:00Z"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden() {
        let text = include_str!("golden/manifest.json");
        let name = "20261220T140000.000Z-00000001/20261220T140500.000Z-00000002/manifest.json";
        let manifest = Manifest::decode(name, text.as_bytes()).unwrap();
        assert_eq!(String::from_utf8(manifest.encode().unwrap()).unwrap(), text.trim_end());
        assert_eq!(moment(&manifest.until), Ok(manifest.until_us));
        assert!(Manifest::decode("a/b/manifest.json", text.as_bytes()).is_err(), "it was moved");
        let other = text.replace(&manifest.until_us.to_string(), &(manifest.until_us + 1).to_string());
        assert!(Manifest::decode(name, other.as_bytes()).unwrap_err().to_string().contains("is damaged"));
        let newer = text.replace("\"version\": 1", "\"version\": 2");
        assert!(Manifest::decode(name, newer.as_bytes()).unwrap_err().to_string().contains("newer release"));
    }

    #[test]
    fn what_was_erased_is_told_and_what_later_releases_add_is_passed_over() {
        let text = include_str!("golden/erased.json");
        let name = "20261220T140000.000Z-00000001/20261220T140500.000Z-00000002/manifest.json";
        let manifest = Manifest::decode(name, text.as_bytes()).unwrap();
        assert_eq!(String::from_utf8(manifest.encode().unwrap()).unwrap(), text.trim_end());
        let later = text.replace("\"unsaid\"", "\"later\"");
        let shards = Manifest::decode(name, later.as_bytes()).unwrap().shards;
        assert!(shards.values().all(|shard| shard.unsaid.is_empty() && shard.gone.len() == 2));
    }

    #[test]
    fn moments_are_read_as_people_write_them() {
        assert_eq!(moment("2026-12-20T14:02:00Z"), moment("2026-12-20 14:02:00"));
        assert_eq!(moment("2026-12-20T15:02:00+01:00"), moment("2026-12-20T14:02:00"));
        assert!(moment("yesterday").unwrap_err().contains("2026-12-20T14:02:00Z"));
    }
}
