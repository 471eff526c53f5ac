//! The state shared by connections and request handlers. Lower-level modules take only the parts that they need.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::{Action, PersonId, RoomId};
use hansard_proto::cluster::v1::Signal;
use hansard_proto::convert::{bytes, timestamp};
use hansard_proto::v1;
use hansard_router_base::config::CallConfig;
use hansard_router_base::directory::{Directory, Target};
use hansard_router_base::inbox::{CloseOrder, SoftEvent};
use hansard_router_base::metrics::Metrics;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::pace::Pace;
use hansard_router_base::principal::Principal;
use hansard_router_base::proxies::TrustedProxies;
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

use crate::admission::AdmissionControl;
use crate::file_store::{self, Store};
use crate::hook_limits::HookLimits;
use crate::logo::Logo;
use crate::presence::PresenceRelay;
use crate::profile_changes::ProfileChanges;
use crate::room_sync::RoomSync;

/// The router's components, as used by connections and request handlers.
pub(crate) struct Edge {
    pub(crate) upstream: Arc<Upstream>,
    pub(crate) hubs: Arc<Hubs>,
    pub(crate) presence: PresenceRelay,
    /// Pushes changes to room lists.
    pub(crate) room_sync: RoomSync,
    pub(crate) profile_changes: ProfileChanges,
    pub(crate) logo: Option<Logo>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) sign_in: Arc<SignIn>,
    pub(crate) store: Option<Store>,
    /// The settings for audio and video calls.
    pub(crate) calls: CallConfig,
    pub(crate) admission: AdmissionControl,
    pub(crate) hook_limits: HookLimits,
    pub(crate) proxies: TrustedProxies,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) metrics: Arc<Metrics>,
}

impl Edge {
    /// The router's view of the cluster, including the shard and leader of each room.
    pub(crate) fn directory(&self) -> &Directory {
        self.upstream.directory()
    }

    pub(crate) fn refusals(&self) -> &Refusals {
        &self.identity.refusals
    }

    pub(crate) fn clock(&self) -> &dyn Clock {
        &*self.identity.clock
    }

    pub(crate) fn entropy(&self) -> &dyn Entropy {
        &*self.identity.entropy
    }

    /// Returns the file store, or a refusal if none is configured.
    pub(crate) fn store(&self) -> Result<&Store, Fault> {
        file_store::required(self.store.as_ref())
    }

    /// Counts a sent or edited message against the user's rate limit. Returns the delay to apply if the user is over
    /// the limit.
    pub(crate) fn paced(&self, who: &Principal, pace: &Mutex<Pace>, action: &Action) -> Option<Duration> {
        if !action.checks().throttled {
            return None;
        }
        let paced = pace.lock().unwrap_or_else(PoisonError::into_inner).charge_message(who.program, Instant::now());
        if paced.is_flood {
            self.metrics.flood_messages.inc();
        }
        Some(paced.wait).filter(|wait| !wait.is_zero())
    }

    /// Publishes a local user's typing signal to the room's followers on all routers.
    pub(crate) fn typing(&self, room: RoomId, person: PersonId) {
        if self.deliver_typing(room, person) {
            let signal = Signal { person: bytes(person), room: bytes(room), ..Signal::default() };
            self.upstream.signal(Target::Room(room), signal);
        }
    }

    /// Notifies a user's sessions on all routers of a change to the user's own state, except the session that made it.
    pub(crate) fn notify_own_sessions(&self, person: PersonId, except: Option<u64>, update: OwnUpdate) {
        self.sessions.notify(person, except, &SoftEvent::Own(update));
        // Send all of a user's updates through the same node, so that they stay in order.
        self.upstream.signal(Target::Home(person), update.to_signal(person));
    }

    /// Forwards a typing signal to a room's followers on this router. Returns whether it was forwarded.
    pub(crate) fn deliver_typing(&self, room: RoomId, person: PersonId) -> bool {
        self.hubs.typing(room, person, Instant::now())
    }

    /// Returns the isolation status to report to clients, or `None` if the office is not isolated.
    pub(crate) fn office_isolation(&self) -> Option<v1::OfficeAlone> {
        let isolation = self.directory().isolation()?;
        let until_us = self.clock().now_us().saturating_add(i64::try_from(isolation.lease_left.as_micros()).ok()?);
        Some(v1::OfficeAlone { since: Some(timestamp(isolation.since_us)), until: Some(timestamp(until_us)) })
    }

    /// Closes all sessions when the directory has been stale for too long.
    pub(crate) fn close_sessions_if_stale(&self) {
        if self.directory().is_dead() {
            let text = "this router has received no revocation updates for 30 s; connect to another router";
            let order = CloseOrder {
                status: refuse::unavailable(reason::DIRECTORY_STALE, text),
                after: Some(Duration::from_millis(500 + self.entropy().below(1_500))),
            };
            self.sessions.inboxes().iter().for_each(|inbox| inbox.order(order.clone()));
        }
    }
}
