//! Stores a witness's checkpoints as messages in a room of another cluster, whose own audit log then proves them.

use anyhow::Result;
use hansard_client::Client;
use hansard_evidence::{History, Origin, Verifier};
use hansard_verify::trusted::learn;

use super::extension::Extension;

const MAX_PAGE_SIZE: i32 = 1_000;

pub struct Room {
    client: Client,
    id: String,
    /// The checkpoints and keys that have been posted so far.
    posted: History,
}

impl Room {
    /// Opens the room, and loads the checkpoints and keys that this account has already posted there.
    pub async fn open(client: Client, id: String) -> Result<Self> {
        let (me, mut posted, mut after) = (client.person(), History::default(), 0);
        loop {
            let page = client.history(&id, after, 0, MAX_PAGE_SIZE).await?;
            for message in page.events.iter().filter(|event| event.kind == "message" && event.sender == me) {
                // Ignore parse errors, because the account may also have posted other messages.
                let _ = learn(&message.text, &mut posted);
            }
            if page.to_seq <= after || page.to_seq >= page.head_seq {
                return Ok(Self { client, id, posted });
            }
            after = page.to_seq;
        }
    }

    pub(super) fn history_of(&self, origin: &Origin) -> History {
        self.posted.of(origin)
    }

    pub(super) async fn store(&mut self, extension: &Extension<'_>) -> Result<()> {
        let new: Vec<&Verifier> = extension.keys.iter().filter(|key| !self.posted.knows(key)).collect();
        if !new.is_empty() {
            self.post(&new.iter().map(|key| format!("{key}\n")).collect::<String>()).await?;
        }
        self.post(extension.note).await
    }

    async fn post(&mut self, text: &str) -> Result<()> {
        self.client.send(&self.id, text.trim_end()).await?;
        learn(text, &mut self.posted)
    }
}
