//! Polls the directory for users and groups, on the one router that holds the lease.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::future::join_all;
use hansard_domain::PersonId;
use hansard_domain::meta::identity::{Account, Attribute};
use hansard_ldap::{DirectoryError, DirectorySnapshot, KnownGroups, Marks, Person, PersonEntry};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::rpc::Status;
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::principal::Principal;
use hansard_router_base::refuse::unexpected_response;
use tokio::sync::watch;

use super::Ldap;
use super::accounts::{import_account, lock_out};
use crate::context::Identity;
use crate::deprovision;
use crate::scim::Scim;

/// How often a router requests or renews the sync lease.
pub const LEASE_RENEWAL: Duration = Duration::from_secs(5);
/// How long the lease lasts without renewal, in seconds.
const LEASE_DURATION_S: u32 = 20;
const MAX_RETRY_DELAY: Duration = Duration::from_secs(10);
const IMPORT_CONCURRENCY: usize = 16;
/// The page size for scanning stored users.
const PAGE: u32 = 1_000;
/// The assumed bound on replication lag between directory servers, in seconds. Active Directory replicates between
/// sites every three hours.
const LAG_S: i64 = 4 * 3_600;
/// The maximum number of servers whose change marks are kept.
const MAX_SERVERS: usize = 16;

#[derive(Debug, thiserror::Error)]
enum SyncError {
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    #[error("cannot store the LDAP changes in the cluster: {}", .0.message)]
    Cluster(Status),
    #[error("cannot store the LDAP groups in the cluster: {0}")]
    Groups(String),
}

impl From<Status> for SyncError {
    fn from(status: Status) -> Self {
        Self::Cluster(status)
    }
}

/// The state that one round of the sync keeps for the next.
#[derive(Default)]
struct SyncState {
    /// The change mark of each imported entry, kept separately for each server that has returned it.
    marks: Marks,
    /// The users imported from the directory, by directory id.
    people: HashMap<String, SyncedPerson>,
    groups: KnownGroups,
    /// Whether `people` includes the accounts that earlier polls imported.
    is_loaded: bool,
}

#[derive(Clone)]
struct SyncedPerson {
    person: PersonId,
    /// When the user's directory account expires, in Unix seconds.
    ends_s: Option<i64>,
    /// Whether the directory has deactivated the user.
    is_inactive: bool,
    /// The change time of the last imported entry, as in [`PersonEntry::changed`]; empty if no poll has returned it.
    changed: String,
}

/// The known users whom a poll did not return.
#[derive(Debug, Default, PartialEq, Eq)]
struct Missing {
    /// The ids of the users who were removed from the directory.
    removed: Vec<String>,
    /// The number of users that other servers returned recently, and that have not replicated to this server yet.
    unreplicated: usize,
}

impl Ldap {
    /// Polls the directory whenever this router holds the lease, for as long as the router runs.
    ///
    /// The future is boxed here, so that it is compiled with this crate, which is optimised less than its caller.
    #[inline(never)]
    pub fn keep_in_sync<'a>(&'a self, identity: &'a Identity) -> BoxFuture<'a, ()> {
        Box::pin(self.sync_under_lease(identity))
    }

    async fn sync_under_lease(&self, identity: &Identity) {
        let lease = watch::Sender::new(false);
        let (mut own, mut others) = (lease.subscribe(), lease.subscribe());
        let sync = async {
            loop {
                // This cannot fail, because the sender outlives this future.
                let _ = own.wait_for(|own| *own).await;
                tokio::select! {
                    _ = others.wait_for(|own| !*own) => {}
                    never = self.sync_forever(identity) => match never {},
                }
            }
        };
        tokio::select! {
            () = maintain_lease(identity, &lease) => {}
            () = sync => {}
        }
    }

