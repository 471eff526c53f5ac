//! Detects US social security numbers. Their nine digits include no check digit, so only the usual ways of writing them
//! count.

use crate::numbers::{begins, ends, run};

/// It was printed on a card that came with purses, and thousands took it for theirs.
const OF_A_PURSE: &[u8; 9] = b"078051120";

/// How many there are in a folded text.
pub(crate) fn ssns(text: &[u8]) -> usize {
    let (mut found, mut at) = (0, 0);
    while let Some(next) = text[at..].iter().position(u8::is_ascii_digit) {
        at += next;
        let is_one = begins(text, at) && is_ssn(&text[at..]) && ends(text, at + 11);
        found += usize::from(is_one);
        at += if is_one { 11 } else { run(text, at) };
    }
    found
}

/// `536-22-1234`, or with spaces or dots.
fn is_ssn(text: &[u8]) -> bool {
    let Some(&[a, b, c, one, d, e, two, f, g, h, i]) = text.first_chunk::<11>() else { return false };
    let digits = [a, b, c, d, e, f, g, h, i];
    let written = matches!(one, b' ' | b'-' | b'.') && one == two && digits.iter().all(u8::is_ascii_digit);
    let (area, group, serial) = (&digits[..3], &digits[3..5], &digits[5..]);
    let given = area != b"000" && area != b"666" && a != b'9' && group != b"00" && serial != b"0000";
    written && given && digits != *OF_A_PURSE
}
