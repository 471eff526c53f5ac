//! Numbered sessions, each on its own WebSocket.

use std::{
    collections::HashMap,
    net::IpAddr,
    sync::{Arc, Mutex, OnceLock},
};

use tokio::{
    runtime::Handle,
    sync::{
        mpsc::{self, error::TrySendError},
        watch,
    },
    task::AbortHandle,
};

use super::{
    BATCH, Event, Events, Sessions, Shutdown, Source, Status, Transport, WireError, aborted, halves,
    socket::{Encoding, Socket, Target},
    tickets::Tickets,
};
use crate::{ClientError, lock};

/// The capacity of a socket's write queue. It equals the router's limit on in-flight sends per session.
const WAITING_FRAMES: usize = 256;

/// Opens sessions on WebSockets. It stores TLS tickets per session number and shares them with its clones, so
/// reconnecting through the same value resumes the handshakes.
#[derive(Clone)]
pub struct Sockets {
    ca_pem: Option<Vec<u8>>,
    sources: Vec<IpAddr>,
    encoding: Encoding,
    tickets: Arc<OnceLock<Result<Arc<Tickets>, ClientError>>>,
}

impl Sockets {
    /// `ca_pem` is as in [`crate::Config`]. Sockets are spread over the local addresses in `sources` by session number,
    /// because one address has only about 28,000 ports. If `sources` is empty, the system chooses.
    pub fn new(ca_pem: Option<Vec<u8>>, sources: Vec<IpAddr>) -> Self {
        Self { ca_pem, sources, encoding: Encoding::Protobuf, tickets: Arc::default() }
    }

    /// Makes the sockets carry JSON, as a browser's do. Frames are converted, so callers still see protobuf. A frame
    /// with a field that this SDK does not know ends its session.
    #[must_use]
    pub fn with_json(self) -> Self {
        Self { encoding: Encoding::Json, ..self }
    }

    /// Prepares sessions at the router at `ws://host:port` or `wss://host:port`. This only resolves the name. Each
    /// session connects when it is opened, and is closed with the reason [`super::CONNECT_FAILED`] if that fails.
    pub async fn connect(&self, address: &str) -> Result<(Sessions, Events), ClientError> {
        let tickets = || self.tickets.get_or_init(|| Tickets::new(self.ca_pem.as_deref()).map(Arc::new)).clone();
        let target = Arc::new(Target::resolve(address, self.sources.clone(), self.encoding, tickets).await?);
        let (sender, events) = mpsc::channel(BATCH);
        let state = Mutex::new(State { sessions: HashMap::new(), events: Some(sender) });
        let shared = Arc::new(Shared { target, runtime: Handle::current(), state });
        Ok(halves(shared.clone(), Source::Sockets(Reader { shared, events, shutdown: None })))
    }
}

struct Shared {
    target: Arc<Target>,
    runtime: Handle,
    state: Mutex<State>,
}

struct State {
    sessions: HashMap<u32, Session>,
    /// `None` after an abort.
    events: Option<mpsc::Sender<(u32, Event)>>,
}

struct Session {
    /// `None` once the session is closing.
    frames: Option<mpsc::Sender<Vec<u8>>>,
    paused: watch::Sender<bool>,
    task: AbortHandle,
}

impl Transport for Shared {
    fn open(&self, number: u32, hello: Vec<u8>) -> Result<(), WireError> {
        let mut state = lock(&self.state);
        let events = state.events.clone().ok_or(WireError::Ended)?;
        if state.sessions.contains_key(&number) {
            return Err(WireError::InUse);
        }
        let (sender, frames) = mpsc::channel(WAITING_FRAMES);
        sender.try_send(hello).map_err(|_| WireError::Full)?;
        let (pause, paused) = watch::channel(false);
        let socket = Socket { number, frames, paused, events };
        let task = self.runtime.spawn(socket.run(self.target.clone())).abort_handle();
        state.sessions.insert(number, Session { frames: Some(sender), paused: pause, task });
        Ok(())
    }

    fn send(&self, number: u32, frame: Vec<u8>) -> Result<(), WireError> {
        let state = lock(&self.state);
        state.events.as_ref().ok_or(WireError::Ended)?;
        let frames = state.sessions.get(&number).and_then(|session| session.frames.as_ref());
        match frames.ok_or(WireError::NotOpen)?.try_send(frame) {
            Err(TrySendError::Full(_)) => Err(WireError::Full),
            // As on a trunk, discard frames for a session that has ended but whose `Closed` event is unread.
            Ok(()) | Err(TrySendError::Closed(_)) => Ok(()),
        }
    }

    fn close(&self, number: u32) {
        if let Some(session) = lock(&self.state).sessions.get_mut(&number) {
            session.frames = None;
            // Resume reading, so that the router's response to the close is received.
            session.paused.send_replace(false);
        }
    }

    fn set_paused(&self, number: u32, paused: bool) {
        if let Some(session) = lock(&self.state).sessions.get(&number).filter(|session| session.frames.is_some()) {
            session.paused.send_replace(paused);
        }
    }

    fn abort(&self) {
        let mut state = lock(&self.state);
        state.events = None;
        state.sessions.values().for_each(|session| session.task.abort());
    }
}

pub(super) struct Reader {
    shared: Arc<Shared>,
    events: mpsc::Receiver<(u32, Event)>,
    shutdown: Option<Shutdown>,
}

impl Reader {
    pub(super) async fn next(&mut self, batch: &mut Vec<(u32, Event)>) -> Result<(), Status> {
        let before = batch.len();
        let count = self.events.recv_many(batch, BATCH).await;
        let sessions = &mut lock(&self.shared.state).sessions;
        if count == 0 {
            // Only an abort drops all senders.
            let shutdown = || Shutdown { status: aborted(), numbers: std::mem::take(sessions).into_keys().collect() };
            return self.shutdown.get_or_insert_with(shutdown).drain_into(batch);
        }
        for (number, event) in &batch[before..] {
            if matches!(event, Event::Closed(_)) {
                sessions.remove(number);
            }
        }
        Ok(())
    }
}
