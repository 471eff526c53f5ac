//! The connection between the controller and a worker.
//!
//! Each side sends a greeting with 32 random bytes. From these and the shared secret, both derive one key per
//! direction. Each subsequent frame is a length followed by JSON, encrypted with AES-256-GCM and a counter as its
//! nonce. Creating or reading a frame requires the secret, which matters because a job contains the token issuer's key.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, LessSafeKey, Nonce},
    hkdf::{HKDF_SHA256, Salt},
};
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
};

const MAGIC: &[u8] = b"hansard-load/1\n";
/// The maximum frame size, which is ten times a full list of rooms or receipts.
const MAX_FRAME_BYTES: usize = 8 << 20;
/// The maximum size of the first frame, which proves that the peer has the secret.
const MAX_PROOF_BYTES: usize = 256;
/// The timeout for exchanging greetings and proofs.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(30);
/// The minimum length of the secret. An eavesdropper on a handshake can try unlimited guesses offline.
const MIN_SECRET_BYTES: usize = 16;

/// The secret that the controller and its workers share.
#[derive(Clone)]
pub(super) struct Secret(pub(super) String);

impl Secret {
    pub(super) fn random() -> Result<Self> {
        Ok(Self(random::<32>()?.map(|byte| format!("{byte:02x}")).concat()))
    }
}

impl std::str::FromStr for Secret {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let secret = (text.len() >= MIN_SECRET_BYTES).then(|| Self(text.to_owned()));
        secret.ok_or_else(|| {
            format!(
                "the secret must have at least {MIN_SECRET_BYTES} characters; generate one with `openssl rand -hex 16`"
            )
        })
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(hidden)")
    }
}

pub(super) fn random<const N: usize>() -> Result<[u8; N]> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| anyhow!("the system's random number generator failed"))?;
    Ok(bytes)
}

#[derive(Clone, Copy)]
pub(super) enum Side {
    Controller,
    Worker,
}

/// The key for one direction, and the number of frames that have used it.
struct Cipher {
    key: LessSafeKey,
    frames: u64,
}

impl Cipher {
    fn new(secret: &Secret, sender: Side, from: &[u8], to: &[u8]) -> Result<Self> {
        let keys = Salt::new(HKDF_SHA256, &[from, to].concat()).extract(secret.0.as_bytes());
        let label = [MAGIC, &[sender as u8]];
        let key = keys.expand(&label, &AES_256_GCM).map_err(|_| anyhow!("cannot derive a key"))?;
        Ok(Self { key: LessSafeKey::new(key.into()), frames: 0 })
    }

    fn next_nonce(&mut self) -> Nonce {
        self.frames += 1;
        let mut nonce = [0; 12];
        nonce[4..].copy_from_slice(&self.frames.to_be_bytes());
        Nonce::assume_unique_for_key(nonce)
    }
}

pub(super) struct Sender(OwnedWriteHalf, Cipher);

pub(super) struct Receiver(OwnedReadHalf, Cipher);

/// Performs the handshake, and verifies that the peer has the secret and runs the same version.
pub(super) async fn establish(stream: TcpStream, secret: &Secret, side: Side) -> Result<(Sender, Receiver)> {
    let handshake = async {
        stream.set_nodelay(true)?;
        let (mut reading, mut writing) = stream.into_split();
        let ours = [MAGIC, &random::<32>()?].concat();
        let mut theirs = vec![0; ours.len()];
        writing.write_all(&ours).await?;
        reading.read_exact(&mut theirs).await.context("the peer sent no handshake")?;
        ensure!(theirs.starts_with(MAGIC), "the peer is not a `hansard load` process");
        let other = match side {
            Side::Controller => Side::Worker,
            Side::Worker => Side::Controller,
        };
        let mut sender = Sender(writing, Cipher::new(secret, side, &ours, &theirs)?);
        let mut receiver = Receiver(reading, Cipher::new(secret, other, &theirs, &ours)?);
        let version = env!("CARGO_PKG_VERSION");
        sender.send(&version).await?;
        let other: String = receiver.receive_at_most(MAX_PROOF_BYTES).await?;
        ensure!(
            other == version,
            "the peer runs version {other}, but this process runs {version}; use the same binary on all machines"
        );
        Ok((sender, receiver))
    };
    tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake).await.context("the handshake timed out")?
}

impl Sender {
    pub(super) async fn send(&mut self, message: &impl Serialize) -> Result<()> {
        let (mut body, nonce) = (serde_json::to_vec(message)?, self.1.next_nonce());
        let encrypted = self.1.key.seal_in_place_append_tag(nonce, Aad::empty(), &mut body);
        ensure!(encrypted.is_ok() && body.len() <= MAX_FRAME_BYTES, "a frame of {} bytes is too large", body.len());
        Ok(self.0.write_all(&[&(body.len() as u32).to_be_bytes()[..], &body].concat()).await?)
    }
}

impl Receiver {
    /// Receives the next message. Not cancel-safe: dropping the future leaves the link unusable.
    pub(super) async fn receive<T: DeserializeOwned>(&mut self) -> Result<T> {
        self.receive_at_most(MAX_FRAME_BYTES).await
    }

    async fn receive_at_most<T: DeserializeOwned>(&mut self, max_bytes: usize) -> Result<T> {
        let length = self.0.read_u32().await.context("the connection was closed")? as usize;
        ensure!(length <= max_bytes, "a frame of {length} bytes is too large");
        let (mut body, nonce) = (vec![0; length], self.1.next_nonce());
        self.0.read_exact(&mut body).await.context("the connection was closed")?;
        let decrypted = self.1.key.open_in_place(nonce, Aad::empty(), &mut body);
        let json = decrypted.map_err(|_| anyhow!("the peer uses a different secret"))?;
        serde_json::from_slice(json).context("the peer runs a different build; use the same binary on all machines")
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    async fn pair(secrets: [&str; 2]) -> [Result<(Sender, Receiver)>; 2] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let worker = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let controller = listener.accept().await.unwrap().0;
        let [one, other] = secrets.map(|secret| Secret(secret.into()));
        tokio::join!(establish(controller, &one, Side::Controller), establish(worker, &other, Side::Worker)).into()
    }

    #[tokio::test]
    async fn controller_worker_link_requires_shared_secret_and_limits_frame_size() {
        let [(mut sender, _), (_, mut receiver)] = pair(["same", "same"]).await.map(Result::unwrap);
        sender.send(&[1, 2]).await.unwrap();
        assert_eq!(receiver.receive::<Vec<u8>>().await.unwrap(), [1, 2]);
        sender.0.write_u32(u32::MAX).await.unwrap();
        assert!(receiver.receive::<u8>().await.unwrap_err().to_string().contains("too large"));
        for side in pair(["one", "other"]).await {
            assert_eq!(side.err().unwrap().to_string(), "the peer uses a different secret");
        }
        assert!("short".parse::<Secret>().is_err());
    }
}
