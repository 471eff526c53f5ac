//! Decides whether a shard's log entries and snapshots may go to a node. Placement never puts a replica of a confined
//! shard outside its sites, but it relies on the site that each node reports. This check uses the node's certificate,
//! on the connection that carries the data (ADR 45).

use std::collections::HashSet;
use std::sync::Arc;

use hansard_domain::ShardId;
use hansard_domain::meta::{MetaView, ShardPlace};
use tokio::sync::watch;

use crate::sync::Mutex;

/// Why a shard's data is not sent to a node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Withheld {
    #[error("this node has not learned yet whether the shard is confined")]
    UnknownShard,
    #[error("the shard is confined to {sites}, and the node is at {site}")]
    Outside { sites: String, site: String },
    #[error(
        "the shard is confined to {sites}, and the node's certificate names no office: issue it a certificate for its \
         site"
    )]
    NoOffice { sites: String },
}

/// This node's knowledge of where each shard may be stored.
#[derive(Default)]
pub(crate) struct Confinement {
    /// `None` until the replica of `meta` is open. Only a restored node has other replicas before that, and they have
    /// no peers yet.
    views: Mutex<Option<watch::Receiver<Arc<MetaView>>>>,
    /// The shards and nodes for which a refusal has been logged.
    logged: Mutex<HashSet<(ShardId, u64)>>,
}

impl Confinement {
    pub(crate) fn follow(&self, views: watch::Receiver<Arc<MetaView>>) {
        *self.views.lock() = Some(views);
    }

    /// Checks that `node` may receive a shard's data. `site` returns its verified site, if it has one.
    pub(super) fn check(
        &self,
        shard: ShardId,
        node: u64,
        site: impl FnOnce() -> Option<String>,
    ) -> Result<(), Withheld> {
        let view = self.views.lock().as_ref().map(|views| views.borrow().clone());
        let Some(view) = view.filter(|_| shard != ShardId::META) else { return Ok(()) };
        let place = view.place_or_forming(shard).ok_or(Withheld::UnknownShard)?;
        if !place.is_confined() {
            return Ok(());
        }
        let site = site();
        if is_inside(place, site.as_deref()) {
            return Ok(());
        }
        let sites = place.confined.join(", ");
        let withheld = match site {
            Some(site) => Withheld::Outside { sites, site },
            None => Withheld::NoOffice { sites },
        };
        if self.logged.lock().insert((shard, node)) {
            tracing::error!(%shard, node, reason = %withheld, "not replicating a confined shard to a node");
        }
        Err(withheld)
    }
}

/// Whether a process with this verified site may store a shard's content.
pub(crate) fn is_inside(place: &ShardPlace, site: Option<&str>) -> bool {
    site.map_or(!place.is_confined(), |site| place.allows_site(site))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FREE: ShardId = ShardId::from_bytes([1; 16]);
    const CONFINED: ShardId = ShardId::from_bytes([2; 16]);
    const FORMING: ShardId = ShardId::from_bytes([3; 16]);

    fn confinement() -> Confinement {
        let confined = |shard| ShardPlace {
            confined: vec!["Paris".to_owned(), "rome".to_owned()],
            ..ShardPlace::new(shard, &[1])
        };
        let view = MetaView {
            shards: vec![ShardPlace::new(FREE, &[1]), confined(CONFINED)],
            forming: [(FORMING, confined(FORMING))].into(),
            ..MetaView::default()
        };
        let confinement = Confinement::default();
        confinement.follow(watch::channel(Arc::new(view)).1);
        confinement
    }

    // Promise confined-stays-inside.
    #[test]
    fn confined_shard_goes_only_to_a_verified_allowed_site() {
        let confinement = confinement();
        let check = |shard, site: Option<&str>| confinement.check(shard, 2, || site.map(str::to_owned));
        let sites = || "Paris, rome".to_owned();
        for shard in [CONFINED, FORMING] {
            assert_eq!([check(shard, Some("paris")), check(shard, Some("rome"))], [Ok(()), Ok(())]);
            assert_eq!(check(shard, Some("oslo")), Err(Withheld::Outside { sites: sites(), site: "oslo".to_owned() }));
            assert_eq!(check(shard, None), Err(Withheld::NoOffice { sites: sites() }));
        }
        assert_eq!([check(FREE, None), check(ShardId::META, None)], [Ok(()), Ok(())]);
    }

    #[test]
    fn shard_that_is_missing_from_the_view_goes_nowhere() {
        let unknown = ShardId::from_bytes([9; 16]);
        assert_eq!(confinement().check(unknown, 2, || Some("rome".to_owned())), Err(Withheld::UnknownShard));
    }
}
