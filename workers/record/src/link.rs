//! The connections to the nodes. Calls are retried until a node responds or the retry timeout expires.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::record_service_client::RecordServiceClient;
use hansard_runtime::net::{Role, Tls, TlsPaths, Transport, channel};
use tokio::time::Instant;
use tonic::{Code, Status};

use crate::error::RecordError;
use crate::levels::{Channel, DeclareLevels};
use crate::locations::{ShardInfo, ShardLocations};
use crate::relays::WorkerTransport;

pub(crate) type Client = RecordServiceClient<Channel>;

pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(200);

/// The delay before following a leader hint, because nodes may briefly disagree about the leader.
const REDIRECT_DELAY: Duration = Duration::from_millis(10);

pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a message from a node.
pub(crate) const MAX_MESSAGE_BYTES: usize = 4 << 20;

pub(crate) const LIST_REPLICAS: wire::ListReplicasRequest = wire::ListReplicasRequest { supports_added_shards: true };

/// Sends `$request` to a shard's leader, and returns its response. This is a macro, because the responses share the
/// fields `done` and `leader` but no trait.
macro_rules! call_leader {
    ($record:ident, $shard:expr, $method:ident, $request:ident) => {{
        let request = &$request;
        $record.shared.at_leader($shard, move |mut client| async move {
            let response = client.$method(request.clone()).await?.into_inner();
            Ok(if response.done { Ok(response) } else { Err(response.leader) })
        })
    }};
}
pub(crate) use call_leader;

#[derive(Clone, Debug)]
pub struct RecordConfig {
    /// The seed nodes, as `host:port`. The other nodes are discovered through them.
    pub nodes: Vec<String>,
    /// The worker's site. Replicas at the same site are preferred.
    pub site: String,
    /// The worker's TLS identity, or `None` for plaintext.
    pub tls: Option<TlsPaths>,
    /// How long a call is retried while the nodes are unreachable. A subscription retries indefinitely.
    pub retry_timeout: Duration,
}

/// A worker's position in one shard's audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cursor {
    pub worker: String,
    pub shard: ShardId,
    /// The index of the first unprocessed entry.
    pub index: u64,
    /// When the cursor last moved, in Unix microseconds.
    pub moved_us: i64,
}

/// A client for a cluster's audit log. Clones share their connections.
#[derive(Clone)]
pub struct Record {
    pub(crate) shared: Arc<Shared>,
    pub(crate) without_content: bool,
}

pub(crate) struct Shared {
    pub(crate) config: RecordConfig,
    transport: Arc<WorkerTransport>,
    tls: Option<Arc<Tls>>,
    /// See [`Record::for_any_kind`].
    pub(crate) any_kind: bool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    locations: ShardLocations,
    /// The shared connections, by address and lane. See [`Shared::at_leader_on`].
    clients: BTreeMap<(String, usize), Client>,
}

impl Record {
    /// Creates a client without connecting.
    ///
    /// # Errors
    /// Fails if the TLS identity is unusable.
    pub fn new(config: RecordConfig, transport: Arc<dyn Transport>) -> Result<Self, RecordError> {
        let tls = config.tls.as_ref().map(Tls::load).transpose()?;
        config.tls.as_ref().map(|tls| tls.check_site(&config.site)).transpose()?;
        let transport = WorkerTransport::new(transport, tls.clone());
        Ok(Self {
            shared: Arc::new(Shared { config, transport, tls, any_kind: false, state: Mutex::default() }),
            without_content: false,
        })
    }

    /// Returns a client that can also follow the shards that are confined to other sites. Their entries arrive as if
    /// their content had been erased.
    #[must_use]
    pub fn without_content(&self) -> Self {
        Self { without_content: true, ..self.clone() }
    }

