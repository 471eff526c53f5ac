//! `load append --readers`: additional members who follow a room and mark each message as read, as the web client does.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use hansard_client::{Client, Follow, Item, Start};
use tokio::task::JoinSet;

use crate::{append::ROOMS_AT_ONCE, connect, report::Report, target::Target};

/// The nominal number of members per room, of whom a percentage reads. The others would cost nothing, and are not
/// created.
const MEMBERS_PER_ROOM: u32 = 10;
/// The lifetime of the readers' tokens, which is longer than any test.
const TOKEN_LIFETIME: Duration = Duration::from_secs(24 * 3_600);
/// The number of items that a reader receives at once and covers with one read mark.
const BATCH: usize = 256;

#[derive(Default)]
pub(crate) struct Readers {
    people: u32,
    marks: Arc<AtomicU64>,
    reading: JoinSet<Result<()>>,
}

impl Readers {
    /// Starts readers that follow every room from now on. `percent` is the share of each room's members who read.
    pub(crate) async fn start(target: &Target, owner: &Client, percent: u32, rooms: &[String]) -> Result<Self> {
        let mut readers = Self { people: (MEMBERS_PER_ROOM * percent).div_ceil(100), ..Self::default() };
        for number in 0..readers.people {
            let bot = owner.create_bot(&format!("reader {number}")).await?;
            let token = owner.create_token("load", &["chat".to_owned()], TOKEN_LIFETIME, &bot.id).await?;
            let client = target.connect_as(&token.secret).await?;
            for chunk in rooms.chunks(ROOMS_AT_ONCE) {
                let mut chunk = chunk.iter();
                let follows = connect::try_join_n(chunk.len(), || {
                    let (client, room) = (client.clone(), chunk.next().cloned().unwrap_or_default());
                    async move {
                        client.join(&room).await?;
                        Ok(client.follow(&room, Start::Now)?)
                    }
                });
                for follow in follows.await.context("the readers cannot join their rooms")? {
                    readers.reading.spawn(read(client.clone(), follow, readers.marks.clone()));
                }
            }
        }
        Ok(readers)
    }

    /// Returns the number of read marks so far.
    pub(crate) fn marks(&self) -> u64 {
        self.marks.load(Ordering::Relaxed)
    }

    /// Stops the readers and adds their figures to the report, if there are any readers.
    pub(crate) fn report(mut self, report: &mut Report) {
        if self.people == 0 {
            return;
        }
        // A reader only finishes early if it has failed.
        while let Some(ended) = self.reading.try_join_next() {
            if let Ok(Err(error)) = ended {
                report.fail(format!("a reader failed: {error:#}"));
            }
        }
        report.add("readers_of_each_room", self.people);
        report.add("read_marks", self.marks());
    }
}

/// Marks incoming events as read until the follow ends.
async fn read(client: Client, mut follow: Follow, marks: Arc<AtomicU64>) -> Result<()> {
    let mut items = Vec::with_capacity(BATCH);
    while follow.next_many(&mut items, BATCH).await > 0 {
        let mut newest = 0;
        for item in items.drain(..) {
            match item {
                Item::Event(event) => newest = event.seq,
                Item::Ended(error) => return Err(error.into()),
                _ => {}
            }
        }
        if newest > 0 {
            let marked = client.mark_read(follow.room(), newest).await?;
            ensure!(marked >= newest, "a read mark was set to {newest}, but is at {marked}");
            marks.fetch_add(1, Ordering::Relaxed);
        }
    }
    Ok(())
}
