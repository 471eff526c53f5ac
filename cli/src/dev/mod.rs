//! `hansard dev`: a cluster of processes on this machine.

mod start;

use std::time::Duration;

use anyhow::Result;
use clap::{Args, Subcommand};
use comfy_table::Table;
use comfy_table::presets::NOTHING;
use hansard_dev::control::{self, OfficeCommand};
use hansard_dev::{ChildStatus, Layout, environment, until_applied};

use self::start::{DataDirArgs, RunArgs};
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
        None => start::run(args.run).await?,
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
            print_status(&control::status(&Layout::new(&place.data)).await?, output)?;
        }
        Some(DevCommand::Wait { timeout, place }) => {
            until_applied(&control::status(&Layout::new(&place.data)).await?, timeout).await?;
        }
        Some(DevCommand::Env { person, office, place }) => {
            print::line(&environment(&place.data, &person, office.as_deref()).await?)?;
        }
    }
    Ok(Exit::Ok)
}

fn print_status(children: &[ChildStatus], output: Output) -> Result<()> {
    // A closed standard output is not an error here.
    let print_line = |text: &str| drop(print::line(text));
    match output {
        Output::Json => children.iter().try_for_each(|child| {
            print_line(&serde_json::to_string(child)?);
            Ok(())
        }),
        Output::Table => {
            let mut table = Table::new();
            let line = children.iter().any(|child| child.line.is_some()).then_some("LINE");
            table.load_style(NOTHING).set_header(["NAME", "SITE", "PID", "ADDRESS", "STATE"].into_iter().chain(line));
            for child in children {
                let pid = if child.pid == 0 { "-".to_owned() } else { child.pid.to_string() };
                table.add_row(
                    [&child.name, &child.site, &pid, &child.address, &child.state].into_iter().chain(&child.line),
                );
            }
            print_line(&table.to_string());
            Ok(())
        }
    }
}
