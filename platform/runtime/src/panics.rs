//! A panic in any task or thread means a broken invariant, so the process logs it and exits. The cluster is built to
//! survive the loss of a process, but not a process that continues in a corrupt state.

use std::backtrace::Backtrace;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};

/// The libraries that may panic on input from a peer, on damaged search index files, or on an uploaded archive. Their
/// callers catch the panic, and have no important state half-updated at that point.
const CAUGHT: [&str; 8] = ["ldap3", "lber", "tantivy", "ownedbytes", "bitpacking", "byteorder", "lzma", "bzip2"];

thread_local! {
    static IS_CONTAINED: Cell<bool> = const { Cell::new(false) };
}

/// Runs `read`, and returns `None` if it panics in any crate. It must not change state that outlives such a failure.
pub fn contain<T>(read: impl FnOnce() -> T) -> Option<T> {
    let was_contained = IS_CONTAINED.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(read));
    IS_CONTAINED.set(was_contained);
    result.ok()
}

/// Returns whether a source file belongs to one of the [`CAUGHT`] libraries. A crate's folder has the crate's name,
/// usually followed by its version.
fn is_caught(source: &str) -> bool {
    let folder = source.rsplit_once("/src/").and_then(|(path, _)| path.rsplit('/').next());
    folder.and_then(|folder| folder.split('-').next()).is_some_and(|name| CAUGHT.contains(&name))
}

/// Installs a hook that logs a panic with its location and aborts the process, unless the panic is in one of the
/// libraries whose panics are caught, or inside [`contain`]. Use it in server processes, not in tests.
pub fn abort_on_panic() {
    let default = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if let Some(place) = info.location().filter(|place| IS_CONTAINED.get() || is_caught(place.file())) {
            tracing::warn!(%place, "caught a library panic on unreadable input");
            return;
        }
        let place = info.location().map(ToString::to_string).unwrap_or_default();
        let message = info
            .payload()
            .downcast_ref::<&str>()
            .map(|text| (*text).to_owned())
            .or_else(|| info.payload().downcast_ref::<String>().cloned())
            .unwrap_or_default();
        tracing::error!(%place, backtrace = %Backtrace::force_capture(), "panic, exiting: {message}");
        default(info);
        std::process::abort();
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn containment_ends_with_the_call() {
        assert_eq!(contain(|| IS_CONTAINED.get()), Some(true));
        assert_eq!(contain(|| panic!("damaged")), None::<()>);
        assert!(!IS_CONTAINED.get());
    }

    #[test]
    fn only_libraries_whose_panics_are_caught_may_panic() {
        let crates = "/root/.cargo/registry/src/index.crates.io-1949cf8c6b5b557f";
        assert!(is_caught(&format!("{crates}/ldap3-0.12.1/src/controls_impl/paged_results.rs")));
        assert!(is_caught("vendor/lber/src/parse.rs"));
        assert!(is_caught(&format!("{crates}/tantivy-columnar-0.27.0/src/columnar/reader/mod.rs")));
        assert!(is_caught(&format!("{crates}/lzma-rust2-0.26.0/src/lz/lz_decoder.rs")));
        for ours in ["ldap/src/link.rs", "/home/lber/src/hansard/router/src/run.rs", "src/main.rs"] {
            assert!(!is_caught(ours), "{ours}");
        }
        assert!(!is_caught(&format!("{crates}/tokio-1.47.1/src/task/spawn.rs")));
    }
}
