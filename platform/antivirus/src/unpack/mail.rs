//! Decodes e-mail attachments: base64 and quoted-printable, as announced by a header, and uuencode.
//!
//! Only the `Content-Transfer-Encoding` header is detected, so the nesting of MIME parts, e-mails and mailboxes does
//! not matter. A decoder's input starts with the line that announces the encoding, or with the line break before it.

use super::part::{Input, NextStep, Step, Unpacker};

const HEADER: &[u8] = b"content-transfer-encoding";

/// Returns a decoder for the body if `line` is a header that announces base64 or quoted-printable.
pub(super) fn body_decoder(line: &[u8]) -> Option<Body> {
    let (name, rest) = line.split_at_checked(HEADER.len())?;
    if !name.eq_ignore_ascii_case(HEADER) {
        return None;
    }
    let value = rest.trim_ascii_start().strip_prefix(b":")?;
    // A line that starts with a space or tab continues the previous line.
    let end = value.windows(2).position(|two| two[0] == b'\n' && !matches!(two[1], b' ' | b'\t'));
    let value = &value[..end.unwrap_or(value.len())];
    let mentions = |word: &[u8]| value.windows(word.len()).any(|part| part.eq_ignore_ascii_case(word));
    let encoding = if mentions(b"base64") {
        Encoding::Base64(Sextets::default())
    } else {
        mentions(b"quoted-printable").then_some(Encoding::Quoted(Escape::None))?
    };
    Some(Body { line_ends: 0, encoding })
}

/// Returns whether `line` is the `begin` line of a uuencoded file, which gives its permissions and name.
pub(super) fn begins_uuencoded(line: &[u8]) -> bool {
    matches!(line.strip_prefix(b"begin "), Some([b'0'..=b'7', b'0'..=b'7', b'0'..=b'7', b'0'..=b'7' | b' ', ..]))
}

/// Combines groups of six bits into bytes.
#[derive(Default)]
struct Sextets {
    bits: u16,
    count: u8,
}

impl Sextets {
    fn add(&mut self, sextet: u8) -> Option<u8> {
        (self.bits, self.count) = ((self.bits << 6) | u16::from(sextet), self.count + 6);
        self.count = self.count.checked_sub(8)?;
        Some((self.bits >> self.count) as u8)
    }
}

/// Skips the remaining headers, and decodes the body that follows them.
pub(super) struct Body {
    /// The number of consecutive line breaks. Two of them end the headers.
    line_ends: u8,
    encoding: Encoding,
}

enum Encoding {
    Base64(Sextets),
    Quoted(Escape),
}

/// The part of an escape such as `=C4`, or of a soft line break, that has been read.
#[derive(Clone, Copy)]
enum Escape {
    None,
    Sign,
    Digit(u8),
}

impl Body {
    fn decode(&mut self, symbol: u8) -> Option<u8> {
        match &mut self.encoding {
            Encoding::Base64(sextets) => sextets.add(match symbol {
                b'A'..=b'Z' => symbol - b'A',
                b'a'..=b'z' => symbol - b'a' + 26,
                b'0'..=b'9' => symbol - b'0' + 52,
                b'+' => 62,
                b'/' => 63,
                // Padding ends a group of four characters. It is ignored after the first character, where it is
                // invalid.
                b'=' if sextets.count != 6 => {
                    sextets.count = 0;
                    return None;
                }
                _ => return None,
            }),
            Encoding::Quoted(escape) => {
                let digit = char::from(symbol).to_digit(16).map(|digit| digit as u8);
                let byte;
                (*escape, byte) = match (*escape, symbol, digit) {
                    (_, b'=', _) | (Escape::Sign, b' ' | b'\t' | b'\r', _) => (Escape::Sign, None),
                    (Escape::Sign, b'\n', _) => (Escape::None, None),
                    (Escape::Sign, _, Some(high)) => (Escape::Digit(high), None),
                    (Escape::Digit(high), _, Some(low)) => (Escape::None, Some((high << 4) | low)),
                    _ => (Escape::None, Some(symbol)),
                };
                byte
            }
        }
    }
}

impl Unpacker for Body {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        let mut step = Step::default();
        for &symbol in input.bytes.iter().take(output.len()) {
            step.consumed += 1;
            match (self.line_ends, symbol) {
                // A zero byte means binary data. Decoding it as text would corrupt any archive in it.
                (_, 0) if matches!(self.encoding, Encoding::Quoted(_)) => {
                    return Some(Step { next: NextStep::End, ..step });
                }
                (2, _) => {
                    if let Some(byte) = self.decode(symbol) {
                        output[step.produced] = byte;
                        step.produced += 1;
                    }
                }
                (_, b'\r') => {}
                (_, b'\n') => self.line_ends += 1,
                _ => self.line_ends = 0,
            }
        }
        Some(step)
    }

    fn may_end(&self) -> bool {
        true
    }
}

/// Decodes uuencoded lines. The first character of each line gives its decoded length.
#[derive(Default)]
pub(super) struct Uuencoded {
    has_begun: bool,
    /// The number of bytes that the current line has yet to produce, or `None` at the start of a line.
    remaining: Option<u8>,
    sextets: Sextets,
}

impl Unpacker for Uuencoded {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        let mut step = Step::default();
        for &symbol in input.bytes.iter().take(output.len()) {
            step.consumed += 1;
            match (self.remaining, symbol) {
                (_, b'\n') => (self.remaining, self.sextets) = (None, Sextets::default()),
                (_, b'\r') | (Some(0), _) => {}
                (None, _) if !self.has_begun => (self.has_begun, self.remaining) = (true, Some(0)),
                (None, b'!'..=b'_') => self.remaining = Some(symbol - b' '),
                (None, _) => return Some(Step { next: NextStep::End, ..step }),
                (Some(remaining), _) => {
                    if let Some(byte) = self.sextets.add(symbol.wrapping_sub(b' ') & 0x3f) {
                        output[step.produced] = byte;
                        (step.produced, self.remaining) = (step.produced + 1, Some(remaining - 1));
                    }
                }
            }
        }
        Some(step)
    }

    fn may_end(&self) -> bool {
        true
    }
}
