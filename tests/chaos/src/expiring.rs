//! A room with a retention of seconds, whose messages are erased while faults are active. The history records their
//! texts as empty, which is how the checker reads erased entries. So the checker reports any text that a replica still
//! has at the end.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_checker::Writer;
use hansard_checker::format::Kind;
use hansard_client::v1::Visibility;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use crate::load::{Recorder, connect};
use crate::rig::Rig;

const PAUSE: Duration = Duration::from_millis(500);
/// How long the writer retries a message.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);
/// The time allowed for the last message to be sent and erased, once all faults are repaired.
const ERASE_TIMEOUT: Duration = Duration::from_secs(120);
/// The number of recent entries that are searched for remaining messages.
const PAGE: i32 = 200;

/// The expiring room and its writer.
pub(crate) struct Expiring {
    pub(crate) room: String,
    stopping: Arc<AtomicBool>,
    writer: JoinHandle<Result<()>>,
}

impl Expiring {
    /// Creates the room and starts the writer.
    pub(crate) fn start(rig: &Rig) -> Result<Self> {
        let token = rig.issuer.token("hasty", &[])?;
        let made = async { Ok(connect(&token, 0).await?.create_room("expiring", "", Visibility::Private).await?.id) };
        let room = rig.block_on(made).context("creating the room with short retention")?;
        let recorder = Recorder::new(Writer::create(&rig.paths.histories, Kind::Client, "hasty")?, rig.journal.clock());
        let stopping = Arc::new(AtomicBool::new(false));
        let writer = rig.operator.runtime.spawn(write(token, room.clone(), recorder, stopping.clone()));
        Ok(Self { room, stopping, writer })
    }

    pub(crate) fn stop(&self) {
        self.stopping.store(true, Ordering::SeqCst);
    }

    /// Waits until the last message is erased.
    pub(crate) fn finish(self, rig: &Rig) -> Result<()> {
        rig.block_on(async { timeout(ERASE_TIMEOUT, self.writer).await.context("expired messages were not erased")?? })
    }
}

/// Writes until asked to stop, and then waits until all messages are erased.
async fn write(token: String, room: String, recorder: Recorder, stopping: Arc<AtomicBool>) -> Result<()> {
    let mut client = connect(&token, 0).await?;
    loop {
        sleep(PAUSE).await;
        if client.ended().is_some() {
            client = connect(&token, 1).await?;
        }
        let (client, room) = (&client, &room);
        if !stopping.load(Ordering::SeqCst) {
            let until = Instant::now() + SEND_TIMEOUT;
            let send =
                |id| async move { client.send_with(room, "soon gone", id, until).await.map(|sent| sent.seq).into() };
            recorder.record(room, "", send).await?;
        } else if let Ok(page) = client.history(room, 0, u64::MAX, PAGE).await
            && page.events.iter().all(|event| event.kind != "message")
        {
            return recorder.finish();
        }
    }
}
