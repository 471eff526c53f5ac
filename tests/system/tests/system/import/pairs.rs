//! Generated pairs of exports: after a migration, no user reads or owns what they could not in the source, none lacks
//! what they could read, and `check` has predicted every refusal and removal.

use std::collections::BTreeSet;

use hansard_client::Client;
use hansard_client::v1::{Role, RoomFilter};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, create_accounts, import_json, joined_rooms, listed, readable, request_and_approve,
    slack_message,
};
use crate::harness::Cluster;
use crate::traffic::client;

const USERS: [&str; 3] = ["ann", "bob", "carl"];
const IDS: [&str; 3] = ["UANN", "UBOB", "UCARL"];
const PAIRS: u64 = 10;
const CHANNELS: usize = 5;

#[derive(Clone, Debug)]
struct Conversation {
    name: String,
    /// `channels.json`, `groups.json` or `dms.json`.
    list: &'static str,
    members: Vec<usize>,
    creator: usize,
    is_archived: bool,
    /// The author and the time of each message.
    messages: Vec<(usize, i64)>,
}

impl Conversation {
    fn texts(&self) -> impl Iterator<Item = String> {
        self.messages.iter().map(|(_, time)| format!("{} {time}", self.name))
    }

    fn is_readable_by(&self, user: usize) -> bool {
        self.list == "channels.json" || self.members.contains(&user)
    }
}

#[derive(Debug)]
struct Export {
    conversations: Vec<Conversation>,
    /// The user whom `--map` leaves without an account, if it is a valid position.
    unmatched: usize,
    /// Items are identified by their times, and the workspaces share their direct messages.
    start_s: i64,
}

impl Export {
    /// Returns the first export of a workspace, or the one after `earlier`.
    fn draw(rng: &mut StdRng, seed: u64, earlier: Option<&Self>) -> Self {
        let conversations = (0..=CHANNELS).map(|at| {
            let (before, start) = (earlier.map(|it| &it.conversations[at]), if earlier.is_some() { 100 } else { 0 });
            let mut members: Vec<usize> = (0..USERS.len()).filter(|_| rng.random_bool(0.6)).collect();
            let mut list = ["channels.json", "groups.json"][rng.random_range(0..2)];
            list = before.filter(|_| rng.random_bool(0.8)).map_or(list, |before| before.list);
            if at == CHANNELS {
                (list, members) = ("dms.json", vec![seed as usize % 3, (seed as usize + 1) % 3]);
            }
            let author = |rng: &mut StdRng| if at == CHANNELS { members[0] } else { rng.random_range(0..USERS.len()) };
            let mut messages = before.map(|it| it.messages.clone()).unwrap_or_default();
            // The first message stays, because it marks the start of the export's period.
            messages.retain(|(_, time)| *time == 0 || rng.random_bool(0.7));
            messages.extend((start..start + 3).map(|time| (author(rng), time)));
            let (name, creator) = (format!("s{seed}c{at}"), rng.random_range(0..USERS.len()));
            let is_archived = at < CHANNELS && !members.is_empty() && rng.random_bool(0.2);
            Conversation { name, list, members, creator, is_archived, messages }
        });
        let conversations = conversations.collect();
        Self { conversations, unmatched: rng.random_range(0..2 * USERS.len()), start_s: seed as i64 * 1_000 }
    }

    /// Imports the export. Returns the output of the check and of the run.
    fn import(&self, cluster: &Cluster, workspace: &str) -> (Value, Value) {
        let export = ExportDir::slack();
        for list in ["channels.json", "groups.json", "dms.json"] {
            let describe = |it: &Conversation| {
                let members: Vec<&str> = it.members.iter().map(|user| IDS[*user]).collect();
                json!({"id": it.name, "name": it.name, "creator": IDS[it.creator], "members": members, "is_archived": it.is_archived})
            };
            export.write_json(list, &self.conversations.iter().filter(|it| it.list == list).map(describe).collect());
        }
        for it in &self.conversations {
            let messages = it
                .messages
                .iter()
                .zip(it.texts())
                .map(|((user, time), text)| slack_message(IDS[*user], self.start_s + time, &text));
            export.write_json(&format!("{}/2020-09-13.json", it.name), &messages.collect());
        }
        let (path, map) = (export.path(), export.beside("map.toml"));
        std::fs::write(&map, IDS.get(self.unmatched).map(|id| format!("{id} = \"\"")).unwrap_or_default()).unwrap();
        let args = [path.as_str(), "--map", &map, "--workspace", workspace];
        let checked = import_json(cluster, &[&["check"], &args[..]].concat());
        let number = request_and_approve(cluster, &args);
        let output = cluster.try_run("alice", 0, &[&["import"], &args[..], &["--output", "json"]].concat());
        assert!(matches!(output.status.code(), Some(0 | 3)), "{output:?}");
        if !output.status.success() {
            cluster.run("alice", 0, &["import", "cancel", &number]);
        }
        (checked, serde_json::from_slice(&output.stdout).unwrap())
    }
}

