//! `TrunkService.OpenTrunk`: one stream and one task that carry many sessions.
//!
//! Each session has the same driver as it would on its own connection. Credit takes the place of socket buffers for
//! flow control: a session without credit falls behind, but does not delay the others. The whole trunk waits only if
//! the client reads nothing at all.

mod batch;
mod channel;
mod ready;

use std::collections::HashMap;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::StreamExt;
use hansard_proto::rpc::Status;
use hansard_proto::status::{self, to_tonic};
use hansard_proto::v1::trunk_input::Input;
use hansard_proto::v1::{OpenTrunkRequest, TrunkInput};
use hansard_router_base::inbox::Inbox;
use hansard_router_base::limits::{STALLED_TIMEOUT, TRUNK_INBOUND_BYTES, TRUNK_MESSAGE_BYTES};
use hansard_router_base::metrics::Carrier;
use hansard_router_base::{reason, refuse};
use hansard_router_session::codec::Codec;
use hansard_runtime::net::PeerInfo;
use prost::Message;
use tokio::task::coop;
use tokio::time::{Sleep, sleep};
use tonic::{Code, Request, Response, Streaming};

use super::queue::{QueueReceiver, queue};
use crate::connection::{Connection, Disconnected};
use crate::edge::Edge;
use crate::read_turns::ReadTurns;
use batch::Batch;
use channel::Channel;
use ready::ReadyQueue;

/// The maximum number of sessions driven before the trunk reads again and yields to other tasks.
const SESSIONS_AT_ONCE: usize = 256;
/// The maximum number of messages read before sessions are driven again. A frame that is still in the stream waits for
/// the earlier frames of all sessions, but once it is read, it waits only for its own session's turn.
const MESSAGES_AT_ONCE: usize = 32;

/// Starts a trunk over a bidirectional stream.
///
/// # Errors
/// Fails if the token lacks the `trunk` scope, or if the cluster was not bootstrapped for load tests.
pub(super) async fn open(
    edge: Arc<Edge>,
    request: Request<Streaming<Bytes>>,
) -> Result<Response<QueueReceiver>, tonic::Status> {
    let (headers, extensions, inbound) = request.into_parts();
    let peer = extensions.get::<PeerInfo>().cloned();
    let peer = peer.ok_or_else(|| tonic::Status::internal("the trunk has no connection information"))?;
    let credential = admit(&edge, &headers.into_headers(), &peer).await.map_err(|status| to_tonic(&status))?;
    let (outbound, response) = queue();
    // Sessions that wait for this trunk's task do not delay pings, so the router's own queue does not notice them.
    let ready = Arc::<ReadyQueue>::default();
    let read_turns = ReadTurns::new({
        let ready = ready.clone();
        move || ready.waiting() > SESSIONS_AT_ONCE
    });
    let trunk = Trunk {
        connection: Connection::with_read_turns(edge, peer, Codec::Proto, Carrier::TRUNK, Some(read_turns)),
        credential,
        inbound,
        batch: Batch::new(outbound),
        channels: HashMap::new(),
        ready,
        unread_bytes: 0,
        draining: None,
        stalled: None,
    };
    #[expect(clippy::disallowed_methods, reason = "serves one trunk")]
    tokio::spawn(trunk.serve());
    Ok(Response::new(response))
}

/// The trunk's credential, registered like a session, so that its expiry, its revocation and a drain reach the trunk.
struct Credential {
    edge: Arc<Edge>,
    inbox: Arc<Inbox>,
}

async fn admit(edge: &Arc<Edge>, headers: &http::HeaderMap, peer: &PeerInfo) -> Result<Credential, Status> {
    let principal = Arc::new(edge.admission.admit_trunk(headers, peer).await?);
    let credential = Credential { edge: edge.clone(), inbox: Arc::new(Inbox::new(edge.sessions.next_number())) };
    edge.sessions.enter(principal.clone(), credential.inbox.clone())?;
    // Check again: a revocation that arrived before the trunk was registered would have missed it.
    edge.identity.auth.check_revoked(&principal, 0).map_err(|error| error.into_status())?;
    Ok(credential)
}

impl Drop for Credential {
    fn drop(&mut self) {
        if let Some(person) = self.edge.sessions.leave(self.inbox.session) {
            self.edge.presence.on_last_session_closed(person);
        }
    }
}

struct Trunk {
    connection: Arc<Connection>,
    credential: Credential,
    inbound: Streaming<Bytes>,
    batch: Batch,
    /// The channels are boxed, so that empty buckets and resizing are cheap.
    channels: HashMap<u32, Box<Channel>>,
    ready: Arc<ReadyQueue>,
    /// The total size of the received frames that their sessions have not read yet.
    unread_bytes: usize,
    /// Set during a drain, to the status that refuses new sessions. Open sessions are moved one by one, as usual.
    draining: Option<Status>,
    /// The stall timer, which runs while the client reads nothing.
    stalled: Option<Pin<Box<Sleep>>>,
}

/// The reason why a trunk ends, or `None` if the client disconnected.
type Ending = Option<Status>;

