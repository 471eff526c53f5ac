//! Writes uncompressed ZIP archives, with which a scanner is tested.

/// Builds the headers and the central directory of an archive. The caller supplies the members' content.
pub(crate) struct Archive {
    bytes: u64,
    directory: Vec<u8>,
    members: u16,
}

pub(crate) struct Member<'a> {
    pub(crate) name: &'a str,
    pub(crate) bytes: u32,
    pub(crate) crc: u32,
    /// Whether the member is flagged as password-protected.
    pub(crate) encrypted: bool,
}

impl Archive {
    pub(crate) fn new() -> Self {
        Self { bytes: 0, directory: Vec::new(), members: 0 }
    }

    /// Adds a member, and returns the local header that must precede its content.
    pub(crate) fn member(&mut self, member: &Member<'_>) -> Vec<u8> {
        let Member { name, bytes, crc, encrypted } = member;
        let mut common = Vec::new();
        // Version 2.0, the flags, method "stored", and a date in 2026.
        [20, u16::from(*encrypted), 0, 0, 0x5c21].iter().for_each(|part: &u16| common.extend(part.to_le_bytes()));
        [*crc, *bytes, *bytes].iter().for_each(|part| common.extend(part.to_le_bytes()));
        common.extend((name.len() as u16).to_le_bytes());
        common.extend([0; 2]);
        self.directory.extend(*b"PK\x01\x02\x14\x00");
        self.directory.extend(&common);
        self.directory.extend([0; 10]);
        self.directory.extend((self.bytes as u32).to_le_bytes());
        self.directory.extend(name.as_bytes());
        let head = [&b"PK\x03\x04"[..], &common, name.as_bytes()].concat();
        self.bytes += head.len() as u64 + u64::from(*bytes);
        self.members += 1;
        head
    }

    /// Returns the central directory and the end record, which follow the last member.
    pub(crate) fn end(mut self) -> Vec<u8> {
        let length = self.directory.len() as u32;
        self.directory.extend(*b"PK\x05\x06\0\0\0\0");
        self.directory.extend(self.members.to_le_bytes());
        self.directory.extend(self.members.to_le_bytes());
        self.directory.extend(length.to_le_bytes());
        self.directory.extend((self.bytes as u32).to_le_bytes());
        self.directory.extend([0; 2]);
        self.directory
    }
}

/// Builds an archive that contains one file.
pub(crate) fn single_file(name: &str, content: &[u8], encrypted: bool) -> Vec<u8> {
    let mut archive = Archive::new();
    let member = Member { name, bytes: content.len() as u32, crc: crc32(content), encrypted };
    [archive.member(&member), content.to_vec(), archive.end()].concat()
}

/// Computes the CRC-32 that ZIP, 7z and xz use.
pub(crate) fn crc32(bytes: &[u8]) -> u32 {
    !bytes.iter().fold(!0, |sum, byte| zero_byte(sum ^ u32::from(*byte)))
}

/// Computes the CRC-32 of `count` zero bytes in logarithmic time. A zero byte transforms the CRC linearly, so the
/// transformation's matrix can be squared repeatedly.
pub(crate) fn crc32_of_zeros(mut count: u64) -> u32 {
    let mut step: [u32; 32] = std::array::from_fn(|bit| zero_byte(1 << bit));
    let mut sum = !0;
    while count > 0 {
        if count & 1 == 1 {
            sum = apply(&step, sum);
        }
        step = step.map(|column| apply(&step, column));
        count >>= 1;
    }
    !sum
}

fn zero_byte(sum: u32) -> u32 {
    (0..8).fold(sum, |sum, _| sum >> 1 ^ if sum & 1 == 1 { 0xedb8_8320 } else { 0 })
}

fn apply(step: &[u32; 32], sum: u32) -> u32 {
    step.iter().zip(0..).filter(|(_, bit)| sum >> bit & 1 == 1).fold(0, |all, (column, _)| all ^ column)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crc32_matches_check_value_and_zero_shortcut() {
        assert_eq!(crc32(b"123456789"), 0xcbf4_3926);
        for count in [0, 1, 2, 255, 100_000] {
            assert_eq!(crc32_of_zeros(count), crc32(&vec![0; count as usize]), "{count}");
        }
    }
}
