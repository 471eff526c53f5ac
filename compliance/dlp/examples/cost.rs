//! Measures the time to scan a 200-byte message against 100 patterns, a word list and all number kinds: `cargo run
//! --release -p hansard-dlp --example cost`.

use std::time::Instant;

use hansard_dlp::{Criteria, Finder, Number};

const ROUNDS: usize = 2_000;

fn main() {
    let pattern = |number: usize| format!(r"\bPRJ{number:03}-\d{{4,6}}\b");
    let rules: Vec<Criteria> = (0..100)
        .map(|number| Criteria { patterns: vec![pattern(number)], ..Criteria::default() })
        .chain([
            Criteria { numbers: Number::ALL.to_vec(), ..Criteria::default() },
            Criteria { words: (0..1_000).map(|number| format!("secret{number}word")).collect(), ..Criteria::default() },
        ])
        .collect();
    let finder = Finder::new(&rules).expect("rules");
    // A tenth of the messages contain numbers, and the rest contain a non-ASCII letter.
    let message = |number: usize| {
        let middle = if number.is_multiple_of(10) {
            "call +49 30 901820, order 4012-8888-8888-1882 "
        } else {
            "see you at the café "
        };
        format!("{number} {}", middle.repeat(12)).chars().take(190).collect::<String>()
    };
    let messages: Vec<String> = (0..100).map(message).collect();
    let started = Instant::now();
    let found: usize = (0..ROUNDS).flat_map(|_| &messages).map(|text| finder.find(text).len()).sum();
    let per_message_us = started.elapsed().as_secs_f64() * 1e6 / (ROUNDS * messages.len()) as f64;
    println!("{per_message_us:.2} us per message, {found} matches");
}
