//! The registry of linked routers, and the relay of typing, presence and read marks between them. Each signal goes
//! only to the routers that need it (ADR 43).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use hansard_domain::{PersonId, RoomId};
use hansard_proto::{
    cluster::v1::{Declaration, Directory, LinkHello, LinkedRouter, OwnNews, ProfileChange, Signal, own_news::What},
    topic::Topic,
};
use tokio::time::Instant;

use super::presence::{OFFLINE, Presences, classify};
use crate::{
    fanout::{LinkFeed, Origin, RecentUpdate, RecentUpdates},
    outbox::Outbox,
    sync::Mutex,
};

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
    /// Whether the router admits external users.
    is_dmz: bool,
    /// Whether the router can route the ids of added shards.
    pub(crate) knows_added_shards: bool,
    /// The queue of messages to the router.
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) feed: Arc<LinkFeed>,
    /// Whether the router accepts the changes to its office's revocations, instead of the whole list.
    pub(super) accepts_office_changes: bool,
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
    recent: RecentUpdates,
    own_sent: u64,
    presence_sent: u64,
}

impl Links {
    /// Registers a link, and sends it the current presence unless it will declare whose it needs. Returns `None` if
    /// there are too many links.
    pub(crate) fn open(&self, hello: &LinkHello, outbox: Arc<Outbox>) -> Option<Arc<Link>> {
        let id = self.last.fetch_add(1, Ordering::Relaxed) + 1;
        let link = Arc::new(Link {
            id,
            router: hello.router.clone(),
            site: hello.site.clone(),
            client_address: hello.client_address.clone(),
            client_ws_address: hello.client_ws_address.clone(),
            is_dmz: hello.is_dmz,
            knows_added_shards: hello.knows_added_shards,
            outbox: outbox.clone(),
            feed: LinkFeed::new(id, outbox),
            accepts_office_changes: hello.accepts_office_changes,
        });
        let mut state = self.state.lock();
        if state.links.len() >= MAX_LINKS {
            return None;
        }
        if !hello.declares_interest {
            state.presences.all(Instant::now()).for_each(|signal| link.outbox.signal(signal));
        }
        state.links.insert(id, link.clone());
        Some(link)
    }

    /// Removes a link, and notifies the other routers that the users it reported are offline.
    pub(crate) fn close(&self, link: &Link) {
        let mut state = self.state.lock();
        state.links.remove(&link.id);
        for signal in state.presences.drop_link(link.id, Instant::now()) {
            state.relay_presence(link.id, &signal, &[]);
        }
    }

    /// Applies a router's declarations. For each new user, sends what the router has missed: the user's presence, and
    /// the latest updates of the user's own state, including those from `list_changes`.
    pub(super) fn declare(
        &self,
        link: &Link,
        declarations: &[Declaration],
        declared_all: bool,
        list_changes: impl Fn(PersonId) -> Vec<Signal>,
    ) {
        // The lock keeps the late updates ahead of newer ones.
        let (state, now) = (self.state.lock(), Instant::now());
        let was_filtering = link.feed.interest.lock().is_filtering();
        for declaration in declarations {
            let Some(topic) = Topic::of(declaration) else { continue };
            let is_new = link.feed.interest.lock().declare(topic, declaration.withdrawn);
            let Some(person) = topic.person().filter(|_| is_new) else { continue };
            if was_filtering && topic == Topic::Sessions(person) {
                let late = state.recent.late_signals(person, link.id, now).chain(list_changes(person));
                late.for_each(|signal| link.outbox.signal(signal));
            }
            if let Some(presence) = state.presences.get(person.as_bytes(), link.id, now) {
                link.outbox.signal(presence);
            }
        }
        if declared_all {
            link.feed.interest.lock().start_filtering();
        }
    }

