//! Authorization in rooms: who may do what, and by which rule.

pub mod authorize;
pub(crate) mod meeting;
pub(crate) mod rule_id;
