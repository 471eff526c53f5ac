//! The foreground process of a development cluster.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use futures_util::FutureExt;
use hansard_command::exit::Failure;
use hansard_command::{files, parent};
use hansard_runtime::stop_signal;
use hansard_storage::{ClusterKey, Keyring};

use super::ca::Ca;
use super::control::{self, ControlCommand, OfficeCommand};
use super::demo::OFFICES;
use super::forward::{Forwarded, Listen};
use super::layout::Layout;
use super::offices::{self, Offices};
use super::plan::{Options, Plan};
use super::ready::{ClusterInfo, LoadTestEntry};
use super::supervisor::{Event, ReplySender, Supervisor};
use super::{people, process, ready, screen};

/// How long the cluster may take to become ready, including the replay of a long log.
const START_TIMEOUT: Duration = Duration::from_secs(300);
/// How long to wait for the children of a killed `hansard dev` to exit.
const LEFTOVER_TIMEOUT: Duration = Duration::from_secs(20);

/// The shape and settings of a development cluster.
pub struct Config {
    pub data: PathBuf,
    pub nodes: u16,
    /// The number of further nodes that are prepared, but not started.
    pub spare_nodes: u16,
    pub routers: u16,
    /// How many of the routers are in the DMZ.
    pub dmz_routers: u16,
    /// Whether to simulate three offices, which determine the numbers of nodes and routers.
    pub offices: bool,
    /// Whether to encrypt the nodes' data.
    pub encrypted: bool,
    pub listen: Listen,
    /// The file to which addresses, process ids and tokens are written when the cluster is ready.
    pub ready_file: Option<PathBuf>,
    /// Whether the cluster stops when standard input closes.
    pub exit_with_parent: bool,
    pub options: Options,
}

/// Runs the cluster until a stop signal arrives, or until it fails to start.
pub async fn run(config: Config) -> Result<()> {
    if config.offices && config.options.shards <= OFFICES.len() {
        return Err(Failure::usage("--offices needs at least 4 shards: one per office and one company-wide").into());
    }
    let layout = Layout::new(&config.data);
    files::private_directory(&layout.dev())?;
    files::private_directory(&layout.logs())?;
    let _lock = lock(&layout)?;
    offices::check_or_record_mode(&layout, config.offices)?;
    let destroyed = if config.offices { offices::destroyed_office(&layout)? } else { None };
    wait_for_leftovers(&layout).await?;
    if let Some(path) = &config.ready_file {
        // The ready file of an earlier run is out of date.
        let _ = std::fs::remove_file(path);
    }
    let ca = Ca::load_or_create(&layout)?;
    let tokens = people::issue_tokens(&layout)?;
    let mut plan = match config.offices {
        true => Plan::with_offices(&layout)?,
        false => Plan::make(&layout, (config.nodes + config.spare_nodes).into(), config.routers.into())?,
    };
    plan.spare_nodes = config.spare_nodes.into();
    plan.routers.iter_mut().rev().take(config.dmz_routers.into()).for_each(|router| router.in_dmz = true);
    let forwarded = config.listen.start(&plan).await?;
    let offices = if config.offices { Some(Offices::start(&layout, &plan, &tokens).await?) } else { None };
    if config.encrypted && !layout.cluster_key().exists() {
        files::write_new(&layout.cluster_key(), &Keyring::new(ClusterKey::generate()?).text())?;
    }
    plan.write(&layout, &ca, &config.options, offices.as_ref().map(|offices| &offices.links.reach))?;
    let commands = control::listen(&layout)?;

    let mut cluster = Cluster {
        supervisor: Supervisor::new(layout.clone(), plan.clone()),
        layout,
        plan,
        tokens,
        forwarded,
        ready_file: config.ready_file,
        offices,
        info: None,
        load_tests: None,
    };
    screen::starting(&cluster.plan, &cluster.layout);
    let served = match cluster.supervisor.start_all(destroyed) {
        Ok(()) => cluster.serve(commands, config.exit_with_parent, config.options.for_load_tests, destroyed).await,
        Err(error) => Err(error),
    };
    screen::stopping();
    cluster.supervisor.stop_all().await;
    served
}

struct Cluster {
    supervisor: Supervisor,
    layout: Layout,
    plan: Plan,
    tokens: BTreeMap<String, String>,
    forwarded: Forwarded,
    ready_file: Option<PathBuf>,
    offices: Option<Arc<Offices>>,
    /// Set once the cluster is ready.
    info: Option<ClusterInfo>,
    /// Set once the cluster is ready, if it was bootstrapped for load tests.
    load_tests: Option<LoadTestEntry>,
}

