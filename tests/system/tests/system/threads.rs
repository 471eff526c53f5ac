//! Threads, mentions, pins and notification settings, live and in history, with consistent unread counts.

use hansard_client::{Draft, v1::RoomFilter};
use hansard_proto::v1::{
    ListHistoryRequest, ListHistoryResponse, ListMentionsRequest, ListMentionsResponse, ListPinsRequest,
    ListPinsResponse, ListThreadRequest, ListThreadResponse, ListUnreadRequest, ListUnreadResponse, PinMessageRequest,
    PinMessageResponse, RedactMessageRequest, RedactMessageResponse, Role, RoomNotify, Send, SetReadMark, Unread,
    Visibility, connect_request::Frame as Up, connect_response::Frame as Down,
};

use crate::{
    both,
    harness::{Over, Person, request_id, shared},
    traffic::client,
};

both! {
    // Promise counts-are-right: A reply takes a seq in the room's single order, and is counted on its thread's root
    // message. The root keeps its thread when it is deleted.
    replies_appear_in_room_order_and_in_their_thread,
    // Promise counts-are-right: A mention is counted and listed on all of the user's devices until it is read. An edit
    // or a deletion withdraws it.
    mention_stays_unread_until_read_on_any_device,
    pin_is_shared_and_removed_with_its_message,
}

/// Sends a message that may have more fields than its text, and returns its seq.
async fn send(person: &mut Person, send: Send) -> u64 {
    let id = request_id();
    person.conn.send(Up::Send(Send { request_id: id.clone(), ..send })).await;
    person
        .frame(|frame| match frame {
            Down::Ack(ack) if ack.request_id == id => Some(ack.seq),
            Down::Refusal(refusal) if refusal.request_id == id => panic!("{refusal:?}"),
            _ => None,
        })
        .await
}

async fn unread(person: &mut Person, room: &str) -> Unread {
    let request = ListUnreadRequest { rooms: vec![room.to_owned()], ..ListUnreadRequest::default() };
    let counts: ListUnreadResponse = person.call("MessageService/ListUnread", &request).await.unwrap();
    counts.unread.into_iter().next().expect("a count")
}

async fn replies_appear_in_room_order_and_in_their_thread(over: Over) {
    let mut alice = Person::connect(shared(), over, 0, "alice").await;
    let mut bob = Person::connect(shared(), over, 1, "bob").await;
    let room = alice.create_room("threads", Visibility::Private).await.id;
    assert_eq!(alice.invite(&room, &bob.id, Role::Member).await, 2);
    bob.follow(&room, 2).await;
    assert_eq!(alice.say(&room, "lunch?").await.seq, 3);
    let reply = |thread_seq, text: &str| Send { room: room.clone(), text: text.into(), thread_seq, ..Send::default() };
    assert_eq!(send(&mut bob, reply(3, "yes")).await, 4);
    assert_eq!(send(&mut alice, reply(4, "at one")).await, 5);
    let received = bob.events(&room, 3, 5).await;
    let summary: Vec<_> =
        received.iter().map(|event| (event.kind.as_str(), event.thread_seq, event.text.as_str())).collect();
    assert_eq!(summary, [("message", 0, "lunch?"), ("message", 3, "yes"), ("message", 3, "at one")]);

    let request = ListHistoryRequest { room: room.clone(), ..ListHistoryRequest::default() };
    let page: ListHistoryResponse = bob.call("MessageService/ListHistory", &request).await.unwrap();
    let [thread] = &page.threads[..] else { panic!("{:?}", page.threads) };
    assert_eq!((thread.seq, thread.replies, thread.last_seq, thread.unread), (3, 2, 5, 1));
    assert_eq!(thread.people, [alice.id.clone(), bob.id.clone()]);
    assert_eq!(thread.last_time, page.events.last().unwrap().time);
    let request = ListThreadRequest { room: room.clone(), root_seq: 3, ..ListThreadRequest::default() };
    let page: ListThreadResponse = bob.call("MessageService/ListThread", &request).await.unwrap();
    assert_eq!(page.events.iter().map(|event| event.seq).collect::<Vec<_>>(), [3, 4, 5]);
    assert_eq!(page.thread.as_ref(), Some(thread));
    let counts = unread(&mut bob, &room).await;
    assert_eq!((counts.messages, counts.thread_messages), (2, 1));
}

