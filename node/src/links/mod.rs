//! The routers that are linked to this node: the updates that they are sent, and the state that they share through the
//! node.

pub(crate) mod directory;
mod presence;
mod provider_keys;
mod registry;
mod task_leases;

pub(crate) use directory::DirectoryHub;
pub(crate) use registry::{Link, Links};

use std::sync::Arc;

use crate::fanout::Fanout;

pub(crate) struct Routers {
    pub(crate) fanout: Arc<Fanout>,
    pub(crate) links: Arc<Links>,
    pub(crate) directory: DirectoryHub,
    pub(crate) turns: task_leases::TaskLeases,
    pub(crate) provider_keys: provider_keys::ProviderKeyCache,
}

impl Routers {
    pub(crate) fn new(fanout: Arc<Fanout>) -> Self {
        let links = Arc::new(Links::default());
        let directory = DirectoryHub::new(links.clone());
        Self { fanout, links, directory, turns: Default::default(), provider_keys: Default::default() }
    }
}
