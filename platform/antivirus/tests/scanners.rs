//! Tests against real scanners: hidden viruses are found, and a file that cannot be scanned is never reported as clean.

// The `servers` module is also included by the tests of other crates, which need its items to be public.
#![allow(unreachable_pub)]

mod servers;

use std::io;

use bytes::Bytes;
use hansard_antivirus::{Content, ScanError, Scanner, SelfTestError, Verdict, eicar_test_file};
use servers::{Clamd, Icap, SAFE};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

const MAX_FILE_BYTES: u64 = 100 << 20;

fn scanner(address: &str, max_file_bytes: u64) -> Scanner {
    Scanner::new(address.parse().unwrap(), max_file_bytes)
}

async fn scan(scanner: &Scanner, content: &[u8]) -> Result<Verdict, ScanError> {
    let chunks: Vec<_> = content.chunks(50).map(Bytes::copy_from_slice).collect();
    scanner.scan(content.len() as u64, || chunks.clone().into_iter()).await
}

// Promise files-are-scanned.
#[tokio::test]
async fn scanners_find_eicar_and_pass_clean_files() {
    let mut clamd = Clamd::start(SAFE);
    let icap = Icap::start(&clamd);
    for address in [clamd.socket(), clamd.address(), icap.address("avscan")] {
        let scanner = scanner(&address, MAX_FILE_BYTES);
        assert!(!scanner.signatures().await.unwrap().scanner.is_empty());
        assert_eq!(scanner.self_test().await.unwrap(), None, "{address}");
        assert!(
            matches!(scan(&scanner, &eicar_test_file()).await, Ok(Verdict::Infected(name)) if name.contains("Eicar"))
        );
        for clean in [&b""[..], b"x", b"Hello.", &[7; 3000], b"MZ, and no program", b"%PDF-1.4 no page"] {
            assert_eq!(scan(&scanner, clean).await.unwrap(), Verdict::Clean, "{address}: {clean:?}");
        }
        // Debian's clamd cannot unpack RAR archives, and reports them as clean.
        let rar = b"Rar!\x1a\x07\x01\x00 and what follows";
        assert!(
            matches!(scan(&scanner, rar).await.unwrap(), Verdict::Unscannable(why) if why.contains("RAR")),
            "{address}"
        );
        let (by_bzip2, by_lzma2) = (include_bytes!("samples/bzip2.7z"), include_bytes!("samples/lzma2.7z"));
        assert!(matches!(scan(&scanner, by_bzip2).await.unwrap(), Verdict::Unscannable(why) if why.contains("7z")));
        assert_eq!(scan(&scanner, by_lzma2).await.unwrap(), Verdict::Clean, "{address}");
        let truncated = scanner.scan(7, || vec![Bytes::from_static(b"Hello.")].into_iter()).await;
        assert!(matches!(truncated, Err(ScanError::Content(_))), "{truncated:?}");
    }
    // This service passes files above 5 MB without scanning them, which the self-test detects.
    let small = scanner(&icap.address("virus_scan"), 10 << 20);
    assert!(matches!(small.self_test().await, Ok(Some(_))));
    clamd.kill();
    let unavailable = scan(&scanner(&icap.address("avscan"), MAX_FILE_BYTES), b"Hello.").await;
    assert!(matches!(unavailable, Err(ScanError::Unavailable { .. })), "{unavailable:?}");
}

// Promise files-are-scanned: A scanner that passes unscanned files fails the self-test.
#[tokio::test]
async fn self_test_names_the_missing_clamd_setting() {
    for (without, remedy) in [
        ("AlertEncrypted yes", "AlertEncrypted"),
        ("AlertExceedsMax yes", "AlertExceedsMax"),
        ("StreamMaxLength 120M", ""),
    ] {
        let clamd = Clamd::start(&SAFE.replace(without, ""));
        // clamd's default StreamMaxLength is 100 MB.
        match (scanner(&clamd.socket(), 101 << 20).self_test().await, remedy) {
            (Ok(Some(why)), "") => assert!(why.contains("StreamMaxLength"), "{why}"),
            (Err(SelfTestError::Unfit { remedy: suggested, .. }), remedy) if !remedy.is_empty() => {
                assert!(suggested.contains(remedy), "{suggested}");
            }
            (other, _) => panic!("without {without}: {other:?}"),
        }
    }
}

