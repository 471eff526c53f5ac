//! Checks the audit logs against checkpoints that a program has stored, so that a rewritten history is detected.

use std::collections::BTreeSet;
use std::time::Duration;

use hansard_evidence::{Accepted, Checkpoint, History, Note, Origin, Refused, Verifier};
use hansard_proto::v1::{GetCheckpointsRequest, GetCheckpointsResponse, KnownCheckpoint};

use crate::{Client, ClientError};

/// The reason why a cluster's history could not be verified.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryError {
    /// The call failed, so nothing was verified.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The history is inconsistent with the stored checkpoints, or is not signed.
    #[error(transparent)]
    Refused(#[from] Refused),
}

/// The number of attempts before an older checkpoint counts as an error. A new leader may serve an older checkpoint,
/// but signs a new one within a second.
const MAX_ATTEMPTS: u32 = 5;

impl Client {
    /// Verifies the cluster's checkpoints against `history`, and updates `history`. Returns the number of new entries.
    ///
    /// Persist `history` (it serialises to JSON with serde) and call this periodically. The call fails if an audit log
    /// was rewritten, truncated or omitted since the last call.
    pub async fn check_history(&self, history: &mut History) -> Result<u64, HistoryError> {
        let mut grown = 0;
        for left in (0..MAX_ATTEMPTS).rev() {
            let (by, older) = self.compare_history(history).await?;
            grown += by;
            match older {
                None => break,
                Some(older) if left == 0 => return Err(older.into()),
                Some(_) => tokio::time::sleep(Duration::from_secs(1)).await,
            }
        }
        Ok(grown)
    }

    /// Returns the number of new entries, and a refusal if an audit log is shorter than before, missing, or not
    /// signed with enough trusted keys.
    async fn compare_history(&self, history: &mut History) -> Result<(u64, Option<Refused>), HistoryError> {
        let before: Vec<Checkpoint> = history.checkpoints().collect();
        let known =
            before.iter().map(|known| KnownCheckpoint { shard: known.origin.shard.to_string(), size: known.size });
        let request = GetCheckpointsRequest { known: known.collect() };
        let response: GetCheckpointsResponse =
            self.call("hansard.v1.ClusterService/GetCheckpoints", &request, None).await?;
        let (mut grown, mut older, mut shown) = (0, None, BTreeSet::new());
        for response in response.checkpoints {
            let voters: Vec<Verifier> = response.voters.iter().filter_map(|voter| voter.parse().ok()).collect();
            let proof: Vec<_> = response.consistency.iter().filter_map(|hash| hash[..].try_into().ok()).collect();
            match history.accept(&response.note, &voters, &proof) {
                Ok(Accepted::First) => {}
                Ok(Accepted::Grown(by)) => grown += by,
                // In a growing cluster, the checkpoints of other shards may introduce the keys of the new voters.
                Err(refused @ (Refused::Older { .. } | Refused::Unsigned { .. })) => older = Some(refused),
                Err(error) => return Err(error.into()),
            }
            // Take the shard from the signed note, because the unsigned field beside it could name a different shard.
            let note = Note::parse(&response.note).map_err(Refused::from)?;
            shown.insert(Checkpoint::parse(&note.text).map_err(Refused::from)?.origin);
        }
        Ok((grown, older.or_else(|| find_omitted(&before, &shown))))
    }
}

/// Finds a known audit log that the server omitted, which would be the easiest way to hide a rewrite.
fn find_omitted(before: &[Checkpoint], shown: &BTreeSet<Origin>) -> Option<Refused> {
    // Skip checkpoints of other clusters, such as the cluster before a restore: this cluster does not have their logs.
    let is_same_cluster =
        |known: &&Checkpoint| shown.is_empty() || shown.iter().any(|origin| origin.cluster == known.origin.cluster);
    let missing = before.iter().filter(is_same_cluster).find(|known| !shown.contains(&known.origin))?;
    Some(Refused::Older {
        log: format!("the audit log of shard {}", missing.origin.shard),
        size: 0,
        known: missing.size,
    })
}
