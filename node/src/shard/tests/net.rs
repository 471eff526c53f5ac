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
    partitioned: HashSet<String>,
    moved: HashSet<String>,
    partitioned_pairs: HashSet<[String; 2]>,
    connections: Vec<([String; 2], Arc<Control>)>,
    /// The one-way latency between pairs of nodes. It is zero for pairs that are not listed.
    latencies: HashMap<[String; 2], Duration>,
}

impl State {
    fn refuses(&self, from: &str, to: &str) -> bool {
        self.partitioned.contains(from)
            || self.partitioned.contains(to)
            || self.moved.contains(to)
            || self.partitioned_pairs.contains(&pair(from, to))
    }

    fn set_health(&mut self, health: Health, hit: impl Fn(&[String; 2]) -> bool) {
        self.connections.retain(|(ends, control)| {
            let hit = hit(ends);
            if hit {
                control.set_health(health);
            }
            !hit || health != Health::Broken
        });
    }
}

fn pair(a: &str, b: &str) -> [String; 2] {
    let mut pair = [a.to_owned(), b.to_owned()];
    pair.sort();
    pair
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Health {
    #[default]
    Alive,
    /// Data is dropped, and neither end gets an error.
    Silent,
    /// Both ends get an error.
    Broken,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Direction {
    /// From the connecting node to the listening node.
    ToListener,
    /// From the listening node to the connecting node.
    ToDialler,
}

/// The fault injection controls of one connection.
struct Control {
    /// The address of the connecting node.
    dialler: String,
    state: Mutex<ControlState>,
}

#[derive(Default)]
struct ControlState {
    health: Health,
    held: HashSet<Direction>,
    wakers: Vec<Waker>,
}

impl Control {
    fn new(dialler: &str) -> Arc<Control> {
        Arc::new(Control { dialler: dialler.to_owned(), state: Mutex::default() })
    }

    fn set_health(&self, health: Health) {
        let mut control = self.state.lock().unwrap();
        control.health = health;
        control.wakers.drain(..).for_each(Waker::wake);
    }

    fn hold(&self, direction: Direction, held: bool) {
        let mut control = self.state.lock().unwrap();
        let _ = if held { control.held.insert(direction) } else { control.held.remove(&direction) };
        control.wakers.drain(..).for_each(Waker::wake);
    }

    fn poll_health(&self, cx: &Context<'_>) -> Health {
        let mut control = self.state.lock().unwrap();
        control.wakers.retain(|waker| !waker.will_wake(cx.waker()));
        control.wakers.push(cx.waker().clone());
        control.health
    }

    fn holds(&self, direction: Direction) -> bool {
        self.state.lock().unwrap().held.contains(&direction)
    }
}

/// The network shared by all nodes.
#[derive(Clone, Default)]
pub(super) struct MemNet(Arc<Mutex<State>>);

impl MemNet {
    pub(super) fn of(&self, address: &str) -> Arc<dyn Transport> {
        Arc::new(MemTransport { net: self.clone(), me: address.to_owned() })
    }

    /// Sets the one-way latency between two nodes for new connections. It also delays connection refusals.
    pub(super) fn set_latency(&self, a: &str, b: &str, latency: Duration) {
        self.0.lock().unwrap().latencies.insert(pair(a, b), latency);
    }

    /// Partitions a node from all others. Its existing connections go silent.
    pub(super) fn partition(&self, address: &str) {
        let mut state = self.0.lock().unwrap();
        state.partitioned.insert(address.to_owned());
        state.set_health(Health::Silent, |ends| ends.iter().any(|end| end == address));
    }

    /// Simulates a process exit: the node's connections break, and its address refuses new ones.
    pub(super) fn exit_process(&self, address: &str) {
        self.0.lock().unwrap().partitioned.insert(address.to_owned());
        self.break_connections(address);
    }

    /// Simulates a move to an address that the other nodes do not know. The node can still connect to them.
    pub(super) fn move_away(&self, address: &str) {
        self.0.lock().unwrap().moved.insert(address.to_owned());
        self.break_connections(address);
    }

    pub(super) fn break_connections(&self, address: &str) {
        self.0.lock().unwrap().set_health(Health::Broken, |ends| ends.iter().any(|end| end == address));
    }

    /// Partitions two nodes from each other.
    pub(super) fn partition_pair(&self, a: &str, b: &str) {
        let mut state = self.0.lock().unwrap();
        let ends_of_pair = pair(a, b);
        state.set_health(Health::Silent, |ends| *ends == ends_of_pair);
        state.partitioned_pairs.insert(ends_of_pair);
    }

    /// Heals the partition between two nodes. Their old connections break, so that they reconnect.
    pub(super) fn rejoin(&self, a: &str, b: &str) {
        let mut state = self.0.lock().unwrap();
        let ends_of_pair = pair(a, b);
        state.partitioned_pairs.remove(&ends_of_pair);
        state.set_health(Health::Broken, |ends| *ends == ends_of_pair);
    }

    /// Holds back or releases the data in one direction, on the existing connections that `from` opened to `to`.
    pub(super) fn hold(&self, from: &str, to: &str, direction: Direction, held: bool) {
        let state = self.0.lock().unwrap();
        let matching =
            state.connections.iter().filter(|(ends, control)| *ends == pair(from, to) && control.dialler == from);
        matching.for_each(|(_, control)| control.hold(direction, held));
    }

    /// Lets a partitioned or exited node make and accept new connections again.
    pub(super) fn heal(&self, address: &str) {
        self.0.lock().unwrap().partitioned.remove(address);
    }
}

struct MemTransport {
    net: MemNet,
    me: String,
}

impl Transport for MemTransport {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let mut state = self.net.0.lock().unwrap();
        let latency = state.latencies.get(&pair(&self.me, address)).copied().unwrap_or_default();
        let refused = || io::Error::from(io::ErrorKind::ConnectionRefused);
        let result = if state.refuses(&self.me, address) {
            Err(refused())
        } else if let Some(listener) = state.listeners.get(address) {
            let control = Control::new(&self.me);
            let (near, far) = tokio::io::duplex(BUFFER);
            let far = Box::new(MemIo { inner: far, control: control.clone(), reads: Direction::ToListener });
            let sent = listener.send(far);
            state.connections.push((pair(&self.me, address), control.clone()));
            sent.map(|()| with_latency(MemIo { inner: near, control, reads: Direction::ToDialler }, latency))
                .map_err(|_| refused())
        } else {
            Err(refused())
        };
        Box::pin(async move {
            tokio::time::sleep(latency * 2).await;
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
    control: Arc<Control>,
    /// The direction that this end reads.
    reads: Direction,
}

fn broken() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

impl AsyncRead for MemIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.control.poll_health(cx) {
            Health::Alive if self.control.holds(self.reads) => Poll::Pending,
            Health::Alive => Pin::new(&mut self.inner).poll_read(cx, buf),
            Health::Silent => Poll::Pending,
            Health::Broken => Poll::Ready(Err(broken())),
        }
    }
}

impl AsyncWrite for MemIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match self.control.poll_health(cx) {
            Health::Alive => Pin::new(&mut self.inner).poll_write(cx, bytes),
            Health::Silent => Poll::Ready(Ok(bytes.len())),
            Health::Broken => Poll::Ready(Err(broken())),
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
fn with_latency(io: MemIo, latency: Duration) -> BoxIo {
    if latency.is_zero() {
        return Box::new(io);
    }
    let (near, inner) = tokio::io::duplex(BUFFER);
    let (from_near, to_near) = tokio::io::split(inner);
    let (from_far, to_far) = tokio::io::split(io);
    tokio::spawn(copy_delayed(from_near, to_far, latency));
    tokio::spawn(copy_delayed(from_far, to_near, latency));
    Box::new(near)
}

/// Copies one direction of a connection, delaying each piece and the end of the stream by `latency`.
async fn copy_delayed(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin + Send + 'static,
    latency: Duration,
) {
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
        if held.send((Instant::now() + latency, buffer[..read].to_vec())).is_err() || read == 0 {
            return;
        }
    }
}
