//! Finds restore points, and the chains that contain their shards, across all parts of one or more stores.
//!
//! Every backup that contains `meta` is a restore point. It is complete if each shard that it lists under `others` is
//! in some chain that begins before the shard's position and ends after it. A restore to a time between two points may
//! need an earlier chain too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::{Context, Result};
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_domain::bug::{self, Bug};
use hansard_node::rebuild::Erasure;
use hansard_objects::ObjectsError;
use tokio::sync::OnceCell;

use super::erasures;
use super::log_gaps::LogGap;
use super::manifest::{Manifest, Shard};
use super::point::has_meta;
use super::repository::Repository;
use super::source::Source;

/// The number of manifests read concurrently.
const READ_CONCURRENCY: usize = 32;

/// The newest restore points are normally incomplete until the other parts have taken their next backup. A part counts
/// as missing if it lags by more than this many backups and by more than [`MAX_LAG_US`].
const MAX_LAG_BACKUPS: usize = 2;
const MAX_LAG_US: i64 = 3_600 * 1_000_000;

/// The most shards that a message names.
const MAX_NAMED_SHARDS: usize = 10;

/// Selects the shards that a restore point must have. `meta` is always needed.
pub(super) type ShardFilter<'a> = &'a dyn Fn(&Shard) -> bool;

pub(super) struct Catalog {
    pub(super) repositories: Vec<Arc<Repository>>,
    /// Loaded only for restore points that need other chains.
    spans: OnceCell<Vec<Span>>,
}

/// A backup that contains `meta`.
#[derive(Clone)]
pub(super) struct RestorePoint {
    repository: Arc<Repository>,
    pub(super) manifest: Manifest,
    /// An earlier time at which the restore stops, in microseconds UTC.
    pub(super) moment_us: Option<i64>,
}

/// The first and last backup of a chain.
struct Span {
    repository: Arc<Repository>,
    first: Manifest,
    last: Manifest,
    /// The last backup before any lost manifest, and the gaps. Loaded on demand, because that reads the entire chain.
    last_intact: OnceCell<(Option<Manifest>, Vec<LogGap>)>,
}

impl Span {
    fn begins_in_time(&self, point: &RestorePoint, shard: &str, position: &Shard) -> bool {
        // Rows cannot be rolled back, whereas a log from the shard's start can be replayed to any point.
        self.first.shards.get(shard).filter(|first| !first.from_start).is_none_or(|first| {
            position.reaches(first) && point.moment_us.is_none_or(|moment_us| self.first.until_us <= moment_us)
        })
    }

    /// Whether the chain has a shard's log up to `position`.
    async fn has_log_until(&self, point: &RestorePoint, shard: &str, position: &Shard) -> Result<bool> {
        Ok(self.first.cluster == point.manifest.cluster
            && self.last.shards.get(shard).is_some_and(|last| last.reaches(position))
            && self.is_intact_until(shard, position, point.moment_us).await?)
    }

    /// Whether a shard's log in this chain ends exactly where the incremental backups of `next` begin.
    async fn is_continued_by(&self, next: &Span, point: &RestorePoint, shard: &str) -> Result<bool> {
        let Some(start) = next.first.shards.get(shard) else { return Ok(false) };
        Ok(Arc::ptr_eq(&self.repository, &next.repository)
            && self.last.shards.get(shard).is_some_and(|last| start.reaches(last))
            && self.has_log_until(point, shard, start).await?)
    }

    /// Whether the chain has all manifests up to a position that it covers, and no gap there.
    async fn is_intact_until(&self, shard: &str, position: &Shard, moment_us: Option<i64>) -> Result<bool> {
        let load = async {
            let chain = &self.first.chain;
            let ids = self.repository.objects.folders(chain).await?;
            let (mut manifests, mut last) = (read_intact(&self.repository, chain, ids), None);
            let mut gaps = Vec::new();
            while let Some(manifest) = manifests.try_next().await? {
                gaps.extend(last.iter().flat_map(|last| LogGap::between(last, &manifest)));
                last = Some(manifest);
            }
            anyhow::Ok((last, gaps))
        };
        let (last, gaps) = self.last_intact.get_or_try_init(|| load).await?;
        Ok(last.as_ref().and_then(|last| last.shards.get(shard)).is_some_and(|last| last.reaches(position))
            && !gaps.iter().any(|gap| gap.shard == shard && gap.contains(position, moment_us)))
    }
}

