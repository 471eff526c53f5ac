//! Detects US social security numbers. They have no check digit, so only the usual written formats match.

use crate::numbers::{can_end_at, can_start_at, digit_run};

/// A specimen number that was printed on cards sold with wallets. Thousands of people used it as their own.
const SPECIMEN: &[u8; 9] = b"078051120";

/// Counts the social security numbers in a normalised text.
pub(crate) fn count_ssns(text: &[u8]) -> usize {
    let (mut found, mut at) = (0, 0);
    while let Some(next) = text[at..].iter().position(u8::is_ascii_digit) {
        at += next;
        let is_match = can_start_at(text, at) && is_ssn(&text[at..]) && can_end_at(text, at + 11);
        found += usize::from(is_match);
        at += if is_match { 11 } else { digit_run(text, at) };
    }
    found
}

/// Whether `text` starts with an issuable number written as `536-22-1234`, or with spaces or dots instead of dashes.
fn is_ssn(text: &[u8]) -> bool {
    let Some(&[a, b, c, one, d, e, two, f, g, h, i]) = text.first_chunk::<11>() else { return false };
    let digits = [a, b, c, d, e, f, g, h, i];
    let is_well_formed = matches!(one, b' ' | b'-' | b'.') && one == two && digits.iter().all(u8::is_ascii_digit);
    let (area, group, serial) = (&digits[..3], &digits[3..5], &digits[5..]);
    let is_issuable = area != b"000" && area != b"666" && a != b'9' && group != b"00" && serial != b"0000";
    is_well_formed && is_issuable && digits != *SPECIMEN
}
