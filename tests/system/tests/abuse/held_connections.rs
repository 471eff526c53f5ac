//! Holds connections open, and reconnects when the server closes them.

use std::{
    future::{Future, pending},
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use futures_util::future::join_all;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

const MAX_RECONNECTS: usize = 3;
/// The interval between a slow client's writes.
const DRIP_INTERVAL: Duration = Duration::from_millis(20);

/// Opens `count` connections and holds them until `meanwhile` completes. Each writes `drip` repeatedly, and is reopened
/// up to [`MAX_RECONNECTS`] times if the server closes it. Returns the total number opened.
pub(crate) async fn hold_open<F>(
    count: usize,
    open: impl Fn() -> F,
    drip: &[u8],
    meanwhile: impl Future<Output = ()>,
) -> u64
where
    F: Future<Output = TcpStream>,
{
    let mut held = Vec::new();
    for _ in 0..count {
        held.push(open().await);
    }
    let opened = AtomicU64::new(count as u64);
    let (open, total) = (&open, &opened);
    let kept = held.into_iter().map(|stream| async move {
        until_closed(stream, drip).await;
        for _ in 0..MAX_RECONNECTS {
            total.fetch_add(1, Ordering::Relaxed);
            until_closed(open().await, drip).await;
        }
    });
    let attack = async {
        join_all(kept).await;
        pending::<()>().await;
    };
    tokio::select! {
        () = meanwhile => {}
        () = attack => {}
    }
    opened.load(Ordering::Relaxed)
}

/// Writes `drip` periodically and discards all input, until the server closes the connection.
async fn until_closed(mut stream: TcpStream, drip: &[u8]) {
    let mut sink = [0; 1 << 10];
    let mut tick = tokio::time::interval(DRIP_INTERVAL);
    loop {
        let is_open = tokio::select! {
            read = stream.read(&mut sink) => read.is_ok_and(|n| n > 0),
            _ = tick.tick(), if !drip.is_empty() => stream.write_all(drip).await.is_ok(),
        };
        if !is_open {
            return;
        }
    }
}
