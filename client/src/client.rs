//! The [`Client`] handle that programs use.

use std::{
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use hansard_proto::{
    any, hot,
    v1::{Call, Commit, SendMessageResponse, SetPresence, SetTyping, connect_request, connect_response},
};
use prost::{Message, Name, bytes::Bytes};
use prost_types::{Any, Timestamp};
use tokio::{
    sync::{Semaphore, broadcast, oneshot},
    time::{Instant, timeout_at},
};

use crate::{
    ClientError, Config, Draft, Follow, RequestId, Start,
    change::Change,
    core::Core,
    driver::Driver,
    error::Detail,
    id, lock,
    requests::{Key, Outcome, ServerResponse},
    rooms::required,
};

/// A committed message: fsynced on a quorum and applied. In an office, see also [`Client::is_provisional`].
#[derive(Clone, Debug, PartialEq)]
pub struct Receipt {
    /// The request id with which the message was sent.
    pub request_id: RequestId,
    /// The room's id.
    pub room: String,
    /// The entry's seq in the room.
    pub seq: u64,
    /// The entry's timestamp in the audit log.
    pub time: Option<Timestamp>,
    /// The number of times the message was sent. It is greater than 1 after a retry.
    pub attempts: u32,
}

/// Counters that cover a client's lifetime.
#[derive(Clone, Copy, Debug, Default)]
pub struct Stats {
    /// The number of sessions established. It is 1 if the client never reconnected.
    pub sessions: u64,
    /// The number of duplicate events and gaps that were dropped.
    pub doubles: u64,
    /// Holes in followed rooms, each reported as [`crate::Item::Hole`].
    pub holes: u64,
    /// The number of times a follow paused because its reader fell behind.
    pub pauses: u64,
    /// The number of requests currently in flight.
    pub in_flight: usize,
}

struct Handle {
    core: Arc<Core>,
    /// The most recently generated request id, until a request is made. No earlier attempt can have used this id.
    unused: Mutex<Option<RequestId>>,
    config: Config,
}

impl Handle {
    fn new(core: &Arc<Core>, config: &Config) -> Arc<Self> {
        Arc::new(Self { core: core.clone(), unused: Mutex::default(), config: config.clone() })
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.core.end(ClientError::Closed);
    }
}

/// A user's session, which reconnects automatically. Cloning is cheap, and dropping the last clone ends the session.
#[derive(Clone)]
pub struct Client {
    handle: Arc<Handle>,
    /// The fixed request id set by [`Client::with_request_id`].
    request: Option<RequestId>,
    /// How long each send and call is retried.
    deadline: Duration,
}

/// Removes a pending request when its caller's future is dropped.
struct RequestGuard<'a> {
    core: &'a Core,
    key: Key,
}

impl Drop for RequestGuard<'_> {
    fn drop(&mut self) {
        self.core.forget(self.key);
    }
}

