//! Digests: e-mails that tell absent users how many unread messages they have and in which rooms. They never include
//! message content.
//!
//! A user is away if they have neither read nor written anything for a period that the company or the user has set.
//! They get one digest, and no other until they return. A digest is recorded in `meta` before it is sent, so none is
//! sent twice, even if a process crashes or several run at once.

mod activity;
mod address;
mod addressee;
mod away;
mod config;
mod email;
mod links;
mod mailer;
mod reminders;
mod rounds;
mod translations;

pub use config::{DigestConfig, DigestError};
pub use rounds::{Counters, Digest};
