//! The host mechanisms used to inject faults: namespaces, filesystems, control groups and processes.

pub(crate) mod cgroup;
pub(crate) mod clean;
pub(crate) mod network;
pub(crate) mod process;
pub(crate) mod shell;
pub(crate) mod sys;
pub(crate) mod volume;
pub(crate) mod wan;

/// The name prefix of everything that a run creates on the machine, so that the next run can clean up after it.
pub(crate) const PREFIX: &str = "hchaos";
