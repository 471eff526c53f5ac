//! Counts the instructions of the hot paths by running fixed workloads under callgrind, and compares them with the
//! baseline in `figures.txt`. The counts do not depend on the machine's load, so they reveal changes of a few per cent
//! that timing would miss.
//!
//! `hansard-instructions` compares, and `hansard-instructions --write` updates the baseline.

mod callgrind;
mod environment;
mod figures;
mod meta;
mod rules;
mod workload;
mod workloads;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Parser;

use figures::{Figures, Verdict};

#[derive(Parser)]
#[command(about = "Counts the instructions of the hot paths and compares them with a baseline")]
struct Args {
    /// Save the measured counts as the new baseline.
    #[arg(long)]
    write: bool,
    /// The baseline file.
    #[arg(long, default_value = "tests/instructions/figures.txt", value_name = "FILE")]
    figures: PathBuf,
    /// Run the workloads. Used internally, under callgrind.
    #[arg(long, hide = true)]
    run: bool,
}

fn main() -> Result<ExitCode> {
    let args = Args::parse();
    if args.run {
        workload::run_all(workloads::ALL.iter().chain(rules::ALL).chain(meta::ALL));
        return Ok(ExitCode::SUCCESS);
    }
    if !cfg!(target_arch = "x86_64") {
        println!("SKIPPED: the recorded instruction counts are for x86-64");
        return Ok(ExitCode::SUCCESS);
    }
    let found = callgrind::count()?;
    meta::check_flat(&found)?;
    if args.write {
        std::fs::write(&args.figures, found.to_text())
            .with_context(|| format!("cannot write {}", args.figures.display()))?;
        println!("{}wrote {}", found.to_text(), args.figures.display());
        return Ok(ExitCode::SUCCESS);
    }
    let text = std::fs::read_to_string(&args.figures)
        .with_context(|| format!("cannot read {}; run it where the repository is", args.figures.display()))?;
    let known = Figures::from_text(&text).context("parsing the baseline")?;
    print!("{}", found.table(&known));
    let verdict = found.verdict(&known);
    let label = if matches!(verdict, Verdict::Elsewhere { .. }) { "SKIPPED" } else { "instructions" };
    println!("{label}: {verdict}");
    Ok(if matches!(verdict, Verdict::More(_)) { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}
