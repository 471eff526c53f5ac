//! `hansard worker witness`: stores the audit log's hashes and checkpoints where the cluster's administrators cannot
//! change them.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hansard_objects::Location;
use hansard_witness::{Destination, Folder, Room};

use super::process;
use crate::connect::ConnectArgs;
use crate::exit::{Exit, until_stopped};
use crate::lookup::rooms::room_id;
use crate::output::print;
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Args)]
pub(crate) struct WitnessArgs {
    /// The destination: a directory, or a bucket such as s3://BUCKET/PREFIX?region=eu-central-1. Prefer a bucket that
    /// forbids deletion.
    #[arg(long, value_name = "DIR|URL", required_unless_present = "room", conflicts_with = "room")]
    folder: Option<Location>,
    /// Post checkpoints to this room (id or name) in another cluster instead. Use a room in which no one else posts.
    /// --router and --token give access to that cluster.
    #[arg(long, value_name = "ROOM")]
    room: Option<String>,
    /// The interval between updates, in seconds [default: 10, or 3600 with --room].
    #[arg(long, value_name = "SECONDS")]
    every: Option<u64>,
    /// Copy the current state and exit.
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    common: WorkerArgs,
    #[command(flatten, next_help_heading = "Destination cluster")]
    other: ConnectArgs,
}

/// Witnesses new checkpoints until the process receives a stop signal, or only once with `--once`.
pub(super) async fn run(args: WitnessArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let _telemetry = process::init_telemetry(&telemetry, "witness")?;
    let (destination, destination_name, every) = match (&args.folder, &args.room) {
        (Some(folder), _) => (Destination::Folder(Folder::open(folder)?), folder.to_string(), 10),
        (None, room) => {
            let (client, room) = (args.other.connect().await?, room.as_deref().unwrap_or_default());
            let id = room_id(&client, room).await?;
            (Destination::Room(Room::open(client, id).await?), format!("room {room}"), 3_600)
        }
    };
    let every = Duration::from_secs(args.every.unwrap_or(every));
    until_stopped(async {
        if !args.once {
            match hansard_witness::run(record, destination, every).await? {}
        }
        let witnessed = hansard_witness::run_once(record, destination).await?;
        let (entries, shards) = (witnessed.values().sum::<u64>(), witnessed.len());
        print::line(&format!("witnessed {entries} entries from {shards} shards in {destination_name}"))?;
        Ok(Exit::Ok)
    })
    .await
}
