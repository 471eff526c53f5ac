//! Measures in each office how soon a colleague there reads a message, and how soon its sender gets the ack. It
//! compares a room on a spread shard with a room in its home office, with and without off-site acks.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hansard_client::{
    Client, Item, Start,
    v1::{GetClusterStatusResponse, HomeForm, Office, Visibility},
};
use hansard_patience::within;

use super::{SITES, World, lead};

/// The number of sequential messages per table row, unless the variable `SENDS` overrides it.
const SENDS: usize = 200;
/// The time allowed for replica placement to settle.
const PLACEMENT_TIMEOUT: Duration = Duration::from_secs(300);

/// Two users in the same office.
struct Colleagues {
    site: &'static str,
    writer: Client,
    reader: Client,
}

impl Colleagues {
    /// Times messages in a room, and prints a table row. Returns the p50 times until the read and until the ack.
    async fn measure(&self, room: &str, what: &str) -> [Duration; 2] {
        let sends = std::env::var("SENDS").map_or(SENDS, |sends| sends.parse().expect("SENDS is a number"));
        let mut follow = self.reader.follow(room, Start::Now).expect("a follow");
        assert!(matches!(follow.next().await, Some(Item::Followed { .. })));
        let (mut reads, mut acks) = (Vec::new(), Vec::new());
        // The first message finds the leader, and is not counted.
        for number in 0..=sends {
            let (text, from) = (format!("{} {number}", self.site), Instant::now());
            let acked = async {
                self.writer.send(room, &text).await.expect("committed");
                from.elapsed()
            };
            let read = async {
                while !matches!(follow.next().await.expect("the follow stays open"), Item::Event(event) if event.text == text)
                {
                }
                from.elapsed()
            };
            let (acked, read) = tokio::join!(acked, read);
            if number > 0 {
                reads.push(read);
                acks.push(acked);
            }
        }
        let [reads, acks] = [reads, acks].map(|mut times| {
            times.sort_unstable();
            [50, 99].map(|percent| times[(times.len() * percent).div_ceil(100) - 1])
        });
        let ms = [reads, acks].concat().into_iter().map(|time| format!("{:.1}", time.as_secs_f64() * 1e3));
        println!("| {what} | {} | {} |", self.site, ms.collect::<Vec<_>>().join(" | "));
        [reads[0], acks[0]]
    }

    /// Creates a room for both users with this home office.
    async fn room(&self, home: &str) -> String {
        let room = self.writer.create_room_at(home, "talk", "", Visibility::Public).await.expect("a room");
        assert_eq!(room.home, home.trim_matches('*'));
        self.reader.join(&room.id).await.expect("committed");
        room.id
    }
}

/// Makes each site an office with one shard, and waits until each shard is led from its office.
async fn set_offices([first, second]: &[Client; 2], offsite_ack: bool) {
    for site in SITES {
        let (site, form, lease) = (site.to_owned(), HomeForm::Near.into(), Duration::from_secs(3_600).try_into().ok());
        let office = Office { site, shards: 1, form, alone: lease, ack_at_home: !offsite_ack, ..Default::default() };
        let approval = first
            .set_office(office)
            .await
            .expect("the request is accepted")
            .act
            .expect("it waits for a second operator");
        second.confirm_act(&approval.id).await.expect("done");
    }
    let deadline = Instant::now() + PLACEMENT_TIMEOUT;
    while !shards_are_at_home(&first.cluster_status().await.expect("a status")) {
        assert!(Instant::now() < deadline, "the shards don't come home: {:?}", first.cluster_status().await);
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

fn shards_are_at_home(status: &GetClusterStatusResponse) -> bool {
    let is_at = |id: &u64, site: &str| status.nodes.iter().any(|node| node.id == *id && node.site == site);
    status.shards.iter().filter(|shard| shard.name != "meta").all(|shard| {
        let at_home = shard.voters.iter().filter(|id| is_at(id, &shard.home)).count();
        let is_everywhere =
            SITES.iter().all(|site| shard.voters.iter().chain(&shard.observers).any(|id| is_at(id, site)));
        is_everywhere && (shard.home.is_empty() || at_home == 2 && is_at(&shard.leader, &shard.home))
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_colleague_reads_sooner_at_home() {
    let world = World::of(2 * SITES.len(), SITES.len(), SITES.len() + 1).await;
    let operators = [world.client(0).await, world.person(0, "second", &["operator"]).await];
    set_offices(&operators, true).await;
    let mut offices = Vec::new();
    for (n, site) in SITES.into_iter().enumerate() {
        let writer = world.person(n, &format!("writer in {site}"), &[]).await;
        offices.push(Colleagues { site, writer, reader: world.person(n, &format!("reader in {site}"), &[]).await });
    }
    println!("| room | office | read p50, ms | read p99 | ack p50 | ack p99 |\n|---|---|---|---|---|---|");
    let spread = join_all(offices.iter().map(|office| office.room("*"))).await;
    operators[0].join(&spread[0]).await.expect("committed");
    let status = operators[0].cluster_status().await.expect("a status");
    let shard =
        status.shards.iter().find(|shard| shard.name != "meta" && shard.home.is_empty()).expect("one is spread");
    for node in status.nodes.iter().filter(|node| shard.voters.contains(&node.id)) {
        lead(&operators[0], &spread[0], node.id).await;
        let what = format!("spread, led from {}", node.site);
        join_all(offices.iter().zip(&spread).map(|(office, room)| office.measure(room, &what))).await;
    }
    let at_home = join_all(offices.iter().map(|office| office.room(office.site))).await;
    for (offsite_ack, what) in [(true, "at home"), (false, "at home, without `beyond`")] {
        set_offices(&operators, offsite_ack).await;
        let rows = join_all(offices.iter().zip(&at_home).map(|(office, room)| office.measure(room, what))).await;
        for ([read, ack], site) in rows.into_iter().zip(SITES) {
            let round_trip = world.nearest_quorum(site);
            assert!(
                read < within(round_trip),
                "{what}: a colleague in {site} reads after {read:?}, as if it had left the office"
            );
            let fits = if offsite_ack { ack >= round_trip } else { ack < within(round_trip) };
            assert!(fits, "{what}: an ack in {site} takes {ack:?}, the off-site round trip {round_trip:?}");
        }
    }
    for node in world.nodes {
        node.kill().await;
    }
}