impl Trunk {
    async fn serve(mut self) {
        let ending = poll_fn(|cx| self.poll(cx)).await;
        self.batch.end(ending.as_ref());
        for channel in self.channels.into_values() {
            drop(channel);
            coop::consume_budget().await;
        }
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Ending> {
        if let Some(order) = self.credential.inbox.poll(cx.waker(), true).order {
            if !status::has_reason(&order.status, reason::DRAINING) {
                return Poll::Ready(Some(order.status));
            }
            self.draining = Some(order.status);
        }
        let stepped = self.poll_step(cx);
        self.batch.flush();
        match stepped {
            Poll::Ready(Err(ending)) => Poll::Ready(ending),
            _ if self.draining.is_some() && self.channels.is_empty() => Poll::Ready(self.draining.take()),
            Poll::Ready(Ok(())) => {
                cx.waker().wake_by_ref();
                Poll::Pending
            }
            Poll::Pending => Poll::Pending,
        }
    }

    /// Reads some messages and drives some sessions. Ready if there may be more to do.
    fn poll_step(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Ending>> {
        ready!(self.poll_capacity(cx))?;
        let mut read = self.poll_read(cx)?;
        for _ in 1..MESSAGES_AT_ONCE {
            if read.is_pending() || self.unread_bytes >= TRUNK_INBOUND_BYTES / 2 {
                break;
            }
            read = self.poll_read(cx)?;
        }
        for _ in 0..SESSIONS_AT_ONCE {
            // Once Tokio's cooperative budget is exhausted, everything that a session polls returns `Pending`.
            if !coop::has_budget_remaining() {
                break;
            }
            let Some(number) = self.ready.pop(cx.waker()) else { return read.map(Ok) };
            self.drive(number);
            ready!(self.poll_capacity(cx))?;
        }
        Poll::Ready(Ok(()))
    }

    /// Ready when the outbound queue has space. Ends the trunk if the client reads nothing for too long.
    fn poll_capacity(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Ending>> {
        if let Poll::Ready(room) = self.batch.poll_ready(cx) {
            self.stalled = None;
            return Poll::Ready(room.map_err(|Disconnected| None));
        }
        ready!(self.stalled.get_or_insert_with(|| Box::pin(sleep(STALLED_TIMEOUT))).as_mut().poll(cx));
        let text = format!("the client has read nothing from the trunk for {} s", STALLED_TIMEOUT.as_secs());
        Poll::Ready(Err(Some(status::new(Code::Aborted, reason::CLIENT_STALLED, text))))
    }

    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Ending>> {
        let message = match ready!(self.inbound.poll_next_unpin(cx)) {
            Some(Ok(message)) => message,
            Some(Err(status)) if status.code() == Code::OutOfRange => {
                let text = format!("a message on a trunk may have at most {} MiB", TRUNK_MESSAGE_BYTES >> 20);
                return Poll::Ready(Err(Some(refuse::frame(reason::FRAME_TOO_LARGE, text))));
            }
            Some(Err(_)) | None => return Poll::Ready(Err(None)),
        };
        let malformed = |error| refuse::frame(reason::FRAME_MALFORMED, format!("invalid OpenTrunkRequest: {error}"));
        let request = OpenTrunkRequest::decode(message).map_err(malformed)?;
        Poll::Ready(request.inputs.into_iter().try_for_each(|input| self.handle_input(input)).map_err(Some))
    }

    fn handle_input(&mut self, TrunkInput { session: number, input }: TrunkInput) -> Result<(), Status> {
        if matches!(input, Some(Input::Open(_))) {
            self.open(number)?;
        }
        // The session may have ended while this input was in transit.
        let Some(channel) = self.channels.get_mut(&number) else { return Ok(()) };
        self.unread_bytes -= channel.unread_bytes();
        match input {
            Some(Input::Open(frame) | Input::Frame(frame)) => {
                channel.receive(frame, self.unread_bytes < TRUNK_INBOUND_BYTES);
            }
            Some(Input::Credit(frames)) => channel.grant(frames),
            Some(Input::Close(_)) => channel.close(),
            // Ignore input kinds that were added in a later release.
            None => {}
        }
        self.unread_bytes += channel.unread_bytes();
        Ok(())
    }

    fn open(&mut self, number: u32) -> Result<(), Status> {
        if self.channels.contains_key(&number) {
            let text = format!("session {number} is already open: wait for its `closed` before reusing the number");
            return Err(refuse::frame(reason::FRAME_OUT_OF_ORDER, text));
        }
        // The router's session limit counts only admitted sessions, so limit those that await admission here.
        let max_sessions = self.credential.edge.sessions.rates().sessions;
        let full =
            || (self.channels.len() >= max_sessions).then(|| refuse::overloaded("sessions per trunk", max_sessions));
        match self.draining.clone().or_else(full) {
            Some(status) => self.batch.closed(number, Some(status)),
            None => {
                let channel = Channel::new(self.connection.clone(), self.ready.entry(number));
                self.channels.insert(number, Box::new(channel));
            }
        }
        Ok(())
    }

    /// Polls one session, and removes it if it has ended.
    fn drive(&mut self, number: u32) {
        let Some(channel) = self.channels.get_mut(&number) else { return };
        self.unread_bytes -= channel.unread_bytes();
        if channel.poll(&mut self.batch).is_ready() {
            self.channels.remove(&number);
        } else {
            self.unread_bytes += channel.unread_bytes();
        }
    }
}
