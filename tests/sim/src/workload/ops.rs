//! Performs operations, retrying each with the same request id through any router until its outcome is known.

use futures_util::future::join_all;
use hansard_client::{
    Client, ClientError, Draft, Message, Name, RequestId,
    v1::{
        Commit, EditMessageRequest, EditMessageResponse, InviteMemberRequest, InviteMemberResponse, JoinRoomRequest,
        JoinRoomResponse, LeaveRoomRequest, LeaveRoomResponse, RedactMessageRequest, RedactMessageResponse,
        RemoveMemberRequest, RemoveMemberResponse, Role,
    },
};
use rand::{RngExt, seq::IndexedRandom};
use tokio::time::{Instant, error::Elapsed, timeout_at};

use super::{Person, judge};
use crate::{
    history::{History, Op, Operation, Outcome, now},
    trace::note,
};

impl Person {
    /// Performs an operation. It is usually retried until its outcome is known, but sometimes abandoned early.
    pub(crate) async fn perform(&mut self, room: &str, op: Op, text: String) -> Result<(), ClientError> {
        let id = RequestId::fresh();
        let patient = !self.rng.random_ratio(1, 8);
        self.settle(room, op, text, id, None, patient).await
    }

    /// Retries an operation until it is committed or refused.
    pub(super) async fn perform_with_retry(&mut self, room: &str, op: Op) -> Result<(), ClientError> {
        self.settle(room, op, String::new(), RequestId::fresh(), None, true).await
    }

    /// Sends a message with the request id of an earlier one, with either the same or a different text.
    pub(crate) async fn reuse_request_id(&mut self, room: &str, text: String) -> Result<(), ClientError> {
        let (mine, here) = (self.index, room.to_owned());
        let known: Vec<(usize, Operation)> = self.history.with(|inner| {
            let sends = inner.done.iter().enumerate().filter(|(_, done)| {
                done.client == mine && done.room == here && done.op == Op::Send && done.reuses.is_none()
            });
            sends.filter(|(_, done)| done.acked().is_some()).map(|(at, done)| (at, done.clone())).collect()
        });
        let Some((at, first)) = known.choose(&mut self.rng) else {
            return self.perform(room, Op::Send, text).await;
        };
        let text = if self.rng.random() { first.text.clone() } else { text };
        let id: RequestId = first.request.parse().expect("the history has valid request ids");
        self.settle(room, Op::Send, text, id, Some(*at), true).await
    }

    pub(super) async fn burst(&mut self, room: &str, text: &str) -> Result<(), ClientError> {
        let until = self.attempt_deadline(true);
        let sends = ["a", "b", "c"].map(|part| {
            let (text, id) = (format!("{text}{part}"), RequestId::fresh());
            let at = self.begin(room, Op::Send, text.clone(), id, None);
            let (client, room, history) = (self.client.clone(), room.to_owned(), self.history.clone());
            async move {
                let outcome = judge(attempt(&client, &room, Op::Send, &text, id, &history, until).await)?;
                finish(&history, at, outcome.unwrap_or(Outcome::Unknown));
                Ok(())
            }
        });
        join_all(sends).await.into_iter().collect()
    }

    async fn settle(
        &mut self,
        room: &str,
        op: Op,
        text: String,
        id: RequestId,
        reuses: Option<usize>,
        patient: bool,
    ) -> Result<(), ClientError> {
        let at = self.begin(room, op, text.clone(), id, reuses);
        let mut in_doubt = false;
        let outcome = loop {
            let until = self.attempt_deadline(patient);
            let result = attempt(&self.client, room, op, &text, id, &self.history, until).await;
            match judge(result)? {
                // The SDK does not know of the attempts of earlier calls: see `docs/integrate/errors.md`.
                Some(Outcome::Refused(reason)) if in_doubt && reason == "LEVEL_TOO_LOW" => break Outcome::Unknown,
                Some(outcome) => break outcome,
                None if !patient => break Outcome::Unknown,
                // The other router knows nothing of the request, so the shard must deduplicate it.
                None if self.rng.random() => self.reconnect().await?,
                None => {}
            }
            in_doubt = true;
        };
        finish(&self.history, at, outcome);
        Ok(())
    }

    fn begin(&self, room: &str, op: Op, text: String, id: RequestId, reuses: Option<usize>) -> usize {
        note(&format!("{op:?} {text:?} in {room} as {id}"));
        let (client, request, room) = (self.index, id.to_string(), room.to_owned());
        self.history.begin(Operation { client, request, room, op, text, reuses, begun: now(), ended: None })
    }
}

pub(crate) fn finish(history: &History, at: usize, outcome: Outcome) {
    history.with(|inner| {
        let done = &inner.done[at];
        note(&format!("{:?} {:?} as {}: {outcome:?}", done.op, done.text, done.request));
    });
    history.end(at, outcome);
}

pub(crate) async fn attempt(
    client: &Client,
    room: &str,
    op: Op,
    text: &str,
    id: RequestId,
    history: &History,
    until: Instant,
) -> Result<u64, ClientError> {
    let (request_id, room, text) = (id.to_string(), room.to_owned(), text.to_owned());
    let person = |client: usize| history.with(|inner| inner.people[&client].clone());
    macro_rules! call {
        ($method:literal, $response:ty, $request:expr) => {{
            let request = $request;
            let result: Result<$response, _> =
                call(client, concat!("hansard.v1.", $method), &request, &id, until).await;
            result.map(|response| response.commit)
        }};
    }
    let commit: Option<Commit> = match op {
        Op::Send => return client.send_with(&room, text, id, until).await.map(|receipt| receipt.seq),
        Op::Reply(target_seq) => {
            let (client, draft) = (client.with_request_id(id), Draft::new(text).in_reply_to(target_seq));
            let sent = timeout_at(until, client.send_draft(&room, &draft)).await;
            return sent.map_err(given_up)?.map(|receipt| receipt.seq);
        }
        Op::Edit(target_seq) => {
            let request = EditMessageRequest { request_id, room, target_seq, text };
            call!("MessageService/EditMessage", EditMessageResponse, request)
        }
        Op::Redact(target_seq) => {
            let request = RedactMessageRequest { request_id, room, target_seq, reason: text };
            call!("MessageService/RedactMessage", RedactMessageResponse, request)
        }
        Op::Join => call!("RoomService/JoinRoom", JoinRoomResponse, JoinRoomRequest { request_id, room }),
        Op::Leave => call!("RoomService/LeaveRoom", LeaveRoomResponse, LeaveRoomRequest { request_id, room }),
        Op::Invite(guest) => {
            let request = InviteMemberRequest { request_id, room, person: person(guest), role: Role::Member.into() };
            call!("RoomService/InviteMember", InviteMemberResponse, request)
        }
        Op::Remove(guest) => {
            let request = RemoveMemberRequest { request_id, room, person: person(guest), reason: text };
            call!("RoomService/RemoveMember", RemoveMemberResponse, request)
        }
    }?;
    Ok(commit.expect("a change of a room is committed at a seq").seq)
}

async fn call<Request: Message + Name, Response: Message + Name + Default>(
    client: &Client,
    method: &str,
    request: &Request,
    id: &RequestId,
    until: Instant,
) -> Result<Response, ClientError> {
    let id = id.to_string();
    timeout_at(until, client.call(method, request, Some(&id))).await.map_err(given_up)?
}

fn given_up(_: Elapsed) -> ClientError {
    ClientError::Unknown { detail: Box::default(), request_id: None }
}