async fn mention_stays_unread_until_read_on_any_device(over: Over) {
    let name = format!("fay-{}", request_id());
    let mut alice = Person::connect(shared(), over, 0, "alice").await;
    let mut fay = Person::connect(shared(), over, 1, &name).await;
    let mut phone = Person::connect(shared(), over, 0, &name).await;
    let room = alice.create_room("mentions", Visibility::Private).await.id;
    alice.invite(&room, &fay.id, Role::Member).await;
    phone.follow(&room, 2).await;
    let (text, mentions) = ("look at this".to_owned(), vec![fay.id.clone()]);
    let named = Send { room: room.clone(), text, mentions, ..Send::default() };
    assert_eq!(send(&mut alice, named).await, 3);
    let all = Send { room: room.clone(), text: "all of you".into(), mention_all: true, ..Send::default() };
    assert_eq!(send(&mut alice, all).await, 4);
    let received = phone.events(&room, 3, 4).await;
    assert_eq!((&received[0].mentions[..], received[1].mention_all), (std::slice::from_ref(&fay.id), true));
    let counts = unread(&mut fay, &room).await;
    assert_eq!((counts.messages, counts.mentions, &counts.mention_seqs[..]), (2, 2, &[3, 4][..]));
    let list = ListMentionsRequest::default();
    let listed: ListMentionsResponse = fay.call("MessageService/ListMentions", &list).await.unwrap();
    let seqs: Vec<_> = listed.mentions.iter().map(|of| (of.event.as_ref().unwrap().seq, of.unread)).collect();
    assert_eq!(seqs, [(4, true), (3, true)]);

    let mark = SetReadMark { request_id: request_id(), room: room.clone(), seq: 4 };
    fay.conn.send(Up::ReadMark(mark)).await;
    // The other device is notified. Match on the seq, because the invitation also caused a read mark.
    let is_read_mark = |frame: &Down| matches!(frame, Down::ReadMark(mark) if mark.seq == 4).then_some(());
    phone.frame(is_read_mark).await;
    let counts = unread(&mut phone, &room).await;
    assert_eq!((counts.messages, counts.mentions, counts.read_seq, counts.head_seq), (0, 0, 4, 4));
}

async fn pin_is_shared_and_removed_with_its_message(over: Over) {
    let mut alice = Person::connect(shared(), over, 0, "alice").await;
    let mut bob = Person::connect(shared(), over, 1, "bob").await;
    let room = alice.create_room("pins", Visibility::Private).await.id;
    alice.invite(&room, &bob.id, Role::Member).await;
    assert_eq!(alice.say(&room, "the door code").await.seq, 3);
    let pin = PinMessageRequest { request_id: request_id(), room: room.clone(), target_seq: 3, take_away: false };
    let pinned: PinMessageResponse = alice.call("MessageService/PinMessage", &pin).await.unwrap();
    assert_eq!(pinned.commit.unwrap().seq, 4);
    let list = ListPinsRequest { room: room.clone() };
    let pins: ListPinsResponse = bob.call("MessageService/ListPins", &list).await.unwrap();
    assert_eq!(pins.events.iter().map(|event| event.text.as_str()).collect::<Vec<_>>(), ["the door code"]);
    let redact = RedactMessageRequest { request_id: request_id(), room, target_seq: 3, reason: String::new() };
    let _: RedactMessageResponse = alice.call("MessageService/RedactMessage", &redact).await.unwrap();
    let pins: ListPinsResponse = bob.call("MessageService/ListPins", &list).await.unwrap();
    assert!(pins.events.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sdk_supports_threads_mentions_pins_and_notify_settings() {
    let (alice, bob) = (client(shared(), "alice").await, client(shared(), "bob").await);
    let room = alice.create_room("drafts", "", Visibility::Private).await.unwrap().id;
    alice.invite(&room, &bob.person(), Role::Member).await.unwrap();
    let root = alice.send(&room, "root").await.unwrap().seq;
    let reply = Draft::new("reply").in_reply_to(root).mentioning(bob.person());
    let seq = alice.send_draft(&room, &reply).await.unwrap().seq;
    let thread = bob.thread(&room, root, 0, 0, 10).await.unwrap();
    assert_eq!(thread.events.iter().map(|event| event.seq).collect::<Vec<_>>(), [root, seq]);
    assert!(bob.mentions(100, "").await.unwrap().mentions.iter().any(|of| of.room == room));
    alice.edit(&room, seq, "reply, no mention").await.unwrap();
    assert!(bob.mentions(100, "").await.unwrap().mentions.iter().all(|of| of.room != room));
    alice.pin(&room, seq, false).await.unwrap();
    assert_eq!(bob.pins(&room).await.unwrap()[0].text, "reply, no mention");
    bob.set_notify(&room, RoomNotify::Mentions).await.unwrap();
    let rooms = bob.list_rooms(RoomFilter::Joined, 1_000, "").await.unwrap().rooms;
    assert_eq!(rooms.iter().find(|of| of.id == room).unwrap().notify(), RoomNotify::Mentions);
}

#[test]
fn cli_supports_replies_threads_pins_and_mentions() {
    let cluster = shared();
    let room = cluster.run("alice", 0, &["room", "create", "at the terminal"]).trim().to_owned();
    cluster.run("alice", 0, &["room", "invite", &room, "bob"]);
    cluster.run("alice", 0, &["send", &room, "who brings the cake?"]);
    cluster.run("bob", 1, &["reply", &room, "3", "Alice does", "--mention", "alice"]);
    let thread = cluster.run("alice", 0, &["thread", &room, "3"]);
    assert!(thread.contains("who brings the cake?") && thread.contains("Alice does (in reply to 3)"), "{thread}");
    assert!(cluster.run("alice", 1, &["history", &room]).contains("1 reply"));
    assert!(cluster.run("alice", 1, &["mentions"]).contains("Alice does"));
    cluster.run("alice", 0, &["pin", &room, "4"]);
    assert!(cluster.run("bob", 0, &["pins", &room]).contains("Alice does"));
    cluster.run("bob", 0, &["pin", &room, "4", "--remove"]);
    assert!(!cluster.run("alice", 0, &["pins", &room]).contains("Alice does"));
    cluster.run("alice", 0, &["room", "notify", &room, "mentions"]);
}
