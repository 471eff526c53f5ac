//! The state of one sign-in between the redirect to the provider and the callback. Only the browser keeps it.

use aws_lc_rs::digest::{Context, SHA256, digest};
use data_encoding::BASE64URL_NOPAD;
use hansard_runtime::Entropy;

/// The random secret of one sign-in attempt, and the path to return to. The provider sees only values derived from the
/// secret.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    secret: [u8; 32],
    pub(super) return_path: String,
}

impl Attempt {
    pub(super) fn generate(entropy: &dyn Entropy, return_path: &str) -> Self {
        let mut secret = [0; 32];
        entropy.fill(&mut secret);
        Self { secret, return_path: return_path.to_owned() }
    }

    pub(super) fn to_cookie(&self) -> String {
        BASE64URL_NOPAD.encode(&[&self.secret, self.return_path.as_bytes()].concat())
    }

    pub(super) fn from_cookie(cookie: &str) -> Option<Self> {
        let bytes = BASE64URL_NOPAD.decode(cookie.as_bytes()).ok()?;
        let (secret, return_path) = bytes.split_first_chunk()?;
        Some(Self { secret: *secret, return_path: String::from_utf8(return_path.to_vec()).ok()? })
    }

    /// The `state` parameter, which ties the callback to this attempt.
    pub(super) fn state(&self) -> String {
        self.derived(b"state")
    }

    /// The `nonce`, which ties the ID token to this attempt.
    pub(super) fn nonce(&self) -> String {
        self.derived(b"nonce")
    }

    /// The PKCE verifier, which proves at the code exchange that this client began the attempt.
    pub(super) fn verifier(&self) -> String {
        self.derived(b"verifier")
    }

    /// The PKCE challenge: the verifier's hash, sent with the authorisation request.
    pub(super) fn challenge(&self) -> String {
        BASE64URL_NOPAD.encode(digest(&SHA256, self.verifier().as_bytes()).as_ref())
    }

    fn derived(&self, what: &[u8]) -> String {
        let mut context = Context::new(&SHA256);
        context.update(&self.secret);
        context.update(what);
        BASE64URL_NOPAD.encode(context.finish().as_ref())
    }
}

#[cfg(test)]
mod tests {
    use hansard_runtime::SeededEntropy;

    use super::*;

    #[test]
    fn attempt_round_trips_through_its_cookie() {
        let attempt = Attempt::generate(&SeededEntropy::new(1), "/rooms/42?a=b");
        assert_eq!(
            Attempt::from_cookie(&attempt.to_cookie()),
            Some(Attempt { secret: attempt.secret, return_path: attempt.return_path.clone() })
        );
        let derived_values = [attempt.state(), attempt.nonce(), attempt.verifier(), attempt.challenge()];
        assert!(derived_values.iter().all(|text| text.len() == 43), "{derived_values:?}");
        assert!(
            (1..4).all(|at| !derived_values[..at].contains(&derived_values[at])),
            "the derived values must all differ"
        );
        assert_eq!(Attempt::from_cookie("AAAA"), None);
    }
}
