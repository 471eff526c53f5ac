//! The queue of frames from a session to HTTP/2. The receiver takes all queued frames at once, so that one wake-up
//! serves many frames.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use hansard_router_base::limits::{GRPC_BYTES, GRPC_FRAMES};
use tokio_stream::Stream;
use tonic::Status;

use crate::connection::Disconnected;

/// A frame, or the error status that ends the stream.
type Item = Result<Bytes, Status>;

#[derive(Debug, Default)]
struct State {
    items: VecDeque<Item>,
    bytes: usize,
    /// Wakes the HTTP/2 task, which waits while the queue is empty.
    taker: Option<Waker>,
    /// Wakes the session task, which waits while the queue is full.
    giver: Option<Waker>,
    closed: bool,
}

/// The session's side of the queue. Dropping it ends the stream after the queued items.
#[derive(Debug)]
pub(super) struct QueueSender(Arc<Mutex<State>>);

/// The HTTP/2 side of the queue. It is dropped when the client disconnects.
#[derive(Debug)]
pub(super) struct QueueReceiver {
    shared: Arc<Mutex<State>>,
    /// Items removed from the shared queue, but not yet yielded.
    taken: VecDeque<Item>,
}

/// Creates an empty queue.
pub(super) fn queue() -> (QueueSender, QueueReceiver) {
    let shared = Arc::<Mutex<State>>::default();
    (QueueSender(shared.clone()), QueueReceiver { shared, taken: VecDeque::new() })
}

fn lock(shared: &Mutex<State>) -> MutexGuard<'_, State> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

fn wake(waker: Option<Waker>) {
    if let Some(waker) = waker {
        waker.wake();
    }
}

impl QueueSender {
    /// Ready when the queue has space for a frame. If it is full, the receiver is woken to empty it.
    pub(super) fn poll_ready(&self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        let taker = {
            let mut state = lock(&self.0);
            if state.closed {
                return Poll::Ready(Err(Disconnected));
            }
            if state.items.len() < GRPC_FRAMES && state.bytes < GRPC_BYTES {
                return Poll::Ready(Ok(()));
            }
            state.giver = Some(cx.waker().clone());
            state.taker.take()
        };
        wake(taker);
        Poll::Pending
    }

    /// Adds an item without waking the receiver. Call [`QueueSender::flush`] to send it.
    pub(super) fn push(&self, item: Item) -> Result<(), Disconnected> {
        let mut state = lock(&self.0);
        if state.closed {
            return Err(Disconnected);
        }
        state.bytes += item.as_ref().map_or(0, Bytes::len);
        state.items.push_back(item);
        Ok(())
    }

    /// Wakes the receiver to take the queued items.
    pub(super) fn flush(&self) -> Result<(), Disconnected> {
        let mut state = lock(&self.0);
        if state.closed {
            return Err(Disconnected);
        }
        let taker = if state.items.is_empty() { None } else { state.taker.take() };
        drop(state);
        wake(taker);
        Ok(())
    }
}

impl Drop for QueueSender {
    fn drop(&mut self) {
        let mut state = lock(&self.0);
        state.closed = true;
        let taker = state.taker.take();
        drop(state);
        wake(taker);
    }
}

impl Stream for QueueReceiver {
    type Item = Item;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Item>> {
        if let Some(item) = self.taken.pop_front() {
            return Poll::Ready(Some(item));
        }
        let (mut taken, giver) = {
            let mut state = lock(&self.shared);
            if state.items.is_empty() {
                if state.closed {
                    return Poll::Ready(None);
                }
                state.taker = Some(cx.waker().clone());
                drop(state);
                // Idle connections hold no buffers.
                self.taken = VecDeque::new();
                return Poll::Pending;
            }
            state.bytes = 0;
            (std::mem::take(&mut state.items), state.giver.take())
        };
        wake(giver);
        let first = taken.pop_front();
        self.taken = taken;
        Poll::Ready(first)
    }
}

impl Drop for QueueReceiver {
    fn drop(&mut self) {
        let mut state = lock(&self.shared);
        state.closed = true;
        state.items.clear();
        let giver = state.giver.take();
        drop(state);
        wake(giver);
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use futures_util::{FutureExt, StreamExt};

    use super::*;

    async fn ready(giver: &QueueSender) -> Result<(), Disconnected> {
        poll_fn(|cx| giver.poll_ready(cx)).await
    }

    #[tokio::test]
    async fn items_arrive_in_order_until_sender_is_dropped() {
        let (giver, mut taker) = queue();
        assert!(taker.next().now_or_never().is_none());
        for n in 0..3 {
            ready(&giver).await.unwrap();
            giver.push(Ok(Bytes::from(vec![n]))).unwrap();
        }
        giver.push(Err(Status::aborted("over"))).unwrap();
        drop(giver);
        for n in 0..3 {
            assert_eq!(taker.next().await.unwrap().unwrap(), vec![n]);
        }
        assert!(taker.next().await.unwrap().is_err() && taker.next().await.is_none());
    }

    #[tokio::test]
    async fn full_queue_blocks_sender_until_receiver_reads_or_drops() {
        let (giver, mut taker) = queue();
        #[expect(clippy::disallowed_methods, reason = "a test")]
        let reader = tokio::spawn(async move {
            let first = taker.next().await;
            (first, taker)
        });
        tokio::task::yield_now().await;
        for _ in 0..GRPC_FRAMES {
            ready(&giver).await.unwrap();
            giver.push(Ok(Bytes::new())).unwrap();
        }
        // There was no flush: a full queue must wake the receiver by itself.
        ready(&giver).await.unwrap();
        let (first, taker) = reader.await.unwrap();
        assert!(first.is_some());
        for _ in 0..GRPC_FRAMES {
            giver.push(Ok(Bytes::new())).unwrap();
        }
        #[expect(clippy::disallowed_methods, reason = "a test")]
        let waits = tokio::spawn(async move { ready(&giver).await });
        tokio::task::yield_now().await;
        drop(taker);
        assert_eq!(waits.await.unwrap(), Err(Disconnected));
    }

    #[tokio::test]
    async fn queue_is_full_at_byte_limit() {
        let (giver, mut taker) = queue();
        giver.push(Ok(Bytes::from(vec![0; GRPC_BYTES]))).unwrap();
        assert!(ready(&giver).now_or_never().is_none());
        assert!(taker.next().await.is_some());
        assert!(ready(&giver).now_or_never().is_some());
    }
}
