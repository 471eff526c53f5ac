//! Simulated WAN links between offices: TCP forwarders that delay each byte by the link's latency, and hold it for the
//! duration of a network partition.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

use super::outages::{Direction, Outages};
use crate::demo::{OFFICES, ROUND_TRIPS_MS};
use crate::plan::{OfficeReach, Plan};

const CHUNK_BYTES: usize = 16 << 10;
/// The maximum number of chunks in flight in one direction of a connection. This is 32 MiB, more than any flow control
/// window.
const MAX_CHUNKS_IN_FLIGHT: usize = 2_048;
/// The pause after a failed accept, which prevents a busy loop.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// A chunk's delivery time and its bytes. An empty chunk marks the end of the stream.
type Chunk = (Instant, Bytes);

/// The forwarders from each office to each node of the other offices.
pub(crate) struct WanLinks {
    outages: watch::Sender<Outages>,
    pub(crate) reach: OfficeReach,
}

impl WanLinks {
    pub(super) async fn start(plan: &Plan) -> io::Result<Self> {
        let mut links = Self { outages: watch::Sender::default(), reach: BTreeMap::new() };
        for office in OFFICES {
            for node in plan.nodes.iter().filter(|node| node.site != office) {
                let advertised = node.address("rpc");
                let forwarder = links.forward([office, node.site], advertised.clone()).await?;
                links.reach.entry(office).or_default().push(format!("{advertised}={forwarder}"));
            }
        }
        Ok(links)
    }

    /// Starts a forwarder from the office `ends[0]` to the address `to` in the office `ends[1]`. Returns the
    /// forwarder's address.
    async fn forward(&self, ends: [&'static str; 2], to: String) -> io::Result<SocketAddr> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let between = ROUND_TRIPS_MS.iter().find(|(a, b, _)| ends.contains(a) && ends.contains(b));
        let delay = Duration::from_millis(between.map_or(0, |(.., round_trip)| round_trip / 2));
        let link = WanLink { ends, delay, outages: self.outages.subscribe() };
        tokio::spawn(async move {
            loop {
                match listener.accept().await {
                    Ok((near, _)) => drop(tokio::spawn(link.clone().proxy(near, to.clone()))),
                    Err(_) => sleep(ACCEPT_PAUSE).await,
                }
            }
        });
        Ok(address)
    }

    /// Silently blocks all traffic to and from the office.
    pub(super) fn isolate(&self, office: &'static str) {
        self.outages.send_if_modified(|outages| outages.isolated.insert(office));
    }

    /// Silently blocks traffic in the given directions only.
    pub(super) fn block(&self, directions: &[Direction]) {
        self.outages.send_modify(|outages| outages.links.extend(directions));
    }

    /// Repairs the office's links, and returns whether any was down. Held bytes arrive, as TCP would retransmit them.
    pub(super) fn repair(&self, office: &'static str) -> bool {
        self.outages.send_if_modified(|outages| outages.repair(office))
    }

    pub(super) fn outages(&self) -> Outages {
        self.outages.borrow().clone()
    }

    /// Describes the state of an office's links, for `hansard dev status`.
    pub(crate) fn describe(&self, office: &str) -> String {
        self.outages.borrow().describe(office)
    }
}

/// The simulated WAN link from one office to another.
#[derive(Clone)]
struct WanLink {
    ends: [&'static str; 2],
    /// The one-way latency.
    delay: Duration,
    outages: watch::Receiver<Outages>,
}

impl WanLink {
    async fn proxy(self, near: TcpStream, to: String) -> io::Result<()> {
        near.set_nodelay(true)?;
        let (near_read, near_write) = near.into_split();
        let (outward, outward_due) = mpsc::channel(MAX_CHUNKS_IN_FLIGHT);
        let mut sending = pin!(self.read_chunks(near_read, outward));
        let connecting = async {
            // The TCP handshake takes a round trip, and the first bytes then need another one-way delay.
            sleep(self.delay * 3).await;
            self.wait_until(|outages| outages.connects(self.ends)).await;
            TcpStream::connect(&to).await
        };
        let far = tokio::select! {
            far = connecting => far?,
            // The caller closed the connection.
            () = &mut sending => return Ok(()),
        };
        far.set_nodelay(true)?;
        let (far_read, far_write) = far.into_split();
        let (back, back_due) = mpsc::channel(MAX_CHUNKS_IN_FLIGHT);
        let [caller, callee] = self.ends;
        tokio::join!(
            sending,
            self.deliver([caller, callee], outward_due, far_write),
            self.read_chunks(far_read, back),
            self.deliver([callee, caller], back_due, near_write)
        );
        Ok(())
    }

