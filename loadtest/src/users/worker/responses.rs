//! Checks, times and handles the frames that routers send.

use std::{num::NonZeroU64, time::Duration};

use anyhow::{Result, bail};
use hansard_client::{
    Message,
    v1::{ListHistoryResponse, Refusal, SearchMessagesResponse, connect_response::Frame, reply::Outcome},
    wire::{self, Event, EventView, Status, View},
};

use super::{
    carriers::CarrierUpdate,
    crowd::{Crowd, Timer},
    requests::{Kind, Request},
    sessions::RETRY,
};
use crate::{
    results::Operation,
    users::{
        checker::{MESSAGE, Receipt},
        clock::between,
        plan::subject,
        text::Stamp,
    },
};

/// The gRPC code for a token that is no longer valid. The request is resent on the next session.
const UNAUTHENTICATED: i32 = 16;

impl Crowd {
    pub(super) fn on_carrier_update(&mut self, carrier: u16, update: CarrierUpdate) -> Result<()> {
        match update {
            CarrierUpdate::Up(sessions) => self.carriers[usize::from(carrier)] = Some(sessions),
            CarrierUpdate::Down(reason) => (self.carriers[usize::from(carrier)], self.last_error) = (None, reason),
            CarrierUpdate::Events(events) => {
                let now = self.clock.now();
                for (person, event) in events {
                    match event {
                        Event::Frame(frame) => self.on_frame(person, &frame, now)?,
                        Event::Closed(status) => self.on_closed(person, status, now),
                    }
                }
            }
        }
        Ok(())
    }

    fn on_frame(&mut self, person: u32, frame: &wire::Frame, now: u64) -> Result<()> {
        self.note_frame(person, now);
        match frame.view() {
            View::Event(event) => self.on_event(person, &event, frame.thread_seq(), now),
            View::Ack(ack) => self.on_success(person, ack.request as u32, ack.seq, &[], now)?,
            View::Other => match frame.decode()? {
                Some(Frame::Welcome(welcome)) => {
                    self.note_welcome(person, &welcome.person, welcome.feature_level)?;
                    self.on_welcome(person, now);
                }
                Some(Frame::Pong(pong)) => self.on_pong(person, pong.nonce, now),
                Some(Frame::ReadMark(mark)) => self.note_read_mark(person, &mark.room, mark.seq),
                Some(Frame::Followed(followed)) => {
                    if let Some(follow) = self.follows.require_member(
                        person,
                        &followed.room,
                        "a subscription to the events",
                        &mut self.recorder,
                    ) {
                        self.on_followed(person, follow, now);
                    }
                }
                Some(Frame::Unfollowed(ended)) => {
                    if let Some(follow) = self.follows.find(person, &ended.room) {
                        self.on_unfollowed(person, follow, &ended.status.unwrap_or_default(), now);
                    }
                }
                Some(Frame::Gap(gap)) => self.follows.on_gap(person, &gap, &mut self.recorder),
                Some(Frame::Typing(typing)) => {
                    self.follows.require_member(person, &typing.room, "a typing indicator", &mut self.recorder);
                }
                Some(Frame::Refusal(refusal)) => self.on_refusal(person, refusal, now)?,
                Some(Frame::Reply(reply)) => match reply.outcome {
                    Some(Outcome::Body(body)) => self.on_success(person, reply.id as u32, 0, &body.value, now)?,
                    Some(Outcome::Status(status)) => self.on_failure(person, reply.id as u32, &status, now)?,
                    None => {}
                },
                Some(Frame::Reconnect(reconnect)) => {
                    let after = reconnect.after.and_then(|after| Duration::try_from(after).ok()).unwrap_or_default();
                    self.person_mut(person).reconnect_after_ms = Some(after.as_millis() as u32);
                }
                _ => {}
            },
        }
        Ok(())
    }

    fn on_event(&mut self, person: u32, event: &EventView, thread_seq: u64, now: u64) {
        let Some(follow) = self.follows.on_event(person, event, thread_seq, &mut self.recorder) else { return };
        let Some(stamp) = Stamp::read(event.text).filter(|_| event.kind == MESSAGE) else { return };
        self.reply_targets[self.follows.room(follow) as usize].note(event.seq, thread_seq);
        let intended = self.start + stamp.intended;
        self.time_delivery(person, intended, event.time_us as u64, now);
        self.on_read(person, follow, intended, now);
    }

