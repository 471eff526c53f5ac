//! E-mails to people who have been away: that there is something to read, and where, never what.
//!
//! Somebody is away who has neither read nor said anything for as long as the company, or they themselves, have set. They are written to once, until
//! they come back. That it was done is noted in `meta` before it is: so nobody is written to twice, whatever ends a process, and however many
//! there are.

mod activity;
mod address;
mod addressee;
mod away;
mod config;
mod letter;
mod mailer;
mod resets;
mod rounds;
mod translations;

pub use config::{DigestConfig, DigestError};
pub use rounds::{Counters, Digest};
