//! The arguments with which `hansard dev` starts a cluster.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use hansard_dev::{Config, Listen, Options};

/// The default ports of a router.
const GRPC_PORT: u16 = 7500;
const WEB_PORT: u16 = 7501;

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// The number of nodes. They are assigned in turn to the sites boston, denver and bangalore.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=64), value_name = "N")]
    nodes: u16,
    /// Prepare N more nodes, to try growing the cluster. Start one with `hansard dev restart NAME`, and give it its
    /// share of the shards with `hansard cluster join`.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u16).range(0..=63), value_name = "N")]
    spare_nodes: u16,
    /// The number of routers. They are assigned in turn to the sites boston and denver.
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u16).range(1..=64), value_name = "N")]
    routers: u16,
    /// Place the last N routers in the DMZ, where external users can also sign in.
    #[arg(long, default_value_t = 0, value_name = "N")]
    dmz_routers: u16,
    /// Simulate three offices (boston, denver, bangalore) with round-trip times of 40, 220 and 240 ms. Each has two
    /// nodes, a router and its own rooms. Test failures with `hansard dev partition`, `join` and `burn`.
    #[arg(long, conflicts_with_all = ["nodes", "spare_nodes", "routers", "dmz_routers"])]
    offices: bool,
    /// The number of shards in a new cluster (4 by default with --offices). Ignored for an existing cluster.
    #[arg(long, default_value_t = 12, default_value_if("offices", "true", "4"))]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=256), value_name = "N")]
    shards: u16,
    /// Permanently mark a new cluster as a load-test cluster, and raise the router limits for a million users. The
    /// ready file then includes a token for trunks (multiplexed sessions). Fails on a cluster created without this
    /// flag.
    #[arg(long)]
    for_load_tests: bool,
    /// Encrypt the nodes' data and their backups. The key is `dev/cluster.key` in the data directory; pass it to
    /// `backup verify` and `backup restore` with --cluster-key. Encryption stays on at later starts.
    #[arg(long)]
    sealed: bool,
    /// Move history that is older than this to two stores in the data directory. Without a value, the age is 90d; 0s
    /// archives each shard's entries 256 at a time. The request ids of archived messages are then remembered for only
    /// 90 days. `off` brings all history back to the nodes.
    #[arg(long, value_name = "AGE|off", num_args = 0..=1, default_missing_value = "on", value_parser = archive_mode)]
    archive: Option<String>,
    /// Disable the search index, which uses some CPU for each message.
    #[arg(long)]
    no_search: bool,
    /// Disable file attachments and their workers.
    #[arg(long, conflicts_with = "scanner")]
    no_files: bool,
    /// Scan files for viruses before users can open them: a clamd socket such as /run/clamav/clamd.ctl,
    /// clamd://HOST:3310, or icap://HOST:1344/SERVICE [default: no scanning].
    #[arg(long, value_name = "SCANNER")]
    scanner: Option<hansard_antivirus::Address>,
    /// Add a line to the routers' settings, such as 'call_url = "https://meet.example.com/{meeting}"'; may be repeated.
    #[arg(long, value_name = "TOML", value_parser = router_setting)]
    router_setting: Vec<String>,
    /// Add a line to the nodes' settings, such as 'block_cache_bytes = 8388608'; may be repeated.
    #[arg(long, value_name = "TOML")]
    node_setting: Vec<String>,
    /// Disable the push worker, which contacts the push services of browsers that enable notifications.
    #[arg(long, conflicts_with = "push_setting")]
    no_push: bool,
    /// Add a line to the push worker's settings, such as 'proxy = "http://proxy.example.com:3128"'; may be repeated.
    #[arg(long, value_name = "TOML")]
    push_setting: Vec<String>,
    /// Disable the webhook worker, which delivers outgoing webhooks and slash commands, and fetches link previews.
    #[arg(long, conflicts_with = "webhooks_setting")]
    no_webhooks: bool,
    /// Add a line to the webhook worker's settings, such as 'webhook_ca = "/etc/ssl/company.pem"'; may be repeated.
    #[arg(long, value_name = "TOML")]
    webhooks_setting: Vec<String>,
    #[command(flatten)]
    listen: ListenArgs,
    #[command(flatten)]
    place: DataDirArgs,
    /// Write addresses, process ids and tokens to this JSON file when the cluster is ready.
    #[arg(long, value_name = "FILE")]
    ready_file: Option<PathBuf>,
    /// Stop the cluster when standard input closes. Intended for programs that start it with a pipe.
    #[arg(long)]
    exit_with_parent: bool,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct DataDirArgs {
    /// The data directory. Delete it to discard all data and start with an empty cluster.
    #[arg(long, default_value = "./data", value_name = "DIR")]
    pub(super) data: PathBuf,
}

