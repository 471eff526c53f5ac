//! Detects which kind of file system a directory is on.

use std::path::Path;

use anyhow::{Context, Result, bail};

/// In-memory file systems, on which a sync costs nothing and results would be meaningless.
const IN_MEMORY: [&str; 3] = ["tmpfs", "ramfs", "devtmpfs"];

/// Fails if the directory is on an in-memory file system.
pub(crate) fn require_disk(directory: &Path) -> Result<()> {
    let directory = directory.canonicalize().with_context(|| format!("cannot resolve {}", directory.display()))?;
    let mounts = std::fs::read_to_string("/proc/self/mounts").context("cannot read /proc/self/mounts")?;
    match kind(&mounts, &directory) {
        Some(kind) if IN_MEMORY.contains(&kind) => bail!(
            "{} is on {kind}, an in-memory filesystem, so the results would be misleading; set --data to a directory \
             on a disk",
            directory.display()
        ),
        _ => Ok(()),
    }
}

/// Returns the file system type of the longest mount point that contains `directory`. If several are equal, the last
/// one wins.
fn kind<'a>(mounts: &'a str, directory: &Path) -> Option<&'a str> {
    let mut best: Option<(usize, &str)> = None;
    for line in mounts.lines() {
        let mut fields = line.split(' ').skip(1);
        let (Some(point), Some(kind)) = (fields.next(), fields.next()) else {
            continue;
        };
        let point = point.replace("\\040", " ").replace("\\134", "\\");
        if directory.starts_with(&point) && best.is_none_or(|(length, _)| point.len() >= length) {
            best = Some((point.len(), kind));
        }
    }
    best.map(|(_, kind)| kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOUNTS: &str = "/dev/vda / ext4 rw 0 0\ntmpfs /dev/shm tmpfs rw 0 0\n/dev/vdb /my\\040disk xfs rw 0 0\n\
                          tmpfs /tmp tmpfs rw 0 0\n/dev/vdc /tmp/real ext4 rw 0 0\n";

    #[test]
    fn finds_the_file_system_of_a_directory() {
        let of = |path: &str| kind(MOUNTS, Path::new(path)).unwrap();
        assert_eq!(of("/home/x"), "ext4");
        assert_eq!(of("/dev/shm/x"), "tmpfs");
        assert_eq!(of("/tmp/x"), "tmpfs");
        assert_eq!(of("/tmp/real/x"), "ext4");
        assert_eq!(of("/my disk/x"), "xfs");
        assert_eq!(of("/tmpx"), "ext4");
    }

    #[test]
    fn directory_on_tmpfs_is_rejected() {
        if Path::new("/dev/shm").is_dir()
            && kind(&std::fs::read_to_string("/proc/self/mounts").unwrap(), Path::new("/dev/shm")) == Some("tmpfs")
        {
            assert!(require_disk(Path::new("/dev/shm")).unwrap_err().to_string().contains("tmpfs"));
        }
    }
}