impl Client {
    /// Opens a session at one of the routers. Fails if the token is rejected, or if no router responds within
    /// `config.connect_deadline`.
    pub async fn connect(config: Config) -> Result<Self, ClientError> {
        let core = Core::new(&config);
        let (connected, established) = oneshot::channel();
        let last_error = Arc::new(Mutex::new("no router responded".to_owned()));
        let deadline = config.connect_deadline;
        let client = Self { handle: Handle::new(&core, &config), request: None, deadline: config.deadline };
        // The task has its own handle, so that the session still ends when the program drops its last clone.
        let background = Self { handle: Handle::new(&core, &config), request: None, deadline: config.deadline };
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = background.core().enforce_deadlines() => {}
                () = background.settle_provisional() => {}
            }
        });
        tokio::spawn(Driver::new(core.clone(), config, connected, last_error.clone()).run());
        match tokio::time::timeout(deadline, established).await {
            Ok(Ok(())) => Ok(client),
            Ok(Err(_)) => Err(core.ended().unwrap_or(ClientError::Closed)),
            Err(_) => {
                let reason = lock(&last_error).clone();
                Err(ClientError::Unreachable(reason))
            }
        }
    }

    /// Returns the id of the session's user.
    pub fn person(&self) -> String {
        self.core().person()
    }

    /// Sends a message. Retries with the same request id until the outcome is known or `config.deadline` passes.
    pub async fn send(&self, room: &str, text: impl Into<String>) -> Result<Receipt, ClientError> {
        let deadline = Instant::now() + self.deadline;
        self.send_with(room, text, self.request_id(), deadline).await
    }

    /// Returns a client that uses `id` for every send and change, for example to retry a request from an earlier run.
    ///
    /// Use it for one request only: a different request with the same id is refused.
    pub fn with_request_id(&self, id: RequestId) -> Self {
        Self { request: Some(id), ..self.clone() }
    }

    /// Returns a client for the same session that retries its sends and calls for `deadline`, instead of
    /// `config.deadline`.
    #[must_use]
    pub fn with_deadline(&self, deadline: Duration) -> Self {
        Self { deadline, ..self.clone() }
    }

    /// Returns the id for the next request.
    pub(crate) fn request_id(&self) -> RequestId {
        self.request.unwrap_or_else(|| self.fresh_request_id())
    }

    /// Generates an id for the next request, and remembers that no earlier attempt has used it.
    pub(crate) fn fresh_request_id(&self) -> RequestId {
        *self.unused().insert(RequestId::fresh())
    }

    fn unused(&self) -> MutexGuard<'_, Option<RequestId>> {
        lock(&self.handle.unused)
    }

    /// Sends a message with an explicit request id and deadline. The id must be new, or belong to an earlier attempt to
    /// send the same message.
    pub async fn send_with(
        &self,
        room: &str,
        text: impl Into<String>,
        id: RequestId,
        deadline: Instant,
    ) -> Result<Receipt, ClientError> {
        self.send_frame(id, hot::send(&id.bytes(), room, &text.into()).into(), deadline).await
    }

    /// Like [`Client::send`], but sends a [`Draft`], which can have mentions, files and a thread.
    pub async fn send_draft(&self, room: &str, draft: &Draft) -> Result<Receipt, ClientError> {
        let (id, deadline) = (self.request_id(), Instant::now() + self.deadline);
        if draft.also_in_room {
            self.refuse_old_router("showing a reply in the room")?;
        } else if draft.files.is_empty() {
            return self.send_frame(id, draft.frame(id, room), deadline).await;
        }
        let request = draft.clone().into_request(id.to_string(), room.to_owned());
        let response: SendMessageResponse =
            self.call("hansard.v1.MessageService/SendMessage", &request, Some(&request.request_id)).await?;
        let Commit { room, seq, time, .. } = required(response.commit, "commit")?;
        Ok(Receipt { request_id: id, room, seq, time, attempts: 1 })
    }

    /// Fails if the router may run release 0.3 or older, which would silently ignore the request's newer fields.
    pub(crate) fn refuse_old_router(&self, feature: &str) -> Result<(), ClientError> {
        if self.core().is_old_router() {
            return Err(ClientError::Invalid(format!(
                "{feature} needs a newer release on all routers and nodes; ask an operator to finish the upgrade"
            )));
        }
        Ok(())
    }

    async fn send_frame(&self, id: RequestId, frame: Bytes, deadline: Instant) -> Result<Receipt, ClientError> {
        let submit = |core: &Core| core.submit(id, frame.clone(), deadline);
        let (response, attempts) = self.settle(&self.core().sends, deadline, submit).await?;
        match response {
            ServerResponse::Ack { room, seq, time, provisional } => {
                if provisional && let Some(change) = Change::from_frame(&frame) {
                    self.core().provisional.keep(&room, seq, change);
                }
                Ok(Receipt { request_id: id, room, seq, time, attempts })
            }
            ServerResponse::Reply(_) => {
                Err(ClientError::Protocol("expected an ack for a send, but received a reply".into()))
            }
        }
    }

    /// Makes a unary call by its gRPC path, such as `hansard.v1.RoomService/CreateRoom`.
    ///
    /// `request_id` is the id in the request, if it has one. The request is retried while its outcome is unknown, until
    /// `config.deadline` passes.
    pub async fn call<Request, Response>(
        &self,
        method: &str,
        request: &Request,
        request_id: Option<&str>,
    ) -> Result<Response, ClientError>
    where
        Request: Message + Name,
        Response: Message + Name + Default,
    {
        let reply = self.call_packed(method, any::pack(request), request_id).await?;
        any::unpack(&reply).map_err(|error| ClientError::Protocol(error.to_string()))
    }

    /// The part of [`Self::call`] that does not depend on the message types, so that it is compiled only once.
    pub(crate) async fn call_packed(
        &self,
        method: &str,
        body: Any,
        request_id: Option<&str>,
    ) -> Result<Any, ClientError> {
        let deadline = Instant::now() + self.deadline;
        let change = Change::from_call(method, &body);
        let (method, body) = (method.to_owned(), Some(body));
        let frame = |id| connect_request::Frame::Call(Call { id, method, body });
        let is_new = request_id.is_none_or(|id| self.unused().is_some_and(|unused| unused.to_string() == id));
        let request_id = request_id.map(str::to_owned);
        let submit = |core: &Core| core.submit_call(request_id.clone(), frame, deadline);
        let response = match self.settle(&self.core().calls, deadline, submit).await {
            // An isolated office cannot know the outcome of the caller's earlier attempts.
            Err(ClientError::Refused(detail)) if detail.reason == hansard_proto::reason::OFFICE_ALONE && !is_new => {
                Err(ClientError::Unknown { detail, request_id })
            }
            response => response,
        };
        match response?.0 {
            ServerResponse::Reply(body) => {
                if let Some(change) = change
                    && let Some(commit) = Change::commit_in(&body).filter(|commit| commit.provisional)
                {
                    self.core().provisional.keep(&commit.room, commit.seq, change);
                }
                Ok(body)
            }
            ServerResponse::Ack { .. } => {
                Err(ClientError::Protocol("expected a reply to a call, but received an ack".into()))
            }
        }
    }

    /// Waits for a free in-flight slot, submits the request, and waits for its outcome.
    async fn settle(
        &self,
        slots: &Semaphore,
        deadline: Instant,
        submit: impl FnOnce(&Core) -> Result<(Key, oneshot::Receiver<Outcome>), ClientError>,
    ) -> Outcome {
        *self.unused() = None;
        let core = self.core();
        let _slot = match slots.try_acquire() {
            Ok(slot) => slot,
            Err(_) => match timeout_at(deadline, slots.acquire()).await {
                Ok(Ok(slot)) => slot,
                Ok(Err(_)) => return Err(core.ended().unwrap_or(ClientError::Closed)),
                Err(_) => return Err(too_many_in_flight()),
            },
        };
        let (key, response) = submit(core)?;
        let guard = RequestGuard { core, key };
        match response.await {
            Ok(outcome) => {
                // The core has already removed a settled request.
                std::mem::forget(guard);
                outcome
            }
            Err(_) => Err(core.ended().unwrap_or(ClientError::Closed)),
        }
    }

    /// Follows a room. A client can have only one follow per room at a time.
    pub fn follow(&self, room: &str, start: Start) -> Result<Follow, ClientError> {
        let room =
            id::canonical(room).ok_or_else(|| ClientError::Invalid(format!("{room:?} is not a valid room id")))?;
        let core = self.handle.core.clone();
        let (id, items, shared, buffer) = core.add_follow(&room, start)?;
        Ok(Follow { core, room, id, items, shared, buffer })
    }

    /// Notifies a room that the user is typing. The signal is not stored, and is dropped while disconnected.
    pub fn typing(&self, room: &str) {
        self.core().send_soft(connect_request::Frame::Typing(SetTyping { room: room.to_owned() }));
    }

    /// Publishes the user's presence. The signal is not stored, and is dropped while disconnected.
    pub fn presence(&self, presence: SetPresence) {
        self.core().send_soft(connect_request::Frame::Presence(presence));
    }

    /// Subscribes to typing, presence and read-mark frames. A receiver that falls behind loses the oldest frames.
    pub fn signals(&self) -> broadcast::Receiver<connect_response::Frame> {
        self.core().signals.subscribe()
    }

    /// Returns the client's counters.
    pub fn stats(&self) -> Stats {
        let (sessions, counts, in_flight) = self.core().stats();
        Stats { sessions, doubles: counts.duplicates, holes: counts.holes, pauses: counts.pauses, in_flight }
    }

    /// Returns the reason why the client ended, such as an expired token, or `None` if it is still running.
    pub fn ended(&self) -> Option<ClientError> {
        self.core().ended()
    }

    /// Ends the session now, for all clones.
    pub fn close(&self) {
        self.core().end(ClientError::Closed);
    }

    pub(crate) fn config(&self) -> &Config {
        &self.handle.config
    }

    pub(crate) fn core(&self) -> &Core {
        &self.handle.core
    }
}

fn too_many_in_flight() -> ClientError {
    let message = "timed out because too many requests are in flight; nothing was sent";
    ClientError::Refused(Box::new(Detail::local("TOO_MANY_IN_FLIGHT", message)))
}
