//! Measures the cost of sending messages in a shard's state machine: `cargo run --release -p hansard-domain --example
//! apply_cost [commands [batches]]`.
//!
//! The workload is deterministic, so instructions can be counted instead of time. All batches are built first, then
//! decoded, then decoded and applied. Each step has its own function (`decode_all`, `apply_all`) for profiling:
//! `valgrind --tool=callgrind --toggle-collect='apply_cost::apply_all*' target/release/examples/apply_cost 64 200`.
//! Valgrind does not support SHA instructions, so ignore its counts in `sha2`: they come from a fallback
//! implementation.

use std::hint::black_box;
use std::time::{Duration, Instant};

use bytes::Bytes;
use hansard_domain::{
    Action, Batch, Command, Content, Envelope, MemRows, PersonId, RequestId, RoomId, Salt, Shard, ShardId, Visibility,
};

/// The default batch sizes, which are typical for a shard under moderate and high load.
const COMMANDS: [usize; 2] = [64, 180];
/// The number of messages to measure if the number of batches is not given.
const SENDS: usize = 64 * 1_024;
/// The number of warm-up batches, which fill the caches of rooms, members and requests.
const WARM_UP: usize = 32;
const ROOMS: u64 = 16;
/// The number of users. Each has one client and posts in all rooms.
const PEOPLE: u64 = 64;
const TEXT_BYTES: usize = 200;

/// SplitMix64, a deterministic random number generator.
struct Rng(u64);

impl Rng {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    fn bytes<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        bytes.chunks_mut(8).for_each(|chunk| chunk.copy_from_slice(&self.next().to_be_bytes()[..chunk.len()]));
        bytes
    }

    fn text(&mut self) -> String {
        let letters: [u8; TEXT_BYTES] = self.bytes();
        letters.iter().map(|letter| char::from(b'a' + letter % 26)).collect()
    }
}

struct Workload {
    rng: Rng,
    rooms: Vec<RoomId>,
    people: Vec<PersonId>,
    /// Each client's request id, built as the SDK does: a random first half and a counter.
    requests: Vec<(u64, u64)>,
    stamp_us: i64,
}

impl Workload {
    fn new() -> Self {
        let mut rng = Rng(1);
        let rooms = (0..ROOMS).map(|_| RoomId::from_bytes(rng.bytes())).collect();
        let people = (0..PEOPLE).map(|_| PersonId::from_bytes(rng.bytes())).collect();
        let requests = (0..PEOPLE).map(|_| (rng.next(), 0)).collect();
        Self { rng, rooms, people, requests, stamp_us: 1_700_000_000_000_000 }
    }

    fn command(&mut self, person: usize, action: Action, content: &Content) -> Command {
        let (client, count) = &mut self.requests[person];
        *count += 1;
        let request = (u128::from(*client) << 64 | u128::from(*count)).to_be_bytes();
        self.stamp_us += 7;
        Command {
            request: RequestId::from_bytes(request),
            actor: self.people[person],
            stamp_us: self.stamp_us,
            level: 1,
            rule: 3,
            policy: 0,
            salt: Salt(self.rng.bytes()),
            content: Envelope::clear(content.encode()),
            action,
            mentioned: Vec::new(),
            review: None,
        }
    }

    /// Returns the batches that create the rooms and add every user to each room.
    fn rooms(&mut self) -> Vec<Bytes> {
        let name = Content { name: Some("room".into()), ..Content::default() };
        let mut batches = Vec::new();
        for room in self.rooms.clone() {
            let create = Action::CreateRoom { room, visibility: Visibility::Public, peer: None };
            let mut commands = vec![self.command(0, create, &name)];
            for person in 1..self.people.len() {
                commands.push(self.command(person, Action::Join { room }, &Content::default()));
            }
            batches.push(Batch { commands }.encode());
        }
        batches
    }

    /// Returns an encoded batch of messages from random users to random rooms.
    fn sends(&mut self, commands: usize) -> Bytes {
        let mut send = || {
            let (person, room) = (self.rng.next() % PEOPLE, self.rng.next() % ROOMS);
            let action = Action::SendMessage { room: self.rooms[room as usize] };
            let text = Content::text(self.rng.text());
            self.command(person as usize, action, &text)
        };
        Batch { commands: (0..commands).map(|_| send()).collect() }.encode()
    }
}

/// Decodes the batches and returns the number of commands.
#[inline(never)]
fn decode_all(payloads: &[Bytes]) -> usize {
    payloads.iter().map(|payload| black_box(decode(payload)).commands.len()).sum()
}

fn decode(payload: &Bytes) -> Batch {
    Batch::decode(payload).expect("an encoded batch decodes")
}

/// Decodes and applies the batches, and returns the number of changed rows and their size in bytes. The changes are not
/// committed, because the shard's caches have everything that sending reads.
#[inline(never)]
fn apply_all(shard: &mut Shard, payloads: &[Bytes]) -> (usize, usize) {
    let (rows, mut changes, mut bytes) = (MemRows::default(), 0, 0);
    for payload in payloads {
        let Ok(applied) = shard.apply(&rows, &[&decode(payload)]);
        changes += applied.changes.len();
        bytes += applied.changes.iter().map(|c| c.key.len() + c.value.as_ref().map_or(0, Bytes::len)).sum::<usize>();
    }
    (changes, bytes)
}

/// Returns this thread's CPU time, which other processes do not distort. Falls back to the time elapsed since `since`
/// if the kernel does not report it.
fn cpu_time(since: Instant) -> Duration {
    let counted = std::fs::read_to_string("/proc/thread-self/schedstat").ok();
    let nanoseconds = counted.and_then(|text| text.split(' ').next()?.parse().ok());
    nanoseconds.map_or_else(|| since.elapsed(), Duration::from_nanos)
}

fn measure(commands: usize, batches: usize) {
    let Ok(mut shard) = Shard::load(ShardId::from_bytes([9; 16]), &MemRows::default());
    let mut workload = Workload::new();
    apply_all(&mut shard, &workload.rooms());
    let warm_up: Vec<Bytes> = (0..WARM_UP).map(|_| workload.sends(commands)).collect();
    apply_all(&mut shard, &warm_up);

    let payloads: Vec<Bytes> = (0..batches).map(|_| workload.sends(commands)).collect();
    let started = Instant::now();
    let start = cpu_time(started);
    let sends = decode_all(&payloads);
    let between = cpu_time(started);
    let (changes, bytes) = apply_all(&mut shard, &payloads);
    let end = cpu_time(started);

    let per_send_us = |time: Duration| time.as_secs_f64() * 1e6 / sends as f64;
    println!("{sends} sends of {TEXT_BYTES} bytes, {commands} to a batch, by {PEOPLE} people in {ROOMS} rooms");
    let (decode, both) = (per_send_us(between - start), per_send_us(end - between));
    println!("  decode {decode:.2} us, apply {:.2} us per send", both - decode);
    let logged = payloads.iter().map(Bytes::len).sum::<usize>() / sends;
    let (changes, bytes) = (changes as f64 / sends as f64, bytes / sends);
    println!("  {logged} bytes in the log, {changes:.2} rows and {bytes} bytes in the state per send");
}

fn main() {
    let number = |at: usize| std::env::args().nth(at).map(|text| text.parse::<usize>().expect("a number"));
    match (number(1), number(2)) {
        (Some(commands), batches) => measure(commands, batches.unwrap_or(SENDS / commands)),
        _ => COMMANDS.iter().for_each(|commands| measure(*commands, SENDS / commands)),
    }
}
