//! How the records stand, against what a program remembers: nobody can be shown another history than before.

use std::collections::BTreeSet;
use std::time::Duration;

use hansard_evidence::{Accepted, Checkpoint, History, Note, Origin, Refused, Verifier};
use hansard_proto::v1::{GetCheckpointsRequest, GetCheckpointsResponse, KnownCheckpoint};

use crate::{Client, ClientError};

/// Why a cluster's history is not believed.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryError {
    /// The call failed: nothing is known.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The history does not go on from what is remembered, or was not signed.
    #[error(transparent)]
    Refused(#[from] Refused),
}

/// Who leads a shard since a moment signs anew within a second: so often an older checkpoint is no sign of anything.
const ROUNDS: u32 = 5;

impl Client {
    /// Compares how the records stand with what `history` remembers, and remembers it from now on; by how many entries they have grown.
    /// Keep `history` (it is JSON for serde), and call this now and then: a record that was written anew, cut or left out meanwhile is refused.
    pub async fn check_history(&self, history: &mut History) -> Result<u64, HistoryError> {
        let mut grown = 0;
        for left in (0..ROUNDS).rev() {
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

    /// By how many entries the records have grown, and which is shorter than before, or not there at all.
    async fn compare_history(&self, history: &mut History) -> Result<(u64, Option<Refused>), HistoryError> {
        let before: Vec<Checkpoint> = history.checkpoints().collect();
        let known =
            before.iter().map(|known| KnownCheckpoint { shard: known.origin.shard.to_string(), size: known.size });
        let request = GetCheckpointsRequest { known: known.collect() };
        let told: GetCheckpointsResponse =
            self.call("hansard.v1.ClusterService/GetCheckpoints", &request, None).await?;
        let (mut grown, mut older, mut shown) = (0, None, BTreeSet::new());
        for told in told.checkpoints {
            let voters: Vec<Verifier> = told.voters.iter().filter_map(|voter| voter.parse().ok()).collect();
            let proof: Vec<_> = told.consistency.iter().filter_map(|hash| hash[..].try_into().ok()).collect();
            match history.accept(&told.note, &voters, &proof) {
                Ok(Accepted::First) => {}
                Ok(Accepted::Grown(by)) => grown += by,
                Err(refused @ Refused::Older { .. }) => older = Some(refused),
                Err(error) => return Err(error.into()),
            }
            // By what was signed: whoever tells a checkpoint could name another shard beside it.
            let note = Note::parse(&told.note).map_err(Refused::from)?;
            shown.insert(Checkpoint::parse(&note.text).map_err(Refused::from)?.origin);
        }
        Ok((grown, older.or_else(|| left_out(&before, &shown))))
    }
}

/// A record that is remembered and was not shown: with one that was written anew that would be the easiest way.
fn left_out(before: &[Checkpoint], shown: &BTreeSet<Origin>) -> Option<Refused> {
    // Another cluster may be remembered besides, as the one from before a restore: this one has none of its records.
    let is_here =
        |known: &&Checkpoint| shown.is_empty() || shown.iter().any(|origin| origin.cluster == known.origin.cluster);
    let lacks = before.iter().filter(is_here).find(|known| !shown.contains(&known.origin))?;
    Some(Refused::Older { log: format!("the audit log of shard {}", lacks.origin.shard), size: 0, known: lacks.size })
}
