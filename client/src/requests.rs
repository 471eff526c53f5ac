//! Tracks in-flight sends and calls until their outcomes are known.

use std::{
    collections::{HashMap, hash_map::Entry},
    time::Duration,
};

use hansard_proto::{reason, rpc::Status, status};
use prost::bytes::Bytes;
use prost_types::{Any, Timestamp};
use tokio::{sync::oneshot, time::Instant};

use crate::{
    ClientError, RequestId, backoff,
    error::{Detail, is_retryable},
};

/// The largest frame that a router accepts. It ends a session that sends a larger one, so resending such a frame would
/// disrupt all other requests.
const MAX_FRAME_BYTES: usize = 64 << 10;

/// Identifies a request within a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Key {
    /// A mutating frame, by its request id.
    Frame(RequestId),
    /// A call, by the number that this client assigned to it.
    Call(u64),
}

#[derive(Debug)]
pub(crate) enum ServerResponse {
    Ack { room: String, seq: u64, time: Option<Timestamp>, provisional: bool },
    Reply(Any),
}

/// A response with the number of attempts that it took, or an error.
pub(crate) type Outcome = Result<(ServerResponse, u32), ClientError>;

struct Pending {
    /// The encoded frame, sent unchanged with every attempt.
    frame: Bytes,
    reply: oneshot::Sender<Outcome>,
    /// A call's request id, which errors report so that the caller can retry.
    request_id: Option<String>,
    deadline: Instant,
    /// The submission order, in which requests are resent after a reconnect.
    order: u64,
    attempts: u32,
    /// The number of responses still expected in this session: one for each attempt made in it.
    expected: u32,
    /// Whether an earlier attempt ended with an unknown outcome, and so may still be committed.
    in_doubt: bool,
    last_error: Option<Status>,
}

/// A frame that no caller waits for any more, and the number of responses to it that are still expected.
struct Abandoned {
    frame: Bytes,
    responses: u32,
}

/// All in-flight requests. Bounded by the client's semaphores.
#[derive(Default)]
pub(crate) struct Requests {
    pending: HashMap<Key, Pending>,
    /// Abandoned frames whose responses are still expected. A response carries only the request id, so a late one could
    /// be mistaken for the response to another request. A different request with that id is held back until all
    /// responses arrive or the session ends. Bounded by the router's in-flight limit per session.
    abandoned: HashMap<Key, Abandoned>,
    next_order: u64,
    /// A lower bound on the deadlines of all pending requests.
    due: Option<Instant>,
}

impl Requests {
    /// Tracks a request until it is settled or abandoned. Fails if it is too large, or if its id is already in flight.
    pub(crate) fn insert(
        &mut self,
        key: Key,
        frame: Bytes,
        request_id: Option<String>,
        deadline: Instant,
    ) -> Result<oneshot::Receiver<Outcome>, ClientError> {
        if frame.len() > MAX_FRAME_BYTES {
            return Err(too_large(frame.len()));
        }
        let Entry::Vacant(slot) = self.pending.entry(key) else {
            return Err(ClientError::Invalid("a request with this id is already in flight".into()));
        };
        let expected = match self.abandoned.entry(key) {
            Entry::Occupied(abandoned) if abandoned.get().frame == frame => abandoned.remove().responses,
            _ => 0,
        };
        let (reply, response) = oneshot::channel();
        self.next_order += 1;
        slot.insert(Pending {
            frame,
            reply,
            request_id,
            deadline,
            order: self.next_order,
            attempts: 0,
            expected,
            in_doubt: expected > 0,
            last_error: None,
        });
        Ok(response)
    }

    /// Stops expecting responses, because the session has ended.
    pub(crate) fn offline(&mut self) {
        self.abandoned.clear();
        for pending in self.pending.values_mut() {
            pending.in_doubt |= pending.expected > 0;
            pending.expected = 0;
        }
    }

