//! `--listen` and `--grpc-listen`: fixed addresses whose connections are forwarded to a router. The routers themselves
//! stay on loopback, which is the only place where they accept demo users.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_command::descriptors;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

use super::plan::Plan;

/// The number of connections per address. Further clients wait until a connection closes.
const MAX_CONNECTIONS: u64 = 1_000;
/// The pause after a failed accept, for example when the system has no free descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The addresses to forward to the routers' web and gRPC ports.
pub struct Listen {
    pub web: Option<SocketAddr>,
    pub grpc: Option<SocketAddr>,
}

/// The addresses that are being forwarded.
#[derive(Debug, Clone, Copy)]
pub(super) struct Forwarded {
    pub(super) web: Option<SocketAddr>,
    pub(super) grpc: Option<SocketAddr>,
}

impl Listen {
    /// Starts to forward the requested addresses, and warns if other machines can reach them.
    pub(super) async fn start(&self, plan: &Plan) -> Result<Forwarded> {
        let routers = |purpose| plan.routers.iter().map(|router| router.address(purpose)).collect();
        let web = listen(self.web, routers("ws"), "--listen").await?;
        let grpc = listen(self.grpc, routers("grpc"), "--grpc-listen").await?;
        let forwarded = Forwarded { web, grpc };
        forwarded.warnings().for_each(|warning| eprintln!("warning: {warning}"));
        Ok(forwarded)
    }
}

impl Forwarded {
    fn warnings(self) -> impl Iterator<Item = String> {
        let exposed = |address: Option<SocketAddr>| address.filter(|address| !address.ip().is_loopback());
        let web = exposed(self.web).map(|address| {
            format!(
                "the demo users need no password, so anyone who can reach {address} can sign in as an operator, and \
                 the traffic is not encrypted; do not store real data in this cluster"
            )
        });
        let grpc = exposed(self.grpc).map(|address| format!("tokens and messages sent to {address} are not encrypted"));
        web.into_iter().chain(grpc)
    }
}

/// Returns the URL under which a client on this machine reaches a forwarded address.
pub(super) fn url(address: SocketAddr) -> String {
    match address.ip().is_unspecified() || address.ip() == Ipv4Addr::LOCALHOST {
        true => format!("http://localhost:{}", address.port()),
        false => format!("http://{address}"),
    }
}

async fn listen(address: Option<SocketAddr>, routers: Arc<[String]>, flag: &str) -> Result<Option<SocketAddr>> {
    let Some(address) = address else { return Ok(None) };
    let failed = || format!("cannot listen on {address}; specify another address or port with {flag}");
    let listener = TcpListener::bind(address).await.with_context(failed)?;
    let bound = listener.local_addr()?;
    // A connection takes two descriptors, so both addresses together leave half of them to the supervisor.
    let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS.min(descriptors::raise() / 8) as usize));
    tokio::spawn(async move {
        while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
            let Ok((client, _)) = listener.accept().await else {
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let routers = Arc::clone(&routers);
            tokio::spawn(async move {
                // After an error, the client sees a closed connection and reconnects.
                let _ = forward(client, &routers).await;
                drop(slot);
            });
        }
    });
    Ok(Some(bound))
}

/// Connects a client to the first router that is running. Returns when the router closes the connection, so that its
/// timeouts also free the slot of a client that never closes.
async fn forward(mut client: TcpStream, routers: &[String]) -> std::io::Result<()> {
    let addresses: Vec<SocketAddr> = routers.iter().filter_map(|address| address.parse().ok()).collect();
    let router = TcpStream::connect(&addresses[..]).await?;
    client.set_nodelay(true)?;
    router.set_nodelay(true)?;
    let ((mut from_client, mut to_client), (mut from_router, mut to_router)) = (client.split(), router.into_split());
    let requests = async {
        // The router may have responded before it stopped reading, so an error here must not end the other direction.
        let _ = tokio::io::copy(&mut from_client, &mut to_router).await;
        drop(to_router);
        std::future::pending().await
    };
    tokio::select! {
        never = requests => never,
        responses = tokio::io::copy(&mut from_router, &mut to_client) => responses.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_outside_loopback_cause_a_warning() {
        let warnings = |ip: &str| {
            Forwarded { web: Some(SocketAddr::new(ip.parse().unwrap(), 7501)), grpc: None }
                .warnings()
                .collect::<String>()
        };
        assert!(warnings("0.0.0.0").contains("need no password"));
        assert_eq!(warnings("127.0.0.1"), "");
    }
}
