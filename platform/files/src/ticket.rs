//! A ticket: the id of a file, and the key that decrypts it.

use std::fmt;
use std::str::FromStr;

use aws_lc_rs::{hmac, rand};

/// A file's id and key. The text form is both in hexadecimal, separated by a dot. `Debug` omits the key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Ticket {
    pub id: [u8; 16],
    pub key: [u8; 32],
}

impl Ticket {
    /// Generates a random ticket for a new file.
    ///
    /// # Panics
    /// Panics if the system's random number generator fails.
    pub fn generate() -> Self {
        let mut ticket = Self { id: [0; 16], key: [0; 32] };
        rand::fill(&mut ticket.id).expect("the system RNG works");
        rand::fill(&mut ticket.key).expect("the system RNG works");
        ticket
    }

    /// Returns the ticket of the same file, with a key that cannot be computed without `secret`.
    #[must_use]
    pub fn derive(&self, secret: &[u8]) -> Self {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), &[&self.id[..], &self.key].concat());
        Self { id: self.id, key: tag.as_ref().try_into().expect("SHA-256 has 32 bytes") }
    }
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Ticket").field(&hex(&self.id)).finish()
    }
}

impl fmt::Display for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", hex(&self.id), hex(&self.key))
    }
}

impl FromStr for Ticket {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (id, key) = text.split_once('.').ok_or(())?;
        Ok(Self { id: unhex(id).ok_or(())?, key: unhex(key).ok_or(())? })
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Decodes exactly `N` bytes from lowercase hexadecimal.
pub(crate) fn unhex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let is_lower_hex = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
    if text.len() != 2 * N || !text.bytes().all(is_lower_hex) {
        return None;
    }
    let mut out = [0; N];
    for (at, byte) in out.iter_mut().enumerate() {
        *byte = u8::from_str_radix(&text[2 * at..2 * at + 2], 16).ok()?;
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticket_round_trips_and_debug_hides_key() {
        let ticket = Ticket::generate();
        assert_eq!(ticket.to_string().parse(), Ok(ticket));
        assert!(!format!("{ticket:?}").contains(&hex(&ticket.key)));
        let text = ticket.to_string();
        for bad in ["", ".", &text[1..], &text.to_uppercase(), &text.replace('.', "/"), &"é".repeat(48)] {
            assert_eq!(bad.parse::<Ticket>(), Err(()), "{bad}");
        }
    }
}
