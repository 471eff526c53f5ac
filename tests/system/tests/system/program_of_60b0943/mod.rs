//! A program written against the SDK of release 60b0943. Never change its calls: any SDK change that breaks its
//! compilation or its results also breaks users' programs.

mod requests;

use std::time::Duration;

use hansard_client::{
    Client, ClientError, Config, Draft, Item, Message as _, RequestId, Start, Token,
    v1::{self, Availability, Role, RoomFilter, RoomNotify, SetPresence, Visibility},
};

use crate::harness::shared;

fn config(token: String, router: &str) -> Config {
    Config {
        routers: vec![router.to_owned()],
        token: Token::Fixed(token),
        agent: "a program of then/1".to_owned(),
        ca_pem: None,
        connector: None,
        connect_deadline: Duration::from_secs(60),
        absent_deadline: None,
        deadline: Duration::from_secs(60),
        max_sends: 16,
        max_calls: 8,
        follow_buffer: 64,
        max_follows: 8,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn program_for_old_sdk_still_works() -> Result<(), ClientError> {
    let cluster = shared();
    let router = &cluster.ready.routers[0].grpc;
    let alice = Client::connect(config(cluster.token("alice"), router)).await?;
    let bob = Client::connect(config(cluster.token("bob"), router)).await?;
    let room = alice.create_room("written then", "a topic", Visibility::Private).await?.id;
    alice.invite(&room, &bob.person(), Role::Member).await?;
    let mut follow = bob.follow(&room, Start::Now)?;
    while !matches!(follow.next().await, Some(Item::Followed { .. })) {}

    let id = RequestId::fresh();
    let first = alice.with_request_id(id).send(&room, "once").await?;
    assert_eq!(alice.with_request_id(id).send(&room, "once").await?.seq, first.seq);
    let draft = Draft::new("look").mentioning(bob.person()).in_reply_to(first.seq);
    let second = alice.send_draft(&room, &draft).await?;
    let mut received = vec![];
    while received.len() < 2 {
        match follow.next().await {
            Some(Item::Event(event)) if event.kind == "message" => received.push((event.seq, event.text)),
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(received, [(first.seq, "once".to_owned()), (second.seq, "look".to_owned())]);

    bob.react(&room, first.seq, "👍", false).await?;
    alice.edit(&room, first.seq, "once more").await?;
    assert!(bob.mark_read(&room, second.seq).await? >= second.seq);
    bob.set_notify(&room, RoomNotify::Mentions).await?;
    bob.presence(SetPresence { availability: Availability::Available as i32, answer_at: None });
    let history = bob.history(&room, 0, 0, 100).await?;
    assert!(history.events.iter().any(|event| event.seq == first.seq));
    let thread = bob.thread(&room, first.seq, 0, 0, 10).await?;
    assert!(thread.events.iter().any(|event| event.seq == second.seq && event.thread_seq == first.seq));
    assert!(!bob.mentions(10, "").await?.mentions.is_empty());
    assert!(bob.list_rooms(RoomFilter::Joined, 100, "").await?.rooms.iter().any(|one| one.id == room));
    let request = v1::ListMembersRequest { room: room.clone(), page_size: 10, page_token: String::new() };
    let members: v1::ListMembersResponse = bob.call("hansard.v1.RoomService/ListMembers", &request, None).await?;
    assert_eq!((members.members.len(), request.encoded_len() > 0), (2, true));
    assert_eq!(bob.account().await?.person.map(|person| person.id), Some(bob.person()));
    let away =
        v1::Absence { availability: Availability::Busy as i32, note: "back soon".to_owned(), ..v1::Absence::default() };
    bob.set_absence(Some(away)).await?;
    bob.set_absence(None).await?;
    let stranger = Client::connect(config(cluster.token("carol"), router)).await?;
    let refused = stranger.send(&room, "let me in").await.expect_err("a stranger");
    assert!(matches!(&refused, ClientError::Refused(detail) if detail.reason == "ROOM_UNKNOWN"), "{refused}");
    alice.close_room(&room, "done").await?;
    Ok(())
}