impl Cluster {
    async fn serve(
        &mut self,
        mut commands: tokio::sync::mpsc::Receiver<ControlCommand>,
        with_parent: bool,
        for_load_tests: bool,
        destroyed: Option<&str>,
    ) -> Result<()> {
        let started = Instant::now();
        let token = self.tokens.get("alice").cloned().unwrap_or_default();
        let (plan, offices) = (self.plan.clone(), self.offices.clone());
        let mut serving = Box::pin(tokio::time::timeout(START_TIMEOUT, async move {
            match offices {
                Some(offices) => offices.setup.set_up(destroyed).await,
                None => Ok(ready::wait_until_serving(plan, token).await),
            }
        }));
        let mut stop = Box::pin(stop_signal());
        let mut parent = with_parent.then(parent::exited);
        loop {
            tokio::select! {
                info = &mut serving, if self.info.is_none() => {
                    let timed_out = || format!("the cluster is not ready after {} s; see {}", START_TIMEOUT.as_secs(), self.layout.logs().display());
                    let info = info.with_context(timed_out)??;
                    self.check_load_test_mode(for_load_tests, info.for_load_tests)?;
                    let has_room = self.info.insert(info).has_room;
                    self.write_ready()?;
                    match self.offices {
                        Some(_) => screen::offices_ready(&self.plan, self.forwarded, &self.layout, destroyed, started.elapsed()),
                        None => screen::ready(&self.plan, self.forwarded, &self.layout, has_room, started.elapsed()),
                    }
                }
                event = self.supervisor.event() => self.handle_event(event)?,
                Some(request) = commands.recv() => self.handle_command(request),
                signal = &mut stop => {
                    signal.context("cannot install signal handlers")?;
                    return Ok(());
                }
                _ = async { parent.as_mut().expect("guarded by the branch's condition").await }, if parent.is_some() => return Ok(()),
            }
        }
    }

    /// Checks `--for-load-tests` against the cluster, and prepares the load test credentials. Only the running cluster
    /// knows whether it was bootstrapped for load tests, so this cannot be checked earlier.
    fn check_load_test_mode(&mut self, wanted: bool, for_load_tests: bool) -> Result<()> {
        if wanted && !for_load_tests {
            bail!(
                "the cluster in {} was not created for load tests, and cannot be converted; choose another directory \
                 with --data",
                self.layout.data().display()
            );
        }
        self.load_tests = for_load_tests.then(|| LoadTestEntry::new(&self.layout)).transpose()?;
        Ok(())
    }

    fn handle_event(&mut self, event: Option<Event>) -> Result<()> {
        let Some(event) = event else { return Ok(()) };
        let ended = match &event {
            Event::Exited { name, .. } => Some(name.clone()),
            Event::Overdue { .. } => None,
        };
        if let Some(message) = self.supervisor.handle(event) {
            screen::announce(&message);
            if self.info.is_none() {
                let name = ended.unwrap_or_default();
                screen::print_dim(&process::last_lines(&self.layout, &name, 6));
                self.check_start(&name)?;
            }
        }
        // Rewrite the ready file, because a restarted process has a new pid.
        if self.info.is_some() { self.write_ready() } else { Ok(()) }
    }

    /// Handles the exit of a process during startup. Fails if it was a router or the nodes have lost their quorum,
    /// because the cluster then never becomes ready.
    fn check_start(&self, name: &str) -> Result<()> {
        let nodes = self.plan.initial_nodes();
        let up = nodes.iter().filter(|node| self.supervisor.pid(&node.name) != 0).count();
        if name.starts_with("router") || up <= nodes.len() / 2 {
            bail!("the cluster failed to start; see {}", self.layout.log(name).display());
        }
        Ok(())
    }

    fn handle_command(&mut self, request: ControlCommand) {
        match request {
            ControlCommand::Restart(name, rejoin, reply) => {
                self.supervisor.restart(&name, rejoin, reply);
                if self.info.is_some()
                    && let Err(error) = self.write_ready()
                {
                    screen::announce(&format!("{error:#}"));
                }
            }
            ControlCommand::Kill(name, reply) => self.supervisor.kill(&name, reply),
            ControlCommand::Office(name, command, reply) => self.change_office(name, command, reply),
            ControlCommand::Status(reply) => {
                let mut children = self.supervisor.status();
                for child in &mut children {
                    child.line = self.offices.as_ref().map(|offices| offices.links.describe(&child.site));
                }
                // The requesting command may have exited.
                let _ = reply.send(children);
            }
        }
    }

