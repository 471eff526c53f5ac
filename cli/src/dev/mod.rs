//! `hansard dev`: a cluster of processes on this machine.

mod ca;
mod control;
mod layout;
mod offices;
mod people;
mod plan;
mod ports;
mod process;
mod ready;
mod run;
mod screen;
mod supervisor;
mod wait;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Subcommand};
pub(crate) use layout::Layout;

use self::control::OfficeCommand;
use crate::exit::Exit;
use crate::output::{Output, print};

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct DevArgs {
    #[command(subcommand)]
    command: Option<DevCommand>,
    #[command(flatten)]
    run: RunArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// The number of nodes. They are assigned in turn to the sites boston, denver and bangalore.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=64), value_name = "N")]
    nodes: u16,
    /// The number of routers. They are assigned in turn to the sites boston and denver.
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u16).range(1..=64), value_name = "N")]
    routers: u16,
    /// Place the last N routers in the DMZ, where external users can also sign in.
    #[arg(long, default_value_t = 0, value_name = "N")]
    dmz_routers: u16,
    /// Simulate three offices (boston, denver, bangalore) with round-trip times of 40, 220 and 240 ms. Each has two
    /// nodes, a router and its own rooms. Test failures with `hansard dev partition`, `join` and `burn`.
    #[arg(long, conflicts_with_all = ["nodes", "routers", "dmz_routers"])]
    offices: bool,
    /// The number of shards in a new cluster (4 by default with --offices). Ignored for an existing cluster.
    #[arg(long, default_value_t = 12, default_value_if("offices", "true", "4"))]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=256), value_name = "N")]
    shards: u16,
    /// Permanently mark a new cluster as a load-test cluster, and raise the router limits for a million users. The
    /// ready file then includes a token for trunks (multiplexed sessions). Fails on a cluster created without this
    /// flag.
    #[arg(long)]
    for_load_tests: bool,
    /// Encrypt the nodes' data and their backups. The key is `dev/cluster.key` in the data directory; pass it to
    /// `backup verify` and `backup restore` with --cluster-key. Encryption stays on at later starts.
    #[arg(long)]
    sealed: bool,
    /// Disable the search index, which uses some CPU for each message.
    #[arg(long)]
    no_search: bool,
    /// Disable file attachments and their workers, which read every message.
    #[arg(long, conflicts_with = "scanner")]
    no_files: bool,
    /// Scan files for viruses before users can open them: a clamd socket such as /run/clamav/clamd.ctl,
    /// clamd://HOST:3310, or icap://HOST:1344/SERVICE [default: no scanning].
    #[arg(long, value_name = "SCANNER")]
    scanner: Option<hansard_antivirus::Address>,
    /// Add a line to the routers' settings, such as 'call_url = "https://meet.example.com/{meeting}"'; may be repeated.
    #[arg(long, value_name = "TOML")]
    router_setting: Vec<String>,
    /// Add a line to the nodes' settings, such as 'block_cache_bytes = 8388608'; may be repeated.
    #[arg(long, value_name = "TOML")]
    node_setting: Vec<String>,
    /// Disable the push worker, which contacts the push services of browsers that enable notifications.
    #[arg(long, conflicts_with = "push_setting")]
    no_push: bool,
    /// Add a line to the push worker's settings, such as 'proxy = "http://proxy.example.com:3128"'; may be repeated.
    #[arg(long, value_name = "TOML")]
    push_setting: Vec<String>,
    #[command(flatten)]
    place: DataDirArgs,
    /// Write addresses, process ids and tokens to this JSON file when the cluster is ready.
    #[arg(long, value_name = "FILE")]
    ready_file: Option<PathBuf>,
    /// Stop the cluster when standard input closes. Intended for programs that start it with a pipe.
    #[arg(long)]
    exit_with_parent: bool,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct DataDirArgs {
    /// The data directory. Delete it to discard all data and start with an empty cluster.
    #[arg(long, default_value = "./data", value_name = "DIR")]
    data: PathBuf,
}

