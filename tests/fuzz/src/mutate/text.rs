//! Token-level mutations of text, such as JSON, JWTs, TOML and ids.

use std::ops::Range;

use super::MAX_INPUT;
use crate::rng::InputRng;

/// Numbers that parsers often mishandle.
const NUMBERS: [&str; 16] = [
    "0",
    "-0",
    "-1",
    "1e400",
    "1e-400",
    "0.5",
    "00",
    "+1",
    "9223372036854775807",
    "9223372036854775808",
    "-9223372036854775808",
    "18446744073709551615",
    "18446744073709551616",
    "340282366920938463463374607431768211456",
    "NaN",
    "\"Infinity\"",
];

/// Fragments that parsers often mishandle.
const PIECES: [&str; 20] = [
    "\u{0}",
    "\"",
    "\\",
    "\\u0000",
    "\\ud800",
    "\\ud83d\\ude00",
    "\u{e9}",
    "\u{1f600}",
    "\u{feff}",
    "\n",
    "\r",
    "null",
    "true",
    "{}",
    "[]",
    "[{}]",
    ",",
    ":",
    "-",
    ".",
];

/// Applies one random mutation.
pub(super) fn step(input: &mut Vec<u8>, words: &[&str], rng: &mut InputRng) {
    let tokens = tokens(input);
    let Some(token) = (!tokens.is_empty()).then(|| rng.one_of(&tokens).clone()) else {
        input.extend_from_slice(rng.one_of(&PIECES).as_bytes());
        return;
    };
    let other = input[rng.one_of(&tokens).clone()].to_vec();
    match rng.below(9) {
        0 => drop(input.drain(token)),
        1 => drop(input.splice(token, other)),
        2 => drop(input.splice(token.end..token.end, other)),
        3 => drop(input.splice(token, rng.one_of(&NUMBERS).bytes())),
        4 => drop(input.splice(token.start..token.start, rng.one_of(&PIECES).bytes())),
        5 if !words.is_empty() => drop(input.splice(token, rng.one_of(words).bytes())),
        6 => nest(input, token, rng),
        7 => lengthen(input, token, rng),
        _ => double_between(input, token, rng),
    }
}

/// Wraps a token in one or many pairs of brackets.
fn nest(input: &mut Vec<u8>, token: Range<usize>, rng: &mut InputRng) {
    let depth = 1 << rng.below(12);
    let (open, close) = *rng.one_of(&[("[", "]"), ("{\"a\":", "}"), ("(", ")")]);
    let inner = input[token.clone()].to_vec();
    let nested = [open.repeat(depth).as_bytes(), &inner, close.repeat(depth).as_bytes()].concat();
    input.splice(token, nested);
}

/// Repeats a token many times.
fn lengthen(input: &mut Vec<u8>, token: Range<usize>, rng: &mut InputRng) {
    let piece = input[token.clone()].to_vec();
    let times = rng.small(MAX_INPUT / piece.len());
    input.splice(token, piece.repeat(times.max(1)));
}

/// Duplicates a span that starts at a token, such as a key and its value.
fn double_between(input: &mut Vec<u8>, token: Range<usize>, rng: &mut InputRng) {
    let until = (token.end + rng.small(64)).min(input.len());
    let piece = input[token.start..until].to_vec();
    input.splice(until..until, piece);
}

/// Splits the input into runs of letters and digits, and single other bytes.
fn tokens(input: &[u8]) -> Vec<Range<usize>> {
    let mut tokens = Vec::new();
    let mut start = 0;
    for at in 1..=input.len() {
        let word = |byte: u8| byte.is_ascii_alphanumeric() || byte >= 0x80;
        if at == input.len() || !(word(input[at]) && word(input[at - 1])) {
            tokens.push(start..at);
            start = at;
        }
    }
    tokens
}
