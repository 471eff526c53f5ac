//! The control socket through which `hansard dev restart`, `kill`, `partition` and other subcommands reach a running
//! `hansard dev`. Each request and response is one line of JSON.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};

use super::layout::Layout;
use super::supervisor::{ChildStatus, ReplySender};

const MAX_LINE_BYTES: u64 = 1 << 20;
/// How long to wait for a response. A restart has to drain the process, replay its log and wait until it is ready.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(150);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Request {
    Restart(String),
    /// Restarts the named node as a new node, giving up this node id.
    Rejoin(String, u64),
    Kill(String),
    Office(String, OfficeCommand),
    Status,
}

/// A fault to inject into an office, or its repair.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OfficeCommand {
    Cut { quiet: bool },
    CutLink { from: String, one_way: bool, quiet: bool },
    Join,
    Burn,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Response {
    Done(String),
    Status(Vec<ChildStatus>),
    Failed(String),
}

/// A request for the supervisor, with the channel for its reply.
pub(super) enum ControlCommand {
    /// Restarts the named process. If a node id is given, the node gives it up and rejoins as a new node.
    Restart(String, Option<u64>, ReplySender),
    Kill(String, ReplySender),
    Office(String, OfficeCommand, ReplySender),
    Status(oneshot::Sender<Vec<ChildStatus>>),
}

/// Returns the socket's path, which is valid while the returned directory is open.
fn socket(layout: &Layout) -> io::Result<(File, PathBuf)> {
    hansard_os::socket::short_path(&layout.dev(), "control.sock")
}

/// Listens on the control socket, and returns the channel that receives its requests. The directory's permissions
/// restrict access to its owner.
pub(super) fn listen(layout: &Layout) -> Result<mpsc::Receiver<ControlCommand>> {
    let (_directory, path) = socket(layout)?;
    // This process holds the data directory's lock, so an existing socket is left over from an earlier run.
    let _ = std::fs::remove_file(&path);
    let listener = UnixListener::bind(&path).context("cannot create the control socket")?;
    let (sender, commands) = mpsc::channel(8);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve_connection(stream, sender.clone()));
        }
    });
    Ok(commands)
}

async fn serve_connection(mut stream: UnixStream, commands: mpsc::Sender<ControlCommand>) {
    let mut line = String::new();
    let (reader, mut writer) = stream.split();
    if BufReader::new(reader.take(MAX_LINE_BYTES)).read_line(&mut line).await.is_err() {
        return;
    }
    let response = match serde_json::from_str(&line) {
        Ok(request) => {
            respond(request, &commands).await.unwrap_or_else(|| Response::Failed("the cluster is stopping".into()))
        }
        Err(error) => Response::Failed(format!("invalid request: {error}")),
    };
    let mut text = serde_json::to_vec(&response).unwrap_or_default();
    text.push(b'\n');
    // The requesting command may have exited.
    let _ = writer.write_all(&text).await;
}

async fn respond(request: Request, commands: &mpsc::Sender<ControlCommand>) -> Option<Response> {
    let (sender, reply) = oneshot::channel();
    let control_command = match request {
        Request::Restart(name) => ControlCommand::Restart(name, None, sender),
        Request::Rejoin(name, id) => ControlCommand::Restart(name, Some(id), sender),
        Request::Kill(name) => ControlCommand::Kill(name, sender),
        Request::Office(name, command) => ControlCommand::Office(name, command, sender),
        Request::Status => {
            let (sender, reply) = oneshot::channel();
            commands.send(ControlCommand::Status(sender)).await.ok()?;
            return Some(Response::Status(reply.await.ok()?));
        }
    };
    commands.send(control_command).await.ok()?;
    Some(reply.await.ok()?.map_or_else(Response::Failed, Response::Done))
}

/// Restarts a process of the cluster that runs in `layout`. Returns the text to print.
pub async fn restart(layout: &Layout, name: &str, rejoin: Option<u64>) -> Result<String> {
    let name = name.to_owned();
    let request = match rejoin {
        Some(id) => Request::Rejoin(name, id),
        None => Request::Restart(name),
    };
    perform(layout, &request).await
}

