//! Requests that need write access to a node's data directory: inviting the first operator, and renewing the node's
//! signing key. The command writes a request file to the directory. The node polls for that file, and writes a response
//! file.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_node::NodeHandle;
use tokio::time::{Instant, sleep};

use crate::exit::Failure;

/// The request file for an invitation. It contains the hex-encoded SHA-256 hash of the invitation's secret.
const INVITATION: &str = "operator-invitation";
/// The request file for a new signing key. It is empty.
const KEY: &str = "next-key";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a command waits for the response: slightly longer than a leader election.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

/// Serves requests for as long as the node runs.
pub(crate) async fn serve(node: &NodeHandle, data: &Path) -> ! {
    loop {
        sleep(POLL_INTERVAL).await;
        for file_name in [INVITATION, KEY] {
            let request_path = data.join(file_name);
            let Ok(text) = fs::read_to_string(&request_path) else { continue };
            let result = match (file_name, hash(text.trim())) {
                (KEY, _) => node.renew_key(),
                (_, Some(hash)) => node.invite_operator(hash).await,
                (_, None) => Err("the request does not contain a valid hash".to_owned()),
            };
            let written = fs::remove_file(&request_path)
                .and_then(|()| write_response(data, file_name, result.err().unwrap_or_default()));
            match written {
                Ok(()) => tracing::info!(question = file_name, "handled a local admin request"),
                Err(error) => {
                    tracing::warn!(%error, question = file_name, "cannot write the response to a local admin request")
                }
            }
        }
    }
}

/// Asks the node with the data directory `data` to switch to a new signing key.
pub(crate) async fn renew_key(data: &Path) -> Result<()> {
    submit(data, KEY, "").await
}

/// Asks the node with the data directory `data` to create an operator invitation for the secret with this hash.
pub(crate) async fn invite_operator(data: &Path, hash: &str) -> Result<()> {
    submit(data, INVITATION, hash).await
}

async fn submit(data: &Path, file_name: &str, text: &str) -> Result<()> {
    let (request_path, response_path) = (data.join(file_name), data.join(response_file_name(file_name)));
    let absent = || format!("{} is not a node data directory that you can write to", data.display());
    let _ = fs::remove_file(&response_path);
    fs::write(&request_path, text).with_context(absent)?;
    let deadline = Instant::now() + RESPONSE_TIMEOUT;
    while Instant::now() < deadline {
        if let Ok(response) = fs::read_to_string(&response_path) {
            let _ = fs::remove_file(&response_path);
            return if response.is_empty() { Ok(()) } else { Err(Failure::usage(response).into()) };
        }
        sleep(Duration::from_millis(50)).await;
    }
    let _ = fs::remove_file(&request_path);
    Err(Failure::not_found(format!(
        "no response from the node at {}; check that it and a majority of the nodes are running",
        data.display()
    ))
    .into())
}

/// Returns the name of the response file. The file is empty on success, and otherwise contains the error.
fn response_file_name(file_name: &str) -> String {
    format!("{file_name}.answer")
}

/// Writes the response file atomically.
fn write_response(data: &Path, file_name: &str, response: String) -> std::io::Result<()> {
    let temp_path: PathBuf = data.join(format!("{file_name}.new"));
    fs::write(&temp_path, response)?;
    fs::rename(temp_path, data.join(response_file_name(file_name)))
}

fn hash(text: &str) -> Option<[u8; 32]> {
    let mut hash = [0; 32];
    data_encoding::HEXLOWER.decode(text.as_bytes()).ok().filter(|bytes| bytes.len() == 32).map(|bytes| {
        hash.copy_from_slice(&bytes);
        hash
    })
}