#[tokio::test]
async fn unsupported_archive_inside_supported_one_is_unscannable() {
    let clamd = Clamd::start(SAFE);
    let scanner = scanner(&clamd.socket(), 1 << 20);
    scanner.self_test().await.unwrap();
    let samples = |folder: &str| {
        let entries = std::fs::read_dir(format!("{}/tests/samples/{folder}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        entries.map(|entry| entry.unwrap().path()).map(|path| (std::fs::read(&path).unwrap(), path))
    };
    // The samples are stored with all bits inverted, so that other scanners do not find the EICAR test file in them.
    let verdict =
        async |inverted: Vec<u8>| scan(&scanner, &Vec::from_iter(inverted.iter().map(|byte| !byte))).await.unwrap();
    for (file, path) in samples("hiding") {
        let result = verdict(file).await;
        assert!(matches!(&result, Verdict::Unscannable(why) if why.contains("RAR")), "{path:?}: {result:?}");
    }
    for (file, path) in samples("closed") {
        assert!(matches!(verdict(file).await, Verdict::Unscannable(_)), "{path:?}");
    }
    for (file, path) in samples("ordinary") {
        assert_eq!(verdict(file).await, Verdict::Clean, "{path:?}");
    }
}

/// Runs an ICAP service that returns a bare 403 page for a file that contains the EICAR test file, a ZIP archive or the
/// word "refused". With `names_viruses`, it names the threat if the file starts with the EICAR test file.
async fn serve_block_pages(listener: TcpListener, names_viruses: bool) {
    loop {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut request = Vec::new();
        let is_complete = |request: &[u8]| {
            request.ends_with(if request.starts_with(b"OPTIONS") { b"\r\n\r\n" } else { b"\r\n0\r\n\r\n" })
        };
        while !is_complete(&request) {
            assert!(stream.read_buf(&mut request).await.unwrap() > 0);
        }
        let has = |part: &[u8]| request.windows(part.len()).any(|bytes| bytes == part);
        let response = if request.starts_with(b"OPTIONS") {
            "ICAP/1.0 200 OK\r\nMethods: RESPMOD\r\n\r\n"
        } else if names_viruses && has(&[b"\r\n", &eicar_test_file()[..]].concat()) {
            "ICAP/1.0 200 OK\r\nX-Virus-ID: Eicar\r\n\r\n"
        } else if has(&eicar_test_file()) || has(b"PK\x03\x04") || has(b"refused") {
            "ICAP/1.0 200 OK\r\nEncapsulated: res-hdr=0, null-body=26\r\n\r\nHTTP/1.1 403 Forbidden\r\n\r\n"
        } else {
            "ICAP/1.0 204 Unmodified\r\n\r\n"
        };
        stream.write_all(response.as_bytes()).await.unwrap();
    }
}

#[tokio::test]
async fn unexplained_block_is_unscannable_if_scanner_names_viruses() {
    for names_viruses in [true, false] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let scanner = scanner(&format!("icap://{}/avscan", listener.local_addr().unwrap()), 10_000);
        let service = tokio::spawn(serve_block_pages(listener, names_viruses));
        scanner.self_test().await.unwrap();
        assert_eq!(scan(&scanner, b"Hello.").await.unwrap(), Verdict::Clean);
        let virus = scanner.scan(68, || vec![Bytes::from(eicar_test_file())].into_iter()).await.unwrap();
        assert!(matches!(virus, Verdict::Infected(_)), "{virus:?}");
        let encrypted = scan(&scanner, include_bytes!("samples/password.zip")).await.unwrap();
        assert!(matches!(encrypted, Verdict::Unscannable(_)), "{encrypted:?}");
        let why = "blocked by the scanner with HTTP/1.1 403 Forbidden".to_owned();
        let expected = if names_viruses { Verdict::Unscannable(why) } else { Verdict::Infected(why) };
        assert_eq!(scan(&scanner, b"It is refused.").await.unwrap(), expected);
        service.abort();
    }
}

/// Content that kills the scanner when half of it has been sent.
struct KillingContent<'a>(&'a mut Clamd, u32);

impl Content for KillingContent<'_> {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        self.1 += 1;
        if self.1 == 5 {
            self.0.kill();
        }
        Ok((self.1 <= 10).then(|| Bytes::from(vec![0; 100_000])))
    }
}

// Promise files-are-scanned.
#[tokio::test]
async fn killed_or_garbled_scanner_gives_no_verdict() {
    let mut clamd = Clamd::start(SAFE);
    let clamd_scanner = scanner(&clamd.address(), MAX_FILE_BYTES);
    let mut content = Some(KillingContent(&mut clamd, 0));
    let killed = clamd_scanner.scan(1_000_000, || content.take().unwrap()).await;
    assert!(matches!(killed, Err(ScanError::Unavailable { .. })), "{killed:?}");
    assert!(scan(&clamd_scanner, b"Hello.").await.is_err());
    clamd.restart();
    assert_eq!(scan(&clamd_scanner, b"Hello.").await.unwrap(), Verdict::Clean);

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap();
    let garbage_server = tokio::spawn(async move {
        for response in
            ["", "stream: OK", "no\0", "HTTP/1.1 200 OK\r\n\r\n", "ICAP/1.0 200 OK\r\nMethods", "\0\r\n\r\n"]
                .iter()
                .cycle()
        {
            let (mut stream, _) = listener.accept().await.unwrap();
            // The client may already have disconnected.
            let _ = stream.write_all(response.as_bytes()).await;
        }
    });
    for address in [format!("clamd://{host}"), format!("icap://{host}/avscan")] {
        let scanner = scanner(&address, MAX_FILE_BYTES);
        for _ in 0..6 {
            assert!(scan(&scanner, b"Hello.").await.is_err());
            assert!(scanner.signatures().await.is_err());
        }
    }
    garbage_server.abort();
}
