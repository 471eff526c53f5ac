//! `hansard audit export` and `hansard audit proof`: write an auditor's exports and their proofs. Both commands go
//! through a router, so they need no worker certificate.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::PathBuf;
use std::pin::Pin;
use std::task::{self, Poll};

use anyhow::{Context, Result};
use hansard_client::v1::{ExportMessagesRequest, Look, MessagePlace};
use hansard_client::{Client, ClientError, FilePlace, Message, Name};
use hansard_domain::record::leaf_hashes;
use hansard_domain::tree::Hash;
use hansard_evidence::{Subtree, TlogProof, cover, includes, inclusion, range_hash};
use hansard_export::collection::{self, Cluster, End, Options, Signed, Written, hashes, lines, messages, signed};
use hansard_export::production::Numbers;
use hansard_export::{Folder, Writer, attached};
use hansard_verify::entry_proof::proof_extra;
use tokio::io::AsyncWrite;

use super::args::{ExportArgs, ProofArgs};
use crate::exit::Failure;
use crate::output::print;
use crate::parse::format::formats;

struct RouterCluster<'a>(&'a Client);

impl Cluster for RouterCluster<'_> {
    type Error = anyhow::Error;

    async fn call<Request: Message + Name, Response: Message + Name + Default>(
        &self,
        method: &str,
        request: &Request,
    ) -> Result<Response> {
        Ok(self.0.call(method, request, None).await?)
    }

    fn lacks_method(error: &anyhow::Error) -> bool {
        error.downcast_ref::<ClientError>().is_some_and(|error| error.reason() == Some("METHOD_UNKNOWN"))
    }

    async fn download(
        &self,
        look: &Look,
        message: &attached::Message,
        place: usize,
        into: &mut Writer<'_>,
    ) -> Result<Option<String>> {
        let at = FilePlace { room: &message.room, seq: message.seq, file: place };
        match self.0.download_in_scope(look, at, &mut Blocking(into)).await {
            Ok(_) => Ok(None),
            // The virus scanner has blocked the file or not scanned it yet, so no user may open it.
            Err(error) if error.reason().is_some_and(|reason| reason.starts_with("FILE_")) => {
                Ok(Some(error.to_string()))
            }
            Err(error) => Err(error.into()),
        }
    }
}

/// Adapts a blocking writer to `AsyncWrite`. Blocking is harmless, because nothing else runs on the command's thread.
struct Blocking<W>(W);

impl<W: Write + Unpin> AsyncWrite for Blocking<W> {
    fn poll_write(mut self: Pin<&mut Self>, _: &mut task::Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(self.0.write(bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, _: &mut task::Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.0.flush())
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut task::Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}

/// Exports a collection to a directory that `hansard audit verify` can check.
pub(super) async fn collection(client: &Client, args: &ExportArgs) -> Result<()> {
    let read_mask_file = |path: &PathBuf| {
        let reading = || format!("cannot read {}", path.display());
        anyhow::Ok((hansard_runtime::text::read(path).with_context(reading)?, path.display().to_string()))
    };
    let options = Options {
        look: args.look.to_proto().unwrap_or_default(),
        collection: args.collection.clone(),
        formats: formats(&args.format),
        files: args.files,
        numbers: args.numbers.clone().map(|prefix| Numbers { prefix, first: args.first_number }),
        notes: !args.without_notes,
        mask_table: args.blacken.as_ref().map(read_mask_file).transpose()?,
    };
    let Written { manifest, omitted: left_out, unmasked_occurrences: elsewhere } =
        collection::write(&RouterCluster(client), Folder::Disk(&args.folder), &options).await?;
    left_out.iter().for_each(|file| eprintln!("note: {file}"));
    let (count, rooms) = (manifest.shards.values().map(|part| part.lines).sum::<u64>(), manifest.last_seqs.len());
    print::line(&format!("exported {count} entries from {rooms} rooms to {}", args.folder.display()))?;
    if !left_out.is_empty() {
        print::line(&format!("{} files were omitted", left_out.len()))?;
    }
    if let Some(places) = elsewhere {
        eprintln!("note: masked passages also appear in these places, where they are not masked:\n  {places}");
    }
    Ok(())
}

/// Writes the inclusion proof of one entry to a file, and prints the entry.
pub(super) async fn proof(client: &Client, args: ProofArgs) -> Result<()> {
    let (cluster, look, room, seq) = (&RouterCluster(client), args.look.to_proto(), args.room, args.seq);
    let wanted = vec![MessagePlace { room: room.clone(), seq }];
    let entries = messages(cluster, ExportMessagesRequest { look, messages: wanted, ..Default::default() }).await?;
    let Signed { mut ends, ledger, .. } = signed(cluster, &entries).await?;
    let all = entries.into_values().flat_map(BTreeMap::into_values);
    let entry =
        all.into_iter().find(|entry| entry.header.seq == Some(seq)).context("the server did not return the message")?;
    let (shard, index) = (entry.header.shard, entry.header.index);
    let End { checkpoint, note } = ends.remove(&shard).context("the message's shard has no checkpoint")?;
    let ranges = inclusion(index, checkpoint.size);
    let subtrees: Vec<Subtree> = ranges.iter().cloned().flat_map(cover).collect();
    let subtree_hashes = hashes(cluster, shard, &subtrees).await?;
    let hash_of = |at: Subtree| {
        let place = subtrees.iter().position(|other| *other == at);
        place.map(|place| subtree_hashes[place]).context("the server did not return a hash that the proof needs")
    };
    let proof = ranges.into_iter().map(|range| range_hash(range, hash_of)).collect::<Result<Vec<Hash>>>()?;
    let leaf = leaf_hashes([(entry.header, &entry.body)].into_iter());
    if !leaf.iter().all(|leaf| includes(&checkpoint.root, checkpoint.size, index, leaf, &proof)) {
        return Err(Failure::refused("the message is not in the audit log that the nodes signed").into());
    }
    let file = args.file.unwrap_or_else(|| PathBuf::from(format!("{room}-{seq}.tlog-proof")));
    let line = String::from_utf8(lines([&entry], None)?)?;
    let extra = Some(proof_extra(&line, &ledger.voters(shard)));
    let proof = TlogProof { extra, index, hashes: proof, note };
    std::fs::write(&file, proof.to_string()).with_context(|| format!("cannot write {}", file.display()))?;
    eprintln!("wrote {}, which proves this entry (check it with `hansard audit verify`):", file.display());
    print::line(line.trim_end())
}
