//! Restarts this process without a supervisor.

use std::os::unix::process::CommandExt;
use std::process::Command;
use std::{env, io};

/// Runs the program again, with the same arguments and process id. Returns only if that fails.
pub fn restart() -> io::Error {
    env::current_exe().map_or_else(|error| error, |program| Command::new(program).args(env::args_os().skip(1)).exec())
}
