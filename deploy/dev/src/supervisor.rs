//! Supervises the child processes: starts them, notices when they exit, and leaves them down until they are restarted.

use std::collections::BTreeMap;
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_command::files;
use hansard_runtime::net::Role;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::layout::Layout;
use super::plan::{Plan, Server};
use super::process::{self, Running};
use super::ready;

/// How long a child may drain before it is killed.
const GRACE_PERIOD: Duration = Duration::from_secs(15);
/// How long a restarted child may take to become ready.
const RESTART_TIMEOUT: Duration = Duration::from_secs(90);
/// The capacity of the event channel. It exceeds the maximum number of children.
const EVENT_CAPACITY: usize = 1_024;

/// Sends the result of a control request: the success or error text to print.
pub(super) type ReplySender = oneshot::Sender<Result<String, String>>;

pub(super) enum Event {
    Exited {
        name: String,
        pid: u32,
        status: Option<ExitStatus>,
    },
    /// The process may still be running although its grace period is over.
    Overdue {
        name: String,
        pid: u32,
    },
}

/// The state of a child process. `Down` describes how it exited.
enum State {
    Up(Running),
    Down(String),
    /// The child's office was destroyed, so the child never starts again.
    Destroyed,
}

/// One row of `hansard dev status`.
#[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]
pub struct ChildStatus {
    pub name: String,
    pub site: String,
    /// `up`, or `down:` and the reason.
    pub state: String,
    /// The process id, or 0 if the process is down.
    pub pid: u32,
    pub address: String,
    pub metrics: String,
    /// In a cluster with offices, the state of the office's links: `up`, `cut`, or `down:` and the failed directions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
}

pub(super) struct Supervisor {
    layout: Layout,
    plan: Plan,
    states: BTreeMap<String, State>,
    /// The children to restart once they have exited, each with its `--rejoin` node id and the reply channel.
    restarts: BTreeMap<String, (Option<u64>, ReplySender)>,
    events: mpsc::Receiver<Event>,
    sender: mpsc::Sender<Event>,
}

impl Supervisor {
    pub(super) fn new(layout: Layout, plan: Plan) -> Self {
        let (sender, events) = mpsc::channel(EVENT_CAPACITY);
        Self { layout, plan, states: BTreeMap::new(), restarts: BTreeMap::new(), events, sender }
    }

    /// Starts all children, except those of the destroyed office, and spare nodes that have never run.
    pub(super) fn start_all(&mut self, destroyed: Option<&str>) -> Result<()> {
        for server in self.plan.clone().servers() {
            if Some(server.site) == destroyed {
                self.states.insert(server.name.clone(), State::Destroyed);
            } else if self.plan.is_unused_spare(&self.layout, &server.name) {
                self.states.insert(server.name.clone(), State::Down("has not been started".to_owned()));
            } else {
                self.start(&server.name, None)?;
            }
        }
        Ok(())
    }

    fn start(&mut self, name: &str, rejoin: Option<u64>) -> Result<()> {
        let Some(server) = self.server(name).cloned() else { anyhow::bail!("unknown process {name}") };
        let (running, mut child) = process::spawn(&self.layout, &server, rejoin)?;
        let (sender, name, pid) = (self.sender.clone(), server.name.clone(), running.pid);
        self.states.insert(server.name, State::Up(running));
        tokio::spawn(async move {
            let status = child.wait().await.ok();
            // The receiver is gone once the cluster has stopped.
            let _ = sender.send(Event::Exited { name, pid, status }).await;
        });
        self.save_pids()
    }

    fn save_pids(&self) -> Result<()> {
        let pids: BTreeMap<&str, u32> = self.states.keys().map(|name| (name.as_str(), self.pid(name))).collect();
        files::write(&self.layout.pids(), &serde_json::to_vec(&pids)?)
    }

    fn server(&self, name: &str) -> Option<&Server> {
        self.plan.servers().find(|server| server.name == name)
    }

    /// Returns a child's process id, or 0 if it is down.
    pub(super) fn pid(&self, name: &str) -> u32 {
        match self.states.get(name) {
            Some(State::Up(running)) => running.pid,
            _ => 0,
        }
    }

