//! The statement in the first entry after a restore. It identifies the audit log that is continued, and admits that any
//! later entries of that log are lost.
//!
//! It is plain text, so that people can read it directly in the audit log:
//!
//! ```text
//! hansard restored record 1
//! cluster 00112233445566778899aabbccddeeff     the original cluster
//! size 1234                                    the number of surviving entries, then their Merkle root
//! root 6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b
//! until 1766272800123456                       nothing acked up to this time is lost, microseconds UTC
//! source backup 20261220T232000.000Z-5f3a9c01      or: nodes node-1, node-2
//! by Ann Smith                                 two operators
//! by Bob Jones
//! ```
//!
//! A checkpoint of the old log that is longer than `size` proves which entries are lost, and that this entry admits the
//! loss.
//!
//! A shard writes the same statement after a forced failover. The cluster then keeps its id, and the source is `rescue
//! without nodes [17 42] of bangalore, said to be gone`.

use std::fmt;
use std::str::FromStr;

use crate::base::ids::{ClusterId, NodeId};
use crate::base::stored_text::{
    FAILOVER_AFTER_LEASE, FAILOVER_FROM_BACKUP, FAILOVER_IMMEDIATE, FAILOVER_SOURCE, LOST_SHARD,
};
use crate::crypto::tree::Hash;
use crate::limits::{MAX_OFFICE_BYTES, MAX_REASON_BYTES, MAX_VOTERS};

const TITLE: &str = "hansard restored record 1";

/// The maximum size of an operator's name or of the source.
pub const MAX_STATEMENT_TEXT_BYTES: usize = 200;

/// The content of the first entry after a restore.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Statement {
    /// The cluster that the audit log belonged to. The restored cluster has a different id.
    pub cluster: ClusterId,
    /// The number of surviving entries.
    pub size: u64,
    /// The RFC 6962 root of the surviving entries.
    pub root: Hash,
    /// Every change acknowledged up to this time has survived. In microseconds UTC, by the original cluster's clocks.
    pub until_us: i64,
    /// The backup or nodes from which the data was restored.
    pub source: String,
    /// The two operators who ordered the restore. The names are self-declared, since a cluster that is down cannot
    /// verify them.
    pub by: [String; 2],
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("invalid restore statement")]
pub struct StatementError;

/// Whether `text` is valid as a name or a source: one line, not blank, and not too long.
pub fn is_valid_text(text: &str) -> bool {
    !text.trim().is_empty() && text.len() <= MAX_STATEMENT_TEXT_BYTES && !text.chars().any(char::is_control)
}

/// Returns the statement's source for a shard that fails over without the `lost` voters of `office`.
pub fn failover_source(office: &str, destroyed: bool, lost: &[NodeId]) -> String {
    source_without(lost, office, if destroyed { FAILOVER_IMMEDIATE } else { FAILOVER_AFTER_LEASE })
}

/// Returns the statement's source for a single shard that is restored from a backup. It has the form of a failover's,
/// because the cluster keeps its id, so that only checkpoints of the `lost` voters may contradict the restored log.
pub fn backup_copy_source(name: &str, backup: &str, lost: &[NodeId]) -> String {
    source_without(lost, name, &format!("{FAILOVER_FROM_BACKUP}{backup}"))
}

fn source_without(lost: &[NodeId], name: &str, detail: &str) -> String {
    let lost: Vec<String> = lost.iter().map(NodeId::to_string).collect();
    format!("{FAILOVER_SOURCE}{}] of {name}, {detail}", lost.join(" "))
}

/// Describes what a failover was for, given its stored name: an office, or a shard that was declared lost.
pub fn failover_subject(name: &str) -> String {
    let is_shard = name.strip_prefix(LOST_SHARD).is_some_and(|ordinal| ordinal.parse::<u16>().is_ok());
    if is_shard { name.to_owned() } else { format!("the office {name}") }
}

impl Statement {
    /// The office that was lost, if this is the statement of a failover.
    pub fn lost_office(&self) -> Option<&str> {
        Some(self.source.strip_prefix(FAILOVER_SOURCE)?.split_once("] of ")?.1.rsplit_once(", ")?.0)
    }

    /// The voters that were lost, if this is the statement of a failover. Both branches of the audit log then have the
    /// same cluster id, so only the signatures distinguish a checkpoint of the abandoned branch from a later one.
    pub fn lost_voters(&self) -> Option<Vec<NodeId>> {
        let (lost, _) = self.source.strip_prefix(FAILOVER_SOURCE)?.split_once(']')?;
        lost.split_whitespace().map(|node| node.parse().ok()).collect()
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { cluster, size, root, until_us, source, by: [one, other] } = self;
        write!(f, "{TITLE}\ncluster {cluster}\nsize {size}\nroot ")?;
        root.iter().try_for_each(|byte| write!(f, "{byte:02x}"))?;
        write!(f, "\nuntil {until_us}\nsource {source}\nby {one}\nby {other}\n")
    }
}

impl FromStr for Statement {
    type Err = StatementError;

    fn from_str(text: &str) -> Result<Self, StatementError> {
        let mut lines = text.lines();
        if lines.next() != Some(TITLE) {
            return Err(StatementError);
        }
        let mut field = |key: &str| {
            let value = lines.next()?.strip_prefix(key)?.strip_prefix(' ')?;
            Some(value.to_owned())
        };
        let mut read = || {
            Some(Self {
                cluster: field("cluster")?.parse().ok()?,
                size: field("size")?.parse().ok()?,
                root: parse_hash(&field("root")?)?,
                until_us: field("until")?.parse().ok()?,
                source: field("source")?,
                by: [field("by")?, field("by")?],
            })
        };
        // Accept only the canonical text of the statement.
        read().filter(|statement| statement.to_string() == text).ok_or(StatementError)
    }
}

fn parse_hash(hex: &str) -> Option<Hash> {
    let mut parse_hash = [0; 32];
    if hex.len() != 64 || !hex.is_ascii() {
        return None;
    }
    for (at, byte) in parse_hash.iter_mut().enumerate() {
        *byte = u8::from_str_radix(&hex[2 * at..2 * at + 2], 16).ok()?;
    }
    Some(parse_hash)
}

/// The title, keys and numbers take less than 300 bytes, in addition to the three free texts.
const _: () = assert!(300 + 3 * MAX_STATEMENT_TEXT_BYTES <= MAX_REASON_BYTES);
/// A failover statement names two users by 32-digit ids, and nodes by ids of up to 20 digits.
const _: () = assert!(300 + 2 * 32 + 50 + 21 * MAX_VOTERS + MAX_OFFICE_BYTES <= MAX_REASON_BYTES);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statement_round_trips_and_rejects_non_canonical_text() {
        let statement = Statement {
            cluster: ClusterId::from_bytes([0x22; 16]),
            size: 1234,
            root: [0xab; 32],
            until_us: 1_766_272_800_123_456,
            source: "backup 20261220T232000.000Z-5f3a9c01".to_owned(),
            by: ["Ann Smith".to_owned(), "Bob Jones".to_owned()],
        };
        let text = statement.to_string();
        assert_eq!(text, include_str!("../../tests/golden/restored.txt"));
        assert_eq!(text.parse(), Ok(statement));
        for other in ["", "hansard restored record 2\n", &text[1..], &format!("{text}x"), &text.replace("ab", "AB")] {
            assert_eq!(other.parse::<Statement>(), Err(StatementError), "{other:?}");
        }
        assert!(
            is_valid_text("Ann Smith")
                && !is_valid_text(" ")
                && !is_valid_text("a\nb")
                && !is_valid_text(&"x".repeat(201))
        );
    }
}
