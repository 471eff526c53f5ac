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

use hansard_proto::cluster::v1::Declaration;

use crate::fanout::Fanout;

pub(crate) struct Routers {
    pub(crate) fanout: Arc<Fanout>,
    pub(crate) links: Arc<Links>,
    pub(crate) directory: DirectoryHub,
    pub(crate) turns: task_leases::TaskLeases,
    /// Kept apart from `turns`, so that users cannot crowd out the routers' own tasks.
    pub(crate) group_dm_leases: task_leases::TaskLeases,
    pub(crate) provider_keys: provider_keys::ProviderKeyCache,
}

impl Routers {
    pub(crate) fn new(fanout: Arc<Fanout>) -> Self {
        let links = Arc::new(Links::default());
        let directory = DirectoryHub::new(links.clone());
        Self {
            fanout,
            links,
            directory,
            turns: Default::default(),
            group_dm_leases: Default::default(),
            provider_keys: Default::default(),
        }
    }

    /// Applies the declarations in a router's request, if it has any.
    pub(crate) fn declare(&self, link: &Link, declarations: &[Declaration], declared_all: bool) {
        if declared_all || !declarations.is_empty() {
            let list_changes = |person| self.fanout.changes.late_signals(person, link.id);
            self.links.declare(link, declarations, declared_all, list_changes);
        }
    }
}
