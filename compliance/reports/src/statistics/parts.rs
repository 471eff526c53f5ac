//! Groups message counts into parts with at least ten writers each. The parts are disjoint, so that no smaller group
//! can be derived by subtracting one part from another.

use std::collections::{BTreeMap, HashMap};

use hansard_domain::PersonId;

/// The dimensions by which messages are grouped, in order.
pub const DIMENSIONS: [&str; 4] = ["office", "department", "where", "hour"];

/// The minimum number of writers in a part, below which its counts are not anonymous.
const MIN_WRITERS: usize = 10;

/// The label of the part into which groups that are too small are merged.
const OTHERS: &str = "(others)";

/// The label of the merged part if no other part remains.
const ALL: &str = "(all)";

/// The number of messages that one user wrote for one combination of dimensions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct WriterCount {
    pub(super) writer: PersonId,
    pub(super) dimensions: [String; DIMENSIONS.len()],
    pub(super) messages: u64,
}

/// A row of the report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    pub dimensions: Vec<String>,
    pub messages: u64,
    /// The number of writers, rounded down to a multiple of ten. An exact number would reveal how many users wrote
    /// nothing.
    pub people: usize,
}

/// Divides the counts into anonymous parts. Returns no parts if there are fewer than ten writers in total, or if one of
/// them wrote more than half of the messages.
pub(super) fn parts(counts: &[WriterCount]) -> Vec<Part> {
    let (all, mut found) = (Vec::from_iter(counts), Vec::new());
    if is_anonymous(&all) {
        divide(&all, &mut Vec::new(), &mut found);
    }
    found
}

fn writers(counts: &[&WriterCount]) -> HashMap<PersonId, u64> {
    let mut writers = HashMap::new();
    for count in counts {
        *writers.entry(count.writer).or_default() += count.messages;
    }
    writers
}

/// Returns whether a group may be shown: it has enough writers, and none of them wrote more than half of its messages.
fn is_anonymous(counts: &[&WriterCount]) -> bool {
    let writers = writers(counts);
    let (all, max_by_one_writer) = (writers.values().sum::<u64>(), writers.values().max().copied().unwrap_or_default());
    writers.len() >= MIN_WRITERS && max_by_one_writer <= all / 2
}

/// Splits a group by the next dimension. Subgroups that are not anonymous are merged. While the result is still not
/// anonymous, the smallest remaining subgroup is merged into it too.
fn divide(counts: &[&WriterCount], dimensions: &mut Vec<String>, found: &mut Vec<Part>) {
    let at = dimensions.len();
    if at == DIMENSIONS.len() {
        let writers = writers(counts);
        let people = writers.len() / MIN_WRITERS * MIN_WRITERS;
        found.push(Part { dimensions: dimensions.clone(), messages: writers.values().sum(), people });
        return;
    }
    let mut by_label: BTreeMap<&str, Vec<&WriterCount>> = BTreeMap::new();
    for count in counts {
        by_label.entry(&count.dimensions[at]).or_default().push(count);
    }
    let (mut shown, small): (Vec<_>, Vec<_>) = by_label.into_iter().partition(|(_, counts)| is_anonymous(counts));
    let mut others: Vec<&WriterCount> = small.into_iter().flat_map(|(_, counts)| counts).collect();
    while !others.is_empty() && !is_anonymous(&others) {
        let smallest = (0..shown.len()).min_by_key(|at| writers(&shown[*at].1).len());
        let Some(smallest) = smallest else { break };
        others.extend(shown.remove(smallest).1);
    }
    let rest = if shown.is_empty() { ALL } else { OTHERS };
    shown.extend((!others.is_empty()).then_some((rest, others)));
    for (label, counts) in shown {
        dimensions.push(label.to_owned());
        divide(&counts, dimensions, found);
        dimensions.pop();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(writer: u8, dimensions: [&str; 4], messages: u64) -> WriterCount {
        WriterCount { writer: PersonId::from_bytes([writer; 16]), dimensions: dimensions.map(str::to_owned), messages }
    }

    // Promise audits-are-scoped.
    #[test]
    fn groups_below_ten_writers_are_merged_with_others() {
        let boston = (0..30)
            .map(|writer| counts(writer, ["Boston", if writer < 27 { "Sales" } else { "Legal" }, "rooms", "09"], 5));
        let denver = (30..43).map(|writer| counts(writer, ["Denver", "Sales", "rooms", "10"], 5));
        let pune = (43..46).map(|writer| counts(writer, ["Pune", "Sales", "rooms", "04"], 5));
        let all: Vec<WriterCount> = boston.chain(denver).chain(pune).collect();
        let found = parts(&all);
        let shown: Vec<_> = found.iter().map(|part| (part.dimensions.join(" "), part.messages, part.people)).collect();
        // Pune's three users could be derived from the total if they were omitted, so they are merged with Denver.
        // Likewise, Legal is merged with Sales.
        let wanted = [("Boston (all) rooms 09", 150, 30), ("(others) Sales rooms (all)", 80, 10)];
        assert_eq!(shown, wanted.map(|(dimensions, messages, people)| (dimensions.to_owned(), messages, people)));
    }

    #[test]
    fn dominant_writer_or_too_few_writers_yield_no_parts() {
        let dimensions = ["Boston", "Sales", "rooms", "09"];
        let mut all: Vec<WriterCount> = (0..10).map(|writer| counts(writer, dimensions, 5)).collect();
        assert_eq!(parts(&all)[0].messages, 50);
        assert_eq!(parts(&all[1..]), []);
        all[0].messages = 500;
        assert_eq!(parts(&all), [], "the count would reveal how much one user wrote");
    }

    // Promise audits-are-scoped.
    #[test]
    fn parts_have_enough_writers_and_sum_to_total() {
        // A pseudo-random number generator with a fixed seed.
        let mut seed = 7_u64;
        let mut draw = |below: u64| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (seed >> 33) % below
        };
        for round in 0..50 {
            let all: Vec<WriterCount> = (0..400)
                .map(|_| {
                    let writer = draw(90) as u8;
                    let [office, hour] = [writer as u64 % 4, draw(24)].map(|number| number.to_string());
                    counts(
                        writer,
                        [&office, &(writer / 17).to_string(), ["rooms", "direct"][draw(2) as usize], &hour],
                        1 + draw(9),
                    )
                })
                .collect();
            let found = parts(&all);
            assert_eq!(
                found.iter().map(|part| part.messages).sum::<u64>(),
                all.iter().map(|count| count.messages).sum::<u64>()
            );
            assert!(found.len() > 4 && found.iter().all(|part| part.people >= MIN_WRITERS), "round {round}: {found:?}");
        }
    }
}
