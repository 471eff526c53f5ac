//! Benchmarks the index: `cargo run --release -p hansard-search --example index_cost [MESSAGES] [FOLDER]`. It generates
//! messages, indexes them and searches them, without nodes or a network.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use hansard_domain::read::RecordEntry;
use hansard_domain::{
    Body, Content, ContentState, Envelope, Header, Kind, PersonId, RequestId, RoomId, Salt, ShardId, VisibleRanges,
};
use hansard_proto::cluster::v1::Search;
use hansard_search::{Audience, Index, SearchQuery};

const SHARDS: u64 = 12;
const ROOMS: u64 = 2_000;
const PEOPLE: u64 = 500;
/// The size of the vocabulary. A word's frequency falls with its rank.
const WORDS: f64 = 100_000.0;

/// SplitMix64.
struct Rng(u64);

impl Rng {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn rank(&mut self, end: f64) -> u32 {
        (end.ln() * (self.next() >> 40) as f64 / f64::from(1 << 24)).exp() as u32
    }
}

/// Generates a word of realistic length from its rank.
fn word(rank: u32) -> String {
    let mut rng = Rng(u64::from(rank));
    let length = 2 + f64::from(rank).ln() as u64 / 2 + rng.next() % 5;
    (0..length).map(|_| char::from(b'a' + (rng.next() % 26) as u8)).collect()
}

/// Derives a pseudo-random id from a number.
fn id(kind: u64, number: u64) -> [u8; 16] {
    let mut rng = Rng(kind << 32 | number);
    let mut id = [0; 16];
    id[..8].copy_from_slice(&rng.next().to_be_bytes());
    id[8..].copy_from_slice(&rng.next().to_be_bytes());
    id
}

/// Generates a message text of about 80 characters. Four in five texts consist of words, and the rest of Han
/// characters.
fn text(number: u64, words: &[String]) -> String {
    let mut rng = Rng(number);
    if !number.is_multiple_of(5) {
        return (0..14).map(|_| format!("{} ", words[rng.rank(WORDS) as usize])).collect();
    }
    let letters = (0..40).filter_map(|_| char::from_u32(0x4e00 + rng.rank(3_000.0)));
    letters.collect::<String>() + if number.is_multiple_of(35) { "会議" } else { "" }
}

fn entry(number: u64, index: u64, words: &[String]) -> RecordEntry {
    let shard = ShardId::from_bytes(id(1, number % SHARDS));
    let (actor, request) = (PersonId::from_bytes(id(2, number % PEOPLE)), RequestId::from_bytes(id(3, number)));
    let time_us = 1_700_000_000_000_000 + number as i64 * 30_000_000;
    let mut header = Header::new(shard, index, time_us, Kind::Message, actor, request);
    header.room = Some(RoomId::from_bytes(id(4, number % ROOMS)));
    header.seq = Some(2 + number / ROOMS);
    let content = Envelope::clear(Content::text(text(number, words)).encode());
    RecordEntry { header, state: ContentState::Shown, changed_by: 0, body: Body::Kept { salt: Salt([7; 32]), content } }
}

fn bytes(folder: &std::path::Path) -> u64 {
    let files = std::fs::read_dir(folder.join("index")).expect("the index's folder");
    files.filter_map(|file| file.ok()?.metadata().ok()).map(|file| file.len()).sum()
}

fn main() {
    let mut args = std::env::args().skip(1);
    let messages: u64 = args.next().map_or(1_000_000, |count| count.parse().expect("how many messages"));
    let folder =
        args.next().map_or_else(|| std::env::temp_dir().join(format!("index-{}", std::process::id())), PathBuf::from);
    let words: Vec<String> = (0..=WORDS as u32).map(word).collect();
    let index = Index::open(&folder, "made up").expect("a new index");
    let (mut indexing_time, mut at) = (Duration::ZERO, 0);
    while at < messages {
        let page = |shard: u64| {
            let numbers = (at..(at + 12_000).min(messages)).filter(move |number| number % SHARDS == shard);
            numbers.map(|number| entry(number, number / SHARDS, &words)).collect::<Vec<_>>()
        };
        for entries in (0..SHARDS).map(page).filter(|page| !page.is_empty()) {
            let started = Instant::now();
            index.add(entries[0].header.shard, &entries).expect("indexing succeeds");
            indexing_time += started.elapsed();
        }
        at += 12_000;
        if at % 240_000 == 0 {
            let started = Instant::now();
            index.commit().expect("a commit");
            indexing_time += started.elapsed();
        }
    }
    let started = Instant::now();
    index.commit().expect("a commit");
    indexing_time += started.elapsed();
    println!(
        "{messages} messages: {:.1} us each; {:.1} bytes each",
        indexing_time.as_secs_f64() * 1e6 / messages as f64,
        bytes(&folder) as f64 / messages as f64
    );
    search(&index, &words);
    let started = Instant::now();
    index.merge_all().expect("a merge");
    println!(
        "merged to one file in {:.1} s: {:.1} bytes each",
        started.elapsed().as_secs_f64(),
        bytes(&folder) as f64 / messages as f64
    );
    search(&index, &words);
    std::fs::remove_dir_all(&folder).expect("its folder is removable");
}

fn search(index: &Index, words: &[String]) {
    let rooms =
        |count| Audience::of((0..count).map(|room| (RoomId::from_bytes(id(4, room)), VisibleRanges::all())).collect());
    let (all, some) = (rooms(ROOMS), rooms(200));
    let rare = |turn: usize| vec![words[50_000 + turn].clone()];
    let two = |turn: usize| vec![words[10 + turn].clone(), words[50 + turn].clone()];
    let mut latencies = Vec::new();
    let mut measure = |what: &str, audience: &Audience, best_first: bool, phrases: &dyn Fn(usize) -> Vec<String>| {
        let mut each: Vec<f64> = (0..20)
            .map(|turn| {
                let query = SearchQuery::read(&Search { phrases: phrases(turn), best_first, ..Search::default() })
                    .expect("a search");
                let started = Instant::now();
                index.find(&query, audience, 30).expect("places");
                started.elapsed().as_secs_f64() * 1e3
            })
            .collect();
        each.sort_by(f64::total_cmp);
        println!("  {what}: p50 {:.1} ms, max {:.1} ms", each[10], each[19]);
        latencies.extend(each);
    };
    measure("a rare word", &all, false, &rare);
    measure("two words", &all, false, &two);
    measure("a word of one message in twenty", &all, false, &|_| vec![words[20].clone()]);
    measure("two Han letters", &all, false, &|_| vec!["会議".to_owned()]);
    measure("a phrase", &all, false, &|turn| vec![format!("{} {}", words[1], words[2 + turn])]);
    measure("the most frequent word, in 200 rooms", &some, false, &|_| vec![words[1].clone()]);
    measure("the most frequent word", &all, false, &|_| vec![words[1].clone()]);
    measure("the same, best first", &all, true, &|_| vec![words[1].clone()]);
    latencies.sort_by(f64::total_cmp);
    println!("  all: p95 {:.1} ms", latencies[latencies.len() * 95 / 100]);
}
