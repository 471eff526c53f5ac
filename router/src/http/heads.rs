//! Limits how long a request head may take to arrive, counted from its first byte. Between requests, a connection may
//! stay idle for much longer, since load balancers keep their connections open.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll};

use hansard_router_base::limits::HEAD_TIMEOUT;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

/// State shared between a connection's reader and its request handler.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestState(Arc<State>);

#[derive(Debug, Default)]
struct State {
    is_handling: AtomicBool,
    /// The number of request heads received completely.
    heads: AtomicU64,
}

impl RequestState {
    /// Marks a request head as complete. Further bytes belong to that request.
    pub(super) fn begin(&self) {
        self.0.heads.fetch_add(1, Ordering::Relaxed);
        self.0.is_handling.store(true, Ordering::Relaxed);
    }

    /// Marks the request as answered. Further bytes start the next head.
    pub(super) fn end(&self) {
        self.0.is_handling.store(false, Ordering::Relaxed);
    }
}

/// A connection whose request heads must arrive in time.
pub(super) struct Heads<T> {
    io: T,
    request_state: RequestState,
    /// The number of request heads that are no longer being timed.
    heads: u64,
    /// Runs while a head is arriving. It starts on connection for the first head, and at the first byte for later
    /// heads.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<T> Heads<T> {
    pub(super) fn new(io: T, request_state: RequestState) -> Self {
        Self { io, request_state, heads: 0, timer: Some(Box::pin(sleep(HEAD_TIMEOUT))) }
    }

    pub(super) fn into_inner(self) -> T {
        self.io
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Heads<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        let read = Pin::new(&mut self.io).poll_read(cx, buf);
        let heads = self.request_state.0.heads.load(Ordering::Relaxed);
        if heads != self.heads {
            (self.heads, self.timer) = (heads, None);
        }
        if self.request_state.0.is_handling.load(Ordering::Relaxed) {
            return read;
        }
        let is_late = read.is_pending() && self.timer.as_mut().is_some_and(|timer| timer.as_mut().poll(cx).is_ready());
        if is_late {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        if buf.filled().len() > before && self.timer.is_none() {
            self.timer = Some(Box::pin(sleep(HEAD_TIMEOUT)));
        }
        read
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Heads<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn partial_request_head_times_out_but_idle_connection_does_not() {
        let (near, mut far) = tokio::io::duplex(64);
        let request_state = RequestState::default();
        let mut near = Heads::new(near, request_state.clone());
        far.write_all(b"a head").await.unwrap();
        near.read_exact(&mut [0; 6]).await.unwrap();
        request_state.begin();
        request_state.end();
        let idle = tokio::time::timeout(HEAD_TIMEOUT * 3, near.read_u8()).await;
        assert!(idle.is_err(), "a pause between two requests");
        far.write_all(b"G").await.unwrap();
        near.read_u8().await.unwrap();
        assert_eq!(near.read_u8().await.unwrap_err().kind(), io::ErrorKind::TimedOut, "half a head");
        let (silent, _far) = tokio::io::duplex(64);
        let first = Heads::new(silent, RequestState::default()).read_u8().await;
        assert_eq!(first.unwrap_err().kind(), io::ErrorKind::TimedOut, "a connection without any request");
    }
}
