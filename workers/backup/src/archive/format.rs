//! The format of archived history in a store.
//!
//! An object is a concatenation of encrypted pages, and its name ends with its SHA-256. It has no index, because the
//! shard's rows hold each page's position and key.
//!
//! A page is `version u8 ‖ AES-256-GCM(DEFLATE(rows))`. The version and the shard's id are the associated data. Each
//! key encrypts one page once, so the nonce is zero.

use std::io::{Read, Write};

use anyhow::{Context, Result, anyhow, ensure};
use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use data_encoding::HEXLOWER;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use hansard_domain::ShardId;
use hansard_domain::archive::object_folder;
use hansard_domain::bug::{self, Bug};
use hansard_node::PageAddress;
use hansard_runtime::Entropy;

const VERSION: u8 = 1;

/// The limit on a page's rows, in bytes. It is far above any page that fits in a Raft entry.
const MAX_PAGE_BYTES: usize = 4 << 20;

/// Whether an object has the hash that its name contains. This needs no key.
pub fn is_intact(name: &str, object: &[u8]) -> bool {
    name.rsplit('/').next() == Some(&sha256(object))
}

fn sha256(bytes: &[u8]) -> String {
    HEXLOWER.encode(digest(&SHA256, bytes).as_ref())
}

/// Encrypts each page with a new key. Returns the object, and the pages' addresses in the same order. The object
/// belongs in the stores of `site`.
pub(super) fn pack(
    shard: ShardId,
    site: &str,
    pages: &[Bytes],
    entropy: &dyn Entropy,
) -> Result<(Bytes, Vec<PageAddress>)> {
    let (mut object, mut addresses) = (Vec::new(), Vec::new());
    for rows in pages {
        ensure!(rows.len() <= MAX_PAGE_BYTES, "a page of {} bytes is too large to archive", rows.len());
        let mut key = [0; 32];
        if !bug::is(Bug::RecallReusesKey) {
            entropy.fill(&mut key);
        }
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(rows)?;
        let mut page = encoder.finish()?;
        let encrypted = cipher(&key).seal_in_place_append_tag(nonce(), associated_data(shard), &mut page);
        encrypted.map_err(|_| anyhow!("cannot encrypt a page"))?;
        let (offset, length) = (object.len() as u64, page.len() as u64 + 1);
        addresses.push(PageAddress { shard, object: String::new(), offset, length, key });
        object.push(VERSION);
        object.append(&mut page);
    }
    let name = object_folder(shard, site) + &sha256(&object);
    addresses.iter_mut().for_each(|address| address.object.clone_from(&name));
    Ok((object.into(), addresses))
}

/// Returns the rows of a page, given the bytes that a store returned for its range.
pub(super) fn open(address: &PageAddress, stored: &[u8]) -> Result<Bytes> {
    // A store returns a short range without an error.
    ensure!(stored.len() as u64 == address.length, "the object is truncated");
    let (version, encrypted) = stored.split_first().context("the page is empty")?;
    ensure!(*version == VERSION, "the page is damaged, or was written by a newer release");
    let mut buffer = encrypted.to_vec();
    let compressed = cipher(&address.key).open_in_place(nonce(), associated_data(address.shard), &mut buffer);
    let compressed = compressed.map_err(|_| anyhow!("the page is damaged"))?;
    let mut rows = Vec::new();
    DeflateDecoder::new(&*compressed).take(MAX_PAGE_BYTES as u64 + 1).read_to_end(&mut rows)?;
    ensure!(rows.len() <= MAX_PAGE_BYTES, "the page is too large");
    // The node's cache counts the length, not the capacity.
    rows.shrink_to_fit();
    Ok(rows.into())
}

/// Returns the rows of a page, given the whole object.
pub fn open_in(object: &[u8], address: &PageAddress) -> Result<Bytes> {
    let rest = object.get(address.offset as usize..).unwrap_or_default();
    open(address, rest.get(..address.length as usize).unwrap_or(rest))
}

fn cipher(key: &[u8; 32]) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).expect("the key has the length of the cipher's keys"))
}

fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; 12])
}

fn associated_data(shard: ShardId) -> Aad<Vec<u8>> {
    Aad::from([&[VERSION][..], shard.as_bytes()].concat())
}

#[cfg(test)]
mod tests {
    use hansard_runtime::OsEntropy;

    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);

    #[test]
    fn pages_are_compressed_and_each_has_its_own_key() {
        let pages = [Bytes::from("the same words ".repeat(1_000)), Bytes::from("the same words ".repeat(1_000))];
        let (object, addresses) = pack(SHARD, "", &pages, &OsEntropy).unwrap();
        assert!(object.len() < 1_000, "{} bytes", object.len());
        assert_ne!(addresses[0].key, addresses[1].key);
        for (address, rows) in addresses.iter().zip(pages) {
            assert!(is_intact(&address.object, &object) && !is_intact(&address.object, &object[1..]));
            assert_eq!(open_in(&object, address).unwrap(), rows);
        }
    }

    #[test]
    fn changed_truncated_or_misplaced_page_is_refused() {
        let (object, addresses) = pack(SHARD, "", &[Bytes::from_static(b"rows")], &OsEntropy).unwrap();
        let address = addresses[0].clone();
        for at in 0..object.len() {
            let mut changed = object.to_vec();
            changed[at] ^= 1;
            assert!(open_in(&changed, &address).is_err(), "byte {at}");
            assert!(open_in(&object[..at], &address).unwrap_err().to_string().contains("truncated"));
        }
        assert!(open_in(&object, &PageAddress { key: [0; 32], ..address.clone() }).is_err());
        assert!(open_in(&object, &PageAddress { shard: ShardId::META, ..address }).is_err());
    }

    #[test]
    fn golden_page_is_readable() {
        let object = HEXLOWER.decode(include_str!("../golden/page.hex").trim().as_bytes()).unwrap();
        let address =
            PageAddress { shard: SHARD, object: String::new(), offset: 0, length: object.len() as u64, key: [9; 32] };
        assert_eq!(open_in(&object, &address).unwrap(), "the rows of a page");
    }
}
