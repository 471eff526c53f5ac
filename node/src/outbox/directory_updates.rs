//! Converts the state of `meta` into full or incremental directory updates for routers.

use hansard_domain::{
    PersonId,
    meta::{self as domain, MetaView, PersonEpoch},
};
use hansard_proto::{
    cluster::v1::{Directory, NodeInfo, NoticeHead, Placement, Revocation, ShardPlace},
    convert::bytes,
};

/// Builds the full directory for a router, except for revocations.
pub(crate) fn all(view: &MetaView) -> Directory {
    let (placement, notice) = (view.cluster.map(|_| placement(view)), view.notice.as_ref().map(notice));
    Directory {
        revision: view.revision,
        placement,
        notice,
        for_load_tests: view.for_load_tests,
        feature_level: view.level(),
        ..Directory::default()
    }
}

/// Builds the update from `before` to `now`, except for revocations. Returns `None` if nothing has changed.
pub(crate) fn since(before: Option<&MetaView>, now: &MetaView) -> Option<Directory> {
    let Some(before) = before else { return Some(all(now)) };
    if before.revision == now.revision {
        return None;
    }
    let moved = before.nodes != now.nodes
        || before.shards != now.shards
        || before.slots != now.slots
        || before.cluster != now.cluster;
    Some(Directory {
        revision: now.revision,
        placement: moved.then(|| placement(now)),
        for_load_tests: now.for_load_tests,
        feature_level: now.level(),
        notice: now.notice.as_ref().filter(|_| before.notice != now.notice).map(notice),
        ..Directory::default()
    })
}

fn notice(head: &domain::NoticeHead) -> NoticeHead {
    let domain::NoticeHead { version, address, published_by, published_us, programs_until_us } = head.clone();
    NoticeHead { version, address, published_us, programs_until_us, published_by: bytes(published_by) }
}

fn placement(view: &MetaView) -> Placement {
    let node = |row: &hansard_domain::meta::Node| NodeInfo::from(crate::member::info_of(row));
    let shard = |place: &hansard_domain::meta::ShardPlace| ShardPlace {
        shard: bytes(place.shard),
        epoch: place.epoch,
        voters: place.voters.clone(),
        home: place.home.as_ref().map(|home| home.site.clone()).unwrap_or_default(),
        observers: place.observers.clone(),
        weight: Some(view.effective_weight(place)),
        confined: place.confined.clone(),
        rescues: view.failover_counts.get(&place.shard).map_or(0, |count| count.failovers),
    };
    let present = view.live_nodes().filter(|row| !view.is_fenced(row.info.id));
    Placement {
        nodes: present.map(node).collect(),
        shards: view.shards.iter().map(shard).collect(),
        slots: view.slots.iter().map(|slot| u32::from(*slot)).collect(),
        ..Placement::default()
    }
}

/// Lists at least the revocations that a router lacks if it has all of those up to `revision`.
pub(super) fn revoked_after(view: &MetaView, revision: u64) -> Box<dyn Iterator<Item = Revocation> + Send> {
    let tokens = view.tokens.changed_after(revision).map(|(token, expires_s)| revoked_token(&token, expires_s));
    let people = view.people.changed_after(revision).map(|(person, epoch)| revoked_person(person, epoch));
    Box::new(tokens.chain(people))
}

pub(crate) fn revoked_token(token: &str, expires_s: i64) -> Revocation {
    Revocation { token_id: token.to_owned(), expires_s, ..Revocation::default() }
}

pub(crate) fn revoked_person(person: PersonId, epoch: PersonEpoch) -> Revocation {
    let PersonEpoch { epoch, not_before_s } = epoch;
    Revocation { person: bytes(person), not_before_s, epoch, ..Revocation::default() }
}

#[cfg(test)]
mod tests {
    use hansard_domain::ClusterId;

    use super::*;

    #[test]
    fn directory_updates_carry_the_feature_level() {
        let before = MetaView::default();
        let now = MetaView { revision: 1, raised_to: 4, ..MetaView::default() };
        assert_eq!(all(&before).feature_level, 1);
        assert_eq!(since(Some(&before), &now).unwrap().feature_level, 4);
    }

    #[test]
    fn incremental_directory_update_contains_only_changes() {
        let mut before = MetaView { cluster: Some(ClusterId::from_bytes([1; 16])), revision: 3, ..MetaView::default() };
        before.tokens.insert("old", 9, 3);
        let mut now = MetaView { revision: 4, ..before.clone() };
        now.tokens.insert("new", 9, 4);
        now.people.insert(PersonId::from_bytes([5; 16]), PersonEpoch { epoch: 1, not_before_s: 7 }, 4);
        assert_eq!(since(Some(&before), &before), None);
        let update = since(Some(&before), &now).unwrap();
        assert_eq!((update.revision, update.placement.is_none()), (4, true));
        let revoked = |revision| revoked_after(&now, revision).map(|revoked| revoked.token_id).collect::<Vec<_>>();
        assert_eq!(revoked(3), ["new", ""]);
        assert_eq!(revoked(0), ["old", "new", ""]);
    }
}
