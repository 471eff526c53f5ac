//! `load fill`: stores prose in a fixed set of rooms, so that several runs build a long history of the same rooms.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result};
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_client::{
    Client,
    v1::{RoomFilter, Visibility},
    wire::Issuer,
};
use tokio::time::Instant;

use super::{
    rng::{Draw, SeededRng},
    text::push_word,
};
use crate::{
    args::FillArgs,
    report::Report,
    target::{Target, with_target},
};

/// The number of concurrent sends. With more rooms than this, each message is stored in a block of its own.
const IN_FLIGHT: usize = 1_024;
/// An owner's rooms fit into one page of the room list, and into the daily quota.
const ROOMS_PER_OWNER: u32 = 200;
const TOKEN_LIFETIME: Duration = Duration::from_secs(24 * 3_600);

/// Runs the test; returns whether it passed.
pub(crate) async fn run(mut args: FillArgs) -> Result<bool> {
    args.common.for_load_tests = true;
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &FillArgs, target: &Target) -> Result<Report> {
    let advice = "this command creates users; use --dev, or the ready file of `hansard dev --for-load-tests`";
    let credentials = target.credentials.as_ref().context(advice)?;
    let issuer = Issuer::load(&credentials.issuer_key, &credentials.issuer, &credentials.audience)?;
    let mut rooms = Vec::new();
    for (number, first) in (0..args.rooms).step_by(ROOMS_PER_OWNER as usize).enumerate() {
        let token = issuer.token(&format!("load-fill-{number}"), "Load owner", TOKEN_LIFETIME);
        let owner = target.connect_as(&token).await.context("a room owner cannot sign in")?;
        let own = own_rooms(&owner, ROOMS_PER_OWNER.min(args.rooms - first) as usize).await?;
        rooms.extend(own.into_iter().enumerate().map(|(at, room)| (at, room, owner.clone())));
    }
    // Alternate between the owners, because each session limits its requests in flight.
    rooms.sort_by_key(|(at, ..)| *at);

    // Another run must not repeat the texts, because repetitions would compress.
    let (started, run) = (Instant::now(), UNIX_EPOCH.elapsed()?.as_micros() as u64);
    let mut rng = SeededRng::new(args.common.seed, Draw::Text, 0, run);
    let sends = stream::iter(rooms.iter().cycle().take(args.messages as usize))
        .map(|(_, room, owner)| owner.send(room, prose(&mut rng, args.bytes as usize)));
    let acked = sends.buffer_unordered(IN_FLIGHT).try_fold(0_u64, async |acked, _| Ok(acked + 1)).await;
    let acked = acked.context("cannot store the messages")?;

    let mut report = Report::new("fill", &args.common);
    report.add("rooms", rooms.len());
    report.add("bytes", args.bytes);
    report.add("acked", acked);
    report.add_rounded("rate", acked as f64 / started.elapsed().as_secs_f64());
    Ok(report)
}

/// Returns `count` rooms of an owner, and creates those that no earlier run has created.
async fn own_rooms(owner: &Client, count: usize) -> Result<Vec<String>> {
    let listed = owner.list_rooms(RoomFilter::Joined, count as i32, "").await.context("cannot list the rooms")?.rooms;
    let missing = stream::iter(listed.len()..count).map(|_| owner.create_room("filled", "", Visibility::Private));
    let created: Vec<_> = missing.buffer_unordered(64).try_collect().await.context("cannot create the rooms")?;
    Ok(listed.into_iter().chain(created).map(|room| room.id).collect())
}

fn prose(rng: &mut SeededRng, bytes: usize) -> String {
    let mut text = String::with_capacity(bytes + 12);
    while text.len() < bytes {
        push_word(&mut text, rng);
        text.push(' ');
    }
    text.truncate(bytes - 1);
    text.push('.');
    text
}
