//! Locates the checkout and the binary under test.

use std::path::Path;
use std::sync::LazyLock;

/// Returns the root of the checkout.
pub fn repository_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// Returns the absolute path of the `hansard` binary, which cargo puts beside the `build` folder of the test programs.
pub fn binary() -> &'static str {
    static BINARY: LazyLock<String> = LazyLock::new(|| {
        let test = std::env::current_exe().unwrap();
        let path = test.ancestors().find(|folder| folder.ends_with("build")).unwrap().with_file_name("hansard");
        assert!(path.is_file(), "{} is missing: run `cargo build --bin hansard` with this profile", path.display());
        path.to_str().unwrap().to_owned()
    });
    &BINARY
}
