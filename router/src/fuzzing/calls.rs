//! Unary calls on a router that has no nodes.

use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Waker};

use hansard_domain::PersonId;
use hansard_proto::rpc::Status;
use hansard_router_base::config::{self, RouterConfig};
use hansard_router_base::limits::Rates;
use hansard_router_base::metrics::Metrics;
use hansard_router_base::principal::Principal;
use hansard_router_base::seams::Seams;
use hansard_runtime::SeededEntropy;
use hansard_runtime::clock::ManualClock;
use hansard_runtime::net::TcpTransport;
use prost_types::Any;
use tokio::runtime::Runtime;

use crate::edge::Edge;
use crate::run::build;
use crate::unary;

/// A router without nodes, on which a fuzzer makes unary calls.
pub struct Calls {
    runtime: Runtime,
    edge: Edge,
    who: Principal,
}

impl Calls {
    /// Creates a router that trusts the keys in the `jwks` file.
    ///
    /// # Panics
    /// Panics if the router cannot be built.
    pub fn new(jwks: &Path) -> Self {
        let config = RouterConfig {
            name: "router".to_owned(),
            site: "site".to_owned(),
            grpc_listen: "127.0.0.1:0".to_owned(),
            ws_listen: "127.0.0.1:0".to_owned(),
            metrics_listen: "127.0.0.1:0".to_owned(),
            advertise_grpc: None,
            advertise_ws: None,
            grpc_reflection: false,
            disable_presence: false,
            nodes: vec![],
            tls: None,
            client_tls: None,
            allow_plaintext: false,
            trusted_proxies: Vec::new(),
            proxy_protocol_from: Vec::new(),
            jwks: jwks.display().to_string(),
            jwks_ca: None,
            issuer: "issuer".to_owned(),
            audience: "audience".to_owned(),
            person_claim: config::person_claim(),
            operator_claim: config::operator_claim(),
            operator_values: config::operator_values(),
            zone: "inside".to_owned(),
            sign_in: hansard_router_base::config::SignInConfig::default(),
            rates: Rates::default(),
            message_rates: Default::default(),
            files: None,
            site_files: Vec::new(),
            files_max_bytes: 0,
            calls: hansard_router_base::config::CallConfig::default(),
            rings_bytes: 1 << 20,
            capacity: Default::default(),
            drain_seconds: 0,
        };
        let seams = Seams {
            transport: Arc::new(TcpTransport),
            clock: Arc::new(ManualClock::new(0)),
            entropy: Arc::new(SeededEntropy::new(1)),
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let metrics = Arc::new(Metrics::new(&hansard_runtime::Metrics::new()));
        let edge =
            runtime.block_on(build(&config, &seams, None, ("127.0.0.1:1", "127.0.0.1:2"), metrics)).expect("a router");
        let who = Principal {
            person: PersonId::from_bytes([7; 16]),
            epoch: 0,
            operator: true,
            issuer: Arc::from("issuer"),
            token_id: None,
            issued_s: 0,
            expires_s: i64::MAX,
            scopes: hansard_router_base::principal::Scopes::ALL,
            notice: 0,
            program: false,
            owner: None,
        };
        Self { runtime, edge, who }
    }

    /// Makes a call as a session would. Returns `None` if the call passed the router's checks and waits for a node.
    ///
    /// # Errors
    /// Returns the status if the router refuses the call.
    pub fn call(&self, method: &str, body: Option<Any>) -> Option<Result<Any, Status>> {
        let _inside = self.runtime.enter();
        let response = pin!(unary::call_any(&self.edge, &self.who, 1, method, body));
        match response.poll(&mut Context::from_waker(Waker::noop())) {
            std::task::Poll::Ready(response) => Some(response.map(|(body, _)| body)),
            std::task::Poll::Pending => None,
        }
    }
}
