//! The second member sets and clears their status, and the author reads it.

use hansard_client::{ClientError, v1::PersonStatus};
use rand::{RngExt, rngs::StdRng};
use tokio::time::sleep;

use super::{PAUSE, Room, pause, retry};
use crate::trace::note;

pub(super) const EMOJI: &str = "🌴";

/// Runs until the faults have ended, and the author has been shown the last change.
pub(super) async fn run(room: &Room, mut rng: StdRng) -> turmoil::Result {
    for count in 0_u32.. {
        let is_last = room.must_stop();
        let text = (count == 0 || rng.random_ratio(3, 4)).then(|| format!("status {count}"));
        let status = text.clone().map(|text| PersonStatus { emoji: EMOJI.to_owned(), text, until: None });
        retry(&room.devices[0], async |user| user.set_status(status.clone()).await).await?;
        note(&format!("the status in room {} is {text:?}", room.number));
        room.note(|notes| notes.statuses.extend(text.clone()));
        // The author's node may not have the change yet.
        while read(room).await? != text && is_last {
            sleep(PAUSE).await;
        }
        if is_last {
            break;
        }
        pause(&mut rng, 6_000).await;
    }
    Ok(())
}

async fn read(room: &Room) -> Result<Option<String>, ClientError> {
    let ids = [room.devices[0].person()];
    let people = retry(&room.author, async |author| author.get_people(&ids).await).await?;
    let text = people.into_iter().find_map(|person| person.status).map(|status| status.text);
    room.note(|notes| notes.shown_statuses.extend(text.clone()));
    Ok(text)
}
