//! The command tree that clap parses.

mod examples;
mod groups;
#[cfg(test)]
mod manual;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use hansard_kubernetes::KubernetesCommand;
use hansard_loadtest::LoadCommand;

use crate::audit::AuditCommand;
use crate::backups::{BackupCommand, RecoverArgs, RecoverOfficeArgs};
use crate::client::ClientCommand;
use crate::dev::DevArgs;
use crate::exit;
use crate::import::ImportArgs;
use crate::serve::{NodeArgs, RouterArgs};
use crate::token::TokenCommand;
use crate::tools::debug::DebugCommand;
use crate::tools::key::KeyCommand;
use crate::tools::proto::ProtoCommand;
use crate::worker::WorkerCommand;

/// The command tree, with its examples and its grouped help.
pub(crate) fn command() -> clap::Command {
    groups::apply(examples::apply(Cli::command()))
}

/// Parses the process's arguments. Exits after printing help or a usage error.
pub(crate) fn parse() -> Cli {
    Cli::from_arg_matches(&command().get_matches()).unwrap_or_else(|error| error.format(&mut command()).exit())
}

/// Self-hosted company chat that stores every message in a replicated audit log.
#[derive(Debug, Parser)]
#[command(name = "hansard", version, max_term_width = groups::MAX_WIDTH, after_help = exit::HELP)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a node, which stores and replicates shards of the audit log.
    ///
    /// Flags override environment variables (such as HANSARD_LISTEN), which override the TOML file given by --config.
    /// Unknown settings are an error.
    Node(Box<NodeArgs>),
    /// Run a router, the stateless server that clients connect to.
    ///
    /// Flags override environment variables (such as HANSARD_NODES), which override the TOML file given by --config.
    /// Unknown settings are an error.
    Router(Box<RouterArgs>),
    /// Run a worker for exports, backups, search, virus scanning, notifications or webhooks.
    ///
    /// Workers read the audit log directly from the nodes, and authenticate with a worker certificate.
    ///
    /// Flags override environment variables (such as HANSARD_NODES), which override the TOML file given by --config.
    /// Unknown settings are an error.
    #[command(subcommand)]
    Worker(WorkerCommand),
    /// Create, list, verify and restore backups.
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Rebuild a cluster from the surviving disks after permanently losing most nodes.
    ///
    /// WARNING: messages and other changes that were stored only on the lost nodes are lost. If you can still start a
    /// majority of the nodes, do that instead.
    ///
    /// Run this on the machine of the new cluster's first node, with that node's settings and an empty data directory.
    /// The first run changes nothing: it reports what would be lost and prints a confirmation code. To proceed, run it
    /// again with --accept CODE.
    Recover(Box<RecoverArgs>),
    /// Recover lost messages from an office's disks after a forced failover.
    ///
    /// Run this on the machine of a running node, with that node's settings (--config). It also replays deletions,
    /// member removals and revocations. Running it again duplicates nothing. Exits with status 3 if some changes could
    /// not be recovered.
    RecoverOffice(Box<RecoverOfficeArgs>),
    /// Run a development cluster on this machine.
    ///
    /// Starts nodes and routers on the loopback interface, generates their certificates and tokens, and runs until you
    /// press Ctrl-C. All state is kept in the data directory and reused at the next start. Use the subcommands from a
    /// second terminal to control the running cluster.
    Dev(DevArgs),
    /// Create, list and revoke access tokens.
    #[command(subcommand)]
    Token(TokenCommand),
    /// Manage certificates, and the keys for encryption at rest and for Web Push.
    #[command(subcommand)]
    Key(KeyCommand),
    /// Run a Job of the Helm chart.
    ///
    /// The chart runs these commands in its own pods. Change the chart's values instead of running them yourself.
    #[command(subcommand)]
    Kubernetes(KubernetesCommand),
    #[command(flatten)]
    Client(ClientCommand),
    /// Manage cases, legal holds, retention and erasure, and verify the audit log.
    #[command(subcommand)]
    Audit(AuditCommand),
    /// Import the history of Slack or Mattermost.
    ///
    /// Check the export with `import check`, and request its import with `import request`. When a second operator has
    /// approved it, run `hansard import FILE` with the same options. If it stops, run it again: it continues, and adds
    /// nothing twice. Imported messages are marked as imported, and notify no user.
    ///
    /// Exits with status 0 when the import has finished, even if its report lists items that were left out. Exits with
    /// status 1 if the export is damaged or the run is interrupted, and with status 3 if the import is not approved.
    Import(Box<ImportArgs>),
    /// Collect diagnostics for a support request.
    #[command(subcommand)]
    Debug(DebugCommand),
    /// Run a load test, and check that every message arrives once and in order.
    #[command(subcommand)]
    Load(LoadCommand),
    /// Export the .proto files for writing a client in another language.
    #[command(subcommand)]
    Proto(ProtoCommand),
    /// Print a shell completion script.
    Completions {
        /// The shell to generate the script for.
        shell: Shell,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_tree_passes_clap_assertions() {
        command().debug_assert();
    }

    /// clap checks this only with debug assertions, which the local build lacks.
    #[test]
    fn no_command_defines_an_argument_twice() {
        fn check(command: &clap::Command) {
            let mut seen = std::collections::BTreeSet::new();
            for argument in command.get_arguments() {
                let flags = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
                for name in flags.map(|flag| format!("--{flag}")).chain([argument.get_id().to_string()]) {
                    assert!(seen.insert(name.clone()), "{} has {name} twice", command.get_name());
                }
            }
            command.get_subcommands().for_each(check);
        }
        let mut root = command();
        root.build();
        check(&root);
    }

    #[test]
    fn old_names_parse_like_the_new_ones_and_are_hidden() {
        for (parent, new, old, rest) in [
            ("", "avatar", "face", "remove"),
            ("operator", "approve", "confirm", "7"),
            ("operator", "trust-clocks", "believe-clocks", ""),
            ("policy", "dry-run", "rehearse", "policy.toml"),
            ("audit", "partitions", "cuts", ""),
            ("cluster", "failover", "rescue", "denver"),
            ("dev", "partition", "cut", "denver"),
            ("cluster office set", "--lease", "--alone", "1h denver"),
            ("cluster office set", "--offsite-ack", "--beyond", "false denver"),
            ("audit export", "--mask", "--blacken", "a.csv --collection c --folder f"),
        ] {
            let run = |name: &str| {
                let line = format!("hansard {parent} {name} {rest}");
                command().try_get_matches_from(line.split_whitespace())
            };
            let parsed = |name: &str| format!("{:?}", Cli::from_arg_matches(&run(name).unwrap()).unwrap());
            assert_eq!(parsed(new), parsed(old));
            let help = run("--help").unwrap_err().to_string();
            let shows = |name: &str| help.split([' ', '\n', ']']).any(|word| word == name);
            assert!(shows(new) && !shows(old), "{help}");
        }
    }

    #[test]
    fn every_command_and_flag_has_help_text() {
        fn check(command: &clap::Command) {
            let name = command.get_name();
            assert!(command.get_about().is_some(), "{name} has no help");
            for argument in command.get_arguments() {
                assert!(argument.get_help().is_some(), "{name} {} has no help", argument.get_id());
            }
            command.get_subcommands().for_each(check);
        }
        Cli::command().get_subcommands().for_each(check);
    }
}
