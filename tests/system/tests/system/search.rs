//! Search with real processes: users find the current text of exactly the messages that they may read.

use std::io::Write;
use std::process::{Child, Stdio};

use hansard_domain::Refusal;
use hansard_proto::reason;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::v1::{
    EditMessageRequest, EditMessageResponse, RedactMessageRequest, RedactMessageResponse, Role, SearchHit,
    SearchMessagesRequest, SearchMessagesResponse, Visibility,
};
use serde_json::Value;

use crate::harness::{Cluster, Over, Person, TEST_TIMEOUT, hansard, request_id, shared};

async fn search(person: &mut Person, text: &str) -> Result<SearchMessagesResponse, Status> {
    // Choose an offset at which it is noon, so that midnight cannot fall between a message and a search for today.
    let minute = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() / 60 % (24 * 60);
    let utc_offset_minutes = 12 * 60 - i32::try_from(minute).unwrap();
    let request = SearchMessagesRequest { text: text.to_owned(), utc_offset_minutes, ..Default::default() };
    person.call("SearchService/SearchMessages", &request).await
}

/// Searches once, and returns the seqs of the hits.
async fn hit_seqs(person: &mut Person, text: &str) -> Vec<u64> {
    let found = search(person, text).await.unwrap_or_else(|why| panic!("{text}: {why:?}"));
    assert_eq!(found.next_page_token, "");
    found.hits.iter().map(|hit| hit.event.as_ref().expect("a message").seq).collect()
}