    /// Runs an office command in a separate task, so that the supervisor's loop continues. Reports the result to the
    /// terminal and to the requesting command.
    fn change_office(&mut self, name: String, command: OfficeCommand, reply: ReplySender) {
        let change = match (self.offices.clone(), command) {
            (None, _) => async { bail!("this cluster has no offices; start one with: hansard dev --offices") }.boxed(),
            _ if self.info.is_none() => async { bail!("the cluster is not ready yet") }.boxed(),
            (Some(offices), OfficeCommand::Cut { quiet }) => async move { offices.isolate(&name, quiet).await }.boxed(),
            (Some(offices), OfficeCommand::CutLink { from, one_way, quiet }) => {
                async move { offices.block_link(&name, &from, one_way, quiet).await }.boxed()
            }
            (Some(offices), OfficeCommand::Join) => async move { offices.repair(&name).await }.boxed(),
            (Some(offices), OfficeCommand::Burn) => {
                let deletion = offices.destroy(&name).map(|office| self.supervisor.destroy_office(office));
                let (written, message) = (self.write_ready(), screen::destroyed_notice(&name, &self.layout));
                async move {
                    deletion?.await?;
                    offices.setup.await_loss(&name).await;
                    written.map(|()| message)
                }
                .boxed()
            }
        };
        tokio::spawn(async move {
            let done = change.await.map_err(|error| format!("{error:#}"));
            done.iter().for_each(|message| screen::announce(message));
            // The requesting command may have exited.
            let _ = reply.send(done);
        });
    }

    fn write_ready(&self) -> Result<()> {
        let (Some(path), Some(info)) = (&self.ready_file, &self.info) else {
            return Ok(());
        };
        ready::write(path, &self.layout, &self.plan, info, &self.tokens, self.load_tests.as_ref(), |name| {
            self.supervisor.pid(name)
        })
    }
}

/// Takes the lock that allows only one `hansard dev` per data directory.
fn lock(layout: &Layout) -> Result<File> {
    let path = layout.lock();
    let open = OpenOptions::new().create(true).truncate(false).write(true).open(&path);
    let file = open.with_context(|| format!("cannot open {}", path.display()))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => bail!(
            "another `hansard dev` process is running on {}; stop it, or choose another directory with --data",
            layout.data().display()
        ),
        Err(TryLockError::Error(error)) => Err(error).with_context(|| format!("cannot lock {}", path.display())),
    }
}

/// Waits for the processes of an earlier run to exit. They exit when their `hansard dev` is killed, but not instantly.
async fn wait_for_leftovers(layout: &Layout) -> Result<()> {
    let Ok(text) = std::fs::read(layout.pids()) else {
        return Ok(());
    };
    let pids: BTreeMap<String, u32> = serde_json::from_slice(&text).unwrap_or_default();
    let started = Instant::now();
    for (name, pid) in pids {
        while is_ours(pid, &layout.config(&name)) {
            if started.elapsed() > LEFTOVER_TIMEOUT {
                bail!("{name} from an earlier run is still running; stop it with: kill -9 {pid}");
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    Ok(())
}

/// Returns whether the process was started with the settings file `config`, rather than being an unrelated process that
/// reused the pid.
fn is_ours(pid: u32, config: &Path) -> bool {
    hansard_os::process::has_argument(pid, config.as_os_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn second_lock_on_data_directory_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        files::private_directory(&layout.dev()).unwrap();
        let held = lock(&layout).unwrap();
        let error = lock(&layout).unwrap_err().to_string();
        assert!(error.contains("another") && error.contains("--data"), "{error}");
        drop(held);
        lock(&layout).unwrap();
    }

    #[test]
    fn own_process_is_recognised_by_config_argument() {
        let pid = std::process::id();
        assert!(!is_ours(pid, Path::new("/nowhere/node1.toml")));
        assert!(!is_ours(0, Path::new("/nowhere/node1.toml")));
        let program = std::env::args_os().next().unwrap();
        assert!(is_ours(pid, Path::new(&program)));
    }
}