    /// Counts a response to an abandoned frame. After the last one, a request that was held back must be sent.
    fn discard_response(&mut self, key: Key) -> Option<Duration> {
        let Entry::Occupied(mut abandoned) = self.abandoned.entry(key) else { return None };
        abandoned.get_mut().responses -= 1;
        if abandoned.get().responses > 0 {
            return None;
        }
        abandoned.remove();
        self.pending.contains_key(&key).then_some(Duration::ZERO)
    }

    /// Counts a response, and removes and returns the pending request that it settles, if any.
    fn take_pending(&mut self, key: Key) -> Option<Pending> {
        let mut pending = self.pending.remove(&key)?;
        pending.expected = pending.expected.saturating_sub(1);
        track_abandoned(&mut self.abandoned, key, &pending);
        Some(pending)
    }

    /// Counts an attempt and returns the frame to send, if the request is still pending and is not held back.
    pub(crate) fn next_attempt(&mut self, key: Key) -> Option<Bytes> {
        let pending = self.pending.get_mut(&key).filter(|_| !self.abandoned.contains_key(&key))?;
        pending.attempts += 1;
        pending.expected += 1;
        Some(pending.frame.clone())
    }

    /// Registers a new deadline. Returns whether it is now the earliest.
    pub(crate) fn register_deadline(&mut self, deadline: Instant) -> bool {
        let sooner = self.due.is_none_or(|due| deadline < due);
        if sooner {
            self.due = Some(deadline);
        }
        sooner
    }

    /// Fails the requests whose deadlines have passed, and returns the next deadline. An occasional scan of all
    /// requests is cheaper than one timer per request.
    pub(crate) fn expire_due(&mut self, now: Instant) -> Option<Instant> {
        if self.due.is_some_and(|due| due <= now) {
            for (key, pending) in self.pending.extract_if(|_, pending| pending.deadline <= now) {
                track_abandoned(&mut self.abandoned, key, &pending);
                let (reply, error) = expired(key, pending);
                let _ = reply.send(Err(error));
            }
            self.due = self.pending.values().map(|pending| pending.deadline).min();
        }
        self.due
    }

    /// Completes a request with its response. Returns a delay if a request with this key should be sent after it.
    pub(crate) fn settle(&mut self, key: Key, response: ServerResponse) -> Option<Duration> {
        if self.abandoned.contains_key(&key) {
            return self.discard_response(key);
        }
        let pending = self.take_pending(key)?;
        let _ = pending.reply.send(Ok((response, pending.attempts)));
        None
    }

    /// Handles an error from the server. Returns a delay if a request with this key should be sent after it.
    pub(crate) fn fail(&mut self, key: Key, error: Status) -> Option<Duration> {
        if self.abandoned.contains_key(&key) {
            return self.discard_response(key);
        }
        // A partition may last for hours. Sends wait for it to end, but a call fails at once on its first attempt.
        let is_first_call =
            matches!(key, Key::Call(_)) && self.pending.get(&key).is_some_and(|call| call.attempts == 1);
        if is_first_call && status::has_reason(&error, reason::OFFICE_ALONE) {
            self.reject(key, ClientError::Refused(Box::new(Detail::from_status(&error))));
            return None;
        }
        if is_retryable(&error)
            && let Some(pending) = self.pending.get_mut(&key)
        {
            let min_delay = status::retry_after(&error).unwrap_or_default();
            pending.expected = pending.expected.saturating_sub(1);
            pending.in_doubt |= status::is_unknown_outcome(&error);
            pending.last_error = Some(error);
            return Some(backoff::retry_delay(pending.attempts, min_delay));
        }
        let pending = self.take_pending(key)?;
        // Only changes have a request id.
        let request_id = request_id(key, pending.request_id);
        let error = if pending.in_doubt && request_id.is_some() && status::is_unstored_refusal(&error) {
            ClientError::Unknown { detail: Box::new(Detail::from_status(&error)), request_id }
        } else {
            ClientError::from_status(&error, request_id)
        };
        let _ = pending.reply.send(Err(error));
        None
    }

