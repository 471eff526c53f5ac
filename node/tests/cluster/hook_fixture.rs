//! A one-node cluster with an outgoing webhook, and the calls of its owner and of a worker.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use hansard_domain::hook::{HookKind, HookSecret, NewHook};
use hansard_domain::meta::compliance::policy::{
    ContentAction, ContentRule, HookTarget, Policy, PolicyAction, PolicySpec, Segments, Zone,
};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, OWN_ISSUER};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Action, Content, Kind, PersonId, RequestId, Role, RoomId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome, record_service_client::RecordServiceClient},
    convert::{self, bytes},
    methods::Unary,
    rpc::Status,
    v1,
};
use hansard_runtime::net::{self, TcpTransport, channel};
use prost::Message;
use tokio::time::Instant;
use tonic::transport::Channel;

use crate::{
    accounts::change,
    harness::Cluster,
    people::resolve,
    router::{RETRY_TIMEOUT, Router, operator, principal, random_bytes},
};

/// Nothing connects to this URL: the tests act as the worker.
pub(crate) const URL: &str = "https://receiver.example.com/events";
pub(crate) const SECRET: [u8; 32] = [7; 32];

pub(crate) struct Fixture {
    pub(crate) cluster: Cluster,
    pub(crate) router: Router,
    client: RecordServiceClient<Channel>,
    pub(crate) owner: PersonId,
    pub(crate) operator: PersonId,
    approver: PersonId,
    pub(crate) room: RoomId,
    pub(crate) shard: ShardId,
    pub(crate) hook: PersonId,
}

pub(crate) fn request_id() -> RequestId {
    RequestId::from_bytes(random_bytes())
}

pub(crate) fn outgoing(url: &str) -> Content {
    NewHook { kind: HookKind::Outgoing, command: String::new(), url: url.to_owned() }.content()
}

pub(crate) fn texts(claim: &wire::HookClaim) -> Vec<&str> {
    claim.deliveries.iter().map(|delivery| delivery.event.as_ref().unwrap().text.as_str()).collect()
}

impl Fixture {
    pub(crate) async fn start() -> Self {
        let cluster = Cluster::start(1).await;
        let router = Router::new(&cluster);
        let mut people = Vec::new();
        for name in ["ann", "olga", "pete"] {
            people.push(PersonId::from_slice(&resolve(&router, name).await.person).unwrap());
        }
        let [owner, operator, approver] = people[..] else { unreachable!("three names") };
        let room = router.create_room(owner).await;
        let shard = router.shard_of(room).await;
        let channel = channel(Arc::new(TcpTransport), &cluster.address(0), None, net::Role::Node).unwrap();
        let (client, hook) = (RecordServiceClient::new(channel), PersonId::SYSTEM);
        let mut fixture = Self { cluster, router, client, owner, operator, approver, room, shard, hook };
        fixture.activate_policy(true).await;
        fixture.hook = fixture.add_hook(HookSecret::Signing(SECRET), &outgoing(URL)).await;
        fixture
    }

    /// Activates a policy that keeps the word "falcon" from external readers, and that may allow [`URL`].
    pub(crate) async fn activate_policy(&self, allows_url: bool) {
        let host = "receiver.example.com".parse().unwrap();
        let target = HookTarget { host, port: None, networks: Vec::new(), allow_http: false, internal: false };
        let wildcard = HookTarget { host: "*.example.org".parse().unwrap(), ..target.clone() };
        let rule = ContentRule {
            name: "Code names".into(),
            words: vec!["falcon".into()],
            between: [Zone::Inside, Zone::Outside].map(Segments::zone),
            action: ContentAction::Refuse,
            ..ContentRule::default()
        };
        let hook_targets = if allows_url { vec![target, wildcard] } else { Vec::new() };
        let policy = Policy::new(PolicySpec { hook_targets, content: vec![rule], ..PolicySpec::default() }).unwrap();
        let action = PolicyAction::Propose(Box::new(policy));
        let (kind, content) = (action.kind().number().into(), action.content());
        let call = Call::ChangeMeta(wire::ChangeMeta { request_id: bytes(request_id()), kind, content });
        let proposed = self.router.call(ShardId::META, operator(self.operator), call).await;
        let Ok(Outcome::MetaChanged(proposed)) = proposed else { panic!("not proposed: {proposed:?}") };
        change(&self.router, operator(self.approver), &AccountAction::Approve(proposed.act)).await.unwrap();
        // The check waits until the node enforces the new policy.
        assert_eq!(self.check_hook(self.owner, URL).await.is_ok(), allows_url);
    }

    pub(crate) async fn check_hook(&self, actor: PersonId, url: &str) -> Result<Outcome, Status> {
        let check = wire::CheckHook {
            room: bytes(self.room),
            request_id: bytes(request_id()),
            content: outgoing(url).encode(),
        };
        self.router.call(self.shard, principal(actor), Call::CheckHook(check)).await
    }

    /// Submits an action as the room's owner, and returns its seq.
    pub(crate) async fn propose(&self, request: RequestId, action: Action, content: &Content) -> Result<u64, Status> {
        let call = Call::Propose(convert::propose_encoded(request, &action, content.encode()));
        match self.router.call(self.shard, principal(self.owner), call).await? {
            Outcome::Proposed(proposed) => Ok(proposed.seq),
            other => panic!("not a response to a proposal: {other:?}"),
        }
    }