/// Searches until there is a hit, and returns the first hit.
async fn first_hit(person: &mut Person, text: &str) -> SearchHit {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT;
    loop {
        let found = search(person, text).await;
        if let Ok(SearchMessagesResponse { hits, .. }) = &found
            && let Some(hit) = hits.first()
        {
            return hit.clone();
        }
        assert!(tokio::time::Instant::now() < deadline, "{text} is not found: {found:?}");
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
}

// Promise search-is-safe: A search shows only the current text of messages that the user may read, however far the
// index lags.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_finds_current_text_of_readable_messages_only() {
    let cluster = shared();
    let mut alice = Person::connect(cluster, Over::Grpc, 0, "alice").await;
    let mut bob = Person::connect(cluster, Over::WebSocketJson, 1, "bob").await;
    // A word that no other test uses.
    let word = format!("w{}", request_id());
    let room = alice.create_room(&format!("room {word}"), Visibility::Private).await.id;
    assert_eq!(alice.say(&room, &format!("{word} before Bob came")).await.seq, 2);
    assert_eq!(alice.invite(&room, &bob.id, Role::Member).await, 3);
    assert_eq!(alice.say(&room, &format!("The {word} deploy: 東京都で失敗")).await.seq, 4);
    assert_eq!(bob.say(&room, &format!("{word} again, “DEPLOY” is broken")).await.seq, 5);

    let hit = first_hit(&mut alice, &format!("{word} broken")).await;
    assert_eq!(hit.event.as_ref().map(|event| (&event.room, event.seq, &event.sender)), Some((&room, 5, &bob.id)));
    let marked: Vec<&str> = hit.excerpt.iter().filter(|piece| piece.r#match).map(|piece| &*piece.text).collect();
    assert_eq!(marked, [&*word, "broken"]);
    assert_eq!(hit_seqs(&mut alice, &word).await, [5, 4, 2], "the newest first");
    assert_eq!(hit_seqs(&mut bob, &word).await, [5, 4], "nothing from before he came");
    for (text, seqs) in [
        ("京都", &[4][..]),
        ("deploy from:bob", &[5]),
        ("from:me", &[4, 2]),
        (r#""deploy is""#, &[5]),
        ("depl* on:today", &[5, 4]),
        ("before:2020", &[]),
    ] {
        assert_eq!(hit_seqs(&mut alice, &format!("{word} {text}")).await, seqs, "{text}");
    }
    assert_eq!(hit_seqs(&mut alice, &format!("in:\"room {word}\" before")).await, [2]);
    let mut eve = Person::connect(cluster, Over::Grpc, 0, &format!("eve-{word}")).await;
    assert!(hit_seqs(&mut eve, &word).await.is_empty());
    let nowhere = search(&mut eve, &format!("in:\"room {word}\" x")).await.unwrap_err();
    assert!(status::has_reason(&nowhere, Refusal::RoomUnknown.reason()), "{nowhere:?}");
    for bad in ["", "on:lunch", "from:no-such-user-name x"] {
        assert!(!search(&mut eve, bad).await.unwrap_err().message.is_empty(), "{bad}");
    }

    // Edited and deleted texts disappear from results at once, even if the index has not caught up.
    let (id, text) = (request_id(), format!("{word} works"));
    let edit = EditMessageRequest { request_id: id, room: room.clone(), target_seq: 5, text, ..Default::default() };
    let _: EditMessageResponse = bob.call("MessageService/EditMessage", &edit).await.unwrap();
    assert!(hit_seqs(&mut alice, &format!("{word} broken")).await.is_empty());
    let redact =
        RedactMessageRequest { request_id: request_id(), room: room.clone(), target_seq: 4, ..Default::default() };
    let _: RedactMessageResponse = alice.call("MessageService/RedactMessage", &redact).await.unwrap();
    assert!(hit_seqs(&mut bob, &format!("{word} 京都")).await.is_empty());
    let edited = first_hit(&mut bob, &format!("{word} works")).await.event.expect("a message");
    assert_eq!((edited.seq, edited.text), (5, format!("{word} works")));

    let page =
        |page_token| SearchMessagesRequest { text: word.clone(), page_size: 1, page_token, ..Default::default() };
    let one: SearchMessagesResponse = alice.call("SearchService/SearchMessages", &page(String::new())).await.unwrap();
    let two: SearchMessagesResponse =
        alice.call("SearchService/SearchMessages", &page(one.next_page_token)).await.unwrap();
    assert_eq!(two.hits[0].event.as_ref().map(|event| event.seq), Some(2));

    let table = cluster.run("alice", 0, &["search", &word, "works"]);
    assert!(table.contains(&format!("room {word}")) && table.contains("bob"), "{table}");
    let json: Value =
        serde_json::from_str(cluster.run("alice", 0, &["search", &word, "works", "--output", "json"]).trim()).unwrap();
    assert_eq!(json["event"]["seq"], "5");
}

struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        // The process may already have exited, in which case the test has reported it.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

// Promise search-is-safe: A lost or damaged index is rebuilt. Without an index, a search returns an error and
// everything else keeps working.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_search_index_is_rebuilt_and_standalone_worker_serves_search() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "2"]);
    let mut alice = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let room = alice.create_room("ops", Visibility::Private).await.id;
    alice.say(&room, "the quick brown fox").await;
    first_hit(&mut alice, "fox").await;

    // Without the node that hosts the index, search reports that it is unavailable, and messaging continues.
    cluster.kill(cluster.ready.nodes[0].pid);
    let gone = loop {
        match search(&mut alice, "fox").await {
            Err(why) => break why,
            Ok(_) => tokio::time::sleep(std::time::Duration::from_millis(50)).await,
        }
    };
    assert!(status::has_reason(&gone, reason::SEARCH_UNAVAILABLE), "{gone:?}");
    alice.say(&room, "a lazy dog").await;

    let folder = tempfile::tempdir().unwrap();
    let mut standalone = hansard();
    standalone.args(["worker", "search", "--config"]).arg(cluster.data().join("dev/worker.toml"));
    standalone.arg("--folder").arg(folder.path()).stdout(Stdio::null());
    let standalone = KillOnDrop(standalone.spawn().unwrap());
    first_hit(&mut alice, "dog").await;
    first_hit(&mut alice, "fox").await;
    drop(standalone);

    // A damaged index is rebuilt at startup.
    let index = cluster.data().join("search/index");
    for file in std::fs::read_dir(&index).unwrap() {
        std::fs::write(file.unwrap().path(), "damaged").unwrap();
    }
    cluster.restart_child("node1");
    first_hit(&mut alice, "fox").await;
    first_hit(&mut alice, "dog").await;

    // Corruption of an index that is in use does not crash the node either.
    let index_files = std::fs::read_dir(&index).unwrap().map(|file| file.unwrap().path());
    for file in index_files.filter(|path| path.extension().is_some_and(|kind| kind != "json" && kind != "lock")) {
        let length = usize::try_from(file.metadata().unwrap().len()).unwrap();
        std::fs::OpenOptions::new().write(true).open(&file).unwrap().write_all(&vec![0xa5; length]).unwrap();
    }
    alice.say(&room, "a zebra").await;
    first_hit(&mut alice, "zebra").await;
    first_hit(&mut alice, "fox").await;
    let log = std::fs::read_to_string(cluster.data().join("logs/node1.log")).unwrap();
    assert!(!log.contains("panic, exiting"), "{log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_tells_languages_apart_and_finds_spelt_out_umlauts() {
    let mut alice = Person::connect(shared(), Over::Grpc, 0, "alice").await;
    let (word, room) = (format!("w{}", request_id()), alice.create_room("languages", Visibility::Private).await.id);
    for text in ["in C", "in C#", "Müller writes C++"] {
        alice.say(&room, &format!("{word} {text}")).await;
    }
    first_hit(&mut alice, &format!("{word} writes")).await;
    for (text, seqs) in [("c++", &[4][..]), ("C#", &[3]), ("c", &[4, 3, 2]), ("Mueller", &[4]), ("Muller", &[4])] {
        assert_eq!(hit_seqs(&mut alice, &format!("{word} {text}")).await, seqs, "{text}");
    }
}
