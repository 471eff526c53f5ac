//! The client's state for a trunk, without IO: each session's flow control credit, and the send queue.

use std::{
    collections::{HashMap, VecDeque, hash_map::Entry},
    task::{Context, Poll, Waker},
};

use hansard_proto::v1::{TrunkClose, TrunkInput, trunk_input::Input};
use prost::{Message, bytes::Bytes, encoding};

use super::{
    Event, Frame, Shutdown, Status, WireError,
    frame::{Value, take_field},
};

/// A message accepts no more inputs once it reaches this size. Even with the largest frame, it then stays below the
/// router's limit of 1 MiB.
const MESSAGE_BYTES: usize = 64 << 10;
/// The number of queued bytes at which frames are refused. Credit and closes are always queued, because each session
/// can add only a few.
const MAX_QUEUED_BYTES: usize = 4 << 20;
/// The number of frames after which credit is returned. It is a quarter of a session's initial credit, so that credit
/// rarely runs out.
const CREDIT_STEP: u32 = 64;

#[derive(Default)]
struct Session {
    /// The number of delivered frames whose credit has not been returned yet.
    credit_owed: u32,
    paused: bool,
    closing: bool,
}

#[derive(Default)]
pub(super) struct TrunkState {
    sessions: HashMap<u32, Session>,
    outbox: Outbox,
    /// The status that ended the trunk.
    end: Option<Status>,
}

impl TrunkState {
    pub(super) fn open(&mut self, number: u32, hello: Vec<u8>) -> Result<(), WireError> {
        self.check_capacity()?;
        let Entry::Vacant(entry) = self.sessions.entry(number) else { return Err(WireError::InUse) };
        entry.insert(Session::default());
        self.outbox.push(number, Input::Open(hello.into()));
        Ok(())
    }

    pub(super) fn send(&mut self, number: u32, frame: Vec<u8>) -> Result<(), WireError> {
        self.check_capacity()?;
        self.sessions.get(&number).filter(|session| !session.closing).ok_or(WireError::NotOpen)?;
        self.outbox.push(number, Input::Frame(frame.into()));
        Ok(())
    }

    pub(super) fn close(&mut self, number: u32) {
        if let Some(session) = self.sessions.get_mut(&number).filter(|session| !session.closing) {
            session.closing = true;
            self.outbox.push(number, Input::Close(TrunkClose::default()));
        }
    }

    pub(super) fn set_paused(&mut self, number: u32, paused: bool) {
        if let Some(session) = self.sessions.get_mut(&number) {
            session.paused = paused;
            session.give_credit(number, &mut self.outbox);
        }
    }

    /// Ends the trunk. If it has already ended, keeps the first status.
    pub(super) fn end(&mut self, status: Status) {
        self.end.get_or_insert(status);
    }

    /// If the trunk has ended, removes its sessions and returns them with the status.
    pub(super) fn take_shutdown(&mut self) -> Option<Shutdown> {
        let status = self.end.clone()?;
        Some(Shutdown { status, numbers: std::mem::take(&mut self.sessions).into_keys().collect() })
    }

    /// Polls for the next encoded `OpenTrunkRequest`, which batches the queued inputs.
    pub(super) fn poll_message(&mut self, context: &Context<'_>) -> Poll<Bytes> {
        let Some(message) = self.outbox.messages.pop_front() else {
            self.outbox.writer = Some(context.waker().clone());
            return Poll::Pending;
        };
        self.outbox.bytes -= message.len();
        Poll::Ready(message.into())
    }

    /// Appends the events of an `OpenTrunkResponse` without copying its frames. Returns `None` if it is malformed.
    pub(super) fn receive(&mut self, message: &Bytes, batch: &mut Vec<(u32, Event)>) -> Option<()> {
        let mut rest = &message[..];
        while !rest.is_empty() {
            let (1, Value::Bytes(mut output)) = take_field(&mut rest)? else { continue };
            let (mut number, mut event) = (0, None);
            while !output.is_empty() {
                match take_field(&mut output)? {
                    (1, Value::Number(session)) => number = u32::try_from(session).ok()?,
                    (2, Value::Bytes(frame)) => event = Some(Event::Frame(Frame(message.slice_ref(frame)))),
                    (3, Value::Bytes(close)) => event = Some(Event::Closed(TrunkClose::decode(close).ok()?.status)),
                    _ => {}
                }
            }
            let Some(event) = event else { continue };
            if matches!(event, Event::Closed(_)) {
                self.sessions.remove(&number)?;
            } else {
                let session = self.sessions.get_mut(&number)?;
                session.credit_owed = session.credit_owed.saturating_add(1);
                session.give_credit(number, &mut self.outbox);
            }
            batch.push((number, event));
        }
        Some(())
    }

    fn check_capacity(&self) -> Result<(), WireError> {
        match self.end {
            Some(_) => Err(WireError::Ended),
            None if self.outbox.bytes >= MAX_QUEUED_BYTES => Err(WireError::Full),
            None => Ok(()),
        }
    }
}

impl Session {
    fn give_credit(&mut self, number: u32, outbox: &mut Outbox) {
        if self.credit_owed >= CREDIT_STEP && !self.paused {
            outbox.push(number, Input::Credit(std::mem::take(&mut self.credit_owed)));
        }
    }
}

/// Encoded messages that are waiting to be written. New inputs are appended to the last message.
#[derive(Default)]
struct Outbox {
    messages: VecDeque<Vec<u8>>,
    bytes: usize,
    writer: Option<Waker>,
}

impl Outbox {
    fn push(&mut self, session: u32, input: Input) {
        let mut message = self.messages.pop_back_if(|last| last.len() < MESSAGE_BYTES).unwrap_or_default();
        let before = message.len();
        encoding::message::encode(1, &TrunkInput { session, input: Some(input) }, &mut message);
        self.bytes += message.len() - before;
        self.messages.push_back(message);
        if let Some(writer) = self.writer.take() {
            writer.wake();
        }
    }
}
