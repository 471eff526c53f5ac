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
use tonic::transport::Channel;
use tonic::{Code, Status};

use crate::error::RecordError;
use crate::locations::ShardLocations;

pub(crate) type Client = RecordServiceClient<Channel>;

pub(crate) const PAUSE: Duration = Duration::from_millis(200);

/// The delay before following a leader hint, because nodes may briefly disagree about the leader.
const HOP: Duration = Duration::from_millis(10);

pub(crate) const ANSWER: Duration = Duration::from_secs(10);

/// The maximum size of a message from a node.
pub(crate) const MESSAGE: usize = 4 << 20;

/// The settings for connecting to a cluster's audit log.
#[derive(Clone, Debug)]
pub struct RecordConfig {
    /// The seed nodes, as `host:port`. The other nodes are discovered through them.
    pub nodes: Vec<String>,
    /// The worker's site. Replicas at the same site are preferred.
    pub site: String,
    /// The worker's TLS identity, or `None` for plaintext.
    pub tls: Option<TlsPaths>,
    /// How long a call is retried while the nodes are unreachable. A subscription retries indefinitely.
    pub patience: Duration,
}

/// A worker's position in one shard's audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cursor {
    /// The worker's name.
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
}

pub(crate) struct Shared {
    pub(crate) config: RecordConfig,
    transport: Arc<dyn Transport>,
    tls: Option<Arc<Tls>>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    places: ShardLocations,
    clients: BTreeMap<String, Client>,
}

impl Record {
    /// Creates a client without connecting.
    ///
    /// # Errors
    /// Fails if the TLS identity is unusable.
    pub fn new(config: RecordConfig, transport: Arc<dyn Transport>) -> Result<Self, RecordError> {
        let tls = config.tls.as_ref().map(Tls::load).transpose()?;
        config.tls.as_ref().map(|tls| tls.check_site(&config.site)).transpose()?;
        Ok(Self { shared: Arc::new(Shared { config, transport, tls, state: Mutex::default() }) })
    }

    /// Returns how long a call is retried while the nodes are unreachable.
    pub fn patience(&self) -> Duration {
        self.shared.config.patience
    }