impl Catalog {
    pub(super) async fn open(places: &[String]) -> Result<Self> {
        let mut repositories = Vec::new();
        for place in places {
            repositories.extend(Repository::open(place)?.all_parts().await?.into_iter().map(Arc::new));
        }
        Ok(Self::new(repositories))
    }

    pub(super) fn new(repositories: Vec<Arc<Repository>>) -> Self {
        Self { repositories, spans: OnceCell::new() }
    }

    fn with_meta(&self) -> impl Iterator<Item = &Arc<Repository>> {
        self.repositories.iter().filter(|repository| has_meta(repository.part))
    }

    async fn spans(&self) -> Result<&[Span]> {
        let load = async {
            let mut spans = Vec::new();
            for repository in &self.repositories {
                for chain in repository.newest_first().await? {
                    let Some(first) = readable(repository, &chain, &chain).await? else { continue };
                    for id in repository.objects.folders(&chain).await?.iter().rev() {
                        if let Some(last) = readable(repository, &chain, id).await? {
                            let last_intact = OnceCell::new();
                            spans.push(Span { repository: repository.clone(), first, last, last_intact });
                            break;
                        }
                    }
                }
            }
            anyhow::Ok(spans)
        };
        Ok(self.spans.get_or_try_init(|| load).await?)
    }

    /// Returns the indexes of the spans from which a shard can be restored to `position`, newest first.
    async fn spans_with(&self, point: &RestorePoint, shard: &str, position: &Shard) -> Result<Option<Vec<usize>>> {
        let spans = self.spans().await?;
        for (at, span) in spans.iter().enumerate() {
            if span.begins_in_time(point, shard, position) && span.has_log_until(point, shard, position).await? {
                return Ok(Some(vec![at]));
            }
        }
        if point.moment_us.is_none() {
            return Ok(None);
        }
        // A chain that began after the requested time has only the end of the log. The chains before it have the rest.
        for (end, span) in spans.iter().enumerate().rev() {
            if !span.has_log_until(point, shard, position).await? {
                continue;
            }
            for (at, pair) in spans.windows(2).enumerate().skip(end) {
                if !pair[1].is_continued_by(&pair[0], point, shard).await? {
                    break;
                }
                if pair[1].begins_in_time(point, shard, position) {
                    return Ok(Some((end..=at + 1).collect()));
                }
            }
        }
        Ok(None)
    }

    /// Returns the time of the newest point that is complete. A shard that the point's site may not store counts as
    /// present, unless `elsewhere` has a smaller audit log size for its ordinal.
    pub(super) async fn last_complete_us(&self, elsewhere: &BTreeMap<usize, u64>) -> Result<Option<i64>> {
        let lags =
            |shard: &Shard| shard.ordinal.and_then(|at| elsewhere.get(&at)).is_some_and(|size| *size < shard.size);
        for repository in self.with_meta() {
            for chain in repository.newest_first().await? {
                let ids = repository.objects.folders(&chain).await?;
                let (mut manifests, mut found) = (read_intact(repository, &chain, ids), None);
                while let Some(manifest) = manifests.try_next().await? {
                    let point = RestorePoint::new(repository, manifest);
                    let site = point.manifest.site.as_deref().unwrap_or_default();
                    let wanted = |shard: &Shard| shard.unreachable || shard.allows_site(site) || lags(shard);
                    if self.missing(&point, &wanted).await?.is_empty() {
                        found = Some(point.manifest.until_us);
                    }
                }
                if found.is_some() {
                    return Ok(found);
                }
            }
        }
        Ok(None)
    }

