//! Seals rows: each entry in a block of entries with a key of its own, and all other rows with the cluster key.
//!
//! A block of entries at rest: [`EVENTS`], and the block, in each entry of which the content's ciphertext stands for salt and content.
//! The salts: table `ContentKey`, by the block's key and a number u8, [`SALTS`] of them in a row; zeros for a content that was erased.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::digest::{Context, SHA256};
use bytes::Bytes;
use hansard_domain::{Change, Key, Table, secrets};

use super::{HEAD, Sealer, TAG, closed, is_of};
use crate::engine::{EngineError, LONG_BYTES, View};
use crate::state::directory::{Keyspace, row_key};

const EVENTS: u8 = 0xf2;
pub(super) const SALT: usize = 32;
/// Salts in a row: so few that no row of them is long, as long rows may stand in files that are seldom written anew.
pub(super) const SALTS: usize = 24;
const _: () = assert!(HEAD + SALTS * SALT + TAG < LONG_BYTES);

/// How often an entry is looked for again that was erased while it was read.
const ATTEMPTS: usize = 4;

/// The key of the one content that has this salt. It is used once, so its nonce need not be another each time.
pub(super) fn key_of(salt: &[u8]) -> LessSafeKey {
    let mut hash = Context::new(&SHA256);
    hash.update(b"hansard content");
    hash.update(salt);
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, hash.finish().as_ref()).expect("a hash has 32 bytes"))
}

pub(super) fn once() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

pub(super) fn place(table: u8, key: &[u8]) -> Vec<u8> {
    [&[table], key].concat()
}

fn salts_key(events: &[u8], number: usize) -> Vec<u8> {
    [events, &[u8::try_from(number).expect("block size is bounded")]].concat()
}

/// Whether a row is a sealed block of entries: without the salts nobody reads it.
pub(crate) fn is_sealed_block(row: &[u8]) -> bool {
    row.first() == Some(&EVENTS)
}

/// A row for the engine: table, key, value.
type Put<'a> = dyn FnMut(u8, &[u8], Vec<u8>) + 'a;

impl Sealer {
    /// Changes of tables as the engine gets them.
    pub(crate) fn seal_changes(&self, changes: Vec<Change>) -> Vec<Change> {
        let mut sealed = Vec::with_capacity(changes.len() + 8);
        for change in changes {
            match &change.value {
                Some(value) if !self.bare[change.table as usize] => {
                    self.seal_row(change.table as u8, &change.key, value, &mut |table, key, value| {
                        let table = if table == change.table as u8 { change.table } else { Table::ContentKey };
                        sealed.push(Change { table, key: Key::new(key), value: Some(value.into()) });
                    });
                }
                _ => sealed.push(change),
            }
        }
        sealed
    }

    /// One row, and the rows of salts that belong to it.
    pub(crate) fn seal_row(&self, table: u8, key: &[u8], value: &[u8], put: &mut Put<'_>) {
        if self.bare[usize::from(table)] {
            return put(table, key, value.to_vec());
        }
        let is_event = table == Table::Event as u8;
        match is_event.then(|| self.seal_events(value)).flatten() {
            Some((block, salts)) => {
                put(table, key, block);
                for (number, salts) in salts.chunks(SALTS * SALT).enumerate() {
                    let (table, key) = (Table::ContentKey as u8, salts_key(key, number));
                    put(table, &key, self.seal(&place(table, &key), salts));
                }
            }
            None => put(table, key, self.seal(&place(table, key), value)),
        }
    }

    /// A block of entries without its salts, and these.
    fn seal_events(&self, block: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
        let entries = secrets(block).ok()?;
        let mut salts = Vec::with_capacity(SALT * entries.len());
        let mut out = Vec::with_capacity(1 + block.len());
        out.push(EVENTS);
        out.extend_from_slice(&block[..entries.first()?.entry.start - 4]);
        for entry in entries {
            let start = out.len();
            out.extend_from_slice(&[0; 4]);
            match entry.salt {
                Some(at) => {
                    let (salt, content) = block[at..entry.entry.end].split_at_checked(SALT)?;
                    out.extend_from_slice(&block[entry.entry.start..at]);
                    let begin = out.len();
                    out.extend_from_slice(content);
                    let sealed = key_of(salt).seal_in_place_separate_tag(once(), Aad::empty(), &mut out[begin..]);
                    out.extend_from_slice(sealed.expect("within the cipher's size limit").as_ref());
                    salts.extend_from_slice(salt);
                }
                None => {
                    out.extend_from_slice(&block[entry.entry]);
                    salts.extend_from_slice(&[0; SALT]);
                }
            }
            let len = u32::try_from(out.len() - start - 4).expect("content is bounded");
            out[start..start + 4].copy_from_slice(&len.to_be_bytes());
        }
        Some((out, salts))
    }

