//! `hansard backup list`: prints the backups of a store.

use anyhow::Result;
use hansard_backup::list::{ListedBackup, Listing, Restorable};
use hansard_backup::shard_list;
use serde_json::{Value, json};

use crate::exit::Exit;
use crate::output::{Output, print, render};

/// The last two columns appear only if restore points need several parts, or the newest lacks shards.
const COLUMNS: [&str; 6] = ["backup", "kind", "bytes", "key", "part", "restorable"];

pub(super) async fn run(places: &[String], output: Output) -> Result<Exit> {
    let (listing, mut rows) = (Listing::open(places).await?, Vec::new());
    let show = |backup| {
        match output {
            Output::Json => print::line(&to_json(backup).to_string())?,
            Output::Table => rows.push(to_row(backup)),
        }
        Ok(())
    };
    let is_divided = listing.visit(show).await?;
    if output == Output::Table {
        render::table(&COLUMNS[..if is_divided { COLUMNS.len() } else { 4 }], rows)?;
    }
    if is_divided && let Some(obstacle) = listing.obstacle().await? {
        eprintln!("warning: {obstacle}");
    }
    Ok(Exit::Ok)
}

fn kind(backup: &ListedBackup) -> &'static str {
    if backup.id == backup.chain { "full" } else { "increment" }
}

fn to_json(backup: ListedBackup) -> Value {
    let mut json = json!({"id": backup.id, "kind": kind(&backup), "chain": backup.chain, "bytes": backup.bytes});
    if let Some(key) = backup.key {
        json["key"] = key.into();
    }
    if let Some((part, restorable)) = backup.share {
        json["part"] = part.to_string().into();
        json["restorable"] = matches!(restorable, Restorable::Yes).into();
        json["missing_shards"] = if let Restorable::Lacks(shards) = restorable { shards } else { Vec::new() }.into();
    }
    json
}

fn to_row(backup: ListedBackup) -> Vec<String> {
    let kind = kind(&backup).to_owned();
    let mut row = vec![backup.id, kind, backup.bytes.to_string(), backup.key.unwrap_or_default()];
    if let Some((part, restorable)) = backup.share {
        let restorable = match restorable {
            Restorable::Yes => "yes".to_owned(),
            Restorable::Lacks(shards) => format!("no: lacks {}", shard_list(&shards)),
            Restorable::Damaged => "no: damaged".to_owned(),
            Restorable::ThroughFirstPart => "through part 0".to_owned(),
        };
        row.extend([part.to_string(), restorable]);
    }
    row.resize(COLUMNS.len(), String::new());
    row
}