    /// Waits for the next event. This method is cancel safe.
    pub(super) async fn event(&mut self) -> Option<Event> {
        self.events.recv().await
    }

    /// Handles an event, and returns the text to print, if any.
    pub(super) fn handle(&mut self, event: Event) -> Option<String> {
        match event {
            Event::Overdue { name, pid } => {
                match self.states.get(&name) {
                    Some(State::Up(running)) if running.pid == pid => running.kill(),
                    _ => {}
                }
                None
            }
            Event::Exited { name, pid, status } => {
                if self.pid(&name) != pid {
                    return None;
                }
                let reason = status.map_or_else(|| "ended".to_owned(), process::describe);
                self.states.insert(name.clone(), State::Down(reason.clone()));
                match self.restarts.remove(&name) {
                    Some((rejoin, reply)) => {
                        self.start_and_reply(&name, rejoin, reply);
                        None
                    }
                    None => Some(format!(
                        "{name} {reason}; restart it with: hansard dev restart {name}{}",
                        self.layout.flag()
                    )),
                }
            }
        }
    }

    /// Starts a child, stopping it first if it is running. Replies when the child is ready.
    pub(super) fn restart(&mut self, name: &str, rejoin: Option<u64>, reply: ReplySender) {
        if rejoin.is_some() && self.server(name).is_some_and(|server| server.role != Role::Node) {
            // The requesting command may have exited.
            let _ = reply.send(Err(format!("{name} is not a node; --rejoin applies only to nodes")));
            return;
        }
        match self.states.get(name) {
            Some(State::Up(running)) => {
                running.terminate();
                self.kill_after_grace_period(name.to_owned(), running.pid);
                self.restarts.insert(name.to_owned(), (rejoin, reply));
            }
            Some(State::Down(_)) => self.start_and_reply(name, rejoin, reply),
            // The requesting command may have exited.
            Some(State::Destroyed) => {
                drop(reply.send(Err(format!("{name} was permanently destroyed with its office"))))
            }
            None => drop(reply.send(Err(self.unknown_process_error(name)))),
        }
    }

    /// Kills a child, which stays down until it is restarted. Replies once it has exited and so released its data.
    pub(super) fn kill(&self, name: &str, reply: ReplySender) {
        let pid = self.pid(name);
        let done = match self.states.get(name) {
            Some(State::Up(running)) => {
                running.kill();
                Ok(format!("{name} was killed; restart it with: hansard dev restart {name}{}", self.layout.flag()))
            }
            Some(State::Down(reason)) => Err(format!("{name} is down: it {reason}")),
            Some(State::Destroyed) => Err(format!("{name} was destroyed with its office")),
            None => Err(self.unknown_process_error(name)),
        };
        tokio::spawn(async move {
            wait_for_exits(&[pid]).await;
            // The requesting command may have exited.
            let _ = reply.send(done);
        });
    }

    /// Permanently kills an office's children. The returned future waits for them to exit, and then deletes their data.
    pub(super) fn destroy_office(&mut self, office: &str) -> impl Future<Output = Result<()>> + use<> {
        let (mut pids, mut folders) = (Vec::new(), vec![self.layout.search_of(office)]);
        for server in self.plan.servers().filter(|server| server.site == office) {
            if let Some(State::Up(running)) = self.states.insert(server.name.clone(), State::Destroyed) {
                running.kill();
                pids.push(running.pid);
            }
            if let Some((_, reply)) = self.restarts.remove(&server.name) {
                // The requesting command may have exited.
                let _ = reply.send(Err(format!("{} was destroyed with its office", server.name)));
            }
            folders.push(self.layout.node_data(&server.name));
        }
        async move {
            wait_for_exits(&pids).await;
            for folder in folders.iter().filter(|folder| folder.exists()) {
                std::fs::remove_dir_all(folder).with_context(|| format!("cannot delete {}", folder.display()))?;
            }
            Ok(())
        }
    }

