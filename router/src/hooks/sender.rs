//! Posts messages for senders that cannot be relied on to retry: webhooks, and clients of the Slack API.

use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::level::ALSO_IN_ROOM;
use hansard_domain::limits::{MAX_MENTIONS, MAX_TEXT_BYTES};
use hansard_domain::{Action, PersonId, Refusal, RequestId, RoomId};
use hansard_proto::cluster::v1::FindOutcome;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::methods::Unary;
use hansard_proto::rpc::Status;
use hansard_proto::{status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::limits::HOOK_RETRY_PAUSE;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, unexpected_response};
use hansard_slack::{Message, Names, Options};
use prost::Message as _;
use tokio::time::{Instant, sleep, timeout};

use super::mentions;
use crate::edge::Edge;
use crate::unary;

/// How long a message waits for the names of the users that it mentions. Without them, it shows their ids.
const NAMES_TIMEOUT: Duration = Duration::from_secs(1);

/// An authenticated sender during one request.
pub(crate) struct Sender<'a> {
    pub(crate) edge: &'a Edge,
    pub(crate) who: &'a Principal,
    /// The time after which no call is retried.
    pub(crate) deadline: Instant,
}

/// How a body is converted. See [`Options`].
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Dialect<'a> {
    pub(crate) github_event: Option<&'a str>,
    pub(crate) plain_text: bool,
    pub(crate) mentions: bool,
}

