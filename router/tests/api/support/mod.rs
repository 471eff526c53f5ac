//! The test fixture: a real router between a fake node and clients for every transport.

pub(crate) mod client;
pub(crate) mod http;
pub(crate) mod node;
pub(crate) mod world;

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use data_encoding::BASE64URL_NOPAD;
use hansard_router::limits::RINGS_BYTES;
use hansard_router::{Rates, RouterConfig, RouterHandle, Seams};
use hansard_runtime::net::TcpTransport;
use hansard_runtime::{OsEntropy, SystemClock};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::json;

pub(crate) use client::{Carrier, Client};
pub(crate) use node::FakeNode;
pub(crate) use world::person;

/// A router and its fake node.
pub(crate) struct Stage {
    pub(crate) node: Arc<FakeNode>,
    pub(crate) node_address: String,
    pub(crate) router: RouterHandle,
    key: EncodingKey,
    jwks: tempfile::TempDir,
}

impl Stage {
    /// Starts a fake node and a router, and waits until the router admits users.
    pub(crate) async fn new() -> Self {
        Self::with(Rates::default()).await
    }

    /// Like [`Self::new`], with custom rate limits.
    pub(crate) async fn with(rates: Rates) -> Self {
        Self::with_rings(rates, RINGS_BYTES).await
    }

    /// Like [`Self::with`], with a custom memory budget for the rings of recent entries.
    pub(crate) async fn with_rings(rates: Rates, rings_bytes: usize) -> Self {
        let (node, node_address) = FakeNode::start().await;
        let pkcs8 = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).unwrap();
        let key = EncodingKey::from_ed_der(pkcs8.as_ref());
        let pair = Ed25519KeyPair::from_pkcs8(pkcs8.as_ref()).unwrap();
        let x = BASE64URL_NOPAD.encode(pair.public_key().as_ref());
        let jwk = json!({"kty": "OKP", "crv": "Ed25519", "kid": "k", "x": x});
        let jwks = tempfile::tempdir().unwrap();
        std::fs::write(jwks.path().join("jwks.json"), json!({"keys": [jwk]}).to_string()).unwrap();
        let set = |config: &mut RouterConfig| (config.rates, config.rings_bytes) = (rates, rings_bytes);
        let router = start_router(&jwks, &node_address, set).await;
        let stage = Self { node, node_address, router, key, jwks };
        stage.wait_until_ready(&stage.router).await;
        stage
    }

    /// Starts a second router linked to the same node.
    pub(crate) async fn another_router(&self) -> RouterHandle {
        self.router_with(|_| {}).await
    }

    /// Starts another router linked to the same node, with settings changed by `set`.
    pub(crate) async fn router_with(&self, set: impl FnOnce(&mut RouterConfig)) -> RouterHandle {
        start_router(&self.jwks, &self.node_address, set).await
    }

    pub(crate) fn token(&self, subject: &str) -> String {
        self.token_with(subject, subject, 600)
    }

    pub(crate) fn token_with(&self, subject: &str, id: &str, lifetime_s: i64) -> String {
        self.sign(subject, lifetime_s, json!({"jti": id}))
    }

    /// Signs a token that may open trunks.
    pub(crate) fn trunk_token(&self) -> String {
        self.sign("generator", 600, json!({"scope": "trunk", "roles": ["operator"]}))
    }

    fn sign(&self, subject: &str, lifetime_s: i64, mut claims: serde_json::Value) -> String {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() as i64;
        let common =
            json!({"iss": "https://id", "sub": subject, "aud": "hansard", "iat": now - 5, "exp": now + lifetime_s});
        claims.as_object_mut().unwrap().extend(common.as_object().unwrap().clone());
        let header = Header { kid: Some("k".into()), ..Header::new(Algorithm::EdDSA) };
        jsonwebtoken::encode(&header, &claims, &self.key).unwrap()
    }

    /// Connects a client for `subject`, and waits for its `welcome`.
    pub(crate) async fn client(&self, carrier: Carrier, subject: &str) -> Client {
        let mut client = Client::connect(carrier, &self.router).await;
        client.hello(&self.token(subject)).await;
        client
    }

    pub(crate) async fn wait_until_ready(&self, router: &RouterHandle) {
        for _ in 0..200 {
            let mut probe = Client::connect(Carrier::Grpc, router).await;
            if probe.try_hello(&self.token("probe")).await {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("the router admits no client");
    }
}

async fn start_router(jwks: &tempfile::TempDir, node: &str, set: impl FnOnce(&mut RouterConfig)) -> RouterHandle {
    let mut config = RouterConfig {
        name: "r".into(),
        site: "s".into(),
        grpc_listen: "127.0.0.1:0".into(),
        ws_listen: "127.0.0.1:0".into(),
        metrics_listen: "127.0.0.1:0".into(),
        advertise_grpc: None,
        advertise_ws: None,
        grpc_reflection: false,
        disable_presence: false,
        nodes: vec![node.into()],
        tls: None,
        client_tls: None,
        allow_plaintext: false,
        trusted_proxies: Vec::new(),
        proxy_protocol_from: Vec::new(),
        jwks: jwks.path().join("jwks.json").display().to_string(),
        jwks_ca: None,
        issuer: "https://id".into(),
        audience: "hansard".into(),
        person_claim: hansard_router::config::person_claim(),
        operator_claim: hansard_router::config::operator_claim(),
        operator_values: hansard_router::config::operator_values(),
        zone: "inside".to_owned(),
        sign_in: hansard_router::SignInConfig::default(),
        rates: Rates::default(),
        message_rates: Default::default(),
        files: None,
        site_files: Vec::new(),
        files_max_bytes: 0,
        calls: hansard_router::CallConfig::default(),
        rings_bytes: RINGS_BYTES,
        capacity: Default::default(),
        drain_seconds: 2,
    };
    set(&mut config);
    let seams = Seams { transport: Arc::new(TcpTransport), clock: Arc::new(SystemClock), entropy: Arc::new(OsEntropy) };
    hansard_router::run(config, seams).await.unwrap()
}
