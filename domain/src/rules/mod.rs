//! Authorization in rooms: who may do what, and by which rule.

pub mod authorize;
mod branch;
pub(crate) mod meeting;
mod room_settings;
pub(crate) mod rule_id;
