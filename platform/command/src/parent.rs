//! Detects the exit of the parent process. Standard input is a pipe whose other end only the parent holds, so end of
//! file means that the parent has exited, for whatever reason.

use std::io::Read;

/// Returns a receiver that resolves when standard input closes. A dedicated thread waits for that.
pub fn exited() -> tokio::sync::oneshot::Receiver<()> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        wait();
        // If the receiver was dropped, the process is exiting anyway.
        let _ = sender.send(());
    });
    receiver
}

/// Makes this process exit as soon as its parent does. It does not drain, because its peers exit with the parent too,
/// and every Hansard process must tolerate being killed anyway.
pub fn exit_with_parent() {
    std::thread::spawn(|| {
        wait();
        std::process::exit(0);
    });
}

fn wait() {
    let mut bytes = [0; 64];
    let mut input = std::io::stdin().lock();
    while matches!(input.read(&mut bytes), Ok(read) if read > 0) {}
}
