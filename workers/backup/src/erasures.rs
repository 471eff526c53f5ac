//! Each backup lists the content that was erased or has expired since the previous backup, so that restoring to an
//! earlier time does not bring erased content back.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use anyhow::{Context, Result};
use data_encoding::HEXLOWER;
use futures_util::{StreamExt, stream};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::identity::social::SocialAction;
use hansard_domain::meta::{MetaAction, MetaCommand};
use hansard_domain::tree::Hash;
use hansard_domain::{Content, Kind, Selector, ShardId, content};
use hansard_node::rebuild::{self, Contents};
use hansard_record::{Record, Run};

use super::manifest::{ErasedHeldTexts, ErasedMessages, Manifest, Shard, format_time};
use super::repository::{Repository, start_time_s};

/// The number of manifests read concurrently. There may be one for each minute of a month.
const READ_CONCURRENCY: usize = 32;

/// An upper bound on the time from a backup's start, which is in its id, to its backup point.
const MAX_BACKUP_DURATION: Duration = Duration::from_secs(7 * 86_400);

/// The erased content that a backup lists for one shard.
pub(super) struct Listed {
    pub(super) messages: Vec<ErasedMessages>,
    pub(super) held_texts: Vec<ErasedHeldTexts>,
    /// The users whose avatars were erased, each with the legal ground.
    pub(super) avatars: BTreeMap<String, String>,
}

const ERASURES: [Kind; 4] = [Kind::Erased, Kind::UnsaidErased, Kind::EntryErased, Kind::ProfileErased];

/// Finds the erasures and expiries among entries `from..to` of a shard's audit log.
pub(super) async fn between(record: &Record, shard: ShardId, from: u64, to: u64) -> Result<Listed> {
    find(record, shard, from..to, &[&ERASURES[..], &[Kind::Expired]].concat()).await
}

/// Finds the erasures on legal grounds among the first `size` entries of a shard's audit log.
pub(super) async fn all_legal(record: &Record, shard: ShardId, size: u64) -> Result<Listed> {
    let mut listed = find(record, shard, 0..size, &ERASURES).await?;
    listed.messages.retain(|erased| erased.ground.is_some());
    listed.held_texts.retain(|erased| erased.ground.is_some());
    Ok(listed)
}

async fn find(record: &Record, shard: ShardId, range: Range<u64>, kinds: &[Kind]) -> Result<Listed> {
    let (mut messages, mut held_texts) = (Vec::new(), Vec::new());
    let mut entries = record.entries(shard, range.clone()).select(kinds.iter().copied().map(Selector::Kind).collect());
    while let Some(entry) = entries.next().await? {
        if entry.header.kind == Kind::ProfileErased
            && let Some(MetaAction::Account(action)) = MetaCommand::of_entry(&entry).map(|command| command.action)
            && let AccountAction::Social(SocialAction::EraseProfile { index, ground, .. }) = action
            && !ground.is_empty()
        {
            held_texts.push(ErasedHeldTexts {
                items: leaves(record, shard, &index.to_string()).await?,
                ground: Some(ground),
            });
        }
        if !matches!(entry.header.kind, Kind::Erased | Kind::Expired | Kind::UnsaidErased | Kind::EntryErased) {
            continue;
        }
        let content = entry.content().and_then(|content| Content::decode(&content).ok()).unwrap_or_default();
        let target = entry.header.target.map(|index| index.to_string());
        let (Some(seqs), ground) = (content.gone.or(target), content.reason) else { continue };
        match entry.header.room {
            Some(room) => messages.push(ErasedMessages { room: room.to_string(), seqs, ground }),
            None => held_texts.push(ErasedHeldTexts { items: leaves(record, shard, &seqs).await?, ground }),
        }
    }
    Ok(Listed { messages, held_texts, avatars: avatars(record, shard, range).await? })
}

async fn avatars(record: &Record, shard: ShardId, range: Range<u64>) -> Result<BTreeMap<String, String>> {
    let mut avatars = BTreeMap::new();
    if shard != ShardId::META {
        return Ok(avatars);
    }
    let mut entries = record.entries(shard, range).select(vec![Selector::Kind(Kind::FaceErased)]);
    while let Some(entry) = entries.next().await? {
        if entry.header.kind == Kind::FaceErased
            && let Some(MetaAction::Account(action)) = MetaCommand::of_entry(&entry).map(|command| command.action)
            && let AccountAction::Social(SocialAction::EraseAvatar { person, ground, .. }) = action
        {
            avatars.insert(person.to_string(), ground);
        }
    }
    Ok(avatars)
}

