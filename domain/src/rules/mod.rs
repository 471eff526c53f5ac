//! Authorisation in rooms: which rule, if any, allows a user's action.

pub mod authorize;
mod branch;
mod facts;
mod group_link;
mod hook;
pub(crate) mod import;
pub(crate) mod meeting;
mod room_settings;
pub(crate) mod rule_id;
pub(crate) mod target;
