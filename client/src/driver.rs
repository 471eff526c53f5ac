//! The client's background task, which keeps a session open and reads its frames.

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use futures_util::FutureExt;
use hansard_proto::{
    hot, status,
    v1::{ConnectResponse, Ping, Reconnect, connect_request},
};
use prost::{Message, bytes::Bytes};
use tokio::{
    sync::oneshot,
    time::{Instant, sleep, sleep_until},
};
use tonic::Code;

use crate::{
    ClientError, Config, Token,
    addresses::Addresses,
    backoff::Backoff,
    core::{Control, Core},
    dial::{DialError, LastRouter, Session, dial, is_from_router},
    heartbeat::{Action, Heartbeat},
    lock, nearest, rng,
};

/// The number of frames read in one batch before timers are checked.
const READ_BATCH: usize = 128;
/// The number of consecutive rejected tokens from a provider after which the client gives up.
const TOKEN_ATTEMPTS: u32 = 3;
/// A session that lasts this long counts as a success. A shorter session increases the reconnect delay.
const STABLE_SESSION: Duration = Duration::from_secs(1);
/// The longest wait that a server may ask for before a reconnect.
const MAX_HINTED_WAIT: Duration = Duration::from_secs(60);

enum End {
    Closed,
    /// The connection failed, or the server ended the stream.
    Lost(String),
    /// The server asked the client to reconnect, elsewhere or later.
    Moved(Reconnect),
    /// Another site has a much lower latency.
    NearerSite,
    /// The token is no longer valid.
    Unauthenticated(hansard_proto::rpc::Status),
}

pub(crate) struct Driver {
    core: Arc<Core>,
    config: Config,
    addresses: Addresses,
    backoff: Backoff,
    rejected_tokens: u32,
    started: Instant,
    /// The number of consecutive addresses that had no listener.
    absent: usize,
    /// The number of times an isolated office has refused this client.
    isolation_refusals: usize,
    /// The site that last ranked best, and when it was ranked.
    best_site: Option<(String, Instant)>,
    connected: Option<oneshot::Sender<()>>,
    last_error: Arc<std::sync::Mutex<String>>,
}

impl Driver {
    pub(crate) fn new(
        core: Arc<Core>,
        config: Config,
        connected: oneshot::Sender<()>,
        last_error: Arc<std::sync::Mutex<String>>,
    ) -> Self {
        let addresses = Addresses::new(&config.routers);
        Self {
            core,
            config,
            addresses,
            backoff: Backoff::default(),
            rejected_tokens: 0,
            started: Instant::now(),
            absent: 0,
            isolation_refusals: 0,
            best_site: None,
            connected: Some(connected),
            last_error,
        }
    }

    /// Runs until the client is closed or fails permanently.
    pub(crate) async fn run(mut self) {
        if self.addresses.is_empty() {
            let reason = "no router is configured; specify at least one, such as http://127.0.0.1:7000";
            self.core.end(ClientError::Invalid(reason.into()));
        }
        let mut last = LastRouter::default();
        while self.core.ended().is_none() {
            let address = self.addresses.next();
            let core = self.core.clone();
            let dialled = tokio::select! {
                dialled = dial(&core, &self.config, &address, &mut last) => dialled,
                () = core.closed() => break,
            };
            let wait = match dialled {
                Ok(session) => self.serve(session, &address).await,
                Err(error) => self.not_connected(error),
            };
            self.core.offline();
            match wait {
                ControlFlow::Break(()) => break,
                ControlFlow::Continue(wait) => tokio::select! {
                    () = sleep(wait) => {}
                    () = core.closed() => break,
                },
            }
        }
        self.core.end(ClientError::Closed);
    }

