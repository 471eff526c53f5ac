//! Two devices of one user compete for the drafts of a room and of its thread.

use std::time::Duration;

use hansard_client::{Client, ClientError, RequestId};
use hansard_domain::Refusal;
use rand::{RngExt, rngs::StdRng};
use tokio::time::{sleep, timeout};

use super::{
    PAUSE, Room,
    notes::{DRAFT_MARKER, Listing, Save},
    pages::HOST,
    pause, retry,
};
use crate::{features::call_until_known, trace::note};

/// Runs until the faults have ended, and both devices have listed the final drafts.
pub(super) async fn run(room: &Room, [first, second]: [StdRng; 2]) -> turmoil::Result {
    tokio::try_join!(Box::pin(write(room, 0, first)), Box::pin(write(room, 1, second)))?;
    for device in &room.devices {
        for thread in [0, room.root] {
            while list(room, device, thread).await?.is_none() {
                sleep(PAUSE).await;
            }
        }
    }
    Ok(())
}

async fn write(room: &Room, number: usize, mut rng: StdRng) -> Result<(), ClientError> {
    let device = &room.devices[number];
    for count in 0_u32.. {
        let thread = if rng.random() { room.root } else { 0 };
        let replaces = list(room, device, thread).await?.unwrap_or_default();
        // The other device may save meanwhile.
        pause(&mut rng, 1_500).await;
        let text = match replaces > 0 && rng.random_ratio(1, 4) {
            true => String::new(),
            false => format!("https://{HOST}/{DRAFT_MARKER}-{number}-{count}"),
        };
        let save = async |device: Client| device.save_draft(&room.id, thread, &text, replaces).await;
        let id = RequestId::fresh();
        if rng.random_ratio(1, 3) {
            let patience = Duration::from_millis(rng.random_range(5..300));
            drop(timeout(patience, Box::pin(save(device.with_request_id(id)))).await);
        }
        let seq = match Box::pin(call_until_known(device, id, save)).await {
            Err(error) if error.reason() == Some(Refusal::DraftChanged.reason()) => None,
            saved => Some(saved?.seq),
        };
        let save = Save { thread, text, replaces, seq };
        note(&format!("device {number} in {}: {save:?}", room.id));
        room.note(|notes| notes.saves.push(save));
        if room.must_stop() {
            break;
        }
    }
    Ok(())
}

/// Returns the seq of the current draft, 0 if there is none, or `None` if the room may be missing from the list.
async fn list(room: &Room, device: &Client, thread: u64) -> Result<Option<u64>, ClientError> {
    let known_saves = room.note(|notes| notes.saves.len());
    let page = retry(device, async |device| device.drafts(10, "").await).await?;
    let shown = page.drafts.into_iter().find(|draft| draft.thread_seq == thread).map(|draft| (draft.seq, draft.text));
    if shown.is_none() && page.incomplete {
        return Ok(None);
    }
    let seq = shown.as_ref().map_or(0, |(seq, _)| *seq);
    room.note(|notes| notes.listings.push(Listing { thread, known_saves, shown }));
    Ok(Some(seq))
}