impl Sender<'_> {
    /// Calls a public method as this sender, and retries it while its outcome is unknown.
    pub(crate) async fn call<M: Unary>(&self, request: &M) -> Result<M::Response, Status> {
        self.call_with_attachments(request, 0).await
    }

    /// Like [`Self::call`], for a message whose last `attachment_bytes` come from attachments.
    pub(crate) async fn call_with_attachments<M: Unary>(
        &self,
        request: &M,
        attachment_bytes: usize,
    ) -> Result<M::Response, Status> {
        let response = self.call_encoded(M::PATH, request.encode_to_vec().into(), attachment_bytes).await?;
        M::Response::decode(response).map_err(|_| unexpected_response().into_status())
    }

    async fn call_encoded(&self, method: &str, request: Bytes, attachment_bytes: usize) -> Result<Bytes, Status> {
        let call = || unary::call_with_attachments(self.edge, self.who, (method, request.clone()), attachment_bytes);
        retry(self.deadline, || Box::pin(call())).await
    }

    /// Counts a refusal by this router towards the sender's entries in the audit log.
    pub(crate) fn refuse(&self, refusal: Status) -> Status {
        self.edge.refusals().add(self.who, &refusal);
        refusal
    }

    /// Converts a body to a message, whose `mentioned` holds only valid user ids.
    pub(crate) async fn render(&self, body: &[u8], dialect: Dialect<'_>) -> Result<Message, Status> {
        let mut message = parse(body, dialect, None)?;
        let mut ids: Vec<String> = message.mentioned.iter().filter_map(|id| canonical_id(id)).collect();
        ids.sort_unstable();
        ids.dedup();
        ids.truncate(MAX_MENTIONS);
        if !ids.is_empty() {
            let request = v1::GetPeopleRequest { ids: ids.clone() };
            if let Ok(Ok(found)) = timeout(NAMES_TIMEOUT, self.call(&request)).await {
                let names = People(
                    found.people.iter().map(|person| (person.id.clone(), display_name(person).to_owned())).collect(),
                );
                message = parse(body, dialect, Some(&names))?;
            }
        }
        Ok(Message { mentioned: ids, ..message })
    }

    /// Returns `seq` if a message can reply to it, and otherwise 0. A wrong thread must not lose the message.
    pub(crate) async fn thread(&self, room: RoomId, seq: Option<u64>) -> Result<u64, Status> {
        let Some(root_seq) = seq else { return Ok(0) };
        let read = v1::ListThreadRequest { room: room.to_string(), root_seq, page_size: 1, ..Default::default() };
        match self.call(&read).await {
            Err(why) if status::refusal_of(&why) == Some(Refusal::TargetUnknown) => Ok(0),
            Err(why) if status::refusal_of(&why).is_none() => Err(why),
            // The sender may be allowed to post although it cannot read.
            _ => Ok(root_seq),
        }
    }

    /// Adds the ids of the users and groups that a message mentions by name.
    pub(crate) async fn resolve_mentions(&self, room: RoomId, message: &mut Message) {
        Box::pin(mentions::resolve(self, room, message)).await;
    }

    /// Posts an automatic message, and returns its seq. If the request id has been used, returns its first outcome.
    pub(crate) async fn post(
        &self,
        request: RequestId,
        room: RoomId,
        thread_seq: u64,
        message: Message,
    ) -> Result<u64, Status> {
        match self.send(request, room, thread_seq, message).await {
            Err(why) if is_reused(&why) => self.first_outcome(request, room).await,
            sent => sent,
        }
    }

    /// Like [`Self::post`], but fails if the request id has been used for other content.
    pub(super) async fn send(
        &self,
        request: RequestId,
        room: RoomId,
        thread_seq: u64,
        mut message: Message,
    ) -> Result<u64, Status> {
        self.resolve_mentions(room, &mut message).await;
        let send = v1::SendMessageRequest {
            // Below that feature level, posting only in the thread is better than losing the message.
            also_in_room: message.reply_broadcast && self.edge.directory().feature_level() >= ALSO_IN_ROOM,
            request_id: request.to_string(),
            room: room.to_string(),
            text: message.text,
            thread_seq,
            mentions: message.mentioned,
            mention_all: message.mentions_everyone,
            mention_groups: message.mentioned_groups,
            automatic: true,
            ..Default::default()
        };
        let sent = self.call_with_attachments(&send, message.attachment_bytes.unwrap_or(0)).await?;
        sent.commit.map(|commit| commit.seq).ok_or_else(|| unexpected_response().into_status())
    }

    /// Looks up the outcome of a delivery whose body has changed since. It may have been a refusal.
    pub(super) async fn first_outcome(&self, request: RequestId, room: RoomId) -> Result<u64, Status> {
        let unknown =
            || status::unknown_outcome("the outcome of the first delivery with this id is unknown: try again");
        self.stored_outcome(request, room).await?.ok_or_else(unknown)
    }

    /// Returns the seq or the refusal that a request id has had, if any.
    pub(super) async fn stored_outcome(&self, request: RequestId, room: RoomId) -> Result<Option<u64>, Status> {
        let find = FindOutcome {
            request_id: bytes(request),
            action: Action::SendMessage { room }.encode().into(),
            any_content: true,
            ..FindOutcome::default()
        };
        let call = || self.edge.upstream.call(Some(self.who), Target::Room(room), Call::FindOutcome(find.clone()));
        match retry(self.deadline, call).await? {
            Outcome::Proposed(first) => Ok(Some(first.seq)),
            _ => Ok(None),
        }
    }
}

pub(super) fn is_reused(why: &Status) -> bool {
    status::refusal_of(why) == Some(Refusal::RequestReused)
}

/// Repeats an idempotent call until it has an outcome, or until `deadline`.
pub(super) async fn retry<T, F>(deadline: Instant, mut call: impl FnMut() -> F) -> Result<T, Status>
where
    F: Future<Output = Result<T, Status>>,
{
    let mut unknown = None;
    loop {
        let failure = match call().await {
            Ok(value) => return Ok(value),
            Err(failure) => failure,
        };
        if status::is_unknown_outcome(&failure) {
            unknown = Some(failure.clone());
        } else if !status::has_reason(&failure, reason::OVERLOADED) {
            // Only a final refusal also settles the earlier attempts.
            let is_final =
                status::refusal_of(&failure).is_some_and(Refusal::is_final) && status::retry_after(&failure).is_none();
            return Err(unknown.filter(|_| !is_final).unwrap_or(failure));
        }
        if Instant::now() + HOOK_RETRY_PAUSE >= deadline {
            return Err(unknown.unwrap_or(failure));
        }
        sleep(HOOK_RETRY_PAUSE).await;
    }
}

