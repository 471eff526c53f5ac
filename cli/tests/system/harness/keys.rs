//! Keys that sign tokens, servers of their public halves, and authorities of those servers' certificates.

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
    /// A fresh one, kept in a file of this name.
    pub fn new(dir: &Path, name: &str) -> Signer {
        let pair = KeyPair::generate_for(&PKCS_ED25519).unwrap();
        let file = dir.join(name);
        std::fs::write(&file, pair.serialize_pem()).unwrap();
        Signer { file, public: pair.der_bytes().to_vec() }
    }

    /// A token of this subject.
    pub fn token(&self, subject: &str) -> String {
        let output =
            hansard().args(["token", "issue", "--subject", subject, "--key"]).arg(&self.file).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// The public half, under the id that the tokens name.
    fn jwk(&self) -> Value {
        let token = self.token("anybody");
        let header = BASE64URL_NOPAD.decode(token.split('.').next().unwrap().as_bytes()).unwrap();
        let header: Value = serde_json::from_slice(&header).unwrap();
        json!({"kty": "OKP", "crv": "Ed25519", "kid": header["kid"], "x": BASE64URL_NOPAD.encode(&self.public)})
    }
}

/// An authority.
pub struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    /// A fresh one.
    pub fn new() -> Authority {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Authority(CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap())
    }

    /// Its own certificate, PEM.
    pub fn pem(&self) -> String {
        self.0.pem()
    }

    /// A certificate for this machine and its key, PEM.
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

/// What a key server answers.
#[derive(Clone)]
pub enum Answer {
    Ok(String),
    Error,
    Silence,
}

impl Answer {
    /// A set of keys.
    pub fn keys(signers: &[&Signer]) -> Answer {
        Answer::Ok(json!({ "keys": signers.iter().map(|signer| signer.jwk()).collect::<Vec<_>>() }).to_string())
    }
}

/// Serves keys over HTTP, or over HTTPS with a certificate of an authority.
pub struct KeyServer {
    pub url: String,
    answer: Arc<Mutex<Answer>>,
    asked: Arc<AtomicUsize>,
    serving: JoinHandle<()>,
}

impl KeyServer {
    /// Starts on `address`; port 0 takes a free one.
    pub async fn start(address: &str, authority: Option<&Authority>, answer: Answer) -> KeyServer {
        let listener = TcpListener::bind(address).await.unwrap();
        let scheme = if authority.is_some() { "https" } else { "http" };
        // Nodes remember keys by their URL, and another test's server may have had this port.
        let url = format!("{scheme}://{}/keys/{}", listener.local_addr().unwrap(), request_id());
        let (answer, asked) = (Arc::new(Mutex::new(answer)), Arc::new(AtomicUsize::new(0)));
        let serving =
            tokio::spawn(accept(listener, authority.map(Authority::acceptor), Arc::clone(&answer), Arc::clone(&asked)));
        KeyServer { url, answer, asked, serving }
    }

    /// Answers this from now on.
    pub fn answers(&self, answer: Answer) {
        *self.answer.lock().unwrap() = answer;
    }

    /// How often it was asked.
    pub fn asked(&self) -> usize {
        self.asked.load(Ordering::SeqCst)
    }
}

impl Drop for KeyServer {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

async fn accept(listener: TcpListener, tls: Option<TlsAcceptor>, answer: Arc<Mutex<Answer>>, asked: Arc<AtomicUsize>) {
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        let (tls, answer, asked) = (tls.clone(), Arc::clone(&answer), Arc::clone(&asked));
        tokio::spawn(async move {
            match tls {
                None => serve(stream, &answer, &asked).await,
                Some(tls) => {
                    // A client that does not trust the certificate ends the handshake.
                    if let Ok(stream) = tls.accept(stream).await {
                        serve(stream, &answer, &asked).await;
                    }
                }
            }
        });
    }
}

/// Answers one request, as far as the client listens.
async fn serve(mut stream: impl AsyncRead + AsyncWrite + Unpin, answer: &Mutex<Answer>, asked: &AtomicUsize) {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        match stream.read_u8().await {
            Ok(byte) => head.push(byte),
            Err(_) => return,
        }
    }
    asked.fetch_add(1, Ordering::SeqCst);
    let answer = answer.lock().unwrap().clone();
    let text = match answer {
        Answer::Ok(body) => format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len()),
        Answer::Error => "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n".to_owned(),
        Answer::Silence => return std::future::pending().await,
    };
    let _ = stream.write_all(text.as_bytes()).await;
    let _ = stream.shutdown().await;
}