    /// Returns the cluster's id.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn cluster(&self) -> Result<String, RecordError> {
        Ok(self.shared.look().await?.cluster)
    }

    /// Returns the shards that had a forced failover, each with the Raft term in which it resumed.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn rescued(&self) -> Result<std::collections::BTreeMap<ShardId, u64>, RecordError> {
        Ok(self.shared.look().await?.rescued)
    }

    /// Returns all shards, including `meta`.
    ///
    /// # Errors
    /// Fails if no node responds, or if the certificate is refused.
    pub async fn shards(&self) -> Result<Vec<ShardId>, RecordError> {
        Ok(self.shared.look().await?.shards())
    }

    /// Returns the length of a shard's audit log, including all entries acknowledged before the call.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn size(&self, shard: ShardId) -> Result<u64, RecordError> {
        Ok(self.ask(shard).await?.entries)
    }

    /// Returns the trusted cluster time in Unix microseconds. Use it to delete data by age, since the worker's own
    /// clock may be ahead. Returns `None` if the cluster has only just started, or its release does not report it.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn surely_us(&self) -> Result<Option<i64>, RecordError> {
        Ok(Some(self.ask(ShardId::META).await?.surely_us).filter(|surely_us| *surely_us != 0))
    }

    /// Returns the cursors of all workers in all shards.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn cursors(&self) -> Result<Vec<Cursor>, RecordError> {
        let mut found = Vec::new();
        for keeper in self.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
            found.extend(self.ask(keeper).await?.cursors.into_iter().filter_map(cursor));
        }
        found.sort_by(|a: &Cursor, b| (&a.worker, a.shard).cmp(&(&b.worker, b.shard)));
        Ok(found)
    }

    /// Returns a worker's cursor in a shard, or `None` if it has none.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn cursor(&self, worker: &str, shard: ShardId) -> Result<Option<u64>, RecordError> {
        let keeper = self.keeper(shard).await?;
        let mut told = self.ask(keeper).await?.cursors.into_iter().filter_map(cursor);
        Ok(told.find(|cursor| cursor.worker == worker && cursor.shard == shard).map(|cursor| cursor.index))
    }

    /// Advances a worker's cursor, and returns its position. A cursor never moves backwards.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn move_cursor(&self, worker: &str, shard: ShardId, index: u64) -> Result<u64, RecordError> {
        self.tell(worker, shard, index, false).await
    }

    /// Deletes a worker's cursor in a shard.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn end_cursor(&self, worker: &str, shard: ShardId) -> Result<(), RecordError> {
        self.tell(worker, shard, 0, true).await.map(drop)
    }

    /// Lists the users who can receive e-mail, from the leader of `meta`.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn addressees(
        &self,
        request: wire::ListAddresseesRequest,
    ) -> Result<wire::ListAddresseesResponse, RecordError> {
        let told = self.shared.at_leader(ShardId::META, |mut client| {
            let request = request.clone();
            async move {
                let told = client.list_addressees(request).await?.into_inner();
                Ok(if told.done { Ok(told) } else { Err(told.leader) })
            }
        });
        told.await
    }

    /// Returns the unread counts of up to 100 users in a shard's rooms.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn waiting(&self, shard: ShardId, people: Vec<Bytes>) -> Result<Vec<wire::WaitingOf>, RecordError> {
        let request = wire::ReadWaitingRequest { shard: hansard_proto::convert::bytes(shard), people };
        let told = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let told = client.read_waiting(request).await?.into_inner();
                Ok(if told.done { Ok(told.people) } else { Err(told.leader) })
            }
        });
        told.await
    }

    /// Records when a user's digest is sent. Returns `false` if another worker has changed it since `revision`.
    ///
    /// # Errors
    /// See [`Record::shards`]. After an error, the time may or may not be recorded.
    pub async fn note_digest(&self, person: PersonId, revision: u64, told_us: i64) -> Result<bool, RecordError> {
        let request = wire::NoteDigestRequest { person: hansard_proto::convert::bytes(person), revision, told_us };
        let told = self.shared.at_leader(ShardId::META, |mut client| {
            let request = request.clone();
            async move {
                let told = client.note_digest(request).await?.into_inner();
                Ok(if told.done { Ok(told.noted) } else { Err(told.leader) })
            }
        });
        told.await
    }

    /// Returns the ids of the users who have a due, unclaimed reminder in a shard.
    ///
    /// # Errors
    /// See [`Record::shards`].
    pub async fn reminded(&self, shard: ShardId) -> Result<Vec<Bytes>, RecordError> {
        let request = wire::ListRemindedRequest { shard: hansard_proto::convert::bytes(shard) };
        let told = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let told = match client.list_reminded(request).await {
                    // No reminders can exist while a node runs a release that does not support them.
                    Err(status) if status.code() == tonic::Code::Unimplemented => return Ok(Ok(Vec::new())),
                    told => told?.into_inner(),
                };
                Ok(if told.done { Ok(told.people) } else { Err(told.leader) })
            }
        });
        told.await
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
        let told = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let told = client.claim_reminders(request).await?.into_inner();
                Ok(if told.done { Ok(told.claimed) } else { Err(told.leader) })
            }
        });
        told.await
    }

    /// Creates a password reset link whose secret has the SHA-256 `hash`, if an operator has requested one. Returns the
    /// recipient if the link may be sent by e-mail.
    ///
    /// # Errors
    /// See [`Record::shards`]. After an error the link may exist, but only the caller has its secret.
    pub async fn mail_reset(&self, person: PersonId, hash: [u8; 32]) -> Result<Option<wire::Addressee>, RecordError> {
        let person = hansard_proto::convert::bytes(person);
        let request = wire::MailResetRequest { person, secret_hash: hash.to_vec().into() };
        let told = self.shared.at_leader(ShardId::META, |mut client| {
            let request = request.clone();
            async move {
                let told = client.mail_reset(request).await?.into_inner();
                Ok(if told.done { Ok(told.addressee) } else { Err(told.leader) })
            }
        });
        told.await
    }

    async fn tell(&self, worker: &str, shard: ShardId, index: u64, end: bool) -> Result<u64, RecordError> {
        let keeper = self.keeper(shard).await?;
        let cursor = wire::WorkerCursor {
            worker: worker.to_owned(),
            shard: hansard_proto::convert::bytes(shard),
            index,
            moved_us: 0,
        };
        let request =
            wire::MoveCursorRequest { keeper: hansard_proto::convert::bytes(keeper), cursor: Some(cursor), end };
        let told = self.shared.at_leader(keeper, |mut client| {
            let request = request.clone();
            async move {
                let told = client.move_cursor(request).await?.into_inner();
                Ok(if told.done { Ok(told.index) } else { Err(told.leader) })
            }
        });
        told.await
    }

    async fn ask(&self, shard: ShardId) -> Result<wire::ReadCursorsResponse, RecordError> {
        let request = wire::ReadCursorsRequest { shard: hansard_proto::convert::bytes(shard) };
        let told = self.shared.at_leader(shard, |mut client| {
            let request = request.clone();
            async move {
                let told = client.read_cursors(request).await?.into_inner();
                Ok(if told.done { Ok(told) } else { Err(told.leader) })
            }
        });
        told.await
    }

    /// Returns the shard that stores the cursors for `shard`: the shard itself, or the first room shard for `meta`.
    async fn keeper(&self, shard: ShardId) -> Result<ShardId, RecordError> {
        if shard != ShardId::META {
            return Ok(shard);
        }
        let known = self.shared.places().first();
        match known {
            Some(first) => Ok(first),
            None => Ok(self.shared.look().await?.first().unwrap_or(shard)),
        }
    }
}

