//! Checks that pushed changes keep a user's room list correct under faults.

use std::{collections::BTreeSet, time::Duration};

use hansard_client::{
    Client,
    v1::{OwnState, SyncRoomsRequest, SyncRoomsResponse, connect_response::Frame},
};
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep, timeout};

use super::connect;
use crate::history::History;

const PAUSE: Duration = Duration::from_millis(250);
/// How long the list may stay wrong after the cluster has settled.
const GRACE: Duration = Duration::from_secs(5);

/// Keeps a room list current from pushes only, and fails if it differs from the server's list after the run.
pub(super) async fn watch(index: usize, mut rng: StdRng, history: History) -> turmoil::Result {
    let client = connect(index, &mut rng).await?;
    let mut signals = client.signals();
    let (mut rooms, mut synced_session, mut deadline) = (BTreeSet::new(), None, None);
    loop {
        let session = Some(client.stats().sessions);
        if synced_session != session {
            (rooms, synced_session) = (list(&client).await, session);
        }
        match timeout(PAUSE, signals.recv()).await {
            Ok(Ok(Frame::OwnChange(change))) if change.state() == OwnState::Room => {
                rooms.remove(&change.room);
                rooms.extend(list(&client).await.take(&change.room));
            }
            Ok(Ok(Frame::OwnChange(change))) if change.state() == OwnState::RoomList => synced_session = None,
            // The SDK's own buffer overflowed.
            Ok(Err(_)) => synced_session = None,
            Err(_) if history.with(|inner| inner.heads.is_some()) => {
                let actual = list(&client).await;
                if rooms == actual {
                    return Ok(());
                }
                if Instant::now() > *deadline.get_or_insert(Instant::now() + GRACE) {
                    return Err(format!("the pushed room list is {rooms:?} instead of {actual:?}").into());
                }
            }
            _ => {}
        }
    }
}

/// The ids of the user's rooms, which fit into one page. Retries until it succeeds.
async fn list(client: &Client) -> BTreeSet<String> {
    let request = SyncRoomsRequest::default();
    loop {
        match client.call::<_, SyncRoomsResponse>("hansard.v1.MessageService/SyncRooms", &request, None).await {
            Ok(page) => return page.rooms.into_iter().filter_map(|synced| Some(synced.room?.id)).collect(),
            Err(_) => sleep(PAUSE).await,
        }
    }
}
