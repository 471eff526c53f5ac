//! Encrypts rows. Each entry in a block of entries has its own key, and all other rows use the cluster key.
//!
//! A stored block of entries is the byte [`EVENTS`], followed by the block with each entry's salt and content replaced
//! by the content's ciphertext. The salts are stored in the table `ContentKey`, [`SALTS_PER_ROW`] to a row, under the
//! block's key followed by a `u8` row number. The salt of erased content is all zeros.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::digest::{Context, SHA256};
use bytes::Bytes;
use hansard_domain::{Change, Key, Table, secrets};

use super::{Encryptor, HEAD, TAG, decryption_error, is_encrypted_with};
use crate::engine::{EngineError, MIN_BLOB_BYTES, View};
use crate::state::directory::{Keyspace, row_key};

const EVENTS: u8 = 0xf2;
pub(super) const SALT: usize = 32;
/// The number of salts per row. It keeps the rows too small for blob files, which are rarely rewritten.
pub(super) const SALTS_PER_ROW: usize = 24;
const _: () = assert!(HEAD + SALTS_PER_ROW * SALT + TAG < MIN_BLOB_BYTES);

/// The maximum number of retries when an entry is erased while it is being read.
const ATTEMPTS: usize = 4;

/// Derives the key for the content with this salt. Each key encrypts only one content, so a fixed nonce is safe.
pub(super) fn content_key(salt: &[u8]) -> LessSafeKey {
    let mut hash = Context::new(&SHA256);
    hash.update(b"hansard content");
    hash.update(salt);
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, hash.finish().as_ref()).expect("a hash has 32 bytes"))
}

pub(super) fn zero_nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

pub(super) fn associated_data(table: u8, key: &[u8]) -> Vec<u8> {
    [&[table], key].concat()
}

fn salts_key(events: &[u8], number: usize) -> Vec<u8> {
    [events, &[u8::try_from(number).expect("block size is bounded")]].concat()
}

/// Returns whether a row is an encrypted block of entries, which is unreadable without its salts.
pub(crate) fn is_encrypted_block(row: &[u8]) -> bool {
    row.first() == Some(&EVENTS)
}

/// A callback that receives the table, key and value of each row to write.
type Put<'a> = dyn FnMut(u8, &[u8], Vec<u8>) + 'a;

impl Encryptor {
    /// Encrypts changes for writing to the engine.
    pub(crate) fn encrypt_changes(&self, changes: Vec<Change>) -> Vec<Change> {
        let mut encrypted = Vec::with_capacity(changes.len() + 8);
        for change in changes {
            match &change.value {
                Some(value) if !self.unencrypted_tables[change.table as usize] => {
                    self.encrypt_row(change.table as u8, &change.key, value, &mut |table, key, value| {
                        let table = if table == change.table as u8 { change.table } else { Table::ContentKey };
                        encrypted.push(Change { table, key: Key::new(key), value: Some(value.into()) });
                    });
                }
                _ => encrypted.push(change),
            }
        }
        encrypted
    }

    /// Encrypts one row, and passes it to `put` together with its rows of salts, if any.
    pub(crate) fn encrypt_row(&self, table: u8, key: &[u8], value: &[u8], put: &mut Put<'_>) {
        if self.unencrypted_tables[usize::from(table)] {
            return put(table, key, value.to_vec());
        }
        let is_event = table == Table::Event as u8;
        match is_event.then(|| self.encrypt_events(value)).flatten() {
            Some((block, salts)) => {
                put(table, key, block);
                for (number, salts) in salts.chunks(SALTS_PER_ROW * SALT).enumerate() {
                    let (table, key) = (Table::ContentKey as u8, salts_key(key, number));
                    put(table, &key, self.encrypt(&associated_data(table, &key), salts));
                }
            }
            None => put(table, key, self.encrypt(&associated_data(table, key), value)),
        }
    }