/// Kills a process of the cluster that runs in `layout`, to simulate a crash. Returns the text to print.
pub async fn kill(layout: &Layout, name: &str) -> Result<String> {
    perform(layout, &Request::Kill(name.to_owned())).await
}

/// Partitions, reconnects or destroys an office of the cluster that runs in `layout`. Returns the text to print.
pub async fn office(layout: &Layout, name: String, command: OfficeCommand) -> Result<String> {
    perform(layout, &Request::Office(name, command)).await
}

async fn perform(layout: &Layout, request: &Request) -> Result<String> {
    match send_request(layout, request).await? {
        Response::Done(text) => Ok(text),
        Response::Failed(error) => bail!("{error}"),
        Response::Status(_) => bail!("the running `hansard dev` is a different version"),
    }
}

pub async fn status(layout: &Layout) -> Result<Vec<ChildStatus>> {
    match send_request(layout, &Request::Status).await? {
        Response::Status(children) => Ok(children),
        Response::Failed(error) => bail!("{error}"),
        Response::Done(_) => bail!("the running `hansard dev` is a different version"),
    }
}

async fn send_request(layout: &Layout, request: &Request) -> Result<Response> {
    let absent =
        || format!("`hansard dev` is not running on {}; specify its directory with --data", layout.data().display());
    let (_directory, path) = socket(layout).with_context(absent)?;
    let mut stream = UnixStream::connect(&path).await.with_context(absent)?;
    let mut text = serde_json::to_vec(request)?;
    text.push(b'\n');
    stream.write_all(&text).await?;
    let mut line = String::new();
    let mut reader = BufReader::new(stream.take(MAX_LINE_BYTES));
    tokio::time::timeout(RESPONSE_TIMEOUT, reader.read_line(&mut line))
        .await
        .context("`hansard dev` is not responding")??;
    serde_json::from_str(&line).context("`hansard dev` exited before responding")
}

#[cfg(test)]
mod tests {
    use super::*;
    use hansard_command::files;

    #[tokio::test]
    async fn control_requests_work_with_long_data_directory_path() {
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(&directory.path().join("x".repeat(120)));
        let error = restart(&layout, "node2", None).await.unwrap_err().to_string();
        assert!(error.contains("`hansard dev` is not running"), "{error}");
        files::private_directory(&layout.dev()).unwrap();
        let mut commands = listen(&layout).unwrap();
        tokio::spawn(async move {
            while let Some(control_command) = commands.recv().await {
                match control_command {
                    ControlCommand::Restart(name, None, reply) if name == "node2" => {
                        reply.send(Ok("it runs".into())).unwrap()
                    }
                    ControlCommand::Restart(_, Some(7), reply) => reply.send(Ok("it rejoined".into())).unwrap(),
                    ControlCommand::Restart(_, _, reply) => reply.send(Err("there is none".into())).unwrap(),
                    ControlCommand::Kill(name, reply) => reply.send(Ok(format!("{name} is dead"))).unwrap(),
                    ControlCommand::Office(name, _, reply) => reply.send(Ok(format!("{name} is back"))).unwrap(),
                    ControlCommand::Status(reply) => reply.send(Vec::new()).unwrap(),
                }
            }
        });
        assert_eq!(restart(&layout, "node2", None).await.unwrap(), "it runs");
        assert_eq!(restart(&layout, "node2", Some(7)).await.unwrap(), "it rejoined");
        assert!(restart(&layout, "node9", None).await.unwrap_err().to_string().contains("there is none"));
        assert_eq!(kill(&layout, "node2").await.unwrap(), "node2 is dead");
        assert_eq!(office(&layout, "denver".into(), OfficeCommand::Join).await.unwrap(), "denver is back");
        assert!(status(&layout).await.unwrap().is_empty());
    }
}
