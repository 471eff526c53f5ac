//! Virus scanning with real scanners: no user can open a file until it is found clean, and messaging continues
//! meanwhile.

#[path = "../../../../platform/antivirus/tests/servers/mod.rs"]
pub(crate) mod servers;

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use hansard_antivirus::eicar_test_file;
use serde_json::Value;

use crate::audit::as_second_operator;
use crate::harness::{Cluster, Port, eventually, get, metric};
use crate::worker_parts::RunningPart;
use servers::{Clamd, Icap, SAFE};

/// A proxy in front of clamd that reports a configurable signature version, and can drop connections mid-file.
struct Relay {
    address: String,
    version: Arc<AtomicU32>,
    /// The number of files for which the proxy will still drop the connection.
    breaks: Arc<AtomicU32>,
}

impl Relay {
    fn start(clamd: &Clamd) -> Relay {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("clamd://{}", listener.local_addr().unwrap());
        let (version, breaks) = (Arc::new(AtomicU32::new(27_500)), Arc::new(AtomicU32::new(0)));
        let (to, shared_version, broken) = (clamd.address().replace("clamd://", ""), version.clone(), breaks.clone());
        // The thread runs until the test process exits.
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (to, shared_version, broken) = (to.clone(), shared_version.clone(), broken.clone());
                std::thread::spawn(move || relay(stream, &to, &shared_version, &broken));
            }
        });
        Relay { address, version, breaks }
    }
}

/// Proxies one connection. Any error here closes it, as a failing scanner would.
fn relay(mut stream: TcpStream, to: &str, version: &AtomicU32, breaks: &AtomicU32) -> Option<()> {
    let mut command = [0; 10];
    stream.read_exact(&mut command[..9]).ok()?;
    if &command[..9] == b"zVERSION\0" {
        let version = version.load(Ordering::Relaxed);
        return write!(stream, "ClamAV 1.4.6/{version}/Mon Dec 21 08:00:00 2026\0").ok();
    }
    stream.read_exact(&mut command[9..]).ok()?;
    let mut server = TcpStream::connect(to).ok()?;
    server.write_all(&command).ok()?;
    let (mut back, mut client) = (server.try_clone().ok()?, stream.try_clone().ok()?);
    let responder = std::thread::spawn(move || {
        // Either side may close the connection first.
        let _ = std::io::copy(&mut back, &mut client);
        let _ = client.shutdown(Shutdown::Both);
    });
    let mut first = [0; 50_000];
    let mut received = 0;
    while received < first.len() {
        match stream.read(&mut first[received..]).ok()? {
            0 => break,
            length => {
                server.write_all(&first[received..received + length]).ok()?;
                received += length;
            }
        }
    }
    let broken = received == first.len()
        && breaks.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1)).is_ok();
    if broken {
        let _ = server.shutdown(Shutdown::Both);
        return stream.shutdown(Shutdown::Both).ok();
    }
    // Either side may close the connection first.
    let _ = std::io::copy(&mut stream, &mut server);
    responder.join().ok()
}

/// A folder for the files that a test sends and downloads.
struct Files(tempfile::TempDir, Mutex<u32>);

impl Files {
    fn new() -> Files {
        Files(tempfile::tempdir().unwrap(), Mutex::new(0))
    }

    fn write(&self, name: &str, content: &[u8]) -> PathBuf {
        let path = self.0.path().join(name);
        std::fs::write(&path, content).unwrap();
        path
    }

    /// Downloads a message's file as Alice. Returns its content, or the command's stderr.
    fn open(&self, cluster: &Cluster, room: &str, seq: u64) -> Result<Vec<u8>, String> {
        let mut number = self.1.lock().unwrap();
        *number += 1;
        let to = self.0.path().join(format!("opened{number}"));
        let got = cluster.try_run("alice", 0, &["file", "get", room, &seq.to_string(), "--to", to.to_str().unwrap()]);
        match got.status.success() {
            true => Ok(std::fs::read(to).unwrap()),
            false => Err(String::from_utf8(got.stderr).unwrap()),
        }
    }
}

fn zip(archive: &Path, file: &Path) {
    let made = Command::new("python3").args(["-m", "zipfile", "-c"]).args([archive, file]).status().unwrap();
    assert!(made.success());
}

fn json(line: &str) -> Value {
    serde_json::from_str(line.trim()).unwrap()
}

/// Sends a file, and returns the message's seq.
fn send(cluster: &Cluster, room: &str, file: &Path) -> u64 {
    let response = cluster.run("alice", 0, &["send", room, "--file", file.to_str().unwrap(), "--output", "json"]);
    let response = json(&response);
    response["seq"].as_str().and_then(|seq| seq.parse().ok()).unwrap_or_else(|| panic!("{response}"))
}

