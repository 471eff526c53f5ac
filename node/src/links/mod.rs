//! The routers that are linked to this node, and what they are told without asking.

mod directory;
mod presence;
mod registry;

pub(crate) use directory::{DirectoryHub, tell_leaders, tell_meta};
pub(crate) use registry::{Link, Links};
