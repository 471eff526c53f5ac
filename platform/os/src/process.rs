//! Information about this process and others.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::Command;
use std::{fs, io};

use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};

/// Returns a path that runs this program again. On Linux, it runs the same binary even if the file has been replaced.
pub fn own_program() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { std::env::current_exe() }
}

/// Returns whether a process with this id exists.
pub fn exists(pid: u32) -> bool {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    pid.is_some_and(|pid| test_kill_process(pid) != Err(Errno::SRCH))
}

/// Returns whether a process is running, and was started with this argument.
pub fn has_argument(pid: u32, argument: &OsStr) -> bool {
    if cfg!(target_os = "linux") {
        let arguments = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        return arguments.split(|byte| *byte == 0).any(|found| found == argument.as_encoded_bytes());
    }
    let listed = Command::new("/bin/ps").args(["-ww", "-o", "command=", "-p", &pid.to_string()]).output();
    listed.is_ok_and(|listed| String::from_utf8_lossy(&listed.stdout).contains(&*argument.to_string_lossy()))
}

/// Returns the version in the file name of a shared library that this process has loaded: `7.8.3` for `rocksdb` and
/// `librocksdb.so.7.8.3`. Returns `None` if the library is linked statically, and on macOS.
pub fn library_version(name: &str) -> Option<String> {
    let maps = fs::read("/proc/self/maps").ok()?;
    let maps = String::from_utf8_lossy(&maps);
    Some(maps.split_once(&format!("/lib{name}.so."))?.1.split_whitespace().next()?.to_owned())
}

/// Sets the nice value of the calling thread, and of the threads that it spawns. Does nothing if that is not permitted,
/// and on macOS, where the value applies to the whole process.
pub fn set_thread_nice(nice: i32) {
    if cfg!(target_os = "linux") {
        let _ = rustix::process::setpriority_process(None, nice);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::process::Stdio;

    use super::*;

    #[test]
    fn child_is_recognised_until_it_has_exited() {
        let mut command = Command::new("sh");
        command.args(["-c", "echo; read line", "/my data/node1.toml"]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
        let pid = child.id();
        assert!(exists(pid) && has_argument(pid, "/my data/node1.toml".as_ref()));
        assert!(!has_argument(pid, "/my data/node2.toml".as_ref()));
        child.wait().unwrap();
        assert!(!exists(pid) && !has_argument(pid, "/my data/node1.toml".as_ref()));
        assert!(!exists(0));
    }

    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    #[test]
    fn only_a_loaded_library_has_a_version() {
        assert_eq!(library_version("c").as_deref(), Some("6"));
        assert_eq!(library_version("rocksdb"), None);
    }
}