fn cluster(scanner: &str) -> (Cluster, String) {
    let settings = ["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--scanner", scanner];
    let cluster = Cluster::start(&settings);
    // The scanner's self-test uses a file of the maximum size, so a lower limit makes it fast.
    let settings = cluster.data().join("dev/node1.toml");
    let smaller = std::fs::read_to_string(&settings).unwrap() + "files_max_bytes = 10000000\n";
    std::fs::write(&settings, smaller).unwrap();
    cluster.restart_child("node1");
    let room = json(&cluster.run("alice", 0, &["room", "create", "files", "--output", "json"]));
    let room = room["id"].as_str().unwrap().to_owned();
    (cluster, room)
}

// Promise files-are-scanned: No infected file can be opened, however it is named or packed. Neither can an unscannable
// file, until a records officer other than its sender releases it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn infected_file_cannot_be_opened_even_if_renamed_or_zipped() {
    let clamd = Clamd::start(SAFE);
    let icap = Icap::start(&clamd);
    for scanner in [clamd.socket(), icap.address("avscan")] {
        let ((cluster, room), files) = (cluster(&scanner), Files::new());
        let (plain, report) =
            (files.write("eicar.com", &eicar_test_file()), files.write("report.pdf", &eicar_test_file()));
        let (packed, clean) = (files.0.path().join("holiday.zip"), files.write("notes.txt", b"Nothing to see."));
        zip(&packed, &plain);
        let viruses = [plain, report, packed].map(|file| send(&cluster, &room, &file));
        let clean = send(&cluster, &room, &clean);
        eventually("the clean file can be opened", || {
            files.open(&cluster, &room, clean).is_ok_and(|content| content == b"Nothing to see.")
        })
        .await;
        for seq in viruses {
            eventually("the threat is detected", || {
                files.open(&cluster, &room, seq).expect_err("the file is blocked").contains("detected a threat")
            })
            .await;
        }
        let listed = cluster.run("alice", 0, &["audit", "quarantine"]);
        for shown in ["eicar.com", "report.pdf", "holiday.zip", "infected", "Eicar-Test-Signature", "alice"] {
            assert!(listed.contains(shown), "{shown}: {listed}");
        }
        let release = ["audit", "release", &room, &viruses[0].to_string(), "--reason", "it is harmless"];
        let refused = as_second_operator(&cluster, &release);
        assert!(
            String::from_utf8_lossy(&refused.stderr).contains("detected a threat"),
            "the file is blocked: {refused:?}"
        );
    }
}

// Promise audits-are-scoped.
// Promise files-are-scanned: While the scanner is unreachable, files wait and messaging continues. New signatures are
// applied to existing files.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_wait_for_scanner_and_are_rescanned_with_new_signatures() {
    let mut clamd = Clamd::start(SAFE);
    let relay = Relay::start(&clamd);
    let ((cluster, room), files) = (cluster(&relay.address), Files::new());
    let gauge = |name: &str| metric(&cluster.ready.nodes[0].metrics, name);
    let small = send(&cluster, &room, &files.write("small.txt", b"Small."));
    eventually("the scanner has passed its self-test", || files.open(&cluster, &room, small).is_ok()).await;

    // First the connection drops in the middle of each file, and then the scanner is unreachable.
    relay.breaks.store(u32::MAX, Ordering::Relaxed);
    let large = send(&cluster, &room, &files.write("large.bin", &vec![b'l'; 3_000_000]));
    eventually("a scan is interrupted", || relay.breaks.load(Ordering::Relaxed) < u32::MAX).await;
    assert!(files.open(&cluster, &room, large).is_err());
    relay.breaks.store(0, Ordering::Relaxed);
    eventually("the scan is retried", || files.open(&cluster, &room, large).is_ok()).await;
    clamd.kill();
    let later = send(&cluster, &room, &files.write("later.txt", b"Tomorrow's virus."));
    eventually("the metric shows the waiting file", || gauge("hansard_scan_waiting_messages") == 1).await;
    assert!(files.open(&cluster, &room, later).expect_err("the file is blocked").contains("waiting for a virus scan"));
    cluster.run("alice", 0, &["send", &room, "Messages still work."]);
    clamd.restart();
    eventually("the file has a verdict", || files.open(&cluster, &room, later).is_ok()).await;

    // New signatures detect a threat in a file that was clean before.
    clamd.kill();
    clamd.add_signature("Tomorrow", b"Tomorrow's virus.");
    clamd.restart();
    relay.version.store(27_501, Ordering::Relaxed);
    eventually("the threat is detected", || files.open(&cluster, &room, later).is_err()).await;
    assert!(files.open(&cluster, &room, large).is_ok());

    // A records officer releases an unscannable file, which then stays available.
    let encrypted = send(&cluster, &room, &files.write("locked.zip", &encrypted_archive()));
    eventually("the file is reported as unscannable", || {
        files.open(&cluster, &room, encrypted).expect_err("the file is blocked").contains("cannot be scanned")
    })
    .await;
    assert!(cluster.run("alice", 0, &["audit", "quarantine"]).contains("Heuristics.Encrypted.Zip"));
    let release = ["audit", "release", &room, &encrypted.to_string(), "--reason", "The sender gave us the password."];
    assert!(!cluster.try_run("bob", 0, &release).status.success(), "Bob is not a records officer");
    let own = cluster.try_run("alice", 0, &release);
    assert!(String::from_utf8_lossy(&own.stderr).contains("you or one of your bots sent this file"), "{own:?}");
    assert!(files.open(&cluster, &room, encrypted).is_err(), "the sender cannot release the file");
    let released = as_second_operator(&cluster, &release);
    assert!(released.status.success(), "{released:?}");
    assert!(files.open(&cluster, &room, encrypted).is_ok());
    let listed = cluster.run("alice", 0, &["audit", "quarantine"]);
    assert!(listed.contains("later.txt") && !listed.contains("locked.zip"), "{listed}");
    let accesses = cluster.run("alice", 0, &["audit", "log", "--kind", "auditor_read"]);
    assert!(accesses.contains("the files in quarantine"), "{accesses}");
}

