//! Parses ids, and computes short digests of texts.

use anyhow::{Context, Result, ensure};

/// Parses an id of 32 hexadecimal digits.
pub fn hex_id(text: &str) -> Result<u128> {
    ensure!(text.len() == 32, "{text:?} is no id of 32 hexadecimal digits");
    u128::from_str_radix(text, 16).with_context(|| format!("{text:?} is no id of 32 hexadecimal digits"))
}

/// Decodes hexadecimal digits, replacing the content of `out`. With `data_encoding`, which the local profile optimises
/// for size, this took a quarter of a check.
pub(crate) fn unhex(text: &str, out: &mut Vec<u8>) -> Result<()> {
    let (pairs, rest) = text.as_bytes().as_chunks::<2>();
    ensure!(rest.is_empty(), "an odd number of hexadecimal digits");
    let is_valid = text.bytes().fold(true, |all, digit| all & matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
    ensure!(is_valid, "no hexadecimal digits");
    let value = |digit: u8| (digit & 0xf) + 9 * (digit >> 6);
    out.clear();
    out.extend(pairs.iter().map(|[high, low]| (value(*high) << 4) | value(*low)));
    Ok(())
}

/// Returns the 64-bit FNV-1a hash by which texts are compared. One in 2^64 pairs of different texts compares equal.
pub fn digest(text: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3);
    text.iter().fold(0xcbf2_9ce4_8422_2325, step)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hex_ids_and_bytes_are_parsed_and_invalid_input_is_rejected() {
        assert_eq!(hex_id("000000000000000000000000000000ff").unwrap(), 255);
        assert!(hex_id("ff").is_err());
        let mut bytes = vec![9; 9];
        unhex("00ff10", &mut bytes).unwrap();
        assert_eq!(bytes, [0, 255, 16]);
        unhex("9ab0", &mut bytes).unwrap();
        assert_eq!(bytes, [0x9a, 0xb0]);
        assert!(["0g", "0A", "abc"].iter().all(|text| unhex(text, &mut bytes).is_err()));
    }

    #[test]
    fn digests_are_fnv_1a() {
        assert_eq!(digest(b""), 0xcbf2_9ce4_8422_2325);
        assert_eq!(digest(b"a"), 0xaf63_dc4c_8601_ec8c);
    }
}
