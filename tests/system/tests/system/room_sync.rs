//! `SyncRooms`, and the changes that are pushed after it.

use hansard_proto::v1::{
    LeaveRoomRequest, LeaveRoomResponse, MarkReadRequest, MarkReadResponse, MarkUnreadRequest, MarkUnreadResponse,
    OwnState, SaveMessageRequest, SaveMessageResponse, SyncRoomsRequest, SyncRoomsResponse, SyncedRoom, Visibility,
    connect_response::Frame,
};

use crate::harness::{Over, Person, reason, request_id, shared};

const SYNC: &str = "MessageService/SyncRooms";

/// Reads all differences from `known`, in pages of one room.
async fn sync(user: &mut Person, known: &[String]) -> Vec<SyncedRoom> {
    let mut request = SyncRoomsRequest { known: known.to_vec(), page_size: 1, page_token: String::new() };
    let mut rooms = Vec::new();
    loop {
        let page: SyncRoomsResponse = user.call(SYNC, &request).await.unwrap();
        rooms.extend(page.rooms);
        if page.next_page_token.is_empty() {
            return rooms;
        }
        request.page_token = page.next_page_token;
    }
}

async fn pushed(user: &mut Person, state: OwnState, room: &str) {
    user.frame(|frame| matches!(frame, Frame::OwnChange(it) if it.state() == state && it.room == room).then_some(()))
        .await;
}

// Promise counts-are-right.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_are_pushed_and_a_sync_returns_only_differences() {
    let (cluster, name) = (shared(), format!("sync-{}", request_id()));
    let mut desk = Person::connect(cluster, Over::Grpc, 0, &name).await;
    let mut phone = Person::connect(cluster, Over::WebSocketJson, 1, &name).await;
    let mut alice = Person::connect(cluster, Over::Grpc, 0, "alice").await;
    let room = alice.create_room("synced", Visibility::Public).await.id;
    let private = alice.create_room("not synced", Visibility::Private).await.id;
    assert!(sync(&mut phone, &[]).await.is_empty());

    desk.join(&room).await;
    pushed(&mut phone, OwnState::Room, &room).await;
    let first = sync(&mut phone, &[]).await;
    let known = |head: u64, read: u64| [format!("{room}.{head}.{read}.{}", first[0].version)];
    assert!(sync(&mut phone, &known(2, 0)).await.is_empty());

    let seq = alice.say(&room, "news").await.seq;
    assert_eq!(sync(&mut phone, &known(2, 0)).await[0].unread.as_ref().unwrap().messages, 1);
    assert!(sync(&mut phone, &known(seq, 0)).await.is_empty(), "a client that got the event is current");

    // Only the node reports a read mark to the session that set it.
    let request = MarkReadRequest { request_id: request_id(), room: room.clone(), seq };
    let _: MarkReadResponse = phone.call("MessageService/MarkRead", &request).await.unwrap();
    phone.frame(|frame| matches!(frame, Frame::ReadMark(mark) if mark.seq == seq).then_some(())).await;
    assert_eq!(sync(&mut phone, &known(seq, 0)).await.len(), 1);
    assert!(sync(&mut phone, &known(seq, seq)).await.is_empty());

    let save = SaveMessageRequest { request_id: request_id(), room: room.clone(), seq, ..Default::default() };
    let _: SaveMessageResponse = desk.call("MessageService/SaveMessage", &save).await.unwrap();
    let saved = sync(&mut phone, &known(seq, seq)).await.remove(0);
    assert!(matches!(saved.list_versions[..], [1..=u64::MAX, 0, 0]));
    assert!(sync(&mut phone, &[format!("{room}.{seq}.{seq}.{}", saved.version)]).await.is_empty());
    let remove = SaveMessageRequest { request_id: request_id(), remove: true, ..save };
    let _: SaveMessageResponse = desk.call("MessageService/SaveMessage", &remove).await.unwrap();
    assert!(sync(&mut phone, &known(seq, seq)).await.is_empty());

    let request = MarkUnreadRequest { request_id: request_id(), room: room.clone(), seq };
    let _: MarkUnreadResponse = desk.call("MessageService/MarkUnread", &request).await.unwrap();
    pushed(&mut phone, OwnState::UnreadCounts, &room).await;
    assert_eq!(sync(&mut phone, &known(seq, seq)).await[0].unread.as_ref().unwrap().marked_seq, seq);

    let request = LeaveRoomRequest { request_id: request_id(), room: room.clone() };
    let _: LeaveRoomResponse = desk.call("RoomService/LeaveRoom", &request).await.unwrap();
    pushed(&mut phone, OwnState::Room, &room).await;

    // A room that the user left, another user's private room and a missing room all look alike.
    let mut ids = [room.clone(), private, request_id()];
    ids.sort();
    let mut lost = sync(&mut phone, &ids.clone().map(|id| format!("{id}.1.0.0"))).await;
    lost.sort_by(|one, other| one.id.cmp(&other.id));
    assert_eq!(lost, ids.map(|id| SyncedRoom { id, ..Default::default() }));

    let malformed = SyncRoomsRequest { known: vec![room], ..Default::default() };
    assert_eq!(reason(&phone.call::<_, SyncRoomsResponse>(SYNC, &malformed).await.unwrap_err()), "INVALID_ARGUMENT");
}
