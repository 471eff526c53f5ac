//! Runs Debian's clamd and c-icap for tests. Each process has its own directory and listens on its own loopback port.

use std::fmt::Write;
use std::net::{TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

const START_TIMEOUT: Duration = Duration::from_secs(60);

/// clamd settings with which no file passes unscanned, for files of up to 120 MB.
pub const SAFE: &str =
    "StreamMaxLength 120M\nMaxFileSize 120M\nMaxScanSize 400M\nAlertExceedsMax yes\nAlertEncrypted yes\n";

/// A child process that is killed on drop.
struct Server(Child);

impl Server {
    /// Starts the process, and waits until it listens on `port` and on `socket`, if given.
    fn start(mut command: Command, dir: &Path, port: u16, socket: Option<&str>) -> Server {
        let log = std::fs::File::create(dir.join("log")).unwrap();
        command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log);
        let (mut server, started) = (Server(command.spawn().unwrap()), Instant::now());
        while TcpStream::connect(("127.0.0.1", port)).is_err()
            || socket.is_some_and(|path| UnixStream::connect(path).is_err())
        {
            let late = started.elapsed() > START_TIMEOUT || server.0.try_wait().unwrap().is_some();
            assert!(!late, "the server did not start: {}", std::fs::read_to_string(dir.join("log")).unwrap());
            std::thread::sleep(Duration::from_millis(20));
        }
        server
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A clamd that has only the EICAR signature. As in real signature databases, it matches only at the start of a file.
pub struct Clamd {
    server: Option<Server>,
    dir: tempfile::TempDir,
    port: u16,
}

impl Clamd {
    /// Starts clamd with `settings` appended to its configuration.
    pub fn start(settings: &str) -> Clamd {
        let (dir, port) = (tempfile::tempdir().unwrap(), free_port());
        let at = dir.path().display();
        for folder in ["signatures", "scratch"] {
            std::fs::create_dir(dir.path().join(folder)).unwrap();
        }
        let config = format!(
            "DatabaseDirectory {at}/signatures\nTemporaryDirectory {at}/scratch\nLocalSocket {at}/clamd.sock\n\
             LocalSocketMode 600\nFixStaleSocket yes\nTCPSocket {port}\nTCPAddr 127.0.0.1\nForeground yes\n{settings}"
        );
        std::fs::write(dir.path().join("clamd.conf"), config).unwrap();
        let mut clamd = Clamd { server: None, dir, port };
        clamd.add_signature("Eicar-Test-Signature", &hansard_antivirus::eicar_test_file());
        clamd.restart();
        clamd
    }

    /// Adds a signature for files that start with `beginning`. It takes effect at the next start.
    pub fn add_signature(&self, name: &str, beginning: &[u8]) {
        let digits = beginning.iter().fold(String::new(), |mut all, byte| {
            write!(all, "{byte:02x}").unwrap();
            all
        });
        std::fs::write(self.path(&format!("signatures/{name}.ndb")), format!("{name}:0:0:{digits}\n")).unwrap();
    }

    /// Starts the clamd process, for example after [`Self::kill`].
    pub fn restart(&mut self) {
        let mut command = program("usr/sbin/clamd");
        command.arg("-c").arg(self.path("clamd.conf"));
        self.server = Some(Server::start(command, self.dir.path(), self.port, Some(&self.socket())));
    }

    pub fn kill(&mut self) {
        self.server = None;
    }

    pub fn socket(&self) -> String {
        self.path("clamd.sock").to_str().unwrap().to_owned()
    }

    /// Returns the TCP address, as `clamd://HOST:PORT`.
    pub fn address(&self) -> String {
        format!("clamd://127.0.0.1:{}", self.port)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }
}

/// A c-icap server that scans with a clamd.
pub struct Icap {
    _server: Server,
    _dir: tempfile::TempDir,
    port: u16,
}

impl Icap {
    pub fn start(clamd: &Clamd) -> Icap {
        let (dir, port, root) = (tempfile::tempdir().unwrap(), free_port(), unpacked());
        let (at, root, socket) = (dir.path().display(), root.display(), clamd.socket());
        let config = format!(
            "Port 127.0.0.1:{port}\nPidFile {at}/pid\nCommandsSocket {at}/ctl\nServerLog {at}/server.log\nTmpDir {at}\n\
             StartServers 1\nMaxServers 2\nModulesDir {root}/usr/lib/machine/c_icap\n\
             ServicesDir {root}/usr/lib/machine/c_icap\nTemplateDir {root}/usr/share/c_icap/templates/\n\
             LoadMagicFile {root}/etc/c-icap/c-icap.magic\nModule common clamd_mod.so\nclamd_mod.ClamdSocket {socket}\n\
             Service antivirus_module virus_scan.so\nvirus_scan.DefaultEngine clamd\n\
             ServiceAlias avscan virus_scan?allow204=on&sizelimit=off&mode=simple\n\
             virus_scan.ScanFileTypes TEXT DATA EXECUTABLE ARCHIVE GRAPHICS STREAM DOCUMENT\n"
        );
        std::fs::write(dir.path().join("c-icap.conf"), config).unwrap();
        let mut command = program("usr/bin/c-icap");
        command.args(["-N", "-D", "-f"]).arg(dir.path().join("c-icap.conf"));
        Icap { _server: Server::start(command, dir.path(), port, None), _dir: dir, port }
    }

    /// Returns the address of a service: `avscan` scans all files, and `virus_scan` only small files.
    pub fn address(&self, service: &str) -> String {
        format!("icap://127.0.0.1:{}/{service}", self.port)
    }
}

fn program(path: &str) -> Command {
    let root = unpacked();
    let mut command = Command::new(root.join(path));
    command.env("LD_LIBRARY_PATH", root.join("usr/lib/machine"));
    command
}

/// Returns the directory into which the Debian packages are unpacked. Installing them would start servers and download
/// signatures.
fn unpacked() -> PathBuf {
    // Crates at several depths include this file.
    let mut scripts = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().map(|folder| folder.join("scripts/tools.sh"));
    let script = scripts.find(|script| script.exists()).expect("the crate is part of the workspace");
    let output = Command::new(script).arg("scanners").stdin(Stdio::null()).output().unwrap();
    assert!(output.status.success(), "failed to fetch clamd: {}", String::from_utf8_lossy(&output.stderr));
    PathBuf::from(String::from_utf8(output.stdout).unwrap().trim())
}

fn free_port() -> u16 {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port()
}