/// Joins the workspace's public rooms. Returns the texts that a user can then read, and the rooms that they own.
async fn access_of(user: &Client, prefix: &str, rooms: &mut BTreeSet<String>) -> (BTreeSet<String>, Vec<String>) {
    for room in user.list_rooms(RoomFilter::Public, 1_000, "").await.unwrap().rooms {
        if room.name.starts_with(prefix) && room.role() == Role::Unspecified {
            // A user whom an import has removed from a room that was private cannot join it.
            let _ = user.join(&room.id).await;
        }
    }
    let mut joined = joined_rooms(user).await;
    joined.retain(|room| room.name.is_empty() || room.name.starts_with(prefix));
    rooms.extend(joined.iter().map(|room| room.id.clone()));
    let mut texts = BTreeSet::new();
    for room in rooms.iter() {
        texts.extend(readable(user, room).await.into_iter().filter(|text| text.starts_with(prefix)));
    }
    (texts, joined.into_iter().filter(|room| room.role() == Role::Owner).map(|room| room.name).collect())
}

// Promise members-only.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cut_over_gives_each_user_the_access_that_they_had() {
    let cluster = Cluster::start(&SMALL_CLUSTER);
    create_accounts(&cluster, &USERS);
    let mut clients = Vec::new();
    for name in USERS {
        clients.push(client(&cluster, name).await);
    }
    let (mut removals, mut blocks) = (0, 0);
    for seed in 0..PAIRS {
        let (mut rng, prefix, mut rooms) = (StdRng::seed_from_u64(seed), format!("s{seed}c"), BTreeSet::new());
        let first = Export::draw(&mut rng, seed, None);
        let second = Export::draw(&mut rng, seed, Some(&first));
        first.import(&cluster, &prefix);
        for user in &clients {
            let joined = joined_rooms(user).await.into_iter();
            rooms.extend(joined.filter(|room| room.name.starts_with(&prefix)).map(|room| room.id));
        }
        let (checked, report) = second.import(&cluster, &prefix);
        let context = format!("seed {seed}: {first:?}\n{second:?}\n{checked}\n{report}");

        let refused = listed(&report["refused"], ["room", "kind", "reason"]).into_iter().filter(|it| it[1] == "rooms");
        let refused: BTreeSet<[&str; 2]> = refused.map(|[room, _, reason]| [room, reason]).collect();
        assert_eq!(
            refused,
            listed(&checked["expectedRefusals"], ["room", "reason"]).into_iter().collect(),
            "{context}"
        );
        let predicted =
            listed(&checked["accessChanges"], ["kind"]).iter().filter(|it| **it == ["member_removed"]).count();
        assert_eq!(report["removedMembers"], predicted, "{context}");
        (removals, blocks) = (removals + predicted, blocks + refused.len());

        for (user, client) in clients.iter().enumerate() {
            let (texts, owned) = access_of(client, &prefix, &mut rooms).await;
            for (before, after) in first.conversations.iter().zip(&second.conversations) {
                let is_refused = refused.iter().any(|[room, _]| *room == after.name);
                let seen: BTreeSet<String> =
                    texts.iter().filter(|text| text.starts_with(&after.name)).cloned().collect();
                let source = if is_refused { before } else { after };
                let allowed = source.texts().filter(|_| source.is_readable_by(user)).collect();
                assert!(seen.is_subset(&allowed), "{user} reads {seen:?}; {context}");
                let is_member = after.members.contains(&user) && second.unmatched != user;
                if is_member && !is_refused {
                    assert_eq!(seen, after.texts().collect(), "{user} in {}; {context}", after.name);
                }
                assert!(
                    !owned.contains(&after.name)
                        || if is_refused { before.creator == user } else { is_member && after.creator == user },
                    "{user} owns {owned:?}; {context}"
                );
            }
        }
    }
    assert!(removals > 0 && blocks > 0, "the pairs cover removals and refused rooms");
}
