//! Coalesces the items of a stream that become ready at about the same time, so that they are sent in one write.

use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::{Stream, StreamExt};

/// A stream that yields to the other ready tasks after each wake-up, so that they can add their items first. The task
/// that wakes a writer is rarely the only one with data, and each frame costs both ends a system call, a TLS record and
/// several wake-ups.
#[derive(Debug)]
pub struct Coalesced<S: Stream> {
    items: S,
    /// The first item after a wait, held while the other tasks run.
    first: Option<S::Item>,
    /// Whether the previous poll returned `Pending`.
    waited: bool,
}

impl<S: Stream> Coalesced<S> {
    pub fn new(items: S) -> Coalesced<S> {
        Coalesced { items, first: None, waited: false }
    }
}

impl<S: Stream<Item: Unpin> + Unpin> Stream for Coalesced<S> {
    type Item = S::Item;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<S::Item>> {
        if let Some(first) = self.first.take() {
            return Poll::Ready(Some(first));
        }
        let next = self.items.poll_next_unpin(context);
        match (std::mem::replace(&mut self.waited, next.is_pending()), next) {
            (true, Poll::Ready(Some(first))) => {
                self.first = Some(first);
                context.waker().wake_by_ref();
                Poll::Pending
            }
            (_, next) => next,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::stream::ReadyChunks;
    use tokio::sync::mpsc;
    use tokio_stream::wrappers::ReceiverStream;

    use super::*;

    #[tokio::test]
    async fn items_from_ready_tasks_form_one_chunk() {
        let (sender, items) = mpsc::channel(8);
        let mut chunks: ReadyChunks<_> = Coalesced::new(ReceiverStream::new(items)).ready_chunks(8);
        let reader = tokio::spawn(async move {
            let mut read = Vec::new();
            while let Some(chunk) = chunks.next().await {
                read.push(chunk);
            }
            read
        });
        tokio::task::yield_now().await;
        // This wakes the reader, which is then scheduled ahead of the other senders.
        sender.try_send(0).expect("there is room");
        for number in 1..4 {
            let sender = sender.clone();
            tokio::spawn(async move { sender.send(number).await });
        }
        drop(sender);
        assert_eq!(reader.await.expect("the reader exits"), [vec![0, 1, 2, 3]]);
    }
}
