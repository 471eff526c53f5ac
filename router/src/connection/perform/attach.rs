//! Attaches a session to the hubs of its rooms, and sends it the presence of their members.

use std::sync::atomic::Ordering;

use hansard_domain::RoomId;
use hansard_router_base::limits::OUTBOUND_HARD_FRAMES;
use hansard_router_session::hub::Joins;

use super::{Connection, Done, Outbound, Performer};

/// The number of rooms whose presence is queued before the session writes to its client.
const ROOMS_AT_ONCE: usize = 16;

/// A session's progress in sending the presence of its first rooms.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Snapshot {
    /// No room has been attached yet.
    NotNeeded,
    Waiting,
    Due,
    /// The presence of further rooms is sent as they are attached.
    Sent,
}

impl Performer {
    pub(super) fn attach(&mut self, room: RoomId, joins: Joins, out: &mut Outbound) {
        if self.snapshot == Snapshot::NotNeeded {
            self.begin_snapshot();
        }
        let Some(who) = &self.principal else { return };
        self.connection.edge.hubs.attach(room, who.person, self.inbox.clone(), joins);
        if self.snapshot == Snapshot::Sent {
            self.send_presence(room, out);
        } else {
            self.work().without_presence.push(room);
        }
    }

    pub(super) fn detach(&mut self, room: RoomId) {
        let edge = &self.connection.edge;
        edge.hubs.detach(room, self.inbox.session, edge.upstream.as_ref());
        self.work.iter_mut().for_each(|work| work.without_presence.retain(|other| *other != room));
    }

    /// Postpones all presence while many sessions wait to sync.
    fn begin_snapshot(&mut self) {
        let edge = &self.connection.edge;
        let turn = edge.admission.read_turns.is_crowded().then(|| edge.presence.queue_for_snapshot()).flatten();
        self.snapshot = Snapshot::Sent;
        if let Some(turn) = turn {
            self.inbox.skips_presence.store(true, Ordering::SeqCst);
            self.wait_for_snapshot(async move { turn.await.unwrap_or_default() });
        }
    }

    fn wait_for_snapshot(&mut self, turn: impl Future<Output = ()> + Send + 'static) {
        self.snapshot = Snapshot::Waiting;
        self.start(async move {
            turn.await;
            Done::SnapshotTurn
        });
    }

    /// Sends the postponed presence of a few rooms, if it is the session's turn.
    pub(super) fn continue_snapshot(&mut self, out: &mut Outbound) {
        if self.snapshot != Snapshot::Due {
            return;
        }
        // Accept changes before reading the current state, so that none is missed.
        self.inbox.skips_presence.store(false, Ordering::SeqCst);
        self.snapshot = Snapshot::Sent;
        for _ in 0..ROOMS_AT_ONCE {
            let Some(room) = self.work().without_presence.pop() else { return };
            self.send_presence(room, out);
        }
        self.wait_for_snapshot(tokio::task::yield_now());
    }

    /// Bypasses the inbox, which would overflow when many follows start together.
    fn send_presence(&self, room: RoomId, out: &mut Outbound) {
        let (Connection { edge, codec, .. }, Some(who)) = (&*self.connection, &self.principal) else { return };
        if out.len() < OUTBOUND_HARD_FRAMES / 2 && !edge.hubs.has_left(room, who.person) {
            edge.presence.of_members(room).into_iter().for_each(|presence| out.push(codec.presence(presence)));
        }
    }
}
