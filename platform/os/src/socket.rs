//! Addresses of Unix sockets that belong to a directory. A socket's path is limited to about 100 bytes, and the
//! directory's path may be longer.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{MetadataExt, symlink};
use std::os::unix::net::SocketAddr;
use std::path::{Path, PathBuf};

/// Returns a short path to the file `name` in `dir`. The path is valid while the returned handle is open.
pub fn short_path(dir: &Path, name: &str) -> io::Result<(File, PathBuf)> {
    let handle = File::open(dir)?;
    let alias = match cfg!(target_os = "linux") {
        true => PathBuf::from(format!("/proc/self/fd/{}", handle.as_raw_fd())),
        // On macOS, each user has a private temporary directory.
        false => link_to(dir, &std::env::temp_dir())?,
    };
    Ok((handle, alias.join(name)))
}

/// Returns a symbolic link in `parent` that points to `dir`, and creates it if needed.
fn link_to(dir: &Path, parent: &Path) -> io::Result<PathBuf> {
    let (target, id) = (dir.canonicalize()?, fs::metadata(dir)?);
    let link = parent.join(format!("hansard-{:x}-{:x}", id.dev(), id.ino()));
    let is_ours = fs::symlink_metadata(&link).is_ok_and(|link| link.uid() == rustix::process::geteuid().as_raw());
    if !is_ours || fs::read_link(&link)? != target {
        // If an existing link cannot be removed, creating the new one reports the error.
        let _ = fs::remove_file(&link);
        symlink(target, &link)?;
    }
    Ok(link)
}

/// Returns an abstract address that identifies a directory. An abstract socket has no file, which a killed process
/// would leave behind and which would disturb programs that copy the directory.
#[cfg(target_os = "linux")]
pub fn address_of(dir: &Path, _fallback_name: &str) -> io::Result<SocketAddr> {
    use std::os::linux::net::SocketAddrExt;
    let id = fs::metadata(dir)?;
    SocketAddr::from_abstract_name(format!("hansard/{:x}/{:x}", id.dev(), id.ino()))
}

/// Returns the address of a socket file in a directory, because macOS has no abstract sockets.
#[cfg(target_os = "macos")]
pub fn address_of(dir: &Path, fallback_name: &str) -> io::Result<SocketAddr> {
    SocketAddr::from_pathname(link_to(dir, &std::env::temp_dir())?.join(fallback_name))
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::{UnixListener, UnixStream};

    use super::*;

    #[test]
    fn link_reaches_a_socket_in_a_long_directory_even_after_a_rename() {
        let parent = tempfile::tempdir().unwrap();
        let [first, second] = ["x", "y"].map(|name| parent.path().join(name.repeat(120)));
        fs::create_dir(&first).unwrap();
        let _listener = UnixListener::bind(link_to(&first, parent.path()).unwrap().join("s")).unwrap();
        assert!(first.join("s").exists());
        fs::rename(&first, &second).unwrap();
        UnixStream::connect(link_to(&second, parent.path()).unwrap().join("s")).unwrap();
    }
}
