//! Keeps a link open to every node, and dispatches the messages that arrive over the links.

mod dispatch;
mod link;
mod revocations;

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::task::AbortHandle;

use crate::edge::Edge;
use revocations::RevocationRequests;

/// How often the links are reconciled with the placement. A placement change also triggers this.
pub(crate) const REVIEW_INTERVAL: Duration = Duration::from_secs(5);

/// Maintains links to the seeds and to all nodes in the placement, until the future is dropped.
pub(crate) async fn keep(edge: Arc<Edge>, seeds: Vec<String>) {
    let (links, revocations) = (Links::default(), Arc::new(RevocationRequests::default()));
    loop {
        let wanted: HashSet<String> = seeds.iter().cloned().chain(edge.directory().addresses()).collect();
        #[expect(clippy::disallowed_methods, reason = "one task for each node, owned by the job `links`")]
        links.review(&wanted, |address| {
            tokio::spawn(link::maintain(edge.clone(), revocations.clone(), address)).abort_handle()
        });
        let _ = tokio::time::timeout(REVIEW_INTERVAL, edge.upstream.review_due()).await;
    }
}

/// The task that maintains each link, by address. Dropping this aborts the tasks.
#[derive(Default)]
struct Links(Mutex<HashMap<String, AbortHandle>>);

impl Links {
    fn review(&self, wanted: &HashSet<String>, start: impl Fn(String) -> AbortHandle) {
        let mut links = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        links.retain(|address, task| {
            let keep = wanted.contains(address);
            if !keep {
                task.abort();
            }
            keep
        });
        for address in wanted {
            links.entry(address.clone()).or_insert_with(|| start(address.clone()));
        }
    }
}

impl Drop for Links {
    fn drop(&mut self) {
        for task in self.0.get_mut().unwrap_or_else(PoisonError::into_inner).values() {
            task.abort();
        }
    }
}
