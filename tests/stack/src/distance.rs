//! A transport that delays every byte by the latency between two sites.

use std::{
    collections::{HashMap, HashSet},
    io,
    sync::{Arc, Mutex},
    time::Duration,
};

use bytes::Bytes;
use hansard_runtime::net::{BoxFuture, BoxIo, Listener, TcpTransport, Transport};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    sync::mpsc,
    time::Instant,
};

/// The maximum size of a delayed chunk.
const PIECE: usize = 16 * 1024;

/// The maximum number of chunks in flight in one direction of a connection. Their 32 MiB exceed any flow control
/// window.
const PIECES: usize = 2_048;

/// The site of each address, and the latencies between sites.
#[derive(Default)]
pub struct Map {
    sites: Mutex<HashMap<String, &'static str>>,
    partitioned: Mutex<HashSet<&'static str>>,
    distances: HashMap<(&'static str, &'static str), Duration>,
}

impl Map {
    /// Creates a map with these symmetric one-way latencies. Pairs that are not listed have no latency.
    pub fn new(distances: &[(&'static str, &'static str, Duration)]) -> Arc<Map> {
        let both = distances.iter().flat_map(|(a, b, d)| [((*a, *b), *d), ((*b, *a), *d)]);
        Arc::new(Map { sites: Mutex::default(), partitioned: Mutex::default(), distances: both.collect() })
    }

    /// Assigns an address to a site.
    pub fn place(&self, address: &str, site: &'static str) {
        self.sites.lock().unwrap().insert(address.to_owned(), site);
    }

    /// Silently blocks all traffic to and from a site from now on.
    pub fn partition(&self, site: &'static str) {
        self.partitioned.lock().unwrap().insert(site);
    }

    fn is_partitioned(&self, ends: [&'static str; 2]) -> bool {
        let partitioned = self.partitioned.lock().unwrap();
        ends[0] != ends[1] && ends.iter().any(|end| partitioned.contains(end))
    }

    /// Returns the one-way latency between two sites.
    pub fn distance(&self, from: &'static str, to: &'static str) -> Duration {
        self.distances.get(&(from, to)).copied().unwrap_or_default()
    }
}

/// The network as a process at `site` sees it.
pub struct FromSite {
    pub site: &'static str,
    pub map: Arc<Map>,
}

impl Transport for FromSite {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let to = self.map.sites.lock().unwrap().get(address).copied().unwrap_or(self.site);
        let connect = TcpTransport.connect(address);
        let route = Route { map: self.map.clone(), ends: [self.site, to] };
        Box::pin(async move {
            route.block_if_partitioned().await;
            let far = connect.await;
            // The TCP handshake takes one round trip, and so does a refusal.
            tokio::time::sleep(route.delay() * 2).await;
            let far = far?;
            if route.delay().is_zero() {
                return Ok(far);
            }
            let (near, inner) = tokio::io::duplex(PIECE);
            let (near_read, near_write) = tokio::io::split(inner);
            let (far_read, far_write) = tokio::io::split(far);
            tokio::spawn(relay(near_read, far_write, route.clone()));
            tokio::spawn(relay(far_read, near_write, route));
            Ok(Box::new(near) as BoxIo)
        })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        TcpTransport.listen(address)
    }
}

/// The path between two sites.
#[derive(Clone)]
struct Route {
    map: Arc<Map>,
    ends: [&'static str; 2],
}

impl Route {
    fn delay(&self) -> Duration {
        self.map.distance(self.ends[0], self.ends[1])
    }

    /// Never returns if the path is partitioned.
    async fn block_if_partitioned(&self) {
        if self.map.is_partitioned(self.ends) {
            std::future::pending::<()>().await;
        }
    }
}

/// Copies one direction of a connection, and delays each chunk and the shutdown by the path's latency.
async fn relay(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin + Send + 'static, route: Route) {
    let delay = route.delay();
    let (held, mut due) = mpsc::channel::<(Instant, Bytes)>(PIECES);
    tokio::spawn(async move {
        while let Some((when, piece)) = due.recv().await {
            tokio::time::sleep_until(when).await;
            route.block_if_partitioned().await;
            if to.write_all(&piece).await.is_err() {
                return;
            }
        }
        tokio::time::sleep(delay).await;
        route.block_if_partitioned().await;
        let _ = to.shutdown().await;
    });
    let mut buffer = vec![0; PIECE];
    while let Ok(read @ 1..) = from.read(&mut buffer).await {
        let piece = Bytes::copy_from_slice(&buffer[..read]);
        if held.send((Instant::now() + delay, piece)).await.is_err() {
            return;
        }
    }
}
