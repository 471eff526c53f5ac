//! Checks that each term has one leader, by comparing the leadership that nodes report in their log lines.

use std::{
    collections::BTreeMap,
    fmt::Debug,
    sync::{Mutex, PoisonError},
};

use tracing::{
    Event,
    field::{Field, Visit},
};

/// The leader of each shard and term.
static LEADERS: Mutex<BTreeMap<(String, u64), u64>> = Mutex::new(BTreeMap::new());
static DISPUTES: Mutex<Vec<String>> = Mutex::new(Vec::new());

#[derive(Default)]
struct LeaderFields {
    shard: Option<String>,
    term: Option<u64>,
    leader: Option<u64>,
}

impl Visit for LeaderFields {
    fn record_u64(&mut self, field: &Field, value: u64) {
        match field.name() {
            "term" => self.term = Some(value),
            "leader" => self.leader = Some(value),
            _ => {}
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if field.name() == "shard" {
            self.shard = Some(format!("{value:?}"));
        }
    }
}

/// Records the leadership in a node's log line, if it has any.
pub(crate) fn observe(event: &Event<'_>) {
    if event.metadata().fields().field("serving").is_none() {
        return;
    }
    let mut fields = LeaderFields::default();
    event.record(&mut fields);
    let (Some(shard), Some(term), Some(leader)) = (fields.shard, fields.term, fields.leader) else { return };
    note(shard, term, leader);
}

fn note(shard: String, term: u64, leader: u64) {
    let mut leaders = LEADERS.lock().unwrap_or_else(PoisonError::into_inner);
    let known = *leaders.entry((shard.clone(), term)).or_insert(leader);
    if known != leader {
        let dispute = format!("{known} and {leader} both lead shard {shard} in term {term}");
        DISPUTES.lock().unwrap_or_else(PoisonError::into_inner).push(dispute);
    }
}

/// Returns the conflicts since the last call.
pub(crate) fn take_disputes() -> Vec<String> {
    std::mem::take(&mut *DISPUTES.lock().unwrap_or_else(PoisonError::into_inner))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_leaders_in_one_term_are_reported() {
        for (shard, term, leader) in [("a", 1, 1), ("a", 2, 2), ("b", 1, 3), ("a", 1, 1)] {
            note(shard.to_owned(), term, leader);
        }
        assert_eq!(take_disputes(), Vec::<String>::new());
        note("a".to_owned(), 2, 3);
        assert_eq!(take_disputes(), ["2 and 3 both lead shard a in term 2"]);
    }
}
