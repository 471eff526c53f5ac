//! `load search`: fills rooms with words of realistic frequencies, a few of them in nearly every message, and searches
//! for them.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, SystemTime},
};

use anyhow::{Context, Result, bail};
use hansard_client::{Client, v1::SearchMessagesRequest};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use crate::{
    args::SearchArgs,
    fill,
    latency::Latencies,
    payload::TextGenerator,
    report::Report,
    target::{Target, with_target},
    transcript::Texts,
};

/// The number of messages in flight while the rooms are filled.
const IN_FLIGHT: usize = 1_024;

/// The vocabulary size. A word's frequency falls with its rank, as in natural language.
const WORDS: f64 = 100_000.0;

/// The number of distinct Han characters.
const HAN_CHARACTERS: f64 = 3_000.0;

/// How long the index may take to catch up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1_800);

/// The number of rooms in a search that is restricted to rooms.
const ROOM_FILTER_SIZE: usize = 200;

/// Runs the test; returns whether it passed.
pub(crate) async fn run(mut args: SearchArgs) -> Result<bool> {
    args.common.search = true;
    let report = with_target(&args.common, async |target| measure(&args, target).await).await?;
    report.print(args.common.output)
}

async fn measure(args: &SearchArgs, target: &Target) -> Result<Report> {
    let clients = target.connect_many(args.searchers.max(8)).await.context("cannot connect the search clients")?;
    let texts = Texts { seed: args.common.seed, room: 0, bytes: 32 };
    let rooms = fill::rooms(&clients, args.rooms, texts).await?;
    let rooms: Arc<[String]> = rooms.iter().map(|room| room.id.clone()).collect();
    let started = Instant::now();
    send_messages(&clients, &rooms, args).await.context("cannot fill the rooms")?;
    let filled = started.elapsed();
    let started = Instant::now();
    catch_up(&clients[0]).await?;
    let caught_up = started.elapsed();

    let until = Instant::now() + Duration::from_secs(args.common.seconds);
    let before = target.meter.sample().await;
    let mut searchers = JoinSet::new();
    for (client, number) in clients.into_iter().take(args.searchers as usize).zip(0..) {
        let rng = TextGenerator::new(args.common.seed, u64::MAX - number);
        searchers.spawn(search(client, rng, rooms.clone(), until));
    }
    let (mut all, mut frequent, mut empty) = (Latencies::new(), Latencies::new(), 0);
    while let Some(found) = searchers.join_next().await {
        for (kind, took, hits) in found?.context("a search failed")? {
            all.record(took);
            if kind == Kind::Frequent {
                frequent.record(took);
            }
            empty += u64::from(hits == 0 && kind != Kind::Rare && kind != Kind::TwoWords);
        }
    }
    let costs = target.meter.sample().await.since(&before);

    let mut report = Report::new("search", &args.common);
    let searches = all.percentiles().count;
    report.add("messages", args.messages);
    report.add("rooms", args.rooms);
    report.add_rounded("fill_rate", f64::from(args.messages) / filled.as_secs_f64());
    report.add_rounded("catching_up_seconds", caught_up.as_secs_f64());
    report.add_rounded("searches_per_second", searches as f64 / costs.elapsed.as_secs_f64());
    report.add_latencies("search", all.percentiles());
    report.add_rounded("search_p95_ms", all.at_ms(0.95));
    report.add_rounded("frequent_word_p95_ms", frequent.at_ms(0.95));
    report.add_rounded(
        "index_bytes_per_message",
        target.search_bytes().map(|bytes| bytes as f64 / f64::from(args.messages)),
    );
    let servers = costs.servers.map(|servers| servers.cpu_us as f64 / searches.max(1) as f64);
    report.add_rounded("server_cpu_us_per_search", servers);
    if empty > 0 {
        report.fail(format!("{empty} searches for common words returned no results"));
    }
    report.check(&args.common, "searches_per_second", "search_p99_ms", "server_cpu_us_per_search");
    Ok(report)
}

