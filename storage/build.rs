//! Tells the crate how RocksDB is linked, and refuses a build whose syncs would not be durable.

use std::env;

fn variable(name: &str) -> Option<String> {
    println!("cargo::rerun-if-env-changed={name}");
    env::var(name).ok()
}

fn main() {
    println!("cargo::rustc-check-cfg=cfg(shared_rocksdb)");
    let is_bundled = variable("ROCKSDB_LIB_DIR").is_none() || variable("ROCKSDB_COMPILE").is_some();
    if !is_bundled && variable("ROCKSDB_STATIC").is_none() {
        println!("cargo::rustc-cfg=shared_rocksdb");
    }
    // .cargo/config.toml sets this flag, but `cargo install --git` does not read that file.
    let target = env::var("TARGET").unwrap_or_default().replace('-', "_");
    let has_flag = |name: &str| variable(name).is_some_and(|flags| flags.contains("-DHAVE_FULLFSYNC"));
    if is_bundled && target.ends_with("darwin") && !has_flag("CXXFLAGS") && !has_flag(&format!("CXXFLAGS_{target}")) {
        println!("cargo::error=on macOS, set CXXFLAGS=-DHAVE_FULLFSYNC, so that RocksDB flushes the drive's cache");
    }
}
