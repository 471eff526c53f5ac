//! The words that mutations insert into any text, in addition to those of its target.

/// Numbers that parsers often mishandle.
pub(crate) const NUMBERS: [&str; 16] = [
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
pub(crate) const PIECES: [&str; 20] = [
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
