//! Targets for tokens and the key sets that verify them.

use std::sync::LazyLock;

use hansard_router::fuzzing::Verifier;

use crate::property::{refused, require};
use crate::target::{Handled, Target, Verdict};

pub(super) const TARGETS: [Target; 2] = [
    Target::new("token/jwt", tokens, token).text(&WORDS).allowed(64 << 10, 256),
    Target::new("token/jwks", key_sets, key_set).text(&WORDS).allowed(64 << 10, 1_024),
];

/// The dictionary includes the headers `{"alg":"none"}` and `{"alg":"HS256","kid":"ed"}`, and another user's claims.
const WORDS: [&str; 12] = [
    "eyJhbGciOiJub25lIn0",
    "eyJhbGciOiJIUzI1NiIsImtpZCI6ImVkIn0",
    "eyJpc3MiOiJodHRwczovL2lkIiwic3ViIjoicm9vdCIsImF1ZCI6ImhhbnNhcmQiLCJleHAiOjQwMDAwMDAwMDAsImlhdCI6MX0",
    "OKP",
    "EC",
    "RSA",
    "Ed25519",
    "P-256",
    "kid",
    "kty",
    "crv",
    "oct",
];

const JWKS: &str = include_str!("../../corpus/jwks.json");
const TOKENS: &str = include_str!("../../corpus/tokens.txt");

/// A time at which the corpus tokens are valid.
const NOW_US: i64 = 1_900_000_000_000_000;

fn verifier() -> &'static Verifier {
    static VERIFIER: LazyLock<Verifier> =
        LazyLock::new(|| Verifier::new(JWKS.as_bytes(), "https://id", "hansard").expect("the keys can be used"));
    &VERIFIER
}

fn tokens() -> Vec<Vec<u8>> {
    TOKENS.lines().map(|token| token.as_bytes().to_vec()).collect()
}

/// An accepted token has the same header and claims as one of the signed tokens.
fn token(input: &[u8]) -> Verdict {
    let Ok(text) = std::str::from_utf8(input) else { return Ok(Handled::Refused) };
    match verifier().check(text, NOW_US) {
        Err(error) => refused(input, &error),
        Ok(holder) => {
            let signed = |token: &str| token.rsplit_once('.').map(|(signed, _)| signed.to_owned());
            let genuine = TOKENS.lines().any(|token| signed(token) == signed(text));
            require(genuine, || format!("a forged token is admitted: {holder:?}"))?;
            Ok(Handled::Accepted)
        }
    }
}

fn key_sets() -> Vec<Vec<u8>> {
    vec![JWKS.as_bytes().to_vec()]
}

/// The id of every accepted key occurs in the input.
fn key_set(input: &[u8]) -> Verdict {
    let verifier = match Verifier::new(input, "https://id", "hansard") {
        Ok(verifier) => verifier,
        Err(error) => return refused(input, &error),
    };
    let plain = std::str::from_utf8(input).is_ok_and(|text| !text.contains('\\'));
    for id in verifier.key_ids().filter(|_| plain) {
        let occurs = input.windows(id.len().max(1)).any(|window| window == id.as_bytes()) || id.is_empty();
        require(occurs, || format!("{id:?} is no id of the set"))?;
    }
    Ok(Handled::Accepted)
}
