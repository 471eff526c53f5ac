//! Decides which revocations a new link asks its node for, so that a router downloads the full set only once (ADR 43).

use std::collections::HashMap;
use std::time::Duration;

use hansard_router_base::conn_id::ConnId;
use tokio::sync::{Mutex, Notify, watch};

/// How long the other links wait for a download of all revocations, before the next one starts its own.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct RevocationRequests {
    /// The revision up to which each open link has completed the router's revocations. Closed links do not count: while
    /// no link is open, the cluster may be rolled back and use the same revisions for other changes.
    revisions: watch::Sender<HashMap<ConnId, u64>>,
    /// Held by the link that downloads all revocations.
    download: Mutex<()>,
    rollbacks: Notify,
}

impl RevocationRequests {
    /// Calls `send` with the revision after which a new link needs revocations.
    pub(super) async fn request<F: Future<Output = ()>>(&self, send: impl FnOnce(u64) -> F) {
        let turn = self.download.lock().await;
        let newest = self.revisions.borrow().values().max().copied();
        if let Some(revision) = newest {
            drop(turn);
            return send(revision).await;
        }
        send(0).await;
        let mut revisions = self.revisions.subscribe();
        let _ = tokio::time::timeout(DOWNLOAD_TIMEOUT, revisions.wait_for(|revisions| !revisions.is_empty())).await;
    }

    /// Records that a directory update was merged. Its revision is 0 while more revocations will follow.
    pub(super) fn merged(&self, link: ConnId, revision: u64) {
        if revision > 0 {
            self.revisions.send_if_modified(|revisions| revisions.insert(link, revision).is_none());
        }
    }

    /// Ends all links after the cluster's revision has gone backwards. A link that stayed open to a stale node may have
    /// made the others skip revocations of the new history.
    pub(super) fn start_over(&self) {
        self.rollbacks.notify_waiters();
    }

    /// Waits for the next [`Self::start_over`].
    pub(super) async fn rollback(&self) {
        self.rollbacks.notified().await;
    }

    pub(super) fn link_down(&self, link: ConnId) {
        self.revisions.send_if_modified(|revisions| revisions.remove(&link).is_some());
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::future::ready;
    use std::pin::pin;

    use futures_util::poll;

    use super::*;

    const LINK: ConnId = ConnId { node: 1, generation: 1 };

    fn record(sent: &RefCell<Vec<u64>>) -> impl FnOnce(u64) -> std::future::Ready<()> {
        move |revision| {
            sent.borrow_mut().push(revision);
            ready(())
        }
    }

    #[tokio::test]
    async fn only_the_first_link_asks_for_all_revocations() {
        let (requests, sent) = (RevocationRequests::default(), RefCell::default());
        let (mut first, mut second) = (pin!(requests.request(record(&sent))), pin!(requests.request(record(&sent))));
        assert!(poll!(&mut first).is_pending() && poll!(&mut second).is_pending());
        requests.merged(LINK, 0);
        assert!(poll!(&mut first).is_pending(), "more parts will follow");
        requests.merged(LINK, 7);
        tokio::join!(first, second);
        assert_eq!(*sent.borrow(), [0, 7]);
    }

    // Promise revoked-within-a-second.
    #[tokio::test]
    async fn closed_link_does_not_replace_a_download() {
        let (requests, sent) = (RevocationRequests::default(), RefCell::default());
        requests.merged(LINK, 7);
        requests.link_down(LINK);
        let (mut first, mut second) =
            (Box::pin(requests.request(record(&sent))), pin!(requests.request(record(&sent))));
        assert!(poll!(&mut first).is_pending() && poll!(&mut second).is_pending());
        drop(first);
        assert!(poll!(&mut second).is_pending());
        assert_eq!(*sent.borrow(), [0, 0]);
    }
}