    /// Whether no chain has a shard at this point.
    pub(super) async fn lacks(&self, point: &RestorePoint, shard: &str, position: &Shard) -> Result<bool> {
        let is_own = point.manifest.shards.contains_key(shard);
        Ok(position.unreachable || (!is_own && self.spans_with(point, shard, position).await?.is_none()))
    }

    /// Returns the names of the wanted shards that no chain has at this point.
    pub(super) async fn missing(&self, point: &RestorePoint, wanted: ShardFilter<'_>) -> Result<Vec<String>> {
        let mut missing: Vec<&Shard> = Vec::new();
        for (shard, position) in point.manifest.positions() {
            if wanted(position) && self.lacks(point, shard, position).await? {
                missing.push(position);
            }
        }
        missing.sort_by_key(|position| position.ordinal);
        Ok(missing.into_iter().map(Shard::name).collect())
    }

    /// Finds the restore point with `id`, the one that covers `moment_us`, or else the newest that is complete.
    pub(super) async fn find(
        &self,
        id: Option<&str>,
        moment_us: Option<i64>,
        wanted: ShardFilter<'_>,
    ) -> Result<RestorePoint> {
        let (mut found, mut not_found) = (Vec::new(), None);
        for repository in self.with_meta() {
            match repository.find(id, moment_us).await {
                Ok(manifest) => found.push(RestorePoint::new(repository, manifest).at(moment_us)),
                // An empty top level must not hide the reason that a part gives.
                Err(error) if error.is::<Failure>() => {
                    if not_found.is_none() || !repository.newest_first().await?.is_empty() {
                        not_found = Some(error);
                    }
                }
                Err(error) => return Err(error),
            }
        }
        found.sort_by_key(|point| std::cmp::Reverse(point.progress()));
        let Some(newest) = found.first() else {
            return Err(self.explain_absence(id, not_found.context("no backup store was given")?).await?);
        };
        if found.iter().any(|point| point.manifest.cluster != newest.manifest.cluster) {
            let why = "the stores contain backups of different clusters; pass those of one cluster with --store, and \
                 the others with --erased-in";
            return Err(Failure::refused(why).into());
        }
        let missing = self.missing(newest, wanted).await?;
        if missing.is_empty() {
            return Ok(newest.clone());
        }
        let incomplete = incomplete(&newest.manifest.id, &missing);
        let advice = "check that every part takes backups, and pass each site's store with --store";
        if id.is_none() && moment_us.is_none() {
            let Some((complete, skipped)) = self.newest_complete(&found, wanted).await? else {
                return Err(Failure::refused(format!("{incomplete}. No earlier backup is complete; {advice}")).into());
            };
            let Manifest { id, until, until_us, .. } = &complete.manifest;
            let fallback = format!("The newest complete backup is {id}, from {until}");
            if skipped > MAX_LAG_BACKUPS && newest.manifest.until_us - until_us > MAX_LAG_US {
                return Err(Failure::refused(format!("{incomplete}; {advice}. {fallback}; name it to use it")).into());
            }
            eprintln!("note: {incomplete}. {fallback}");
            return Ok(complete);
        }
        for point in &found[1..] {
            if self.missing(point, wanted).await?.is_empty() {
                return Ok(point.clone());
            }
        }
        if newest.moment_us.is_some() && self.missing(&newest.clone().at(None), wanted).await?.is_empty() {
            let (shards, until) = (shard_list(&missing), &newest.manifest.until);
            let why = format!("no backup has {shards} at that time; the next complete point is --moment {until}");
            return Err(Failure::refused(why).into());
        }
        Err(Failure::refused(format!("{incomplete}; {advice}, or choose a complete one from `hansard backup list`"))
            .into())
    }

    /// Returns a more specific error than `not_found` if only parts without `meta` match.
    async fn explain_absence(&self, id: Option<&str>, not_found: anyhow::Error) -> Result<anyhow::Error> {
        for repository in self.with_meta().filter(|_| id.is_none()) {
            if repository.newest().await?.is_some() {
                return Ok(not_found);
            }
        }
        for repository in self.repositories.iter().filter(|repository| !has_meta(repository.part)) {
            if let Ok(found) = repository.find(id, None).await {
                let why = format!(
                    "backup {} has only part {}, without the meta shard; a restore needs a backup of part 0",
                    found.id, repository.part
                );
                return Ok(Failure::refused(why).into());
            }
        }
        Ok(not_found)
    }

