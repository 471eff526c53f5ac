//! The `hansard` binary: parses arguments, calls the other crates, and prints their results.

mod args;
mod audit;
mod backups;
mod client;
mod connect;
mod dev;
mod exit;
mod import;
mod local_node;
mod lookup;
mod output;
mod pages;
mod parse;
mod serve;
mod settings;
mod token;
mod tools;
mod worker;

use std::process::ExitCode;

use anyhow::Result;
use args::Command;
use exit::Exit;
// Rust links a dependency only if it is named.
use hansard_allocator as _;
use output::print;

#[cfg(not(test))]
const _: () = assert!(!hansard_domain::bug::PLANTED, "bugs that are planted for the simulation must not ship");

fn main() -> ExitCode {
    // clap exits by itself, with status 2 for a usage error and 0 for `--help`.
    let cli = args::parse();
    match run(cli.command) {
        Ok(exit) => exit.into(),
        Err(error) if error.is::<print::ReaderGone>() => Exit::Ok.into(),
        Err(error) => {
            let exit = exit::exit_code(&error);
            eprintln!("hansard: {error:#}");
            if let Some(advice) = client::advice(&error) {
                eprintln!("  {advice}");
            }
            exit.into()
        }
    }
}

fn run(command: Command) -> Result<Exit> {
    match command {
        Command::Node(args) => runtime(serve::node::run(*args)),
        Command::Router(args) => runtime(serve::router::run(*args)),
        Command::Backup(command) => runtime(backups::run(command)),
        Command::Recover(args) => runtime(backups::recover(*args)),
        Command::RecoverOffice(args) => runtime(backups::recover_office(*args)),
        Command::Dev(args) => runtime(dev::run(args)),
        Command::Worker(command) => runtime(worker::run(command)),
        Command::Token(command) => runtime(token::run(command)),
        Command::Key(command) => tools::key::run(command),
        Command::Kubernetes(command) => runtime(async { hansard_kubernetes::run(command).await.map(|()| Exit::Ok) }),
        Command::Client(command) => runtime(client::run(command)),
        Command::Audit(command) => runtime(audit::run(command)),
        Command::Import(args) => runtime(import::run(*args)),
        Command::Debug(command) => runtime(tools::debug::run(command)),
        Command::Load(command) => tools::load::run(command),
        Command::Proto(command) => tools::proto::run(command),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut args::command(), "hansard", &mut script);
            print::line(String::from_utf8(script)?.trim_end())?;
            Ok(Exit::Ok)
        }
    }
}

fn runtime(work: impl Future<Output = Result<Exit>>) -> Result<Exit> {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    if cfg!(debug_assertions) {
        // Unoptimised code keeps several copies of each large future on the stack.
        builder.thread_stack_size(16 << 20);
    }
    builder.enable_all().build()?.block_on(work)
}