    /// Returns a client, with its own connections, for a worker that can do without the entry kinds of later releases.
    /// Such a worker does not delay a new feature level. [`Record::entries`] skips those kinds. To follow a shard, use
    /// [`Follow::next_opaque`](crate::Follow::next_opaque).
    #[must_use]
    pub fn for_any_kind(self) -> Self {
        let Shared { config, transport, tls, .. } = &*self.shared;
        let (config, transport, tls) = (config.clone(), transport.clone(), tls.clone());
        Self { shared: Arc::new(Shared { config, transport, tls, any_kind: true, state: Mutex::default() }), ..self }
    }

    pub fn retry_timeout(&self) -> Duration {
        self.shared.config.retry_timeout
    }

    pub fn site(&self) -> &str {
        &self.shared.config.site
    }

    pub async fn cluster(&self) -> Result<String, RecordError> {
        Ok(self.shared.refresh_locations().await?.cluster)
    }

    /// Returns the shards that had a forced failover, each with the Raft term in which it resumed.
    pub async fn failovers(&self) -> Result<std::collections::BTreeMap<ShardId, u64>, RecordError> {
        Ok(self.shared.refresh_locations().await?.failovers)
    }

    /// Returns the length of a shard's audit log, including all entries acknowledged before the call.
    pub async fn size(&self, shard: ShardId) -> Result<u64, RecordError> {
        Ok(self.read_cursors(shard).await?.entries)
    }

    /// Returns the trusted cluster time in Unix microseconds. Use it to delete data by age, since the worker's own
    /// clock may be ahead. Returns `None` if the cluster has only just started, or its release does not report it.
    pub async fn trusted_time_us(&self) -> Result<Option<i64>, RecordError> {
        Ok(Some(self.read_cursors(ShardId::META).await?.surely_us).filter(|trusted_time_us| *trusted_time_us != 0))
    }

