//! Collects the `hook_sent` entries, which have no seq, so that the entries that they list can mention them.

use std::collections::HashMap;
use std::sync::Arc;

use hansard_domain::content::seqs;
use serde::Deserialize;

use super::Entry;

/// The deliveries to webhooks, by room and by the seq of the delivered entry.
#[derive(Default)]
pub(super) struct Deliveries(HashMap<String, HashMap<u64, Vec<Arc<Delivery>>>>);

pub(super) struct Delivery {
    /// The id of the webhook's bot.
    pub(super) hook: String,
    pub(super) host: String,
    pub(super) time: String,
    /// Whether the policy kept the entry from the receiver.
    pub(super) is_withheld: bool,
}

#[derive(Deserialize)]
struct Line {
    kind: String,
    room: String,
    person: String,
    time: String,
    content: HashMap<String, String>,
}

impl Deliveries {
    /// Records the line if it is a `hook_sent` entry.
    pub(super) fn add_line(&mut self, line: &str) {
        let parsed = line.contains("\"kind\":\"hook_sent\"").then(|| serde_json::from_str::<Line>(line).ok()).flatten();
        let Some(Line { room, person, time, content, .. }) = parsed.filter(|line| line.kind == "hook_sent") else {
            return;
        };
        let (by_seq, host) = (self.0.entry(room).or_default(), content.get("host").cloned().unwrap_or_default());
        for (field, is_withheld) in [("sent", false), ("withheld", true)] {
            let Some(listed) = content.get(field).and_then(|text| seqs(text)) else { continue };
            let delivery =
                Arc::new(Delivery { hook: person.clone(), host: host.clone(), time: time.clone(), is_withheld });
            for seq in listed {
                by_seq.entry(seq).or_default().push(Arc::clone(&delivery));
            }
        }
    }

    pub(super) fn of(&self, entry: &Entry) -> &[Arc<Delivery>] {
        self.0.get(&entry.room).and_then(|by_seq| by_seq.get(&entry.seq)).map_or(&[], Vec::as_slice)
    }
}
