//! An additional router for a cluster, with its own settings.

use std::{
    path::PathBuf,
    process::{Child, Command, Stdio},
    sync::atomic::{AtomicU64, Ordering},
    time::Instant,
};

use serde_json::Value;

use super::{Cluster, TEST_TIMEOUT, cluster::Router, hansard, ready};

/// A running `hansard router`, which is killed on drop.
pub struct ExtraRouter {
    child: Child,
    pub router: Router,
}

impl ExtraRouter {
    /// Builds the router's command from the settings of the cluster's first router, free ports, and `args`. These may
    /// name other settings.
    pub fn command(cluster: &Cluster, args: &[&str]) -> Command {
        let mut command = hansard();
        command.arg("router");
        if !args.contains(&"--config") {
            command.arg("--config").arg(cluster.data().join("dev/router1.toml"));
        }
        for listen in ["--grpc-listen", "--ws-listen", "--metrics-listen"] {
            if !args.contains(&listen) {
                command.args([listen, "127.0.0.1:0"]);
            }
        }
        command.args(args);
        command
    }

    /// Starts the router, and waits until it is ready.
    pub fn start(cluster: &Cluster, args: &[&str]) -> ExtraRouter {
        ExtraRouter::start_with(cluster, args, &[])
    }

    /// Like [`ExtraRouter::start`], with environment variables.
    pub fn start_with(cluster: &Cluster, args: &[&str], variables: &[(&str, &str)]) -> ExtraRouter {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        let log = cluster.data().join(format!("logs/extra{}.log", NEXT.fetch_add(1, Ordering::Relaxed)));
        let mut command = ExtraRouter::command(cluster, args);
        command.envs(variables.iter().copied());
        command.arg("--exit-with-parent").stdin(Stdio::piped()).stdout(Stdio::null());
        let mut child = command.stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap();
        let deadline = Instant::now() + TEST_TIMEOUT;
        let address = loop {
            if let Some(address) = addresses(&log) {
                break address;
            }
            let exited = child.try_wait().unwrap();
            if exited.is_some() || Instant::now() > deadline {
                let _ = child.kill();
                panic!("the router does not run ({exited:?}): {}", std::fs::read_to_string(&log).unwrap_or_default());
            }
            std::thread::sleep(std::time::Duration::from_millis(20));
        };
        let address_of = |name: &str| address[name].as_str().expect("an address").to_owned();
        let tls = args.contains(&"--client-tls-cert");
        let (http, ws) = if tls { ("https", "wss") } else { ("http", "ws") };
        let router = Router {
            site: String::new(),
            grpc: format!("{http}://{}", address_of("grpc")),
            ws: format!("{ws}://{}/v1/connect", address_of("ws")),
            url: format!("{http}://{}", address_of("ws")),
            metrics: format!("http://{}/metrics", address_of("metrics")),
            pid: child.id(),
        };
        while !ready(&router.metrics) {
            assert!(Instant::now() < deadline, "the router never gets ready");
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        ExtraRouter { child, router }
    }
}

impl Drop for ExtraRouter {
    fn drop(&mut self) {
        // No test needs a graceful drain here.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the log line in which a router reports its listen addresses.
fn addresses(log: &PathBuf) -> Option<Value> {
    let text = std::fs::read_to_string(log).ok()?;
    let line = text.lines().find(|line| line.contains("\"router runs\""))?;
    serde_json::from_str(line).ok()
}
