//! Updates of a user's own state, which are sent to all of the user's sessions on all routers.

use hansard_domain::{PersonId, RoomId};
use hansard_proto::cluster::v1::{self as wire, Signal, own_news::What};
use hansard_proto::convert::bytes;
use hansard_proto::v1::OwnState;

use crate::convert;

/// The seq of a room's first entry. Clients learn of a new room through a read mark at this seq.
pub const ROOM_CREATED_SEQ: u64 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnUpdate {
    ReadMark {
        room: RoomId,
        /// Everything up to this seq is read.
        seq: u64,
    },
    /// The user was added to a room, or another user opened a DM with them.
    Added { room: RoomId },
    /// The user has left a room to which they keep access, so no entry ends their follows.
    Left {
        room: RoomId,
        /// The room's newest seq.
        seq: u64,
    },
    /// Clients should reload some state. A new kind of state only needs a value in `OwnState`, and no code here.
    Changed {
        state: OwnState,
        /// The room, if the state belongs to a room.
        room: Option<RoomId>,
    },
}

impl OwnUpdate {
    /// Asks a client to call `SyncRooms` again.
    pub const RESYNC: Self = Self::Changed { state: OwnState::RoomList, room: None };

    /// Encodes the update as a signal for other routers.
    pub fn to_signal(self, person: PersonId) -> Signal {
        // Releases up to 0.2 understand the first three kinds as read marks. They drop `Changed`, which leaves the
        // legacy `person` field empty.
        let as_mark =
            |room, read_seq| Signal { person: bytes(person), room: bytes(room), read_seq, ..Signal::default() };
        let (room, what, legacy) = match self {
            Self::ReadMark { room, seq } => (Some(room), What::ReadSeq(seq), as_mark(room, seq)),
            Self::Added { room } => (Some(room), What::Added(true), as_mark(room, ROOM_CREATED_SEQ)),
            Self::Left { room, seq } => (Some(room), What::LeftSeq(seq), Signal { left: true, ..as_mark(room, seq) }),
            Self::Changed { state, room } => (room, What::Changed(state.into()), Signal::default()),
        };
        let own = wire::OwnNews { person: bytes(person), room: room.map(bytes).unwrap_or_default(), what: Some(what) };
        Signal { own: Some(own), ..legacy }
    }

    /// Decodes another router's signal. Returns `None` for typing, presence, and updates that only later releases know.
    pub fn from_signal(signal: &Signal) -> Option<(PersonId, Self)> {
        let Some(own) = &signal.own else {
            // The signal comes from a release up to 0.2, or has passed through a node of such a release.
            let (room, seq) = (convert::room(&signal.room).filter(|_| signal.read_seq > 0)?, signal.read_seq);
            let update = if signal.left { Self::Left { room, seq } } else { Self::ReadMark { room, seq } };
            return Some((convert::person(&signal.person)?, update));
        };
        Self::from_wire(own)
    }

    /// Decodes a change. Returns `None` for kinds that only later releases know.
    pub fn from_wire(own: &wire::OwnNews) -> Option<(PersonId, Self)> {
        let room = convert::room(&own.room);
        let update = match own.what? {
            What::ReadSeq(seq) => Self::ReadMark { room: room?, seq },
            What::Added(_) => Self::Added { room: room? },
            What::LeftSeq(seq) => Self::Left { room: room?, seq },
            What::Changed(state) => Self::Changed { state: state.try_into().ok()?, room },
        };
        Some((convert::person(&own.person)?, update))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise rolling-upgrades.
    #[test]
    fn updates_round_trip_and_old_releases_forward_known_kinds() {
        let (person, room) = (PersonId::from_bytes([1; 16]), RoomId::from_bytes([2; 16]));
        let (mark, left) = (OwnUpdate::ReadMark { room, seq: 7 }, OwnUpdate::Left { room, seq: 9 });
        for (update, via_old_release) in [
            (mark, Some(mark)),
            (left, Some(left)),
            (OwnUpdate::Added { room }, Some(OwnUpdate::ReadMark { room, seq: 1 })),
            (OwnUpdate::Changed { state: OwnState::RoomNotify, room: Some(room) }, None),
            (OwnUpdate::Changed { state: OwnState::Settings, room: None }, None),
        ] {
            let signal = update.to_signal(person);
            assert_eq!(OwnUpdate::from_signal(&signal), Some((person, update)));
            let forwarded = Signal { own: None, ..signal };
            assert_eq!(OwnUpdate::from_signal(&forwarded), via_old_release.map(|update| (person, update)));
        }
        let typing = Signal { person: bytes(person), room: bytes(room), ..Signal::default() };
        assert_eq!(OwnUpdate::from_signal(&typing), None);
    }
}
