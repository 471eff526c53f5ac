//! Tests for the nodes' part of webhooks: creation, URLs, and the claims of workers.

use hansard_domain::hook::{HookKind, HookSecret, NewHook};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{Action, Content, Refusal, Role, RoomId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome, resolve_hook::Credential},
    convert::{self, bytes},
    rpc::Status,
    status,
    v1::HookState,
};

use crate::{
    accounts::change,
    hook_fixture::{Fixture, SECRET, URL, outgoing, request_id, texts},
    router::{operator, principal, random_bytes},
};

fn refusal<T: std::fmt::Debug>(result: Result<T, Status>) -> Refusal {
    let error = result.unwrap_err();
    status::refusal_of(&error).unwrap_or_else(|| panic!("not a refusal: {error:?}"))
}

fn entry(sent: &impl ToString, withheld: &impl ToString) -> [String; 2] {
    [sent.to_string(), withheld.to_string()]
}

// Promise all-is-recorded.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_worker_holds_a_webhook_and_each_event_is_recorded_once() {
    let fixture = Fixture::start().await;
    assert_eq!(fixture.due(0).await.due, []);
    let (due, first) = tokio::join!(fixture.due(8_000), fixture.say("one"));
    assert_eq!(due.due, [wire::HookKey { room: bytes(fixture.room), hook: bytes(fixture.hook) }]);
    assert!(fixture.recorded().await.is_empty(), "listing sends nothing");

    let (holder, other, claim) = match tokio::join!(fixture.claim(1), fixture.claim(2)) {
        (Some(claim), None) => (1, 2, claim),
        (None, Some(claim)) => (2, 1, claim),
        claims => panic!("exactly one claim must be granted: {claims:?}"),
    };
    assert_eq!((texts(&claim), claim.url.as_str(), &claim.signing_secret[..]), (vec!["one"], URL, &SECRET[..]));
    assert_eq!(fixture.recorded().await, [entry(&first, &"")], "the entry exists before the claim is settled");
    assert_eq!(fixture.due(0).await.due, [], "a held webhook is not offered");
    fixture.settle(other, first, 0).await;
    assert_eq!(fixture.claim(other).await, None, "only the holder can release the lease");

    fixture.settle(holder, first - 1, 500).await;
    assert_eq!(fixture.listed().await.state(), HookState::Failing);
    let metrics = fixture.cluster.probe(0, "/metrics").await;
    assert!(metrics.contains(&format!("hansard_node_hooks{{shard=\"{}\",state=\"failing\"}} 1", fixture.shard)));
    let second = fixture.say("two").await;
    let retry = fixture.claim(other).await.unwrap();
    assert_eq!((texts(&retry), retry.failures), (vec!["one", "two"], 1));
    assert_eq!(fixture.recorded().await, [entry(&first, &""), entry(&second, &"")]);
    fixture.settle(other, retry.through_seq, 0).await;
    let listed = fixture.listed().await;
    assert_eq!((listed.state(), listed.delivered_seq), (HookState::Active, second));
    assert_eq!(fixture.claim(holder).await, None);
    fixture.cluster.shutdown().await;
}

// Promise content-is-screened-first.
// Promise erased-is-gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn claim_contains_only_what_the_bot_and_the_target_may_read_now() {
    let fixture = Fixture::start().await;
    let command = NewHook { kind: HookKind::Command, command: "deploy".into(), url: URL.into() };
    fixture.add_hook(HookSecret::Signing(SECRET), &command.content()).await;
    let cursor = fixture.listed().await.delivered_seq;
    let erased = fixture.say("personal data").await;
    let (withheld, kept) = (fixture.say("falcon").await, fixture.say("kept").await);

    fixture.activate_policy(false).await;
    let typed = fixture.say("/deploy now").await;
    let due = fixture.due(0).await;
    assert_eq!((due.due, due.notices.iter().map(|notice| notice.seq).collect::<Vec<_>>()), (vec![], vec![typed]));
    assert_eq!(fixture.due(0).await.notices, [], "a waiting command is reported once");
    assert_eq!(fixture.claim(1).await, None);
    let listed = fixture.listed().await;
    assert_eq!((listed.state(), listed.delivered_seq), (HookState::Blocked, cursor));
    assert!(fixture.recorded().await.is_empty());

    let (room, request_id, ground) = (bytes(fixture.room), bytes(request_id()), "Article 17".to_owned());
    let erase = wire::EraseContents { room, seqs: vec![erased], ground, request_id, ..Default::default() };
    let done = fixture.router.call(fixture.shard, operator(fixture.operator), Call::EraseContents(erase)).await;
    assert!(matches!(done, Ok(Outcome::Erased(wire::ErasedContents { erased: 1, .. }))), "{done:?}");
    fixture.activate_policy(true).await;
    let claim = fixture.claim(1).await.unwrap();
    assert_eq!(texts(&claim), ["kept", "/deploy now"]);
    assert_eq!(fixture.recorded().await, [entry(&format!("{kept}-{typed}"), &withheld)]);

    let mut changes = Attributes::default();
    changes.set_flag(Attribute::Inactive, true);
    let deactivate = AccountAction::ChangeAccount { person: fixture.owner, revision: 0, changes };
    change(&fixture.router, operator(fixture.operator), &deactivate).await.unwrap();
    assert_eq!(fixture.claim(1).await, None, "a bot without an owner reads nothing, even under its lease");
    fixture.cluster.shutdown().await;
}

