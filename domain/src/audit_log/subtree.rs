//! Defines which hashes of the audit log's Merkle tree are stored in [`crate::Table::Subtree`], and their keys.

/// Subtree hashes are stored at heights that are multiples of this, like the levels of C2SP tiles.
pub(crate) const STORED_EVERY: u32 = 8;

pub(crate) fn key(height: u32, index: u64) -> [u8; 9] {
    let mut key = [0; 9];
    key[0] = height as u8;
    key[1..].copy_from_slice(&index.to_be_bytes());
    key
}
