//! Serves the data that clients need to verify an audit log: checkpoints, hashes for proofs, and the authorised
//! signers.

use bytes::Bytes;
use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::meta::compliance::audit::{self, ListKind, RecordFilter};
use hansard_domain::tree::Hash;
use hansard_domain::{Refusal, ShardId, read};
use hansard_evidence::{Ledger, consistency, range_hash};
use hansard_proto::{
    audit_fields::{self, index_of_token, token_of_index},
    convert::{id_of_bytes, optional_timestamp},
    fields,
    rpc::Status,
    status, v1,
};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext};
use crate::{
    checkpoints::{Signed, voters},
    error::invalid,
    rpc::{caller::Principal, replicas::replica, reply},
};

/// The maximum number of pages of the audit log of `meta` that one call scans, so that the call is fast however long
/// the log is.
pub(super) const MAX_SCANNED_PAGES: usize = 20;

/// Returns the shard's newest checkpoint, if any, with a consistency proof from the caller's known checkpoint.
impl Read for v1::GetCheckpointsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetCheckpointsResponse, Status> {
        let known = audit_fields::known_checkpoints(&self.known)?;
        let (node, shard): (_, ShardId) = (cx.node, id_of_bytes("shard", &cx.call.shard)?);
        let replica = node.member.host.replica(shard).ok_or_else(|| reply::not_leader(None))?;
        if !replica.is_leader() {
            return Err(reply::not_leader(replica.leadership().borrow().leader));
        }
        let Some(Signed { checkpoint, note, made_us }) = node.checkpoints.newest(shard) else {
            return Ok(v1::GetCheckpointsResponse::default());
        };
        let known = known.into_iter().find(|(of, _)| *of == shard).map_or(0, |(_, size)| size);
        let prove = move |rows: &ShardRows| prove(rows, shard, known, checkpoint.size);
        let proof = replica.read_applied(prove).await.map_err(reply::reading)?;
        let voters = node.member.view().map(|view| voters(&view, shard)).unwrap_or_default();
        let checkpoint = v1::RecordCheckpoint {
            shard: shard.to_string(),
            note,
            consistency: proof.iter().map(|hash| Bytes::copy_from_slice(hash)).collect(),
            voters: voters.into_values().flatten().map(|voter| voter.to_string()).collect(),
            made: optional_timestamp(made_us),
        };
        Ok(v1::GetCheckpointsResponse { checkpoints: vec![checkpoint] })
    }
}

fn prove(rows: &ShardRows, shard: ShardId, old: u64, size: u64) -> Result<Vec<Hash>, StoreError> {
    let ranges = consistency(old, size).into_iter();
    ranges
        .map(|range| {
            range_hash(range, |at| {
                let hash = read::subtrees(rows, shard, at.height, at.index, 1)?.pop();
                Ok(hash.expect("a checkpoint covers only applied entries"))
            })
        })
        .collect()
}

/// Returns the hashes of complete subtrees. Any caller may read them, because they reveal nothing without the entries.
impl Read for v1::ListRecordHashesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListRecordHashesResponse, Status> {
        let shard = audit_fields::shard("shard", &self.shard)?;
        fields::items("subtrees", self.subtrees.len())?;
        if self.subtrees.iter().any(|at| at.height >= u64::BITS) {
            return Err(invalid(format!("a request can name at most {MAX_PAGE} hashes, with heights below 64")));
        }
        let replica = cx.node.member.host.replica(shard).ok_or_else(|| reply::not_leader(None))?;
        let size = replica.progress().record_size();
        if self.subtrees.iter().any(|at| at.index >= size >> at.height) {
            return Err(invalid("the audit log has no such subtree: request only subtrees that a checkpoint covers"));
        }
        let query = move |rows: &ShardRows| {
            let mut found = Vec::with_capacity(32 * self.subtrees.len());
            for at in self.subtrees {
                found.extend(read::subtrees(rows, shard, at.height, at.index, 1)?.concat());
            }
            Ok(found)
        };
        let found = replica.read_applied(query).await.map_err(reply::reading)?;
        Ok(v1::ListRecordHashesResponse { hashes: found.into() })
    }
}

/// Returns whether the caller is an operator or records officer, or works on a case.
pub(super) fn has_compliance_role(rows: &ShardRows, principal: Principal) -> Result<bool, StoreError> {
    let own = RecordFilter { person: Some(principal.person), ..RecordFilter::default() };
    Ok(principal.operator
        || audit::is_officer(rows, principal.person)?
        || !audit::list(rows, ListKind::Cases, &own, &[], 1)?.0.is_empty())
}

/// Returns the entries in the audit log of `meta` that name voters and signers.
impl Read for v1::ListSignersRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListSignersResponse, Status> {
        let (principal, from) = (cx.caller, index_of_token(&self.page_token)?);
        let query = move |rows: &ShardRows| {
            if !has_compliance_role(rows, principal)? {
                return Ok(Err(Refusal::NotOfficer));
            }
            let (mut next, mut found) = (from, Vec::new());
            for _ in 0..MAX_SCANNED_PAGES {
                let page = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
                if page.is_empty() {
                    return Ok(Ok((found, 0)));
                }
                next += page.len() as u64;
                let signer_entries = page.iter().filter(|entry| Ledger::is_affected_by(entry.header.kind));
                found.extend(signer_entries.map(|entry| Bytes::from(entry.encode())));
            }
            Ok(Ok((found, next)))
        };
        let found = replica(cx.node)?.read(query).await.map_err(reply::reading)?;
        let (entries, next) = found.map_err(status::from_refusal)?;
        Ok(v1::ListSignersResponse { entries, next_page_token: token_of_index(next) })
    }
}
