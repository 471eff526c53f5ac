//! The cost of the policy per message. Who may communicate is decided once and cached until something changes, so the
//! number of rules and groups does not affect it.

use hansard_dlp::{Criteria, Finder, Number};
use hansard_domain::matching::forms;
use hansard_domain::{Content, PersonId};
use hansard_policy::throttle::{SenderTracker, ThrottleDecision};

use crate::workload::Workload;
use crate::workloads::{id, repeat, room};

const TIMES: u64 = 100;
/// More patterns and words than a bank would use.
const PATTERNS: usize = 100;
const WORDS: usize = 1_000;
/// A message of 200 bytes.
const TEXT: &str = "Good morning all, the meeting about the new office moves to Thursday at 14:30; please bring the \
                    figures of the last quarter, and call me at extension 4471 if you can't come. Thanks, and see you there!";

pub(crate) const ALL: &[Workload] = &[
    Workload { name: "content rules: a text of 200 bytes, 100 patterns, 1,000 words, all numbers", run: content },
    Workload { name: "spam throttle: a message from a user active in two rooms", run: throttle },
];

fn content() -> u64 {
    let rule = |number: usize| Criteria {
        words: (0..WORDS / PATTERNS).map(|word| format!("project falcon {number} {word}")).collect(),
        patterns: vec![format!(r"\b[A-Z]{{3}}-{number:03}-\d{{4}}\b")],
        ..Criteria::default()
    };
    let mut sought: Vec<Criteria> = (0..PATTERNS).map(rule).collect();
    sought.push(Criteria { numbers: Number::ALL.to_vec(), ..Criteria::default() });
    let finder = Finder::new(&sought).expect("the rules compile");
    assert!(TEXT.len() == 200 && finder.find(TEXT).is_empty());
    repeat(TIMES, || forms(std::hint::black_box(TEXT)).flat_map(|form| finder.find(&form)).count());
    TIMES
}

fn throttle() -> u64 {
    let (mut watch, text, ann) = (SenderTracker::default(), Content::text_bytes(TEXT), PersonId::from_bytes(id(1)));
    for conversation in 1..=2 {
        assert_eq!(watch.check(ann, room(conversation), &text, false, 0), ThrottleDecision::Pass);
    }
    repeat(TIMES, || watch.check(ann, room(2), &text, false, 0));
    TIMES
}
