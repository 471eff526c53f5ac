//! Requests that need write access to a node's data directory: inviting the first operator, and renewing the node's
//! signing key. The command leaves a request file there; the node polls for it, and leaves an answer file.

use std::convert::Infallible;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_node::NodeHandle;
use tokio::time::{Instant, sleep};

use crate::exit::Failure;

/// The request file for an invitation. It holds the SHA-256 of the invitation's secret, in hexadecimal digits.
const INVITATION: &str = "operator-invitation";
/// The request file for a new signing key. It is empty.
const KEY: &str = "next-key";
/// How often the node looks for request files.
const ROUND: Duration = Duration::from_millis(500);
/// How long a command waits for the answer: an election, and a little more.
const PATIENCE: Duration = Duration::from_secs(20);

/// Answers for as long as the node runs.
pub(crate) async fn serve(node: &NodeHandle, data: &Path) -> Infallible {
    loop {
        sleep(ROUND).await;
        for question in [INVITATION, KEY] {
            let asked = data.join(question);
            let Ok(text) = fs::read_to_string(&asked) else { continue };
            let said = match (question, hash(text.trim())) {
                (KEY, _) => node.renew_key(),
                (_, Some(hash)) => node.invite_operator(hash).await,
                (_, None) => Err("the request does not contain a valid hash".to_owned()),
            };
            let written =
                fs::remove_file(&asked).and_then(|()| write_whole(data, question, said.err().unwrap_or_default()));
            match written {
                Ok(()) => tracing::info!(question, "handled a local admin request"),
                Err(error) => tracing::warn!(%error, question, "cannot write the response to a local admin request"),
            }
        }
    }
}

/// Has the node whose data directory this is sign with another key from now on.
pub(crate) async fn renew_key(data: &Path) -> Result<()> {
    submit(data, KEY, "").await
}

/// Asks the node whose data directory this is to invite an operator by the secret with this hash.
pub(crate) async fn invite_operator(data: &Path, hash: &str) -> Result<()> {
    submit(data, INVITATION, hash).await
}

async fn submit(data: &Path, question: &str, text: &str) -> Result<()> {
    let (asked, answered) = (data.join(question), data.join(answer_to(question)));
    let absent = || format!("{} is not a node data directory that you can write to", data.display());
    let _ = fs::remove_file(&answered);
    fs::write(&asked, text).with_context(absent)?;
    let until = Instant::now() + PATIENCE;
    while Instant::now() < until {
        if let Ok(said) = fs::read_to_string(&answered) {
            let _ = fs::remove_file(&answered);
            return if said.is_empty() { Ok(()) } else { Err(Failure::usage(said).into()) };
        }
        sleep(Duration::from_millis(50)).await;
    }
    let _ = fs::remove_file(&asked);
    Err(Failure::not_found(format!(
        "no response from the node at {}; check that it and a majority of the nodes are running",
        data.display()
    ))
    .into())
}

/// The name of the answer file, which is empty on success and holds the error otherwise.
fn answer_to(question: &str) -> String {
    format!("{question}.answer")
}

/// Writes the answer file atomically.
fn write_whole(data: &Path, question: &str, said: String) -> std::io::Result<()> {
    let unfinished: PathBuf = data.join(format!("{question}.new"));
    fs::write(&unfinished, said)?;
    fs::rename(unfinished, data.join(answer_to(question)))
}

fn hash(text: &str) -> Option<[u8; 32]> {
    let mut hash = [0; 32];
    data_encoding::HEXLOWER.decode(text.as_bytes()).ok().filter(|bytes| bytes.len() == 32).map(|bytes| {
        hash.copy_from_slice(&bytes);
        hash
    })
}
