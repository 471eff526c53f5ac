//! A connection storm that exhausts the file descriptors of a router with a low limit.

use std::sync::atomic::{AtomicUsize, Ordering};

use hansard_proto::v1::{Role, Visibility};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};

use crate::{
    MIN_ACKS, Target,
    harness::{Conn, ExtraRouter, Over, Person, Router, eventually},
    held_connections::hold_open,
    raw,
};

const LIMIT: usize = 400;
/// The storm's connection count: enough to exhaust the router, with some left waiting in the kernel's backlog.
const STORM: usize = LIMIT + 100;

/// Checks that existing sessions keep working during the storm, and that new clients can connect after it.
pub(crate) async fn storm(target: &Target<'_>) -> u64 {
    let small = ExtraRouter::start(target.cluster, &[]);
    let router = &small.router;
    limit(router.pid);
    let mut speaker = session(target, router, Over::Grpc, "dave").await;
    let mut listener = session(target, router, Over::WebSocketJson, "erin").await;
    let room = speaker.create_room("stormed", Visibility::Private).await.id;
    speaker.invite(&room, &listener.id, Role::Member).await;
    listener.follow(&room, 1).await;
    let addresses = [crate::host_of(&router.grpc), crate::host_of(&router.ws)];
    let turn = AtomicUsize::new(0);
    let open = || raw::dial_from_elsewhere(&addresses[turn.fetch_add(1, Ordering::Relaxed) % addresses.len()]);
    let meanwhile = async {
        eventually("the storm has taken all descriptors", || open_descriptors(router.pid) >= LIMIT).await;
        let mut last = 0;
        for _ in 0..MIN_ACKS {
            last = speaker.say(&room, "words in a storm").await.seq;
        }
        // Seq 1 is the room's creation, which the listener cannot see. Seq 2 is the invitation.
        listener.events(&room, 2, last).await;
        target.wait_until_served().await;
    };
    let opened = hold_open(STORM, open, &[], meanwhile).await;
    for over in [Over::Grpc, Over::WebSocketJson] {
        let mut newcomer = session(target, router, over, "dave").await;
        newcomer.say(&room, "after the storm").await;
    }
    opened
}

async fn session(target: &Target<'_>, router: &Router, over: Over, subject: &str) -> Person {
    Person::hello(Conn::open(over, router).await, target.cluster.token(subject), &[]).await.expect("a session")
}

/// Lowers the process's soft limit on descriptors to [`LIMIT`], and keeps the hard limit that it inherited.
fn limit(pid: u32) {
    let limit = Rlimit { current: Some(LIMIT as u64), maximum: getrlimit(Resource::Nofile).maximum };
    prlimit(Pid::from_raw(pid as i32), Resource::Nofile, limit).expect("a process of ours");
}

fn open_descriptors(pid: u32) -> usize {
    std::fs::read_dir(format!("/proc/{pid}/fd")).expect("the process is running").count()
}
