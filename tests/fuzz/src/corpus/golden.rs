//! Reads the formats' golden files as seed inputs.

use data_encoding::HEXLOWER;

/// Decodes a golden file that holds a single value, over one or more lines.
pub(crate) fn decode_hex(hex: &str) -> Vec<u8> {
    let digits: Vec<u8> = hex.bytes().filter(u8::is_ascii_hexdigit).collect();
    HEXLOWER.decode(&digits).expect("golden files are hexadecimal")
}

/// Decodes a golden file with one value at the end of each line. Yields each line's label and value.
pub(crate) fn lines(file: &str) -> impl Iterator<Item = (&str, Vec<u8>)> {
    file.lines().filter_map(|line| line.rsplit_once(' ')).map(|(name, hex)| (name, decode_hex(hex)))
}

/// Like [`lines`], without the labels.
pub(crate) fn values(file: &str) -> Vec<Vec<u8>> {
    lines(file).map(|(_, value)| value).collect()
}