#[derive(Debug, Subcommand)]
enum DevCommand {
    /// Start or restart a process, and wait until it is ready.
    Restart {
        /// The process, such as node2 or router1.
        name: String,
        /// Pass --rejoin to the node. If its data belongs to this node id, it moves the data aside and starts as a new
        /// node.
        #[arg(long, value_name = "NODE_ID")]
        rejoin: Option<u64>,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Kill a process to simulate a crash. It stays down until you restart it.
    Kill {
        /// The process, such as node2 or router1.
        name: String,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Simulate a network partition: isolate an office, or block one of its links.
    ///
    /// Traffic is blocked silently while demo users send messages on both sides. End the partition with `hansard dev
    /// join`.
    #[command(name = "partition", alias = "cut")]
    Cut {
        /// The office: boston, denver or bangalore.
        office: String,
        /// Block only the link to this other office.
        #[arg(long, value_name = "OTHER")]
        from: Option<String>,
        /// Block only the traffic that OTHER sends to OFFICE. Requires --from.
        #[arg(long, requires = "from")]
        one_way: bool,
        /// Do not send demo messages.
        #[arg(long)]
        quiet: bool,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Repair all links of an office, and verify the demo messages acknowledged during the partition.
    Join {
        /// The isolated office, or either end of a failed link.
        office: String,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Destroy an office permanently: kill its processes and delete their data.
    Burn {
        /// The office: boston, denver or bangalore.
        office: String,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Show the processes of the running cluster.
    Status {
        #[command(flatten)]
        place: DataDirArgs,
        /// The output format.
        #[arg(long, value_enum, default_value_t)]
        output: Output,
    },
    /// Wait until every running node and router has applied all writes that were acknowledged so far.
    Wait {
        /// Fail if a process is still behind after this time.
        #[arg(long, default_value = "60s", value_parser = crate::parse::duration::parse, value_name = "DURATION")]
        timeout: Duration,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Print shell commands that connect the CLI as a user: eval "$(hansard dev env alice)".
    Env {
        /// The user: alice (an operator, in boston), bob (in denver), or any other name to create a new user.
        person: String,
        /// The office to connect to, in a cluster started with --offices [default: the user's own office, or boston for
        /// a new user].
        #[arg(long, value_name = "OFFICE")]
        office: Option<String>,
        #[command(flatten)]
        place: DataDirArgs,
    },
}

/// Runs the cluster, or sends a subcommand to the running cluster.
pub(crate) async fn run(args: DevArgs) -> Result<Exit> {
    match args.command {
        None => run::run(args.run).await?,
        Some(DevCommand::Restart { name, rejoin, place }) => {
            print::line(&control::restart(&Layout::new(&place.data), &name, rejoin).await?)?;
        }
        Some(DevCommand::Kill { name, place }) => {
            print::line(&control::kill(&Layout::new(&place.data), &name).await?)?;
        }
        Some(DevCommand::Cut { office, from, one_way, quiet, place }) => {
            let command = match from {
                Some(from) => OfficeCommand::CutLink { from, one_way, quiet },
                None => OfficeCommand::Cut { quiet },
            };
            print::line(&control::office(&Layout::new(&place.data), office, command).await?)?;
        }
        Some(DevCommand::Join { office, place }) => {
            print::line(&control::office(&Layout::new(&place.data), office, OfficeCommand::Join).await?)?;
        }
        Some(DevCommand::Burn { office, place }) => {
            print::line(&control::office(&Layout::new(&place.data), office, OfficeCommand::Burn).await?)?;
        }
        Some(DevCommand::Status { place, output }) => {
            screen::status(&control::status(&Layout::new(&place.data)).await?, output)?;
        }
        Some(DevCommand::Wait { timeout, place }) => {
            wait::until_applied(&control::status(&Layout::new(&place.data)).await?, timeout).await?;
        }
        Some(DevCommand::Env { person, office, place }) => {
            print::line(&people::environment(&place.data, &person, office.as_deref()).await?)?;
        }
    }
    Ok(Exit::Ok)
}
