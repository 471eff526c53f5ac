//! Signs tokens with a local key, for `hansard token issue` and `hansard dev`.

mod issue;
mod key;

pub(crate) use issue::{Grant, issue, now_s};
pub(crate) use key::SigningKey;
