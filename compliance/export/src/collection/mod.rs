//! Exports an auditor's collection: its messages, with their proofs. It uses ordinary client calls, each authorised by
//! the auditor's scopes, so it needs no worker certificate.

mod context;
mod recorded;

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::HEXLOWER;
use hansard_domain::ShardId;
use hansard_domain::read::RecordEntry;
use hansard_evidence::gaps;
use hansard_proto::v1::{ExportMessagesRequest, Look};
use prost::{Message, Name};

pub use self::recorded::{End, Entries, Signed, hashes, messages, signed};
use crate::attached::{self, Present, place_of};
use crate::blackened::{Blackened, is_black};
use crate::error::{ExportError, Result};
use crate::folder::{Folder, Writer};
use crate::formats::{self, Format};
use crate::production::Numbers;
use crate::{Manifest, line, lines_of, proofs, sums};

/// An auditor's connection to the cluster, through a client or from within a router.
pub trait Cluster {
    /// The error of a call or of the export.
    type Error: From<ExportError>;

    /// Calls a unary method by its path, such as `hansard.v1.AuditService/ListTalk`.
    fn call<Request: Message + Name, Response: Message + Name + Default>(
        &self,
        method: &str,
        request: &Request,
    ) -> impl Future<Output = Result<Response, Self::Error>>;

    /// Whether a call failed because the router runs an earlier release that lacks the method.
    fn lacks_method(_error: &Self::Error) -> bool {
        false
    }

    /// Downloads the attachment at `position` of a message, as a separate audited access. Returns the reason if the
    /// file may not be opened.
    fn download(
        &self,
        look: &Look,
        message: &attached::Message,
        place: usize,
        into: &mut Writer<'_>,
    ) -> impl Future<Output = Result<Option<String>, Self::Error>>;
}

/// The options of a collection export.
pub struct Options {
    /// The case and reason for the audited access.
    pub look: Look,
    /// The collection's name.
    pub collection: String,
    /// The formats to write in addition to JSON Lines.
    pub formats: Vec<Format>,
    /// Whether to include attachments.
    pub files: bool,
    /// The production numbering, if entries are to be numbered.
    pub numbers: Option<Numbers>,
    /// Whether to include notes and tags. They are omitted if there is a mask table, since they may quote masked text.
    pub notes: bool,
    /// The mask table's CSV text, and its name for error messages.
    pub blacken: Option<(String, String)>,
}

/// The result of a collection export.
pub struct Written {
    pub manifest: Manifest,
    /// The omitted attachments, each with the reason.
    pub left_out: Vec<String>,
    /// The places where masked passages still appear unmasked.
    pub elsewhere: Option<String>,
}

/// Writes a collection as an export that `hansard audit verify` can check.
pub async fn write<C: Cluster>(cluster: &C, folder: Folder<'_>, options: &Options) -> Result<Written, C::Error> {
    let Options { look, collection, .. } = options;
    let wanted =
        ExportMessagesRequest { look: Some(look.clone()), collection: collection.clone(), ..Default::default() };
    let entries = messages(cluster, wanted).await?;
    let all: Vec<&RecordEntry> = entries.values().flat_map(BTreeMap::values).collect();
    let blackened = options.blacken.as_ref().map(|table| blackened(table, folder, &all)).transpose()?;
    let (mut manifest, proved) = write_proved(cluster, folder, collection, &entries, blackened.as_ref()).await?;
    manifest.members = context::readers(cluster, look, &all).await?;
    manifest.titles = context::titles(cluster, look, &manifest.last_seqs).await?;
    if let Some(masks) = &blackened {
        for (room, title) in &mut manifest.titles {
            title.name = masks.title(room, &title.name, &all);
        }
    }
    manifest.numbers.clone_from(&options.numbers);
    if options.notes && blackened.is_none() {
        manifest.remarks = context::remarks(cluster, look, collection).await?;
    }
    let people = context::people(cluster, folder, &entries, &manifest).await?;
    people.write(folder)?;
    manifest.people = people.newest();
    let (mut present, mut left_out) = (BTreeMap::new(), Vec::new());
    for shard in entries.keys().filter(|_| options.files) {
        present.insert(*shard, write_files(cluster, look, folder, *shard, &mut left_out).await?);
    }
    formats::write(folder, &manifest, &options.formats, &people, &present).await?;
    let manifest = manifest.finish(folder, &proved)?;
    let names = manifest.titles.values().map(|title| &title.name).chain(people.texts()).chain([collection]);
    let names: BTreeSet<&str> = names.map(String::as_str).collect();
    let elsewhere = blackened.and_then(|blackened| blackened.elsewhere(&all, names.into_iter()));
    Ok(Written { manifest, left_out, elsewhere })
}

