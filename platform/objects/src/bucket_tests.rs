//! Tests against mock buckets that have the failures and quirks of real ones.

use std::collections::{HashMap, VecDeque};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;
use std::thread;

use super::*;

/// A fault that the mock injects into a write.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    /// The connection breaks before the object is stored. With `BreaksAfter`, it breaks before the response is sent.
    BreaksBefore,
    BreaksAfter,
    /// A 409 response, caused by a concurrent write of the same name that then fails.
    Conflict,
}

/// A minimal S3 server for single objects. Like Google Cloud Storage, it does not support bulk deletion.
#[derive(Default)]
struct Bucket {
    objects: HashMap<String, Vec<u8>>,
    faults: VecDeque<Fault>,
    ignores_conditions: bool,
    refuses_checksums: bool,
}

impl Bucket {
    /// Returns the response's status and body, or `None` to break the connection. `head` must be in lowercase.
    fn respond(&mut self, head: &str, body: Vec<u8>) -> Option<(u16, Vec<u8>)> {
        let mut words = head.split(' ');
        let (method, name) = (words.next()?, words.next()?.to_owned());
        let status = match method {
            "put" if self.refuses_checksums && head.contains("\nx-amz-checksum-sha256:") => {
                return Some((400, b"Unsupported header 'x-amz-checksum-sha256' received".to_vec()));
            }
            "put" => match self.faults.pop_front() {
                Some(Fault::BreaksBefore) => return None,
                Some(Fault::Conflict) => 409,
                _ if head.contains("if-none-match: *")
                    && !self.ignores_conditions
                    && self.objects.contains_key(&name) =>
                {
                    412
                }
                fault => {
                    self.objects.insert(name, body);
                    fault.is_none().then_some(200)?
                }
            },
            "get" => return Some(self.objects.get(&name).map_or((404, Vec::new()), |object| (200, object.clone()))),
            "delete" => self.objects.remove(&name).map_or(404, |_| 204),
            _ => 400,
        };
        Some((status, Vec::new()))
    }

    fn serve(bucket: &Mutex<Self>, mut stream: &TcpStream) -> Option<()> {
        let (mut reader, mut head) = (BufReader::new(stream), String::new());
        while reader.read_line(&mut head).ok()? > 2 {}
        let head = head.to_lowercase();
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        reader.read_exact(&mut body).ok()?;
        let (status, body) = bucket.lock().unwrap().respond(&head, body)?;
        let headers = "connection: close\r\netag: \"1\"\r\nlast-modified: Mon, 01 Jan 2024 00:00:00 GMT";
        write!(stream, "HTTP/1.1 {status} So\r\n{headers}\r\ncontent-length: {}\r\n\r\n", body.len()).ok()?;
        stream.write_all(&body).ok()
    }

    /// Starts the server and opens it as a store, with `options` appended to the URL.
    fn open(self, options: &str) -> Objects {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("s3://chat?endpoint=http://{}{options}", listener.local_addr().unwrap());
        let bucket = Mutex::new(self);
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                Self::serve(&bucket, &stream);
            }
        });
        let credentials = Credentials { id: "id".to_owned(), secret: "secret".to_owned(), session: None };
        Objects::open(&url.parse().unwrap(), || Ok(credentials)).unwrap()
    }
}

const CONTENT: Bytes = Bytes::from_static(b"content");

#[tokio::test]
async fn create_retries_after_faults_and_never_overwrites() {
    for fault in [Fault::BreaksBefore, Fault::BreaksAfter, Fault::Conflict] {
        let objects = Bucket { faults: [fault].into(), ..Bucket::default() }.open("");
        objects.create("a", CONTENT).await.unwrap_or_else(|error| panic!("{fault:?}: {error}"));
        let again = objects.create("a", Bytes::from_static(b"other")).await;
        assert!(matches!(again, Err(ObjectsError::Exists(_))), "{fault:?}: {again:?}");
        assert_eq!(objects.read("a").await.unwrap(), CONTENT, "{fault:?}");
    }
}

#[tokio::test]
async fn delete_works_without_bulk_delete_support() {
    let objects = Bucket::default().open("");
    objects.create("a", CONTENT).await.unwrap();
    objects.delete("a").await.unwrap();
    assert!(matches!(objects.read("a").await, Err(ObjectsError::Missing(_))));
}

#[tokio::test]
async fn store_that_ignores_conditions_is_detected() {
    let good = Bucket::default().open("");
    good.check_conditions("tried").await.unwrap();
    assert_eq!(good.failure_count(), 0);
    let bad = Bucket { ignores_conditions: true, ..Bucket::default() }.open("");
    assert!(bad.check_conditions("tried").await.unwrap_err().to_string().contains("If-None-Match"));
    assert_eq!(bad.failure_count(), 1, "the failure is counted for alerts");
    assert!(matches!(bad.read("tried").await, Err(ObjectsError::Missing(_))));
}

#[tokio::test]
async fn checksum_rejection_suggests_disabling_checksums() {
    let bucket = || Bucket { refuses_checksums: true, ..Bucket::default() };
    let refused = bucket().open("").create("a", CONTENT).await.unwrap_err().to_string();
    assert!(refused.contains("checksums=false"), "{refused}");
    bucket().open("&checksums=false").create("a", CONTENT).await.unwrap();
}
