//! An inverted index of a book's rules: which of them name each segment or zone. With these bit sets two people are
//! checked against 64 rules in one step.

use super::rules::{Effect, Rule};
use super::segments::{Segments, Zone};
use crate::limits::{MAX_BOOK_RULES, MAX_SEGMENTS};

/// Words of a set of rules.
const WORDS: usize = MAX_BOOK_RULES.div_ceil(64);

/// Rules, by their places in the book.
type Set = [u64; WORDS];

/// The rules of a book as bit sets, by segment, zone and effect.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct RuleIndex {
    /// Of each segment, and behind them of each zone: the rules that have it on their first side, and on their second
    /// one.
    of: Vec<[Set; 2]>,
    /// By [`Effect`].
    effects: [Set; 3],
}

impl RuleIndex {
    pub(super) fn new(rules: &[Rule]) -> Self {
        if rules.is_empty() {
            return Self::default();
        }
        let mut sides = Self { of: vec![[[0; WORDS]; 2]; MAX_SEGMENTS + Zone::ALL.len()], ..Self::default() };
        for (at, rule) in rules.iter().enumerate() {
            let (word, bit) = (at / 64, 1 << (at % 64));
            sides.effects[place(rule.effect)][word] |= bit;
            for (side, segments) in rule.between.iter().enumerate() {
                places(*segments).for_each(|place| sides.of[place][side][word] |= bit);
            }
        }
        sides
    }

    /// The rules that have somebody of these segments on their first side, and on their second one.
    fn with(&self, segments: Segments) -> [Set; 2] {
        let mut found = [[0; WORDS]; 2];
        for sides in places(segments).filter_map(|place| self.of.get(place)) {
            for (found, side) in found.iter_mut().zip(sides) {
                found.iter_mut().zip(side).for_each(|(found, rules)| *found |= rules);
            }
        }
        found
    }

    /// The first rule of each effect that is between the two, by its place in the book.
    pub(super) fn between(&self, one: Segments, other: Segments) -> [Option<usize>; 3] {
        let ([a, b], [c, d]) = (self.with(one), self.with(other));
        let both: Set = std::array::from_fn(|word| (a[word] & d[word]) | (b[word] & c[word]));
        self.effects.map(|effect| {
            let word = (0..WORDS).find(|word| both[*word] & effect[*word] != 0)?;
            Some(64 * word + (both[word] & effect[word]).trailing_zeros() as usize)
        })
    }
}

/// The place of an effect among the three.
pub(super) const fn place(effect: Effect) -> usize {
    effect as usize - 1
}

fn places(segments: Segments) -> impl Iterator<Item = usize> {
    segments.named().chain(segments.zones().map(|zone| MAX_SEGMENTS + zone as usize - 1))
}