    pub(crate) fn reject(&mut self, key: Key, error: ClientError) {
        if let Some(pending) = self.take_pending(key) {
            let _ = pending.reply.send(Err(error));
        }
    }

    /// Abandons a request because its caller has stopped waiting.
    pub(crate) fn forget(&mut self, key: Key) {
        if let Some(pending) = self.pending.remove(&key) {
            track_abandoned(&mut self.abandoned, key, &pending);
        }
    }

    /// Returns the keys of all pending requests in submission order.
    pub(crate) fn keys_in_order(&self) -> Vec<Key> {
        let mut keys: Vec<_> = self.pending.iter().map(|(key, pending)| (pending.order, *key)).collect();
        keys.sort_unstable_by_key(|(order, _)| *order);
        keys.into_iter().map(|(_, key)| key).collect()
    }

    /// Fails all requests because the client has ended. Unsent requests fail with `cause`, the rest with an unknown
    /// outcome.
    pub(crate) fn end(&mut self, cause: &ClientError) {
        for (key, pending) in self.pending.drain() {
            let error = match pending.attempts {
                0 => cause.clone(),
                _ => unknown("SESSION_ENDED", &cause.to_string(), request_id(key, pending.request_id)),
            };
            let _ = pending.reply.send(Err(error));
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.pending.len()
    }
}

/// Records the responses still expected for an abandoned frame. Calls need no tracking, because their numbers are never
/// reused.
fn track_abandoned(abandoned: &mut HashMap<Key, Abandoned>, key: Key, pending: &Pending) {
    if let (Key::Frame(_), 1..) = (key, pending.expected) {
        abandoned.insert(key, Abandoned { frame: pending.frame.clone(), responses: pending.expected });
    }
}

fn too_large(bytes: usize) -> ClientError {
    let message = format!("the request has {bytes} bytes, but the limit is {MAX_FRAME_BYTES}; nothing was sent");
    let detail = Detail::local(reason::FRAME_TOO_LARGE, message);
    ClientError::Refused(Box::new(Detail { code: tonic::Code::InvalidArgument as i32, ..detail }))
}

/// Returns the id with which the caller can retry the request.
fn request_id(key: Key, call_request_id: Option<String>) -> Option<String> {
    match key {
        Key::Frame(id) => Some(id.to_string()),
        Key::Call(_) => call_request_id,
    }
}

/// Returns the caller's reply channel and the error for a request whose deadline has passed.
fn expired(key: Key, pending: Pending) -> (oneshot::Sender<Outcome>, ClientError) {
    let request_id = request_id(key, pending.request_id);
    let error = match pending.last_error {
        // Whatever the latest attempt returned, an earlier attempt may still be in progress.
        Some(status) => ClientError::Unknown { detail: Box::new(Detail::from_status(&status)), request_id },
        None if pending.attempts == 0 => {
            unknown("NOT_SENT", "no router could take the request before the deadline", request_id)
        }
        None => unknown("DEADLINE_EXCEEDED", "no response before the deadline", request_id),
    };
    (pending.reply, error)
}

fn unknown(reason: &str, message: &str, request_id: Option<String>) -> ClientError {
    ClientError::Unknown { detail: Box::new(Detail::local(reason, message)), request_id }
}

#[cfg(test)]
mod tests {
    use tonic::Code;

    use super::*;

    #[test]
    fn frame_above_the_routers_limit_is_refused_without_being_sent() {
        let mut requests = Requests::default();
        let mut insert = |call, bytes| requests.insert(Key::Call(call), vec![0; bytes].into(), None, Instant::now());
        assert!(insert(1, MAX_FRAME_BYTES).is_ok());
        assert_eq!(insert(2, MAX_FRAME_BYTES + 1).unwrap_err().reason(), Some("FRAME_TOO_LARGE"));
        assert_eq!(requests.len(), 1);
    }

