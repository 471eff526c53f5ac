//! An in-memory network that simulates latency, partitions and process exits.

use std::collections::{HashMap, HashSet};
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use hansard_runtime::net::{BoxFuture, BoxIo, Listener, Transport};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, ReadBuf};
use tokio::sync::mpsc;
use tokio::time::Instant;

/// A connection's buffer size in each direction, in bytes.
const BUFFER: usize = 1 << 20;

#[derive(Default)]
struct State {
    listeners: HashMap<String, mpsc::UnboundedSender<BoxIo>>,
    cut: HashSet<String>,
    moved: HashSet<String>,
    parted: HashSet<[String; 2]>,
    connections: Vec<([String; 2], Arc<Fate>)>,
    /// The one-way latency between pairs of nodes. It is zero for pairs that are not listed.
    distances: HashMap<[String; 2], Duration>,
}

impl State {
    fn refuses(&self, from: &str, to: &str) -> bool {
        self.cut.contains(from)
            || self.cut.contains(to)
            || self.moved.contains(to)
            || self.parted.contains(&pair(from, to))
    }

    fn decide(&mut self, what: Life, hit: impl Fn(&[String; 2]) -> bool) {
        self.connections.retain(|(ends, fate)| {
            let hit = hit(ends);
            if hit {
                fate.decide(what);
            }
            !hit || what != Life::Broken
        });
    }
}

fn pair(a: &str, b: &str) -> [String; 2] {
    let mut pair = [a.to_owned(), b.to_owned()];
    pair.sort();
    pair
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Life {
    #[default]
    Alive,
    /// Data is dropped, and neither end gets an error.
    Silent,
    /// Both ends get an error.
    Broken,
}

/// A direction on a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Way {
    /// From the connecting node to the listening node.
    There,
    /// From the listening node to the connecting node.
    Back,
}

/// The fault injection controls of one connection.
struct Fate {
    /// The address of the connecting node.
    dialler: String,
    verdict: Mutex<Verdict>,
}

#[derive(Default)]
struct Verdict {
    life: Life,
    /// The directions in which data is held back.
    held: HashSet<Way>,
    wakers: Vec<Waker>,
}

impl Fate {
    fn new(dialler: &str) -> Arc<Fate> {
        Arc::new(Fate { dialler: dialler.to_owned(), verdict: Mutex::default() })
    }

    fn decide(&self, what: Life) {
        let mut fate = self.verdict.lock().unwrap();
        fate.life = what;
        fate.wakers.drain(..).for_each(Waker::wake);
    }

    fn hold(&self, way: Way, held: bool) {
        let mut fate = self.verdict.lock().unwrap();
        let _ = if held { fate.held.insert(way) } else { fate.held.remove(&way) };
        fate.wakers.drain(..).for_each(Waker::wake);
    }

    fn look(&self, cx: &Context<'_>) -> Life {
        let mut fate = self.verdict.lock().unwrap();
        fate.wakers.retain(|waker| !waker.will_wake(cx.waker()));
        fate.wakers.push(cx.waker().clone());
        fate.life
    }

    fn holds(&self, way: Way) -> bool {
        self.verdict.lock().unwrap().held.contains(&way)
    }
}

/// The network shared by all nodes.
#[derive(Clone, Default)]
pub(super) struct MemNet(Arc<Mutex<State>>);

impl MemNet {
    /// Returns the transport for the node at `address`.
    pub(super) fn of(&self, address: &str) -> Arc<dyn Transport> {
        Arc::new(MemTransport { net: self.clone(), me: address.to_owned() })
    }

    /// Sets the one-way latency between two nodes for new connections. It also delays connection refusals.
    pub(super) fn place(&self, a: &str, b: &str, distance: Duration) {
        self.0.lock().unwrap().distances.insert(pair(a, b), distance);
    }

    /// Partitions a node from all others. Its existing connections go silent.
    pub(super) fn cut(&self, address: &str) {
        let mut state = self.0.lock().unwrap();
        state.cut.insert(address.to_owned());
        state.decide(Life::Silent, |ends| ends.iter().any(|end| end == address));
    }

    /// Simulates a process exit: the node's connections break, and its address refuses new ones.
    pub(super) fn end(&self, address: &str) {
        self.0.lock().unwrap().cut.insert(address.to_owned());
        self.shake(address);
    }

    /// Simulates a move to an address that the other nodes do not know. The node can still connect to them.
    pub(super) fn move_away(&self, address: &str) {
        self.0.lock().unwrap().moved.insert(address.to_owned());
        self.shake(address);
    }

    /// Breaks all connections of a node.
    pub(super) fn shake(&self, address: &str) {
        self.0.lock().unwrap().decide(Life::Broken, |ends| ends.iter().any(|end| end == address));
    }

    /// Partitions two nodes from each other.
    pub(super) fn part(&self, a: &str, b: &str) {
        let mut state = self.0.lock().unwrap();
        let parted = pair(a, b);
        state.decide(Life::Silent, |ends| *ends == parted);
        state.parted.insert(parted);
    }

