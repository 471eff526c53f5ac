//! A port for a server that starts later.

use std::net::SocketAddr;

use tokio::net::TcpSocket;

/// A reserved port on which nothing listens yet. Until it is dropped, the system does not hand it out as a free port,
/// but a server can bind it explicitly.
pub struct Port(TcpSocket);

impl Port {
    pub fn reserve() -> Port {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_reuseaddr(true).unwrap();
        socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        Port(socket)
    }

    pub fn address(&self) -> SocketAddr {
        self.0.local_addr().unwrap()
    }
}
