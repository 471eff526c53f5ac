//! The short Jobs that the Helm chart runs instead of a Kubernetes operator (ADR 64). Each reads its state from the
//! namespace, so it can be interrupted at any point and run again.
//!
//! | module | purpose |
//! |---|---|
//! | `api` | a minimal client of the Kubernetes API |
//! | `authority` | the CA, its certificates and the steps of its replacement, without I/O |
//! | `folder` | the same CA in a directory, for installations without Kubernetes |
//! | `secrets` | creates, renews and rotates the Secrets |
//! | `volumes` | finds and grows the nodes' volumes |
//! | `restore` | restores a backup into an empty namespace, once |
//! | `rollout` | replaces pods one at a time |
//! | `command` | the subcommands of `hansard kubernetes` |

mod api;
mod authority;
mod command;
mod fixed_values;
mod folder;
mod progress;
mod restore;
mod rollout;
mod secrets;
mod volumes;

pub use command::{KubernetesCommand, run};
pub use folder::{CertificatesArgs, write_certificates};
