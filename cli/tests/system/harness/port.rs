//! A port for a server that starts later.

use std::net::SocketAddr;

use tokio::net::TcpSocket;

/// A port at which nobody listens yet. Until this is dropped the system gives it to nobody who asks for a free one, and a server that
/// names it can listen there.
pub struct Port(TcpSocket);

impl Port {
    /// Takes one that is free.
    pub fn reserve() -> Port {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_reuseaddr(true).unwrap();
        socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        Port(socket)
    }

    /// Where it is.
    pub fn address(&self) -> SocketAddr {
        self.0.local_addr().unwrap()
    }
}