    fn on_success(&mut self, person: u32, number: u32, seq: u64, body: &[u8], now: u64) -> Result<()> {
        let Some(request) = self.requests.remove(&(person, number)) else { return Ok(()) };
        let Request { kind, room, intended, sent, .. } = request;
        if !matches!(kind, Kind::Recorded(..)) {
            self.recorder.record(kind.operation(), between(intended, now), between(sent.unwrap_or(intended), now));
        }
        match kind {
            Kind::Send | Kind::Reply(_) => {
                let seq = if self.is_web() { self.on_message_committed(person, room, body, now)? } else { seq };
                self.receipts.push(Receipt { room, person, number, thread: kind.thread(), seq: NonZeroU64::new(seq) });
            }
            Kind::Recorded(..) => self.on_recorded_reply(person, request, body, now)?,
            Kind::History(_) | Kind::Probe => {
                self.follows.on_page(person, room, &ListHistoryResponse::decode(body)?, &mut self.recorder);
            }
            Kind::Search => {
                for event in SearchMessagesResponse::decode(body)?.hits.into_iter().filter_map(|hit| hit.event) {
                    self.follows.on_search_hit(person, &event.room, &mut self.recorder);
                }
            }
            Kind::Join | Kind::ReadMark(_) | Kind::Thread(_) => {}
        }
        self.settle(person);
        Ok(())
    }

    fn on_refusal(&mut self, person: u32, refusal: Refusal, now: u64) -> Result<()> {
        let status = refusal.status.unwrap_or_default();
        if let Ok(id) = u128::from_str_radix(&refusal.request_id, 16) {
            return self.on_failure(person, id as u32, &status, now);
        }
        // A refused typing signal looks like a refused follow, so do not request a follow again if it is established.
        match self.follows.find(person, &refusal.room) {
            Some(follow) if !self.follow_states[follow].is_established => {
                self.on_unfollowed(person, follow, &status, now)
            }
            None if !refusal.room.is_empty() => self.tally.refused_probes += 1,
            _ => drop(self.set_last_error(&status)),
        }
        Ok(())
    }

    fn on_failure(&mut self, person: u32, number: u32, status: &Status, now: u64) -> Result<()> {
        let Some(request) = self.requests.get_mut(&(person, number)) else { return Ok(()) };
        request.is_in_flight = false;
        let Request { kind, room, intended, .. } = *request;
        if kind.is_expected_refusal(status) {
            return self.on_success(person, number, 0, &[], now);
        }
        if kind == Kind::Probe && pause_before_retry(status).is_none() {
            self.tally.refused_probes += 1;
        } else if let Some(pause) = self.record_failure(kind.operation(), status) {
            self.set_timer(now + pause, Timer::Resend(person, number));
            return Ok(());
        } else {
            self.recorder.unfinished(kind.operation(), between(intended, now));
        }
        match kind {
            Kind::Join => {
                bail!("{} cannot join room {}: {}", subject(person), self.follows.room_id(room), self.last_error)
            }
            Kind::Send | Kind::Reply(_) => {
                self.receipts.push(Receipt { room, person, number, thread: kind.thread(), seq: None });
            }
            _ => {}
        }
        self.requests.remove(&(person, number));
        self.settle(person);
        Ok(())
    }

    /// Counts a retryable failure as a refusal, and any other as an error. Returns the retry delay if it is retryable.
    pub(super) fn record_failure(&mut self, operation: Operation, status: &Status) -> Option<u64> {
        let (reason, pause) = (self.set_last_error(status), pause_before_retry(status));
        match pause {
            Some(_) => self.recorder.refusal(operation, &reason),
            None => self.recorder.error(operation, &reason),
        }
        pause
    }

    /// Stores the status as the last error, and returns its reason.
    pub(super) fn set_last_error(&mut self, status: &Status) -> String {
        let reason = wire::reason_of(status).unwrap_or_else(|| format!("code {}", status.code));
        self.last_error = format!("{} ({reason})", status.message);
        reason
    }
}

/// Returns the retry delay in microseconds, or `None` if the failure is final.
fn pause_before_retry(status: &Status) -> Option<u64> {
    let is_retryable = wire::is_unknown_outcome(status) || status.code == UNAUTHENTICATED;
    wire::retry_after(status).map(|pause| pause.as_micros() as u64).or(is_retryable.then_some(RETRY))
}
