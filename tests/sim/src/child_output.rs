//! Parses the output of a process that simulated one seed.

use std::process::Output;

/// Returns the violations, each as `invariant: description`.
pub(crate) fn violations(output: &Output) -> Vec<String> {
    let violations = lines(&output.stdout, "VIOLATION ");
    // A panic during unwinding aborts the process before it can report anything but the panic.
    if violations.is_empty() && output.status.code().is_none() {
        return lines(&output.stderr, "PANIC on ").iter().map(|panic| format!("no_panics: {panic}")).collect();
    }
    violations
}

/// Returns the rest of each line that starts with `prefix`.
pub(crate) fn lines(bytes: &[u8], prefix: &str) -> Vec<String> {
    let text = String::from_utf8_lossy(bytes);
    text.lines().filter_map(|line| line.strip_prefix(prefix)).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::ExitStatus;

    use super::*;

    /// The raw wait statuses of an exit with code 1, and of an abort.
    const FAILURE: i32 = 1 << 8;
    const ABORT: i32 = 6;

    fn parse(status: i32, stdout: &str, stderr: &str) -> Vec<String> {
        violations(&Output { status: ExitStatus::from_raw(status), stdout: stdout.into(), stderr: stderr.into() })
    }

    #[test]
    fn only_reported_violations_and_aborting_panics_count() {
        let stdout = "VIOLATION durable: node1 had synced\nVIOLATION pages: old\nfaults: kill 1\nseed=1 violations=2\n";
        assert_eq!(parse(FAILURE, stdout, "PANIC on node1: no"), ["durable: node1 had synced", "pages: old"]);
        let panic = "PANIC on node2: index out of bounds\nthread panicked while panicking\n";
        assert_eq!(parse(ABORT, "", panic), ["no_panics: node2: index out of bounds"]);
        // A node may panic on damaged data, so a panic without an abort is not a violation by itself.
        assert_eq!(parse(FAILURE, "", panic), [""; 0]);
        assert_eq!(parse(ABORT, "", "Error: no VIOLATION here\n"), [""; 0]);
    }
}
