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
use crate::attached::{self, Present, attachment_path};
use crate::error::{ExportError, Result};
use crate::folder::{Folder, Writer};
use crate::formats::{self, Format};
use crate::masking::{Masks, is_masked};
use crate::production::Numbers;
use crate::{Manifest, line, proofs, shard_file_name, sums};

/// An auditor's connection to the cluster, through a client or from within a router.
pub trait Cluster {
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

pub struct Options {
    /// The case and reason for the audited access.
    pub look: Look,
    pub collection: String,
    /// The formats to write in addition to JSON Lines.
    pub formats: Vec<Format>,
    pub files: bool,
    /// The production numbering, if entries are to be numbered.
    pub numbers: Option<Numbers>,
    /// Whether to include notes and tags. They are omitted if there is a mask table, since they may quote masked text.
    pub notes: bool,
    /// The mask table's CSV text, and its name for error messages.
    pub mask_table: Option<(String, String)>,
}

pub struct Written {
    pub manifest: Manifest,
    /// The omitted attachments, each with the reason.
    pub omitted: Vec<String>,
    /// The places where masked passages still appear unmasked.
    pub unmasked_occurrences: Option<String>,
}

/// Writes a collection as an export that `hansard audit verify` can check.
pub async fn write<C: Cluster>(cluster: &C, folder: Folder<'_>, options: &Options) -> Result<Written, C::Error> {
    let Options { look, collection, .. } = options;
    let wanted =
        ExportMessagesRequest { look: Some(look.clone()), collection: collection.clone(), ..Default::default() };
    let entries = messages(cluster, wanted).await?;
    let all: Vec<&RecordEntry> = entries.values().flat_map(BTreeMap::values).collect();
    let mut masking = options.mask_table.as_ref().map(|table| parse_masks(table, folder, &all)).transpose()?;
    let members = context::readers(cluster, look, &all).await?;
    let mut people = context::people(cluster, &all, masking.as_ref(), &members).await?;
    if let Some(masks) = &mut masking {
        masks.mask_people(&mut people).map_err(ExportError::Refused)?;
    }
    let (mut manifest, proved) = write_proved(cluster, folder, collection, &entries, masking.as_ref()).await?;
    manifest.members = members;
    manifest.titles = context::titles(cluster, look, &manifest.last_seqs).await?;
    if let Some(masks) = &masking {
        for (room, title) in &mut manifest.titles {
            title.name = masks.title(room, &title.name, &all);
        }
    }
    manifest.numbers.clone_from(&options.numbers);
    if options.notes && masking.is_none() {
        manifest.remarks = context::remarks(cluster, look, collection).await?;
    }
    people.write(folder)?;
    manifest.people = people.newest();
    let (mut present, mut omitted) = (BTreeMap::new(), Vec::new());
    for shard in entries.keys().filter(|_| options.files) {
        present.insert(*shard, write_files(cluster, look, folder, *shard, &mut omitted).await?);
    }
    formats::write(folder, &manifest, &options.formats, &people, &present).await?;
    let manifest = manifest.finish(folder, &proved)?;
    let names = manifest.titles.values().map(|title| &title.name).chain(people.texts()).chain([collection]);
    let names: BTreeSet<&str> = names.map(String::as_str).collect();
    let unmasked_occurrences = masking.and_then(|masking| masking.unmasked_occurrences(&all, names.into_iter()));
    Ok(Written { manifest, omitted, unmasked_occurrences })
}

/// Parses the mask table. Fails if the folder is not empty, since an earlier export could contain the unmasked text.
fn parse_masks((text, name): &(String, String), folder: Folder<'_>, entries: &[&RecordEntry]) -> Result<Masks> {
    let found = Masks::from_csv(text, entries).map_err(|error| ExportError::Refused(format!("{name}, {error}")))?;
    if folder.is_used() {
        let what = "is not empty, and may contain unmasked text; choose another folder";
        return Err(ExportError::Refused(format!("{} {what}", folder.display_path("").trim_end_matches('/'))));
    }
    Ok(found)
}

/// Encodes entries as JSON Lines, with the masks applied.
pub fn lines<'a>(entries: impl IntoIterator<Item = &'a RecordEntry>, masks: Option<&Masks>) -> Result<Vec<u8>> {
    let (entries, mut text) = (Vec::from_iter(entries), Vec::new());
    let mask = |entry: &RecordEntry| masks.and_then(|masks| masks.apply(entry));
    line::write_masked(&entries, mask, &mut text).map_err(ExportError::Unreadable)?;
    Ok(text)
}

/// Writes the lines and their proofs. Returns the manifest with their counts, and the shards that have a checkpoint.
async fn write_proved<C: Cluster>(
    cluster: &C,
    folder: Folder<'_>,
    collection: &str,
    entries: &Entries,
    masks: Option<&Masks>,
) -> Result<(Manifest, BTreeSet<ShardId>), C::Error> {
    let Signed { ends, signers, ledger } = signed(cluster, entries).await?;
    let meta = &ends.get(&ShardId::META).ok_or(ExportError::Unsigned)?.checkpoint;
    let manifest = Manifest::begin_collection(folder, &meta.origin.cluster.to_string(), collection)?;
    let mut read_to: BTreeMap<ShardId, u64> = ledger.shards().map(|shard| (shard, 0)).collect();
    read_to.extend(ends.iter().map(|(shard, end)| (*shard, end.checkpoint.size)));
    let mut proved = BTreeSet::new();
    for shard in read_to.keys() {
        let own = entries.get(shard);
        folder.put(&shard_file_name(*shard), &lines(own.into_iter().flat_map(BTreeMap::values), masks)?)?;
        let included = if *shard == ShardId::META { Some(&signers) } else { own };
        if let (Some(included), Some(end)) = (included, ends.get(shard)) {
            let hashes = hashes(cluster, *shard, &gaps(included.keys().copied(), end.checkpoint.size)).await?;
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
    omitted: &mut Vec<String>,
) -> Result<Present, C::Error> {
    let mut present = Present::new();
    for message in attached::messages(folder, shard)? {
        let message = message?;
        let attached::Message { room, seq, .. } = &message;
        for (file, position) in message.files() {
            let name = attachment_path(room, *seq, position, &file.name);
            let mut into = folder.create(&name)?;
            let mut why = match is_masked(&file) {
                true => Some("it is masked".to_owned()),
                false => cluster.download(look, &message, position, &mut into).await?,
            };
            into.sync().map_err(ExportError::from)?;
            if why.is_none() && sums::hash(folder, &name)? != HEXLOWER.encode(&file.sha256) {
                why = Some("the download does not match the recorded hash".to_owned());
            }
            match why {
                None => message.mark_present(position, &mut present),
                Some(why) => {
                    folder.remove(&name)?;
                    omitted.push(format!("omitted file {position} of message {seq} in room {room}: {why}"));
                }
            }
        }
    }
    Ok(present)
}
