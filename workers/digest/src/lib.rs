//! Digests: e-mails that tell people who have been away that there are unread messages, and where, but never what the
//! messages say.
//!
//! A person is away if they have neither read nor written anything for a period that the company, or they themselves,
//! have set. They get one digest, and no other until they come back. A digest is noted in `meta` before it is sent, so
//! none is sent twice, even if a process crashes or several run at once.

mod activity;
mod address;
mod addressee;
mod away;
mod config;
mod letter;
mod mailer;
mod reminders;
mod resets;
mod rounds;
mod translations;

pub use config::{DigestConfig, DigestError};
pub use rounds::{Counters, Digest};
