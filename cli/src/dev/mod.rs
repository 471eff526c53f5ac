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
    /// How many nodes; they stand in boston, denver and bangalore in turn.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=64), value_name = "N")]
    nodes: u16,
    /// How many routers; they stand in boston and denver in turn.
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u16).range(1..=64), value_name = "N")]
    routers: u16,
    /// How many of the routers, the last ones, stand in the DMZ, where people from outside the company sign in as well.
    #[arg(long, default_value_t = 0, value_name = "N")]
    dmz_routers: u16,
    /// Run two nodes and a router in each of boston, denver and bangalore, 40, 220 and 240 ms apart, with rooms
    /// that are at home there. `hansard dev cut`, `join` and `burn` then show what an office survives.
    #[arg(long, conflicts_with_all = ["nodes", "routers", "dmz_routers"])]
    offices: bool,
    /// How many shards to found the cluster with, with --offices 4; an existing cluster keeps its own.
    #[arg(long, default_value_t = 12, default_value_if("offices", "true", "4"))]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=256), value_name = "N")]
    shards: u16,
    /// Found the cluster for load tests, for good, and raise the routers' limits for a million people. The ready file
    /// then has a token for trunks. Data that was founded otherwise is refused.
    #[arg(long)]
    for_load_tests: bool,
    /// Seal what the nodes store, with a key that is kept under the data directory. It stays so at later starts.
    #[arg(long)]
    sealed: bool,
    /// Run without an index for searches, which costs some CPU for each message.
    #[arg(long)]
    no_search: bool,
    /// Run without files, whose workers read each message.
    #[arg(long, conflicts_with = "scanner")]
    no_files: bool,
    /// Have files looked into before anybody can open them: by clamd's socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or
    /// icap://HOST:1344/SERVICE. Else each can be opened at once.
    #[arg(long, value_name = "SCANNER")]
    scanner: Option<hansard_antivirus::Address>,
    /// Add a line to the routers' settings, such as 'call_url = "https://meet.example.com/{meeting}"'; may be repeated.
    #[arg(long, value_name = "TOML")]
    router_setting: Vec<String>,
    /// Add a line to the nodes' settings, such as 'block_cache_bytes = 8388608'; may be repeated.
    #[arg(long, value_name = "TOML")]
    node_setting: Vec<String>,
    /// Run without the push worker, which calls the push services of browsers that switch notifications on.
    #[arg(long, conflicts_with = "push_setting")]
    no_push: bool,
    /// Add a line to the push worker's settings, such as 'proxy = "http://proxy.example.com:3128"'; may be repeated.
    #[arg(long, value_name = "TOML")]
    push_setting: Vec<String>,
    #[command(flatten)]
    place: DataDirArgs,
    /// Write addresses, process ids and tokens to this file (JSON) once the cluster serves.
    #[arg(long, value_name = "FILE")]
    ready_file: Option<PathBuf>,
    /// End, with the whole cluster, when standard input ends; for programs that start a cluster through a pipe.
    #[arg(long)]
    exit_with_parent: bool,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct DataDirArgs {
    /// The data directory. Remove it to begin anew.
    #[arg(long, default_value = "./data", value_name = "DIR")]
    data: PathBuf,
}

#[derive(Debug, Subcommand)]
enum DevCommand {
    /// Start a process that died, or stop and start one that runs; returns when it is ready.
    Restart {
        /// The process, such as node2 or router1.
        name: String,
        /// Start a node with --rejoin and this id: anew if its data is that node's, which is put aside.
        #[arg(long, value_name = "NODE_ID")]
        rejoin: Option<u64>,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Kill a process, as a crash would; it stays down until it is restarted.
    Kill {
        /// The process, such as node2 or router1.
        name: String,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Isolate an office, or cut one of its links. Traffic is blocked silently, while demo users write on both sides.
    Cut {
        /// boston, denver or bangalore.
        office: String,
        /// Cut only the link to this other office.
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
    /// Repair all links of an office, and verify the demo messages that were acknowledged meanwhile.
    Join {
        /// The isolated office, or either end of a failed link.
        office: String,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Destroy an office permanently: kill its processes and delete their data.
    Burn {
        /// boston, denver or bangalore.
        office: String,
        #[command(flatten)]
        place: DataDirArgs,
    },
    /// Show the processes of the running cluster.
    Status {
        #[command(flatten)]
        place: DataDirArgs,
        /// How to write them.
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
    /// Print shell lines that make this shell speak for a person: eval "$(hansard dev env alice)".
    Env {
        /// alice (boston first, an operator), bob (denver first), or anybody else, who is new then.
        person: String,
        /// With `hansard dev --offices`: where they sit [default: in their own office; somebody new in boston].
        #[arg(long, value_name = "OFFICE")]
        office: Option<String>,
        #[command(flatten)]
        place: DataDirArgs,
    },
}

/// Runs the cluster, or talks to the one that runs.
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
