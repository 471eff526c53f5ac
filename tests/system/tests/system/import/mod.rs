//! `hansard import`, with small exports that the tests write.

mod access;
mod fetch;
pub(crate) mod fixtures;
mod interruptions;
mod later_imports;
mod mattermost;
mod oidc;
mod pairs;
mod repair;
mod slack;
mod withdrawal;
