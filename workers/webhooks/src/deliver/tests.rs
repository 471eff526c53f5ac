use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use hansard_domain::part::Part;
use hansard_runtime::drain::drain;
use hansard_runtime::{Clock, SeededEntropy};
use tokio::time::{Instant, sleep, timeout};

use super::*;
use crate::network::{Http, Reply};

const LEASE: Duration = Duration::from_secs(30);

/// Follows tokio's paused time.
struct PausedClock(Instant);

impl Clock for PausedClock {
    fn now_us(&self) -> i64 {
        self.uptime_us()
    }

    fn uptime_us(&self) -> i64 {
        self.0.elapsed().as_micros().try_into().unwrap()
    }
}

/// Returns the seconds that a server takes for a request, and the status and body of its response.
type Script = fn(&Post) -> (u64, u16, &'static str);

struct ScriptedHttp {
    script: Script,
    posts: Mutex<Vec<Post>>,
}

impl Http for ScriptedHttp {
    fn post(&self, post: Post) -> BoxFuture<'_, Result<Reply, FailureCode>> {
        Box::pin(async move {
            let (seconds, status, body) = (self.script)(&post);
            self.posts.lock().unwrap().push(post.clone());
            timeout(post.timeout, sleep(Duration::from_secs(seconds))).await.map_err(|_| FailureCode::Timeout)?;
            Ok(Reply { status, retry_after: None, body: Some(body.into()) })
        })
    }
}

fn sender(script: Script) -> (Sender, Arc<ScriptedHttp>) {
    let http = Arc::new(ScriptedHttp { script, posts: Mutex::default() });
    let config = WebhooksConfig {
        public_url: "https://chat.test".to_owned(),
        router_urls: vec!["http://first.test".to_owned(), "http://second.test".to_owned()],
        part: Part::ONLY,
    };
    let (clock, entropy) = (Arc::new(PausedClock(Instant::now())), Arc::new(SeededEntropy::new(1)));
    (Sender { config, seams: Seams { http: http.clone(), clock, entropy }, counters: Counters::default() }, http)
}

/// A claim of the events 10, 20 and 30.
fn claim(kind: HookKind) -> HookClaim {
    let deliveries = [10, 20, 30].map(|seq| HookDelivery {
        event: Some(Event { seq, ..Default::default() }),
        response_token: format!("token{seq}"),
        ..Default::default()
    });
    HookClaim {
        kind: kind.into(),
        url: "https://receiver.test/a".to_owned(),
        deliveries: deliveries.to_vec(),
        through_seq: 35,
        lease_ms: LEASE.as_millis().try_into().unwrap(),
        ..Default::default()
    }
}

fn id(post: &Post) -> &str {
    let header = post.headers.iter().find(|(name, _)| matches!(*name, "webhook-id" | "idempotency-key"));
    &header.unwrap().1
}

/// Delivers a claim whose response took `claim_s` seconds, and returns the outcome and the id of each request.
async fn deliver(kind: HookKind, claim_s: u64, script: Script) -> (Outcome, Vec<String>) {
    let ((sender, http), (_trigger, drain)) = (sender(script), drain());
    let claimed = Moment::now(&*sender.seams.clock);
    sleep(Duration::from_secs(claim_s)).await;
    let outcome = sender.deliver("h", &claim(kind), &Names::new(), claimed, &drain).await;
    assert!(claimed.elapsed(&*sender.seams.clock) < LEASE, "a request outlived the lease");
    let ids = http.posts.lock().unwrap().iter().map(|post| id(post).to_owned()).collect();
    (outcome, ids)
}

fn cause(outcome: &Outcome) -> (u64, Option<(FailureCode, u16)>) {
    (outcome.delivered_seq, outcome.failure.map(|failure| (failure.code, failure.status)))
}

#[tokio::test(start_paused = true)]
async fn failure_stops_the_later_events() {
    let script: Script = |post| (0, if id(post) == "h-20" { 503 } else { 204 }, "");
    let (outcome, ids) = deliver(HookKind::Outgoing, 0, script).await;
    assert_eq!(cause(&outcome), (19, Some((FailureCode::HttpStatus, 503))));
    assert_eq!(ids, ["h-10", "h-20"]);
}

#[tokio::test(start_paused = true)]
async fn plain_text_is_an_answer_only_to_a_command() {
    let (outcome, ids) = deliver(HookKind::Outgoing, 0, |_| (0, 200, "ok")).await;
    assert_eq!((cause(&outcome), ids.join(" ")), ((35, None), "h-10 h-20 h-30".to_owned()));
    let (_, ids) = deliver(HookKind::Command, 0, |_| (0, 200, "ok")).await;
    assert_eq!(ids, ["h-10", "answer-10", "h-20", "answer-20", "h-30", "answer-30"]);
}

