//! The client and server sides of the channels to a node on the same machine. Access depends on the operating system
//! user, not on a token.

pub(crate) mod requests;
pub(crate) mod status;
