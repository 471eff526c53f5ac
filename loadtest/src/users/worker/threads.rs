//! Replies in threads, and reads them.

use hansard_proto::v1::{Send, SendMessageRequest, SetTyping, connect_request::Frame};

use super::{
    crowd::Crowd,
    requests::{Kind, call},
};
use crate::users::{rng::SeededRng, text::Stamp};

/// The fraction of replies that continue a room's latest thread, instead of answering its latest message.
const CONTINUES_THREAD: f64 = 0.5;

/// The seqs in a room that users can reply to, as far as any of the worker's users has received them. 0 means none.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReplyTargets {
    /// The latest message that is not a reply.
    message: u32,
    /// The latest message that has replies.
    thread: u32,
}

impl ReplyTargets {
    pub(super) fn note(&mut self, seq: u64, thread_seq: u64) {
        let latest = |known: u32, seq: u64| known.max(u32::try_from(seq).unwrap_or(0));
        match thread_seq {
            0 => self.message = latest(self.message, seq),
            root => self.thread = latest(self.thread, root),
        }
    }
}

impl Crowd {
    /// Replies to a message. A user whose rooms have no message yet sends one instead.
    pub(super) fn reply(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let Some(room) = self.pick_room(person, rng, |room| self.reply_targets[room as usize].message > 0) else {
            return self.compose(person, rng, due);
        };
        let ReplyTargets { message, thread } = self.reply_targets[room as usize];
        let root = if thread > 0 && rng.chance(CONTINUES_THREAD) { thread } else { message };
        if self.is_web() {
            self.send_once(person, Frame::Typing(SetTyping { room: self.follows.room_id(room).to_owned() }));
        }
        self.request(person, Kind::Reply(root), room, due);
        Some(())
    }

    pub(super) fn read_thread(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let room = self.pick_room(person, rng, |room| self.reply_targets[room as usize].thread > 0)?;
        self.request(person, Kind::Thread(self.reply_targets[room as usize].thread), room, due);
        Some(())
    }

    pub(super) fn reply_frame(&self, stamp: Stamp, request_id: String, room: String, root: u32) -> Frame {
        let (text, thread_seq) = (stamp.text(&self.plan), root.into());
        if self.is_web() {
            let request = SendMessageRequest { request_id, room, text, thread_seq, ..Default::default() };
            call(stamp.number, "MessageService/SendMessage", &request)
        } else {
            Frame::Send(Send { request_id, room, text, thread_seq, ..Default::default() })
        }
    }
}