    /// Returns the newest complete point in the repositories of `newest`, and the number of incomplete ones after it.
    async fn newest_complete(
        &self,
        newest: &[RestorePoint],
        wanted: ShardFilter<'_>,
    ) -> Result<Option<(RestorePoint, usize)>> {
        let (mut best, mut skipped): (Option<RestorePoint>, usize) = (None, 0);
        for RestorePoint { repository, .. } in newest {
            'repository: for chain in repository.newest_first().await? {
                let mut ids = repository.objects.folders(&chain).await?;
                ids.reverse();
                let mut manifests = read_all(repository, &chain, ids);
                while let Some(manifest) = manifests.try_next().await? {
                    let point = RestorePoint::new(repository, manifest);
                    if best.as_ref().is_some_and(|best| best.progress() >= point.progress()) {
                        break 'repository;
                    }
                    if self.missing(&point, wanted).await?.is_empty() {
                        best = Some(point);
                        break 'repository;
                    }
                    skipped += 1;
                }
            }
        }
        Ok(best.map(|best| (best, skipped)))
    }

    /// Returns the backups from which each of `shards` is restored to `point`.
    pub(super) async fn sources(&self, point: &RestorePoint, shards: &[ShardId]) -> Result<BTreeMap<ShardId, Source>> {
        // The key is the indexes of the spans, or `None` for the point's own chain.
        let mut by_chains: BTreeMap<Option<Vec<usize>>, Vec<ShardId>> = BTreeMap::new();
        for &shard in shards {
            let (name, position) = (shard.to_string(), point.manifest.position(shard)?);
            if position.unreachable {
                return Err(Failure::refused(incomplete(&point.manifest.id, &[position.name()])).into());
            }
            let mut spans = None;
            if !point.manifest.shards.contains_key(&name) {
                let found = self.spans_with(point, &name, position).await?;
                spans =
                    Some(found.ok_or_else(|| Failure::refused(incomplete(&point.manifest.id, &[position.name()])))?);
            }
            by_chains.entry(spans).or_default().push(shard);
        }
        let mut sources = BTreeMap::new();
        for (spans, shards) in by_chains {
            let (repository, lineage) = match spans {
                None => (&point.repository, point.repository.lineage(point.manifest.clone()).await?),
                Some(indexes) => {
                    let all = self.spans().await?;
                    let spans: Vec<&Span> = indexes.iter().map(|at| &all[*at]).collect();
                    (&all[indexes[0]].repository, joined_lineage(&spans, &point.manifest, &shards).await?)
                }
            };
            let source = Source { repository: repository.clone(), lineage: lineage.into() };
            for shard in shards {
                sources.insert(shard, source.without_gaps(shard, &point.manifest, point.moment_us)?);
            }
        }
        Ok(sources)
    }

    /// Collects the erasures that the backups of all parts list after `point`. See [`erasures::since`].
    pub(super) async fn erasures_since(&self, point: &RestorePoint) -> Result<Vec<Erasure>> {
        let mut found = Vec::new();
        for repository in &self.repositories {
            if has_meta(repository.part) || !bug::is(Bug::ErasureOfOtherPartForgotten) {
                found.extend(erasures::since(repository, &point.manifest, point.until_us()).await?);
            }
        }
        Ok(found)
    }
}

impl RestorePoint {
    pub(super) fn new(repository: &Arc<Repository>, manifest: Manifest) -> Self {
        Self { repository: repository.clone(), manifest, moment_us: None }
    }

    /// Stops the restore at `moment_us`, if that is before the backup point.
    pub(super) fn at(self, moment_us: Option<i64>) -> Self {
        Self { moment_us: moment_us.filter(|moment_us| *moment_us < self.manifest.until_us), ..self }
    }

    /// Returns the time up to which the restored data is complete, in microseconds UTC.
    pub(super) fn until_us(&self) -> i64 {
        self.moment_us.unwrap_or(self.manifest.until_us)
    }

