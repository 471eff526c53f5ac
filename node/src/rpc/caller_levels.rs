//! Compares the feature levels of routers and workers with those of this node and its cluster.

use hansard_domain::level::{CHECKED_WORKERS, OLDEST_ANY_KIND_WORKER, release_of};
use hansard_proto::{
    cluster::v1::LinkHello,
    levels::{ANY_KIND, NEWEST_LEVEL},
};
use hansard_runtime::net::PeerInfo;
use tonic::{Request, Status};

use crate::{member::older_programs::ProgramRole, state::Node};

/// The highest level at which a worker can work, or 0 if its release does not declare one.
#[derive(Clone, Copy)]
pub(super) struct WorkerLevel(u64);

impl WorkerLevel {
    pub(super) fn of<T>(request: &Request<T>) -> Self {
        let headers = request.metadata();
        let newest = headers.get(NEWEST_LEVEL).and_then(|value| value.to_str().ok()?.parse().ok()).unwrap_or(0);
        Self(if headers.contains_key(ANY_KIND) && newest >= OLDEST_ANY_KIND_WORKER { u64::MAX } else { newest })
    }

    /// Refuses a worker that could misread this node's entries, or report them as damaged.
    pub(super) fn admit(self, node: &Node) -> Result<(), Status> {
        let level = node.member.store.level();
        if level < CHECKED_WORKERS || level <= self.0 {
            return Ok(());
        }
        let release = release_of(level).unwrap_or_default();
        Err(Status::failed_precondition(format!(
            "the cluster is at feature level {level}, which this worker's release does not support: upgrade the \
             worker to Hansard {release} or later"
        )))
    }
}

pub(super) fn note_worker<T>(node: &Node, request: &Request<T>, role: ProgramRole) {
    if let Some(peer) = request.extensions().get::<PeerInfo>()
        && delays_level(node, WorkerLevel::of(request).0)
    {
        node.member.older_programs.note(role, &peer.host(), &peer.connection);
    }
}

pub(super) fn note_router(node: &Node, hello: &LinkHello, peer: Option<&PeerInfo>) {
    if let Some(peer) = peer.filter(|_| delays_level(node, hello.newest_level)) {
        let name = format!("{} in {}", hello.router, hello.site);
        node.member.older_programs.note(ProgramRole::Router, &name, &peer.connection);
    }
}

/// Whether the level can still rise beyond the newest that a caller supports.
fn delays_level(node: &Node, supported: u64) -> bool {
    let newest = node.member.config.newest_level;
    supported < newest && !node.member.has_level(newest)
}