    #[tokio::test]
    async fn deadline_after_retryable_error_gives_unknown_outcome() {
        let (mut requests, key, now) = (Requests::default(), Key::Call(1), Instant::now());
        let response = requests.insert(key, Bytes::new(), Some("ab".to_owned()), now).expect("the id is unused");
        assert!(requests.register_deadline(now));
        requests.next_attempt(key);
        let busy = status::retryable(Code::ResourceExhausted, "OVERLOADED", "busy", Duration::from_millis(1));
        assert!(requests.fail(key, busy).is_some());
        assert_eq!(requests.expire_due(now), None);
        let expired = response.await.expect("the caller is notified").expect_err("the deadline has passed");
        assert!(matches!(&expired, ClientError::Unknown { request_id: Some(id), .. } if id == "ab"), "{expired}");
    }

    #[test]
    fn unstored_refusal_is_unknown_only_if_an_earlier_attempt_may_commit() {
        let is_unknown = |request_id: Option<&str>, earlier: &dyn Fn(&mut Requests, Key), reason| {
            let (mut requests, key) = (Requests::default(), Key::Call(1));
            let inserted = requests.insert(key, Bytes::new(), request_id.map(str::to_owned), Instant::now());
            requests.next_attempt(key);
            earlier(&mut requests, key);
            requests.next_attempt(key);
            assert_eq!(requests.fail(key, status::new(Code::FailedPrecondition, reason, "no")), None);
            let error = inserted.expect("the id is unused").try_recv().expect("the caller is notified").unwrap_err();
            assert_eq!(error.reason(), Some(reason));
            matches!(error, ClientError::Unknown { .. })
        };
        let timed_out = |requests: &mut Requests, key| {
            assert!(requests.fail(key, status::unknown_outcome("no leader")).is_some());
        };
        let throttled = |requests: &mut Requests, key| {
            let busy = status::retryable(Code::ResourceExhausted, "OVERLOADED", "busy", Duration::from_millis(1));
            assert!(requests.fail(key, busy).is_some());
        };
        assert!(is_unknown(Some("ab"), &timed_out, "LEVEL_TOO_LOW"));
        assert!(is_unknown(Some("ab"), &|requests, _| requests.offline(), "TOO_MANY_TODAY"));
        assert!(!is_unknown(Some("ab"), &throttled, "TOO_MANY_TODAY"), "the earlier attempt had no effect");
        assert!(!is_unknown(Some("ab"), &timed_out, "NOT_MEMBER"), "the shard stores this refusal");
        assert!(!is_unknown(Some("ab"), &timed_out, "REQUEST_REUSED"));
        assert!(!is_unknown(None, &timed_out, "LEVEL_TOO_LOW"), "a read changes nothing");
    }

    /// The router may still be retrying the abandoned attempt when it refuses the new one.
    #[test]
    fn unstored_refusal_of_a_repeated_send_is_unknown() {
        let (mut requests, id) = (Requests::default(), Key::Frame(RequestId::fresh()));
        let submit = |requests: &mut Requests| {
            let response = requests.insert(id, Bytes::new(), None, Instant::now()).expect("the frame is the same");
            requests.next_attempt(id);
            response
        };
        drop(submit(&mut requests));
        requests.forget(id);
        let mut repeated = submit(&mut requests);
        requests.fail(id, status::new(Code::FailedPrecondition, "LEVEL_TOO_LOW", "no"));
        assert!(matches!(repeated.try_recv(), Ok(Err(ClientError::Unknown { .. }))));
    }

    fn ack(seq: u64) -> ServerResponse {
        ServerResponse::Ack { room: "r".to_owned(), seq, time: None, provisional: false }
    }

    fn insert_text(requests: &mut Requests, id: Key, text: &'static str) -> oneshot::Receiver<Outcome> {
        requests.insert(id, Bytes::from_static(text.as_bytes()), None, Instant::now()).expect("the id is not in flight")
    }

