//! Fails a connection on which no bytes move any more. A transfer that makes progress may take any time.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

/// The maximum time without a byte transferred in either direction. This does not limit a whole request, which may be
/// slow on a slow link.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// A connection that fails once it has been idle for too long.
pub(crate) struct IdleTimeout<T> {
    io: T,
    timer: Pin<Box<Sleep>>,
}

impl<T> IdleTimeout<T> {
    pub(crate) fn new(io: T) -> Self {
        Self { io, timer: Box::pin(sleep(IDLE_TIMEOUT)) }
    }

    /// Resets the timer if the I/O made progress, and fails a pending operation once the timer expires.
    fn watch<R>(&mut self, cx: &mut Context<'_>, progress: Poll<io::Result<R>>) -> Poll<io::Result<R>> {
        if progress.is_ready() {
            self.timer.as_mut().reset(Instant::now() + IDLE_TIMEOUT);
            return progress;
        }
        self.timer.as_mut().poll(cx).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for IdleTimeout<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.io).poll_read(cx, buf);
        self.watch(cx, read)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for IdleTimeout<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.io).poll_write(cx, buf);
        self.watch(cx, written)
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
    async fn slow_connection_survives_and_idle_one_times_out() {
        let (near, mut far) = tokio::io::duplex(1);
        let (mut near, started) = (IdleTimeout::new(near), Instant::now());
        let slow = async {
            for _ in 0..5 {
                sleep(IDLE_TIMEOUT * 9 / 10).await;
                far.read_u8().await.unwrap();
            }
        };
        let (written, ()) = tokio::join!(near.write_all(b"abcdef"), slow);
        written.unwrap();
        assert!(started.elapsed() > 4 * IDLE_TIMEOUT);
        assert_eq!(near.read_u8().await.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
