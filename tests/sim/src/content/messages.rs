//! The author sends messages and replies with links, changes them while their pages are fetched, and reads them.

use std::time::Duration;

use hansard_client::{ClientError, Draft, v1::EraseMessagesRequest};
use rand::{RngExt, rngs::StdRng};
use tokio::time::sleep;

use super::{PAUSE, Room, notes::Message, pages::HOST, pause, retry};
use crate::trace::note;

/// How long the author waits for a preview after the faults, before sending another link.
const PREVIEW_WAIT: Duration = Duration::from_secs(3);

/// Runs until the faults have ended, and a new link has got its preview.
pub(super) async fn run(room: &Room, mut rng: StdRng) -> turmoil::Result {
    while !room.must_stop() {
        let thread = if rng.random_ratio(2, 3) { room.root } else { 0 };
        let at = send(room, thread, thread > 0 && rng.random()).await?;
        for version in 1..rng.random_range(1..4) {
            pause(&mut rng, 1_200).await;
            change(room, at, version, rng.random_range(0..6)).await?;
            view(room, at).await?;
        }
        pause(&mut rng, 600).await;
        if crate::archive::is_enabled() {
            // An older message may be archived. Its version is above those of the first changes.
            change(room, rng.random_range(0..=at), 4 + at as u32, rng.random_range(0..6)).await?;
        }
        view(room, rng.random_range(0..=at)).await?;
    }
    // A preview is lost if a worker or a leader fails, so one link is not enough.
    let last = loop {
        let at = send(room, room.root, true).await?;
        sleep(PREVIEW_WAIT).await;
        if view(room, at).await? || room.is_confined {
            break at;
        }
    };
    for at in 0..last {
        view(room, at).await?;
    }
    Ok(())
}

/// Returns the message's index in the notes.
async fn send(room: &Room, thread: u64, also_in_room: bool) -> Result<usize, ClientError> {
    let at = room.note(|notes| notes.messages.len());
    let prefix = format!("https://{HOST}/room{}-message{at}-", room.number);
    let link = format!("{prefix}0");
    let draft = Draft::new(format!("see {link}")).in_reply_to(thread);
    let draft = if also_in_room { draft.also_in_room() } else { draft };
    let seq = retry(&room.author, async |author| author.send_draft(&room.id, &draft).await).await?.seq;
    let message = Message { seq, prefix, thread, also_in_room, link: Some(link), ..Message::default() };
    note(&format!("sent {message:?}"));
    room.note(|notes| notes.messages.push(message));
    Ok(at)
}

async fn change(room: &Room, at: usize, version: u32, choice: u32) -> Result<(), ClientError> {
    let mut message = room.note(|notes| notes.messages[at].clone());
    let seq = message.seq;
    match choice {
        _ if message.is_erased => return Ok(()),
        _ if message.is_deleted || choice == 0 => {
            erase(room, seq).await;
            message.is_erased = true;
        }
        1 => {
            retry(&room.author, async |author| author.redact(&room.id, seq, "").await).await?;
            message.is_deleted = true;
        }
        2 => {
            retry(&room.author, async |author| author.remove_link_previews(&room.id, seq).await).await?;
            message.is_preview_removed = true;
        }
        _ => {
            message.link = (choice > 3).then(|| format!("{}{version}", message.prefix));
            let text = format!("see {}", message.link.as_deref().unwrap_or("nothing"));
            retry(&room.author, async |author| author.edit(&room.id, seq, &text).await).await?;
        }
    }
    note(&format!("changed {message:?}"));
    room.note(|notes| notes.messages[at] = message);
    Ok(())
}

/// Erases a message. An erasure is refused while an office is isolated, or while holds or retention change.
async fn erase(room: &Room, seq: u64) {
    let (seqs, ground) = (vec![seq], "GDPR 17".to_owned());
    let request = EraseMessagesRequest { room: room.id.clone(), seqs, ground, ..Default::default() };
    loop {
        match retry(&room.officer, async |officer| officer.erase_messages(request.clone()).await).await {
            Ok(done) if [&done.held_seqs, &done.early_seqs, &done.locked_seqs].iter().all(|it| it.is_empty()) => return,
            other => note(&format!("cannot erase {seq} in {} yet: {other:?}", room.id)),
        }
        sleep(PAUSE).await;
    }
}

/// Reads a message from the room's history, and a reply from its thread too. Returns whether it has a preview.
async fn view(room: &Room, at: usize) -> Result<bool, ClientError> {
    let message = room.note(|notes| notes.messages[at].clone());
    let (after, thread) = (message.seq - 1, message.thread);
    let events = retry(&room.author, async |author| author.history(&room.id, after, 0, 20).await).await?.events;
    let has_preview = events.iter().any(|event| event.seq == message.seq && !event.link_previews.is_empty());
    room.note(|notes| notes.views.push((message.clone(), events)));
    if thread > 0 {
        let page = retry(&room.author, async |author| author.thread(&room.id, thread, after, 0, 5).await).await?;
        room.note(|notes| notes.views.push((message, page.events)));
    }
    Ok(has_preview)
}
