//! The TCP transport.

use std::io;
use std::time::Duration;

use futures_util::FutureExt;
use socket2::{SockRef, TcpKeepalive};
use tokio::net::{TcpListener, TcpStream};

use super::{BoxFuture, BoxIo, Listener, Transport};

const KEEPALIVE_IDLE: Duration = Duration::from_secs(30);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// The number of unanswered probes after which the kernel closes a connection.
const KEEPALIVE_PROBES: u32 = 3;
/// The listen backlog, which the kernel caps at `net.core.somaxconn`. When it is full, a client gets no response, and
/// retries after a second or more.
const BACKLOG: i32 = 65_535;
/// Whether accepted sockets inherit their listener's options, which saves five system calls per connection.
const INHERITS_OPTIONS: bool = cfg!(target_os = "linux");

/// Connections over the operating system's TCP, without Nagle's delay and with keepalive probes.
#[derive(Debug, Clone, Copy, Default)]
pub struct TcpTransport;

impl Transport for TcpTransport {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let address = address.to_owned();
        async move {
            let stream = TcpStream::connect(&address).await?;
            prepare(&SockRef::from(&stream))?;
            Ok(Box::new(stream) as BoxIo)
        }
        .boxed()
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        let address = address.to_owned();
        async move {
            let listener = bind(&address)
                .await
                .map_err(|error| io::Error::new(error.kind(), format!("cannot listen on {address}: {error}")))?;
            let local = listener.local_addr()?.to_string();
            Ok(Box::new(Tcp { listener, local }) as Box<dyn Listener>)
        }
        .boxed()
    }
}

struct Tcp {
    listener: TcpListener,
    local: String,
}

impl Listener for Tcp {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxIo, String)>> {
        async move {
            let (stream, peer) = self.listener.accept().await?;
            if !INHERITS_OPTIONS {
                prepare(&SockRef::from(&stream))?;
            }
            Ok((Box::new(stream) as BoxIo, peer.to_string()))
        }
        .boxed()
    }

    fn local_addr(&self) -> String {
        self.local.clone()
    }
}

async fn bind(address: &str) -> io::Result<TcpListener> {
    let listener = TcpListener::bind(address).await?;
    let socket = SockRef::from(&listener);
    prepare(&socket)?;
    // Calling `listen` again only changes the backlog, whose default is 128.
    socket.listen(BACKLOG)?;
    Ok(listener)
}

fn prepare(socket: &SockRef<'_>) -> io::Result<()> {
    socket.set_tcp_nodelay(true)?;
    let keepalive =
        TcpKeepalive::new().with_time(KEEPALIVE_IDLE).with_interval(KEEPALIVE_INTERVAL).with_retries(KEEPALIVE_PROBES);
    socket.set_tcp_keepalive(&keepalive)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn connected_streams_transfer_a_byte() {
        let mut listener = TcpTransport.listen("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr();
        let mut near = TcpTransport.connect(&address).await.unwrap();
        let (mut far, peer) = listener.accept().await.unwrap();
        assert!(peer.starts_with("127.0.0.1:"));
        near.write_all(b"x").await.unwrap();
        assert_eq!(far.read_u8().await.unwrap(), b'x');
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn an_accepted_socket_has_the_options_of_its_listener() {
        let listener = bind("127.0.0.1:0").await.unwrap();
        let _near = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (far, _) = listener.accept().await.unwrap();
        let far = SockRef::from(&far);
        assert!(far.tcp_nodelay().unwrap() && far.keepalive().unwrap());
        assert_eq!(far.tcp_keepalive_time().unwrap(), KEEPALIVE_IDLE);
        assert_eq!(far.tcp_keepalive_interval().unwrap(), KEEPALIVE_INTERVAL);
        assert_eq!(far.tcp_keepalive_retries().unwrap(), KEEPALIVE_PROBES);
    }

    #[tokio::test]
    async fn bind_error_names_the_address() {
        let listener = TcpTransport.listen("127.0.0.1:0").await.unwrap();
        let error = TcpTransport.listen(&listener.local_addr()).await.err().unwrap();
        assert!(error.to_string().contains(&listener.local_addr()), "{error}");
    }
}
