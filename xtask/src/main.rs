//! Prints one finding per line, and fails if there are any. `xtask promises` lists each promise with its tests instead.

use std::{
    env,
    io::{self, ErrorKind, Write},
    process::ExitCode,
};

use anyhow::bail;
use xtask::{checks, tree::Tree};

fn main() -> anyhow::Result<ExitCode> {
    let arguments: Vec<_> = env::args_os().skip(1).collect();
    let tree = Tree::read(&Tree::root())?;
    match arguments.as_slice() {
        [] => Ok(print_findings(&tree)),
        [command] if command == "promises" => print_promises(&tree),
        _ => bail!("usage: xtask [promises]"),
    }
}

fn print_findings(tree: &Tree) -> ExitCode {
    let findings = checks::all(tree);
    for finding in &findings {
        println!("{finding}");
    }
    if findings.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn print_promises(tree: &Tree) -> anyhow::Result<ExitCode> {
    let mut out = io::stdout().lock();
    match checks::promises::list(tree).iter().try_for_each(|promise| writeln!(out, "{promise}")) {
        // The list is long, so its reader is often `head` or a pager, which may stop early.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error.into()),
        _ => Ok(ExitCode::SUCCESS),
    }
}
