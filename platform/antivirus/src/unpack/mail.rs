//! Decodes e-mail attachments: base64 and quoted-printable, as announced by a header, and uuencode.
//!
//! Only that header is looked for, so it does not matter how parts, e-mails and mailboxes lie within each other. The
//! decoders get the line that has announced them, too, from its first byte or from the end of the line before.

use super::part::{Input, NextStep, Step, Unpacker};

const HEADER: &[u8] = b"content-transfer-encoding";

/// The decoder of the body, if this line of a header says that it is encoded.
pub(super) fn body_behind(line: &[u8]) -> Option<Body> {
    let (name, rest) = line.split_at_checked(HEADER.len())?;
    if !name.eq_ignore_ascii_case(HEADER) {
        return None;
    }
    let value = rest.trim_ascii_start().strip_prefix(b":")?;
    // A line that begins with a blank continues the one before.
    let end = value.windows(2).position(|two| two[0] == b'\n' && !matches!(two[1], b' ' | b'\t'));
    let value = &value[..end.unwrap_or(value.len())];
    let names = |word: &[u8]| value.windows(word.len()).any(|part| part.eq_ignore_ascii_case(word));
    let encoding = if names(b"base64") {
        Encoding::Base64(Sextets::default())
    } else {
        names(b"quoted-printable").then_some(Encoding::Quoted(Escape::None))?
    };
    Some(Body { line_ends: 0, encoding })
}

/// Whether this is the line before a uuencoded file: its permissions and name.
pub(super) fn begins_uuencoded(line: &[u8]) -> bool {
    matches!(line.strip_prefix(b"begin "), Some([b'0'..=b'7', b'0'..=b'7', b'0'..=b'7', b'0'..=b'7' | b' ', ..]))
}

/// Joins groups of six bits to bytes.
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

/// The rest of a header, and the body behind it.
pub(super) struct Body {
    /// How many have followed each other. The second ends the header.
    line_ends: u8,
    encoding: Encoding,
}

enum Encoding {
    Base64(Sextets),
    Quoted(Escape),
}

/// How much of `=C4` or of a soft line break has come.
#[derive(Clone, Copy)]
enum Escape {
    None,
    Sign,
    Digit(u8),
}

impl Body {
    fn decode(&mut self, letter: u8) -> Option<u8> {
        match &mut self.encoding {
            Encoding::Base64(sextets) => sextets.add(match letter {
                b'A'..=b'Z' => letter - b'A',
                b'a'..=b'z' => letter - b'a' + 26,
                b'0'..=b'9' => letter - b'0' + 52,
                b'+' => 62,
                b'/' => 63,
                // Padding ends a group of four, where there can be any.
                b'=' if sextets.count != 6 => {
                    sextets.count = 0;
                    return None;
                }
                _ => return None,
            }),
            Encoding::Quoted(escape) => {
                let digit = char::from(letter).to_digit(16).map(|digit| digit as u8);
                let byte;
                (*escape, byte) = match (*escape, letter, digit) {
                    (_, b'=', _) | (Escape::Sign, b' ' | b'\t' | b'\r', _) => (Escape::Sign, None),
                    (Escape::Sign, b'\n', _) => (Escape::None, None),
                    (Escape::Sign, _, Some(high)) => (Escape::Digit(high), None),
                    (Escape::Digit(high), _, Some(low)) => (Escape::None, Some((high << 4) | low)),
                    _ => (Escape::None, Some(letter)),
                };
                byte
            }
        }
    }
}

impl Unpacker for Body {
    fn step(&mut self, input: Input<'_>, piece: &mut [u8]) -> Option<Step> {
        let mut step = Step::default();
        for &letter in input.bytes.iter().take(piece.len()) {
            step.taken += 1;
            match (self.line_ends, letter) {
                // This is no text any more, and an archive in it would come out damaged.
                (_, 0) if matches!(self.encoding, Encoding::Quoted(_)) => {
                    return Some(Step { then: NextStep::End, ..step });
                }
                (2, _) => {
                    if let Some(byte) = self.decode(letter) {
                        piece[step.given] = byte;
                        step.given += 1;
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

/// Lines of which the first letter says how many bytes they have.
#[derive(Default)]
pub(super) struct Uuencoded {
    has_begun: bool,
    /// Bytes that this line has yet to give; none at its beginning.
    left: Option<u8>,
    sextets: Sextets,
}

impl Unpacker for Uuencoded {
    fn step(&mut self, input: Input<'_>, piece: &mut [u8]) -> Option<Step> {
        let mut step = Step::default();
        for &letter in input.bytes.iter().take(piece.len()) {
            step.taken += 1;
            match (self.left, letter) {
                (_, b'\n') => (self.left, self.sextets) = (None, Sextets::default()),
                (_, b'\r') | (Some(0), _) => {}
                (None, _) if !self.has_begun => (self.has_begun, self.left) = (true, Some(0)),
                (None, b'!'..=b'_') => self.left = Some(letter - b' '),
                (None, _) => return Some(Step { then: NextStep::End, ..step }),
                (Some(left), _) => {
                    if let Some(byte) = self.sextets.add(letter.wrapping_sub(b' ') & 0x3f) {
                        piece[step.given] = byte;
                        (step.given, self.left) = (step.given + 1, Some(left - 1));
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
