//! Router start-up and shutdown.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use hansard_proto::cluster::v1::LinkHello;
use hansard_router_base::config::{ConfigError, RouterConfig};
use hansard_router_base::directory::Directory;
use hansard_router_base::metrics::Metrics;
use hansard_router_base::refusals::Refusals;
use hansard_router_base::seams::Seams;
use hansard_router_base::sessions::Sessions;
use hansard_router_base::upstream::Upstream;
use hansard_router_identity::auth::{Auth, KeysError};
use hansard_router_identity::context::Identity;
use hansard_router_identity::ldap::Ldap;
use hansard_router_identity::sign_in::SignIn;
use hansard_router_session::hub::Hubs;
use hansard_runtime::drain::drain;
use hansard_runtime::health::HealthListener;
use hansard_runtime::net::{self, Http, Incoming, Tls, TlsError};
use hansard_runtime::{DrainTrigger, Health, Metrics as Registry, serve_health};

use crate::admission::AdmissionControl;
use crate::edge::Edge;
use crate::file_store::Store;
use crate::jobs::{JobInputs, RunningJobs};
use crate::logo::{Logo, LogoError};
use crate::presence::PresenceRelay;
use crate::{draining, websocket};

#[derive(Debug, thiserror::Error)]
pub enum RouterError {
    #[error(transparent)]
    Config(#[from] ConfigError),
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Keys(#[from] KeysError),
    #[error("bad configuration: files: {0}")]
    Files(#[from] hansard_files::ObjectsError),
    #[error("bad configuration: {0}")]
    Logo(#[from] LogoError),
    #[error("the router cannot listen: {0}")]
    Listen(#[from] std::io::Error),
}

pub struct RouterHandle {
    /// The gRPC listener's address, as `host:port`.
    pub grpc_addr: String,
    /// The HTTP and WebSocket listener's address, as `host:port`.
    pub ws_addr: String,
    /// The metrics and health listener's address, as `host:port`.
    pub metrics_addr: String,
    edge: Arc<Edge>,
    health: Health,
    drain_time: Duration,
    /// Stops accepting clients.
    stop: DrainTrigger,
    /// Closes the health listener, as the last step of a shutdown.
    stop_health: DrainTrigger,
    health_listener: HealthListener,
    jobs: RunningJobs,
}

/// Starts a router. It listens immediately, and admits users as soon as it has reached the cluster.
#[inline(never)]
pub fn run(config: RouterConfig, seams: Seams) -> BoxFuture<'static, Result<RouterHandle, RouterError>> {
    // An `async fn` is compiled in every crate that awaits it. A boxed future is compiled once, here (ADR 7).
    Box::pin(start(config, seams))
}

async fn start(config: RouterConfig, seams: Seams) -> Result<RouterHandle, RouterError> {
    config.check()?;
    let (registry, health) = (Registry::new(), Health::new());
    let metrics = Arc::new(Metrics::new(&registry));
    registry.register_build_info("router", &config.name, &config.site);
    let tls = config.tls.as_ref().map(Tls::load).transpose()?;
    config.tls.as_ref().map(|tls| tls.check_site(&config.site)).transpose()?;
    if let Some(tls) = &tls {
        registry.watch_certificates("internal", tls);
    }
    let grpc_tls = client_tls(&config, Http::Http2)?;
    if let Some(tls) = &grpc_tls {
        registry.watch_certificates("clients", tls);
    }
    let grpc_listener = listen(&config, &seams, &config.grpc_listen, grpc_tls).await?;
    let ws_listener = listen(&config, &seams, &config.ws_listen, client_tls(&config, Http::Http1)?).await?;
    let (grpc_addr, ws_addr) = (grpc_listener.local_addr().to_owned(), ws_listener.local_addr().to_owned());
    registry.register(|to| {
        let to = to.sub_registry_with_prefix("router");
        to.register(
            "grpc_handshakes_refused",
            "Failed handshakes and connections refused by the per-address limit",
            grpc_listener.refused(),
        );
        to.register(
            "ws_handshakes_refused",
            "Failed handshakes and connections refused by the per-address limit",
            ws_listener.refused(),
        );
    });
    let (stop_health, health_drain) = drain();
    health.set_jobs(crate::jobs::list());
    hansard_runtime::telemetry::export_metrics(&registry);
    let health_listener =
        serve_health(seams.transport.as_ref(), &config.metrics_listen, health.clone(), registry, health_drain).await?;

    let edge = Arc::new(build(&config, &seams, tls, (&grpc_addr, &ws_addr), metrics).await?);
    let (stop, accept) = drain();
    let jobs = RunningJobs::start(JobInputs {
        edge: edge.clone(),
        health: health.clone(),
        seeds: config.nodes.clone(),
        grpc_reflection: config.grpc_reflection,
        grpc_listener: Some(grpc_listener),
        http_listener: Some(ws_listener),
        drain: accept,
    });
    health.set_started();
    Ok(RouterHandle {
        grpc_addr,
        ws_addr,
        metrics_addr: health_listener.address.clone(),
        edge,
        health,
        drain_time: Duration::from_secs(config.drain_seconds),
        stop,
        stop_health,
        health_listener,
        jobs,
    })
}

impl RouterHandle {
    /// Shuts down gracefully: reports not ready, stops accepting connections, moves sessions to other routers at a
    /// limited rate, and then closes everything.
    pub async fn shutdown(mut self) {
        self.health.set_draining();
        self.stop.start();
        draining::drain(&self.edge, self.drain_time).await;
        self.edge.refusals().report(&self.edge.upstream).await;
        self.jobs.shutdown().await;
        self.stop_health.start();
        self.health_listener.closed().await;
    }
}

fn client_tls(config: &RouterConfig, http: Http) -> Result<Option<Arc<Tls>>, TlsError> {
    config.client_tls.as_ref().map(|paths| Tls::load_for(paths, http)).transpose()
}

async fn listen(
    config: &RouterConfig,
    seams: &Seams,
    address: &str,
    tls: Option<Arc<Tls>>,
) -> Result<Incoming, RouterError> {
    Ok(net::public_incoming(seams.transport.listen(address).await?, tls, Arc::new(config.proxies()?)))
}

pub(crate) async fn build(
    config: &RouterConfig,
    seams: &Seams,
    tls: Option<Arc<Tls>>,
    (grpc_addr, ws_addr): (&str, &str),
    metrics: Arc<Metrics>,
) -> Result<Edge, RouterError> {
    let s = if config.client_tls.is_some() { "s" } else { "" };
    let advertise = advertised(&config.advertise_grpc, grpc_addr, || format!("http{s}://{grpc_addr}"));
    let advertise_ws = advertised(&config.advertise_ws, ws_addr, || format!("ws{s}://{ws_addr}{}", websocket::PATH));
    let is_dmz = config.zone() == hansard_domain::meta::compliance::policy::Zone::Dmz;
    let directory = Arc::new(Directory::new(seams.clock.clone(), is_dmz));
    let hello = LinkHello {
        router: config.name.clone(),
        site: config.site.clone(),
        client_address: advertise,
        client_ws_address: advertise_ws.clone(),
        requests_revocations: true,
        declares_interest: true,
        is_dmz,
        ..LinkHello::default()
    };
    let Seams { transport, clock, entropy } = seams.clone();
    let refusals = Arc::new(Refusals::new(clock.clone(), entropy.clone(), metrics.clone()));
    let auth =
        Auth::new(config, directory.clone(), transport.clone(), clock.clone(), metrics.clone(), refusals.clone())
            .await?;
    let upstream = Arc::new(Upstream::new(directory.clone(), seams.clone(), tls, hello, metrics.clone()));
    let threads = tokio::runtime::Handle::current().metrics().num_workers();
    let hubs = Hubs::new(config.rings_bytes, config.capacity.presence_followers, threads);
    let ldap = Ldap::new(&config.sign_in.ldap);
    let store = Store::open(config)?;
    let sessions = Arc::new(Sessions::new(config.rates, config.message_rates));
    let hubs = Arc::new(hubs.with_interest(sessions.interest.clone()));
    let identity = Arc::new(Identity {
        auth,
        directory,
        upstream: upstream.clone(),
        sessions: sessions.clone(),
        refusals,
        page_starts: Default::default(),
        public_url: config.sign_in.public_url.clone(),
        advertise_ws,
        max_deprovisioned: config.sign_in.ldap.most_leavers,
        metrics: metrics.clone(),
        clock: clock.clone(),
        entropy,
    });
    Ok(Edge {
        presence: PresenceRelay::new(
            config.disable_presence,
            config.capacity.presences,
            hubs.clone(),
            sessions.clone(),
            upstream.clone(),
            clock,
        ),
        sign_in: Arc::new(SignIn::new(config, identity.clone(), ldap, transport)),
        calls: config.calls.clone(),
        admission: AdmissionControl::new(identity.clone()),
        hook_limits: Default::default(),
        proxies: config.proxies()?,
        room_sync: Default::default(),
        profile_changes: Default::default(),
        logo: config.sign_in.company_logo.as_deref().map(Logo::load).transpose()?,
        upstream,
        hubs,
        identity,
        store,
        sessions,
        metrics,
    })
}

/// Returns the address to advertise to clients: the configured one, or else the listener's. A wildcard address is not
/// advertised, because each client would take it for a different machine.
fn advertised(configured: &Option<String>, listen_addr: &str, url: impl FnOnce() -> String) -> String {
    let is_wildcard = listen_addr.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_unspecified());
    configured.clone().unwrap_or_else(|| if is_wildcard { String::new() } else { url() })
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise protocol-is-enough.
    #[test]
    fn wildcard_listen_address_is_not_advertised() {
        let url = |listen_addr: &str| advertised(&None, listen_addr, || format!("ws://{listen_addr}/v1/connect"));
        assert_eq!(url("10.0.0.1:7501"), "ws://10.0.0.1:7501/v1/connect");
        assert_eq!((url("0.0.0.0:7501"), url("[::]:7501")), (String::new(), String::new()));
        let configured = "wss://chat.example/v1/connect".to_owned();
        assert_eq!(advertised(&Some(configured.clone()), "0.0.0.0:7501", String::new), configured);
    }
}
