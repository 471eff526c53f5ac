//! Opening a session: connection, hello, welcome.

use std::{io, sync::Arc, time::Duration};

use hansard_proto::{
    hot::BytesCodec,
    rpc::Status,
    status,
    v1::{ConnectRequest, ConnectResponse, Hello, Welcome, connect_request, connect_response},
};
use hyper_util::rt::TokioIo;
use prost::{Message, bytes::Bytes};
use tonic::{
    Code, IntoStreamingRequest, Streaming,
    client::Grpc,
    codegen::http::uri::PathAndQuery,
    transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Uri},
};
use tower::{Service, service_fn};

use crate::{ClientError, Config, Connector, Io, core::Core, outgoing::Outgoing};

pub(crate) const CONNECT: PathAndQuery = PathAndQuery::from_static("/hansard.v1.SessionService/Connect");
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// The additional timeout for the TLS handshake. An overloaded router queues handshakes, and a dead machine never
/// responds.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The text of rustls's error for an untrusted certificate.
const UNTRUSTED_CERTIFICATE: &str = "invalid peer certificate";
/// The timeout from hello to welcome. The router may have to look up the user in the cluster.
const WELCOME_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Session {
    pub(crate) welcome: Welcome,
    /// The incoming frames, each an encoded `ConnectResponse`.
    pub(crate) frames: Streaming<Bytes>,
}

pub(crate) enum DialError {
    /// A transient failure: another router, or a later attempt, may succeed.
    Lost(String),
    /// The router is overloaded, and specifies how long to wait.
    Busy(String, Duration),
    /// The router's office is isolated, and cannot admit this user until the WAN link is restored.
    OfficeIsolated(Status),
    /// The address has no listener, or its certificate is not trusted.
    Absent(String),
    /// The token was rejected, or the token provider failed.
    Unauthenticated(Status),
    /// Retrying cannot help.
    Fatal(ClientError),
}

/// The most recently dialled router. Its endpoint holds the TLS session tickets, which only that router accepts.
#[derive(Default)]
pub(crate) struct LastRouter(Option<(String, Endpoint)>);

impl LastRouter {
    async fn connect(&mut self, config: &Config, address: &str) -> Result<Channel, DialError> {
        let endpoint = match self.0.take() {
            Some((last, endpoint)) if last == address => endpoint,
            _ => endpoint(config, address)?,
        };
        let connected = connect_to(&endpoint, config, address).await;
        // A router that was down has lost its tickets, and an untrusted one may need the system's root certificates
        // reloaded.
        if !matches!(connected, Err(DialError::Absent(_))) {
            self.0 = Some((address.to_owned(), endpoint));
        }
        connected
    }
}

pub(crate) async fn dial(
    core: &Arc<Core>,
    config: &Config,
    address: &str,
    last: &mut LastRouter,
) -> Result<Session, DialError> {
    let token =
        config.token.get().await.map_err(|reason| {
            DialError::Unauthenticated(status::new(Code::Unauthenticated, "TOKEN_MISSING", reason))
        })?;
    let channel = last.connect(config, address).await?;
    let opening = tokio::time::timeout(WELCOME_TIMEOUT, open(core, config, channel, token));
    match opening.await {
        Ok(session) => session.map_err(|error| match error {
            DialError::Lost(reason) => DialError::Lost(format!("{address}: {reason}")),
            DialError::Busy(reason, after) => DialError::Busy(format!("{address}: {reason}"), after),
            other => other,
        }),
        Err(_) => Err(DialError::Lost(format!("{address}: no welcome frame within {WELCOME_TIMEOUT:?}"))),
    }
}

pub(crate) async fn connect(config: &Config, address: &str) -> Result<Channel, DialError> {
    connect_with(config, address, |endpoint| endpoint).await
}

/// Connects to a router, letting `tune` override the HTTP/2 settings.
pub(crate) async fn connect_with(
    config: &Config,
    address: &str,
    tune: impl FnOnce(Endpoint) -> Endpoint,
) -> Result<Channel, DialError> {
    connect_to(&tune(endpoint(config, address)?), config, address).await
}

async fn connect_to(endpoint: &Endpoint, config: &Config, address: &str) -> Result<Channel, DialError> {
    let connecting = async {
        match &config.connector {
            Some(connector) => endpoint.connect_with_connector(service(connector)).await,
            None => endpoint.connect().await,
        }
    };
    // The endpoint's own timeout covers only the TCP connection.
    let connected = tokio::time::timeout(CONNECT_TIMEOUT + HANDSHAKE_TIMEOUT, connecting).await;
    let timed_out = |_| DialError::Lost(format!("{address}: the TLS handshake timed out after {HANDSHAKE_TIMEOUT:?}"));
    connected.map_err(timed_out)?.map_err(|error| {
        let reason = format!("{address}: {}", error_chain(&error));
        match reason {
            reason if reason.contains(UNTRUSTED_CERTIFICATE) => DialError::Absent(format!(
                "{reason}; if the router uses a private CA, specify its certificate file (--ca, `ca_pem`)"
            )),
            reason if is_unreachable(&error) => DialError::Absent(reason),
            reason => DialError::Lost(reason),
        }
    })
}

/// Adapts the connector to the service type that tonic expects.
fn service(
    connector: &Connector,
) -> impl Service<Uri, Response = TokioIo<Box<dyn Io>>, Error = io::Error, Future: Send> + Send + use<> {
    let connect = connector.0.clone();
    service_fn(move |uri: Uri| {
        let stream = connect(uri.authority().map_or_else(String::new, |authority| authority.to_string()));
        async move { stream.await.map(TokioIo::new) }
    })
}