    fn not_connected(&mut self, error: DialError) -> ControlFlow<(), Duration> {
        match error {
            DialError::Lost(reason) => {
                tracing::debug!(why = %reason, "failed to open a session");
                self.absent = 0;
                self.record_error(reason);
                ControlFlow::Continue(self.backoff.next())
            }
            DialError::Busy(reason, after) => {
                tracing::debug!(why = %reason, ?after, "router is busy; retrying");
                self.absent = 0;
                self.record_error(reason);
                ControlFlow::Continue(self.backoff.next().max(after.min(MAX_HINTED_WAIT)))
            }
            DialError::OfficeIsolated(status) => {
                self.isolation_refusals += 1;
                // A partition may last for hours. Wait only if the client has had a session, and so may have unsent
                // messages.
                if self.connected.is_some() && self.isolation_refusals >= self.addresses.len() {
                    self.core.end(ClientError::Refused(Box::new(crate::error::Detail::from_status(&status))));
                    return ControlFlow::Break(());
                }
                let after = status::retry_after(&status).unwrap_or_default();
                self.not_connected(DialError::Busy(status.message, after))
            }
            DialError::Absent(reason) => {
                tracing::debug!(why = %reason, "router is unreachable");
                self.absent += 1;
                let give_up = self.config.absent_deadline.is_some_and(|deadline| self.started.elapsed() >= deadline);
                if give_up && self.connected.is_some() && self.absent >= self.addresses.len() {
                    self.core.end(ClientError::Unreachable(reason));
                    return ControlFlow::Break(());
                }
                self.record_error(reason);
                ControlFlow::Continue(self.backoff.next())
            }
            DialError::Unauthenticated(status) => self.unauthenticated(&status),
            DialError::Fatal(error) => {
                self.core.end(error);
                ControlFlow::Break(())
            }
        }
    }

    fn unauthenticated(&mut self, status: &hansard_proto::rpc::Status) -> ControlFlow<(), Duration> {
        self.rejected_tokens += 1;
        let give_up = matches!(self.config.token, Token::Fixed(_)) || self.rejected_tokens >= TOKEN_ATTEMPTS;
        if give_up {
            self.core.end(ClientError::from_status(status, None));
            return ControlFlow::Break(());
        }
        // After a revocation, the router reports the time from which new tokens are valid.
        let wait = status::retry_after(status).unwrap_or_else(|| self.backoff.next());
        ControlFlow::Continue(wait.min(MAX_HINTED_WAIT))
    }

    /// Runs a session until it ends. Returns the delay before the next session.
    async fn serve(&mut self, session: Session, address: &str) -> ControlFlow<(), Duration> {
        self.addresses.learn(&session.welcome);
        self.core.welcome(&session.welcome);
        if let Some(connected) = self.connected.take() {
            let _ = connected.send(());
        }
        let started = Instant::now();
        let end = self.read_while_nearest(session).await;
        // Reset only after a stable session, so that a site whose sessions end immediately is not retried in a loop.
        if started.elapsed() > STABLE_SESSION {
            self.addresses.rewind(matches!(end, End::Lost(_)).then_some(address));
            self.backoff.reset();
            self.rejected_tokens = 0;
        }
        match end {
            End::Closed => ControlFlow::Break(()),
            End::Lost(reason) => {
                tracing::debug!(why = %reason, "session lost");
                self.record_error(reason);
                ControlFlow::Continue(self.backoff.next())
            }
            End::Unauthenticated(status) => self.unauthenticated(&status),
            End::Moved(reconnect) => self.moved(&reconnect),
            End::NearerSite => ControlFlow::Continue(Duration::ZERO),
        }
    }

    /// Reads a session until it ends, or until a nearer site is found.
    async fn read_while_nearest(&mut self, mut session: Session) -> End {
        let (site, routers) = (std::mem::take(&mut session.welcome.site), std::mem::take(&mut session.welcome.routers));
        let is_best = |(best, found): &(String, Instant)| *best == site && found.elapsed() < nearest::RANKING_TTL;
        // A load test chooses the routers of its users, so their sessions never move.
        let stays =
            routers.is_empty() || session.welcome.for_load_tests || self.best_site.as_ref().is_some_and(is_best);
        let reading = read(&self.core, session);
        tokio::pin!(reading);
        if !stays {
            let ranking = tokio::select! {
                biased;
                end = &mut reading => return end,
                ranking = Box::pin(nearest::rank(&self.core, &self.config, &site, &routers)) => ranking,
            };
            let found_nearer = ranking.first() != Some(&site);
            self.best_site = ranking.first().map(|best| (best.clone(), Instant::now()));
            self.addresses.prefer(ranking);
            if found_nearer {
                tracing::debug!(from = site, "moving the session to a nearer site");
                return End::NearerSite;
            }
        }
        reading.await
    }