    /// Relays a signal to the other links that need it.
    pub(crate) fn signal(&self, from: &Link, signal: Signal) {
        let mut state = self.state.lock();
        if signal.own.is_some() || signal.read_seq > 0 {
            state.relay_own(Origin::Link(from.id), &signal);
            return;
        }
        match classify(&signal) {
            Some(Some(room)) => {
                let followers = state.links.values().filter(|other| other.id != from.id && other.feed.follows(&room));
                followers.for_each(|other| other.outbox.signal(signal.clone()));
            }
            Some(None) => {
                let is_offline = signal.availability == OFFLINE;
                let undeclared = if is_offline { state.presences.undeclared(&signal.person) } else { Vec::new() };
                if state.presences.record(from.id, &signal, Instant::now()) {
                    state.relay_presence(from.id, &signal, &undeclared);
                }
            }
            None => {}
        }
    }

    /// Sends a user's sessions an update that this node has made to the user's own state.
    pub(crate) fn notify(&self, own: OwnNews) {
        self.state.lock().relay_own(Origin::Node, &Signal { own: Some(own), ..Signal::default() });
    }

    /// Informs every router of a change of a profile. Any of their sessions may show it.
    pub(crate) fn profile_changed(&self, change: ProfileChange) {
        let signal = Signal { profile: Some(change), ..Signal::default() };
        self.state.lock().links.values().for_each(|link| link.outbox.signal(signal.clone()));
    }

    /// The number of own updates that were relayed, one for each link.
    pub(crate) fn own_sent(&self) -> u64 {
        self.state.lock().own_sent
    }

    /// The number of presence signals that were relayed, one for each link.
    pub(crate) fn presence_sent(&self) -> u64 {
        self.state.lock().presence_sent
    }

    /// The number of topics that all links have declared.
    pub(crate) fn declarations(&self) -> usize {
        self.state.lock().links.values().map(|link| link.feed.interest.lock().count()).sum()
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
            is_dmz: link.is_dmz,
        };
        Directory {
            routers,
            ws_routers,
            linked_routers: state.links.values().map(linked).collect(),
            ..Directory::default()
        }
    }
}

impl State {
    /// Sends an update of a user's own state to the links with sessions of that user.
    fn relay_own(&mut self, origin: Origin, signal: &Signal) -> Option<()> {
        let (person, room, what) = match &signal.own {
            Some(own) => (&own.person, &own.room, own.what),
            // Routers up to release 0.2 send these updates as read marks.
            None if signal.left => (&signal.person, &signal.room, Some(What::LeftSeq(signal.read_seq))),
            None => (&signal.person, &signal.room, Some(What::ReadSeq(signal.read_seq))),
        };
        let (person, room) = (PersonId::from_slice(person).ok()?, RoomId::from_slice(room).ok());
        if let Some(what) = what {
            self.recent.record(person, RecentUpdate { room, what, origin }, Instant::now());
        }
        for other in self.links.values().filter(|other| Origin::Link(other.id) != origin) {
            let is_needed = other.feed.interest.lock().needs(Topic::Sessions(person));
            if is_needed {
                other.outbox.signal(signal.clone());
                self.own_sent += 1;
            }
        }
        Some(())
    }

