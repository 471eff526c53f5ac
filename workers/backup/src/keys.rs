//! Chooses the key for a new backup, and checks that a restore has the cluster keys that it needs.

use anyhow::{Context, Result, bail};
use hansard_record::Record;
use hansard_storage::{BackupKey, Keyring};

use super::manifest::Manifest;

/// Gets a key from the nodes, or `None` if the cluster does not encrypt backups. `previous` is the id of the previous
/// backup's cluster key.
pub(super) async fn fetch(record: &Record, previous: Option<&str>) -> Result<Option<BackupKey>> {
    let responses = record.backup_keys().await?;
    let offered: Option<_> = responses.iter().map(|key| BackupKey::from_parts(&key.secret, &key.wrapped)).collect();
    choose(offered.context("received a corrupt backup key")?, previous)
}

/// Keeps the previous cluster key while any node uses it, so that a rotation causes only one full backup.
fn choose(offered: Vec<BackupKey>, previous: Option<&str>) -> Result<Option<BackupKey>> {
    if offered.is_empty() && previous.is_some() {
        bail!(
            "the previous backup is encrypted, but no reachable node has a cluster key; set cluster_key on all nodes, \
             or use a new --store for unencrypted backups"
        );
    }
    Ok(offered.into_iter().max_by_key(|key| Some(key.cluster_key().to_string().as_str()) == previous))
}

/// Fails if the backup needs a cluster key that is not in `ring`.
pub(super) fn require(backup: &Manifest, ring: Option<&Keyring>) -> Result<()> {
    match &backup.cluster_key {
        Some(id) if !ring.is_some_and(|ring| ring.has(id)) => bail!(
            "backup {} is encrypted with cluster key {id}; set --cluster-key to a key file that contains it, or \
             recover that file from an escrow copy with `hansard key restore`",
            backup.id
        ),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use hansard_storage::ClusterKey;

    use super::*;

    #[test]
    fn backups_change_key_once_per_rotation_and_stay_encrypted() {
        let key = |byte: u8| {
            let ring = Keyring::new(ClusterKey::new([byte; 32]));
            BackupKey::from_parts(&[9; 32], &BackupKey::wrap(&ring, &[9; 32])).unwrap()
        };
        let previous = key(1).cluster_key().to_string();
        for (offered, expected) in [([1, 2], 1), ([2, 1], 1), ([2, 2], 2)] {
            let chosen = choose(offered.map(key).to_vec(), Some(&previous)).unwrap().unwrap();
            assert_eq!(chosen.cluster_key(), key(expected).cluster_key());
        }
        assert!(choose(vec![key(1)], None).unwrap().is_some());
        assert!(choose(Vec::new(), None).unwrap().is_none());
        assert!(choose(Vec::new(), Some(&previous)).is_err());
    }
}
