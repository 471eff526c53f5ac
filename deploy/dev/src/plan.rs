//! The processes of a development cluster, and their settings files.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use hansard_command::files;
use hansard_runtime::net::Role;
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};

use super::ca::Ca;
use super::demo::{OFFICES, PEOPLE};
use super::layout::Layout;
use super::{people, ports};
use crate::signing::{AUDIENCE, DEV_ISSUER};

/// The sites to which routers are assigned in turn without `--offices`. Nodes always use all three sites.
const ROUTER_SITES: [&str; 2] = ["boston", "denver"];
/// The listeners of a node and of a router.
const NODE_PORTS: &[&str] = &["rpc", "metrics"];
const ROUTER_PORTS: &[&str] = &["grpc", "ws", "metrics"];

/// How long a stopping router gives its clients to move to another router. It is short, because Ctrl-C waits for it.
const DRAIN_SECONDS: u64 = 2;

/// The router limits that are raised for load tests.
const LOAD_TEST_LIMIT_KEYS: [&str; 4] = ["rates.sessions", "cached_people", "cached_tokens", "presences"];
/// The value of the raised limits. It is twice the target of a million users, because caches evict half of their
/// entries at once, and because users reconnect before their old sessions have ended.
const LOAD_TEST_LIMIT: usize = 2_000_000;

/// The `reach` setting for the processes of each office.
pub(super) type OfficeReach = BTreeMap<&'static str, Vec<String>>;

/// The settings that depend on the flags of `hansard dev`.
pub struct Options {
    pub shards: usize,
    pub router_settings: Vec<String>,
    pub node_settings: Vec<String>,
    pub for_load_tests: bool,
    /// The `archive` setting of the first node.
    pub archive: Option<String>,
    /// Whether the first node hosts a search index.
    pub search: bool,
    /// The virus scanner, as a value of the `scan` setting. `None` disables file attachments.
    pub scan: Option<String>,
    /// Extra settings for the push worker, which the first node hosts. `None` disables the worker.
    pub push: Option<String>,
    /// Extra settings for the webhook worker. `None` disables the worker.
    pub webhooks: Option<String>,
}

/// A node or router process to run.
#[derive(Debug, Clone)]
pub(crate) struct Server {
    pub(crate) name: String,
    pub(crate) role: Role,
    pub(crate) site: &'static str,
    /// Whether this is a DMZ router, at which external users can also sign in.
    pub(crate) in_dmz: bool,
    ports: BTreeMap<String, u16>,
}

impl Server {
    /// Returns the `host:port` of the named listener.
    pub(crate) fn address(&self, purpose: &str) -> String {
        format!("127.0.0.1:{}", self.ports.get(purpose).copied().unwrap_or(0))
    }

    pub(crate) fn grpc_url(&self) -> String {
        format!("http://{}", self.address("grpc"))
    }

    pub(crate) fn ws_url(&self) -> String {
        format!("ws://{}/v1/connect", self.address("ws"))
    }

    /// Returns the web client's URL. It uses `localhost`, which browsers treat as a secure context.
    pub(crate) fn page_url(&self) -> String {
        format!("http://localhost:{}", self.ports.get("ws").copied().unwrap_or(0))
    }

    pub(crate) fn metrics_url(&self) -> String {
        format!("http://{}/metrics", self.address("metrics"))
    }
}

/// All processes of the cluster, with their sites and ports.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) nodes: Vec<Server>,
    pub(crate) routers: Vec<Server>,
    /// The number of nodes at the end of `nodes` that take no part in the bootstrap.
    pub(crate) spare_nodes: usize,
    _reservations: Arc<[ports::Reservation]>,
}

impl Plan {
    /// Assigns a name, a site and free ports to each process.
    pub(crate) fn make(layout: &Layout, nodes: usize, routers: usize) -> Result<Self> {
        Self::place(layout, nodes, routers, &ROUTER_SITES)
    }

    /// Plans a cluster with two nodes and one router in each office.
    pub(crate) fn with_offices(layout: &Layout) -> Result<Self> {
        Self::place(layout, 2 * OFFICES.len(), OFFICES.len(), &OFFICES)
    }

