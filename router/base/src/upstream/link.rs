//! Opens a link to a node: the stream, the hello and the welcome.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ClusterId;
use hansard_domain::level::NEWEST;
use hansard_proto::cluster::v1::{LinkHello, LinkResponse, LinkWelcome};
use hansard_proto::hot::BytesCodec;
use hansard_runtime::net::{self, Role};
use http::uri::PathAndQuery;
use prost::Message;
use tonic::client::Grpc;
use tonic::transport::Channel;
use tonic::{IntoStreamingRequest, Streaming};

use super::Upstream;
use super::conn::{Conn, Outgoing, Writer};
use crate::conn_id::ConnId;

const LINK: PathAndQuery = PathAndQuery::from_static("/hansard.cluster.v1.EdgeService/Link");
/// The newest link protocol version that this router supports.
const PROTOCOL: u32 = hansard_proto::methods::BATCHED_HISTORY;
/// How long a node may take to send its welcome.
const WELCOME_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum size of a batch from a node, in bytes. A batch holds several pages and feeds of up to 1 MiB each.
const MAX_BATCH: usize = 64 << 20;

/// Why a link could not be opened, or has ended.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    #[error("{0}")]
    Status(#[from] tonic::Status),
    #[error("invalid address: {0}")]
    Address(#[from] std::io::Error),
    #[error("timed out waiting for the node's welcome")]
    Silent,
    #[error("cannot decode a message: {0}")]
    Unreadable(#[from] prost::DecodeError),
    #[error("the node's first message was not a welcome")]
    NoWelcome,
    #[error("the node belongs to another cluster; point this router at the nodes of a single cluster")]
    OtherCluster,
    #[error("the node is already connected through another address")]
    Alias,
}

/// A link whose node has sent its welcome. Calls use it once it is passed to [`Upstream::register`].
pub struct OpenLink {
    /// The sending half.
    pub conn: Arc<Conn>,
    /// The receiving half: encoded `LinkResponse` batches.
    pub stream: Streaming<Bytes>,
    pub name: String,
    pub site: String,
}

impl Upstream {
    /// Opens a link to the node at `address`, and checks that the node belongs to this router's cluster.
    pub async fn connect(&self, address: &str) -> Result<OpenLink, LinkError> {
        let outgoing = Arc::<Outgoing>::default();
        // Close the request stream on failure. Otherwise it keeps the connection open, and the node counts it as a link
        // forever.
        self.handshake(address, outgoing.clone()).await.inspect_err(|_| outgoing.close())
    }

    async fn handshake(&self, address: &str, outgoing: Arc<Outgoing>) -> Result<OpenLink, LinkError> {
        let channel = net::channel(self.relays.clone(), address, self.tls.clone(), Role::Node)?;
        let hello = LinkHello {
            protocol: PROTOCOL,
            knows_added_shards: true,
            accepts_office_changes: true,
            newest_level: NEWEST,
            ..self.hello.clone()
        };
        let opened = open(channel, Writer::new(hello, outgoing.clone()));
        let (welcome, stream) =
            tokio::time::timeout(WELCOME_TIMEOUT, opened).await.map_err(|_| LinkError::Silent)??;
        let cluster = ClusterId::from_slice(&welcome.cluster).map_err(|_| LinkError::NoWelcome)?;
        let node = welcome.node.ok_or(LinkError::NoWelcome)?;
        let previous_ids = welcome.rooms_of.chunks(16).map(ClusterId::from_slice).collect::<Result<_, _>>();
        if !self.directory.set_cluster(cluster, previous_ids.map_err(|_| LinkError::NoWelcome)?) {
            return Err(LinkError::OtherCluster);
        }
        let id = ConnId { node: node.id, generation: self.generation.fetch_add(1, Ordering::Relaxed) };
        let conn = Arc::new(Conn::new(id, welcome.protocol, outgoing));
        Ok(OpenLink { conn, stream, name: node.name, site: node.site })
    }
}

async fn open(channel: Channel, writer: Writer) -> Result<(LinkWelcome, Streaming<Bytes>), LinkError> {
    let mut client = Grpc::new(channel).max_decoding_message_size(MAX_BATCH);
    client.ready().await.map_err(|error| tonic::Status::unavailable(error.to_string()))?;
    let mut stream = client.streaming(writer.into_streaming_request(), LINK, BytesCodec).await?.into_inner();
    let first = stream.message().await?.map(LinkResponse::decode).transpose()?;
    Ok((first.and_then(|first| first.welcome).ok_or(LinkError::NoWelcome)?, stream))
}
