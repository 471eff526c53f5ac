//! The state that connections and request handlers share. The modules below it take only the parts that they need.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::{Action, PersonId, RoomId};
use hansard_proto::cluster::v1::Signal;
use hansard_proto::convert::{bytes, timestamp};
use hansard_proto::v1;
use hansard_router_base::config::CallConfig;
use hansard_router_base::directory::{Directory, Target};
use hansard_router_base::inbox::{CloseOrder, SoftEvent, Sweep};
use hansard_router_base::metrics::Metrics;
use hansard_router_base::own_news::OwnNews;
use hansard_router_base::pace::{self, Pace};
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refusals::Refusals;
use hansard_router_base::refuse::{self, Fault};
use hansard_router_base::sessions::Sessions;
use hansard_router_base::upstream::Upstream;
use hansard_router_identity::context::Identity;
use hansard_router_identity::sign_in::SignIn;
use hansard_router_session::hub::Hubs;
use hansard_runtime::{Clock, Entropy};
use tokio::time::Instant;

use crate::admission::CallSlots;
use crate::file_store::{self, Store};
use crate::hellos::HelloQueue;
use crate::presence::PresenceRelay;
use crate::room_sync::RoomSync;

/// The router's parts, as connections and request handlers use them.
pub(crate) struct Edge {
    /// The site where this router stands.
    pub(crate) site: String,
    /// The URL that clients reach this router by over gRPC.
    pub(crate) advertise: String,
    /// The same over WebSocket.
    pub(crate) advertise_ws: String,
    /// Where rooms are.
    pub(crate) directory: Arc<Directory>,
    /// Calls to the nodes.
    pub(crate) upstream: Arc<Upstream>,
    /// Followed rooms.
    pub(crate) hubs: Arc<Hubs>,
    /// Presence.
    pub(crate) presence: PresenceRelay,
    /// Pushes changes to room lists.
    pub(crate) room_sync: RoomSync,
    /// Tokens and accounts.
    pub(crate) identity: Arc<Identity>,
    /// How people sign in by a browser.
    pub(crate) sign_in: Arc<SignIn>,
    /// Where files are, if there is a store for them.
    pub(crate) store: Option<Store>,
    /// Where people hold their calls.
    pub(crate) calls: CallConfig,
    /// Unary calls under way.
    pub(crate) call_slots: CallSlots,
    /// Sessions that wait for the check of their tokens.
    pub(crate) hellos: HelloQueue,
    /// Open sessions.
    pub(crate) sessions: Arc<Sessions>,
    /// Wakes silent sessions.
    pub(crate) sweep: Sweep,
    /// Refusals on their way to the record.
    pub(crate) refusals: Arc<Refusals>,
    /// Metrics.
    pub(crate) metrics: Arc<Metrics>,
    /// The clock.
    pub(crate) clock: Arc<dyn Clock>,
    /// Randomness.
    pub(crate) entropy: Arc<dyn Entropy>,
}

impl Edge {
    /// The store of files, or a refusal if there is none.
    pub(crate) fn store(&self) -> Result<&Store, Fault> {
        file_store::required(self.store.as_ref())
    }

    /// Counts a written message against the person's rate. Returns how long to delay it, if it is beyond that.
    pub(crate) fn paced(&self, who: &Principal, pace: &Mutex<Pace>, action: &Action) -> Option<Duration> {
        if !pace::is_typed(action) {
            return None;
        }
        let paced = pace.lock().unwrap_or_else(PoisonError::into_inner).write(who.program, Instant::now());
        if paced.is_flood {
            self.metrics.flood_messages.inc();
        }
        Some(paced.wait).filter(|wait| !wait.is_zero())
    }

    /// A person of this router types in a followed room.
    pub(crate) fn typing(&self, room: RoomId, person: PersonId) {
        if self.heard_typing(room, person) {
            let signal = Signal { person: bytes(person), room: bytes(room), ..Signal::default() };
            self.upstream.signal(Target::Room(room), signal);
        }
    }

    /// Tells a person's sessions on all routers of a change of their own, but for the session that made it.
    pub(crate) fn tell_own(&self, person: PersonId, but: Option<u64>, news: OwnNews) {
        self.sessions.tell(person, but, &SoftEvent::Own(news));
        // One node passes on all news of a person, so that they stay in order.
        self.upstream.signal(Target::Home(person), news.to_signal(person));
    }

    /// Tells a room's local followers that a person types. Returns whether it was passed on.
    pub(crate) fn heard_typing(&self, room: RoomId, person: PersonId) -> bool {
        self.hubs.typing(room, person, Instant::now())
    }

    /// What clients are told while the office is alone.
    pub(crate) fn office_alone(&self) -> Option<v1::OfficeAlone> {
        let alone = self.directory.alone()?;
        let until_us = self.clock.now_us().saturating_add(i64::try_from(alone.left.as_micros()).ok()?);
        Some(v1::OfficeAlone { since: Some(timestamp(alone.since_us)), until: Some(timestamp(until_us)) })
    }

    /// Closes all sessions when the directory has been stale for too long.
    pub(crate) fn check_dead(&self) {
        if self.directory.is_dead() {
            let text = "this router has received no revocation updates for 30 s; connect to another router";
            let order = CloseOrder {
                status: refuse::unavailable(reason::DIRECTORY_STALE, text),
                after: Some(Duration::from_millis(500 + self.entropy.below(1_500))),
            };
            self.sessions.inboxes().iter().for_each(|inbox| inbox.order(order.clone()));
        }
    }
}
