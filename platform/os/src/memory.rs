//! Page sizes and memory limits. Only Linux has transparent huge pages and control groups.

use std::io;
use std::path::Path;

use memmap2::MmapMut;

/// Returns the size of a normal page. It is 4 KiB on x86-64, and up to 64 KiB on arm64.
pub fn page_bytes() -> u64 {
    rustix::param::page_size() as u64
}

/// Maps zeroed memory, in huge pages if they are available.
pub fn map_zeros(bytes: usize) -> io::Result<MmapMut> {
    let memory = MmapMut::map_anon(bytes)?;
    #[cfg(target_os = "linux")]
    let _ = memory.advise(memmap2::Advice::HugePage);
    Ok(memory)
}

/// Returns the memory limit of this process's container, if it has one.
pub fn container_limit() -> Option<usize> {
    limit_in(Path::new("/sys/fs/cgroup"))
}

fn limit_in(cgroup: &Path) -> Option<usize> {
    let read = |file| std::fs::read_to_string(cgroup.join(file)).ok()?.trim().parse().ok();
    // Without a limit, version 2 has the word `max`, and version 1 has a huge number.
    ["memory.max", "memory/memory.limit_in_bytes"].into_iter().find_map(read).filter(|limit| *limit < 1 << 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_is_read_from_both_cgroup_versions() {
        for (file, unlimited) in [("memory.max", "max\n"), ("memory/memory.limit_in_bytes", "9223372036854771712\n")] {
            let dir = tempfile::tempdir().unwrap();
            std::fs::create_dir(dir.path().join("memory")).unwrap();
            for (text, limit) in [(unlimited, None), ("1073741824\n", Some(1 << 30))] {
                std::fs::write(dir.path().join(file), text).unwrap();
                assert_eq!(limit_in(dir.path()), limit);
            }
        }
    }
}
