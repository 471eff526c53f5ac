//! One-time codes (RFC 6238) and recovery codes, without I/O.
//!
//! A valid code yields a request id, with which the session is created. The cluster accepts each request id once, so no
//! code works twice, at any router.

use data_encoding::BASE32_NOPAD;
use hansard_domain::RequestId;
use hansard_runtime::Entropy;
use totp_rs::{Algorithm, Builder};

use crate::accounts::sha256;

const VERSION: u8 = 1;
const SECRET_BYTES: usize = 20;
const STEP_S: u64 = 30;
const RECOVERY_CODES: usize = 10;

/// A user's second factor. It is stored as a version, the secret, and the hash of each recovery code.
pub(super) struct Totp {
    secret: [u8; SECRET_BYTES],
    recovery_hashes: Vec<[u8; 32]>,
}

/// Generates a secret, in the form that users enter in an authenticator app.
pub(super) fn generate_secret(entropy: &dyn Entropy) -> String {
    BASE32_NOPAD.encode(&[entropy.id(), entropy.id()].concat()[..SECRET_BYTES])
}

impl Totp {
    pub(super) fn from_secret(text: &str) -> Option<Self> {
        let secret = BASE32_NOPAD.decode(text.as_bytes()).ok()?.try_into().ok()?;
        Some(Self { secret, recovery_hashes: Vec::new() })
    }

    pub(super) fn decode(data: &[u8]) -> Option<Self> {
        let (secret, hashes) = data.strip_prefix(&[VERSION])?.split_first_chunk()?;
        Some(Self { secret: *secret, recovery_hashes: hashes.as_chunks().0.to_vec() })
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        [&[VERSION][..], &self.secret, self.recovery_hashes.as_flattened()].concat()
    }

    /// Generates recovery codes of 80 bits each, and keeps their hashes.
    pub(super) fn add_recovery_codes(&mut self, entropy: &dyn Entropy) -> Vec<String> {
        let codes: Vec<String> = (0..RECOVERY_CODES).map(|_| BASE32_NOPAD.encode(&entropy.id()[..10])).collect();
        self.recovery_hashes = codes.iter().map(|code| self.hash(code)).collect();
        codes.iter().map(|code| [&code[..4], &code[4..8], &code[8..12], &code[12..]].join("-")).collect()
    }

    /// Checks a code of either kind. The app's clock may be off by one step.
    pub(super) fn verify(&self, typed: &str, now_s: u64) -> Option<RequestId> {
        let code = typed.replace(|c: char| c.is_whitespace() || c == '-', "").to_ascii_uppercase();
        let app = Builder::new().with_algorithm(Algorithm::SHA1).with_digits(6).with_step_duration(STEP_S);
        let app = app.with_skew(0).with_secret(self.secret.to_vec()).build_noncompliant();
        let now = now_s / STEP_S;
        let proof = match (now.saturating_sub(1)..=now + 1).find(|step| app.check(&code, step * STEP_S).is_some()) {
            Some(step) => self.hash(&step.to_string()),
            None => Some(self.hash(&code)).filter(|hash| self.recovery_hashes.contains(hash))?,
        };
        Some(RequestId::from_parts(&[b"second factor", &proof]))
    }

    fn hash(&self, text: &str) -> [u8; 32] {
        sha256(&[&self.secret, text.as_bytes()])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_of_rfc_6238_is_valid_for_three_steps_and_always_gives_one_id() {
        let totp = Totp::decode(b"\x0112345678901234567890").unwrap();
        let at = 1_111_111_109;
        let id = totp.verify("081804", at);
        assert!(id.is_some());
        assert_eq!([at - 60, at - 30, at + 30, at + 60].map(|now| totp.verify("081 804", now)), [None, id, id, None]);
        assert!(totp.verify("050471", at).is_some_and(|next| Some(next) != id));
        assert_eq!(["", "81804", "081805"].map(|code| totp.verify(code, at)), [None; 3]);
        assert_eq!(totp.encode(), b"\x0112345678901234567890");
    }
}