/// Parses the mask table. Fails if the folder is not empty, since an earlier export could contain the unmasked text.
fn blackened((text, name): &(String, String), folder: Folder<'_>, entries: &[&RecordEntry]) -> Result<Blackened> {
    let found = Blackened::of_text(text, entries).map_err(|wrong| ExportError::Refused(format!("{name}, {wrong}")))?;
    if folder.is_used() {
        let what = "is not empty, and may contain unmasked text; choose another folder";
        return Err(ExportError::Refused(format!("{} {what}", folder.shown("").trim_end_matches('/'))));
    }
    Ok(found)
}

/// Encodes entries as JSON Lines, with the masks applied.
pub fn lines<'a>(entries: impl IntoIterator<Item = &'a RecordEntry>, blackened: Option<&Blackened>) -> Result<Vec<u8>> {
    let (entries, mut text) = (Vec::from_iter(entries), Vec::new());
    let left = |entry: &RecordEntry| blackened.and_then(|blackened| blackened.left(entry));
    line::write_left(&entries, left, &mut text).map_err(ExportError::Unreadable)?;
    Ok(text)
}

/// Writes the lines and their proofs. Returns the manifest with their counts, and the shards that have a checkpoint.
async fn write_proved<C: Cluster>(
    cluster: &C,
    folder: Folder<'_>,
    collection: &str,
    entries: &Entries,
    blackened: Option<&Blackened>,
) -> Result<(Manifest, BTreeSet<ShardId>), C::Error> {
    let Signed { ends, signers, ledger } = signed(cluster, entries).await?;
    let meta = &ends.get(&ShardId::META).ok_or(ExportError::Unsigned)?.checkpoint;
    let manifest = Manifest::begin_collection(folder, &meta.origin.cluster.to_string(), collection)?;
    let mut read_to: BTreeMap<ShardId, u64> = ledger.shards().map(|shard| (shard, 0)).collect();
    read_to.extend(ends.iter().map(|(shard, end)| (*shard, end.checkpoint.size)));
    let mut proved = BTreeSet::new();
    for shard in read_to.keys() {
        let own = entries.get(shard);
        folder.put(&lines_of(*shard), &lines(own.into_iter().flat_map(BTreeMap::values), blackened)?)?;
        let there = if *shard == ShardId::META { Some(&signers) } else { own };
        if let (Some(there), Some(end)) = (there, ends.get(shard)) {
            let hashes = hashes(cluster, *shard, &gaps(there.keys().copied(), end.checkpoint.size)).await?;
            proofs::put(folder, *shard, &end.note, Some(&hashes.concat()))?;
            proved.insert(*shard);
        }
    }
    proofs::put_ledger(folder, &lines(signers.values(), None)?)?;
    Ok((manifest.counted(folder, &read_to)?, proved))
}

/// Writes the attachments of a shard's exported messages, and returns which are present.
async fn write_files<C: Cluster>(
    cluster: &C,
    look: &Look,
    folder: Folder<'_>,
    shard: ShardId,
    left_out: &mut Vec<String>,
) -> Result<Present, C::Error> {
    let mut present = Present::new();
    for message in attached::messages(folder, shard)? {
        let message = message?;
        let attached::Message { room, seq, .. } = &message;
        for (file, place) in message.files() {
            let name = place_of(room, *seq, place, &file.name);
            let mut into = folder.create(&name)?;
            let mut why = match is_black(&file) {
                true => Some("it is masked".to_owned()),
                false => cluster.download(look, &message, place, &mut into).await?,
            };
            into.sync().map_err(ExportError::from)?;
            if why.is_none() && sums::hash(folder, &name)? != HEXLOWER.encode(&file.sha256) {
                why = Some("the download does not match the recorded hash".to_owned());
            }
            match why {
                None => message.note(place, &mut present),
                Some(why) => {
                    folder.remove(&name)?;
                    left_out.push(format!("omitted file {place} of message {seq} in room {room}: {why}"));
                }
            }
        }
    }
    Ok(present)
}
