//! Tests that a certificate's role and office decide which services a peer may call. Also tests `reach` overrides,
//! probes and metrics.

use std::{path::Path, sync::Arc};

use hansard_domain::ShardId;
use hansard_node::{NodeConfig, Seams, run};
use hansard_proto::{
    cluster::v1::{
        self as wire, backup_service_client::BackupServiceClient, node_call, peer_service_client::PeerServiceClient,
    },
    status,
};
use hansard_runtime::{
    Clock, SystemClock,
    net::{Reach, Role, TcpTransport, Tls, TlsPaths, channel, is_wrong_reach, office_name},
};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::{
    harness::{Cluster, config, eventually, free_address, seams},
    link::Link,
};

struct Ca(CertifiedIssuer<'static, KeyPair>);

impl Ca {
    fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap())
    }

    fn identity(&self, dir: &Path, name: &str, role: Role) -> TlsPaths {
        self.named(dir, name, vec![role.dns_name().to_owned()])
    }

    fn named(&self, dir: &Path, name: &str, names: Vec<String>) -> TlsPaths {
        let path = |end: &str| dir.join(format!("{name}.{end}"));
        let key = KeyPair::generate().unwrap();
        let certificate = CertificateParams::new(names).unwrap().signed_by(&key, &self.0).unwrap();
        std::fs::write(path("pem"), certificate.pem()).unwrap();
        std::fs::write(path("key"), key.serialize_pem()).unwrap();
        std::fs::write(path("ca"), self.0.pem()).unwrap();
        TlsPaths::mutual(path("pem"), path("key"), path("ca"))
    }
}

// Promise links-are-encrypted.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn certificate_role_decides_which_services_are_allowed() {
    let (ca, dir) = (Ca::new(), tempfile::tempdir().unwrap());
    let addresses = [free_address(), free_address()];
    let dirs = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let mut nodes = Vec::new();
    for at in 0..2 {
        let tls = Some(ca.identity(dir.path(), &format!("node{at}"), Role::Node));
        let config = NodeConfig { tls, ..config(at, &dirs[at], &addresses[at], &addresses, 2) };
        nodes.push(run(config, seams()).await.unwrap());
    }
    eventually("two nodes bootstrap a cluster over TLS", || nodes.iter().all(|node| node.ready())).await;
    let load = |name: &str, role| Tls::load(&ca.identity(dir.path(), name, role)).unwrap();
    let (node, router) = (load("other", Role::Node), load("router", Role::Router));

    assert!(Link::open_with(&addresses[0], "r", Some(router.clone())).await.is_ok());
    let refused = Link::open_with(&addresses[0], "r", Some(node.clone())).await.err().unwrap();
    assert_eq!(status::reason_of(&refused).unwrap(), "WRONG_ROLE");

    // A node relays only to the cluster's nodes.
    let relay = async |tls: Arc<Tls>, target: &str| {
        let channel = channel(Arc::new(TcpTransport), &addresses[0], Some(tls), Role::Node).unwrap();
        let request =
            tonic::codegen::http::Request::post("/hansard.cluster.v1.Relay/Open").header("hansard-relay-to", target);
        let response = tower::ServiceExt::oneshot(channel, request.body(tonic::body::Body::empty()).unwrap()).await;
        tonic::Status::from_header_map(response.unwrap().headers()).map(|status| status.code())
    };
    let denied = Some(tonic::Code::PermissionDenied);
    assert_eq!(relay(router.clone(), &addresses[1]).await, None);
    assert_eq!(relay(router.clone(), &nodes[1].metrics_addr).await, denied);
    assert_eq!(relay(load("worker", Role::Worker), &addresses[1]).await, None);
    assert_eq!(relay(load("worker", Role::Worker), &nodes[1].metrics_addr).await, denied);
    let as_router = channel(Arc::new(TcpTransport), &addresses[0], Some(router.clone()), Role::Node).unwrap();
    let replayed = PeerServiceClient::new(as_router).replay_lost(wire::ReplayLostRequest::default()).await;
    assert_eq!(replayed.err().map(|status| status.code()), denied);

    let cluster = nodes[0].inspector().report().unwrap().cluster.unwrap().cluster;
    let fetch_for_repair = async |tls: Arc<Tls>| {
        let channel = channel(Arc::new(TcpTransport), &addresses[0], Some(tls), Role::Node).unwrap();
        let request = wire::ReadRowsRequest {
            shard: ShardId::META.as_bytes().to_vec().into(),
            cluster: cluster.clone(),
            node: nodes[1].id,
        };
        BackupServiceClient::new(channel).read_rows(request).await.err().map(|status| status.code())
    };
    assert_eq!(fetch_for_repair(node.clone()).await, None);
    assert_eq!(fetch_for_repair(router.clone()).await, denied);
    assert_eq!(fetch_for_repair(load("worker", Role::Worker)).await, denied);

    let greet = async |tls: Arc<Tls>| {
        let channel = channel(Arc::new(TcpTransport), &addresses[0], Some(tls), Role::Node).unwrap();
        PeerServiceClient::new(channel).greet(wire::GreetRequest::default()).await
    };
    assert!(greet(node).await.is_ok());
    assert_eq!(greet(router).await.unwrap_err().code(), tonic::Code::PermissionDenied);
    let strangers = Ca::new();
    let stranger = Tls::load(&strangers.identity(dir.path(), "stranger", Role::Node)).unwrap();
    assert!(greet(stranger).await.is_err());
    for node in nodes {
        node.shutdown().await;
    }
}

