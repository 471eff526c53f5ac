//! Runs `examples/raw_client.py`, the example that uses no SDK.

use std::{
    io::{BufRead, BufReader, Write},
    process::{Command, Stdio},
    sync::mpsc,
    time::Instant,
};

use hansard_proto::v1::{Role, Visibility};

use crate::harness::{ExtraRouter, Over, Person, TEST_TIMEOUT, repository_root, shared};

// Promise protocol-is-enough: The manual is sufficient to write a 100-line client that misses nothing when it loses its
// router.
/// Bob uses the example client, which relies only on the manual. Its router is killed while he and Alice send messages.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn example_client_misses_nothing_when_its_router_is_killed() {
    let cluster = shared();
    let mut alice = Person::connect(cluster, Over::Grpc, 0, "alice").await;
    let room = alice.create_room("a hundred lines", Visibility::Private).await.id;
    let bob = alice.resolve("bob").await;
    alice.invite(&room, &bob, Role::Member).await;
    let router = ExtraRouter::start(cluster, &[]);

    let example = repository_root().join("examples/raw_client.py");
    let mut client = Command::new("python3");
    client.arg(example).arg(&room).arg(&router.router.ws).env("HANSARD_TOKEN", cluster.token("bob"));
    let mut client = client.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("python3");
    let (mut stdin, stdout) = (client.stdin.take().unwrap(), client.stdout.take().unwrap());
    let (line_sender, line_receiver) = mpsc::channel();
    std::thread::spawn(move || {
        BufReader::new(stdout).lines().map_while(Result::ok).try_for_each(|line| line_sender.send(line))
    });

    let mut lines: Vec<String> = Vec::new();
    let mut read_until = |wanted: &[&str]| {
        let deadline = Instant::now() + TEST_TIMEOUT;
        while !wanted.iter().all(|text| lines.iter().any(|line| line.ends_with(text))) {
            let left = deadline.saturating_duration_since(Instant::now());
            lines.push(
                line_receiver.recv_timeout(left).unwrap_or_else(|_| panic!("{wanted:?} are not among {lines:?}")),
            );
        }
        lines.clone()
    };
    writeln!(stdin, "from bob 1").unwrap();
    alice.say(&room, "from alice 1").await;
    read_until(&["from bob 1", "from alice 1"]);
    drop(router);
    for number in 2..=20 {
        writeln!(stdin, "from bob {number}").unwrap();
        alice.say(&room, &format!("from alice {number}")).await;
    }
    let texts: Vec<String> = (1..=20).flat_map(|n| [format!("from alice {n}"), format!("from bob {n}")]).collect();
    let lines = read_until(&texts.iter().map(String::as_str).collect::<Vec<_>>());
    drop(stdin);
    assert!(client.wait().unwrap().success());

    // The gap before the invitation, the invitation, and 40 messages.
    let seqs: Vec<u64> = lines.iter().map(|line| line.split(' ').next().unwrap().parse().unwrap()).collect();
    assert_eq!(seqs, (1..=42).collect::<Vec<_>>(), "{lines:?}");
    for text in &texts {
        assert_eq!(lines.iter().filter(|line| line.ends_with(text.as_str())).count(), 1, "{text:?} in {lines:?}");
    }
}