    /// Returns the cursors of all workers in all shards.
    pub async fn cursors(&self) -> Result<Vec<Cursor>, RecordError> {
        let mut found = Vec::new();
        for cursor_shard in self.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
            found.extend(self.read_cursors(cursor_shard).await?.cursors.into_iter().filter_map(cursor));
        }
        found.sort_by(|a: &Cursor, b| (&a.worker, a.shard).cmp(&(&b.worker, b.shard)));
        Ok(found)
    }

    /// Returns the cursors of all workers in one shard.
    pub async fn cursors_in(&self, shard: ShardId) -> Result<Vec<Cursor>, RecordError> {
        let cursors = self.read_cursors(self.cursor_shard(shard).await?).await?.cursors.into_iter().filter_map(cursor);
        Ok(cursors.filter(|cursor| cursor.shard == shard).collect())
    }

    /// Returns a worker's cursor in a shard, or `None` if it has none.
    pub async fn cursor(&self, worker: &str, shard: ShardId) -> Result<Option<u64>, RecordError> {
        Ok(self.cursors_in(shard).await?.into_iter().find(|cursor| cursor.worker == worker).map(|cursor| cursor.index))
    }

    /// Advances a worker's cursor, and returns its position. A cursor never moves backwards.
    pub async fn move_cursor(&self, worker: &str, shard: ShardId, index: u64) -> Result<u64, RecordError> {
        self.write_cursor(worker, shard, index, false).await
    }

    /// Deletes a worker's cursor in a shard.
    pub async fn end_cursor(&self, worker: &str, shard: ShardId) -> Result<(), RecordError> {
        self.write_cursor(worker, shard, 0, true).await.map(drop)
    }

    /// Lists the users who can receive e-mail, from the leader of `meta`.
    pub async fn addressees(
        &self,
        request: wire::ListAddresseesRequest,
    ) -> Result<wire::ListAddresseesResponse, RecordError> {
        call_leader!(self, ShardId::META, list_addressees, request).await
    }

    /// Returns the unread counts of up to 100 users in a shard's rooms.
    pub async fn waiting(&self, shard: ShardId, people: Vec<Bytes>) -> Result<Vec<wire::WaitingOf>, RecordError> {
        let request = wire::ReadWaitingRequest { shard: hansard_proto::convert::bytes(shard), people };
        Ok(call_leader!(self, shard, read_waiting, request).await?.people)
    }

    /// Records when a user's digest is sent. Returns `false` if another worker has changed that time since `revision`.
    /// After an error, the time may or may not be recorded.
    pub async fn note_digest(&self, person: PersonId, revision: u64, sent_us: i64) -> Result<bool, RecordError> {
        let request =
            wire::NoteDigestRequest { person: hansard_proto::convert::bytes(person), revision, told_us: sent_us };
        Ok(call_leader!(self, ShardId::META, note_digest, request).await?.noted)
    }

    /// Returns the ids of the users who have a due, unclaimed reminder in a shard.
    pub async fn reminded(&self, shard: ShardId) -> Result<Vec<Bytes>, RecordError> {
        let request = wire::ListRemindedRequest { shard: hansard_proto::convert::bytes(shard) };
        let response = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let response = match client.list_reminded(request).await {
                    // No reminders can exist while a node runs a release that does not support them.
                    Err(status) if status.code() == tonic::Code::Unimplemented => return Ok(Ok(Vec::new())),
                    response => response?.into_inner(),
                };
                Ok(if response.done { Ok(response.people) } else { Err(response.leader) })
            }
        });
        response.await
    }

    /// Claims a user's due reminders in a shard, and returns those that no other worker holds. If `end` is not empty,
    /// completes those reminders instead.
    ///
    /// # Errors
    /// See [`Record::shards`]. After an error, the reminders may or may not be claimed.
    pub async fn claim_reminders(
        &self,
        shard: ShardId,
        person: PersonId,
        end: Vec<wire::ClaimedReminder>,
    ) -> Result<Vec<wire::ClaimedReminder>, RecordError> {
        let (id, person) = (hansard_proto::convert::bytes(shard), hansard_proto::convert::bytes(person));
        let request = wire::ClaimRemindersRequest { shard: id, person, end };
        Ok(call_leader!(self, shard, claim_reminders, request).await?.claimed)
    }

    /// Creates a password reset link whose secret has the SHA-256 `hash`, if an operator has requested one. Returns the
    /// recipient if the link may be sent by e-mail.
    ///
    /// # Errors
    /// See [`Record::shards`]. After an error the link may exist, but only the caller has its secret.
    pub async fn mail_reset(&self, person: PersonId, hash: [u8; 32]) -> Result<Option<wire::Addressee>, RecordError> {
        let person = hansard_proto::convert::bytes(person);
        let request = wire::MailResetRequest { person, secret_hash: hash.to_vec().into() };
        Ok(call_leader!(self, ShardId::META, mail_reset, request).await?.addressee)
    }

    async fn write_cursor(&self, worker: &str, shard: ShardId, index: u64, end: bool) -> Result<u64, RecordError> {
        let cursor_shard = self.cursor_shard(shard).await?;
        let cursor = wire::WorkerCursor {
            worker: worker.to_owned(),
            shard: hansard_proto::convert::bytes(shard),
            index,
            moved_us: 0,
        };
        let request =
            wire::MoveCursorRequest { keeper: hansard_proto::convert::bytes(cursor_shard), cursor: Some(cursor), end };
        Ok(call_leader!(self, cursor_shard, move_cursor, request).await?.index)
    }

    async fn read_cursors(&self, shard: ShardId) -> Result<wire::ReadCursorsResponse, RecordError> {
        let request = wire::ReadCursorsRequest { shard: hansard_proto::convert::bytes(shard) };
        call_leader!(self, shard, read_cursors, request).await
    }

    /// Returns the shard that stores the cursors for `shard`: the shard itself, or the first room shard for `meta`.
    pub async fn cursor_shard(&self, shard: ShardId) -> Result<ShardId, RecordError> {
        if shard != ShardId::META {
            return Ok(shard);
        }
        let known = self.shared.locations().first();
        match known {
            Some(first) => Ok(first),
            None => Ok(self.shared.refresh_locations().await?.first().unwrap_or(shard)),
        }
    }
}

fn cursor(cursors: wire::WorkerCursor) -> Option<Cursor> {
    let wire::WorkerCursor { worker, shard, index, moved_us } = cursors;
    Some(Cursor { worker, shard: ShardId::from_slice(&shard).ok()?, index, moved_us })
}