/// Sends all messages, round-robin over the rooms.
async fn send_messages(clients: &[Client], rooms: &Arc<[String]>, args: &SearchArgs) -> Result<()> {
    let (next, all, seed) = (Arc::new(AtomicU64::new(0)), u64::from(args.messages), args.common.seed);
    let mut senders = JoinSet::new();
    for sender in 0..IN_FLIGHT {
        let (client, rooms, next) = (clients[sender % clients.len()].clone(), rooms.clone(), next.clone());
        senders.spawn(async move {
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= all {
                    return Ok::<_, anyhow::Error>(());
                }
                client.send(&rooms[number as usize % rooms.len()], text(seed, number)).await?;
            }
        });
    }
    while let Some(sender) = senders.join_next().await {
        sender??;
    }
    Ok(())
}

/// Waits until the index contains all messages sent so far.
async fn catch_up(client: &Client) -> Result<()> {
    let now_s = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?.as_secs() as i64;
    let (started, request) = (Instant::now(), query("w1"));
    loop {
        match client.search(&request).await {
            Ok(found) if found.searched_until.is_some_and(|until| until.seconds > now_s) => return Ok(()),
            response if started.elapsed() > CATCH_UP_TIMEOUT => {
                bail!("the search index did not catch up: {response:?}")
            }
            _ => sleep(Duration::from_millis(200)).await,
        }
    }
}

/// Draws a log-uniform rank from 1 to `end`. Half of the ranks are below its square root, so a few words are very
/// frequent.
fn rank(rng: &mut TextGenerator, end: f64) -> u32 {
    let uniform = rng.below(1 << 24) as f64 / f64::from(1 << 24);
    (end.ln() * uniform).exp() as u32
}

/// Generates a message. Four in five consist of 14 words, and the others of 40 Han characters.
fn text(seed: u64, number: u64) -> String {
    let mut rng = TextGenerator::new(seed, number);
    if !number.is_multiple_of(5) {
        return (0..14).map(|_| format!("w{} ", rank(&mut rng, WORDS))).collect();
    }
    let letters = (0..40).filter_map(|_| char::from_u32(0x4e00 + rank(&mut rng, HAN_CHARACTERS)));
    letters.collect::<String>() + if number.is_multiple_of(35) { "会議" } else { "" }
}

fn query(text: &str) -> SearchMessagesRequest {
    SearchMessagesRequest { text: text.to_owned(), ..SearchMessagesRequest::default() }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Rare,
    TwoWords,
    /// A word that occurs in one message in twenty.
    Common,
    /// Two Han characters that occur in one message in thirty-five.
    Han,
    /// The most frequent word, in a subset of the rooms.
    InRooms,
    /// The most frequent word, in all rooms.
    Frequent,
}

const KINDS: [Kind; 6] = [Kind::Rare, Kind::TwoWords, Kind::Common, Kind::Han, Kind::InRooms, Kind::Frequent];

/// Runs searches sequentially until `until`. Returns the kind, latency and number of hits of each.
async fn search(
    client: Client,
    mut rng: TextGenerator,
    rooms: Arc<[String]>,
    until: Instant,
) -> Result<Vec<(Kind, Duration, usize)>> {
    let mut found = Vec::new();
    while Instant::now() < until {
        let kind = KINDS[rng.below(KINDS.len() as u64) as usize];
        let request = match kind {
            Kind::Rare => query(&format!("w{}", 50_000 + rng.below(50_000))),
            Kind::TwoWords => query(&format!("w{} w{}", 10 + rng.below(100), 10 + rng.below(100))),
            Kind::Common => query("w20"),
            Kind::Han => query("会議"),
            Kind::InRooms => {
                SearchMessagesRequest { rooms: rooms.iter().take(ROOM_FILTER_SIZE).cloned().collect(), ..query("w1") }
            }
            Kind::Frequent => query("w1"),
        };
        let started = Instant::now();
        let page = client.search(&request).await?;
        found.push((kind, started.elapsed(), page.hits.len()));
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_words_have_expected_frequencies() {
        let all: Vec<String> = (0..20_000).map(|number| text(1, number)).collect();
        let share = |word: &str| {
            let has = all.iter().filter(|text| text.split(' ').any(|token| token == word) || text.ends_with(word));
            has.count() as f64 / all.len() as f64
        };
        assert!((0.3..0.8).contains(&share("w1")), "{}", share("w1"));
        assert!((0.02..0.08).contains(&share("w20")), "{}", share("w20"));
        assert!((0.02..0.04).contains(&share("会議")), "{}", share("会議"));
    }
}