// Promise links-are-encrypted.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn site_must_match_the_office_in_the_certificate() {
    let (ca, dir, data) = (Ca::new(), tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let certificate_for = |role: Role, office: &str| {
        ca.named(dir.path(), &format!("{role}-{office}"), vec![role.dns_name().to_owned(), office_name(office)])
    };
    let address = [free_address()];
    let in_boston = |tls| NodeConfig { tls: Some(tls), ..config(0, &data, &address[0], &address, 1) };
    let refusal = run(in_boston(certificate_for(Role::Node, "denver")), seams()).await.err().unwrap().to_string();
    assert!(refusal.contains("set site to denver"), "{refusal}");
    let node = run(in_boston(certificate_for(Role::Node, "boston")), seams()).await.unwrap();
    eventually("the node bootstraps a cluster", || node.ready()).await;

    // The test router claims to be in Boston.
    let link = async |office| {
        Link::open_with(&address[0], "r", Some(Tls::load(&certificate_for(Role::Router, office)).unwrap())).await
    };
    assert!(link("boston").await.is_ok());
    assert!(link("denver").await.is_err());
    let tls = Some(Tls::load(&certificate_for(Role::Node, "denver")).unwrap());
    let mut client = PeerServiceClient::new(channel(Arc::new(TcpTransport), &address[0], tls, Role::Node).unwrap());
    let caller = wire::NodeInfo { id: 7, site: "boston".into(), ..Default::default() };
    let refusal = client.greet(wire::GreetRequest { node: Some(caller), ..Default::default() }).await.unwrap_err();
    assert!(refusal.message().contains("set site to denver"), "{refusal}");
    node.shutdown().await;
}

// Promise faults-are-visible.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn reach_overrides_connect_nodes_and_wrong_override_is_reported() {
    // Nothing listens on the advertised addresses.
    let (advertised, real) = ([free_address(), free_address()], [free_address(), free_address()]);
    let reach_entry = |target: usize, via: usize| format!("{}={}", advertised[target], real[via]);
    let reach = |lines: &[String]| Arc::new(Reach::new(Arc::new(TcpTransport), lines).unwrap());
    let dirs = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let mut nodes = Vec::new();
    for at in 0..2 {
        let advertise = Some(advertised[at].clone());
        let config = NodeConfig { advertise, ..config(at, &dirs[at], &real[at], &advertised, 2) };
        nodes.push(
            run(config, Seams { transport: reach(&[reach_entry(0, 0), reach_entry(1, 1)]), ..seams() }).await.unwrap(),
        );
    }
    eventually("two nodes bootstrap a cluster via overrides", || nodes.iter().all(|node| node.ready())).await;
    let misrouted = channel(reach(&[reach_entry(0, 1)]), &advertised[0], None, Role::Node).unwrap();
    let refusal = PeerServiceClient::new(misrouted).greet(wire::GreetRequest::default()).await.unwrap_err();
    assert!(is_wrong_reach(&refusal), "{refusal}");
    assert!(refusal.message().contains(&reach_entry(0, 1)) && refusal.message().contains("leads to n1"), "{refusal}");
    for node in nodes {
        node.shutdown().await;
    }
}

async fn get(address: &str, path: &str) -> String {
    let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    response
}

// Promise secrets-stay-secret.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn probes_and_metrics_use_a_separate_listener() {
    let cluster = Cluster::start(1).await;
    let address = cluster.nodes[0].as_ref().unwrap().metrics_addr.clone();
    assert!(get(&address, "/readyz").await.starts_with("HTTP/1.1 200"));
    let link = Link::open(&cluster.address(0)).await.unwrap();
    let empty = node_call::Call::ReadStatus(wire::ReadStatus::default());
    assert!(link.call(ShardId::META, 0, None, empty).await.is_err(), "the caller is missing");
    let before = SystemClock.now_us();
    let text = get(&address, "/metrics").await;
    let after = SystemClock.now_us();
    for name in [
        "node_fsyncs_total",
        "node_links 1",
        "node_subscriptions 0",
        "node_shard_leads{shard=",
        "node_refusals_total{reason=\"INVALID_ARGUMENT\"} 1",
    ] {
        assert!(text.contains(&format!("hansard_{name}")), "{name} is missing in {text}");
    }
    let clock = text.lines().find_map(|reach_entry| reach_entry.strip_prefix("hansard_node_clock_seconds ")).unwrap();
    let clock = (clock.parse::<f64>().unwrap() * 1e6).round() as i64;
    assert!((before..=after).contains(&clock), "{clock} is not between {before} and {after}");
    assert!(text.ends_with("# EOF\n"));
    cluster.shutdown().await;
}
