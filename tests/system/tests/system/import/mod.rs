//! `hansard import`, with small exports that the tests write.

mod fetch;
pub(crate) mod fixtures;
mod interruptions;
mod mattermost;
mod slack;