#[derive(Debug, Args)]
struct ListenArgs {
    /// Also serve the web client and the HTTP API on this address, such as 0.0.0.0 in a container. The default port is
    /// 7501. WARNING: anyone who can reach it can sign in as a demo user or operator without a password.
    #[arg(long, value_name = "IP[:PORT]", value_parser = |text: &str| parse(text, WEB_PORT))]
    listen: Option<SocketAddr>,
    /// Also serve gRPC, which the CLI uses, on this address and without TLS. The default port is 7500.
    #[arg(long, value_name = "IP[:PORT]", value_parser = |text: &str| parse(text, GRPC_PORT))]
    grpc_listen: Option<SocketAddr>,
}

fn parse(text: &str, default_port: u16) -> Result<SocketAddr, String> {
    let text = text.replace("localhost", "127.0.0.1");
    let without_port = |_| text.trim_matches(['[', ']']).parse::<IpAddr>().map(|ip| SocketAddr::new(ip, default_port));
    let address = text.parse().or_else(without_port);
    address.map_err(|_| format!("specify an IP address and optionally a port, such as 0.0.0.0:{default_port}"))
}

/// Refuses client TLS, with which the cluster would never become ready. The routers validate all other settings.
fn router_setting(text: &str) -> Result<String> {
    if text.parse::<toml::Table>().is_ok_and(|settings| settings.contains_key("client_tls_cert")) {
        bail!("`hansard dev` connects to its routers without TLS; to try client TLS, run `hansard router` separately");
    }
    Ok(text.to_owned())
}

fn archive_mode(text: &str) -> Result<String, String> {
    crate::parse::archive::parse(text).map(|_| text.to_owned())
}

pub(super) async fn run(args: RunArgs) -> Result<()> {
    if args.archive.as_deref().is_some_and(|mode| mode != "off") {
        eprintln!("note: {}", hansard_backup::archive::REQUEST_ID_NOTICE);
    }
    let scan = args.scanner.as_ref().map_or_else(|| "none".to_owned(), ToString::to_string);
    let options = Options {
        shards: args.shards.into(),
        router_settings: args.router_setting,
        node_settings: args.node_setting,
        for_load_tests: args.for_load_tests,
        archive: args.archive,
        search: !args.no_search,
        scan: (!args.no_files).then_some(scan),
        push: (!args.no_push).then(|| args.push_setting.join("\n")),
        webhooks: (!args.no_webhooks).then(|| args.webhooks_setting.join("\n")),
    };
    let config = Config {
        data: args.place.data,
        nodes: args.nodes,
        spare_nodes: args.spare_nodes,
        routers: args.routers,
        dmz_routers: args.dmz_routers,
        offices: args.offices,
        encrypted: args.sealed,
        listen: Listen { web: args.listen.listen, grpc: args.listen.grpc_listen },
        ready_file: args.ready_file,
        exit_with_parent: args.exit_with_parent,
        options,
    };
    hansard_dev::run(config).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn client_tls_is_refused_as_router_setting() {
        let error = router_setting("client_tls_cert = 'router.pem'").unwrap_err().to_string();
        assert!(error.contains("`hansard router`"), "{error}");
        assert_eq!(router_setting("company = 'client_tls_cert'").unwrap(), "company = 'client_tls_cert'");
    }

    #[test]
    fn port_is_optional() {
        let cases = [
            ("0.0.0.0", "0.0.0.0:7501"),
            ("localhost:80", "127.0.0.1:80"),
            ("::", "[::]:7501"),
            ("[::1]", "[::1]:7501"),
        ];
        for (text, expected) in cases {
            assert_eq!(parse(text, WEB_PORT).unwrap().to_string(), expected);
        }
        assert!(parse("8080", WEB_PORT).unwrap_err().contains("such as 0.0.0.0:7501"));
    }
}
