//! `hansard backup list`: lists the backups of all parts, and which of them can be restored.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Result;
use futures_util::TryStreamExt;
use hansard_domain::part::Part;

use super::catalog::{Catalog, RestorePoint, read_intact, shard_list};
use super::point::has_meta;
use super::repository::Repository;
use crate::exit::{Exit, Failure};
use crate::output::{Output, print, render};

pub(super) async fn run(places: &[String], output: Output) -> Result<Exit> {
    let catalog = Catalog::open(places).await?;
    let (mut rows, mut is_divided) = (Vec::new(), false);
    for repository in &catalog.repositories {
        let needs_others = repository.part != Part::ONLY
            || repository.newest().await.is_ok_and(|newest| {
                newest.is_some_and(|newest| !newest.others.is_empty() || !newest.unreachable().is_empty())
            });
        is_divided |= needs_others;
        for (chain, mut backups) in repository.chains().await? {
            backups.retain(|_, listed| listed.is_complete);
            let mut missing = BTreeMap::new();
            if needs_others && has_meta(repository.part) {
                missing = missing_shards(&catalog, repository, &chain, backups.keys().cloned().collect()).await?;
            }
            for (id, listed) in backups {
                let kind = if id == chain { "full" } else { "increment" };
                let mut json = serde_json::json!({"id": id, "kind": kind, "chain": chain, "bytes": listed.bytes});
                let mut key = String::new();
                // Only full backups show their key: there can be tens of thousands of incremental manifests.
                if id == chain {
                    key = match repository.read(&chain, &id).await {
                        Ok(full) => full.cluster_key.unwrap_or_else(|| "none".to_owned()),
                        Err(_) => "unknown".to_owned(),
                    };
                    json["key"] = key.as_str().into();
                }
                let mut row = vec![id.clone(), kind.to_owned(), listed.bytes.to_string(), key];
                if needs_others {
                    let missing = missing.get(&id);
                    json["part"] = repository.part.to_string().into();
                    json["restorable"] = missing.is_some_and(Vec::is_empty).into();
                    json["missing_shards"] = missing.cloned().unwrap_or_default().into();
                    let restorable = match missing {
                        Some(missing) if missing.is_empty() => "yes".to_owned(),
                        Some(missing) => format!("no: lacks {}", shard_list(missing)),
                        None if has_meta(repository.part) => "no: damaged".to_owned(),
                        None => "through part 0".to_owned(),
                    };
                    row.extend([repository.part.to_string(), restorable]);
                }
                if output == Output::Json {
                    print::line(&json.to_string())?;
                }
                row.resize(COLUMNS.len(), String::new());
                rows.push(row);
            }
        }
    }
    if output == Output::Table {
        render::table(&COLUMNS[..if is_divided { COLUMNS.len() } else { 4 }], rows)?;
    }
    if is_divided {
        match catalog.find(None, None, &|_| true).await {
            Err(error) if error.is::<Failure>() => eprintln!("warning: {error}"),
            found => drop(found?),
        }
    }
    Ok(Exit::Ok)
}

/// The last two columns appear only if restore points need several parts, or the newest lacks shards.
const COLUMNS: [&str; 6] = ["backup", "kind", "bytes", "key", "part", "restorable"];

/// Returns the shards that each backup among `ids` lacks, omitting those whose own chain is broken.
async fn missing_shards(
    catalog: &Catalog,
    repository: &Arc<Repository>,
    chain: &str,
    ids: Vec<String>,
) -> Result<BTreeMap<String, Vec<String>>> {
    let (mut manifests, mut missing) = (read_intact(repository, chain, ids), BTreeMap::new());
    while let Some(manifest) = manifests.try_next().await? {
        let point = RestorePoint::new(repository, manifest);
        missing.insert(point.manifest.id.clone(), catalog.missing(&point, &|_| true).await?);
    }
    Ok(missing)
}
