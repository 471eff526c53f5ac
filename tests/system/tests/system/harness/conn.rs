//! A connection that carries the same frames over gRPC, or over WebSocket as JSON or protobuf.

use futures_util::{SinkExt, StreamExt};
use hansard_proto::{
    json,
    v1::{ConnectRequest, ConnectResponse, connect_request::Frame as Up, connect_response::Frame as Down},
};
use tokio::sync::mpsc;
use tokio_tungstenite::tungstenite::{Message, client::IntoClientRequest};

use super::{TEST_TIMEOUT, cluster::Router};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Over {
    Grpc,
    WebSocketJson,
    WebSocketProto,
}

/// A message to the router: a valid frame, or raw text or bytes.
pub enum Raw {
    Frame(ConnectRequest),
    Text(String),
    Binary(Vec<u8>),
}

/// A connection to a router, before or after the hello.
pub struct Conn {
    up: mpsc::Sender<Raw>,
    down: mpsc::Receiver<Result<ConnectResponse, String>>,
}

impl Conn {
    /// Connects without sending a hello.
    pub async fn open(over: Over, router: &Router) -> Conn {
        match over {
            Over::Grpc => grpc(&router.grpc).await,
            Over::WebSocketJson => websocket(&router.ws, "hansard.v1.json").await,
            Over::WebSocketProto => websocket(&router.ws, "hansard.v1.proto").await,
        }
    }

    pub async fn send(&self, frame: Up) {
        let _ = self.up.send(Raw::Frame(ConnectRequest { frame: Some(frame) })).await;
    }

    /// Sends raw text or bytes (WebSocket only).
    pub async fn send_raw(&self, raw: Raw) {
        let _ = self.up.send(raw).await;
    }

    /// Returns the next frame, or an error that describes how the connection ended.
    pub async fn recv(&mut self) -> Result<Down, String> {
        let got = tokio::time::timeout(TEST_TIMEOUT, self.down.recv()).await.expect("no frame within a minute");
        match got {
            Some(Ok(response)) => Ok(response.frame.expect("a frame of a kind that this client knows")),
            Some(Err(why)) => Err(why),
            None => Err("closed".to_owned()),
        }
    }

    /// Returns the next frame if it arrives within `within`. Panics if the connection ends.
    pub async fn poll(&mut self, within: std::time::Duration) -> Option<Down> {
        let got = tokio::time::timeout(within, self.down.recv()).await.ok()?;
        got.expect("the session is open").expect("the session is open").frame
    }

    /// Discards frames until the connection ends, and returns a description of how it ended.
    pub async fn ended(&mut self) -> String {
        loop {
            if let Err(why) = self.recv().await {
                return why;
            }
        }
    }
}

fn describe(status: &tonic::Status) -> String {
    let reason = hansard_proto::status::reason_of(&hansard_proto::status::from_tonic(status)).unwrap_or_default();
    format!("{:?} {reason}: {}", status.code(), status.message())
}

async fn grpc(url: &str) -> Conn {
    use hansard_proto::v1::session_service_client::SessionServiceClient;
    let channel = tonic::transport::Endpoint::from_shared(url.to_owned()).unwrap().connect().await.unwrap();
    let (up, mut requests) = mpsc::channel::<Raw>(64);
    let (to, down) = mpsc::channel(256);
    let (frames, rx) = mpsc::channel(64);
    tokio::spawn(async move {
        while let Some(raw) = requests.recv().await {
            let Raw::Frame(frame) = raw else { panic!("only frames go over gRPC") };
            if frames.send(frame).await.is_err() {
                return;
            }
        }
    });
    tokio::spawn(async move {
        let mut client = SessionServiceClient::new(channel);
        let stream = client.connect(tokio_stream::wrappers::ReceiverStream::new(rx)).await;
        let mut stream = match stream {
            Ok(response) => response.into_inner(),
            Err(status) => {
                let _ = to.send(Err(describe(&status))).await;
                return;
            }
        };
        loop {
            let item = match stream.message().await {
                Ok(Some(frame)) => Ok(frame),
                Ok(None) => Err("closed".to_owned()),
                Err(status) => Err(describe(&status)),
            };
            let is_last = item.is_err();
            if to.send(item).await.is_err() || is_last {
                return;
            }
        }
    });
    Conn { up, down }
}

async fn websocket(url: &str, protocol: &'static str) -> Conn {
    let mut request = url.into_client_request().unwrap();
    request.headers_mut().insert("sec-websocket-protocol", protocol.parse().unwrap());
    let (socket, _) = tokio_tungstenite::connect_async(request).await.unwrap();
    let (mut sink, mut stream) = socket.split();
    let (up, mut requests) = mpsc::channel::<Raw>(64);
    let (to, down) = mpsc::channel(256);
    let as_json = protocol.ends_with("json");
    tokio::spawn(async move {
        while let Some(raw) = requests.recv().await {
            let message = match raw {
                Raw::Frame(frame) if as_json => Message::text(json::encode(&frame).unwrap()),
                Raw::Frame(frame) => Message::binary(prost::Message::encode_to_vec(&frame)),
                Raw::Text(text) => Message::text(text),
                Raw::Binary(bytes) => Message::binary(bytes),
            };
            if sink.send(message).await.is_err() {
                return;
            }
        }
        let _ = sink.close().await;
    });
    tokio::spawn(async move {
        loop {
            let item = match stream.next().await {
                Some(Ok(Message::Text(text))) => json::decode(text.as_str()).map_err(|e| e.to_string()),
                Some(Ok(Message::Binary(bytes))) => {
                    <ConnectResponse as prost::Message>::decode(bytes).map_err(|e| e.to_string())
                }
                Some(Ok(Message::Close(close))) => {
                    Err(close.map_or("closed".to_owned(), |c| format!("{}: {}", c.code, c.reason)))
                }
                Some(Ok(_)) => continue,
                Some(Err(error)) => Err(error.to_string()),
                None => Err("closed".to_owned()),
            };
            let is_last = item.is_err();
            if to.send(item).await.is_err() || is_last {
                return;
            }
        }
    });
    Conn { up, down }
}
