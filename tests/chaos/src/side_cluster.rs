//! A separate single-node cluster, built from the main cluster's backups or surviving disks. It knows no other node,
//! and is removed once the restored data is verified.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};
use hansard_client::{Client, Config};

use crate::files;
use crate::host::network::{self, SITES};
use crate::host::process::Process;
use crate::host::shell::attempt;
use crate::ledger::{Acked, AckedMessage};
use crate::rig::{Rig, SIDE_ROUTER, router_address, router_config, router_url};
use crate::slot::{FAKETIME, PORTS, listen_address};

/// The name of its network namespace.
pub(crate) const NAME: &str = "beside";
/// The time allowed for a restore, and for the cluster to start serving, on a machine that is busy with the run.
const TIMEOUT: Duration = Duration::from_secs(600);
/// The offset of a clock that is ahead. It is far longer than the retention period.
const CLOCK_OFFSET: &str = "+730d";
/// How long to let the node run, so that its erasure and file cleanup tasks complete several rounds.
const CLEANUP_WAIT: Duration = Duration::from_secs(8);
/// The age given to upload markers. It exceeds the time for which unsent files are kept.
const UPLOAD_AGE: Duration = Duration::from_secs(3 * 86_400);

pub(crate) struct SideCluster {
    folder: PathBuf,
}

impl SideCluster {
    /// Creates an empty directory with the configuration of a node and a router.
    pub(crate) fn new(rig: &Rig) -> Result<Self> {
        let folder = rig.paths.root.join(NAME);
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        fs::create_dir_all(&folder)?;
        let (cluster, address) = (Self { folder }, router_address(SIDE_ROUTER));
        let (listen, data, files) = (listen_address(&address, PORTS[0]), cluster.path("data"), cluster.path("files"));
        let node = format!(
            "name = {NAME:?}\nsite = {:?}\nlisten = {listen:?}\nmetrics_listen = \"{address}:7401\"\ndata = {data:?}\n\
             seeds = [{listen:?}]\nbootstrap_expect = 1\nallow_plaintext = true\nfiles = {files:?}\nscan = \"none\"\n",
            SITES[0],
        );
        fs::write(cluster.path("node.toml"), node)?;
        fs::write(cluster.path("router.toml"), router_config(SIDE_ROUTER, &[listen], &files, &rig.paths))?;
        Ok(cluster)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Runs a `hansard` command that creates the node's data. Returns the exit code and the output.
    pub(crate) fn run_command(&self, rig: &Rig, args: &[&str]) -> Result<(Option<i32>, String)> {
        let args = [args, &["--by", "Ann", "--by", "Ben", "--keep-tokens"]].concat();
        let process = Process { log: self.path("said"), ..self.process(rig, &args, "node") };
        fs::write(&process.log, "")?;
        process.start()?;
        let mut status = None;
        rig.wait(TIMEOUT, || {
            status = process.take_exit_status();
            status.is_some()
        });
        process.kill()?;
        let status = status.with_context(|| format!("{args:?} did not end within {TIMEOUT:?}"))?;
        Ok((status.code(), fs::read_to_string(&process.log)?))
    }

    /// Starts the cluster and checks that it has the acked data. With `ahead`, the node's clock is two years ahead.
    pub(crate) fn start_and_verify(&self, rig: &Rig, acked: &Acked, ahead: bool) -> Result<()> {
        self.copy_files(rig, acked)?;
        let [node, router] = ["node", "router"].map(|role| self.process(rig, &[role, "--exit-with-parent"], role));
        if ahead {
            node.set_env("LD_PRELOAD", FAKETIME.to_owned());
            node.set_env("FAKETIME", CLOCK_OFFSET.to_owned());
            node.set_env("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned());
        }
        let result = node.start().and(router.start()).and_then(|()| rig.block_on(verify(rig, acked)));
        router.kill().and(node.kill())?;
        result.with_context(|| format!("the node's last log line: {}", node.last_log_line()))
    }

    fn process(&self, rig: &Rig, args: &[&str], role: &str) -> Process {
        let config = self.path(&format!("{role}.toml")).display().to_string();
        let command = [&[&*rig.hansard], args, &["--config", &config]].concat();
        Process {
            namespace: network::namespace(NAME),
            command: command.into_iter().map(str::to_owned).collect(),
            environment: Mutex::new(BTreeMap::new()),
            cgroups: vec![],
            log: rig.paths.logs.join(format!("{NAME}-{role}.log")),
            child: None.into(),
        }
    }

    /// Copies the file store as a replication without deletes would leave it: every sent file still has an old upload
    /// marker.
    fn copy_files(&self, rig: &Rig, acked: &Acked) -> Result<()> {
        let store = self.path("files");
        // Some files are deleted during the copy, so errors are ignored.
        attempt(&format!("cp -a {} {}", rig.paths.files.display(), store.display()));
        let Some(sent) = &acked.files else { return Ok(()) };
        let markers = store.join("uploads").join(&sent.oldest.sender);
        fs::create_dir_all(&markers)?;
        for message in children(&store.join("messages")).iter().flat_map(|room| children(room)) {
            for file in fs::read_to_string(message)?.lines() {
                fs::write(markers.join(file), "\n")?;
                fs::File::open(markers.join(file))?.set_modified(SystemTime::now() - UPLOAD_AGE)?;
            }
        }
        Ok(())
    }
}

impl Drop for SideCluster {
    fn drop(&mut self) {
        // The next instance removes any leftovers.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

fn children(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

/// Checks that the acked data is present and stays so, and that no room reuses a seq.
async fn verify(rig: &Rig, acked: &Acked) -> Result<()> {
    let config = Config::new(vec![router_url(SIDE_ROUTER)], rig.issuer.token("sender0", &[])?);
    let client = Client::connect(Config { connect_deadline: TIMEOUT, deadline: TIMEOUT, ..config }).await?;
    for (room, given) in rig.ledger.snapshot().rooms {
        let seq = client.send(&room, "a new message").await?.seq;
        ensure!(seq > given.newest.seq, "seq {seq} of room {room} was assigned twice");
    }
    tokio::time::sleep(CLEANUP_WAIT).await;
    for (room, ends) in &acked.rooms {
        for AckedMessage { seq, text } in [&ends.oldest, &ends.newest] {
            let page = client.history(room, seq - 1, 0, 1).await?;
            let is_there = page.events.first().is_some_and(|event| (event.seq, &event.text) == (*seq, text));
            ensure!(is_there, "seq {seq} of room {room} was acked as {text:?}, and is {page:?}");
        }
    }
    for file in acked.files.iter().flat_map(|ends| [&ends.oldest, &ends.newest]) {
        files::verify_download(rig, SIDE_ROUTER, file, TIMEOUT).await?;
    }
    Ok(())
}
