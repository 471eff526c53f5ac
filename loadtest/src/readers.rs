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

/// People in a room, of whom a share reads. Those who don't would cost nothing, and are left out.
const IN_A_ROOM: u32 = 10;
/// For how long they may come in. Longer than any test.
const LIFE: Duration = Duration::from_secs(24 * 3_600);
/// Items that a reader takes at once, and marks together.
const BATCH: usize = 256;

/// People who read.
#[derive(Default)]
pub(crate) struct Readers {
    people: u32,
    marks: Arc<AtomicU64>,
    reading: JoinSet<Result<()>>,
}

impl Readers {
    /// Makes so many of a hundred of the people in each room read all of it from now on.
    pub(crate) async fn start(target: &Target, owner: &Client, share: u32, rooms: &[String]) -> Result<Self> {
        let mut readers = Self { people: (IN_A_ROOM * share).div_ceil(100), ..Self::default() };
        for number in 0..readers.people {
            let bot = owner.create_bot(&format!("reader {number}")).await?;
            let token = owner.create_token("load", &["chat".to_owned()], LIFE, &bot.id).await?;
            let client = target.connect_as(&token.secret).await?;
            for some in rooms.chunks(ROOMS_AT_ONCE) {
                let mut some = some.iter();
                let follows = connect::all(some.len(), || {
                    let (client, room) = (client.clone(), some.next().cloned().unwrap_or_default());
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

    /// Ends them, and says what they did; nothing where nobody was to read.
    pub(crate) fn report(mut self, report: &mut Report) {
        if self.people == 0 {
            return;
        }
        // Nobody stops by themselves unless something went wrong.
        while let Some(ended) = self.reading.try_join_next() {
            if let Ok(Err(error)) = ended {
                report.fail(format!("a reader failed: {error:#}"));
            }
        }
        report.add("readers_of_each_room", self.people);
        report.add("read_marks", self.marks.load(Ordering::Relaxed));
    }
}

/// Marks what comes, until the follow ends.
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
