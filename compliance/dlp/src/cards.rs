//! Detects payment card numbers.

use crate::numbers::{can_end_at, can_start_at, digit_run};

const MAX_DIGITS: usize = 19;

/// The usual digit groupings of card numbers.
const GROUPS: [&[usize]; 4] = [&[4, 4, 4, 4], &[4, 6, 5], &[4, 6, 4], &[4, 4, 4, 4, 3]];

/// Counts the card numbers in a normalised text.
pub(crate) fn count_cards(text: &[u8]) -> usize {
    let (mut found, mut at) = (0, 0);
    while let Some(next) = text[at..].iter().position(u8::is_ascii_digit) {
        at += next;
        let digits = digit_run(text, at);
        let end = if can_start_at(text, at) { card_end(text, at, digits) } else { None };
        found += usize::from(end.is_some());
        at = end.unwrap_or(at + digits);
    }
    found
}

/// Returns the end offset of the card number that starts at `at`, if any. `digits` is the length of the first run of
/// digits.
fn card_end(text: &[u8], at: usize, digits: usize) -> Option<usize> {
    if (14..=MAX_DIGITS).contains(&digits) {
        return (can_end_at(text, at + digits) && is_card(&text[at..at + digits])).then_some(at + digits);
    }
    let separator = *text.get(at + digits).filter(|byte| digits == 4 && matches!(byte, b' ' | b'-' | b'.'))?;
    GROUPS.iter().find_map(|groups| {
        let (mut number, mut len, mut end) = ([0; MAX_DIGITS], 0, at);
        for group in *groups {
            // All groups must use the same separator, so that a following date is not taken as part of the number.
            if end > at {
                text.get(end).filter(|byte| **byte == separator)?;
                end += 1;
            }
            if digit_run(text, end) != *group {
                return None;
            }
            number[len..len + group].copy_from_slice(&text[end..end + group]);
            (len, end) = (len + group, end + group);
        }
        (can_end_at(text, end) && is_card(&number[..len])).then_some(end)
    })
}

fn is_card(digits: &[u8]) -> bool {
    is_issued(digits) && luhn(digits)
}

/// Whether the prefix and length match a card issuer's number range.
fn is_issued(digits: &[u8]) -> bool {
    let first = digits[..4].iter().fold(0, |number, digit| number * 10 + u32::from(digit - b'0'));
    let lengths = match first {
        3400..=3499 | 3700..=3799 => 15..=15,
        3000..=3059 | 3095 | 3600..=3699 | 3800..=3999 => 14..=14,
        5100..=5599 | 2221..=2720 => 16..=16,
        2200..=2204 | 3528..=3589 | 4000..=4999 | 5000..=5099 | 5600..=5899 | 6000..=6999 | 8100..=8199 => 16..=19,
        _ => return false,
    };
    lengths.contains(&digits.len())
}

fn luhn(digits: &[u8]) -> bool {
    let sum = digits.iter().rev().enumerate().map(|(place, digit)| {
        let digit = u32::from(digit - b'0') << (place % 2);
        if digit > 9 { digit - 9 } else { digit }
    });
    sum.sum::<u32>() % 10 == 0
}