// Promise roles-are-enforced.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhook_needs_the_creators_bot_and_an_allowed_target() {
    let fixture = Fixture::start().await;
    let (room, secret, other_url) = (fixture.room, HookSecret::Signing(SECRET), "https://other.example.com/");
    let add = |person| Action::AddHook { room, person, secret, allow_mentions: false };
    assert_eq!(refusal(fixture.check_hook(fixture.owner, other_url).await), Refusal::HookTargetNotAllowed);
    assert_eq!(refusal(fixture.check_hook(fixture.operator, other_url).await), Refusal::NotMember);
    let secret_host = "https://falcon.example.org/";
    assert_eq!(refusal(fixture.check_hook(fixture.owner, secret_host).await), Refusal::ContentRefused);
    for account in [fixture.operator, fixture.add_bot(fixture.operator).await] {
        assert_eq!(refusal(fixture.propose(request_id(), add(account), &outgoing(URL)).await), Refusal::NotAllowed);
    }

    let (bot, refused, accepted) = (fixture.add_bot(fixture.owner).await, request_id(), request_id());
    fixture.activate_policy(false).await;
    assert_eq!(refusal(fixture.propose(refused, add(bot), &outgoing(URL)).await), Refusal::HookTargetNotAllowed);
    fixture.activate_policy(true).await;
    assert_eq!(refusal(fixture.propose(refused, add(bot), &outgoing(URL)).await), Refusal::HookTargetNotAllowed);
    let seq = fixture.propose(accepted, add(bot), &outgoing(URL)).await.unwrap();
    fixture.activate_policy(false).await;
    assert_eq!(fixture.propose(accepted, add(bot), &outgoing(URL)).await, Ok(seq), "a retry keeps its outcome");

    let (person, worker) = (fixture.hook, request_id());
    for action in [
        Action::ClaimHook { room, person, worker, after: 0, through: seq, policy: u64::MAX },
        Action::SettleHook { room, person, worker, delivered: seq, failure: None, status: 0, retry_after_ms: 0 },
    ] {
        assert_eq!(refusal(fixture.propose(request_id(), action, &Content::default()).await), Refusal::NotAllowed);
    }
    fixture.cluster.shutdown().await;
}

// Promise members-only.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_creator_gets_a_new_url_and_deliveries_stop_when_the_creator_is_removed() {
    let fixture = Fixture::start().await;
    let (room, other, nothing) = (fixture.room, fixture.operator, Content::default());
    let incoming = NewHook { kind: HookKind::Incoming, command: String::new(), url: String::new() };
    let person = fixture.add_hook(HookSecret::Hash([1; 32]), &incoming.content()).await;
    fixture.propose(request_id(), Action::Invite { room, person: other, role: Role::Member }, &nothing).await.unwrap();
    fixture.propose(request_id(), Action::SetRole { room, person: other, role: Role::Owner }, &nothing).await.unwrap();
    let as_other = async |action: Action| {
        let call = Call::Propose(convert::propose_encoded(request_id(), &action, nothing.encode()));
        fixture.router.call(fixture.shard, principal(other), call).await
    };
    let new_url = Action::RotateHook { room, person, secret: HookSecret::Hash([2; 32]) };
    assert_eq!(refusal(as_other(new_url).await), Refusal::NotAllowed);
    fixture.propose(request_id(), new_url, &nothing).await.unwrap();
    as_other(Action::RotateHook { room, person: fixture.hook, secret: HookSecret::Signing([3; 32]) }).await.unwrap();

    fixture.say("hello").await;
    assert_eq!(texts(&fixture.claim(1).await.unwrap()), ["hello"]);
    as_other(Action::Remove { room, person: fixture.owner }).await.unwrap();
    assert_eq!(fixture.claim(1).await, None);
    fixture.cluster.shutdown().await;
}

// Promise members-only.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrong_and_revoked_credentials_look_like_an_unknown_room() {
    let fixture = Fixture::start().await;
    let incoming = NewHook { kind: HookKind::Incoming, command: String::new(), url: String::new() };
    let bot = fixture.add_hook(HookSecret::Hash([1; 32]), &incoming.content()).await;
    let resolve = async |room: RoomId, credential: Credential| {
        let call = Call::ResolveHook(wire::ResolveHook { room: bytes(room), credential: Some(credential) });
        match fixture.router.call(fixture.router.shard_of(room).await, None, call).await? {
            Outcome::ResolvedHook(resolved) => Ok::<_, Status>(resolved),
            other => panic!("not a webhook: {other:?}"),
        }
    };
    let hash = |byte: u8| Credential::SecretHash(vec![byte; 32].into());
    assert_eq!(resolve(fixture.room, hash(1)).await.unwrap().bot.unwrap().person, bytes(bot));
    let unknown = resolve(RoomId::from_bytes(random_bytes()), hash(1)).await;
    assert_eq!(refusal(unknown.clone()), Refusal::HookUnknown);
    for wrong in [hash(2), hash(SECRET[0]), Credential::ResponseToken("00".into())] {
        assert_eq!(resolve(fixture.room, wrong).await, unknown);
    }

    let seq = fixture.say("hello").await;
    let token = Credential::ResponseToken(fixture.claim(1).await.unwrap().deliveries.remove(0).response_token);
    let answered = resolve(fixture.room, token.clone()).await.unwrap();
    assert_eq!((answered.hook, answered.seq, answered.author), (bytes(fixture.hook), seq, bytes(fixture.owner)));
    fixture.router.operate(wire::operate::Command::RevokePerson(bytes(fixture.hook))).await.unwrap();
    fixture.wait_for_state(HookState::SecretRevoked).await;
    assert_eq!(resolve(fixture.room, token).await, unknown);
    assert_eq!(fixture.claim(1).await, None);
    fixture.cluster.shutdown().await;
}