    fn place(layout: &Layout, nodes: usize, routers: usize, router_sites: &[&'static str]) -> Result<Self> {
        let mut wanted: Vec<(String, &'static [&'static str])> = Vec::new();
        wanted.extend((1..=nodes).map(|n| (format!("node{n}"), NODE_PORTS)));
        wanted.extend((1..=routers).map(|n| (format!("router{n}"), ROUTER_PORTS)));
        let (mut ports, reservations) = ports::pick(layout, &wanted)?;
        let mut servers = |role, count: usize, sites: &[&'static str]| -> Vec<Server> {
            (0..count)
                .map(|n| {
                    let name = format!("{role}{}", n + 1);
                    let ports = ports.remove(&name).unwrap_or_default();
                    Server { name, role, site: sites[n % sites.len()], in_dmz: false, ports }
                })
                .collect()
        };
        Ok(Self {
            nodes: servers(Role::Node, nodes, &OFFICES),
            routers: servers(Role::Router, routers, router_sites),
            spare_nodes: 0,
            _reservations: reservations.into(),
        })
    }

    /// Returns the nodes that bootstrap the cluster.
    pub(crate) fn initial_nodes(&self) -> &[Server] {
        &self.nodes[..self.nodes.len() - self.spare_nodes]
    }

    /// Whether this is a spare node that has never run. Such a node starts only on request.
    pub(crate) fn is_unused_spare(&self, layout: &Layout, name: &str) -> bool {
        let spares = &self.nodes[self.initial_nodes().len()..];
        spares.iter().any(|node| node.name == name) && !layout.node_data(name).exists()
    }

    pub(crate) fn servers(&self) -> impl DoubleEndedIterator<Item = &Server> {
        self.nodes.iter().chain(&self.routers)
    }

    /// Writes the certificate and settings file of every process. The first node hosts the workers. In a cluster with
    /// offices, for which `reach` is given, the first node of each office hosts them.
    pub(super) fn write(&self, layout: &Layout, ca: &Ca, options: &Options, reach: Option<&OfficeReach>) -> Result<()> {
        let nodes: Vec<String> = self.initial_nodes().iter().map(|node| node.address("rpc")).collect();
        ca.ensure(layout, WORKER, Role::Worker, None)?;
        files::write(&layout.config(WORKER), worker_settings(layout, &nodes, WORKER).as_bytes())?;
        if options.archive.is_some() {
            layout.history_stores().iter().try_for_each(|store| files::private_directory(store))?;
        }
        for server in self.servers() {
            let office = reach.map(|_| server.site);
            ca.ensure(layout, &server.name, server.role, office)?;
            let mut text = match server.role {
                Role::Node => node_settings(layout, server, &nodes, options),
                Role::Router | Role::Worker => router_settings(layout, server, &nodes, options, office),
            };
            let host = self.nodes.iter().find(|node| office.is_none_or(|office| office == node.site));
            if host.is_some_and(|host| host.name == server.name) {
                host_workers(&mut text, layout, options, office);
                if let Some(extra) = &options.webhooks {
                    put(&mut text, "webhooks_config", &self.write_webhooks_settings(layout, office, extra)?);
                }
            }
            if let Some(extra) = options.push.as_ref().filter(|_| server.name == self.nodes[0].name) {
                write_push_settings(layout, extra)?;
                put(&mut text, "push_config", &path(&layout.config(PUSH)));
            }
            if let Some(archive) = options.archive.as_ref().filter(|_| server.name == self.nodes[0].name) {
                put(&mut text, "archive", archive);
            }
            if let Some(reach) = reach {
                put(&mut text, "reach", &reach[server.site]);
            }
            files::write(&layout.config(&server.name), text.as_bytes())?;
        }
        let Some(reach) = reach else { return Ok(()) };
        OFFICES.into_iter().try_for_each(|office| {
            ca.ensure(layout, &worker_of(Some(office)), Role::Worker, Some(office))?;
            let mut text = worker_settings(layout, &nodes, &worker_of(Some(office)));
            put(&mut text, "site", office);
            put(&mut text, "reach", &reach[office]);
            files::write(&layout.config(&worker_of(Some(office))), text.as_bytes())
        })
    }

