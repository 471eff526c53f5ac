//! The headers of every stream to another node, which identify the cluster, the sender and the intended recipient.

use std::sync::{Arc, OnceLock};

use hansard_domain::ClusterId;
use tonic::Request;
use tonic::metadata::MetadataMap;

/// Header: the sender's cluster, 32 hexadecimal digits.
pub const CLUSTER: &str = "hansard-cluster";
/// Header: the id of the intended recipient. Another node may have taken over its address.
pub const TO: &str = "hansard-to";

/// Header: the id of the sending node.
pub const FROM: &str = "hansard-from";

/// Returns the node id in `header`, or `None` if the header is missing or not a number.
pub fn node(headers: &MetadataMap, header: &str) -> Option<u64> {
    headers.get(header)?.to_str().ok()?.parse().ok()
}

/// The cluster id for handshakes, set once this node has joined a cluster. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Handshake(Arc<OnceLock<ClusterId>>);

impl Handshake {
    /// Sets the cluster id that new streams send.
    ///
    /// # Panics
    /// Panics if a different id was already set, because a node never changes its cluster.
    pub fn set(&self, cluster: ClusterId) {
        assert_eq!(*self.0.get_or_init(|| cluster), cluster, "a node never changes its cluster");
    }

    /// Wraps `message` in a request with the handshake headers that the recipient checks.
    pub fn request<T>(&self, from: u64, to: u64, message: T) -> Request<T> {
        let mut request = Request::new(message);
        let headers = request.metadata_mut();
        if let Some(cluster) = self.0.get() {
            headers.insert(CLUSTER, cluster.to_string().parse().expect("hex is a valid header value"));
        }
        headers.insert(FROM, from.to_string().parse().expect("digits are a valid header"));
        headers.insert(TO, to.to_string().parse().expect("digits are a valid header"));
        request
    }
}
