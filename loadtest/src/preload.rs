//! `load append --preload-rooms` and `--preload-messages`: data that is stored before the measurement, and must not add
//! to its cost.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result};
use hansard_client::{Client, wire::Issuer};
use tokio::time::{Instant, sleep};

use crate::{
    args::AppendArgs,
    fill,
    history::verify_rooms,
    report::Report,
    target::Target,
    transcript::{ReadbackErrors, Texts},
};

/// The number of rooms if only `--preload-messages` is given.
const DEFAULT_ROOMS: u32 = 64;
/// The first number for preloaded rooms, far above the numbers that publishers use.
const FIRST_ROOM_NUMBER: u32 = 1 << 24;
/// The maximum number of rooms that are sampled and read back completely.
const SAMPLED_ROOMS: usize = 64;
/// The pause after preloading, so that compaction of that data does not count towards the test's cost.
const COMPACTION_PAUSE: Duration = Duration::from_secs(5);
/// The number of rooms that one user may create in a day.
const ROOM_QUOTA: u32 = 1_000;
const TOKEN_LIFETIME: Duration = Duration::from_secs(24 * 3_600);

#[derive(Default)]
pub(crate) struct Preloaded {
    rooms: usize,
    messages: u64,
    rooms_took: Duration,
    messages_took: Duration,
    found: ReadbackErrors,
}

fn room_count(args: &AppendArgs) -> u32 {
    if args.preload_rooms == 0 && args.preload_messages > 0 { DEFAULT_ROOMS } else { args.preload_rooms }
}

/// Whether the test has more rooms than the publishers' user may create.
pub(crate) fn exceeds_quota(args: &AppendArgs) -> bool {
    args.rooms + room_count(args) > ROOM_QUOTA
}

/// Returns the sessions that create the rooms. Above the quota, they belong to new users if the cluster allows that.
async fn owners(args: &AppendArgs, target: &Target, publishers: &[Client]) -> Result<Vec<Client>> {
    let Some(credentials) = target.credentials.as_ref().filter(|_| exceeds_quota(args)) else {
        return Ok(publishers.to_vec());
    };
    let issuer = Issuer::load(&credentials.issuer_key, &credentials.issuer, &credentials.audience)?;
    let (run, mut owners) = (UNIX_EPOCH.elapsed()?.as_micros(), Vec::new());
    for number in 0..room_count(args).div_ceil(ROOM_QUOTA) {
        let token = issuer.token(&format!("load-owner-{run}-{number}"), "Load owner", TOKEN_LIFETIME);
        owners.push(target.connect_as(&token).await.context("a room owner cannot sign in")?);
    }
    Ok(owners)
}

/// Stores the requested rooms and messages, and verifies a sample of the rooms.
pub(crate) async fn store(args: &AppendArgs, target: &Target, publishers: &[Client]) -> Result<Preloaded> {
    let count = room_count(args);
    if count == 0 {
        return Ok(Preloaded::default());
    }
    let started = Instant::now();
    let texts = Texts { seed: args.common.seed, room: FIRST_ROOM_NUMBER, bytes: args.bytes as usize };
    let rooms = fill::rooms(&owners(args, target, publishers).await?, count, texts).await?;
    let (rooms_took, started) = (started.elapsed(), Instant::now());
    let each = args.preload_messages.div_ceil(count.into());
    if each > 0 {
        fill::fill(&rooms, each).await.context("cannot preload the messages")?;
    }
    let messages_took = started.elapsed();
    let sample: Vec<_> = rooms.iter().step_by(rooms.len().div_ceil(SAMPLED_ROOMS)).cloned().collect();
    let found = verify_rooms(&sample).await.context("cannot read the preloaded messages")?;
    sleep(COMPACTION_PAUSE).await;
    Ok(Preloaded { rooms: rooms.len(), messages: fill::acked(&rooms), rooms_took, messages_took, found })
}

impl Preloaded {
    /// Adds the preload figures to the report, and fails it if the sampled rooms did not read back correctly.
    pub(crate) fn report(&self, report: &mut Report) {
        if self.rooms == 0 {
            return;
        }
        report.add("preloaded_rooms", self.rooms);
        report.add_rounded("preload_rooms_seconds", self.rooms_took.as_secs_f64());
        report.add("preloaded_messages", self.messages);
        report.add_rounded("preload_messages_seconds", self.messages_took.as_secs_f64());
        if self.found.has_violations() {
            report.fail(format!("preloaded messages are missing or out of place: {:?}", self.found));
        }
    }
}