    /// Writes the settings file of the webhook worker, which uses the routers of its office, and returns its path.
    fn write_webhooks_settings(&self, layout: &Layout, office: Option<&str>, extra: &str) -> Result<String> {
        let routers = self.routers.iter().filter(|router| office.is_none_or(|office| office == router.site));
        let urls: Vec<String> = routers.map(Server::page_url).collect();
        let mut text = "# Written by `hansard dev` at every start.\n".to_owned();
        // TOML allows no repeated key, so a default is omitted if the user has set it.
        let is_set = |key: &str| extra.lines().any(|line| line.trim_start().starts_with(key));
        if !is_set("public_url") {
            put(&mut text, "public_url", urls.first().map_or("", String::as_str));
        }
        if !is_set("router_urls") {
            put(&mut text, "router_urls", &urls);
        }
        let file = layout.config(&office.map_or_else(|| "webhooks".to_owned(), |office| format!("webhooks-{office}")));
        files::write(&file, (text + extra).as_bytes())?;
        Ok(path(&file))
    }
}

fn host_workers(text: &mut String, layout: &Layout, options: &Options, office: Option<&str>) {
    if options.search {
        put(text, "search_folder", &path(&office.map_or_else(|| layout.search(), |office| layout.search_of(office))));
    }
    if let Some(scan) = &options.scan {
        put_file_stores(text, layout, office);
        put(text, "scan", scan);
    }
    put(text, "worker_tls_cert", &path(&layout.cert(&worker_of(office))));
    put(text, "worker_tls_key", &path(&layout.key(&worker_of(office))));
}

/// Appends the default file store and, for a process in an office, each office's store for confined shards.
fn put_file_stores(text: &mut String, layout: &Layout, office: Option<&str>) {
    put(text, "files", &path(&layout.files()));
    if office.is_some() {
        put(text, "site_files", &OFFICES.map(|site| format!("{site}={}", path(&layout.files_of(site)))));
    }
}

/// The base name of the push worker's key file and settings file.
const PUSH: &str = "push";

fn write_push_settings(layout: &Layout, extra: &str) -> Result<()> {
    if !layout.key(PUSH).exists() {
        files::write_new(&layout.key(PUSH), &KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?.serialize_pem())?;
    }
    let mut text = "# Written by `hansard dev` at every start.\n".to_owned();
    put(&mut text, "vapid_key", &path(&layout.key(PUSH)));
    put(&mut text, "contact", "mailto:hansard-dev@example.com");
    files::write(&layout.config(PUSH), (text + extra).as_bytes())
}

/// The base name of the workers' certificate, key and settings files.
const WORKER: &str = "worker";

/// Returns the base name for an office's workers, whose certificate names the office.
fn worker_of(office: Option<&str>) -> String {
    office.map_or_else(|| WORKER.to_owned(), |office| format!("{WORKER}-{office}"))
}

fn worker_settings(layout: &Layout, nodes: &[String], name: &str) -> String {
    let mut text = "# Written by `hansard dev` at every start.\n".to_owned();
    put(&mut text, "nodes", nodes);
    put(&mut text, "tls_cert", &path(&layout.cert(name)));
    put(&mut text, "tls_key", &path(&layout.key(name)));
    put(&mut text, "tls_ca", &path(&layout.ca_cert()));
    text
}

fn node_settings(layout: &Layout, node: &Server, nodes: &[String], options: &Options) -> String {
    let mut text = common_settings(layout, node);
    put(&mut text, "listen", &node.address("rpc"));
    put(&mut text, "data", &path(&layout.node_data(&node.name)));
    put(&mut text, "seeds", nodes);
    put(&mut text, "bootstrap_expect", &nodes.len());
    put(&mut text, "shards", &options.shards);
    if options.for_load_tests {
        put(&mut text, "for_load_tests", &true);
    }
    if layout.cluster_key().exists() {
        put(&mut text, "cluster_key", &path(&layout.cluster_key()));
    }
    // Archived history stays readable at later starts without --archive.
    if layout.history_stores().iter().any(|store| store.exists()) {
        put(&mut text, "history_stores", &layout.history_stores().map(|store| path(&store)));
    }
    text.extend(options.node_settings.iter().flat_map(|line| [line, "\n"]));
    text
}

