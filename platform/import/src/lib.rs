//! Reads the exports of Slack and Mattermost, as the conversations, users and messages of [`model`].
//!
//! `container` lists and opens the files of a ZIP archive or a directory, and `json` splits a file into records.
//! `slack` and `mattermost` turn records into posts, which wait in a `spool` until they are sorted by time. `compose`
//! turns each post into messages that fit Hansard's limits. An export is untrusted: everything that is read has a
//! limit. A record that cannot be used is listed in [`Unusable`], and only damage to a file as a whole is an error.

mod compose;
mod container;
mod error;
mod export;
mod files;
mod json;
mod limits;
mod mattermost;
pub mod model;
mod omission;
mod post;
mod slack;
mod spool;
mod stated;
mod text;
mod unusable;
mod users;

pub use error::{Error, Problem};
pub use export::{Export, Options};
pub use files::{Download, Files};
pub use model::{
    Conversation, ConversationKind, File, ItemId, Message, Omission, Omitted, Pin, Reaction, Restriction, Source,
    Topic, User,
};
pub use stated::Mismatch;
pub use unusable::{Unusable, UnusableRecords};
