//! gRPC clients for calls to other nodes, apart from consensus.

use std::{collections::HashMap, io, sync::Arc, time::Duration};

use hansard_proto::cluster::v1::backup_service_client::BackupServiceClient;
use hansard_proto::cluster::v1::{self as wire, peer_service_client::PeerServiceClient};
use hansard_runtime::net::{Role, Tls, Transport, channel};
use tonic::transport::Channel;

use crate::{raft::NodeInfo, sync::Mutex};

const MAX_CHANNELS: usize = 1_024;

const HOST_SHARD_TIMEOUT: Duration = Duration::from_secs(5);

/// A bounded cache of channels, by address.
pub(crate) struct PeerClients {
    transport: Arc<dyn Transport>,
    tls: Option<Arc<Tls>>,
    channels: Mutex<HashMap<String, Channel>>,
}

impl PeerClients {
    pub(crate) fn new(transport: Arc<dyn Transport>, tls: Option<Arc<Tls>>) -> Self {
        Self { transport, tls, channels: Mutex::default() }
    }

    /// Whether this node's certificate has expired at `now_s`, a Unix time in seconds.
    pub(crate) fn has_expired(&self, now_s: i64) -> bool {
        let end_s = self.tls.as_ref().and_then(|tls| tls.expiry().own_s);
        end_s.is_some_and(|end_s| i64::try_from(end_s).is_ok_and(|end_s| end_s <= now_s))
    }

    pub(crate) fn client(&self, address: &str) -> io::Result<PeerServiceClient<Channel>> {
        self.channel(address).map(PeerServiceClient::new)
    }

    pub(crate) fn backup_client(&self, address: &str) -> io::Result<BackupServiceClient<Channel>> {
        self.channel(address).map(BackupServiceClient::new)
    }

    fn channel(&self, address: &str) -> io::Result<Channel> {
        let mut channels = self.channels.lock();
        if let Some(cached) = channels.get(address) {
            return Ok(cached.clone());
        }
        let fresh = channel(self.transport.clone(), address, self.tls.clone(), Role::Node)?;
        if channels.len() >= MAX_CHANNELS {
            channels.clear();
        }
        channels.insert(address.to_owned(), fresh.clone());
        Ok(fresh)
    }

    /// Asks a node to open a replica.
    pub(crate) async fn host_shard(&self, node: &NodeInfo, request: wire::HostShardRequest) -> Result<(), String> {
        let mut client = self.client(&node.address).map_err(|error| error.to_string())?;
        let response = tokio::time::timeout(HOST_SHARD_TIMEOUT, client.host_shard(request)).await;
        match response {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(status)) => Err(format!("{node}: {}", status.message())),
            Err(_) => Err(format!("{node} did not open the shard in time")),
        }
    }
}