    fn unknown_process_error(&self, name: &str) -> String {
        let names: Vec<&str> = self.plan.servers().map(|server| server.name.as_str()).collect();
        format!("unknown process {name:?}; the processes are {}", names.join(", "))
    }

    fn start_and_reply(&mut self, name: &str, rejoin: Option<u64>, reply: ReplySender) {
        // Failed replies are ignored, because the requesting command may have exited.
        if let Err(error) = self.start(name, rejoin) {
            let _ = reply.send(Err(format!("{error:#}")));
            return;
        }
        let (pid, layout, name) = (self.pid(name), self.layout.clone(), name.to_owned());
        let Some(address) = self.server(&name).map(|server| server.address("metrics")) else {
            return;
        };
        tokio::spawn(async move {
            let deadline = Instant::now() + RESTART_TIMEOUT;
            while Instant::now() < deadline {
                if ready::is_ready(&address).await {
                    let _ = reply.send(Ok(format!("{name} is running (pid {pid})")));
                    return;
                }
                if !hansard_os::process::exists(pid) {
                    let log_tail = process::last_lines(&layout, &name, 8);
                    let _ = reply.send(Err(format!("{name} exited again; its last log lines are:\n{log_tail}")));
                    return;
                }
                tokio::time::sleep(ready::POLL_INTERVAL).await;
            }
            let log = layout.log(&name);
            let _ =
                reply.send(Err(format!("{name} is running (pid {pid}) but is not ready yet; see {}", log.display())));
        });
    }

    fn kill_after_grace_period(&self, name: String, pid: u32) {
        let sender = self.sender.clone();
        tokio::spawn(async move {
            tokio::time::sleep(GRACE_PERIOD).await;
            // The receiver is gone once the cluster has stopped.
            let _ = sender.send(Event::Overdue { name, pid }).await;
        });
    }

    pub(super) fn status(&self) -> Vec<ChildStatus> {
        let status_of = |server: &Server| ChildStatus {
            name: server.name.clone(),
            site: server.site.to_owned(),
            state: match self.states.get(&server.name) {
                Some(State::Up(_)) => "up".to_owned(),
                Some(State::Down(reason)) => format!("down: {reason}"),
                Some(State::Destroyed) => "down: burnt".to_owned(),
                None => "down: never started".to_owned(),
            },
            pid: self.pid(&server.name),
            address: server.address(if server.role == Role::Node { "rpc" } else { "grpc" }),
            metrics: server.metrics_url(),
            line: None,
        };
        self.plan.servers().map(status_of).collect()
    }

    /// Stops the routers and then the nodes. Kills processes that exceed the grace period.
    pub(super) async fn stop_all(&mut self) {
        let routers: Vec<String> = self.plan.routers.iter().map(|server| server.name.clone()).collect();
        let nodes: Vec<String> = self.plan.nodes.iter().map(|server| server.name.clone()).collect();
        for names in [routers, nodes] {
            self.stop(&names).await;
        }
        // The file lists the processes that the next start must wait for, and none are left.
        let _ = std::fs::remove_file(self.layout.pids());
    }

    async fn stop(&mut self, names: &[String]) {
        let all_down =
            |states: &BTreeMap<String, State>| names.iter().all(|name| !matches!(states.get(name), Some(State::Up(_))));
        for name in names {
            if let Some(State::Up(running)) = self.states.get(name) {
                running.terminate();
                self.kill_after_grace_period(name.clone(), running.pid);
            }
        }
        while !all_down(&self.states) {
            match self.events.recv().await {
                Some(Event::Exited { name, pid, status }) if self.pid(&name) == pid => {
                    let reason = status.map_or_else(|| "ended".to_owned(), process::describe);
                    self.states.insert(name, State::Down(reason));
                }
                Some(event @ Event::Overdue { .. }) => drop(self.handle(event)),
                Some(Event::Exited { .. }) => {}
                None => return,
            }
        }
    }
}

async fn wait_for_exits(pids: &[u32]) {
    while pids.iter().any(|pid| hansard_os::process::exists(*pid)) {
        tokio::time::sleep(ready::POLL_INTERVAL).await;
    }
}