fn cursor(told: wire::WorkerCursor) -> Option<Cursor> {
    let wire::WorkerCursor { worker, shard, index, moved_us } = told;
    Some(Cursor { worker, shard: ShardId::from_slice(&shard).ok()?, index, moved_us })
}

/// Returns whether a retry, possibly at another node, may succeed.
pub(crate) fn is_for_now(status: &Status) -> bool {
    use Code::{Aborted, Cancelled, DeadlineExceeded, Internal, ResourceExhausted, Unavailable, Unknown};
    matches!(
        status.code(),
        Aborted | Cancelled | DeadlineExceeded | Internal | ResourceExhausted | Unavailable | Unknown
    )
}

impl Shared {
    pub(crate) fn places(&self) -> ShardLocations {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).places.clone()
    }

    /// Creates a channel to a node, which connects on first use.
    pub(crate) fn channel(&self, address: &str) -> Result<Channel, RecordError> {
        Ok(channel(self.transport.clone(), address, self.tls.clone(), Role::Node)?)
    }

    /// Creates a client with its own connection.
    pub(crate) fn connect(&self, address: &str) -> Result<Client, RecordError> {
        let channel = self.channel(address)?;
        Ok(RecordServiceClient::new(channel).max_decoding_message_size(MESSAGE))
    }

    fn client(&self, address: &str) -> Result<Client, RecordError> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = state.clients.get(address) {
            return Ok(client.clone());
        }
        let client = self.connect(address)?;
        state.clients.insert(address.to_owned(), client.clone());
        Ok(client)
    }

    /// Returns the term of a shard's last forced failover, or 0. Returns `None` until a node has responded.
    pub(crate) fn rescued_term(&self, shard: ShardId) -> Option<u64> {
        let places = &self.state.lock().unwrap_or_else(PoisonError::into_inner).places;
        (!places.cluster.is_empty()).then(|| places.rescued.get(&shard).copied().unwrap_or(0))
    }

    /// Reloads the shard locations from the first node that responds.
    pub(crate) async fn look(&self) -> Result<ShardLocations, RecordError> {
        let until = Instant::now() + self.config.patience;
        let mut why = "no nodes are configured".to_owned();
        loop {
            let known = self.places();
            let addresses = self.config.nodes.iter().map(String::as_str).chain(known.addresses());
            for address in addresses {
                let mut client = self.client(address)?;
                let asked = client.list_replicas(wire::ListReplicasRequest {});
                match tokio::time::timeout(ANSWER, asked).await {
                    Ok(Ok(told)) => {
                        let places = ShardLocations::from(told.into_inner());
                        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
                        state.places.renew(places)?;
                        return Ok(state.places.clone());
                    }
                    Ok(Err(status)) if !is_for_now(&status) => return Err(refused(address, &status)),
                    Ok(Err(status)) => why = format!("{address}: {}", status.message()),
                    Err(_) => why = format!("{address} did not respond"),
                }
            }
            self.pause(until, PAUSE, &why).await?;
        }
    }

    /// Calls the nearest replica of a shard that responds.
    pub(crate) async fn at_reader<T, F>(&self, shard: ShardId, call: impl Fn(Client) -> F) -> Result<T, RecordError>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let until = Instant::now() + self.config.patience;
        let mut why = format!("no known node has a replica of shard {shard}");
        loop {
            for address in self.places().readers(shard, &self.config.site) {
                match tokio::time::timeout(ANSWER, call(self.client(&address)?)).await {
                    Ok(Ok(answer)) => return Ok(answer),
                    Ok(Err(status)) if !is_for_now(&status) => return Err(refused(&address, &status)),
                    Ok(Err(status)) => why = format!("{address}: {}", status.message()),
                    Err(_) => why = format!("{address} did not respond"),
                }
            }
            self.pause(until, PAUSE, &why).await?;
            self.look().await?;
        }
    }

    /// Calls a replica at the worker's site, once. Returns `None` if there is none or the call fails.
    pub(crate) async fn at_near<T, F>(&self, shard: ShardId, call: impl FnOnce(Client) -> F) -> Option<T>
    where
        F: Future<Output = Result<tonic::Response<T>, Status>>,
    {
        let address = self.places().near(shard, &self.config.site)?;
        Some(tokio::time::timeout(ANSWER, call(self.client(&address).ok()?)).await.ok()?.ok()?.into_inner())
    }

    /// Calls a shard's leader. If the node is not the leader, `call` returns the leader's id as its inner error.
    pub(crate) async fn at_leader<T, F>(&self, shard: ShardId, call: impl Fn(Client) -> F) -> Result<T, RecordError>
    where
        F: Future<Output = Result<Result<T, u64>, Status>>,
    {
        let until = Instant::now() + self.config.patience;
        let (mut address, mut tries) = (self.places().whom(shard, 0), 0);
        loop {
            let why = match &address {
                None => format!("shard {shard} has no known leader"),
                Some(at) => match tokio::time::timeout(ANSWER, call(self.client(at)?)).await {
                    Ok(Ok(Ok(answer))) => return Ok(answer),
                    Ok(Ok(Err(leader))) => {
                        let next = self.places().address(leader).map(str::to_owned).filter(|next| next != at);
                        let why = format!("{at} does not lead shard {shard}");
                        if next.is_some() {
                            self.pause(until, HOP, &why).await?;
                            address = next;
                            continue;
                        }
                        why
                    }
                    Ok(Err(status)) if !is_for_now(&status) => return Err(refused(at, &status)),
                    Ok(Err(status)) => format!("{at}: {}", status.message()),
                    Err(_) => format!("{at} did not respond"),
                },
            };
            self.pause(until, PAUSE, &why).await?;
            tries += 1;
            address = self.look().await?.whom(shard, tries);
        }
    }

    pub(crate) async fn pause(&self, until: Instant, pause: Duration, why: &str) -> Result<(), RecordError> {
        if Instant::now() > until {
            return Err(RecordError::Unreachable { waited_s: self.config.patience.as_secs(), why: why.to_owned() });
        }
        tokio::time::sleep(pause).await;
        Ok(())
    }
}

pub(crate) fn refused(node: &str, status: &Status) -> RecordError {
    RecordError::Refused { node: node.to_owned(), why: status.message().to_owned() }
}
