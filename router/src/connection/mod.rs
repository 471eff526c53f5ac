//! A connection: one task that drives a session over its transport.
//!
//! The task never waits for the client alone. Frames for the client wait in a bounded queue. While that is full,
//! follows stay at their cursors and no pages are read; beyond it no call starts and no more frames are read. A client
//! is cut if it reads nothing for 30 s, or too little of a large backlog. So a slow client costs one bounded queue, and
//! delays no other. Reading also pauses for a client that writes more messages than it may.

mod calls;
mod flights;
mod io;
mod perform;
mod read_deadline;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{FutureExt, StreamExt};
use hansard_router_base::inbox::{CloseOrder, InboxContents};
use hansard_router_base::limits::{
    OUTBOUND_BYTES, OUTBOUND_FRAMES, OUTBOUND_HARD_BYTES, OUTBOUND_HARD_FRAMES, STALLED_TIMEOUT,
};
use hansard_router_base::metrics::{Carrier, Metrics};
use hansard_router_base::reason;
use hansard_router_session::codec::{ClientFrame, Codec, FrameFault};
use hansard_router_session::session::{Effect, End, Session};
use hansard_runtime::net::PeerInfo;
use tokio::time::Instant;
use tonic::Code;

pub(crate) use io::{Disconnected, FrameSink, FrameSource, Outbound};

use crate::edge::Edge;
use hansard_proto::status;
use perform::Performer;
use read_deadline::ReadDeadline;

/// Maximum frames read from a client before the session's effects run. It is small, as each frame may cause several.
const FRAMES_AT_ONCE: usize = 32;
/// Maximum live entries taken between checks of the outbound size. They hold at most 1 MiB of text.
const ENTRIES_AT_ONCE: usize = 64;

/// Drives a session until it ends.
pub(crate) async fn serve(
    edge: Arc<Edge>,
    peer: PeerInfo,
    mut source: impl FrameSource,
    mut sink: impl FrameSink,
    codec: Codec,
    carrier: Carrier,
) {
    let gauge = edge.metrics.sessions.get_or_create_owned(&carrier);
    gauge.inc();
    let mut connection = Connection::new(edge, peer, codec, &carrier);
    let end = connection.run(&mut source, &mut sink).await;
    match &end {
        Some(end) => connection.leave(&mut sink, end).await,
        // Flush the transport's own reply to the client's close.
        None => drop(tokio::time::timeout(perform::LAST_WORDS, sink.flush()).await),
    }
    gauge.dec();
}

struct Connection {
    session: Session,
    performer: Performer,
    outbound: Outbound,
    patience: ReadDeadline,
    pushed: bool,
    frames_in: prometheus_client::metrics::counter::Counter,
}

impl Connection {
    fn new(edge: Arc<Edge>, peer: PeerInfo, codec: Codec, carrier: &Carrier) -> Self {
        let frames_in = edge.metrics.frames_in.get_or_create_owned(carrier);
        let session = Session::new(Instant::now(), edge.sessions.rates());
        let performer = Performer::new(edge, peer, codec, carrier);
        Self {
            session,
            performer,
            outbound: Outbound::default(),
            patience: ReadDeadline::default(),
            pushed: false,
            frames_in,
        }
    }

    /// Runs until the session ends. `None`: the client is gone.
    async fn run(&mut self, source: &mut impl FrameSource, sink: &mut impl FrameSink) -> Option<End> {
        let mut effects = Vec::new();
        let mut timer = pin!(tokio::time::sleep_until(self.next_tick()));
        loop {
            let full = self.is_full();
            let progress = !full && self.pump(&mut effects);
            if let Some(end) = self.performer.perform(&mut effects, &mut self.outbound) {
                return Some(end);
            }
            if self.write(sink).is_err() {
                return self.client_gone(&mut effects);
            }
            self.performer.start_calls(&self.outbound);
            if (full || progress) && !self.is_full() {
                // The outbound queue has room again and more may be pending. No other wakeup will report that.
                if full {
                    let waited = self.performer.inbox.take();
                    self.take(waited, &mut effects);
                }
                continue;
            }
            let now = Instant::now();
            self.performer.paused = self.performer.paused.filter(|until| *until > now);
            let listens = self.outbound.len() < OUTBOUND_HARD_FRAMES
                && self.outbound.bytes() < OUTBOUND_HARD_BYTES
                && self.performer.paused.is_none();
            if !listens {
                self.session.excuse_silence(now);
            }
            let tick = self.next_tick();
            // A timer that fires too early is cheaper than resetting it for every frame.
            if tick < timer.deadline() || timer.is_elapsed() {
                timer.as_mut().reset(tick);
            }
            let (waits, flushes) = (!self.outbound.is_empty() || self.outbound.probe, self.pushed);
            let inbox = self.performer.inbox.clone();
            tokio::select! {
                frame = source.next(), if listens => match frame {
                    Some(frame) => {
                        self.frame(now, frame, &mut effects);
                        // Also read the frames that have already arrived, so that they are processed as one batch.
                        for _ in 1..FRAMES_AT_ONCE {
                            let Some(Some(frame)) = source.next().now_or_never() else { break };
                            self.frame(now, frame, &mut effects);
                        }
                    }
                    None => return self.client_gone(&mut effects),
                },
                Some(done) = self.performer.work.next(), if !self.performer.work.is_empty() => {
                    self.performer.done(done, &mut self.session, &mut effects);
                    // Also collect all other finished work, without polling the other event sources in between.
                    while let Some(Some(done)) = self.performer.work.next().now_or_never() {
                        self.performer.done(done, &mut self.session, &mut effects);
                    }
                }
                () = inbox.changed() => {
                    let left = if self.is_full() { inbox.take_but_soft() } else { inbox.take() };
                    self.take(left, &mut effects);
                }
                moved = async { if waits { sink.ready().await } else { sink.flush().await } }, if waits || flushes => {
                    if moved.is_err() {
                        return self.client_gone(&mut effects);
                    }
                    if !waits {
                        self.flushed();
                    }
                }
                () = &mut timer => self.tick(&mut effects),
            }
        }
    }

