//! Which hashes of the record's tree are stored in [`crate::Table::Subtree`], and under which keys.

/// Heights whose subtrees are stored: as far apart as the levels of C2SP tiles.
pub(crate) const STORED_EVERY: u32 = 8;

/// The key of a subtree that is stored.
pub(crate) fn key(height: u32, index: u64) -> [u8; 9] {
    let mut key = [0; 9];
    key[0] = height as u8;
    key[1..].copy_from_slice(&index.to_be_bytes());
    key
}
