//! A user cannot be kept in a room or brought back against their wish. Operators can assign owners and close rooms.

use hansard_client::{
    Client, ClientError, Item, Start,
    v1::{Commit, Role, RoomFilter, Visibility},
};

use crate::{
    harness::{Cluster, request_id, shared},
    traffic::client,
};

async fn new_user(cluster: &Cluster, name: &str) -> (String, Client) {
    let subject = format!("{name}-{}", request_id());
    let client = client(cluster, &subject).await;
    (subject, client)
}

async fn listed(client: &Client, filter: RoomFilter) -> Vec<String> {
    let page = client.list_rooms(filter, 100, "").await.expect("rooms");
    page.rooms.into_iter().map(|room| room.id).collect()
}

fn refusal(result: Result<Commit, ClientError>) -> Option<String> {
    result.expect_err("it is refused").reason().map(str::to_owned)
}

// Promise roles-are-enforced.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leaving_a_dm_hides_it_until_it_is_reopened() {
    let cluster = shared();
    let ((_, fay), (_, gus)) = (new_user(cluster, "fay").await, new_user(cluster, "gus").await);
    let room = fay.open_direct(&gus.person()).await.expect("a room").id;
    fay.send(&room, "hello").await.expect("sent");
    let mut follow = gus.follow(&room, Start::After(1)).expect("followed");
    while !matches!(follow.next().await, Some(Item::Event(_))) {}
    gus.leave(&room).await.expect("left");
    while follow.next().await.is_some() {}
    fay.send(&room, "still there?").await.expect("Fay can still send");
    assert_eq!(listed(&gus, RoomFilter::Joined).await, Vec::<String>::new());
    assert_eq!(gus.unread(&[], 100, "").await.expect("counts").unread.len(), 0);
    assert_eq!(gus.history(&room, 0, 0, 10).await.expect("a page").events.len(), 3);
    let again = gus.open_direct(&fay.person()).await.expect("the same room");
    assert_eq!((again.id.as_str(), again.hidden, again.head_seq), (room.as_str(), false, 3));
    assert_eq!(listed(&gus, RoomFilter::Joined).await, [room]);
}

// Promise roles-are-enforced.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn former_member_must_join_after_a_new_invitation() {
    let cluster = shared();
    let ((_, fay), (name, gus)) = (new_user(cluster, "fay").await, new_user(cluster, "gus").await);
    let room = fay.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    fay.invite(&room, &gus.person(), Role::Member).await.expect("a member at once");
    gus.leave(&room).await.expect("left");
    fay.invite(&room, &gus.person(), Role::Member).await.expect("invited");
    assert_eq!(refusal(gus.set_topic(&room, "no").await).as_deref(), Some("ROOM_UNKNOWN"));
    assert_eq!(listed(&gus, RoomFilter::Joined).await, Vec::<String>::new());
    assert_eq!(listed(&gus, RoomFilter::Invited).await, std::slice::from_ref(&room));
    gus.join(&room).await.expect("Gus accepts the invitation");

    assert_eq!(refusal(fay.close_room(&room, "").await).as_deref(), Some("NOT_OPERATOR"));
    cluster.run("alice", 0, &["room", "owner", &room, &name, "--reason", "fay has left the company"]);
    gus.set_role(&room, &fay.person(), Role::Guest).await.expect("Gus is an owner");
    cluster.run("alice", 1, &["room", "close", &room]);
    let late = gus.send(&room, "too late").await.expect_err("the room is closed");
    assert_eq!(late.reason(), Some("CLOSED_FOR_GOOD"));
    let kinds: Vec<_> = fay.history(&room, 5, 0, 10).await.expect("read").events.into_iter().map(|e| e.kind).collect();
    assert_eq!(kinds, ["owner_named", "role", "closed"]);
    gus.leave(&room).await.expect("a closed room can be left");
    assert_eq!(listed(&gus, RoomFilter::Joined).await, Vec::<String>::new());
}
