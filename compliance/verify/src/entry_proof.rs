//! Verifies a file from `hansard audit proof`, which proves that one entry is in an audit log that the nodes signed.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, Result};
use hansard_command::exit::Failure;
use hansard_command::text;
use hansard_domain::record::leaf_hashes;
use hansard_evidence::{TlogProof, Verifier};

use super::entry::{self, ParsedEntry, position_of};
use super::imports::NOT_WITNESSED;
use super::report::{STRICT_FAILURE, UNVERIFIED_KEYS};
use super::trusted::TrustedState;

/// An entry whose proof is valid.
pub struct ProvedEntry {
    /// The entry, as a line of an export.
    pub line: String,
    /// The keys that signed the checkpoint.
    pub signers: Vec<String>,
    /// Says that the keys were not checked, unless they are trusted.
    pub unchecked: Option<&'static str>,
    pub summary: String,
}

/// Formats the extra data of a proof file: the entry's line, and the keys of the shard's voters.
pub fn proof_extra(line: &str, keys: &[Verifier]) -> String {
    let keys: String = keys.iter().map(|key| format!("{key}\n")).collect();
    format!("{}\n{keys}", line.trim_end())
}

/// Verifies a proof file. `line` is a file with the entry's line, for proofs that do not contain it.
pub fn verify(path: &Path, line: Option<&Path>, known: &TrustedState, strict: bool) -> Result<ProvedEntry> {
    let shown = path.display();
    let text = hansard_runtime::text::read(path).with_context(|| format!("cannot read {shown}"))?;
    let proof = TlogProof::parse(&text).map_err(|error| {
        Failure::usage(format!(
            "{shown} is neither a verifiable directory nor a file from `hansard audit proof` ({error})"
        ))
    })?;
    let extra = proof.extra.clone().unwrap_or_default();
    let (embedded_line, keys) = extra.split_once('\n').unwrap_or((&extra, ""));
    let entry_line = match line {
        Some(line) => hansard_runtime::text::read(line).with_context(|| format!("cannot read {}", line.display()))?,
        None => embedded_line.to_owned(),
    };
    if entry_line.trim().is_empty() {
        let what = "does not contain the entry that it proves; pass the line that `hansard audit proof` printed with --line \
             FILE";
        return Err(Failure::usage(format!("{shown} {what}")).into());
    }
    let refusal = |what: String| Failure::refused(format!("{shown} does not prove this entry: {what}"));
    let ParsedEntry { header, body, mask_reasons, .. } =
        entry::read(entry_line.trim_end().as_bytes()).map_err(refusal)?;
    if !mask_reasons.is_empty() {
        let what = "the line has masked passages, so its text cannot be proved; use the line that `hansard audit proof` \
             printed";
        return Err(refusal(what.to_owned()).into());
    }
    let leaf = leaf_hashes([(header, &body)].into_iter())[0];
    let found = proof.verify_inclusion(&leaf).map_err(|error| refusal(error.to_string()))?;
    let Some((note, checkpoint)) =
        found.filter(|(_, checkpoint)| (checkpoint.origin.shard, proof.index) == (header.shard, header.index))
    else {
        return Err(refusal("it is not in the signed audit log, or was changed afterwards".to_owned()).into());
    };

    // The list of voters is only the claim of the proof's author. There are at least as many voters as signatures.
    let voters: BTreeSet<Verifier> = keys.lines().map(str::parse).collect::<Result<_, _>>()?;
    let (history, voter_count) = (&known.history, voters.len().max(note.signatures.len()));
    let candidates: BTreeSet<Verifier> = if history.has_keys() { history.keys().collect() } else { voters };
    let signers: Vec<&Verifier> = candidates.iter().filter(|key| note.is_signed_by(key)).collect();
    if candidates.is_empty() {
        let what = "does not contain its signing keys; pass the output of `hansard audit keys` with --known FILE";
        return Err(Failure::usage(format!("{shown} {what}")).into());
    }
    if signers.len() <= voter_count / 2 {
        let with = if history.has_keys() { "trusted keys" } else { "their keys" };
        return Err(refusal(format!("only {} of {voter_count} nodes have signed with {with}", signers.len())).into());
    }
    let unchecked = (!history.has_keys()).then_some(UNVERIFIED_KEYS);
    if strict && unchecked.is_some() {
        return Err(Failure::refused(format!("{shown} {STRICT_FAILURE}: {UNVERIFIED_KEYS}")).into());
    }
    let mut summary = format!(
        "{shown} proves this entry: {}, dated {}, in an audit log of {} entries signed by {} of {voter_count} nodes. The \
         proof does not show later edits or deletions",
        position_of(&header),
        text::utc_time(header.time_us),
        checkpoint.size,
        signers.len(),
    );
    if header.is_imported() {
        summary += &format!(". The entry is an imported claim, dated by its import: {NOT_WITNESSED}");
    }
    summary.extend(unchecked.map(|what| format!(". Not checked: {what}")));
    let signers = signers.iter().map(ToString::to_string).collect();
    Ok(ProvedEntry { line: entry_line.trim_end().to_owned(), signers, unchecked, summary })
}
