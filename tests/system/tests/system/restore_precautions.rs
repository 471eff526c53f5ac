//! A restore brings back neither content nor access that ended after the restored time.

use hansard_client::v1::Visibility;
use serde_json::Value;

use crate::{
    backup::{create, history, restore, run, start_from},
    harness::Cluster,
    sign_in::command,
    traffic::client,
};

// Promise erased-is-gone.
// Promise tokens-are-checked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_knows_erasures_in_another_store_and_refuses_later_users_tokens() {
    let folders = tempfile::tempdir().unwrap();
    let [old, new] = ["old", "new"].map(|name| folders.path().join(name));
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("clinic", "", Visibility::Private).await.expect("a room").id;
    let erased = alice.send(&room, "my diagnosis").await.expect("sent").seq;
    create(&cluster, &old);
    cluster.run("alice", 0, &["audit", "erase", &room, &erased.to_string(), "--ground", "GDPR 17"]);
    create(&cluster, &new);
    drop((alice, cluster));

    let cluster = start_from(&["--nodes", "1", "--routers", "1"], |node| {
        restore(&old, node, &["--erased-in", new.to_str().unwrap()]).expect("restored");
    });
    let kinds: Vec<String> =
        history(&client(&cluster, "alice").await, &room).await.into_iter().map(|it| it.kind).collect();
    assert_eq!(kinds, ["room_created", "room_restored", "erased"]);

    let list_rooms = |token: &str| run(&mut command(token, &cluster.ready.routers[0].grpc, &["room", "list"]));
    let backdate = |claims: &mut Value| claims["iat"] = (claims["iat"].as_u64().unwrap() - 600).into();
    let earlier = list_rooms(&cluster.issue_changed("newcomer", backdate));
    assert!(earlier.as_ref().is_err_and(|(_, why)| why.contains("TOKEN_REVOKED")), "{earlier:?}");
    list_rooms(&cluster.token("newcomer")).expect("a new token works");
}