    fn frame(&mut self, now: Instant, frame: Result<ClientFrame, FrameFault>, effects: &mut Vec<Effect>) {
        if !matches!(frame, Ok(ClientFrame::Nothing)) {
            self.frames_in.inc();
        }
        self.session.on_frame(now, frame, effects);
    }

    /// Whether so much waits for the client that follows pause.
    fn is_full(&self) -> bool {
        self.outbound.bytes() >= OUTBOUND_BYTES || self.outbound.len() >= OUTBOUND_FRAMES
    }

    /// Delivers live entries and asks for pages. Returns whether there was anything to do.
    fn pump(&mut self, effects: &mut Vec<Effect>) -> bool {
        let before = effects.len();
        let rings = self.performer.rings();
        let room = OUTBOUND_FRAMES.saturating_sub(self.outbound.len());
        self.session.pump(room.min(ENTRIES_AT_ONCE), &rings, effects);
        effects.len() > before
    }

    /// Hands on what the carrier takes without waiting.
    fn write(&mut self, sink: &mut impl FrameSink) -> Result<(), Disconnected> {
        while !self.outbound.is_empty() || self.outbound.probe {
            match sink.ready().now_or_never() {
                Some(ready) => ready?,
                None => break,
            }
            if self.outbound.is_empty() {
                self.outbound.probe = false;
                self.pushed = true;
                sink.probe()?;
            } else {
                self.push_one(sink);
            }
        }
        if self.outbound.is_empty()
            && self.pushed
            && let Some(flushed) = sink.flush().now_or_never()
        {
            flushed?;
            self.flushed();
        }
        self.patience.waits(self.outbound.len(), self.outbound.bytes(), self.pushed, Instant::now);
        Ok(())
    }

    fn flushed(&mut self) {
        self.pushed = false;
        self.patience.flushed();
    }

    fn push_one(&mut self, sink: &mut impl FrameSink) {
        if let Some(frame) = self.outbound.pop() {
            self.pushed = true;
            self.patience.taken();
            self.performer.frames_out.inc();
            // An error shows at the next `ready`.
            let _ = sink.push(frame);
        }
    }

    fn take(&mut self, left: InboxContents, effects: &mut Vec<Effect>) {
        self.performer.answered(left.answers, &mut self.session, effects);
        left.news.into_iter().for_each(|room| self.session.on_news(room));
        left.soft.into_iter().for_each(|soft| self.session.on_soft(soft, effects));
        if let Some(CloseOrder { status, after }) = left.order {
            self.session.end(Some(status), after, effects);
        }
    }

    fn tick(&mut self, effects: &mut Vec<Effect>) {
        let now = Instant::now();
        if let Some(text) = self.patience.lost(now) {
            let stalled = status::new(Code::Aborted, reason::CLIENT_STALLED, text);
            self.session.end(Some(stalled), Some(Duration::ZERO), effects);
        }
        self.session.on_tick(now, effects);
    }

    fn next_tick(&self) -> Instant {
        let ticks = [self.patience.next_tick(), self.session.next_tick(), self.performer.paused];
        ticks.into_iter().flatten().min().unwrap_or_else(|| Instant::now() + STALLED_TIMEOUT)
    }

    fn client_gone(&mut self, effects: &mut Vec<Effect>) -> Option<End> {
        self.session.on_closed(effects);
        self.performer.perform(effects, &mut self.outbound);
        None
    }

    /// Sends the client the reason for closing, on a best-effort basis.
    async fn leave(&mut self, sink: &mut impl FrameSink, end: &End) {
        if let Some(status) = &end.status {
            Metrics::count(&self.performer.edge.metrics.ended, status);
        }
        let last_words = async {
            // Flush queued frames first, so that earlier acks are not lost when the stream closes.
            while !self.outbound.is_empty() {
                sink.ready().await?;
                self.push_one(sink);
            }
            sink.close(end).await;
            Ok::<(), Disconnected>(())
        };
        let _ = tokio::time::timeout(perform::LAST_WORDS, last_words).await;
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.performer.leave(&self.session);
    }
}
