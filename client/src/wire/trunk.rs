//! Many sessions on one gRPC stream.

use std::{
    pin::Pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use futures_util::stream::poll_fn;
use hansard_proto::{hot::BytesCodec, status};
use prost::bytes::Bytes;
use tokio::task::AbortHandle;
use tonic::{
    Request, Streaming,
    client::Grpc,
    codegen::http::uri::PathAndQuery,
    transport::{Channel, Endpoint},
};

use super::{
    Event, Events, Sessions, Shutdown, Source, Status, Transport, WireError, aborted, halves, lost,
    trunk_state::TrunkState,
};
use crate::{
    ClientError, Config,
    dial::{self, DialError},
    lock,
};

const OPEN: PathAndQuery = PathAndQuery::from_static("/hansard.v1.TrunkService/OpenTrunk");
/// How long the router may take to admit the trunk.
const OPEN_TIMEOUT: Duration = Duration::from_secs(30);
/// The HTTP/2 flow control window in bytes, which is enough for 1 Gbit/s at a round-trip time of 100 ms.
const WINDOW_BYTES: u32 = 16 << 20;
/// The maximum size of an incoming message in bytes, far more than a batch that contains the largest reply.
const MAX_MESSAGE_BYTES: usize = 32 << 20;
/// The interval and timeout of HTTP/2 keep-alive pings, which cover all sessions of the trunk.
const PING_INTERVAL: Duration = Duration::from_secs(20);
const PING_TIMEOUT: Duration = Duration::from_secs(60);

/// Opens trunks, which are streams that each carry many sessions. Only a cluster that was bootstrapped for load tests
/// accepts them.
#[derive(Clone)]
pub struct Trunk {
    credential: String,
    ca_pem: Option<Vec<u8>>,
}

impl Trunk {
    /// `credential` is a token with the scope `trunk`. `ca_pem` is as in [`Config`].
    pub fn new(credential: impl Into<String>, ca_pem: Option<Vec<u8>>) -> Self {
        Self { credential: credential.into(), ca_pem }
    }

    /// Opens a trunk on a new connection to the router at `http://host:port` or `https://host:port`.
    pub async fn connect(&self, address: &str) -> Result<(Sessions, Events), ClientError> {
        let shared = Arc::new(Shared::default());
        let config = Config { ca_pem: self.ca_pem.clone(), ..Config::new([address], "") };
        let tune = |endpoint: Endpoint| {
            endpoint
                .executor(shared.tasks.clone())
                .initial_stream_window_size(WINDOW_BYTES)
                .initial_connection_window_size(WINDOW_BYTES)
                .http2_keep_alive_interval(PING_INTERVAL)
                .keep_alive_timeout(PING_TIMEOUT)
        };
        let channel = dial::connect_with(&config, address, tune).await.map_err(|error| match error {
            DialError::Lost(reason) | DialError::Busy(reason, _) | DialError::Absent(reason) => {
                ClientError::Unreachable(reason)
            }
            DialError::Unauthenticated(status) | DialError::OfficeIsolated(status) => {
                ClientError::from_status(&status, None)
            }
            DialError::Fatal(error) => error,
        })?;
        let timed_out = |_| ClientError::Unreachable(format!("{address}: no response within {OPEN_TIMEOUT:?}"));
        let messages = tokio::time::timeout(OPEN_TIMEOUT, self.open(channel, &shared)).await.map_err(timed_out)??;
        let reader = Reader { shared: shared.clone(), messages, shutdown: None };
        Ok(halves(shared, Source::Trunk(Box::new(reader))))
    }

    async fn open(&self, channel: Channel, shared: &Shared) -> Result<Streaming<Bytes>, ClientError> {
        let state = shared.state.clone();
        let mut request = Request::new(poll_fn(move |context| lock(&state).poll_message(context).map(Some)));
        let bearer = format!("Bearer {}", self.credential).parse();
        let bearer = bearer.map_err(|_| {
            ClientError::Invalid("the trunk credential contains a line break or another invalid character".into())
        })?;
        request.metadata_mut().insert("authorization", bearer);
        let mut client = Grpc::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES);
        client.ready().await.map_err(|error| ClientError::Unreachable(dial::error_chain(&error)))?;
        let response = client.streaming(request, OPEN, BytesCodec).await;
        Ok(response.map_err(|error| ClientError::from_status(&status::from_tonic(&error), None))?.into_inner())
    }
}

#[derive(Default)]
struct Shared {
    state: Arc<Mutex<TrunkState>>,
    tasks: Tasks,
}

impl Transport for Shared {
    fn open(&self, number: u32, hello: Vec<u8>) -> Result<(), WireError> {
        lock(&self.state).open(number, hello)
    }

    fn send(&self, number: u32, frame: Vec<u8>) -> Result<(), WireError> {
        lock(&self.state).send(number, frame)
    }

    fn close(&self, number: u32) {
        lock(&self.state).close(number);
    }

    fn set_paused(&self, number: u32, paused: bool) {
        lock(&self.state).set_paused(number, paused);
    }

    fn abort(&self) {
        lock(&self.state).end(aborted());
        self.tasks.abort();
    }
}

impl Drop for Shared {
    /// The request stream never ends, so the connection of a refused trunk would otherwise stay open.
    fn drop(&mut self) {
        self.tasks.abort();
    }
}

/// The tasks of one connection. Aborting them is the only way to drop the connection without a graceful HTTP/2
/// shutdown.
#[derive(Clone, Default)]
struct Tasks(Arc<Mutex<Vec<AbortHandle>>>);

impl Tasks {
    fn abort(&self) {
        lock(&self.0).drain(..).for_each(|task| task.abort());
    }
}

impl hyper::rt::Executor<Pin<Box<dyn Future<Output = ()> + Send>>> for Tasks {
    fn execute(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        lock(&self.0).push(tokio::spawn(task).abort_handle());
    }
}

pub(super) struct Reader {
    shared: Arc<Shared>,
    messages: Streaming<Bytes>,
    shutdown: Option<Shutdown>,
}

impl Reader {
    pub(super) async fn next(&mut self, batch: &mut Vec<(u32, Event)>) -> Result<(), Status> {
        let before = batch.len();
        while batch.len() == before {
            self.shutdown = self.shutdown.take().or_else(|| lock(&self.shared.state).take_shutdown());
            if let Some(shutdown) = &mut self.shutdown {
                self.shared.tasks.abort();
                return shutdown.drain_into(batch);
            }
            let message = self.messages.message().await;
            let mut state = lock(&self.shared.state);
            match message.map_err(|error| status::from_tonic(&error)) {
                Ok(Some(message)) => {
                    if state.receive(&message, batch).is_none() {
                        state.end(lost("the router sent a malformed frame, or a frame for a session that is not open"));
                    }
                }
                Ok(None) => state.end(lost("the router closed the trunk")),
                Err(status) if dial::is_from_router(&status) => state.end(status),
                Err(status) => state.end(lost(status.message)),
            }
        }
        Ok(())
    }
}