fn router_settings(
    layout: &Layout,
    router: &Server,
    nodes: &[String],
    options: &Options,
    office: Option<&str>,
) -> String {
    let mut text = common_settings(layout, router);
    put(&mut text, "grpc_listen", &router.address("grpc"));
    put(&mut text, "ws_listen", &router.address("ws"));
    put(&mut text, "nodes", nodes);
    put(&mut text, "jwks", &path(&layout.jwks()));
    put(&mut text, "issuer", DEV_ISSUER);
    put(&mut text, "audience", AUDIENCE);
    put(&mut text, "demo_people", &office.map_or_else(|| people::DEMO_USERS.to_vec(), |_| PEOPLE.concat()));
    if options.scan.is_some() {
        put_file_stores(&mut text, layout, office);
    }
    if router.in_dmz {
        put(&mut text, "zone", "dmz");
    }
    put(&mut text, "drain_seconds", &DRAIN_SECONDS);
    text.extend(options.router_settings.iter().flat_map(|line| [line, "\n"]));
    if options.for_load_tests {
        LOAD_TEST_LIMIT_KEYS.iter().for_each(|key| put(&mut text, key, &LOAD_TEST_LIMIT));
    }
    text
}

fn common_settings(layout: &Layout, server: &Server) -> String {
    let mut text = "# Written by `hansard dev` at every start.\n".to_owned();
    put(&mut text, "name", &server.name);
    put(&mut text, "site", server.site);
    put(&mut text, "metrics_listen", &server.address("metrics"));
    put(&mut text, "tls_cert", &path(&layout.cert(&server.name)));
    put(&mut text, "tls_key", &path(&layout.key(&server.name)));
    put(&mut text, "tls_ca", &path(&layout.ca_cert()));
    text
}

/// Appends a setting. The value is written as JSON, because JSON numbers, strings and arrays of them are also valid
/// TOML.
fn put(text: &mut String, key: &str, value: &(impl serde::Serialize + ?Sized)) {
    let value = serde_json::to_string(value).unwrap_or_default();
    // Writing into a string cannot fail.
    let _ = writeln!(text, "{key} = {value}");
}

fn path(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plan_assigns_sites_round_robin_and_writes_settings() {
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        files::private_directory(&layout.dev()).unwrap();
        let _guard = ports::TEST_LOCK.lock();
        let mut plan = Plan::make(&layout, 4, 2).unwrap();
        let sites: Vec<&str> = plan.servers().map(|server| server.site).collect();
        assert_eq!(sites, ["boston", "denver", "bangalore", "boston", "boston", "denver"]);
        assert_eq!(plan.servers().map(|server| server.name.as_str()).next_back(), Some("router2"));
        let options = Options {
            shards: 12,
            router_settings: Vec::new(),
            node_settings: Vec::new(),
            for_load_tests: false,
            archive: None,
            search: true,
            scan: Some("none".to_owned()),
            push: None,
            webhooks: None,
        };
        plan.write(&layout, &Ca::load_or_create(&layout).unwrap(), &options, None).unwrap();
        let text = std::fs::read_to_string(layout.config("node4")).unwrap();
        let hosts = |name| std::fs::read_to_string(layout.config(name)).unwrap().contains("search_folder");
        assert!(hosts("node1") && !hosts("node2"));
        assert!(text.contains("bootstrap_expect = 4\n") && text.contains("site = \"boston\"\n"), "{text}");
        let text = std::fs::read_to_string(layout.config("router1")).unwrap();
        assert!(text.contains(&format!("grpc_listen = {:?}\n", plan.routers[0].address("grpc"))), "{text}");

        plan.spare_nodes = 1;
        plan.write(&layout, &Ca::load_or_create(&layout).unwrap(), &options, None).unwrap();
        let text = std::fs::read_to_string(layout.config("node4")).unwrap();
        assert!(text.contains("bootstrap_expect = 3\n"), "{text}");
        assert!(plan.is_unused_spare(&layout, "node4") && !plan.is_unused_spare(&layout, "node3"));
        std::fs::create_dir(layout.node_data("node4")).unwrap();
        assert!(!plan.is_unused_spare(&layout, "node4"), "a spare node with data may hold replicas");
    }
}
