//! One session on a trunk: its driver, its credit, and the frames that it has not read yet.

use std::collections::VecDeque;
use std::sync::Arc;
use std::task::{Context, Poll, Wake};
use std::time::Duration;

use bytes::Bytes;
use hansard_router_base::inbox::CloseOrder;
use hansard_router_base::limits::{CHANNEL_CREDIT, CHANNEL_INBOUND_BYTES, CHANNEL_INBOUND_FRAMES};
use hansard_router_base::refuse;
use hansard_router_session::codec::{ClientFrame, Codec, FrameFault};
use hansard_router_session::session::End;

use super::batch::Batch;
use super::ready::Entry;
use crate::connection::{Connection, Disconnected, Driver, Transport};
use crate::grpc::session::decode;

pub(super) struct Channel {
    driver: Driver,
    entry: Arc<Entry>,
    flow: Flow,
}

struct Flow {
    unread: VecDeque<Bytes>,
    unread_bytes: usize,
    /// The number of frames that may still be sent to the client.
    credit: u32,
    /// Whether an inbound frame was dropped. All later frames must then be ignored too.
    has_overflowed: bool,
    is_closed_by_client: bool,
    is_closed_by_router: bool,
}

impl Channel {
    pub(super) fn new(connection: Arc<Connection>, entry: Arc<Entry>) -> Self {
        let flow = Flow {
            unread: VecDeque::new(),
            unread_bytes: 0,
            credit: CHANNEL_CREDIT,
            has_overflowed: false,
            is_closed_by_client: false,
            is_closed_by_router: false,
        };
        Self { driver: Driver::new(connection), entry, flow }
    }

    pub(super) fn unread_bytes(&self) -> usize {
        self.flow.unread_bytes
    }

    /// Queues a frame from the client. If the queue is full, the session is closed, since waiting would block all
    /// others.
    pub(super) fn receive(&mut self, frame: Bytes, trunk_has_room: bool) {
        let flow = &mut self.flow;
        if flow.has_overflowed || flow.is_closed_by_client {
            return;
        }
        let has_room = flow.unread.len() < CHANNEL_INBOUND_FRAMES && flow.unread_bytes < CHANNEL_INBOUND_BYTES;
        if has_room && trunk_has_room {
            flow.unread_bytes += frame.len();
            // Copy the frame, because a slice would keep its whole gRPC message in memory.
            flow.unread.push_back(Bytes::copy_from_slice(&frame));
            self.entry.wake_by_ref();
        } else {
            flow.has_overflowed = true;
            let status = refuse::overloaded("queued frames per trunk session", CHANNEL_INBOUND_FRAMES);
            self.driver.order(CloseOrder { status, after: Some(Duration::from_secs(1)) });
            self.entry.wake_by_ref();
        }
    }

    pub(super) fn grant(&mut self, frames: u32) {
        if self.flow.credit == 0 {
            self.entry.wake_by_ref();
        }
        self.flow.credit = self.flow.credit.saturating_add(frames);
    }

    pub(super) fn close(&mut self) {
        self.flow.is_closed_by_client = true;
        self.entry.wake_by_ref();
    }

    /// Drives the session. Returns `Ready` once it has ended and its `closed` output is in the batch.
    pub(super) fn poll(&mut self, batch: &mut Batch) -> Poll<()> {
        let (waker, number) = (self.entry.begin_poll(), self.entry.number);
        let mut transport = Multiplexed { number, flow: &mut self.flow, batch };
        let ended = self.driver.poll(&mut Context::from_waker(&waker), &mut transport);
        if ended.is_ready() && !self.flow.is_closed_by_router {
            batch.closed(number, None);
        }
        ended
    }
}

/// A session's view of the trunk. It registers no wakers: [`Channel`] wakes the session when frames or credit come.
struct Multiplexed<'a> {
    number: u32,
    flow: &'a mut Flow,
    batch: &'a mut Batch,
}

impl Transport for Multiplexed<'_> {
    fn poll_frame(&mut self, _: &mut Context<'_>) -> Poll<Option<Result<ClientFrame, FrameFault>>> {
        let Some(frame) = self.flow.unread.pop_front() else {
            // Idle sessions hold no buffers.
            self.flow.unread = VecDeque::new();
            return if self.flow.is_closed_by_client { Poll::Ready(None) } else { Poll::Pending };
        };
        self.flow.unread_bytes -= frame.len();
        Poll::Ready(Some(decode(&frame)))
    }

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        match self.flow {
            Flow { credit: 1.., .. } => Poll::Ready(Ok(())),
            Flow { is_closed_by_client: true, .. } => Poll::Ready(Err(Disconnected)),
            _ => Poll::Pending,
        }
    }

    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected> {
        self.flow.credit -= 1;
        self.batch.frame(self.number, frame);
        Ok(())
    }

    /// Does nothing: HTTP/2 pings the trunk's connection.
    fn probe(&mut self) -> Result<(), Disconnected> {
        Ok(())
    }

    fn poll_flush(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        Poll::Ready(Ok(()))
    }

    fn close(&mut self, end: &End) {
        if let Some(frame) = end.reconnect_frame().filter(|_| end.welcomed) {
            self.batch.frame(self.number, Codec::Proto.encode(frame));
        }
        self.batch.closed(self.number, end.status.clone());
        self.flow.is_closed_by_router = true;
    }
}
