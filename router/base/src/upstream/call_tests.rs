//! Tests of the decision to retry, and of the pause before a retry.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hansard_proto::cluster::v1::{Propose, Read};

use super::*;

const LONG: Duration = Duration::from_secs(60);

#[test]
fn retryable_and_auth_refusals_are_not_final() {
    let refused = |code, reason| status::new(code, reason, "no");
    let call = NodeCall::default();
    assert!(is_final_refusal(&refused(Code::PermissionDenied, "NOT_MEMBER"), &call));
    assert!(!is_final_refusal(&refused(Code::Unauthenticated, reason::PERSON_EPOCH_STALE), &call));
    assert!(!is_final_refusal(&refuse::overloaded("calls to a node", LINK_CALLS), &call));
}

#[test]
fn unstored_refusal_is_final_only_for_a_read() {
    let change = NodeCall { call: Some(Call::Propose(Propose::default())), ..NodeCall::default() };
    let read = NodeCall { call: Some(Call::Read(Read::default())), ..NodeCall::default() };
    for refusal in [Refusal::LevelTooLow, Refusal::NotFounded, Refusal::TooManyToday] {
        assert!(!is_final_refusal(&refusal.into(), &change), "{refusal:?}");
        assert!(is_final_refusal(&refusal.into(), &read), "{refusal:?}");
    }
    for refusal in [Refusal::RequestReused, Refusal::NotMember] {
        assert!(is_final_refusal(&refusal.into(), &change), "{refusal:?}");
    }
}

#[tokio::test]
async fn retry_pause_ends_early_when_its_leader_changes() {
    let (notify, should_retry) = (Arc::new(Notify::new()), Arc::new(AtomicBool::new(false)));
    #[expect(clippy::disallowed_methods, reason = "a test")]
    let pause = tokio::spawn({
        let (notify, should_retry) = (notify.clone(), should_retry.clone());
        async move { pause_for(LONG, &notify, || should_retry.load(Ordering::SeqCst)).await }
    });
    for _ in 0..10 {
        tokio::task::yield_now().await;
        notify.notify_waiters();
    }
    assert!(!pause.is_finished(), "updates of other shards are ignored");
    should_retry.store(true, Ordering::SeqCst);
    notify.notify_waiters();
    tokio::time::timeout(LONG / 2, pause).await.expect("the pause ends immediately").unwrap();
}

#[tokio::test]
async fn retry_pause_ends_at_timeout_without_notification() {
    let from = Instant::now();
    let wait = Duration::from_millis(20);
    pause_for(wait, &Notify::new(), || false).await;
    assert!(from.elapsed() >= wait);
    pause_for(LONG, &Notify::new(), || true).await;
}