#[tokio::test(start_paused = true)]
async fn answer_goes_to_the_next_router_and_a_refusal_is_final() {
    let script: Script = |post| match post.url.split('.').next().unwrap() {
        "http://first" => (0, 404, "Not Found"),
        "http://second" => (0, 403, "action_prohibited"),
        _ => (0, 200, if id(post) == "h-10" { "{}" } else { "" }),
    };
    let (outcome, ids) = deliver(HookKind::Outgoing, 0, script).await;
    assert_eq!(cause(&outcome), (35, None));
    assert_eq!(ids, ["h-10", "answer-10", "answer-10", "h-20", "h-30"]);
}

#[tokio::test(start_paused = true)]
async fn answer_of_an_external_users_bot_is_offered_to_every_router_once() {
    let script: Script = |post| match post.destination {
        Destination::Router => (0, 403, "wrong_zone"),
        Destination::Receiver { .. } => (0, 200, if id(post) == "h-10" { "{}" } else { "" }),
    };
    let (outcome, ids) = deliver(HookKind::Outgoing, 0, script).await;
    assert_eq!(cause(&outcome), (35, None));
    assert_eq!(ids, ["h-10", "answer-10", "answer-10", "h-20", "h-30"]);
}

#[tokio::test(start_paused = true)]
async fn unposted_answer_keeps_the_cursor_and_ends_within_the_lease() {
    let script: Script = |post| (if post.destination == Destination::Router { 60 } else { 9 }, 200, "done");
    let (outcome, _) = deliver(HookKind::Command, 12, script).await;
    assert_eq!(cause(&outcome), (9, Some((FailureCode::AnswerNotPosted, 0))));
}

#[tokio::test(start_paused = true)]
async fn old_claim_is_released_without_a_failure() {
    let (outcome, ids) = deliver(HookKind::Outgoing, 0, |_| (3, 200, "")).await;
    assert_eq!((cause(&outcome), ids.len()), ((29, None), 2));
    let (outcome, ids) = deliver(HookKind::Outgoing, 14, |_| (0, 200, "")).await;
    assert_eq!((cause(&outcome), ids.len()), ((9, None), 0));
}

#[tokio::test(start_paused = true)]
async fn drain_completes_the_request_in_flight_and_starts_no_other() {
    let ((sender, _), (trigger, drain)) = (sender(|_| (2, 200, "")), drain());
    let (claim, claimed) = (claim(HookKind::Outgoing), Moment::now(&*sender.seams.clock));
    let stop = async {
        sleep(Duration::from_secs(1)).await;
        trigger.start();
    };
    let names = Names::new();
    let (outcome, ()) = tokio::join!(sender.deliver("h", &claim, &names, claimed, &drain), stop);
    assert_eq!(cause(&outcome), (19, None));
}

#[tokio::test(start_paused = true)]
async fn slack_app_sees_retries_and_may_have_no_listener() {
    let script: Script = |post| match id(post) {
        "h-10-message" => (0, 200, r#"{"text":"not an answer"}"#),
        "h-20-message" => (0, 404, r#"{"error": "unhandled request"}"#),
        _ => (0, 404, "a wrong path"),
    };
    let ((sender, http), (_trigger, drain)) = (sender(script), drain());
    let url = "https://receiver.test/?hansard_slack_app=".to_owned();
    let claim = HookClaim { url, failures: 2, ..claim(HookKind::Outgoing) };
    let outcome = sender.deliver("h", &claim, &Names::new(), Moment::now(&*sender.seams.clock), &drain).await;
    assert_eq!(cause(&outcome), (29, Some((FailureCode::HttpStatus, 404))));
    let is_retry = |post: &Post| post.headers.contains(&("x-slack-retry-num", "2".to_owned()));
    assert_eq!(http.posts.lock().unwrap().iter().map(is_retry).collect::<Vec<_>>(), [true, false, false]);
}

#[tokio::test]
async fn backoff_doubles_up_to_its_limit_and_respects_retry_after() {
    let (sender, _) = sender(|_| (0, 200, ""));
    let delay = |kind, failures, requested_s| sender.backoff(&claim(kind), failures, Duration::from_secs(requested_s));
    let limits = [(HookKind::Outgoing, 0, 1), (HookKind::Outgoing, 3, 8), (HookKind::Outgoing, u32::MAX, 300)];
    for (kind, failures, full_s) in limits.into_iter().chain([(HookKind::Command, 9, 30)]) {
        let full = Duration::from_secs(full_s);
        assert!((full / 2..=full).contains(&delay(kind, failures, 0)), "{kind:?} after {failures} failures");
    }
    assert_ne!(delay(HookKind::Outgoing, 8, 0), delay(HookKind::Outgoing, 8, 0));
    assert_eq!(delay(HookKind::Command, 0, 120), Duration::from_secs(120));
    assert_eq!(delay(HookKind::Outgoing, 0, u64::MAX), MAX_BACKOFF);
}
