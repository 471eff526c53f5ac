//! Signs tokens with a local key, for `hansard token issue` and `hansard dev`.

mod issue;
mod key;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_proto::visible::is_visible;

pub use self::issue::{Grant, Issued, issue, now_s};
pub use self::key::SigningKey;

/// The issuer of a development cluster's tokens.
pub const DEV_ISSUER: &str = "https://dev.hansard.internal";

/// The default audience of tokens.
pub const AUDIENCE: &str = "hansard";

/// Rejects a subject with invisible characters, which could look like another subject or like an empty one.
pub fn check_subject(subject: &str) -> Result<()> {
    if is_visible(subject) {
        return Ok(());
    }
    let wanted = "it must not contain control characters, or start or end with spaces or invisible characters";
    Err(Failure::usage(format!("invalid subject {subject:?}: {wanted}")).into())
}
