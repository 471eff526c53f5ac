//! Measures the time to scan a 200-byte message against 100 patterns, a word list and all number kinds: `cargo run
//! --release -p hansard-dlp --example cost`.

use std::time::Instant;

use hansard_dlp::{Finder, Number, Sought};

const ROUNDS: usize = 2_000;

fn main() {
    let pattern = |number: usize| format!(r"\bPRJ{number:03}-\d{{4,6}}\b");
    let rules: Vec<Sought> = (0..100)
        .map(|number| Sought { patterns: vec![pattern(number)], ..Sought::default() })
        .chain([
            Sought { numbers: Number::ALL.to_vec(), ..Sought::default() },
            Sought { words: (0..1_000).map(|number| format!("secret{number}word")).collect(), ..Sought::default() },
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
    let begun = Instant::now();
    let found: usize = (0..ROUNDS).flat_map(|_| &messages).map(|text| finder.find(text).len()).sum();
    let each = begun.elapsed().as_secs_f64() * 1e6 / (ROUNDS * messages.len()) as f64;
    println!("{each:.2} us per message, {found} matches");
}