/// Returns whether a retry, possibly at another node, may succeed.
pub(crate) fn is_retryable(status: &Status) -> bool {
    use Code::{Aborted, Cancelled, DeadlineExceeded, Internal, ResourceExhausted, Unavailable, Unknown};
    matches!(
        status.code(),
        Aborted | Cancelled | DeadlineExceeded | Internal | ResourceExhausted | Unavailable | Unknown
    )
}

impl Shared {
    pub(crate) fn locations(&self) -> ShardLocations {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).locations.clone()
    }

    pub(crate) fn room_shard(&self, shard: ShardId) -> Option<ShardInfo> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).locations.room_shard(shard).cloned()
    }

    /// Like [`is_retryable`], for a call about a shard. After the shard's sites have changed, a lagging node may refuse
    /// content that the latest report allows. Nodes give that refusal no code of its own.
    pub(crate) fn may_retry(&self, shard: ShardId, status: &Status) -> bool {
        let is_allowed = || self.room_shard(shard).is_some_and(|shard| !shard.is_withheld);
        is_retryable(status) || (status.message().starts_with(&format!("shard {shard} is confined")) && is_allowed())
    }

    /// Merges a node's report into the known locations, and returns the result.
    pub(crate) fn renew_locations(&self, report: wire::ListReplicasResponse) -> Result<ShardLocations, RecordError> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.locations.renew(report.into())?;
        self.transport.set_remote_nodes(state.locations.nodes_outside(&self.config.site));
        Ok(state.locations.clone())
    }

    /// Creates a channel to a node, which connects on first use.
    pub(crate) fn channel(&self, address: &str) -> Result<Channel, RecordError> {
        let channel = channel(self.transport.clone(), address, self.tls.clone(), Role::Node)?;
        Ok(Channel::new(channel, DeclareLevels { any_kind: self.any_kind }))
    }

    /// Creates a client with its own connection.
    pub(crate) fn connect(&self, address: &str) -> Result<Client, RecordError> {
        let channel = self.channel(address)?;
        Ok(RecordServiceClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES))
    }

    fn client(&self, address: &str) -> Result<Client, RecordError> {
        self.client_on(0, address)
    }

    fn client_on(&self, lane: usize, address: &str) -> Result<Client, RecordError> {
        let key = (address.to_owned(), lane);
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = state.clients.get(&key) {
            return Ok(client.clone());
        }
        let client = self.connect(address)?;
        state.clients.insert(key, client.clone());
        Ok(client)
    }

    /// Returns the term of a shard's last forced failover, or 0. Returns `None` until a node has responded.
    pub(crate) fn failover_term(&self, shard: ShardId) -> Option<u64> {
        let locations = &self.state.lock().unwrap_or_else(PoisonError::into_inner).locations;
        (!locations.cluster.is_empty()).then(|| locations.failovers.get(&shard).copied().unwrap_or(0))
    }

    /// Reloads the shard locations from the first node that responds.
    pub(crate) async fn refresh_locations(&self) -> Result<ShardLocations, RecordError> {
        let until = Instant::now() + self.config.retry_timeout;
        let mut why = "no nodes are configured".to_owned();
        loop {
            let known = self.locations();
            let addresses = self.config.nodes.iter().map(String::as_str).chain(known.addresses());
            for address in addresses {
                let mut client = self.client(address)?;
                let request = client.list_replicas(LIST_REPLICAS);
                match tokio::time::timeout(RESPONSE_TIMEOUT, request).await {
                    Ok(Ok(response)) => return self.renew_locations(response.into_inner()),
                    Ok(Err(status)) if !is_retryable(&status) => return Err(refused(address, &status)),
                    Ok(Err(status)) => why = format!("{address}: {}", status.message()),
                    Err(_) => why = format!("{address} did not respond"),
                }
            }
            self.pause(until, RETRY_DELAY, &why).await?;
        }
    }

    /// Calls the nearest replica of a shard that responds.
    pub(crate) async fn at_reader<T, F>(&self, shard: ShardId, call: impl Fn(Client) -> F) -> Result<T, RecordError>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let until = Instant::now() + self.config.retry_timeout;
        let mut why = format!("no known node has a replica of shard {shard}");
        loop {
            for address in self.locations().readers(shard, &self.config.site) {
                match tokio::time::timeout(RESPONSE_TIMEOUT, call(self.client(&address)?)).await {
                    Ok(Ok(value)) => return Ok(value),
                    Ok(Err(status)) if !self.may_retry(shard, &status) => return Err(refused(&address, &status)),
                    Ok(Err(status)) => why = format!("{address}: {}", status.message()),
                    Err(_) => why = format!("{address} did not respond"),
                }
            }
            self.pause(until, RETRY_DELAY, &why).await?;
            self.refresh_locations().await?;
        }
    }

    /// Calls a replica at the worker's site, once. Returns `None` if there is none or the call fails.
    pub(crate) async fn at_near<T, F>(&self, shard: ShardId, call: impl FnOnce(Client) -> F) -> Option<T>
    where
        F: Future<Output = Result<tonic::Response<T>, Status>>,
    {
        let address = self.locations().near(shard, &self.config.site)?;
        Some(tokio::time::timeout(RESPONSE_TIMEOUT, call(self.client(&address).ok()?)).await.ok()?.ok()?.into_inner())
    }

    /// Calls a shard's leader. If the node is not the leader, `call` returns the leader's id as its inner error.
    pub(crate) async fn at_leader<T, F>(&self, shard: ShardId, call: impl Fn(Client) -> F) -> Result<T, RecordError>
    where
        F: Future<Output = Result<Result<T, u64>, Status>>,
    {
        self.at_leader_on(0, shard, call).await
    }

    /// Like `at_leader`, on one of several connections to the node. Calls that wait for a long time use lanes above 0,
    /// so that they do not use up the streams of other calls.
    pub(crate) async fn at_leader_on<T, F>(
        &self,
        lane: usize,
        shard: ShardId,
        call: impl Fn(Client) -> F,
    ) -> Result<T, RecordError>
    where
        F: Future<Output = Result<Result<T, u64>, Status>>,
    {
        let until = Instant::now() + self.config.retry_timeout;
        let (mut address, mut tries) = (self.locations().leader_candidate(shard, 0), 0);
        loop {
            let why = match &address {
                None => format!("shard {shard} has no known leader"),
                Some(at) => match tokio::time::timeout(RESPONSE_TIMEOUT, call(self.client_on(lane, at)?)).await {
                    Ok(Ok(Ok(value))) => return Ok(value),
                    Ok(Ok(Err(leader))) => {
                        let next = self.locations().address(leader).map(str::to_owned).filter(|next| next != at);
                        let why = format!("{at} does not lead shard {shard}");
                        if next.is_some() {
                            self.pause(until, REDIRECT_DELAY, &why).await?;
                            address = next;
                            continue;
                        }
                        why
                    }
                    Ok(Err(status)) if !self.may_retry(shard, &status) => return Err(refused(at, &status)),
                    Ok(Err(status)) => format!("{at}: {}", status.message()),
                    Err(_) => format!("{at} did not respond"),
                },
            };
            self.pause(until, RETRY_DELAY, &why).await?;
            tries += 1;
            address = self.refresh_locations().await?.leader_candidate(shard, tries);
        }
    }

    pub(crate) async fn pause(&self, until: Instant, pause: Duration, why: &str) -> Result<(), RecordError> {
        if Instant::now() > until {
            return Err(RecordError::Unreachable {
                waited_s: self.config.retry_timeout.as_secs(),
                why: why.to_owned(),
            });
        }
        tokio::time::sleep(pause).await;
        Ok(())
    }
}

pub(crate) fn refused(node: &str, status: &Status) -> RecordError {
    RecordError::Refused { node: node.to_owned(), why: status.message().to_owned() }
}
