//! Support for a RocksDB that the system provides, whose version may differ from the bundled one (ADR 53).

use super::EngineError;

/// Refuses a shared library that can lose data.
pub(crate) fn check_version() -> Result<(), EngineError> {
    match hansard_os::process::library_version("rocksdb") {
        Some(version) if is_unsafe(&version) => Err(EngineError(format!(
            "this binary uses RocksDB {version}, which can lose data after a read error; install RocksDB 8.7 or later \
             and rebuild, or build with `make ROCKSDB=bundled build`"
        ))),
        _ => Ok(()),
    }
}

/// In these versions, a compaction can mistake a read error for the end of its input. scripts/rocksdb.sh has the same
/// list.
fn is_unsafe(version: &str) -> bool {
    let mut numbers = version.split('.').map_while(|number| number.parse::<u32>().ok());
    matches!((numbers.next(), numbers.next()), (Some(8), Some(1..=6)))
}

/// Lets the binding link against RocksDB 7, which lacks this function. The destructor of `rocksdb::Options` refers to
/// it, but calls it only for a write buffer manager, which the engine does not use.
#[cfg(shared_rocksdb)]
#[expect(unsafe_code, reason = "a definition in the program may override one in a shared library")]
#[unsafe(no_mangle)]
extern "C" fn rocksdb_write_buffer_manager_destroy(_manager: *mut std::ffi::c_void) {
    unreachable!("the engine creates no write buffer manager");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_8_1_to_8_6_are_unsafe() {
        for version in ["8.1.1", "8.3", "8.6.7"] {
            assert!(is_unsafe(version), "{version}");
        }
        for version in ["7.8.3", "8.0.0", "8.7.0", "8.11.4", "9.1.0", "11.8.1"] {
            assert!(!is_unsafe(version), "{version}");
        }
    }
}
