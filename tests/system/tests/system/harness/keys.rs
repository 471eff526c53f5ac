//! Token signing keys, a server for their public keys (JWKS), and a certificate authority for that server.

use std::{
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use data_encoding::BASE64URL_NOPAD;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, PKCS_ED25519, PublicKeyData};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpListener,
    task::JoinHandle,
};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        ServerConfig,
        crypto::aws_lc_rs,
        pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    },
};

use super::{hansard, request_id};

/// A key that signs tokens.
pub struct Signer {
    file: PathBuf,
    public: Vec<u8>,
}

impl Signer {
    /// Generates a key, and stores it in the file `name`.
    pub fn new(dir: &Path, name: &str) -> Signer {
        let pair = KeyPair::generate_for(&PKCS_ED25519).unwrap();
        let file = dir.join(name);
        std::fs::write(&file, pair.serialize_pem()).unwrap();
        Signer { file, public: pair.der_bytes().to_vec() }
    }

    pub fn token(&self, subject: &str) -> String {
        let output =
            hansard().args(["token", "issue", "--subject", subject, "--key"]).arg(&self.file).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Returns the public key as a JWK, with the key id that the tokens use.
    fn jwk(&self) -> Value {
        let token = self.token("anybody");
        let header = BASE64URL_NOPAD.decode(token.split('.').next().unwrap().as_bytes()).unwrap();
        let header: Value = serde_json::from_slice(&header).unwrap();
        json!({"kty": "OKP", "crv": "Ed25519", "kid": header["kid"], "x": BASE64URL_NOPAD.encode(&self.public)})
    }
}

/// A self-signed certificate authority.
pub struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub fn new() -> Authority {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Authority(CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap())
    }

    pub fn pem(&self) -> String {
        self.0.pem()
    }

    /// Issues a certificate for localhost, and returns the certificate and its key as PEM.
    pub fn certify(&self) -> (String, String) {
        let key = KeyPair::generate().unwrap();
        let params = CertificateParams::new(vec!["localhost".to_owned(), "127.0.0.1".to_owned()]).unwrap();
        (params.signed_by(&key, &self.0).unwrap().pem(), key.serialize_pem())
    }

    fn acceptor(&self) -> TlsAcceptor {
        let (certificate, key) = self.certify();
        let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap();
        let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![certificate], key)
            .unwrap();
        TlsAcceptor::from(Arc::new(config))
    }
}

#[derive(Clone)]
pub enum KeyResponse {
    Ok(String),
    Error,
    Silence,
}

impl KeyResponse {
    pub fn keys(signers: &[&Signer]) -> KeyResponse {
        KeyResponse::Ok(json!({ "keys": signers.iter().map(|signer| signer.jwk()).collect::<Vec<_>>() }).to_string())
    }
}

/// Serves keys over HTTP, or over HTTPS with a certificate from an [`Authority`].
pub struct KeyServer {
    pub url: String,
    response: Arc<Mutex<KeyResponse>>,
    request_count: Arc<AtomicUsize>,
    serving: JoinHandle<()>,
}

impl KeyServer {
    /// Listens on `address`. Port 0 selects a free port.
    pub async fn start(address: &str, authority: Option<&Authority>, response: KeyResponse) -> KeyServer {
        let listener = TcpListener::bind(address).await.unwrap();
        let scheme = if authority.is_some() { "https" } else { "http" };
        // The path is unique because nodes cache keys by URL, and another test's server may have used this port.
        let url = format!("{scheme}://{}/keys/{}", listener.local_addr().unwrap(), request_id());
        let (response, request_count) = (Arc::new(Mutex::new(response)), Arc::new(AtomicUsize::new(0)));
        let serving = tokio::spawn(accept(
            listener,
            authority.map(Authority::acceptor),
            Arc::clone(&response),
            Arc::clone(&request_count),
        ));
        KeyServer { url, response, request_count, serving }
    }

    pub fn set_response(&self, response: KeyResponse) {
        *self.response.lock().unwrap() = response;
    }

    pub fn request_count(&self) -> usize {
        self.request_count.load(Ordering::SeqCst)
    }
}

impl Drop for KeyServer {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

async fn accept(
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
    response: Arc<Mutex<KeyResponse>>,
    request_count: Arc<AtomicUsize>,
) {
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        let (tls, response, request_count) = (tls.clone(), Arc::clone(&response), Arc::clone(&request_count));
        tokio::spawn(async move {
            match tls {
                None => serve(stream, &response, &request_count).await,
                Some(tls) => {
                    // A client that does not trust the certificate aborts the handshake.
                    if let Ok(stream) = tls.accept(stream).await {
                        serve(stream, &response, &request_count).await;
                    }
                }
            }
        });
    }
}

/// Serves one request, and ignores a client that disconnects.
async fn serve(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    response: &Mutex<KeyResponse>,
    request_count: &AtomicUsize,
) {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        match stream.read_u8().await {
            Ok(byte) => head.push(byte),
            Err(_) => return,
        }
    }
    request_count.fetch_add(1, Ordering::SeqCst);
    let response = response.lock().unwrap().clone();
    let text = match response {
        KeyResponse::Ok(body) => format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len()),
        KeyResponse::Error => "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n".to_owned(),
        KeyResponse::Silence => return std::future::pending().await,
    };
    let _ = stream.write_all(text.as_bytes()).await;
    let _ = stream.shutdown().await;
}
