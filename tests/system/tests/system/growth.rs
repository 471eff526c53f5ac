//! Adding shards to a running cluster.

use std::collections::BTreeSet;

use hansard_client::v1::{RoomFilter, Visibility};
use hansard_client::{Client, ClientError};
use hansard_domain::limits::SLOTS;
use hansard_domain::{PersonId, RoomId};
use hansard_proto::v1::{OwnState, SyncRoomsRequest, SyncRoomsResponse, connect_response::Frame};
use serde_json::Value;

use crate::harness::{Cluster, Over, Person, metric, request_id};
use crate::traffic::{Traffic, client};

/// The slots of the first and second added shard.
const FIRST: u16 = SLOTS as u16;
const SECOND: u16 = FIRST + 1;

fn slot(room: &str) -> u16 {
    room.parse::<RoomId>().unwrap().slot()
}

async fn create(creator: &Client) -> String {
    creator.create_room("plans", "", Visibility::Public).await.expect("a room").id
}

fn refusal<T: std::fmt::Debug>(result: Result<T, ClientError>) -> String {
    result.expect_err("refused").reason().unwrap_or_default().to_owned()
}

/// Lists the user's rooms from a page token on, one room per page.
async fn rooms_from(user: &Client, mut token: String) -> Vec<String> {
    let mut rooms = Vec::new();
    loop {
        let page = user.list_rooms(RoomFilter::Unspecified, 1, &token).await.expect("a page");
        rooms.extend(page.rooms.into_iter().map(|room| room.id));
        token = page.next_page_token;
        if token.is_empty() {
            return rooms;
        }
    }
}