    /// The value of a row as it was before it was sealed; nothing if it was not.
    pub(crate) fn open_row(
        &self,
        view: &dyn View,
        keyspace: Keyspace,
        (table, key): (u8, &[u8]),
        row: &[u8],
    ) -> Result<Option<Vec<u8>>, EngineError> {
        if self.bare[usize::from(table)] {
            return Ok(None);
        }
        match row.first() {
            Some(&EVENTS) => {}
            Some(&super::SEALED) => return self.unseal(&place(table, key), row).map(Some),
            _ => return Ok(None),
        }
        if let Some(block) = self.open_events(view, keyspace, key, row)? {
            return Ok(Some(block));
        }
        for _ in 0..ATTEMPTS {
            // A salt was erased after the row was read: by now the row says so.
            let Some(row) = view.get(&row_key(keyspace, table, key))? else { break };
            if let Some(block) = self.open_events(view, keyspace, key, &row)? {
                return Ok(Some(block));
            }
        }
        Err(closed("content whose key is missing"))
    }

    /// The block; nothing if a salt that it needs is gone.
    fn open_events(
        &self,
        view: &dyn View,
        keyspace: Keyspace,
        key: &[u8],
        row: &[u8],
    ) -> Result<Option<Vec<u8>>, EngineError> {
        let block = &row[1..];
        let entries = secrets(block).map_err(|_| closed("a block of entries"))?;
        let first = entries.first().map_or(block.len(), |entry| entry.entry.start - 4);
        let mut out = Vec::with_capacity(block.len() + SALT * entries.len());
        out.extend_from_slice(&block[..first]);
        let mut salts = Vec::new();
        for (number, entry) in entries.into_iter().enumerate() {
            if number % SALTS == 0 {
                let (table, key) = (Table::ContentKey as u8, salts_key(key, number / SALTS));
                let Some(row) = view.get(&row_key(keyspace, table, &key))? else { return Ok(None) };
                salts = self.unseal(&place(table, &key), &row)?;
            }
            let start = out.len();
            out.extend_from_slice(&[0; 4]);
            match entry.salt {
                Some(at) => {
                    let from = number % SALTS * SALT;
                    let salt = salts.get(from..from + SALT).filter(|salt| salt.iter().any(|byte| *byte != 0));
                    let Some(salt) = salt else { return Ok(None) };
                    out.extend_from_slice(&block[entry.entry.start..at]);
                    out.extend_from_slice(salt);
                    let mut content = block[at..entry.entry.end].to_vec();
                    let opened = key_of(salt).open_in_place(once(), Aad::empty(), &mut content);
                    out.extend_from_slice(opened.map_err(|_| closed("an entry's content"))?);
                }
                None => out.extend_from_slice(&block[entry.entry]),
            }
            let len = u32::try_from(out.len() - start - 4).expect("content is bounded");
            out[start..start + 4].copy_from_slice(&len.to_be_bytes());
        }
        Ok(Some(out))
    }

    /// A row, sealed with the newest key, and what belongs to it, unless it is so already.
    pub(super) fn seal_again(&self, table: u8, key: &[u8], row: &[u8], put: &mut Put<'_>) -> Result<(), EngineError> {
        let wrapped = table == Table::ContentKey as u8;
        if !wrapped && (self.bare[usize::from(table)] || is_sealed_block(row)) || is_of(row, self.newest) {
            return Ok(());
        }
        if row.first() == Some(&super::SEALED) {
            let place = place(table, key);
            put(table, key, self.seal(&place, &self.unseal(&place, row)?));
        } else {
            self.seal_row(table, key, row, put);
        }
        Ok(())
    }
}

/// What a read gave, opened.
pub(crate) fn opened(
    sealer: Option<&Sealer>,
    view: &dyn View,
    keyspace: Keyspace,
    place: (u8, &[u8]),
    row: Option<Bytes>,
) -> Result<Option<Bytes>, EngineError> {
    let (Some(sealer), Some(row)) = (sealer, &row) else { return Ok(row) };
    Ok(Some(sealer.open_row(view, keyspace, place, row)?.map_or_else(|| row.clone(), Bytes::from)))
}
