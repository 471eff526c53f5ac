//! The rules on which users may communicate, and an inverted index from each segment and zone to the rules that name
//! it. With these bit sets, two users are checked against 64 rules in one step.

use super::segments::{Segments, Zone};
use crate::limits::{MAX_POLICY_RULES, MAX_SEGMENTS};

/// The effect of a rule on the users of its two sides.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Effect {
    /// An information barrier: the two sides can never communicate. It overrides all other rules.
    Barrier = 1,
    /// The two sides can communicate only as approved contacts.
    Contacts = 2,
    /// The two sides can communicate freely. It overrides `Contacts` rules.
    Open = 3,
}

/// A rule on communication between two sets of segments.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rule {
    /// The name shown to explain a decision.
    pub name: String,
    pub effect: Effect,
    /// The two sides, in any order.
    pub between: [Segments; 2],
    /// The message shown to users whom the rule separates. It may be empty.
    pub note: String,
}

const WORDS: usize = MAX_POLICY_RULES.div_ceil(64);

/// A bit set of rules, by their position in the policy.
type Set = [u64; WORDS];

/// A policy's rules as bit sets, by segment, zone and effect.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct RuleIndex {
    /// For each segment, and then each zone: the rules that name it on their first side, and those that name it on
    /// their second.
    by_segment: Vec<[Set; 2]>,
    /// The rules of each [`Effect`].
    effects: [Set; 3],
}

impl RuleIndex {
    pub(in crate::meta) fn new(rules: &[Rule]) -> Self {
        if rules.is_empty() {
            return Self::default();
        }
        let mut sides = Self { by_segment: vec![[[0; WORDS]; 2]; MAX_SEGMENTS + Zone::ALL.len()], ..Self::default() };
        for (at, rule) in rules.iter().enumerate() {
            let (word, bit) = (at / 64, 1 << (at % 64));
            sides.effects[place(rule.effect)][word] |= bit;
            for (side, segments) in rule.between.iter().enumerate() {
                segment_slots(*segments).for_each(|place| sides.by_segment[place][side][word] |= bit);
            }
        }
        sides
    }

    /// Returns the rules that name any of these segments on their first side, and those that do on their second.
    fn rules_naming(&self, segments: Segments) -> [Set; 2] {
        let mut found = [[0; WORDS]; 2];
        for sides in segment_slots(segments).filter_map(|place| self.by_segment.get(place)) {
            for (found, side) in found.iter_mut().zip(sides) {
                found.iter_mut().zip(side).for_each(|(found, rules)| *found |= rules);
            }
        }
        found
    }

    /// For each effect, returns the position of the first rule that applies between the two sets of segments.
    pub(in crate::meta) fn between(&self, one: Segments, other: Segments) -> [Option<usize>; 3] {
        let ([a, b], [c, d]) = (self.rules_naming(one), self.rules_naming(other));
        let both: Set = std::array::from_fn(|word| (a[word] & d[word]) | (b[word] & c[word]));
        self.effects.map(|effect| {
            let word = (0..WORDS).find(|word| both[*word] & effect[*word] != 0)?;
            Some(64 * word + (both[word] & effect[word]).trailing_zeros() as usize)
        })
    }
}

/// Returns an effect's index in per-effect arrays.
pub(super) const fn place(effect: Effect) -> usize {
    effect as usize - 1
}

fn segment_slots(segments: Segments) -> impl Iterator<Item = usize> {
    segments.named().chain(segments.zones().map(|zone| MAX_SEGMENTS + zone as usize - 1))
}
