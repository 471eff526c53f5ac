//! Sessions that stay at one router, and requests that are repeated through different routers.

use std::{collections::BTreeSet, io, sync::Arc, time::Duration};

use futures_util::{FutureExt, future::ready};
use hansard_client::{Client, ClientError, Config, Connector, RequestId};
use rand::{RngExt, rngs::StdRng, seq::IndexedRandom};
use tokio::time::{sleep, timeout};

use super::notes::Shared;
use crate::{
    layout::{router_name, router_url},
    net::connector,
    trace::note,
};

const CONNECT_DEADLINE: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_millis(100);

/// Tries to open a session that uses only this router, also when it reconnects.
pub(crate) async fn try_connect(token: &str, router: usize) -> Result<Client, ClientError> {
    let (Connector(dial), host) = (connector(), format!("{}:", router_name(router)));
    let connector = Connector(Arc::new(move |address: String| match address.starts_with(&host) {
        true => dial(address),
        false => ready(Err(io::ErrorKind::ConnectionRefused.into())).boxed(),
    }));
    let config = Config::new([router_url(router)], token);
    Client::connect(Config { connector: Some(connector), connect_deadline: CONNECT_DEADLINE, ..config }).await
}

/// Like [`try_connect`], but retries until the router responds.
pub(super) async fn connect(token: &str, router: usize) -> Result<Client, ClientError> {
    loop {
        match try_connect(token, router).await {
            Err(ClientError::Unreachable(why)) => note(&format!("cannot connect to router{router}: {why}")),
            other => return other,
        }
    }
}

/// Whether an isolated office refused the attempt. The caller should try again, which must succeed once faults end.
fn is_office_isolated(error: &ClientError) -> bool {
    error.reason() == Some("OFFICE_ALONE")
}

/// A user or operator who opens a new session at a random router for every attempt.
pub(super) struct Roamer {
    token: String,
    pub(super) routers: Vec<usize>,
    /// The user ids of all sessions so far.
    pub(super) ids: BTreeSet<String>,
    pub(super) rng: StdRng,
    shared: Shared,
}

impl Roamer {
    pub(super) fn new(token: String, rng: StdRng, shared: &Shared) -> Self {
        let routers = (0..shared.story.size.routers).collect();
        Self { token, routers, ids: BTreeSet::new(), rng, shared: shared.clone() }
    }

    /// Returns the time allowed for an attempt. It is often so short that the attempt ends before its response arrives.
    fn patience(&mut self) -> Duration {
        let millis = if self.rng.random_ratio(1, 3) { 5..300 } else { 1_000..3_000 };
        Duration::from_millis(self.rng.random_range(millis))
    }

    pub(super) async fn sign_in(&mut self) -> Result<Client, ClientError> {
        loop {
            let router = *self.routers.choose(&mut self.rng).expect("there are routers");
            match timeout(self.patience(), try_connect(&self.token, router)).await {
                Ok(Ok(client)) => {
                    self.ids.insert(client.person());
                    return Ok(client);
                }
                Ok(Err(ClientError::Unreachable(_))) | Err(_) => sleep(RETRY).await,
                Ok(Err(error)) if is_office_isolated(&error) => sleep(RETRY).await,
                Ok(Err(error)) => return Err(error),
            }
        }
    }

    /// Repeats a request until its outcome is known.
    pub(super) async fn request<T>(
        &mut self,
        id: RequestId,
        call: impl AsyncFn(Client) -> Result<T, ClientError>,
    ) -> Result<T, ClientError> {
        loop {
            let client = self.sign_in().await?;
            match timeout(self.patience(), Box::pin(call(client.with_request_id(id)))).await {
                Ok(Err(ClientError::Unknown { .. })) | Err(_) => self.shared.count("unknown_outcomes"),
                Ok(Err(error)) if is_office_isolated(&error) => note(&format!("request {id} waits: {error}")),
                Ok(known) => return known,
            }
            sleep(RETRY).await;
        }
    }
}
