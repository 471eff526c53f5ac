//! A node's own ext4 filesystem in a file, so that a power failure can be simulated without affecting the host.

use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::shell::{command, sh};
use super::sys;

/// The size of the sparse image. It fits a gigabyte of log, the state, and the reserve below which a node refuses
/// messages.
const BYTES: u64 = 6 << 30;

/// The time allowed for all users of a filesystem to release it.
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Debug, Clone)]
pub(crate) struct Volume {
    image: PathBuf,
    mounted: PathBuf,
}

impl Volume {
    pub(crate) fn new(directory: &Path, name: &str) -> Self {
        Self { image: directory.join(format!("{name}.img")), mounted: directory.join(name) }
    }

    /// The mount point.
    pub(crate) fn path(&self) -> &Path {
        &self.mounted
    }

    /// Creates an empty filesystem and mounts it.
    pub(crate) fn make(&self) -> Result<()> {
        std::fs::create_dir_all(&self.mounted)?;
        // Delete the old image to free its space.
        let _ = std::fs::remove_file(&self.image);
        File::create(&self.image)?.set_len(BYTES)?;
        sh(&format!("mkfs.ext4 -q -F -m 0 -E lazy_itable_init=1,lazy_journal_init=1 {}", self.image.display()))?;
        self.mount()
    }

    /// Mounts the image through a loop device that is removed on unmount. Deleting files frees space in the image.
    pub(crate) fn mount(&self) -> Result<()> {
        sh(&format!("mount -o loop,discard {} {}", self.image.display(), self.mounted.display())).map(drop)
    }

    /// Unmounts the volume, and waits until its loop device is gone. All processes that use it must have exited.
    ///
    /// Each `ip netns exec` has a copy of all mounts, and the kernel keeps a filesystem while any copy exists. Mounting
    /// it again in that time would return the same filesystem, still shut down.
    pub(crate) fn unmount(&self) -> Result<()> {
        let until = Instant::now() + UNMOUNT_TIMEOUT;
        let retry = |done: &dyn Fn() -> Result<()>| loop {
            match done() {
                Err(error) if Instant::now() > until => return Err(error),
                Err(_) => std::thread::sleep(Duration::from_millis(20)),
                Ok(()) => return Ok(()),
            }
        };
        retry(&|| sh(&format!("umount {}", self.mounted.display())).map(drop))?;
        retry(&|| {
            let devices = sh(&format!("losetup --noheadings --output NAME --associated {}", self.image.display()))?;
            ensure!(devices.trim().is_empty(), "{} is unmounted and still in use", self.image.display());
            Ok(())
        })
    }

    /// Opens the volume's root. Fails if it is not mounted, because the path is then on the host's filesystem, which no
    /// fault may affect.
    fn open(&self) -> Result<File> {
        let root = File::open(&self.mounted)?;
        let outside = std::fs::metadata(self.mounted.join(".."))?;
        ensure!(root.metadata()?.dev() != outside.dev(), "{} is not mounted", self.mounted.display());
        Ok(root)
    }

    /// Simulates a power failure: nothing more reaches the disk. [`boot`](Self::boot) checks that unsynced data was
    /// lost.
    pub(crate) fn power_off(&self) -> Result<()> {
        let root = self.open()?;
        let unsynced = self.unsynced();
        std::fs::write(&unsynced, "not synced")?;
        sys::power_off(&root).with_context(|| format!("cutting the power of {}", self.mounted.display()))?;
        ensure!(std::fs::write(&unsynced, "too late").is_err(), "{} is written without power", self.mounted.display());
        Ok(())
    }

    fn unsynced(&self) -> PathBuf {
        self.mounted.join("unsynced")
    }

    /// Checks and remounts the volume after a power failure, as a booting machine would. No process may still use it.
    ///
    /// # Errors
    /// Fails if the filesystem cannot be repaired, or if unsynced data survived, which means that the fault had no
    /// effect.
    pub(crate) fn boot(&self) -> Result<()> {
        self.unmount()?;
        // The kernel's cached superblock may reach the image after a successful check, half updated and with a stale
        // checksum. A real power failure does not do that. The full check repairs it from the backup superblocks.
        if !self.check("-p")? || self.mount().is_err() {
            ensure!(self.check("-f -y")?, "e2fsck could not repair {}", self.image.display());
            self.mount()?;
        }
        let left = std::fs::read(self.unsynced()).unwrap_or_default();
        ensure!(left.is_empty(), "{} kept what was not synced", self.mounted.display());
        // Another file's sync may have committed the directory entry without the content.
        match std::fs::remove_file(self.unsynced()) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    }

    /// Runs `e2fsck`, and returns whether the filesystem is clean or was repaired.
    fn check(&self, how: &str) -> Result<bool> {
        // Exit status 1 means that errors were corrected, which is expected.
        let script = format!("e2fsck {how} {} || test $? -le 1", self.image.display());
        Ok(command("sh").args(["-c", &script]).stdout(Stdio::null()).status()?.success())
    }

    /// Returns `major:minor` of the underlying device.
    pub(crate) fn device(&self) -> Result<String> {
        let output = sh(&format!("findmnt -n -o MAJ:MIN {}", self.mounted.display()))?;
        Ok(output.trim().to_owned())
    }

    /// Bytes that can still be written.
    pub(crate) fn free_bytes(&self) -> Result<u64> {
        let stat = rustix::fs::fstatvfs(self.open()?).context("asking for free space")?;
        Ok(stat.f_bavail * stat.f_frsize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Both faults that could harm the host go through `open`, so it is tested instead of the faults themselves.
    #[test]
    fn unmounted_directory_cannot_be_opened_as_volume() {
        let directory = tempfile::tempdir().unwrap();
        let volume = Volume::new(directory.path(), "node");
        std::fs::create_dir(volume.path()).unwrap();
        assert!(volume.open().unwrap_err().to_string().ends_with("is not mounted"));
        assert!(volume.free_bytes().is_err());
    }
}
