//! A node's syncs fail with an I/O error. The node must exit at once, without retrying.

use std::time::Duration;

use anyhow::{Context, Result};

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::host::network::namespace;
use crate::host::process::Process;
use crate::rig::Rig;

pub(super) const KIND: Kind = Kind {
    name: "io_error",
    lane: Lane::Disturb,
    needs: Needs::Node,
    seconds: 0..=5,
    draw: |_, _| Box::new(IoError { tracer: None }),
};

/// How long to wait for a sync to fail. Nodes sync constantly, so after this time the fault counts as indeterminate.
const INJECTION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a node may keep running after a failed sync.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

struct IoError {
    tracer: Option<Process>,
}

impl Fault for IoError {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let pid = slot.process.pid().context("the process has just exited")?.to_string();
        let strace_log = rig.paths.logs.join(format!("{}.strace", slot.name));
        // Remove the output of an earlier fault, if there is any.
        let _ = std::fs::remove_file(&strace_log);
        let path = strace_log.display().to_string();
        let inject = "inject=fdatasync,fsync:error=EIO";
        let tracer = Process {
            namespace: namespace(&slot.name),
            command: ["strace", "-f", "-p", &pid, "-o", &path, "-e", "trace=fdatasync,fsync", "-e", inject]
                .map(str::to_owned)
                .to_vec(),
            environment: Default::default(),
            cgroups: vec![],
            log: rig.paths.logs.join("strace.log"),
            child: None.into(),
        };
        tracer.start()?;
        self.tracer = Some(tracer);
        let failed = || std::fs::read_to_string(&strace_log).is_ok_and(|text| text.contains("INJECTED"));
        if !rig.wait(INJECTION_TIMEOUT, failed) {
            return Ok(Outcome::Indeterminate(format!("{} has synced nothing", slot.name)));
        }
        if !rig.wait(EXIT_TIMEOUT, || slot.process.pid().is_none() || slot.process.take_exit_status().is_some())
            && !rig.is_aborted()
        {
            rig.journal.fail(format!("{} keeps running after a failed sync", slot.name));
        }
        Ok(Outcome::Installed(slot.name.clone()))
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        if let Some(tracer) = self.tracer.take() {
            tracer.stop(EXIT_TIMEOUT)?;
        }
        claimed_node(rig, nodes)?.process.start()
    }
}