// Promise files-are-scanned: A part scans only its own shards, including an added one. When the number of parts
// changes, the files that no part has scanned are not skipped.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scan_part_takes_its_own_shards_and_its_successor_scans_the_rest() {
    let (clamd, files, port) = (Clamd::start(SAFE), Files::new(), Port::reserve());
    let (scanner, listen) = (clamd.socket(), port.address().to_string());
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    // Without its `scan` setting, the node leaves files to a separate worker.
    let path = cluster.data().join("dev/node1.toml");
    let settings = std::fs::read_to_string(&path).unwrap().replace("\nscan = ", "\n# scan = ");
    std::fs::write(&path, &settings).unwrap();
    cluster.restart_child("node1");
    let store = settings.lines().find_map(|line| line.strip_prefix("files = ")).unwrap().trim_matches('"');
    let flags = ["--scanner", &scanner, "--files", store, "--files-max-bytes", "10000000", "--metrics-listen", &listen];
    let send_to_new_room = |name: &str| {
        let room = json(&cluster.run("alice", 0, &["room", "create", name, "--output", "json"]));
        let room = room["id"].as_str().unwrap().to_owned();
        (send(&cluster, &room, &files.write("notes.txt", name.as_bytes())), room)
    };
    let coverage = || -> Vec<String> {
        let page = get(&format!("http://{listen}"), "/metrics").unwrap_or_default();
        let samples = page.lines().filter(|line| line.starts_with("hansard_scan_shard_covered{"));
        let mut values: Vec<String> = samples.map(|line| line.rsplit(' ').next().unwrap().to_owned()).collect();
        values.sort();
        values
    };

    let part = RunningPart::start(&cluster, "scan", "1/2", &flags);
    let (old_seq, old_room) = send_to_new_room("old");
    eventually("the first shard is reported as not covered", || coverage() == ["0"]).await;
    cluster.fill_only("alice", &cluster.add_shards("alice", 1, &[]));
    let (new_seq, new_room) = send_to_new_room("new");
    eventually("the file in the added shard is scanned", || files.open(&cluster, &new_room, new_seq).is_ok()).await;
    assert!(files.open(&cluster, &old_room, old_seq).unwrap_err().contains("waiting for a virus scan"));
    eventually("only the added shard is reported as covered", || coverage() == ["0", "1"]).await;

    drop(part);
    let _only = RunningPart::start(&cluster, "scan", "0/1", &flags);
    eventually("the other file is scanned", || files.open(&cluster, &old_room, old_seq).is_ok()).await;
}

/// Returns a ZIP archive whose header marks it as password-protected.
fn encrypted_archive() -> Vec<u8> {
    let common = b"\x14\0\x01\0\0\0\0\0\x21\x5c\x12\x34\x56\x78\x20\0\0\0\x20\0\0\0\x05\0\0\0";
    let directory = [&b"PK\x01\x02\x14\0"[..], common, &[0; 14], b"a.txt"].concat();
    let (file, end) = ([&b"PK\x03\x04"[..], common, b"a.txt", &[7; 32]].concat(), b"PK\x05\x06\0\0\0\0\x01\0\x01\0");
    let sizes = [(directory.len() as u32).to_le_bytes(), (file.len() as u32).to_le_bytes()].concat();
    [&file[..], &directory, end, &sizes, &[0; 2]].concat()
}
