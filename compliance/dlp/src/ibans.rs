//! Detects international bank account numbers (IBANs).

use crate::numbers::can_start_at;

const MAX_LEN: usize = 34;

/// Lowercase country codes and their IBAN lengths, from the IBAN registry.
const LENGTHS: [(&[u8; 2], usize); 88] = [
    (b"ad", 24),
    (b"ae", 23),
    (b"al", 28),
    (b"at", 20),
    (b"az", 28),
    (b"ba", 20),
    (b"be", 16),
    (b"bg", 22),
    (b"bh", 22),
    (b"bi", 27),
    (b"br", 29),
    (b"by", 28),
    (b"ch", 21),
    (b"cr", 22),
    (b"cy", 28),
    (b"cz", 24),
    (b"de", 22),
    (b"dj", 27),
    (b"dk", 18),
    (b"do", 28),
    (b"ee", 20),
    (b"eg", 29),
    (b"es", 24),
    (b"fi", 18),
    (b"fk", 18),
    (b"fo", 18),
    (b"fr", 27),
    (b"gb", 22),
    (b"ge", 22),
    (b"gi", 23),
    (b"gl", 18),
    (b"gr", 27),
    (b"gt", 28),
    (b"hn", 28),
    (b"hr", 21),
    (b"hu", 28),
    (b"ie", 22),
    (b"il", 23),
    (b"iq", 23),
    (b"is", 26),
    (b"it", 27),
    (b"jo", 30),
    (b"kw", 30),
    (b"kz", 20),
    (b"lb", 28),
    (b"lc", 32),
    (b"li", 21),
    (b"lt", 20),
    (b"lu", 20),
    (b"lv", 21),
    (b"ly", 25),
    (b"mc", 27),
    (b"md", 24),
    (b"me", 22),
    (b"mk", 19),
    (b"mn", 20),
    (b"mr", 27),
    (b"mt", 31),
    (b"mu", 30),
    (b"ni", 28),
    (b"nl", 18),
    (b"no", 15),
    (b"om", 23),
    (b"pk", 24),
    (b"pl", 28),
    (b"ps", 29),
    (b"pt", 25),
    (b"qa", 29),
    (b"ro", 24),
    (b"rs", 22),
    (b"ru", 33),
    (b"sa", 24),
    (b"sc", 31),
    (b"sd", 18),
    (b"se", 24),
    (b"si", 19),
    (b"sk", 24),
    (b"sm", 27),
    (b"so", 23),
    (b"st", 25),
    (b"sv", 28),
    (b"tl", 23),
    (b"tn", 24),
    (b"tr", 26),
    (b"ua", 29),
    (b"va", 22),
    (b"vg", 24),
    (b"xk", 20),
];

/// Counts the IBANs in a normalised text.
pub(crate) fn count_ibans(text: &[u8]) -> usize {
    let (mut found, mut at) = (0, 0);
    while let Some(next) = text[at..].windows(4).position(is_head) {
        at += next;
        let end = if can_start_at(text, at) { iban_end(text, at) } else { None };
        found += usize::from(end.is_some());
        at = end.unwrap_or(at + 1);
    }
    found
}

/// Whether the bytes look like a country code followed by two check digits.
fn is_head(four: &[u8]) -> bool {
    four[..2].iter().all(u8::is_ascii_lowercase) && four[2..].iter().all(u8::is_ascii_digit)
}

/// Returns the end offset of the IBAN at `start`, if any. It may be written without separators or in groups of four.
fn iban_end(text: &[u8], start: usize) -> Option<usize> {
    let country = text.get(start..start + 2)?;
    let place = LENGTHS.binary_search_by(|(known, _)| known.as_slice().cmp(country)).ok()?;
    let len = LENGTHS[place].1;
    let separator = text.get(start + 4).copied().filter(|byte| matches!(byte, b' ' | b'-' | b'.'));
    let (mut number, mut at) = ([0; MAX_LEN], start);
    for (count, place) in number[..len].iter_mut().enumerate() {
        if let Some(separator) = separator.filter(|_| count > 0 && count % 4 == 0) {
            text.get(at).filter(|byte| **byte == separator)?;
            at += 1;
        }
        *place = *text.get(at).filter(|byte| byte.is_ascii_alphanumeric())?;
        at += 1;
    }
    let ends = !text.get(at).is_some_and(u8::is_ascii_alphanumeric);
    (ends && has_valid_checksum(&number[..len])).then_some(at)
}

/// Verifies the mod-97 checksum: with the first four characters moved to the end, and letters counted from 10, the
/// remainder must be 1.
fn has_valid_checksum(number: &[u8]) -> bool {
    let (head, account) = number.split_at(4);
    let remainder = account.iter().chain(head).fold(0, |remainder: u32, byte| match byte {
        b'0'..=b'9' => (remainder * 10 + u32::from(byte - b'0')) % 97,
        letter => (remainder * 100 + u32::from(letter - b'a') + 10) % 97,
    });
    remainder == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn country_table_is_sorted_and_within_max_length() {
        assert!(LENGTHS.is_sorted_by(|(one, _), (next, _)| one < next));
        assert!(LENGTHS.iter().all(|(_, len)| *len <= MAX_LEN));
    }
}
