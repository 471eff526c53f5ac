//! The registry of linked routers, and the relay of typing, presence and read marks between them.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
};

use hansard_proto::cluster::v1::{Directory, LinkHello, LinkedRouter, Signal};
use tokio::time::Instant;

use super::presence::Presences;
use crate::{fanout::LinkFeed, outbox::Outbox, sync::Mutex};

/// The maximum number of linked routers. Each link has its own bounded queues, and a cluster has tens of routers.
pub(crate) const MAX_LINKS: usize = 256;

pub(crate) struct Link {
    /// The link's id, unique in this process.
    pub(crate) id: u64,
    pub(crate) router: String,
    pub(crate) site: String,
    /// The router's gRPC address for clients. Empty if the router reported none.
    pub(crate) client_address: String,
    /// The router's WebSocket address for clients. Empty if the router reported none.
    pub(crate) client_ws_address: String,
    /// Whether the router can route the ids of added shards.
    pub(crate) knows_added_shards: bool,
    /// The queue of messages to the router.
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) feed: Arc<LinkFeed>,
    /// The change time of the office revocations that were last sent on this link, in microseconds UTC.
    pub(super) office_revoked_us: AtomicI64,
}

/// All open links, and the presence that they have reported.
#[derive(Default)]
pub(crate) struct Links {
    last: AtomicU64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    links: BTreeMap<u64, Arc<Link>>,
    presences: Presences,
}

impl Links {
    /// Registers a link and sends it the current presence. Returns `None` if there are too many links.
    pub(crate) fn open(&self, hello: &LinkHello, outbox: Arc<Outbox>) -> Option<Arc<Link>> {
        let id = self.last.fetch_add(1, Ordering::Relaxed) + 1;
        let link = Arc::new(Link {
            id,
            router: hello.router.clone(),
            site: hello.site.clone(),
            client_address: hello.client_address.clone(),
            client_ws_address: hello.client_ws_address.clone(),
            knows_added_shards: hello.knows_added_shards,
            outbox: outbox.clone(),
            feed: LinkFeed::new(id, outbox),
            office_revoked_us: AtomicI64::new(0),
        });
        let mut state = self.state.lock();
        if state.links.len() >= MAX_LINKS {
            return None;
        }
        for signal in state.presences.all(Instant::now()) {
            link.outbox.signal(signal);
        }
        state.links.insert(id, link.clone());
        Some(link)
    }

    /// Removes a link, and notifies the other routers that the users it reported are offline.
    pub(crate) fn close(&self, link: &Link) {
        let mut state = self.state.lock();
        state.links.remove(&link.id);
        for signal in state.presences.drop_link(link.id, Instant::now()) {
            for other in state.links.values() {
                other.outbox.signal(signal.clone());
            }
        }
    }

    /// Relays a signal to the other links. Typing goes to the links that follow the room. Presence and updates to a
    /// user's own state go to all links, because the user's sessions may be on any router.
    pub(crate) fn signal(&self, from: &Link, signal: Signal) {
        // Routers up to release 0.2 send updates to a user's own state as read marks.
        let is_own = signal.own.is_some() || signal.read_seq > 0;
        let room = if signal.own.is_some() { Some(None) } else { super::presence::classify(&signal) };
        let Some(room) = room else { return };
        let mut state = self.state.lock();
        if !is_own && room.is_none() && !state.presences.record(from.id, &signal, Instant::now()) {
            return;
        }
        for other in state.links.values().filter(|other| other.id != from.id) {
            if is_own || room.is_none_or(|room| other.feed.follows(&room)) {
                other.outbox.signal(signal.clone());
            }
        }
    }

    pub(crate) fn all(&self) -> Vec<Arc<Link>> {
        self.state.lock().links.values().cloned().collect()
    }

    pub(crate) fn count(&self) -> usize {
        self.state.lock().links.len()
    }

    /// Builds the directory update that lists the routers' client addresses, which clients get as alternates.
    pub(crate) fn addresses(&self) -> Directory {
        let state = self.state.lock();
        let addresses = |address: fn(&Link) -> &String| {
            let addresses: BTreeSet<_> =
                state.links.values().map(|link| address(link)).filter(|addresses| !addresses.is_empty()).collect();
            addresses.into_iter().cloned().collect()
        };
        let (routers, ws_routers) = (addresses(|link| &link.client_address), addresses(|link| &link.client_ws_address));
        let linked = |link: &Arc<Link>| LinkedRouter {
            site: link.site.clone(),
            client_address: link.client_address.clone(),
            client_ws_address: link.client_ws_address.clone(),
        };
        Directory {
            routers,
            ws_routers,
            linked_routers: state.links.values().map(linked).collect(),
            ..Directory::default()
        }
    }
}