    /// Creates a bot of `owner`, and makes it a member of the room.
    pub(crate) async fn add_bot(&self, owner: PersonId) -> PersonId {
        let person = PersonId::derive(owner, request_id());
        let mut attributes = Attributes::default().with(Attribute::Name, "Builds");
        attributes.set_flag(Attribute::Bot, true);
        attributes.set(Attribute::Owner, owner.as_bytes());
        let (issuer, subject) = (OWN_ISSUER.to_owned(), format!("bot {person}"));
        let make = AccountAction::MakeAccount { person, issuer, subject, attributes };
        change(&self.router, principal(owner), &make).await.unwrap();
        let invite = Action::Invite { room: self.room, person, role: Role::Member };
        self.propose(request_id(), invite, &Content::default()).await.unwrap();
        person
    }

    pub(crate) async fn add_hook(&self, secret: HookSecret, content: &Content) -> PersonId {
        let person = self.add_bot(self.owner).await;
        let add = Action::AddHook { room: self.room, person, secret, allow_mentions: false };
        self.propose(request_id(), add, content).await.unwrap();
        person
    }

    pub(crate) async fn say(&self, text: &str) -> u64 {
        self.router.send_message(self.owner, self.room, text).await
    }

    /// Returns the outgoing webhook as its creator sees it.
    pub(crate) async fn listed(&self) -> v1::Hook {
        let request = v1::ListHooksRequest { room: self.room.to_string() }.encode_to_vec().into();
        let read = wire::Read { method: v1::ListHooksRequest::PATH.to_owned(), request, ..Default::default() };
        let found = self.router.call(self.shard, principal(self.owner), Call::Read(read)).await;
        let Ok(Outcome::Response(response)) = found else { panic!("no list: {found:?}") };
        v1::ListHooksResponse::decode(response).unwrap().hooks.remove(0)
    }

    /// Waits until the outgoing webhook is in a state that depends on `meta`.
    pub(crate) async fn wait_for_state(&self, state: v1::HookState) {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        while self.listed().await.state() != state {
            assert!(Instant::now() < deadline, "the webhook did not reach the state {state:?}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) async fn due(&self, wait_ms: u32) -> wire::ListDueHooksResponse {
        let request = wire::ListDueHooksRequest { shard: bytes(self.shard), after: None, wait_ms, max_links: 0 };
        let response = self.client.clone().list_due_hooks(request).await.unwrap().into_inner();
        assert!(response.done, "the only node leads the shard");
        response
    }

    pub(crate) async fn claim(&self, worker: u8) -> Option<wire::HookClaim> {
        let (shard, room, hook) = (bytes(self.shard), bytes(self.room), bytes(self.hook));
        let request = wire::ClaimHookRequest { shard, room, hook, worker: Bytes::from(vec![worker; 16]) };
        let response = self.client.clone().claim_hook(request).await.unwrap().into_inner();
        assert!(response.done, "the only node leads the shard");
        response.claim
    }

    /// Ends a claim. A status other than 0 reports a failure, which can be retried immediately.
    pub(crate) async fn settle(&self, worker: u8, delivered_seq: u64, http_status: u32) {
        let failure = if http_status == 0 { v1::HookFailureCode::Unspecified } else { v1::HookFailureCode::HttpStatus };
        let request = wire::SettleHookRequest {
            shard: bytes(self.shard),
            room: bytes(self.room),
            hook: bytes(self.hook),
            worker: Bytes::from(vec![worker; 16]),
            delivered_seq,
            failure: failure.into(),
            http_status,
            retry_after_ms: 0,
        };
        assert!(self.client.clone().settle_hook(request).await.unwrap().into_inner().done);
    }

    /// Returns the sent and the withheld seqs of each `hook_sent` entry that the audit log has now.
    pub(crate) async fn recorded(&self) -> Vec<[String; 2]> {
        let (mut client, shard) = (self.client.clone(), bytes(self.shard));
        let cursors = client.read_cursors(wire::ReadCursorsRequest { shard: shard.clone() }).await.unwrap();
        let size = cursors.into_inner().entries;
        let mut follow = tonic::Request::new(wire::FollowRecordRequest { shard, ..Default::default() });
        follow.metadata_mut().insert(hansard_proto::levels::NEWEST_LEVEL, hansard_domain::level::NEWEST.into());
        let (mut feed, mut entries) = (client.follow_record(follow).await.unwrap().into_inner(), Vec::new());
        while (entries.len() as u64) < size {
            let page = feed.message().await.unwrap().expect("the feed stays open");
            entries.extend(page.entries.iter().map(|entry| RecordEntry::decode(entry).unwrap()));
        }
        let sent = entries.iter().filter(|entry| entry.header.index < size && entry.header.kind == Kind::HookSent);
        sent.map(|entry| Content::decode(&entry.content().unwrap()).unwrap())
            .map(|content| [content.sent, content.withheld].map(Option::unwrap_or_default))
            .collect()
    }
}
