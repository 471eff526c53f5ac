//! Groups counts of messages into parts with at least ten writers each. The parts are disjoint, so that no smaller
//! group can be derived by subtracting one from another.

use std::collections::{BTreeMap, HashMap};

use hansard_domain::PersonId;

/// The dimensions by which messages are grouped, in order.
pub(super) const DIMENSIONS: [&str; 4] = ["office", "department", "where", "hour"];

/// The fewest writers that a part may have.
const PEOPLE: usize = 10;

/// The label of the part into which groups are merged that are too small.
const OTHERS: &str = "(others)";

/// The label of that part if there is no other.
const ALL: &str = "(all)";

/// How many messages one person has written with one combination of dimensions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct WriterCount {
    pub(super) writer: PersonId,
    pub(super) dimensions: [String; DIMENSIONS.len()],
    pub(super) messages: u64,
}

/// A row of the report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) dimensions: Vec<String>,
    pub(super) messages: u64,
    /// People who wrote them, rounded down to tens: else one could count who has written nothing.
    pub(super) people: usize,
}

/// Divides what was said. Nothing comes of it if all of it is by fewer than ten people.
pub(super) fn parts(counts: &[WriterCount]) -> Vec<Part> {
    let (all, mut found) = (Vec::from_iter(counts), Vec::new());
    if is_anonymous(&all) {
        divide(&all, &mut Vec::new(), &mut found);
    }
    found
}

/// How many messages each has written.
fn writers(counts: &[&WriterCount]) -> HashMap<PersonId, u64> {
    let mut writers = HashMap::new();
    for one in counts {
        *writers.entry(one.writer).or_default() += one.messages;
    }
    writers
}

/// Whether a group may be shown: it has enough writers, and none of them wrote more than half of it.
fn is_anonymous(counts: &[&WriterCount]) -> bool {
    let writers = writers(counts);
    let (all, most) = (writers.values().sum::<u64>(), writers.values().max().copied().unwrap_or_default());
    writers.len() >= PEOPLE && most <= all / 2
}

/// Splits a group by the next dimension. Groups that can't be shown are merged, with the smallest of the others if that
/// is not enough.
fn divide(counts: &[&WriterCount], dimensions: &mut Vec<String>, found: &mut Vec<Part>) {
    let at = dimensions.len();
    if at == DIMENSIONS.len() {
        let writers = writers(counts);
        let people = writers.len() / PEOPLE * PEOPLE;
        found.push(Part { dimensions: dimensions.clone(), messages: writers.values().sum(), people });
        return;
    }
    let mut by_sort: BTreeMap<&str, Vec<&WriterCount>> = BTreeMap::new();
    for one in counts {
        by_sort.entry(&one.dimensions[at]).or_default().push(one);
    }
    let (mut told, small): (Vec<_>, Vec<_>) = by_sort.into_iter().partition(|(_, counts)| is_anonymous(counts));
    let mut others: Vec<&WriterCount> = small.into_iter().flat_map(|(_, counts)| counts).collect();
    while !others.is_empty() && !is_anonymous(&others) {
        let least = (0..told.len()).min_by_key(|at| writers(&told[*at].1).len());
        let Some(least) = least else { break };
        others.extend(told.remove(least).1);
    }
    let rest = if told.is_empty() { ALL } else { OTHERS };
    told.extend((!others.is_empty()).then_some((rest, others)));
    for (sort, counts) in told {
        dimensions.push(sort.to_owned());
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
    fn no_figure_speaks_of_fewer_than_ten_people_nor_can_it_be_reckoned() {
        let boston =
            (0..30).map(|one| counts(one, ["Boston", if one < 27 { "Sales" } else { "Legal" }, "rooms", "09"], 5));
        let denver = (30..43).map(|one| counts(one, ["Denver", "Sales", "rooms", "10"], 5));
        let pune = (43..46).map(|one| counts(one, ["Pune", "Sales", "rooms", "04"], 5));
        let all: Vec<WriterCount> = boston.chain(denver).chain(pune).collect();
        let found = parts(&all);
        let told: Vec<_> = found.iter().map(|part| (part.dimensions.join(" "), part.messages, part.people)).collect();
        // Three people of Pune would be what is missing to the sum: so they are told with Denver. The same with Legal.
        let wanted = [("Boston (all) rooms 09", 150, 30), ("(others) Sales rooms (all)", 80, 10)];
        assert_eq!(told, wanted.map(|(dimensions, messages, people)| (dimensions.to_owned(), messages, people)));
    }

    #[test]
    fn one_who_writes_most_is_hidden_among_others_and_few_are_not_told_of_at_all() {
        let dimensions = ["Boston", "Sales", "rooms", "09"];
        let mut all: Vec<WriterCount> = (0..10).map(|one| counts(one, dimensions, 5)).collect();
        assert_eq!(parts(&all)[0].messages, 50);
        assert_eq!(parts(&all[1..]), []);
        all[0].messages = 500;
        assert_eq!(parts(&all), [], "that would be what one person wrote");
    }

    // Promise audits-are-scoped.
    #[test]
    fn every_part_is_large_enough_and_all_of_them_are_everything() {
        // Numbers that look drawn, and are the same each time.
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
                all.iter().map(|one| one.messages).sum::<u64>()
            );
            assert!(found.len() > 4 && found.iter().all(|part| part.people >= PEOPLE), "round {round}: {found:?}");
        }
    }
}
