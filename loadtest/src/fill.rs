//! Creates rooms and fills them with messages before a test begins.

use std::sync::{
    Arc,
    atomic::{AtomicU32, AtomicU64, Ordering},
};

use anyhow::{Context, Result};
use hansard_client::{Client, v1::Visibility};
use tokio::task::JoinSet;

use crate::transcript::{Texts, Transcript};

/// The number of concurrent calls while rooms are created and filled: enough to fill Raft entries, but not to overflow
/// the servers' queues.
const IN_FLIGHT: usize = 1_024;

pub(crate) struct Room {
    pub(crate) client: Client,
    pub(crate) id: String,
    pub(crate) transcript: Transcript,
}

/// Creates `count` rooms, distributed evenly among the clients.
pub(crate) async fn rooms(clients: &[Client], count: u32, texts: Texts) -> Result<Vec<Arc<Room>>> {
    let next = Arc::new(AtomicU32::new(0));
    let mut creators = JoinSet::new();
    let clients: Arc<[Client]> = clients.into();
    for _ in 0..IN_FLIGHT.min(count as usize) {
        let (clients, next) = (clients.clone(), next.clone());
        creators.spawn(async move {
            let mut created = Vec::new();
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= count {
                    return Ok::<_, anyhow::Error>(created);
                }
                let client = &clients[number as usize % clients.len()];
                let room = client.create_room(&format!("filled {number}"), "", Visibility::Private).await;
                let id = room.with_context(|| format!("cannot create room {number} of {count}"))?.id;
                let transcript = Transcript::new(Texts { room: texts.room + number, ..texts });
                created.push(Arc::new(Room { client: client.clone(), id, transcript }));
            }
        });
    }
    let mut created = Vec::with_capacity(count as usize);
    while let Some(batch) = creators.join_next().await {
        created.extend(batch??);
    }
    created.sort_unstable_by_key(|room| room.transcript.texts.room);
    Ok(created)
}

/// Sends `each` messages to every room.
pub(crate) async fn fill(rooms: &[Arc<Room>], each: u64) -> Result<()> {
    let (rooms, next): (Arc<[Arc<Room>]>, _) = (rooms.into(), Arc::new(AtomicU64::new(0)));
    let (count, all) = (rooms.len() as u64, rooms.len() as u64 * each);
    let mut senders = JoinSet::new();
    for _ in 0..IN_FLIGHT {
        let (rooms, next) = (rooms.clone(), next.clone());
        senders.spawn(async move {
            // Go round-robin over the rooms, so that all shards are always busy.
            loop {
                let turn = next.fetch_add(1, Ordering::Relaxed);
                if turn >= all {
                    return Ok::<_, anyhow::Error>(());
                }
                rooms[(turn % count) as usize].send_next().await?;
            }
        });
    }
    while let Some(sender) = senders.join_next().await {
        sender??;
    }
    Ok(())
}

impl Room {
    pub(crate) async fn send_next(&self) -> Result<()> {
        let counter = self.transcript.next();
        let receipt = self.client.send(&self.id, self.transcript.texts.of(counter)).await?;
        self.transcript.acked(counter, receipt.seq);
        Ok(())
    }
}

pub(crate) fn acked(rooms: &[Arc<Room>]) -> u64 {
    rooms.iter().map(|room| room.transcript.count()).sum()
}
