//! Load tests over the client SDK, which check correctness in the same run.
//!
//! To keep the results realistic, data is on a real disk and payloads are random. Latency is measured from the intended
//! send time, warm-up is excluded, the final drain is included, and every acked message is read back.
//!
//! One thread generates the load, so that it takes as little CPU as possible from servers on the same machine. The
//! report warns if that thread is the bottleneck.

mod append;
mod args;
mod connect;
mod dev;
mod disk;
mod failover;
mod fanout;
mod fill;
mod grow;
mod history;
mod latency;
mod ledger;
mod meter;
mod payload;
mod preload;
mod process;
mod readback;
mod readers;
mod recovery;
mod report;
pub mod results;
mod scrape;
mod search;
mod target;
mod transcript;
mod users;
mod work;

use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::Result;

pub use args::{
    AppendArgs, ConnectArgs, FailoverArgs, FanoutArgs, FillArgs, GrowArgs, HistoryArgs, LoadCommand, Output,
    RecoveryArgs, SearchArgs,
};
pub use scrape::metrics_page;

/// The client name that sessions report.
const AGENT: &str = concat!("hansard-load/", env!("CARGO_PKG_VERSION"));

/// Runs a load test and prints its report. Returns whether all correctness checks and thresholds passed. Stops any
/// processes that it started, even after Ctrl-C.
pub fn run(command: LoadCommand) -> Result<bool> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        match command {
            LoadCommand::Append(args) => append::run(args).await,
            LoadCommand::Fanout(args) => fanout::run(args).await,
            LoadCommand::Connect(args) => connect::run(args).await,
            LoadCommand::Failover(args) => failover::run(args).await,
            LoadCommand::Grow(args) => grow::run(args).await,
            LoadCommand::History(args) => history::run(args).await,
            LoadCommand::Recovery(args) => recovery::run(args).await,
            LoadCommand::Search(args) => search::run(args).await,
            LoadCommand::Fill(args) => users::fill(args).await,
            LoadCommand::Users(args) => users::run(*args).await,
            LoadCommand::Scenario(args) => users::print_scenario(&args).map(|()| true),
            LoadCommand::Worker(args) => users::work(args).await.map(|()| true),
            LoadCommand::Report(args) => results::rerender(&args).map(|()| true),
            LoadCommand::Compare(args) => results::compare(&args),
        }
    })
}

/// Locks `mutex`, even if a thread panicked while holding it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