    fn moved(&mut self, reconnect: &Reconnect) -> ControlFlow<(), Duration> {
        if let Some(status) = &reconnect.status
            && status::code_of(status) == Code::Unauthenticated
        {
            return self.unauthenticated(status);
        }
        if !reconnect.address.is_empty() {
            self.addresses.hint(&reconnect.address);
        }
        let requested_delay = reconnect.after.and_then(|after| Duration::try_from(after).ok());
        ControlFlow::Continue(requested_delay.unwrap_or_else(|| self.backoff.next()).min(MAX_HINTED_WAIT))
    }

    fn record_error(&self, reason: String) {
        *lock(&self.last_error) = reason;
    }
}

/// Reads a session until it ends. Also sends pings and due retries.
async fn read(core: &Core, mut session: Session) -> End {
    let mut heartbeat = Heartbeat::new(&session);
    let timer = sleep_until(heartbeat.ping_at);
    tokio::pin!(timer);
    loop {
        let (retry, watched) = core.timers();
        let wake_at = heartbeat.wake_at(watched);
        let wake_at = retry.map_or(wake_at, |retry| retry.min(wake_at));
        // Only move the timer earlier: an early wake-up is cheaper than resetting the timer for every frame.
        if wake_at < timer.deadline() || timer.is_elapsed() {
            timer.as_mut().reset(wake_at);
        }
        tokio::select! {
            biased;
            () = core.wake_driver.notified() => if core.ended().is_some() {
                return End::Closed;
            },
            message = session.frames.message() => {
                heartbeat.last_received = Instant::now();
                if let ControlFlow::Break(end) = handle_batch(core, &mut session, message) {
                    return end;
                }
            }
            () = &mut timer => {
                let now = Instant::now();
                core.retry_due(now);
                match heartbeat.tick(now, || core.still_watched()) {
                    Action::Wait => {}
                    Action::Ping => core.send_soft(connect_request::Frame::Ping(Ping { nonce: rng::random() })),
                    Action::Dead => return End::Lost(format!("received nothing from the router for {:?}", now - heartbeat.last_received)),
                }
            }
        }
    }
}

type Frame = Result<Option<Bytes>, tonic::Status>;

/// Handles `first`, and the frames that have already arrived after it.
fn handle_batch(core: &Core, session: &mut Session, first: Frame) -> ControlFlow<End> {
    let mut message = first;
    for _ in 0..READ_BATCH {
        handle_frame(core, message)?;
        match session.frames.message().now_or_never() {
            Some(next) => message = next,
            None => return ControlFlow::Continue(()),
        }
    }
    handle_frame(core, message)
}

fn handle_frame(core: &Core, message: Frame) -> ControlFlow<End> {
    let frame = match message {
        Ok(Some(frame)) => frame,
        Ok(None) => return ControlFlow::Break(End::Lost("the router ended the session".into())),
        Err(status) => {
            let rpc_status = status::from_tonic(&status);
            if status.code() == Code::Unauthenticated && is_from_router(&rpc_status) {
                return ControlFlow::Break(End::Unauthenticated(rpc_status));
            }
            return ControlFlow::Break(End::Lost(format!("{}: {}", status.code(), status.message())));
        }
    };
    if let Some(ack) = hot::read_ack(&frame) {
        core.acked(&ack);
        return ControlFlow::Continue(());
    }
    let frame = match ConnectResponse::decode(frame) {
        Ok(ConnectResponse { frame: Some(frame) }) => frame,
        // Ignore frame types that a later version has added.
        Ok(ConnectResponse { frame: None }) => return ControlFlow::Continue(()),
        Err(error) => return ControlFlow::Break(End::Lost(format!("protocol error: {error}"))),
    };
    match core.receive(frame) {
        None => ControlFlow::Continue(()),
        Some(Control::Reconnect(reconnect)) => ControlFlow::Break(End::Moved(reconnect)),
        Some(Control::ProtocolViolation(violation)) => {
            ControlFlow::Break(End::Lost(format!("protocol error: {violation}")))
        }
    }
}
