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
    receiver: Option<Waker>,
    /// Wakes the session task, which waits while the queue is full.
    sender: Option<Waker>,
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
        let receiver = {
            let mut state = lock(&self.0);
            if state.closed {
                return Poll::Ready(Err(Disconnected));
            }
            if state.items.len() < GRPC_FRAMES && state.bytes < GRPC_BYTES {
                return Poll::Ready(Ok(()));
            }
            state.sender = Some(cx.waker().clone());
            state.receiver.take()
        };
        wake(receiver);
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
        let receiver = if state.items.is_empty() { None } else { state.receiver.take() };
        drop(state);
        wake(receiver);
        Ok(())
    }
}

impl Drop for QueueSender {
    fn drop(&mut self) {
        let mut state = lock(&self.0);
        state.closed = true;
        let receiver = state.receiver.take();
        drop(state);
        wake(receiver);
    }
}

impl Stream for QueueReceiver {
    type Item = Item;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Item>> {
        if let Some(item) = self.taken.pop_front() {
            return Poll::Ready(Some(item));
        }
        let (mut taken, sender) = {
            let mut state = lock(&self.shared);
            if state.items.is_empty() {
                if state.closed {
                    return Poll::Ready(None);
                }
                state.receiver = Some(cx.waker().clone());
                drop(state);
                // Idle connections hold no buffers.
                self.taken = VecDeque::new();
                return Poll::Pending;
            }
            state.bytes = 0;
            (std::mem::take(&mut state.items), state.sender.take())
        };
        wake(sender);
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
        let sender = state.sender.take();
        drop(state);
        wake(sender);
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use futures_util::{FutureExt, StreamExt};

    use super::*;

    async fn ready(sender: &QueueSender) -> Result<(), Disconnected> {
        poll_fn(|cx| sender.poll_ready(cx)).await
    }

    #[tokio::test]
    async fn items_arrive_in_order_until_sender_is_dropped() {
        let (sender, mut receiver) = queue();
        assert!(receiver.next().now_or_never().is_none());
        for n in 0..3 {
            ready(&sender).await.unwrap();
            sender.push(Ok(Bytes::from(vec![n]))).unwrap();
        }
        sender.push(Err(Status::aborted("over"))).unwrap();
        drop(sender);
        for n in 0..3 {
            assert_eq!(receiver.next().await.unwrap().unwrap(), vec![n]);
        }
        assert!(receiver.next().await.unwrap().is_err() && receiver.next().await.is_none());
    }

    #[tokio::test]
    async fn full_queue_blocks_sender_until_receiver_reads_or_drops() {
        let (sender, mut receiver) = queue();
        #[expect(clippy::disallowed_methods, reason = "a test")]
        let reader = tokio::spawn(async move {
            let first = receiver.next().await;
            (first, receiver)
        });
        tokio::task::yield_now().await;
        for _ in 0..GRPC_FRAMES {
            ready(&sender).await.unwrap();
            sender.push(Ok(Bytes::new())).unwrap();
        }
        // There was no flush: a full queue must wake the receiver by itself.
        ready(&sender).await.unwrap();
        let (first, receiver) = reader.await.unwrap();
        assert!(first.is_some());
        for _ in 0..GRPC_FRAMES {
            sender.push(Ok(Bytes::new())).unwrap();
        }
        #[expect(clippy::disallowed_methods, reason = "a test")]
        let waits = tokio::spawn(async move { ready(&sender).await });
        tokio::task::yield_now().await;
        drop(receiver);
        assert_eq!(waits.await.unwrap(), Err(Disconnected));
    }

    #[tokio::test]
    async fn queue_is_full_at_byte_limit() {
        let (sender, mut receiver) = queue();
        sender.push(Ok(Bytes::from(vec![0; GRPC_BYTES]))).unwrap();
        assert!(ready(&sender).now_or_never().is_none());
        assert!(receiver.next().await.is_some());
        assert!(ready(&sender).now_or_never().is_some());
    }
}
