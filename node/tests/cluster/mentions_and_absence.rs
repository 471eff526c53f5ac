//! Tests for the side effects of a message: group mentions, and the automatic reply of an absent user.

use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{Action, Content, GroupId, PersonId, RequestId, Role, RoomId, Visibility};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert,
};

use crate::{
    accounts,
    harness::Cluster,
    people::resolve,
    router::{Router, principal, random_bytes, text},
};

const DIRECTORY: PersonId = PersonId::from_bytes([9; 16]);

async fn enroll(router: &Router, subject: &str) -> PersonId {
    PersonId::from_slice(&resolve(router, subject).await.person).unwrap()
}

/// Changes an account or group as `actor`, with provisioning rights.
async fn change(router: &Router, actor: PersonId, action: AccountAction) {
    let principal = principal(actor).map(|actor| wire::Principal { provision: true, ..actor });
    let changed = accounts::change(router, principal, &action).await;
    assert!(changed.is_ok(), "{action:?}: {changed:?}");
}

async fn set_absent(router: &Router, person: PersonId, reply: &str) {
    let mut changes = Attributes::default().with(Attribute::AbsenceAnswer, reply);
    changes.set_number(Attribute::Availability, Some(3));
    change(router, person, AccountAction::ChangeAccount { person, revision: 0, changes }).await;
}

/// Returns the author and text of each message in a room, and whether the message is automatic.
async fn messages(router: &Router, person: PersonId, room: RoomId) -> Vec<(PersonId, String, bool)> {
    let read = wire::ReadHistory { room: convert::bytes(room), limit: 1_000, ..wire::ReadHistory::default() };
    let page = router.call(router.shard_of(room).await, principal(person), Call::ReadHistory(read)).await;
    let Ok(Outcome::History(page)) = page else { panic!("no page: {page:?}") };
    let messages = page.entries.iter().filter_map(|entry| {
        let content = Content::decode(&entry.content).unwrap();
        Some((PersonId::from_slice(&entry.actor).unwrap(), content.text?, content.automatic.is_some()))
    });
    messages.collect()
}

// Promise counts-are-right.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn absent_user_auto_replies_once_and_never_to_automatic_messages() {
    let cluster = Cluster::start(1).await;
    let router = Router::new(&cluster);
    let (ann, bob) = (enroll(&router, "ann").await, enroll(&router, "bob").await);
    set_absent(&router, bob, "back on Monday").await;
    set_absent(&router, ann, "on the road").await;
    let room = RoomId::from_bytes(random_bytes());
    let open = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(bob) };
    router.propose(ann, RequestId::from_bytes(random_bytes()), open, bytes::Bytes::new()).await.unwrap();
    let by_program = Content { automatic: Some(String::new()), ..Content::text("a report") }.encode();
    let request = RequestId::from_bytes(random_bytes());
    router.propose(ann, request, Action::SendMessage { room }, by_program).await.unwrap();
    let report = (ann, "a report".to_owned(), true);
    assert_eq!(messages(&router, ann, room).await, std::slice::from_ref(&report), "an automatic message gets no reply");

    assert_eq!(router.send_message(ann, room, "are you there?").await, 3);
    let expected = [report, (ann, "are you there?".to_owned(), false), (bob, "back on Monday".to_owned(), true)];
    assert_eq!(messages(&router, ann, room).await, expected, "an automatic reply gets no reply");
    assert_eq!(router.send_message(ann, room, "never mind").await, 5);
    assert_eq!(messages(&router, ann, room).await.len(), 4, "one reply per absence");
    set_absent(&router, bob, "back on Tuesday").await;
    assert_eq!(router.send_message(bob, room, "hello").await, 6);
    let all = messages(&router, ann, room).await;
    assert_eq!(all.last(), Some(&(ann, "on the road".to_owned(), true)));
    cluster.shutdown().await;
}

// Promise counts-are-right: A group mention reaches the users who are in the group when the message is sent. An absent
// user's automatic reply is sent once per sender and absence, and never in response to another automatic message.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn group_mention_uses_membership_at_send_time() {
    let cluster = Cluster::start(1).await;
    let router = Router::new(&cluster);
    let (ann, bob, cid) = (enroll(&router, "ann").await, enroll(&router, "bob").await, enroll(&router, "cid").await);
    let group = GroupId::from_bytes(random_bytes());
    let attributes = Attributes::default().with(Attribute::Name, "Support");
    change(&router, DIRECTORY, AccountAction::MakeGroup { group, attributes }).await;
    let members = |add, remove| AccountAction::ChangeMembers { group, add, remove };
    change(&router, DIRECTORY, members(vec![bob], vec![])).await;
    let room = router.create_room(ann).await;
    for person in [bob, cid] {
        let invite = Action::Invite { room, person, role: Role::Member };
        router.propose(ann, RequestId::from_bytes(random_bytes()), invite, bytes::Bytes::new()).await.unwrap();
    }
    let mentioned = async |person| {
        let read = Call::ReadUnread(wire::ReadUnread { rooms: vec![convert::bytes(room)], ..Default::default() });
        match router.call(router.shard_of(room).await, principal(person), read).await {
            Ok(Outcome::Unread(page)) => page.unread[0].mention_seqs.clone(),
            other => panic!("no counts: {other:?}"),
        }
    };
    let content = Content { groups: Some(group.to_string()), ..Content::text("who is on call?") }.encode();
    let (request, send) = (RequestId::from_bytes(random_bytes()), Action::SendMessage { room });
    assert_eq!(router.propose(ann, request, send, content.clone()).await.unwrap().seq, 4);
    assert_eq!((mentioned(bob).await, mentioned(cid).await), (vec![4], vec![]));
    change(&router, DIRECTORY, members(vec![cid], vec![bob])).await;
    let again = router.propose(ann, request, send, content.clone()).await.unwrap();
    assert_eq!((again.seq, again.repeated), (4, true), "the same request, though the group has changed");
    let next = router.propose(ann, RequestId::from_bytes(random_bytes()), send, content).await.unwrap().seq;
    assert_eq!((mentioned(bob).await, mentioned(cid).await), (vec![4], vec![next]));
    assert_eq!(
        router.propose(ann, RequestId::from_bytes(random_bytes()), send, text("all quiet")).await.unwrap().seq,
        6
    );
    cluster.shutdown().await;
}
