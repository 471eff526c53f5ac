//! Owns the socket to a server. ldap3 gets one end of a socket pair instead, and receives only messages that are
//! [within the size and depth limits](crate::ber). TLS is therefore handled here too.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, LdapError, StdStream};
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinHandle;
use tokio_rustls::TlsConnector;

use crate::ber;
use crate::config::diagnostic_line;

/// The StartTLS request (RFC 4511, 4.14.1), encoded as the connection's first message.
const START_TLS: &[u8] = b"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037";
/// The tag of an ExtendedResponse, which is the response to StartTLS.
const EXTENDED_RESPONSE: u8 = 0x78;

/// The task that drives the connection. An I/O error of kind `Other` means that the server's response was not valid
/// LDAP.
pub(crate) type Driver = JoinHandle<Result<(), LdapError>>;

/// Connects to a server. `url` must already be validated. With `plaintext`, `ldap://` URLs skip StartTLS.
pub(crate) async fn open(url: &str, plaintext: bool, tls: Arc<ClientConfig>) -> Result<(Ldap, Driver), LdapError> {
    let (host, port) = host_and_port(url);
    let mut server = TcpStream::connect((host, port)).await?;
    if url.starts_with("ldap://") {
        if plaintext {
            return attach(server).await;
        }
        start_tls(&mut server).await?;
    }
    let name = ServerName::try_from(host.to_owned()).map_err(|error| io::Error::new(ErrorKind::InvalidInput, error))?;
    attach(TlsConnector::from(tls).connect(name, server).await?).await
}

fn host_and_port(url: &str) -> (&str, u16) {
    let (scheme, rest) = url.split_once("://").unwrap_or(("ldap", url));
    let authority = rest.trim_end_matches('/');
    let named = authority.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let (host, port) = named.unwrap_or((authority, if scheme == "ldaps" { 636 } else { 389 }));
    (host.trim_matches(['[', ']']), port)
}

async fn start_tls(server: &mut TcpStream) -> io::Result<()> {
    server.write_all(START_TLS).await?;
    let closed = || io::Error::new(ErrorKind::UnexpectedEof, "the server closed the connection");
    let reply = ber::read_message(server).await?.ok_or_else(closed)?;
    match result_of(&reply).ok_or_else(|| io::Error::other("invalid response to StartTLS"))? {
        ([0], _) => Ok(()),
        (_, why) => {
            let why = format!("the server refused StartTLS: {}", diagnostic_line(&String::from_utf8_lossy(why)));
            Err(io::Error::new(ErrorKind::Unsupported, why))
        }
    }
}

/// Returns the result code and the diagnostic message of an ExtendedResponse.
fn result_of(reply: &[u8]) -> Option<(&[u8], &[u8])> {
    let (_, message, _) = ber::split(reply)?;
    let (_, _id, rest) = ber::split(message)?;
    let (_, response, _) = ber::split(rest).filter(|(tag, ..)| *tag == EXTENDED_RESPONSE)?;
    let (_, code, rest) = ber::split(response)?;
    let (_, _matched_dn, rest) = ber::split(rest)?;
    Some((code, ber::split(rest)?.1))
}

/// Connects ldap3 to `server` through the relay, and spawns the driver task.
async fn attach(server: impl AsyncRead + AsyncWrite + Send + 'static) -> Result<(Ldap, Driver), LdapError> {
    let (ours, theirs) = UnixStream::pair()?;
    let settings = LdapConnSettings::new().set_std_stream(StdStream::Unix(theirs.into_std()?));
    let (connection, ldap) = LdapConnAsync::with_settings(settings, "ldapi://relay").await?;
    let driver = tokio::spawn(async move {
        let mut relayed = Ok(());
        let relaying = async {
            relayed = relay(server, ours).await;
            // Keep waiting, so that ldap3 reads the messages already relayed before it sees the closed socket.
            std::future::pending::<!>().await
        };
        let driven = tokio::select! {
            driven = connection.drive() => driven,
            never = relaying => match never {},
        };
        relayed?;
        driven
    });
    Ok((ldap, driver))
}

/// Forwards requests unchanged, and responses one validated message at a time, until either side closes.
async fn relay(server: impl AsyncRead + AsyncWrite, mut ldap3: UnixStream) -> io::Result<()> {
    let ((from_server, mut to_server), (mut from_ldap3, mut to_ldap3)) = (tokio::io::split(server), ldap3.split());
    let responses = async {
        let mut from_server = BufReader::new(from_server);
        while let Some(message) = ber::read_message(&mut from_server).await? {
            to_ldap3.write_all(&message).await?;
        }
        Ok(())
    };
    tokio::select! {
        ended = responses => ended,
        ended = tokio::io::copy(&mut from_ldap3, &mut to_server) => ended.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_defaults_to_that_of_the_scheme() {
        let urls = ["ldap://dc1", "ldaps://dc1/", "ldap://dc1:3268", "ldaps://[::1]", "ldaps://[::1]:3269/"];
        assert_eq!(urls.map(host_and_port), [("dc1", 389), ("dc1", 636), ("dc1", 3268), ("::1", 636), ("::1", 3269)]);
    }
}
