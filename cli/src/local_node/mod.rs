//! Both ends of the channels to a node on the same machine. Access is by operating-system user, not by token.

pub(crate) mod requests;
pub(crate) mod status;