    /// A send is abandoned and retried, and the response to the first attempt acks the retry.
    #[test]
    fn late_response_does_not_settle_another_request_with_same_id() {
        let (mut requests, id) = (Requests::default(), Key::Frame(RequestId::fresh()));
        drop(insert_text(&mut requests, id, "one"));
        requests.next_attempt(id).expect("the id is unused");
        requests.forget(id);
        let mut again = insert_text(&mut requests, id, "one");
        requests.next_attempt(id).expect("an identical request is sent at once");
        assert_eq!(requests.settle(id, ack(16)), None);
        assert!(matches!(again.try_recv(), Ok(Ok(_))));

        let mut another = insert_text(&mut requests, id, "another");
        assert_eq!(requests.next_attempt(id), None, "a response is still expected");
        assert_eq!(requests.settle(id, ack(16)), Some(Duration::ZERO));
        assert!(another.try_recv().is_err(), "no earlier response settled the new request");
        assert_eq!(requests.next_attempt(id).as_deref(), Some(b"another".as_slice()));

        requests.forget(id);
        drop(insert_text(&mut requests, id, "a third"));
        assert_eq!(requests.next_attempt(id), None);
        requests.offline();
        assert!(requests.next_attempt(id).is_some(), "a new session releases the id");
    }

    /// Only the server knows which of two requests with one id is the original.
    #[test]
    fn retry_is_acked_after_its_id_was_misused() {
        let (mut requests, id) = (Requests::default(), Key::Frame(RequestId::fresh()));
        for _ in 0..2 {
            drop(insert_text(&mut requests, id, "misuse"));
            requests.next_attempt(id).expect("the request is pending");
            requests.forget(id);
        }
        let mut retry = insert_text(&mut requests, id, "original");
        assert_eq!(requests.fail(id, status::unknown_outcome("no leader")), None);
        assert_eq!(requests.next_attempt(id), None);
        let reused = status::new(Code::AlreadyExists, "REQUEST_REUSED", "no");
        assert_eq!(requests.fail(id, reused), Some(Duration::ZERO));
        assert_eq!(requests.next_attempt(id).as_deref(), Some(b"original".as_slice()));
        requests.settle(id, ack(3));
        assert!(matches!(retry.try_recv(), Ok(Ok((ServerResponse::Ack { seq: 3, .. }, 1)))));
    }

    #[tokio::test]
    async fn requests_expire_in_deadline_order() {
        let (mut requests, now) = (Requests::default(), Instant::now());
        let at = |seconds| now + Duration::from_secs(seconds);
        let mut responses: Vec<_> = [5, 3, 9]
            .into_iter()
            .map(|seconds| {
                let id = RequestId::fresh();
                let response =
                    requests.insert(Key::Frame(id), Bytes::new(), None, at(seconds)).expect("the id is unused");
                (requests.register_deadline(at(seconds)), id, response)
            })
            .collect();
        assert_eq!(responses.iter().map(|(sooner, ..)| *sooner).collect::<Vec<_>>(), [true, true, false]);
        assert_eq!(requests.expire_due(at(2)), Some(at(3)));
        assert_eq!(requests.expire_due(at(5)), Some(at(9)));
        let (_, _, last) = responses.pop().expect("there are three requests");
        for (_, id, response) in responses {
            let error = response.await.expect("the caller is notified").expect_err("the deadline has passed");
            let wanted = id.to_string();
            assert!(matches!(&error, ClientError::Unknown { request_id: Some(id), .. } if *id == wanted), "{error}");
        }
        requests.settle(Key::Call(1), ServerResponse::Reply(Any::default()));
        assert_eq!((requests.len(), requests.expire_due(at(9)), requests.len()), (1, None, 0));
        assert!(last.await.expect("the caller is notified").is_err());
    }
}
