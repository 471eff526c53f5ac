//! Handles and times the responses to recorded calls.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use hansard_client::{
    Message,
    wire::{self, Status},
};
use hansard_proto::v1::{ListHistoryResponse, SendMessageResponse, SyncRoomsResponse};

use super::{
    CachedRoom, Occurrence, PUSH_LEVEL, Situation,
    recording::{LIST_HISTORY, SEND_MESSAGE, SYNC_ROOMS},
};
use crate::{
    results::Operation,
    users::{
        clock::between,
        worker::{
            crowd::Crowd,
            requests::{Kind, Request, all_of},
        },
    },
};

/// gRPC status codes.
const PERMISSION_DENIED: i32 = 7;
const UNIMPLEMENTED: i32 = 12;

fn parse_id(id: &str) -> Result<u128> {
    u128::from_str_radix(id, 16).with_context(|| format!("the router sent the invalid user id {id:?}"))
}

fn authors_of(page: &ListHistoryResponse) -> Result<Vec<u128>> {
    // The cluster's own events have no sender.
    let senders: BTreeSet<&str> = page.events.iter().map(|event| &*event.sender).filter(|id| !id.is_empty()).collect();
    senders.into_iter().map(parse_id).collect()
}

impl Kind {
    /// Whether this refusal only means that the cluster or the user lacks a feature, which the web client then hides.
    pub(crate) fn is_expected_refusal(self, status: &Status) -> bool {
        let Self::Recorded(template, operation, _) = self else { return false };
        let is_unsupported =
            status.code == UNIMPLEMENTED || wire::reason_of(status).as_deref() == Some("LEVEL_TOO_LOW");
        // Members must always have access to their own rooms.
        let is_about_rooms = matches!(template.get().name.split_once('/'), Some(("MessageService" | "RoomService", _)));
        let is_restricted = status.code == PERMISSION_DENIED && !is_about_rooms;
        (is_unsupported || is_restricted) && !matches!(operation, Operation::History | Operation::ReadMark)
    }
}

impl Crowd {
    /// Postpones the user's next ping. Frames during setup do not, because all users would then ping together.
    pub(crate) fn note_frame(&mut self, person: u32, now: u64) {
        let is_playing = self.is_playing;
        if let Some(page) = self.page_mut(person).filter(|_| is_playing) {
            page.last_frame = now;
        }
    }

    pub(crate) fn note_welcome(&mut self, person: u32, user_id: &str, feature_level: u32) -> Result<()> {
        if let Some(page) = self.page_mut(person) {
            (page.user_id, page.polls) = (parse_id(user_id)?, feature_level < PUSH_LEVEL);
        }
        Ok(())
    }

    pub(crate) fn note_read_mark(&mut self, person: u32, room: &str, seq: u64) {
        // A read mark at seq 1 only announces a new room.
        if let Some(cached) = self.cached_room(person, room).filter(|_| seq > 1) {
            cached.read_seq = cached.read_seq.max(seq);
        }
    }

    fn cached_room(&mut self, person: u32, room: &str) -> Option<&mut CachedRoom> {
        self.web.rooms.get_mut(self.follows.find(person, room)?)
    }

    /// A ping's nonce is the time at which it was due. Slow readers delay their own pongs, so those are not timed.
    pub(crate) fn on_pong(&mut self, person: u32, nonce: u64, now: u64) {
        if self.plan.habit(person).stalls.is_none() {
            self.recorder.record(Operation::Ping, between(nonce, now), between(nonce, now));
        }
    }

    /// Makes the calls that follow a `SendMessage` response, and returns the message's seq.
    pub(crate) fn on_message_committed(&mut self, person: u32, room: u32, body: &[u8], now: u64) -> Result<u64> {
        let seq = SendMessageResponse::decode(body)?.commit.context("a SendMessage response has no commit")?.seq;
        let occurrence = Occurrence { person, operation: Situation::Send.operation(), room, argument: seq, due: now };
        self.replay_after(Some(SEND_MESSAGE), Situation::Send, occurrence);
        Ok(seq)
    }

    /// Handles a response, and records its situation's latency if this was the situation's last pending call.
    pub(crate) fn on_recorded_reply(&mut self, person: u32, request: Request, body: &[u8], now: u64) -> Result<()> {
        let Request { kind: Kind::Recorded(template, operation, argument), room, intended, sent, .. } = request else {
            return Ok(());
        };
        match template.get().name {
            LIST_HISTORY => {
                let page = ListHistoryResponse::decode(body)?;
                self.follows.on_page(person, room, &page, &mut self.recorder);
                if template.get().situation == Situation::OpenRoom {
                    self.web.authors.insert(room, authors_of(&page)?);
                    let occurrence = Occurrence { person, operation, room, argument, due: intended };
                    self.replay_after(Some(LIST_HISTORY), Situation::OpenRoom, occurrence);
                }
            }
            SYNC_ROOMS => {
                for synced in SyncRoomsResponse::decode(body)?.rooms {
                    if let Some(cached) = self.cached_room(person, &synced.id) {
                        cached.version = synced.version;
                        cached.read_seq = cached.read_seq.max(synced.unread.map_or(0, |unread| unread.read_seq));
                    }
                }
            }
            _ => {}
        }
        let (first_sent, mut is_last) = (sent.unwrap_or(intended), true);
        for (_, other) in self.requests.range_mut(all_of(person)) {
            if (other.kind.operation(), other.room, other.intended) == (operation, room, intended) {
                // The service time starts with the situation's first call.
                other.sent = Some(other.sent.map_or(first_sent, |own| own.min(first_sent)));
                is_last = false;
            }
        }
        if is_last {
            self.recorder.record(operation, between(intended, now), between(first_sent, now));
        }
        Ok(())
    }
}
