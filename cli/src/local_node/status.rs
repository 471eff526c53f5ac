//! The Unix socket on which a node reports its status. Only the node's own user, the owner of its data directory and
//! root may connect. It needs no token, router or quorum.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::{self, SocketAddr};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use hansard_node::{Inspector, NodeReport};
use hansard_proto::json;
use hansard_proto::v1::GetClusterStatusResponse;
use hansard_runtime::Job;
use hansard_storage::{Preview, RealDisk};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};

/// The socket file in the data directory, on systems without abstract sockets. Earlier releases use it on all systems.
const SOCKET: &str = "status.sock";

/// How long either side waits for the other.
const SOCKET_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the socket address of the node that uses this data directory.
fn address(data: &Path) -> io::Result<SocketAddr> {
    hansard_os::socket::address_of(data, SOCKET)
}

/// Returns whether the peer is root, this process's user, or the owner of the directory.
fn is_trusted(peer: &UnixStream, data: &Path) -> io::Result<bool> {
    let (uid, ours) = (peer.peer_cred()?.uid(), UnixStream::pair()?.0.peer_cred()?.uid());
    Ok(uid == 0 || uid == ours || uid == fs::metadata(data)?.uid())
}

/// Spawns a task that sends the node's status to each trusted connection, until the process exits.
pub(crate) fn serve(data: &Path, inspector: Inspector, settings: String) -> io::Result<()> {
    match fs::remove_file(data.join(SOCKET)) {
        // A previous process may have left a socket file. It is not an error if there is none.
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = net::UnixListener::bind_addr(&address(data)?)?;
    listener.set_nonblocking(true)?;
    let (listener, data) = (UnixListener::from_std(listener)?, data.to_owned());
    tokio::spawn(async move {
        while let Ok((mut peer, _)) = listener.accept().await {
            if !is_trusted(&peer, &data).unwrap_or(false) {
                continue;
            }
            let Some(report) = inspector.report() else { return };
            let text = status_json(report, &inspector, &settings).to_string();
            // A peer that does not read in time gets no response.
            let _ = tokio::time::timeout(SOCKET_TIMEOUT, peer.write_all(text.as_bytes())).await;
        }
    });
    Ok(())
}

/// Connects to the status socket of the node that uses this data directory. Refuses an abstract socket that an
/// untrusted user listens on.
async fn connect(data: &Path) -> io::Result<UnixStream> {
    let Ok(stream) = net::UnixStream::connect_addr(&address(data)?) else {
        return UnixStream::connect(data.join(SOCKET)).await;
    };
    stream.set_nonblocking(true)?;
    let stream = UnixStream::from_std(stream)?;
    if is_trusted(&stream, data)? { Ok(stream) } else { Err(io::ErrorKind::PermissionDenied.into()) }
}

fn status_json(report: NodeReport, inspector: &Inspector, settings: &str) -> Value {
    let cluster = report.cluster.map(|status| hansard_router::shown_status(status, true));
    let cluster = cluster.and_then(|status| json::encode_all_fields(&status).ok());
    json!({
        "node": {
            "id": report.id.to_string(),
            "name": report.name,
            "site": report.site,
            "release": env!("CARGO_PKG_VERSION"),
            "ready": report.not_ready_reason.is_none(),
            "lacks": report.not_ready_reason,
            "freeBytes": report.free_bytes.to_string(),
            "diskBytes": report.disk_bytes.to_string(),
        },
        "cluster": cluster.and_then(|text| serde_json::from_str::<Value>(&text).ok()),
        "settings": settings,
        "jobs": inspector.jobs().iter().map(job_json).collect::<Vec<_>>(),
        "metrics": inspector.metrics(),
    })
}

fn job_json(job: &Job) -> Value {
    json!({ "name": job.name, "purpose": job.purpose, "periodSeconds": job.period.map(|period| period.as_secs_f64()) })
}

/// Requests the status of the node that runs on this directory.
///
/// # Errors
/// Fails if the node does not respond, or if no node is running. In the latter case, the error describes the directory.
pub(crate) async fn query(data: &Path) -> Result<Value> {
    fs::metadata(data).with_context(|| format!("cannot access the data directory {}", data.display()))?;
    let read = async {
        let mut text = String::new();
        connect(data).await?.read_to_string(&mut text).await?;
        io::Result::Ok(text)
    };
    match tokio::time::timeout(SOCKET_TIMEOUT, read).await {
        Ok(Ok(text)) => serde_json::from_str(&text).context("cannot parse the node's response"),
        Ok(Err(_)) => bail!("{}", describe_idle_directory(data)?),
        Err(_) => bail!("the node running on {} is not responding; check its log", data.display()),
    }
}

/// Describes a data directory on which no node responds.
fn describe_idle_directory(data: &Path) -> Result<String> {
    let place = data.display();
    let disk = RealDisk::new(data);
    Ok(match Preview::of(&disk)? {
        Some(Preview { identity, last_lsn: found, .. }) => {
            let cluster = identity.cluster.map_or_else(|| "no cluster".to_owned(), |id| format!("cluster {id}"));
            format!(
                "no node is running on {place}; the directory belongs to node {} of {cluster}, at feature level {}, \
                 and its log ends at record {found}",
                identity.node, identity.level
            )
        }
        None if data.join("IDENTITY").exists() => {
            format!("the node on {place} is still reading its Raft log; see its log output for progress")
        }
        None => format!("no node has ever run on {place}"),
    })
}

/// Extracts the cluster status from a node's response, in the form that clients receive.
pub(crate) fn cluster_of(response: &Value) -> Option<GetClusterStatusResponse> {
    json::decode(&response.get("cluster").filter(|cluster| !cluster.is_null())?.to_string()).ok()
}