fn endpoint(config: &Config, address: &str) -> Result<Endpoint, DialError> {
    let invalid = |reason: &dyn std::fmt::Display| DialError::Lost(format!("{address}: {reason}"));
    let endpoint = Endpoint::from_shared(address.to_owned())
        .map_err(|error| invalid(&error))?
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_nodelay(true);
    if !address.starts_with("https://") {
        return Ok(endpoint);
    }
    let tls = match &config.ca_pem {
        Some(ca) => ClientTlsConfig::new().ca_certificate(Certificate::from_pem(ca)),
        None => ClientTlsConfig::new().with_native_roots(),
    };
    endpoint.tls_config(tls).map_err(|error| invalid(&error_chain(&error)))
}

async fn open(core: &Arc<Core>, config: &Config, channel: Channel, token: String) -> Result<Session, DialError> {
    let (generation, cursors) = core.begin();
    let hello = Hello { token, cursors, agent: config.agent.clone() };
    let hello = ConnectRequest { frame: Some(connect_request::Frame::Hello(hello)) };
    let outgoing = Outgoing::new(core.clone(), generation, &hello);
    let mut client = Grpc::new(channel);
    client.ready().await.map_err(|error| DialError::Lost(error_chain(&error)))?;
    let session = client.streaming(outgoing.into_streaming_request(), CONNECT, BytesCodec);
    let mut frames = session.await.map_err(|error| ended(&error))?.into_inner();
    let first = frames.message().await.map_err(|error| ended(&error))?.map(ConnectResponse::decode);
    let first = first.transpose().map_err(|error| DialError::Lost(error.to_string()))?;
    match first.and_then(|response| response.frame) {
        Some(connect_response::Frame::Welcome(welcome)) => Ok(Session { welcome, frames }),
        Some(connect_response::Frame::Refusal(refusal)) => Err(refused(refusal.status.unwrap_or_default())),
        Some(connect_response::Frame::Reconnect(reconnect)) => Err(refused(reconnect.status.unwrap_or_default())),
        _ => Err(DialError::Lost("the router's first frame was not a welcome".into())),
    }
}

fn ended(error: &tonic::Status) -> DialError {
    refused(status::from_tonic(error))
}

/// Classifies a status. Only a router's own status, which carries Hansard's `ErrorInfo`, can be fatal. gRPC also maps a
/// proxy's HTTP errors to codes, such as 403 and 404 during reconfiguration, but those are transient.
fn refused(status: Status) -> DialError {
    match status::code_of(&status) {
        code if !is_from_router(&status) => {
            DialError::Lost(format!("{code} (this error is not from a router): {}", status.message))
        }
        _ if status::has_reason(&status, hansard_proto::reason::OFFICE_ALONE) => DialError::OfficeIsolated(status),
        Code::Unauthenticated => DialError::Unauthenticated(status),
        Code::InvalidArgument | Code::PermissionDenied | Code::Unimplemented | Code::FailedPrecondition => {
            DialError::Fatal(ClientError::from_status(&status, None))
        }
        code => match status::retry_after(&status) {
            Some(after) => DialError::Busy(format!("{code}: {}", status.message), after),
            None => DialError::Lost(format!("{code}: {}", status.message)),
        },
    }
}

pub(crate) fn is_from_router(status: &Status) -> bool {
    status::info_of(status).is_some()
}

/// Returns whether a connection failed because the address has no listener, is unreachable or does not resolve.
fn is_unreachable(error: &(dyn std::error::Error + 'static)) -> bool {
    use io::ErrorKind::{ConnectionRefused, HostUnreachable, NetworkUnreachable};
    let mut next = Some(error);
    while let Some(error) = next {
        let kind = error.downcast_ref::<io::Error>().map(io::Error::kind);
        // hyper reports a DNS failure only in the error's text.
        if matches!(kind, Some(ConnectionRefused | HostUnreachable | NetworkUnreachable))
            || error.to_string() == "dns error"
        {
            return true;
        }
        next = error.source();
    }
    false
}

/// Formats an error with its causes, because the outermost error says only "transport error".
pub(crate) fn error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        text = format!("{text}: {cause}");
        next = cause.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;
    use tokio_rustls::{
        TlsAcceptor,
        rustls::{HandshakeKind, ServerConfig, crypto::aws_lc_rs, version::TLS12},
    };

    use super::*;

    #[tokio::test]
    async fn reconnecting_to_the_same_router_resumes_the_tls_session() {
        let certified = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        // In TLS 1.2 the client can resume as soon as the handshake ends, so the test need not wait for a ticket.
        let server = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
        let server = server.with_protocol_versions(&[&TLS12]).unwrap().with_no_client_auth();
        let key = certified.signing_key.serialize_der().try_into().unwrap();
        let mut server = server.with_single_cert(vec![certified.cert.der().clone()], key).unwrap();
        server.alpn_protocols = vec![b"h2".to_vec()];
        let (acceptor, listener) =
            (TlsAcceptor::from(Arc::new(server)), TcpListener::bind("127.0.0.1:0").await.unwrap());
        let address = format!("https://{}", listener.local_addr().unwrap());
        let (mut config, mut last) = (Config::new([&address], "token"), LastRouter::default());
        config.ca_pem = Some(certified.cert.pem().into());
        for expected in [HandshakeKind::Full, HandshakeKind::Resumed] {
            let accepting = async { acceptor.accept(listener.accept().await.unwrap().0).await.unwrap() };
            let (channel, stream) = tokio::join!(last.connect(&config, &address), accepting);
            assert!(channel.is_ok());
            assert_eq!(stream.get_ref().1.handshake_kind(), Some(expected));
        }
    }
}
