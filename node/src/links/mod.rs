//! The routers that are linked to this node: what they are sent without asking, and what they share through it.

pub(crate) mod directory;
mod presence;
mod provider_keys;
mod registry;
mod turns;

pub(crate) use directory::DirectoryHub;
pub(crate) use registry::{Link, Links};

use std::sync::Arc;

use crate::fanout::Fanout;

/// What a node keeps for the routers that are linked to it.
pub(crate) struct Routers {
    pub(crate) fanout: Arc<Fanout>,
    pub(crate) links: Arc<Links>,
    pub(crate) directory: DirectoryHub,
    pub(crate) turns: turns::Turns,
    pub(crate) provider_keys: provider_keys::ProviderKeyCache,
}

impl Routers {
    /// No router is linked yet.
    pub(crate) fn new(fanout: Arc<Fanout>) -> Self {
        let links = Arc::new(Links::default());
        let directory = DirectoryHub::new(links.clone());
        Self { fanout, links, directory, turns: Default::default(), provider_keys: Default::default() }
    }
}
