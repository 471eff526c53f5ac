//! An HTTP server on the loopback interface that records the deliveries of outgoing webhooks and slash commands.

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::{
        Arc, Condvar, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread,
};

use serde_json::Value;

use super::TEST_TIMEOUT;

/// A request that a [`Receiver`] has received.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// The request line and the headers.
    pub head: String,
    pub body: String,
    /// The status with which the receiver responded.
    pub status: u16,
}

impl Delivery {
    /// Returns a header's value, or an empty string.
    pub fn header(&self, name: &str) -> &str {
        let mut headers = self.head.lines().filter_map(|line| line.split_once(':'));
        headers.find(|(found, _)| found.eq_ignore_ascii_case(name)).map_or("", |(_, value)| value.trim())
    }

    /// Parses the body of an outgoing webhook. Returns null if the body is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }

    /// Returns a field of a slash command's form, or an empty string.
    pub fn field(&self, name: &str) -> String {
        let mut fields = self.body.split('&').filter_map(|field| field.split_once('='));
        let value = fields.find(|(found, _)| *found == name).map_or("", |(_, value)| value).replace('+', " ");
        let mut parts = value.split('%');
        let mut decoded = parts.next().unwrap_or_default().as_bytes().to_vec();
        for part in parts {
            decoded.push(u8::from_str_radix(&part[..2], 16).unwrap());
            decoded.extend(part[2..].bytes());
        }
        String::from_utf8(decoded).unwrap()
    }
}

type Responder = Arc<dyn Fn(&Delivery) -> (u16, String) + Send + Sync>;

struct State {
    responder: Mutex<Responder>,
    deliveries: Mutex<Vec<Delivery>>,
    arrived: Condvar,
    stopped: AtomicBool,
}

/// A running receiver, which stops on drop. At first, it responds with status 200 and an empty body.
pub struct Receiver {
    pub address: SocketAddr,
    state: Arc<State>,
}

impl Receiver {
    pub fn start() -> Receiver {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let responder: Responder = Arc::new(|_: &Delivery| (200, String::new()));
        let state = Arc::new(State {
            responder: Mutex::new(responder),
            deliveries: Mutex::default(),
            arrived: Condvar::new(),
            stopped: AtomicBool::new(false),
        });
        let receiver = Receiver { address: listener.local_addr().unwrap(), state: state.clone() };
        thread::spawn(move || {
            for stream in listener.incoming().take_while(|_| !state.stopped.load(Ordering::SeqCst)).flatten() {
                let state = state.clone();
                // A sender that is killed leaves an incomplete request, which is not recorded.
                thread::spawn(move || serve(&stream, &state));
            }
        });
        receiver
    }

    pub fn url(&self) -> String {
        format!("http://{}/receiver", self.address)
    }

    /// Returns the part of a policy file that allows webhooks to this receiver.
    pub fn target(&self, internal: bool) -> String {
        let port = self.address.port();
        format!("[[webhook_targets]]\nhost = \"127.0.0.1\"\nport = {port}\nallow_http = true\ninternal = {internal}\n")
    }

    /// Sets the response to all later requests. A body that starts with `{` is sent as JSON, one that starts with `<` as
    /// HTML, and others as plain text. With status 302, the body is also the redirect's location.
    pub fn respond(&self, status: u16, body: &str) {
        let body = body.to_owned();
        self.respond_with(move |_| (status, body.clone()));
    }

    /// Like [`Receiver::respond`], with a function that may block. The request is recorded when the function returns.
    pub fn respond_with(&self, responder: impl Fn(&Delivery) -> (u16, String) + Send + Sync + 'static) {
        *self.state.responder.lock().unwrap() = Arc::new(responder);
    }

    /// Waits until `done` accepts the requests so far, and returns them in order, including those that failed.
    pub fn wait_until(&self, done: impl Fn(&[Delivery]) -> bool) -> Vec<Delivery> {
        let deliveries = self.state.deliveries.lock().unwrap();
        let waited = self.state.arrived.wait_timeout_while(deliveries, TEST_TIMEOUT, |all| !done(all));
        let deliveries = waited.unwrap().0.clone();
        assert!(done(&deliveries), "timed out waiting for a delivery; received: {deliveries:#?}");
        deliveries
    }

    /// Waits until a request whose body contains `text` has received a 2xx response, and returns all requests so far.
    pub fn wait_for(&self, text: &str) -> Vec<Delivery> {
        self.wait_until(|all| all.iter().any(|delivery| delivery.status < 300 && delivery.body.contains(text)))
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        self.state.stopped.store(true, Ordering::SeqCst);
        // Wakes the thread that accepts connections.
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut stream: &TcpStream, state: &State) -> io::Result<()> {
    stream.set_read_timeout(Some(TEST_TIMEOUT))?;
    let mut reader = BufReader::new(stream);
    let mut delivery = Delivery { head: String::new(), body: String::new(), status: 0 };
    while !delivery.head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut delivery.head)? == 0 {
            return Ok(());
        }
    }
    let mut body = vec![0; delivery.header("content-length").parse().unwrap_or(0)];
    reader.read_exact(&mut body)?;
    delivery.body = String::from_utf8(body).map_err(io::Error::other)?;
    let responder = state.responder.lock().unwrap().clone();
    let (status, body) = responder(&delivery);
    state.deliveries.lock().unwrap().push(Delivery { status, ..delivery });
    state.arrived.notify_all();
    let kind = match body.chars().next() {
        Some('{') => "application/json",
        Some('<') => "text/html",
        _ => "text/plain",
    };
    let location = if status == 302 { format!("location: {body}\r\n") } else { String::new() };
    let head = format!("{location}content-type: {kind}\r\ncontent-length: {}\r\nconnection: close", body.len());
    stream.write_all(format!("HTTP/1.1 {status} Test\r\n{head}\r\n\r\n{body}").as_bytes())
}