// Promise moves-are-online: Shards are added under load, and retries, lists and legal holds cover them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_grows_under_load() {
    let args = ["--nodes", "3", "--routers", "2", "--shards", "2", "--no-search", "--no-files", "--no-push"];
    let mut cluster = Cluster::start(&args);
    let (alice, fay) = (client(&cluster, "alice").await, client(&cluster, "fay").await);
    let status = cluster.run("alice", 0, &["cluster", "status"]);
    assert!(status.contains("MORE SHARDS NEEDED: no shard is left to lead for 1 of"), "{status}");
    let surplus_nodes = |cluster: &Cluster| metric(&cluster.ready.nodes[0].metrics, "hansard_node_surplus_nodes");
    assert_eq!(surplus_nodes(&cluster), 1);
    assert_eq!(refusal(fay.add_shards(1, "", &[]).await), "NOT_OPERATOR");
    assert_eq!(refusal(fay.set_shard_weight("0", 0).await), "NOT_OPERATOR");
    assert_eq!(refusal(alice.add_shards(1, "nowhere", &[]).await), "OFFICE_UNKNOWN");
    // Without `--offices`, the certificates name no office. One of the nodes leads `meta`, and knows at least its own.
    let sites = ["boston", "denver", "bangalore"].map(str::to_owned);
    let unverified = alice.add_shards(1, "", &sites).await.expect_err("refused").to_string();
    assert!(unverified.contains("NODE_STATE") && unverified.contains("name none: node"), "{unverified}");
    let too_few = cluster.try_run("alice", 0, &["cluster", "shards", "add", "1", "--confined", "nowhere"]);
    let message = String::from_utf8_lossy(&too_few.stderr);
    assert!(too_few.status.code() == Some(3) && message.matches("in total").count() == 1, "{too_few:?}");

    let before_growth = request_id().parse().unwrap();
    let old_rooms = [create(&fay.with_request_id(before_growth)).await, create(&fay).await];
    let old_direct = fay.open_direct(&alice.person()).await.expect("a DM").id;
    let first_page = fay.list_rooms(RoomFilter::Unspecified, 1, "").await.expect("a page");
    cluster.run("alice", 0, &["audit", "case", "open", "1", "A claim"]);
    cluster.run("alice", 0, &["audit", "hold", "place", "--case", "1", "--reason", "court", "--person", "fay"]);
    let mut phone = Person::connect(&cluster, Over::Grpc, 1, "fay").await;
    let _: SyncRoomsResponse = phone.call("MessageService/SyncRooms", &SyncRoomsRequest::default()).await.unwrap();
    let missing = RoomId::from_bytes([7; 16]).in_slot(FIRST).to_string();
    assert_eq!(refusal(fay.send(&missing, "too early").await), "ROOM_UNKNOWN");

    let traffic = Traffic::start(&cluster, 2).await;
    traffic.wait_for_more(10).await;
    let retry = ["--request-id", &request_id()];
    assert_eq!(cluster.add_shards("alice", 2, &retry), ["2", "3"]);
    assert_eq!(cluster.add_shards("alice", 2, &retry), [""; 0], "a retry adds nothing");
    cluster.fill_only("alice", &["2".to_owned()]);
    traffic.wait_for_more(10).await;
    traffic.finish().await;
    assert_eq!(surplus_nodes(&cluster), 0);
    assert_eq!(refusal(alice.set_shard_weight("2", 0).await), "LAST_OPEN_SHARD");

    let after_growth = request_id().parse().unwrap();
    let room = create(&fay.with_request_id(after_growth)).await;
    let is_pushed =
        |frame: &Frame| matches!(frame, Frame::OwnChange(it) if it.state() == OwnState::Room && it.room == room);
    phone.frame(|frame| is_pushed(frame).then_some(())).await;
    let gil = client(&cluster, "gil").await;
    let direct = gil.open_direct(&fay.person()).await.expect("a DM").id;
    let group = fay.open_group_talk(&[alice.person(), gil.person()]).await.expect("a group DM").room.unwrap().id;
    let gils_slot = gil.person().parse::<PersonId>().unwrap().slot();
    assert_eq!([slot(&room), slot(&direct), slot(&group), gils_slot], [FIRST; 4]);

    cluster.set_weight("alice", "3", 1);
    cluster.set_weight("alice", "2", 0);
    let last = create(&fay).await;
    assert_eq!(slot(&last), SECOND);
    assert_eq!(create(&fay.with_request_id(before_growth)).await, old_rooms[0]);
    assert_eq!(create(&fay.with_request_id(after_growth)).await, room);
    assert_eq!(fay.open_direct(&gil.person()).await.expect("a DM").id, direct);
    assert_eq!(alice.open_direct(&fay.person()).await.expect("a DM").id, old_direct);

    let mut listed = rooms_from(&fay, first_page.next_page_token).await;
    listed.push(first_page.rooms[0].id.clone());
    let all = BTreeSet::from_iter(old_rooms.into_iter().chain([old_direct, room.clone(), direct, group, last]));
    assert_eq!((listed.len(), &BTreeSet::from_iter(listed)), (all.len(), &all), "paging continues into new shards");

    let seq = fay.send(&room, "evidence").await.expect("sent").seq.to_string();
    let erase = cluster.try_run("alice", 1, &["audit", "erase", &room, &seq, "--ground", "GDPR", "--output", "json"]);
    let erased: Value = serde_json::from_slice(&erase.stdout).unwrap_or_else(|_| panic!("{erase:?}"));
    assert_eq!(erased["heldSeqs"][0], seq, "the earlier hold covers the new shard: {erased}");

    cluster.restart();
    let (alice, fay) = (client(&cluster, "alice").await, client(&cluster, "fay").await);
    let status = alice.cluster_status().await.expect("a status");
    let weights: Vec<_> = status.shards.iter().map(|shard| shard.weight).collect();
    assert_eq!(weights, [None, Some(0), Some(0), Some(0), Some(1)]);
    assert_eq!(BTreeSet::from_iter(rooms_from(&fay, String::new()).await), all);
    assert_eq!(fay.history(&room, 0, 0, 10).await.expect("a page").events.last().unwrap().text, "evidence");
    assert_eq!(slot(&create(&fay).await), SECOND);
}