    /// Encrypts a block of entries. Returns the block without its salts, and the salts.
    fn encrypt_events(&self, block: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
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
                    let tag =
                        content_key(salt).seal_in_place_separate_tag(zero_nonce(), Aad::empty(), &mut out[begin..]);
                    out.extend_from_slice(tag.expect("within the cipher's size limit").as_ref());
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

    /// Decrypts a row. Returns `None` if the row is not encrypted.
    pub(crate) fn decrypt_row(
        &self,
        view: &dyn View,
        keyspace: Keyspace,
        (table, key): (u8, &[u8]),
        row: &[u8],
    ) -> Result<Option<Vec<u8>>, EngineError> {
        if self.unencrypted_tables[usize::from(table)] {
            return Ok(None);
        }
        match row.first() {
            Some(&EVENTS) => {}
            Some(&super::ENCRYPTED_MARKER) => return self.decrypt(&associated_data(table, key), row).map(Some),
            _ => return Ok(None),
        }
        if let Some(block) = self.decrypt_events(view, keyspace, key, row)? {
            return Ok(Some(block));
        }
        for _ in 0..ATTEMPTS {
            // A salt was erased after the row was read. Read the row again, since it now marks that entry as erased.
            let Some(row) = view.get(&row_key(keyspace, table, key))? else { break };
            if let Some(block) = self.decrypt_events(view, keyspace, key, &row)? {
                return Ok(Some(block));
            }
        }
        Err(decryption_error("content whose key is missing"))
    }

    /// Decrypts a block of entries. Returns `None` if a required salt is missing.
    fn decrypt_events(
        &self,
        view: &dyn View,
        keyspace: Keyspace,
        key: &[u8],
        row: &[u8],
    ) -> Result<Option<Vec<u8>>, EngineError> {
        let block = &row[1..];
        let entries = secrets(block).map_err(|_| decryption_error("a block of entries"))?;
        let first = entries.first().map_or(block.len(), |entry| entry.entry.start - 4);
        let mut out = Vec::with_capacity(block.len() + SALT * entries.len());
        out.extend_from_slice(&block[..first]);
        let mut salts = Vec::new();
        for (number, entry) in entries.into_iter().enumerate() {
            if number % SALTS_PER_ROW == 0 {
                let (table, key) = (Table::ContentKey as u8, salts_key(key, number / SALTS_PER_ROW));
                let Some(row) = view.get(&row_key(keyspace, table, &key))? else { return Ok(None) };
                salts = self.decrypt(&associated_data(table, &key), &row)?;
            }
            let start = out.len();
            out.extend_from_slice(&[0; 4]);
            match entry.salt {
                Some(at) => {
                    let from = number % SALTS_PER_ROW * SALT;
                    let salt = salts.get(from..from + SALT).filter(|salt| salt.iter().any(|byte| *byte != 0));
                    let Some(salt) = salt else { return Ok(None) };
                    out.extend_from_slice(&block[entry.entry.start..at]);
                    out.extend_from_slice(salt);
                    let mut content = block[at..entry.entry.end].to_vec();
                    let plaintext = content_key(salt).open_in_place(zero_nonce(), Aad::empty(), &mut content);
                    out.extend_from_slice(plaintext.map_err(|_| decryption_error("an entry's content"))?);
                }
                None => out.extend_from_slice(&block[entry.entry]),
            }
            let len = u32::try_from(out.len() - start - 4).expect("content is bounded");
            out[start..start + 4].copy_from_slice(&len.to_be_bytes());
        }
        Ok(Some(out))
    }

    /// Re-encrypts a row with the newest key, and passes the resulting rows to `put`. Does nothing if the row needs no
    /// change.
    pub(super) fn reencrypt_row(
        &self,
        table: u8,
        key: &[u8],
        row: &[u8],
        put: &mut Put<'_>,
    ) -> Result<(), EngineError> {
        let is_salts_row = table == Table::ContentKey as u8;
        if !is_salts_row && (self.unencrypted_tables[usize::from(table)] || is_encrypted_block(row))
            || is_encrypted_with(row, self.newest)
        {
            return Ok(());
        }
        if row.first() == Some(&super::ENCRYPTED_MARKER) {
            let associated_data = associated_data(table, key);
            put(table, key, self.encrypt(&associated_data, &self.decrypt(&associated_data, row)?));
        } else {
            self.encrypt_row(table, key, row, put);
        }
        Ok(())
    }
}

/// Decrypts the result of a point read, if it is encrypted.
pub(crate) fn decrypt_value(
    encryptor: Option<&Encryptor>,
    view: &dyn View,
    keyspace: Keyspace,
    table_and_key: (u8, &[u8]),
    row: Option<Bytes>,
) -> Result<Option<Bytes>, EngineError> {
    let (Some(encryptor), Some(row)) = (encryptor, &row) else { return Ok(row) };
    Ok(Some(encryptor.decrypt_row(view, keyspace, table_and_key, row)?.map_or_else(|| row.clone(), Bytes::from)))
}
