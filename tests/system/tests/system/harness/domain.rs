//! An Active Directory for tests: a Samba domain controller with its own folder, network and port.

use std::{
    io::{Read, Write, copy},
    net::{Shutdown, TcpListener, TcpStream},
    os::unix::net::UnixStream,
    path::PathBuf,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use super::{TEST_TIMEOUT, repository_root};

/// A running domain controller with the users and groups of `tests/system/ldap/domain.py`. It is killed on drop.
pub struct Domain {
    child: Child,
    _dir: tempfile::TempDir,
    /// The unencrypted LDAP URL.
    pub url: String,
}

impl Domain {
    pub const BASE: &str = "DC=example,DC=com";

    /// Provisions the domain and starts its controller. Returns `None` if only root may create a network namespace on
    /// this machine.
    pub fn start() -> Option<Domain> {
        let tests = repository_root().join("tests/system/ldap");
        let tools = Command::new(repository_root().join("scripts/tools.sh")).arg("samba").output().unwrap();
        assert!(tools.status.success(), "cannot install Samba: {}", String::from_utf8_lossy(&tools.stderr));
        let tools_dir = String::from_utf8(tools.stdout).unwrap();
        let samba = |program: &str| {
            let mut command = Command::new(tests.join("samba.sh"));
            command.args([tools_dir.trim(), program]).stdin(Stdio::null());
            command
        };
        if !samba("true").output().unwrap().status.success() {
            assert!(!rustix::process::geteuid().is_root(), "root can't unshare --mount --net, or mount an overlay");
            return None;
        }
        let dir = tempfile::tempdir().unwrap();
        let made = samba("/usr/bin/python3").arg(tests.join("domain.py")).arg(dir.path()).output().unwrap();
        assert!(made.status.success(), "cannot provision the domain: {}", String::from_utf8_lossy(&made.stderr));
        let mut controller = samba("samba");
        controller.args(["--interactive", "--model=single", "--configfile"]).arg(dir.path().join("etc/smb.conf"));
        let child = controller.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        let (socket, begun) = (dir.path().join("private/ldapi"), Instant::now());
        while UnixStream::connect(&socket).is_err() {
            assert!(begun.elapsed() < TEST_TIMEOUT, "the domain controller does not start");
            thread::sleep(Duration::from_millis(20));
        }
        Some(Domain { child, _dir: dir, url: forward_port(socket) })
    }

    /// Returns whether the domain accepts a user's password, as it would at a workstation.
    pub fn accepts_password(&self, name: &str, password: &str) -> bool {
        // RFC 4511, 4.2: a simple bind, all of whose lengths fit one byte.
        let part = |tag: u8, body: &[u8]| [&[tag, u8::try_from(body.len()).unwrap()], body].concat();
        let bind = [part(2, &[3]), part(4, name.as_bytes()), part(0x80, password.as_bytes())].concat();
        let request = part(0x30, &[part(2, &[1]), part(0x60, &bind)].concat());
        let mut stream = TcpStream::connect(self.url.trim_start_matches("ldap://")).unwrap();
        stream.write_all(&request).unwrap();
        let mut response = [0; 512];
        let read = stream.read(&mut response).unwrap();
        let code = response[..read].windows(2).position(|head| head == [0x0a, 1]).expect("a result");
        response[code + 2] == 0
    }
}

impl Drop for Domain {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Forwards a free TCP port to a Unix socket, and returns the port's LDAP URL.
fn forward_port(socket: PathBuf) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("ldap://{}", listener.local_addr().unwrap());
    thread::spawn(move || {
        for near in listener.incoming().flatten() {
            let Ok(far) = UnixStream::connect(&socket) else { continue };
            let (mut near_in, mut far_in) = (near.try_clone().unwrap(), far.try_clone().unwrap());
            thread::spawn(move || copy(&mut near_in, &mut &far).map(|_| far.shutdown(Shutdown::Write)));
            thread::spawn(move || copy(&mut far_in, &mut &near).map(|_| near.shutdown(Shutdown::Write)));
        }
    });
    url
}