/// Fetches the leaf hashes of the entries listed in `items`, such as `3,7-12`.
async fn leaves(record: &Record, shard: ShardId, items: &str) -> Result<BTreeMap<u64, String>> {
    let items = content::seqs(items).unwrap_or_default();
    let runs: Vec<Run> = items.iter().map(|item| Run { height: 0, first: *item, count: 1 }).collect();
    let hashes = record.tree(shard, &runs).await?;
    Ok(items.into_iter().zip(hashes.iter().map(|hash| HEXLOWER.encode(hash))).collect())
}

/// Collects the erasures on legal grounds that a repository's backups list after `moment_us`.
///
/// Expiries are not included: they may be due to a wrong clock or rule, and valid ones happen again after the restore.
/// An unreadable manifest is skipped with a note. `restored` is the backup being restored. A shard whose log is further
/// advanced counts as later, regardless of its backup's timestamp.
pub(super) async fn since(
    repository: &Repository,
    restored: &Manifest,
    moment_us: i64,
) -> Result<Vec<rebuild::Erasure>> {
    let begun_before_s = start_time_s(&restored.id).unwrap_or(i64::MAX);
    let from_s = begun_before_s.min(moment_us / 1_000_000) - MAX_BACKUP_DURATION.as_secs() as i64;
    let mut backups = Vec::new();
    for chain in repository.newest_first().await? {
        let mut late = repository.objects.folders(&chain).await?;
        late.retain(|id| start_time_s(id).is_some_and(|begun_s| begun_s > from_s));
        backups.extend(late.into_iter().map(|id| (chain.clone(), id)));
    }
    let read = backups.iter().map(|(chain, id)| async move { (id, repository.read_if_complete(chain, id).await) });
    let mut read = stream::iter(read.collect::<Vec<_>>()).buffered(READ_CONCURRENCY);
    let mut found = Vec::new();
    while let Some((id, manifest)) = read.next().await {
        let manifest = match manifest {
            Ok(Some(manifest)) => manifest,
            Ok(None) => continue,
            Err(error) => {
                eprintln!(
                    "note: content erased before backup {id} may reappear, because that backup's manifest cannot be \
                     read: {error:#}"
                );
                continue;
            }
        };
        for (shard, listed) in manifest.shards {
            let reached = restored.shards.get(&shard).or(restored.others.get(&shard));
            let is_further_advanced = manifest.cluster == restored.cluster
                && reached.is_none_or(|reached| (listed.term, listed.index) > (reached.term, reached.index));
            if manifest.until_us <= moment_us && !is_further_advanced {
                continue;
            }
            let erasures = parse_erasures(&shard, listed).with_context(|| {
                format!("backup {id}, taken at {}, has an invalid list of erasures", format_time(manifest.until_us))
            })?;
            found.extend(erasures);
        }
    }
    Ok(found)
}

/// Parses the erasures that a manifest lists for a shard. Returns `None` if the list is malformed.
fn parse_erasures(shard: &str, listed: Shard) -> Option<Vec<rebuild::Erasure>> {
    let shard: ShardId = shard.parse().ok()?;
    let messages =
        listed.gone.into_iter().filter_map(|ErasedMessages { room, seqs, ground }| Some((room, seqs, ground?)));
    let messages = messages.map(|(room, seqs, ground)| {
        let contents = Contents::Posted(room.parse().ok()?, content::seqs(&seqs)?);
        Some(rebuild::Erasure { contents, ground })
    });
    let held_texts = listed.unsaid.into_iter().filter_map(|ErasedHeldTexts { items, ground }| Some((items, ground?)));
    let held_texts = held_texts.map(|(items, ground)| {
        let leaf = |hex: &str| -> Option<Hash> { HEXLOWER.decode(hex.as_bytes()).ok()?.try_into().ok() };
        let items = items.into_iter().map(|(item, hex)| Some((item, leaf(&hex)?)));
        Some(rebuild::Erasure { contents: Contents::Unposted(shard, items.collect::<Option<_>>()?), ground })
    });
    let avatar = |(person, ground): (String, _)| {
        Some(rebuild::Erasure { contents: Contents::Avatar(person.parse().ok()?), ground })
    };
    messages.chain(held_texts).chain(listed.faces.into_iter().map(avatar)).collect()
}
