//! The cluster under load: its addresses and credentials, the servers to measure, and the check that it is meant for
//! load tests.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use hansard_client::{
    Client, ClientError, Detail,
    v1::{Hello, connect_response::Frame},
    wire::{Event, Sockets, Trunk},
};
use serde::Deserialize;

use crate::{
    AGENT,
    dev::{Credentials, Dev, Size},
    results::{Role, Server},
    users::{
        args::UsersArgs,
        capacity,
        protocol::{Access, Router, TOKEN_LIFE},
        scenario::{Scenario, Zone},
    },
};

/// The reasons with which routers refuse a trunk.
const SCOPE_MISSING: &str = "SCOPE_MISSING";
const NOT_FOR_LOAD_TESTS: &str = "NOT_FOR_LOAD_TESTS";
/// The gRPC codes for `NOT_FOR_LOAD_TESTS`, and for a router that is too old to support trunks.
const FAILED_PRECONDITION: i32 = 9;
const UNIMPLEMENTED: i32 = 12;
const MAX_DEV_ROUTERS: u32 = 64;

pub(super) struct Cluster {
    pub(super) access: Access,
    /// The file that lists the servers' current processes.
    pub(super) ready_file: Option<PathBuf>,
    /// The servers whose metrics URLs were given, for use without a ready file.
    scraped: Vec<Server>,
}