    /// Orders the points of one cluster, whichever shards their own backups contain.
    fn progress(&self) -> (u64, u128) {
        // `meta` comes first, because an unreachable shard has no position, and a lost one restarts its log.
        let meta = self.manifest.shard(ShardId::META).map_or(0, |meta| meta.index);
        (meta, self.manifest.positions().map(|(_, shard)| u128::from(shard.index)).sum())
    }
}

/// Lists shard names, shortening a long list.
pub fn shard_list(names: &[String]) -> String {
    let named = names[..names.len().min(MAX_NAMED_SHARDS)].join(", ");
    match names.len() {
        1 => format!("shard {named}"),
        count if count <= MAX_NAMED_SHARDS => format!("shards {named}"),
        count => format!("shards {named} and {} more", count - MAX_NAMED_SHARDS),
    }
}

fn incomplete(id: &str, missing: &[String]) -> String {
    format!(
        "backup {id} is incomplete: no other part has {} at that point (a restore can proceed with --allow-older-shards or \
         --give-up-shard)",
        shard_list(missing)
    )
}

/// Reads a manifest. Returns `None` if the backup is unfinished or its manifest is damaged.
async fn readable(repository: &Repository, chain: &str, id: &str) -> Result<Option<Manifest>> {
    match repository.read_if_complete(chain, id).await {
        Err(error) if !error.is::<ObjectsError>() => Ok(None),
        read => read,
    }
}

/// Streams the readable manifests among `ids`, in that order.
fn read_all<'a>(
    repository: &'a Repository,
    chain: &'a str,
    ids: Vec<String>,
) -> impl Stream<Item = Result<Manifest>> + Unpin + 'a {
    let read = stream::iter(ids).map(move |id| async move { readable(repository, chain, &id).await });
    Box::pin(read.buffered(READ_CONCURRENCY).try_filter_map(|manifest| std::future::ready(Ok(manifest))))
}

/// Like [`read_all`], but omits the backups that depend on a lost manifest. `ids` must be in ascending order.
pub(super) fn read_intact<'a>(
    repository: &'a Repository,
    chain: &'a str,
    ids: Vec<String>,
) -> impl Stream<Item = Result<Manifest>> + Unpin + 'a {
    let mut intact: BTreeSet<String> = BTreeSet::new();
    Box::pin(read_all(repository, chain, ids).try_filter(move |manifest: &Manifest| {
        let is_intact = manifest.after.as_ref().is_none_or(|after| intact.contains(after));
        if is_intact {
            intact.insert(manifest.id.clone());
        }
        std::future::ready(is_intact)
    }))
}

/// Returns the backups that take `shards` to their positions in `target`. `spans` continue one another, and are given
/// newest first. Only the oldest contributes its full backup.
async fn joined_lineage(spans: &[&Span], target: &Manifest, shards: &[ShardId]) -> Result<Vec<Manifest>> {
    let (mut joined, mut target) = (Vec::new(), target);
    for span in spans {
        let mut lineage = span.repository.lineage(first_reaching(span, target, shards).await?).await?;
        lineage.extend(joined.into_iter().skip(1));
        (joined, target) = (lineage, &span.first);
    }
    Ok(joined)
}

/// Returns the first backup of a chain in which `shards` reach their positions in `target`, so that damage to later
/// ones does not matter.
async fn first_reaching(span: &Span, target: &Manifest, shards: &[ShardId]) -> Result<Manifest> {
    let positions = shards.iter().map(|shard| Ok((*shard, target.position(*shard)?)));
    let positions: Vec<(ShardId, &Shard)> = positions.collect::<Result<_>>()?;
    let chain = &span.first.chain;
    let mut manifests = read_intact(&span.repository, chain, span.repository.objects.folders(chain).await?);
    while let Some(manifest) = manifests.try_next().await? {
        if positions.iter().all(|(shard, position)| manifest.shard(*shard).is_ok_and(|copy| copy.reaches(position))) {
            return Ok(manifest);
        }
    }
    Ok(span.last.clone())
}