    async fn read_chunks(&self, mut from: OwnedReadHalf, in_flight: mpsc::Sender<Chunk>) {
        let mut buffer = vec![0; CHUNK_BYTES];
        loop {
            let read = from.read(&mut buffer).await.unwrap_or(0);
            let chunk = (Instant::now() + self.delay, Bytes::copy_from_slice(&buffer[..read]));
            if in_flight.send(chunk).await.is_err() || read == 0 {
                return;
            }
        }
    }

    /// Writes each chunk to `to` once it is due and the direction is not blocked. Returning drops `to`, which ends the
    /// receiver's stream.
    async fn deliver(&self, direction: Direction, mut in_flight: mpsc::Receiver<Chunk>, mut to: OwnedWriteHalf) {
        while let Some((due, bytes)) = in_flight.recv().await {
            sleep_until(due).await;
            self.wait_until(|outages| !outages.blocks(direction)).await;
            if to.write_all(&bytes).await.is_err() {
                return;
            }
        }
    }

    async fn wait_until(&self, is_open: impl FnMut(&Outages) -> bool) {
        // The wait fails only when the cluster stops.
        let _ = self.outages.clone().wait_for(is_open).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn one_way_failure_blocks_one_direction_and_new_connections() {
        let links = WanLinks { outages: watch::Sender::default(), reach: BTreeMap::new() };
        let node = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = links.forward(["denver", "boston"], node.local_addr().unwrap().to_string()).await.unwrap();
        let mut denver = TcpStream::connect(address).await.unwrap();
        let (mut boston, _) = node.accept().await.unwrap();
        links.block(&[["boston", "denver"]]);
        denver.write_u8(1).await.unwrap();
        assert_eq!(boston.read_u8().await.unwrap(), 1);
        boston.write_u8(2).await.unwrap();
        let _new = TcpStream::connect(address).await.unwrap();
        tokio::select! {
            _ = denver.read_u8() => panic!("the blocked direction delivered a byte"),
            _ = node.accept() => panic!("a handshake succeeded"),
            () = sleep(Duration::from_millis(200)) => {}
        }
        assert!(links.repair("denver"));
        assert_eq!(denver.read_u8().await.unwrap(), 2);
    }

    #[tokio::test]
    async fn partition_silently_holds_bytes_until_link_is_repaired() {
        let links = WanLinks { outages: watch::Sender::default(), reach: BTreeMap::new() };
        let node = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let forwarder = links.forward(["denver", "boston"], node.local_addr().unwrap().to_string()).await.unwrap();
        let mut near = TcpStream::connect(forwarder).await.unwrap();
        let (mut far, _) = node.accept().await.unwrap();
        links.isolate("bangalore");
        let start = Instant::now();
        near.write_u8(1).await.unwrap();
        assert_eq!(far.read_u8().await.unwrap(), 1);
        far.write_u8(2).await.unwrap();
        assert_eq!(near.read_u8().await.unwrap(), 2);
        assert!(start.elapsed() >= Duration::from_millis(40));

        links.isolate("boston");
        near.write_u8(3).await.unwrap();
        drop(near);
        let mut new = TcpStream::connect(forwarder).await.unwrap();
        tokio::select! {
            _ = far.read_u8() => panic!("an open connection delivered data or closed during the partition"),
            _ = node.accept() => panic!("a new connection was forwarded during the partition"),
            _ = new.read_u8() => panic!("a new connection was closed during the partition"),
            () = sleep(Duration::from_millis(200)) => {}
        }
        links.repair("boston");
        let mut rest = Vec::new();
        far.read_to_end(&mut rest).await.unwrap();
        assert_eq!(rest, [3]);
        node.accept().await.unwrap();
    }
}
