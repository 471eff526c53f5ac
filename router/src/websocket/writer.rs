//! Batches WebSocket frames into one write. Only data that the socket has not accepted stays buffered.

use std::cell::Cell;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::AsyncWrite;
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{Control, OpCode};

/// The batch size at which the buffer must be written, in bytes. The last frame may exceed it.
pub(super) const BATCH_BYTES: usize = 32 << 10;
/// The largest buffer that is reused, in bytes. A stalled client keeps its buffer, however little of it is filled.
const SPARE_BYTES: usize = 8 << 10;

thread_local! {
    /// An empty buffer that the connections of a thread use in turn, so that a write needs no allocation.
    static SPARE: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// Buffers frames for a client. It holds no memory while empty.
///
/// Frames are copied: most have a few hundred bytes, for which a plain write is cheaper than a vectored one.
#[derive(Debug, Default)]
pub(super) struct Writer {
    bytes: Vec<u8>,
    /// The number of buffered bytes that the socket has accepted.
    written: usize,
    /// The payload of the last ping that arrived while the batch was full. The RFC allows earlier pings to go
    /// unanswered.
    pong: Option<Box<[u8]>>,
    /// Whether a close frame was added. No frame may follow it.
    is_closed: bool,
}

impl Writer {
    /// Whether the batch has to be written before more is added.
    pub(super) fn is_full(&self) -> bool {
        self.bytes.len() >= BATCH_BYTES
    }

    /// Adds a message as a single frame. Returns false, and adds nothing, if a close frame was added before.
    pub(super) fn add(&mut self, opcode: OpCode, payload: &[u8]) -> bool {
        if self.is_closed {
            return false;
        }
        self.is_closed = opcode == OpCode::Control(Control::Close);
        let (header, length) = (FrameHeader { opcode, ..FrameHeader::default() }, payload.len() as u64);
        if self.bytes.is_empty() {
            self.bytes = SPARE.take();
        }
        self.bytes.reserve(header.len(length) + payload.len());
        header.format(length, &mut self.bytes).expect("writing to a Vec cannot fail");
        self.bytes.extend_from_slice(payload);
        true
    }

    /// Queues the reply to a ping. A client that pings but never reads can fill at most one batch.
    pub(super) fn pong(&mut self, payload: &[u8]) {
        if self.is_full() {
            self.pong = Some(payload.into());
        } else {
            self.add(OpCode::Control(Control::Pong), payload);
        }
    }

    /// Writes all buffered frames to the socket.
    pub(super) fn poll_flush(
        &mut self,
        cx: &mut Context<'_>,
        socket: &mut (impl AsyncWrite + Unpin),
    ) -> Poll<io::Result<()>> {
        while !self.bytes.is_empty() {
            match ready!(Pin::new(&mut *socket).poll_write(cx, &self.bytes[self.written..]))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                taken => self.written += taken,
            }
            if self.written == self.bytes.len() {
                self.release_buffer();
                if let Some(payload) = self.pong.take() {
                    self.pong(&payload);
                }
            }
        }
        Pin::new(socket).poll_flush(cx)
    }

    fn release_buffer(&mut self) {
        let mut buffer = std::mem::take(&mut self.bytes);
        self.written = 0;
        if buffer.capacity() <= SPARE_BYTES {
            buffer.clear();
            SPARE.set(buffer);
        }
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.bytes.capacity()
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    #[test]
    fn the_next_connection_reuses_the_buffer_without_its_contents() {
        for payload in [&[1_u8; 125][..], &[2]] {
            let (mut writer, mut socket) = (Writer::default(), Vec::<u8>::new());
            writer.pong(payload);
            assert!(writer.capacity() > 125);
            assert!(writer.poll_flush(&mut Context::from_waker(Waker::noop()), &mut socket).is_ready());
            assert_eq!((&socket[2..], writer.capacity()), (payload, 0));
        }
    }
}