    /// Heals the partition between two nodes. Their old connections break, so that they reconnect.
    pub(super) fn rejoin(&self, a: &str, b: &str) {
        let mut state = self.0.lock().unwrap();
        let parted = pair(a, b);
        state.parted.remove(&parted);
        state.decide(Life::Broken, |ends| *ends == parted);
    }

    /// Holds back or releases the data in one direction, on the existing connections that `from` opened to `to`.
    pub(super) fn hold(&self, from: &str, to: &str, way: Way, held: bool) {
        let state = self.0.lock().unwrap();
        let stand = state.connections.iter().filter(|(ends, fate)| *ends == pair(from, to) && fate.dialler == from);
        stand.for_each(|(_, fate)| fate.hold(way, held));
    }

    /// Lets a partitioned or exited node make and accept new connections again.
    pub(super) fn heal(&self, address: &str) {
        self.0.lock().unwrap().cut.remove(address);
    }
}

struct MemTransport {
    net: MemNet,
    me: String,
}

impl Transport for MemTransport {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let mut state = self.net.0.lock().unwrap();
        let distance = state.distances.get(&pair(&self.me, address)).copied().unwrap_or_default();
        let refused = || io::Error::from(io::ErrorKind::ConnectionRefused);
        let result = if state.refuses(&self.me, address) {
            Err(refused())
        } else if let Some(listener) = state.listeners.get(address) {
            let fate = Fate::new(&self.me);
            let (near, far) = tokio::io::duplex(BUFFER);
            let far = Box::new(MemIo { inner: far, fate: fate.clone(), reads: Way::There });
            let sent = listener.send(far);
            state.connections.push((pair(&self.me, address), fate.clone()));
            sent.map(|()| far_away(MemIo { inner: near, fate, reads: Way::Back }, distance)).map_err(|_| refused())
        } else {
            Err(refused())
        };
        Box::pin(async move {
            tokio::time::sleep(distance * 2).await;
            result
        })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        let (connections, incoming) = mpsc::unbounded_channel();
        self.net.0.lock().unwrap().listeners.insert(address.to_owned(), connections);
        let listener: Box<dyn Listener> = Box::new(MemListener { incoming, address: address.to_owned() });
        Box::pin(async move { Ok(listener) })
    }
}

struct MemListener {
    incoming: mpsc::UnboundedReceiver<BoxIo>,
    address: String,
}

impl Listener for MemListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxIo, String)>> {
        Box::pin(async move {
            let io = self.incoming.recv().await.ok_or(io::Error::from(io::ErrorKind::NotConnected))?;
            Ok((io, "memory".to_owned()))
        })
    }

    fn local_addr(&self) -> String {
        self.address.clone()
    }
}

/// One end of an in-memory connection. During a partition it goes silent without reporting an error.
struct MemIo {
    inner: DuplexStream,
    fate: Arc<Fate>,
    /// The direction that this end reads.
    reads: Way,
}

fn broken() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

impl AsyncRead for MemIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.fate.look(cx) {
            Life::Alive if self.fate.holds(self.reads) => Poll::Pending,
            Life::Alive => Pin::new(&mut self.inner).poll_read(cx, buf),
            Life::Silent => Poll::Pending,
            Life::Broken => Poll::Ready(Err(broken())),
        }
    }
}

impl AsyncWrite for MemIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match self.fate.look(cx) {
            Life::Alive => Pin::new(&mut self.inner).poll_write(cx, bytes),
            Life::Silent => Poll::Ready(Ok(bytes.len())),
            Life::Broken => Poll::Ready(Err(broken())),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

/// Wraps a connection so that data is delayed by `latency` in both directions.
fn far_away(io: MemIo, distance: Duration) -> BoxIo {
    if distance.is_zero() {
        return Box::new(io);
    }
    let (near, inner) = tokio::io::duplex(BUFFER);
    let (from_near, to_near) = tokio::io::split(inner);
    let (from_far, to_far) = tokio::io::split(io);
    tokio::spawn(travel(from_near, to_far, distance));
    tokio::spawn(travel(from_far, to_near, distance));
    Box::new(near)
}

/// Copies one direction of a connection, delaying each piece and the end of the stream by `latency`.
async fn travel(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin + Send + 'static, way: Duration) {
    let (held, mut due) = mpsc::unbounded_channel::<(Instant, Vec<u8>)>();
    tokio::spawn(async move {
        while let Some((when, piece)) = due.recv().await {
            tokio::time::sleep_until(when).await;
            if piece.is_empty() || to.write_all(&piece).await.is_err() {
                break;
            }
        }
        let _ = to.shutdown().await;
    });
    let mut buffer = vec![0; 16 << 10];
    loop {
        // An empty piece marks the end of the stream.
        let read = from.read(&mut buffer).await.unwrap_or(0);
        if held.send((Instant::now() + way, buffer[..read].to_vec())).is_err() || read == 0 {
            return;
        }
    }
}
