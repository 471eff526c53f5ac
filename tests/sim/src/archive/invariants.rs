//! The invariants of archived history. All other invariants read through the pages, so they show that archiving
//! changes no result.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use hansard_domain::{
    Rows, ShardId, Table,
    archive::{self, Object, Page, PageKind},
};
use hansard_storage::{Disk, ShardRows, Store};

use super::stores::Stores;
use crate::{evidence::Evidence, findings::Findings, supervisor::Supervisor};

/// A replica's pages and objects.
pub(super) struct Listing {
    pub(super) pages: Vec<Page>,
    objects: Vec<Object>,
}

impl Listing {
    pub(super) fn read(rows: &ShardRows) -> Result<Self> {
        Ok(Self { pages: archive::pages(rows, None, usize::MAX)?, objects: archive::objects(rows, None, usize::MAX)? })
    }

    /// Returns the names of the objects that have live pages.
    pub(super) fn live_objects(&self) -> impl Iterator<Item = &String> {
        self.objects.iter().filter(|object| object.live_pages > 0).map(|object| &object.name)
    }
}

/// Returns the rows of all replicas on running nodes.
pub(super) fn replicas(supervisor: &Supervisor) -> Vec<(ShardId, ShardRows)> {
    let of = |store: Store| store.shards().into_iter().filter_map(move |id| Some((id, store.shard(id).ok()?.rows())));
    supervisor.stores().into_iter().flat_map(|(_, store)| of(store)).collect()
}

/// A row is either local or in one page, and each object's row counts its pages.
pub(super) fn archived_once(rows: &ShardRows, listing: &Listing) -> Result<Vec<String>> {
    let Listing { pages, objects } = listing;
    let overlapping = pages.windows(2).filter(|two| two[0].id.kind == two[1].id.kind && two[0].id.last >= two[1].first);
    let mut violations = Vec::from_iter(overlapping.map(|two| format!("{} overlaps the next page", two[0].id)));
    for page in pages {
        let (prefix, tables) = match &page.id.kind {
            PageKind::Room(room) => {
                let is_of_rooms = |it: &Table| it.is_archivable() && !matches!(it, Table::Record | Table::Leaves);
                (&room.as_bytes()[..], Table::ALL.iter().copied().filter(is_of_rooms).collect())
            }
            PageKind::Record => (&[][..], vec![Table::Record]),
            PageKind::Leaves => (&[][..], vec![Table::Leaves]),
        };
        let key = |number: u64| [prefix, &number.to_be_bytes()].concat();
        for table in tables {
            rows.scan_local(table, &key(page.first), &key(page.id.last + 1), false, &mut |_, _| {
                violations.push(format!("{} is archived, but {table:?} has one of its rows", page.id));
                false
            })?;
        }
    }
    let counted = |object: &Object| pages.iter().filter(|page| page.object == object.id).count() as u64;
    let is_wrong = |object: &&Object| object.live_pages != counted(object);
    violations.extend(objects.iter().filter(is_wrong).map(|object| format!("{object:?} has another number of pages")));
    Ok(violations)
}

/// An object gets pages only after every store has returned it, and then always has an intact copy.
pub(super) fn pages_readable<'a>(stores: &Stores, objects: impl IntoIterator<Item = &'a String>) -> Vec<String> {
    let check = |name: &String| {
        if stores.intact_copies(name) == 0 {
            return Some(format!("no store has {name}"));
        }
        let is_read_back = stores.buckets.iter().all(|bucket| bucket.state().read_back.contains(name));
        (!is_read_back).then(|| format!("{name} was not read back from every store"))
    };
    objects.into_iter().filter_map(check).collect()
}

/// No key encrypts two pages. After the deadline, no replica's node has a key to a page with an erased text.
pub(super) fn keys_discarded(
    stores: &Stores,
    erased: &[String],
    evidence: &Evidence,
    supervisor: &Supervisor,
    findings: &Findings,
) -> Result<usize> {
    let (pages, mut keys) = (stores.pages(), BTreeSet::new());
    if !pages.values().all(|(address, _)| keys.insert(address.key)) {
        findings.add("keys_discarded", "two pages have the same key");
    }
    let has_erased = |rows: &[u8]| erased.iter().any(|text| memchr::memmem::find(rows, text.as_bytes()).is_some());
    let discarded = Vec::from_iter(pages.values().filter(|(_, rows)| has_erased(rows)).map(|(address, _)| address));
    let mut contents = BTreeMap::new();
    for (node, store) in supervisor.stores() {
        let disk = supervisor.machines[node].disk().copy();
        let mut bytes =
            disk.names().iter().filter_map(|name| disk.read(name).ok().flatten()).collect::<Vec<_>>().concat();
        for shard in store.shards() {
            let pages = Listing::read(&store.shard(shard)?.rows())?.pages;
            bytes.extend(pages.iter().flat_map(|page| page.location.key.0));
        }
        contents.insert(node, bytes);
    }
    for address in &discarded {
        for node in evidence.replicas.get(&address.shard).into_iter().flatten().map(|replica| replica.node) {
            if memchr::memmem::find(&contents[&node], &address.key).is_some() {
                findings.add("keys_discarded", &format!("node{node} can still open the erased text in {address:?}"));
            }
        }
    }
    Ok(discarded.len())
}