    /// Sends a presence to the links that have declared its user or one of its rooms, and to those in `also`.
    fn relay_presence(&mut self, from: u64, signal: &Signal, also: &[u64]) {
        let Ok(person) = PersonId::from_slice(&signal.person) else { return };
        let rooms: Vec<_> = signal.rooms.iter().filter_map(|room| RoomId::from_slice(room).ok()).collect();
        let mut undeclared = Vec::new();
        for other in self.links.values().filter(|other| other.id != from) {
            let interest = other.feed.interest.lock();
            if !interest.needs_presence_of(person) && !also.contains(&other.id) {
                if !rooms.iter().any(|room| interest.needs(Topic::Room(*room))) {
                    continue;
                }
                undeclared.push(other.id);
            }
            drop(interest);
            other.outbox.signal(signal.clone());
            self.presence_sent += 1;
        }
        self.presences.set_undeclared(&signal.person, undeclared);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use hansard_proto::convert::bytes;

    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const ROOM: RoomId = RoomId::from_bytes([2; 16]);

    /// Opens the link of a router that declares these topics.
    fn open(links: &Links, topics: &[Topic]) -> Arc<Link> {
        let link = links.open(&LinkHello { declares_interest: true, ..LinkHello::default() }, Arc::default()).unwrap();
        let declarations: Vec<_> = topics.iter().map(|topic| topic.declaration(false)).collect();
        links.declare(&link, &declarations, true, |_| Vec::new());
        link
    }

    fn declare(links: &Links, link: &Link, topic: Topic, withdrawn: bool) {
        links.declare(link, &[topic.declaration(withdrawn)], false, |_| Vec::new());
    }

    fn received(link: &Link) -> Vec<Signal> {
        link.outbox.next().now_or_never().flatten().unwrap_or_default().signals
    }

    fn mark(read_seq: u64) -> Signal {
        Signal { person: bytes(ANN), room: bytes(ROOM), read_seq, ..Signal::default() }
    }

    fn presence(availability: u32, rooms: &[RoomId]) -> Signal {
        let rooms = rooms.iter().map(|room| bytes(*room)).collect();
        Signal { person: bytes(ANN), availability, rooms, ..Signal::default() }
    }

    // Promise rolling-upgrades.
    #[test]
    fn read_mark_reaches_routers_with_sessions_and_routers_that_declare_nothing() {
        let links = Links::default();
        let [from, phone] = [(); 2].map(|()| open(&links, &[Topic::Sessions(ANN)]));
        let colleague = open(&links, &[Topic::Member(ANN), Topic::Room(ROOM)]);
        let old = links.open(&LinkHello::default(), Arc::default()).unwrap();
        let counts = || [&from, &phone, &colleague, &old].map(|link| received(link).len());
        links.signal(&from, mark(1));
        assert_eq!(counts(), [0, 1, 0, 1]);
        declare(&links, &phone, Topic::Sessions(ANN), true);
        links.signal(&from, mark(2));
        assert_eq!((counts(), links.own_sent()), ([0, 0, 0, 1], 3));
    }

    // Promise counts-are-right.
    #[test]
    fn read_mark_that_overtakes_a_declaration_is_sent_late_and_in_order() {
        let links = Links::default();
        let [from, phone] = [(); 2].map(|()| open(&links, &[]));
        links.signal(&from, mark(1));
        declare(&links, &phone, Topic::Sessions(ANN), false);
        links.signal(&from, mark(2));
        let [late, live] = &received(&phone)[..] else { panic!("two signals") };
        assert!(late.late.is_some() && late.own.as_ref().unwrap().what == Some(What::ReadSeq(1)));
        assert_eq!(*live, mark(2));
    }

    // Promise presence-is-current.
    #[test]
    fn presence_reaches_routers_that_declare_its_user_or_a_room() {
        let links = Links::default();
        let topics = [&[][..], &[Topic::Sessions(ANN)], &[Topic::Member(ANN)], &[Topic::Room(ROOM)], &[]];
        let routers = topics.map(|topics| open(&links, topics));
        let counts = || routers.each_ref().map(|link| received(link).len());
        for signal in [presence(1, &[ROOM]), presence(OFFLINE, &[])] {
            links.signal(&routers[0], signal);
            assert_eq!(counts(), [0, 1, 1, 1, 0]);
        }
        links.signal(&routers[0], presence(2, &[]));
        assert_eq!(counts(), [0, 1, 1, 0, 0]);
        declare(&links, &routers[4], Topic::Member(ANN), false);
        assert_eq!(received(&routers[4]), [presence(2, &[])]);
        links.close(&routers[0]);
        assert_eq!(counts(), [0, 1, 1, 0, 1]);
    }
}