    async fn sync_forever(&self, identity: &Identity) -> ! {
        let mut known = SyncState::default();
        loop {
            let pause = match self.sync_once(identity, &mut known).await {
                Ok(()) => {
                    identity.metrics.ldap_syncs.inc();
                    self.sync_interval
                }
                Err(error) => {
                    identity.metrics.ldap_failures.inc();
                    tracing::warn!(%error, "LDAP sync failed; retrying");
                    self.sync_interval.min(MAX_RETRY_DELAY)
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// Runs one round of the sync. Deprovisioned users are locked out first, since nothing else is urgent.
    async fn sync_once(&self, identity: &Identity, known: &mut SyncState) -> Result<(), SyncError> {
        let sync_principal = self.sync_principal(identity).await?;
        if !known.is_loaded {
            known.people = load_imported(identity, &sync_principal).await?;
            known.is_loaded = true;
        }
        let now_s = identity.clock.now_us().div_euclid(1_000_000);
        // An expired account must be read again, although its entry has not changed.
        for (id, synced) in
            known.people.iter_mut().filter(|(_, synced)| synced.ends_s.is_some_and(|ends_s| ends_s <= now_s))
        {
            synced.ends_s = None;
            known.marks.values_mut().for_each(|marks| drop(marks.remove(id)));
        }
        if known.marks.len() >= MAX_SERVERS {
            known.marks.clear();
        }
        let snapshot = self.directory.snapshot(&known.marks).await?;
        let since = ldap_time(now_s - LAG_S);
        let missing = known.missing(&snapshot, &since);
        let removed = self.lock_out_deprovisioned(identity, &sync_principal, known, &snapshot, missing.removed).await?;
        let added = import_changed(identity, &sync_principal, known, &snapshot, &since).await;
        identity.metrics.ldap_people.set(snapshot.entries.len() as i64);
        // A newly imported user may be in groups that have not changed, so read all groups again.
        if removed != Some(0) || added > 0 {
            known.groups = KnownGroups::default();
        }
        if removed.is_none() || missing.unreplicated > 0 {
            // Syncing groups now would drop the missing users from their groups, and so exempt them from information
            // barriers.
            return Ok(());
        }
        let groups = self.directory.groups(&snapshot.entries, &mut known.groups).await?;
        // An empty result more likely means a lost read permission than that all groups were deleted.
        if let Some(groups) = groups.filter(|groups| !groups.is_empty()) {
            let person = |id: &String| known.people.get(id).map(|synced| synced.person);
            let groups = groups.into_iter().map(|group| {
                let members: BTreeSet<PersonId> = group.members.iter().filter_map(person).collect();
                (group.id, group.name, members)
            });
            let result = Scim::by(identity, sync_principal).sync_groups(groups.collect()).await;
            if let Err(refused) = result {
                known.groups = KnownGroups::default();
                return Err(SyncError::Groups(refused.detail));
            }
        }
        Ok(())
    }

    /// Locks out the deprovisioned users and returns their number, or `None` if the lockout is blocked as a likely
    /// mistake.
    async fn lock_out_deprovisioned(
        &self,
        identity: &Identity,
        sync_principal: &Principal,
        known: &mut SyncState,
        snapshot: &DirectorySnapshot,
        removed: Vec<String>,
    ) -> Result<Option<usize>, SyncError> {
        let people: Vec<PersonId> =
            removed.iter().filter_map(|id| known.people.get(id)).map(|synced| synced.person).collect();
        // An empty directory means lost data or a lost read permission, so block even a small lockout.
        let limit = if snapshot.entries.is_empty() { 0 } else { self.max_deprovisioned };
        let held = deprovision::blocked(identity, &people, limit).await?;
        identity.metrics.ldap_blocked_deactivations.set(if held.is_some() { removed.len() as i64 } else { 0 });
        if let Some(why) = held {
            tracing::error!(count = removed.len(), why, "users were removed from LDAP but have not been deactivated");
            return Ok(None);
        }
        for id in &removed {
            lock_out(identity, sync_principal, id).await?;
            known.people.remove(id);
            known.marks.values_mut().for_each(|marks| drop(marks.remove(id)));
        }
        Ok(Some(removed.len()))
    }
}

impl SyncState {
    /// Finds the known users whom the poll did not return. Changes after `since` may not have reached all servers.
    fn missing(&self, snapshot: &DirectorySnapshot, since: &str) -> Missing {
        let there: HashSet<&str> = snapshot.entries.iter().map(|there| there.id.as_str()).collect();
        let shown = self.marks.get(&snapshot.server);
        let mut missing = Missing::default();
        for (id, synced) in self.people.iter().filter(|(id, _)| !there.contains(id.as_str())) {
            let was_here = shown.is_some_and(|shown| shown.contains_key(id));
            if !was_here && synced.changed.as_str() > since {
                missing.unreplicated += 1;
            } else {
                missing.removed.push(id.clone());
            }
        }
        missing
    }

    /// Returns whether a lagging server would readmit a user whom another server has locked out since.
    fn is_behind(&self, person: &Person, there: &PersonEntry, since: &str) -> bool {
        let synced = self.people.get(&person.id).filter(|synced| synced.is_inactive && !person.inactive);
        synced.is_some_and(|synced| there.changed < synced.changed && synced.changed.as_str() > since)
    }
}

/// Formats a time as LDAP does, `YYYYMMDDhhmmss`.
fn ldap_time(at_s: i64) -> String {
    convert::timestamp_s(at_s).to_string().chars().filter(char::is_ascii_digit).take(14).collect()
}

/// Imports the changed entries, and returns how many users were new. Failed imports are retried at the next poll.
async fn import_changed(
    identity: &Identity,
    sync_principal: &Principal,
    known: &mut SyncState,
    snapshot: &DirectorySnapshot,
    since: &str,
) -> usize {
    let there: HashMap<&str, &PersonEntry> = snapshot.entries.iter().map(|there| (there.id.as_str(), there)).collect();
    let changed = snapshot.changed.iter().filter_map(|person| Some((person, *there.get(person.id.as_str())?)));
    let changed: Vec<_> = changed.filter(|(person, there)| !known.is_behind(person, there, since)).collect();
    let (mut added, mut failed, mut why) = (0, 0_u64, String::new());
    for people in changed.chunks(IMPORT_CONCURRENCY) {
        let imported =
            join_all(people.iter().map(|(person, _)| import_account(identity, sync_principal, person, true))).await;
        for ((person, there), imported) in people.iter().zip(imported) {
            match imported {
                Ok(holder) => {
                    let (ends_s, is_inactive, changed) = (person.expires_s, person.inactive, there.changed.clone());
                    let synced = SyncedPerson { person: holder.person, ends_s, is_inactive, changed };
                    added += usize::from(known.people.insert(person.id.clone(), synced).is_none());
                    let marks = known.marks.entry(snapshot.server.clone()).or_default();
                    marks.insert(person.id.clone(), there.mark.clone());
                }
                Err(status) => (failed, why) = (failed + 1, status.message),
            }
        }
    }
    if failed > 0 {
        identity.metrics.ldap_failures.inc_by(failed);
        tracing::warn!(failed, why, "failed to sync some LDAP users");
    }
    added
}

/// Keeps requesting or renewing the lease, and publishes to `lease` whether this router holds it.
async fn maintain_lease(identity: &Identity, lease: &watch::Sender<bool>) {
    let router: [u8; 16] = identity.entropy.id();
    loop {
        let take =
            wire::TakeTurn { what: "ldap".to_owned(), router: router.to_vec().into(), holds_s: LEASE_DURATION_S };
        match identity.upstream.call(None, Target::Meta, Call::TakeTurn(take)).await {
            Ok(Outcome::Turn(response)) => {
                lease.send_if_modified(|own| std::mem::replace(own, response.own) != response.own);
            }
            // Keep the last state: while `meta` has no leader, no router can change anything.
            other => tracing::debug!(?other, "failed to request the LDAP sync lease"),
        }
        tokio::time::sleep(LEASE_RENEWAL).await;
    }
}

/// Loads the users that earlier polls imported, on any router.
async fn load_imported(
    identity: &Identity,
    sync_principal: &Principal,
) -> Result<HashMap<String, SyncedPerson>, Status> {
    let (mut found, mut after) = (HashMap::new(), bytes::Bytes::new());
    loop {
        let scan = Call::ScanPeople(wire::ScanPeople { after, limit: PAGE, users: false });
        let Outcome::People(page) = identity.upstream.call(Some(sync_principal), Target::Meta, scan).await? else {
            return Err(unexpected_response().into_status());
        };
        after = page.next;
        for view in &page.people {
            let known = Account::decode(&view.account).unwrap_or_default().attributes;
            // Deprovisioned users have no user name.
            if let (true, true, Ok(person)) =
                (known.has(Attribute::Ldap), known.has(Attribute::UserName), PersonId::from_slice(&view.person))
            {
                let synced = SyncedPerson {
                    person,
                    ends_s: None,
                    is_inactive: known.has(Attribute::Inactive),
                    changed: String::new(),
                };
                found.insert(known.text(Attribute::ExternalId).to_owned(), synced);
            }
        }
        if !page.more {
            return Ok(found);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_S: i64 = 1_800_000_000;

    fn there(id: &str, changed_s: i64) -> PersonEntry {
        PersonEntry { id: id.to_owned(), changed: ldap_time(changed_s), ..PersonEntry::default() }
    }

    fn snapshot(server: &str, there: Vec<PersonEntry>) -> DirectorySnapshot {
        DirectorySnapshot { server: server.to_owned(), entries: there, changed: vec![] }
    }

    /// Returns the state after polling `dc1`: Ann was deactivated an hour ago, and Ben was last changed long ago.
    fn known() -> SyncState {
        let mut known = SyncState::default();
        for (number, id, changed_s) in [(1, "ann", NOW_S - 3_600), (2, "ben", NOW_S - 90_000)] {
            let (person, changed) = (PersonId::from_bytes([number; 16]), ldap_time(changed_s));
            known
                .people
                .insert(id.to_owned(), SyncedPerson { person, ends_s: None, is_inactive: id == "ann", changed });
            known.marks.entry("dc1".to_owned()).or_default().insert(id.to_owned(), "1".to_owned());
        }
        known
    }

    // Promise directory-is-synced.
    #[test]
    fn user_missing_on_lagging_server_is_not_deprovisioned() {
        assert_eq!(ldap_time(NOW_S), "20270115080000");
        let (known, since) = (known(), ldap_time(NOW_S - LAG_S));
        let removed = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        let at_other = known.missing(&snapshot("dc2", vec![]), &since);
        assert_eq!(at_other, Missing { removed: removed(&["ben"]), unreplicated: 1 });
        let at_same = known.missing(&snapshot("dc1", vec![there("ben", 0)]), &since);
        assert_eq!(at_same, Missing { removed: removed(&["ann"]), unreplicated: 0 });
        let later = known.missing(&snapshot("dc2", vec![there("ben", 0)]), &ldap_time(NOW_S));
        assert_eq!(later, Missing { removed: removed(&["ann"]), unreplicated: 0 }, "the replication lag has passed");
    }

    #[test]
    fn stale_entry_on_lagging_server_does_not_reactivate_user() {
        let (known, since) = (known(), ldap_time(NOW_S - LAG_S));
        let ann = Person { id: "ann".to_owned(), ..Person::default() };
        assert!(known.is_behind(&ann, &there("ann", NOW_S - 7_200), &since));
        assert!(!known.is_behind(&ann, &there("ann", NOW_S - 60), &since), "a newer entry reactivates Ann");
        assert!(!known.is_behind(&Person { inactive: true, ..ann }, &there("ann", NOW_S - 7_200), &since));
    }
}
