//! The passphrase-protected copy of a cluster's keys, which is stored apart from the nodes and the backups.

use std::num::NonZeroU32;

use anyhow::{Context, Result};
use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::pbkdf2::{PBKDF2_HMAC_SHA256, derive};
use aws_lc_rs::rand;
use data_encoding::HEXLOWER;
use hansard_storage::{KEY_BYTES, Keyring};

/// The number of PBKDF2 iterations, which makes each passphrase guess take a few tenths of a second.
const PBKDF2_ROUNDS: u32 = 1_000_000;
const ESCROW_HEADER: &str = "hansard-escrow 1 pbkdf2-sha256";

fn key(passphrase: &[u8], salt: &[u8], rounds: u32) -> LessSafeKey {
    let mut key = [0; KEY_BYTES];
    derive(PBKDF2_HMAC_SHA256, NonZeroU32::new(rounds).unwrap_or(NonZeroU32::MIN), salt, passphrase, &mut key);
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key).expect("the key has 32 bytes"))
}

/// A fixed nonce is safe here: each copy has a new salt, and so a new key.
fn zero_nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

/// Returns the text of a new copy.
pub fn encrypt(ring: &Keyring, passphrase: &[u8]) -> Result<String> {
    let mut salt = [0; 16];
    rand::fill(&mut salt).ok().context("the system random number generator failed")?;
    Ok(encrypt_with(ring, passphrase, &salt, PBKDF2_ROUNDS))
}

fn encrypt_with(ring: &Keyring, passphrase: &[u8], salt: &[u8], rounds: u32) -> String {
    let head = format!("{ESCROW_HEADER} {rounds} {}", HEXLOWER.encode(salt));
    let mut bytes = ring.text().into_bytes();
    let encrypted =
        key(passphrase, salt, rounds).seal_in_place_append_tag(zero_nonce(), Aad::from(head.as_bytes()), &mut bytes);
    encrypted.expect("a key file is within the cipher's size limit");
    let lines: Vec<String> = bytes.chunks(32).map(|line| HEXLOWER.encode(line)).collect();
    format!("# A Hansard cluster's keys. Decrypt them with: hansard key restore\n{head}\n{}\n", lines.join("\n"))
}

/// Returns the keys in a copy.
pub fn decrypt(copy: &str, passphrase: &[u8]) -> Result<Keyring> {
    let mut lines = copy.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let not_escrow = "the file was not written by `hansard key escrow`";
    let head = lines.next().context(not_escrow)?;
    let (rounds, salt) =
        head.strip_prefix(ESCROW_HEADER).and_then(|rest| rest.trim().split_once(' ')).context(not_escrow)?;
    // Limit the iteration count, so that a tampered copy cannot make the command run indefinitely.
    let rounds = rounds.parse().ok().filter(|rounds| *rounds <= 100 * PBKDF2_ROUNDS).context(not_escrow)?;
    let salt = HEXLOWER.decode(salt.as_bytes()).ok().context(not_escrow)?;
    let mut bytes = HEXLOWER.decode(lines.collect::<String>().as_bytes()).ok().context(not_escrow)?;
    let decrypted = key(passphrase, &salt, rounds).open_in_place(zero_nonce(), Aad::from(head.as_bytes()), &mut bytes);
    let decrypted = decrypted.ok().context("the passphrase is wrong, or the file is damaged")?;
    Ok(Keyring::parse(std::str::from_utf8(decrypted)?)?)
}

#[cfg(test)]
mod tests {
    use hansard_storage::ClusterKey;

    use super::*;

    // Promise secrets-stay-secret.
    #[test]
    fn escrow_copy_decrypts_only_with_correct_passphrase() {
        let ring = Keyring::new(ClusterKey::new([7; 32])).with(ClusterKey::new([8; 32])).unwrap();
        let copy = encrypt_with(&ring, b"four words are enough", &[3; 16], 10);
        assert!(!copy.contains("0707") && !copy.contains("0808"));
        assert_eq!(decrypt(&copy, b"four words are enough").unwrap(), ring);
        assert!(decrypt(&copy, b"four words").unwrap_err().to_string().contains("passphrase"));
        assert!(decrypt(&copy.replace(" 10 ", " 11 "), b"four words are enough").is_err());
        assert!(decrypt("no copy", b"").unwrap_err().to_string().contains("escrow"));
    }
}