/// Formats a seq as a Slack timestamp, which identifies a message in its channel.
pub(crate) fn ts_of(seq: u64) -> String {
    format!("{seq}.000000")
}

/// Parses a timestamp from [`ts_of`], also after a sender has treated it as a number.
pub(crate) fn seq_of(ts: &str) -> Option<u64> {
    let (seq, fraction) = ts.split_once('.').unwrap_or((ts, ""));
    seq.parse().ok().filter(|seq| *seq > 0 && fraction.bytes().all(|digit| digit == b'0'))
}

/// Returns a user's name. A user who has only ever presented a token has none, and is shown by their subject.
pub(crate) fn display_name(person: &v1::Person) -> &str {
    [&person.name, &person.user_name].into_iter().find(|name| !name.is_empty()).unwrap_or(&person.subject)
}

pub(super) fn no_text() -> Status {
    refuse::frame(reason::TEXT_EMPTY, hansard_slack::Error::Empty.to_string())
}

fn parse(body: &[u8], dialect: Dialect<'_>, people: Option<&People>) -> Result<Message, Status> {
    let Dialect { github_event, plain_text, mentions } = dialect;
    let names = people.map(|people| people as &dyn Names);
    let options = Options { max_bytes: MAX_TEXT_BYTES, github_event, plain_text, mentions, names };
    hansard_slack::parse(body, &options).map_err(bad_body)
}

pub(crate) fn bad_body(error: hansard_slack::Error) -> Status {
    match error {
        hansard_slack::Error::Empty => no_text(),
        _ => refuse::frame(reason::INVALID_ARGUMENT, error.to_string()),
    }
}

fn canonical_id(id: &str) -> Option<String> {
    id.parse::<PersonId>().ok().map(|id| id.to_string())
}

/// Display names by user id.
struct People(HashMap<String, String>);

impl Names for People {
    fn user(&self, id: &str) -> Option<String> {
        self.0.get(&canonical_id(id)?).cloned()
    }

    fn channel(&self, _: &str) -> Option<String> {
        None
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use hansard_router_base::limits::HOOK_TIMEOUT;

    use super::*;

    /// Retries a call that has these results in turn, and keeps the last one.
    async fn outcome(results: &[Result<u64, Status>]) -> Result<u64, Status> {
        let mut results = results.iter().chain(results.last().into_iter().cycle());
        retry(Instant::now() + HOOK_TIMEOUT, || ready(results.next().unwrap().clone())).await
    }

    #[tokio::test(start_paused = true)]
    async fn call_is_retried_until_its_outcome_is_known_or_time_is_up() {
        let (unknown, busy) = (Err(status::unknown_outcome("the link broke")), Err(refuse::overloaded("calls", 1)));
        assert_eq!(outcome(&[unknown.clone(), busy.clone(), Ok(7)]).await, Ok(7));
        let started = Instant::now();
        assert_eq!(outcome(&[unknown.clone(), busy]).await, unknown);
        assert!((HOOK_TIMEOUT - HOOK_RETRY_PAUSE..HOOK_TIMEOUT).contains(&started.elapsed()));
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_final_refusal_settles_an_unknown_outcome() {
        let unknown = Err(status::unknown_outcome("the link broke"));
        let [archived, closed] = [Refusal::RoomArchived, Refusal::RoomClosed].map(|why| Err(status::from_refusal(why)));
        assert_eq!(outcome(&[unknown.clone(), archived.clone()]).await, archived);
        assert_eq!(outcome(&[unknown.clone(), closed.clone()]).await, unknown);
        assert_eq!(outcome(&[closed.clone(), Ok(7)]).await, closed);
    }

    #[test]
    fn only_timestamps_made_from_seqs_are_parsed() {
        for ts in [&ts_of(42), "42.0", "42"] {
            assert_eq!(seq_of(ts), Some(42), "{ts}");
        }
        for ts in ["1503435956.000247", "0.000000", "-1.000000", "", "x"] {
            assert_eq!(seq_of(ts), None, "{ts}");
        }
    }
}