/// The contents of the file that `hansard dev --ready-file` writes.
#[derive(Deserialize)]
struct Ready {
    routers: Vec<Process>,
    nodes: Vec<Process>,
    /// Present only for a load-test cluster.
    #[serde(flatten)]
    credentials: Option<Credentials>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Process {
    name: String,
    site: String,
    in_dmz: bool,
    grpc: String,
    ws: String,
    metrics: Option<String>,
    /// 0 while the process is down.
    pid: u32,
}

/// Starts a cluster with as many routers as the scenario needs. Disables search and files if the scenario does not use
/// them.
pub(super) fn spawn_dev(args: &UsersArgs, scenario: &Scenario) -> Result<Dev> {
    let per_process = capacity::sockets_per_process();
    let routers = args.routers.map_or(capacity::routers(scenario, per_process), u32::from);
    let (sockets, dmz_routers) = (scenario.sockets(), capacity::dmz_routers(scenario, per_process));
    ensure!(
        routers + dmz_routers <= MAX_DEV_ROUTERS && sockets.div_ceil(routers) <= per_process,
        "{} routers cannot hold {sockets} sockets because the open file limit allows {per_process} per router; raise \
         `ulimit -n`, or lower --sockets",
        routers.min(MAX_DEV_ROUTERS)
    );
    let in_dmz = dmz_routers.to_string();
    let mut flags = vec!["--for-load-tests", "--dmz-routers", &in_dmz];
    flags.extend((!scenario.has(|actions| actions.search)).then_some("--no-search"));
    flags.extend((!scenario.has(|actions| actions.file)).then_some("--no-files"));
    let size = Size { nodes: args.nodes, routers: (routers + dmz_routers) as u16, shards: args.shards };
    Dev::spawn(&args.data, args.keep, size, &flags)
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

fn read_ready(path: &Path) -> Result<Ready> {
    serde_json::from_slice(&read(path)?).with_context(|| format!("{} is not a valid ready file", path.display()))
}

fn refusal(cluster: &str) -> anyhow::Error {
    let message = format!(
        "{cluster} was not bootstrapped for load tests. The test did not start, because simulated users and their \
         messages would stay in the audit log permanently. Use --dev, or create a separate cluster with `hansard dev \
         --for-load-tests` or with the setting `for_load_tests` on all nodes"
    );
    let detail = Detail { reason: NOT_FOR_LOAD_TESTS.into(), message, code: FAILED_PRECONDITION, ..Detail::default() };
    ClientError::Refused(Box::new(detail)).into()
}

impl Cluster {
    /// Builds the cluster's description from the command line, without contacting it.
    pub(super) fn find(args: &UsersArgs, dev: Option<&Dev>) -> Result<Self> {
        let ready_file = dev.map(Dev::ready_file).or_else(|| args.ready_file.clone());
        let (routers, credentials) = match &ready_file {
            Some(path) => {
                let Ready { routers, credentials, .. } = read_ready(path)?;
                let routers = routers.into_iter().map(|Process { name, site, in_dmz, grpc, ws, .. }| Router {
                    name,
                    site,
                    in_dmz: Some(in_dmz),
                    grpc,
                    ws,
                });
                (routers.collect(), credentials.ok_or_else(|| refusal(&format!("the cluster of {}", path.display())))?)
            }
            None => {
                let fits = args.websocket.is_empty() || args.websocket.len() == args.router.len();
                ensure!(fits, "--websocket requires one address for each --router address, in the same order");
                let routers = args.router.iter().enumerate().map(|(index, grpc)| Router {
                    name: format!("router{}", index + 1),
                    site: String::new(),
                    in_dmz: None,
                    grpc: grpc.clone(),
                    ws: args.websocket.get(index).cloned().unwrap_or_default(),
                });
                let credentials = Credentials {
                    trunk_token: args.trunk_token.as_deref().context("--trunk-token is required")?.trim().to_owned(),
                    issuer_key: args.issuer_key.clone().context("--issuer-key is required")?,
                    issuer: args.issuer.clone(),
                    audience: args.audience.clone(),
                };
                (routers.collect::<Vec<_>>(), credentials)
            }
        };
        ensure!((1..=1_024).contains(&routers.len()), "a load test requires 1 to 1,024 routers");
        let Credentials { trunk_token, issuer_key, issuer, audience } = credentials;
        let (ca_pem, issuer_pem) = (args.ca.as_deref().map(read).transpose()?, read(&issuer_key)?);
        let scraped = [(Role::Router, "router", &args.router_metrics), (Role::Node, "node", &args.node_metrics)];
        let scraped = scraped.into_iter().flat_map(|(role, name, urls)| {
            let server = move |(n, url): (u32, &String)| Server {
                name: format!("{name}{n}"),
                role,
                pid: None,
                metrics: Some(url.clone()),
            };
            (1..).zip(urls).map(server)
        });
        let access = Access { routers, ca_pem, trunk_token, issuer_pem, issuer, audience };
        Ok(Self { access, ready_file, scraped: scraped.collect() })
    }

    pub(super) fn servers(&self) -> Result<Vec<Server>> {
        let Some(path) = &self.ready_file else { return Ok(self.scraped.clone()) };
        let Ready { routers, nodes, .. } = read_ready(path)?;
        let all =
            routers.into_iter().map(|one| (Role::Router, one)).chain(nodes.into_iter().map(|one| (Role::Node, one)));
        let server = |(role, Process { name, pid, metrics, .. })| {
            let is_up = pid != 0;
            Server { name, role, pid: is_up.then_some(pid), metrics: metrics.filter(|_| is_up) }
        };
        Ok(all.map(server).collect())
    }

    /// Returns the indices of each office's routers.
    pub(super) fn office_routers(&self, scenario: &Scenario) -> Result<Vec<Vec<u16>>> {
        let routers = &self.access.routers;
        let matches_name = |router: &Router, name: &String| [&router.name, &router.site, &router.grpc].contains(&name);
        let mut all = Vec::new();
        for office in &scenario.offices {
            if let Some(name) =
                office.routers.iter().find(|name| !routers.iter().any(|router| matches_name(router, name)))
            {
                let names: Vec<_> = routers.iter().map(|router| router.name.as_str()).collect();
                bail!(
                    "office {}: no router has the name, site or address {name}; available routers: {}",
                    office.name,
                    names.join(", ")
                );
            }
            // Unless the office names its routers, external users use the DMZ routers and all other users use the rest.
            let is_outside = office.zone == Zone::Outside;
            let is_used = |router: &Router| match office.routers.is_empty() {
                true => router.in_dmz.unwrap_or(false) == is_outside,
                false => office.routers.iter().any(|name| matches_name(router, name)),
            };
            let used: Vec<_> = (0..).zip(routers).filter(|(_, router)| is_used(router)).collect();
            ensure!(
                !(used.is_empty() || is_outside && used.iter().any(|(_, router)| router.in_dmz == Some(false))),
                "office {}: set `routers`; external users need routers with the setting `zone` = dmz, which `hansard \
                 dev` starts with --dmz-routers",
                office.name
            );
            all.push(used.into_iter().map(|(index, _)| index).collect());
        }
        Ok(all)
    }

    /// Returns whether all sockets connect to this machine's loopback interface.
    pub(super) fn is_on_loopback(&self) -> bool {
        self.access.routers.iter().all(|router| router.ws.contains("://127."))
    }

    /// Returns whether a router refused a trunk because its cluster is not for load tests. A router checks the token's
    /// scopes first, and no token of such a cluster has the trunk scope, so `SCOPE_MISSING` requires a status query.
    async fn is_not_for_load_tests(&self, router: usize, detail: &Detail, scenario: &Scenario) -> bool {
        if detail.reason != SCOPE_MISSING {
            return detail.reason == NOT_FOR_LOAD_TESTS || detail.code == UNIMPLEMENTED;
        }
        let (token, timeout) = (self.access.trunk_token.clone(), scenario.pace.patience.duration());
        let config = self.access.config(std::iter::once(router), token, timeout);
        let status = async { Client::connect(config).await?.cluster_status().await };
        status.await.is_ok_and(|status| !status.for_load_tests)
    }

    /// Verifies that every address belongs to a load-test cluster, before anything is written. Trunks are checked
    /// first, because they sign in only their own credential. Checking a WebSocket requires one sign-in.
    pub(super) async fn require_load_test_cluster(&self, scenario: &Scenario) -> Result<()> {
        let Access { routers, trunk_token, ca_pem, .. } = &self.access;
        let (issuer, has_sockets) = (self.access.issuer()?, scenario.sockets() > 0);
        for (index, Router { grpc, .. }) in routers.iter().enumerate() {
            match Trunk::new(trunk_token, ca_pem.clone()).connect(grpc).await {
                Ok(_) => {}
                Err(ClientError::Refused(detail)) if self.is_not_for_load_tests(index, &detail, scenario).await => {
                    return Err(refusal(&format!("the cluster at {grpc}")));
                }
                // Format the error into the message. As a cause, it would make the CLI suggest flags that this command
                // lacks.
                Err(error @ (ClientError::Refused(_) | ClientError::Unauthenticated(_))) => {
                    bail!("cannot open a trunk to {grpc}: {error}; check --trunk-token (or HANSARD_TRUNK_TOKEN)")
                }
                Err(error) => {
                    bail!("cannot open a trunk to {grpc}: {error}; --router takes the address of a gRPC listener")
                }
            }
        }
        for Router { ws, .. } in routers.iter().filter(|_| has_sockets) {
            ensure!(
                !ws.is_empty(),
                "WebSocket users need the router addresses in --websocket; set it, or use --sockets 0"
            );
            let (sessions, mut events) = Sockets::new(ca_pem.clone(), Vec::new()).connect(ws).await?;
            let token = issuer.token("load-controller", "Load controller", TOKEN_LIFE);
            sessions.open(0, Hello { token, cursors: Vec::new(), agent: AGENT.to_owned() })?;
            let first_response = async {
                loop {
                    let mut batch = Vec::new();
                    events.next(&mut batch).await.map_err(|status| anyhow::Error::msg(status.message))?;
                    for (_, event) in batch {
                        match event {
                            Event::Frame(frame) => {
                                if let Some(Frame::Welcome(welcome)) = frame.decode()? {
                                    return Ok(welcome.for_load_tests);
                                }
                            }
                            Event::Closed(status) => bail!("{}", status.unwrap_or_default().message),
                        }
                    }
                }
            };
            let response = tokio::time::timeout(scenario.pace.patience.duration(), first_response).await;
            let advice = || format!("cannot sign in at {ws}; check the address, --issuer-key, --issuer and --audience");
            if !response.with_context(advice)?.with_context(advice)? {
                return Err(refusal(&format!("the cluster at {ws}")));
            }
        }
        Ok(())
    }
}
