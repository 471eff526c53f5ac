//! Scanners as companies have them: Debian's clamd and c-icap, ordinary processes with folders and ports of their own, which listen on loopback.

use std::fmt::Write;
use std::net::{TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How long one may take to start.
const PATIENCE: Duration = Duration::from_secs(60);

/// What lets nothing pass unseen, for files of up to 120 MB.
pub const SAFE: &str =
    "StreamMaxLength 120M\nMaxFileSize 120M\nMaxScanSize 400M\nAlertExceedsMax yes\nAlertEncrypted yes\n";

/// A process that ends when this is dropped.
struct Server(Child);

impl Server {
    /// Starts it, and waits until it listens on the port and on the Unix socket, if it has one.
    fn start(mut command: Command, dir: &Path, port: u16, socket: Option<&str>) -> Server {
        let log = std::fs::File::create(dir.join("log")).unwrap();
        command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log);
        let (mut server, begun) = (Server(command.spawn().unwrap()), Instant::now());
        while TcpStream::connect(("127.0.0.1", port)).is_err()
            || socket.is_some_and(|path| UnixStream::connect(path).is_err())
        {
            let late = begun.elapsed() > PATIENCE || server.0.try_wait().unwrap().is_some();
            assert!(!late, "it does not start: {}", std::fs::read_to_string(dir.join("log")).unwrap());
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

/// A clamd with one signature, the EICAR test file's, which it knows at the beginning of a file only, as the real ones do.
pub struct Clamd {
    server: Option<Server>,
    dir: tempfile::TempDir,
    port: u16,
}

impl Clamd {
    /// Starts one with these lines of configuration.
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
        clamd.learn("Eicar-Test-Signature", &hansard_antivirus::harmless());
        clamd.go_on();
        clamd
    }

    /// Whatever begins so is a virus, once it is started again.
    pub fn learn(&self, name: &str, beginning: &[u8]) {
        let digits = beginning.iter().fold(String::new(), |mut all, byte| {
            write!(all, "{byte:02x}").unwrap();
            all
        });
        std::fs::write(self.path(&format!("signatures/{name}.ndb")), format!("{name}:0:0:{digits}\n")).unwrap();
    }

    /// Starts it again.
    pub fn go_on(&mut self) {
        let mut command = program("usr/sbin/clamd");
        command.arg("-c").arg(self.path("clamd.conf"));
        self.server = Some(Server::start(command, self.dir.path(), self.port, Some(&self.socket())));
    }

    /// Kills it.
    pub fn kill(&mut self) {
        self.server = None;
    }

    /// Its address on this machine.
    pub fn socket(&self) -> String {
        self.path("clamd.sock").to_str().unwrap().to_owned()
    }

    /// Its address for others.
    pub fn address(&self) -> String {
        format!("clamd://127.0.0.1:{}", self.port)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }
}

/// An ICAP server that asks a clamd.
pub struct Icap {
    _server: Server,
    _dir: tempfile::TempDir,
    port: u16,
}

impl Icap {
    /// Starts one.
    pub fn start(clamd: &Clamd) -> Icap {
        let (dir, port, place) = (tempfile::tempdir().unwrap(), free_port(), unpacked());
        let (at, place, socket) = (dir.path().display(), place.display(), clamd.socket());
        let config = format!(
            "Port 127.0.0.1:{port}\nPidFile {at}/pid\nCommandsSocket {at}/ctl\nServerLog {at}/server.log\nTmpDir {at}\n\
             StartServers 1\nMaxServers 2\nModulesDir {place}/usr/lib/machine/c_icap\n\
             ServicesDir {place}/usr/lib/machine/c_icap\nTemplateDir {place}/usr/share/c_icap/templates/\n\
             LoadMagicFile {place}/etc/c-icap/c-icap.magic\nModule common clamd_mod.so\nclamd_mod.ClamdSocket {socket}\n\
             Service antivirus_module virus_scan.so\nvirus_scan.DefaultEngine clamd\n\
             ServiceAlias avscan virus_scan?allow204=on&sizelimit=off&mode=simple\n\
             virus_scan.ScanFileTypes TEXT DATA EXECUTABLE ARCHIVE GRAPHICS STREAM DOCUMENT\n"
        );
        std::fs::write(dir.path().join("c-icap.conf"), config).unwrap();
        let mut command = program("usr/bin/c-icap");
        command.args(["-N", "-D", "-f"]).arg(dir.path().join("c-icap.conf"));
        Icap { _server: Server::start(command, dir.path(), port, None), _dir: dir, port }
    }

    /// The address of one of its services: `avscan` looks at everything, `virus_scan` only at what is small.
    pub fn address(&self, service: &str) -> String {
        format!("icap://127.0.0.1:{}/{service}", self.port)
    }
}

fn program(path: &str) -> Command {
    let place = unpacked();
    let mut command = Command::new(place.join(path));
    command.env("LD_LIBRARY_PATH", place.join("usr/lib/machine"));
    command
}

/// Where the programs are. They are unpacked, since to install Debian's packages would start servers and a download of signatures.
fn unpacked() -> PathBuf {
    // Crates at several depths include this file.
    let mut scripts = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().map(|folder| folder.join("scripts/tools.sh"));
    let script = scripts.find(|script| script.exists()).expect("the crate is part of the workspace");
    let said = Command::new(script).arg("scanners").stdin(Stdio::null()).output().unwrap();
    assert!(said.status.success(), "clamd can't be had: {}", String::from_utf8_lossy(&said.stderr));
    PathBuf::from(String::from_utf8(said.stdout).unwrap().trim())
}

fn free_port() -> u16 {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port()
}
