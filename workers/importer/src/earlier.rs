//! What the cluster has from earlier imports of the export's workspace.

use std::collections::HashMap;

use anyhow::Result;
use hansard_client::v1::{ActState, GetUserMatchesRequest, Import, ImportManifest, Person, UserMatch};
use hansard_client::{Client, pages};
use hansard_domain::limits::MAX_IMPORTED_USERS;
use hansard_domain::meta::compliance::imports::locked_account_id;

use super::retry::if_supported;
use super::survey::{self, Survey};

#[derive(Default)]
pub(super) struct Earlier {
    pub(super) source: &'static str,
    pub(super) workspace: String,
    /// Whether the cluster's feature level lets an import change members and accounts.
    pub(super) can_repair: bool,
    /// The approved imports of the workspace, newest first.
    imports: Vec<Import>,
    /// Whether one of them has a more recent export, whose members and deletions then stand.
    pub(super) is_outdated: bool,
    /// Whether a failover or a lost shard has followed one of them.
    pub(super) may_have_lost_erasures: bool,
    matches: HashMap<String, UserMatch>,
    /// All accounts, by id.
    pub(super) people: HashMap<String, Person>,
}

impl Earlier {
    /// Reads only the accounts, which needs no operator.
    pub(super) async fn unknown(client: &Client, survey: &Survey) -> Result<Self> {
        let people = pages::all(async |size, token| {
            client.people(size, token).await.map(|page| (page.people, page.next_page_token))
        });
        let people = people.await?.into_iter().map(|person| (person.id.clone(), person)).collect();
        Ok(Self { source: survey.source, workspace: survey.workspace.clone(), people, ..Self::default() })
    }

    /// `imports` are all of the cluster's imports, newest first.
    pub(super) async fn fetch(client: &Client, survey: &Survey, imports: &[Import]) -> Result<Self> {
        let (source, workspace) = (survey.source, survey.workspace.clone());
        let is_own = |it: &ImportManifest| it.source == source && it.workspace == workspace;
        let imports = imports.iter().filter(|it| it.expires.is_some() && it.manifest.as_ref().is_some_and(is_own));
        let imports: Vec<Import> = imports.cloned().collect();
        let is_outdated = is_outdated(&imports, &survey.sha256, survey.span_us.map(|(_, last_us)| last_us));
        let may_have_lost_erasures = match imports.last() {
            Some(first) => has_loss_since(client, first).await?,
            None => false,
        };
        let mut earlier = Self { imports, is_outdated, may_have_lost_erasures, ..Self::unknown(client, survey).await? };
        // The first call only finds out whether the cluster has the method.
        let users = if earlier.imports.is_empty() { &[] } else { survey.users.as_slice() };
        for users in std::iter::once(&[][..]).chain(users.chunks(MAX_IMPORTED_USERS)) {
            let source_ids = users.iter().map(|user| user.id.clone()).collect();
            let request =
                GetUserMatchesRequest { source: source.into(), workspace: earlier.workspace.clone(), source_ids };
            let Some(matches) = if_supported(async || client.user_matches(&request).await).await? else { break };
            earlier.can_repair = true;
            earlier.matches.extend(matches.into_iter().map(|it| (it.source_id.clone(), it)));
        }
        Ok(earlier)
    }

    /// Whether an import other than `own` may have created rooms.
    pub(super) fn has_rooms(&self, own: u64) -> bool {
        self.imports.iter().any(|import| import.number != own)
    }

    /// Returns the account that an import which still stands has matched a user to.
    pub(super) fn account_of(&self, user: &str) -> Option<&Person> {
        let stands = self.imports.iter().any(|import| import.withdrawn.is_none());
        self.people.get(&self.matches.get(user).filter(|_| stands)?.person)
    }

    /// Whether an import has recorded an account for a user.
    pub(super) fn has_match(&self, user: &str) -> bool {
        self.matches.get(user).is_some_and(|it| !it.person.is_empty())
    }

    pub(super) fn locked_id(&self, user: &str) -> String {
        locked_account_id(self.source, &self.workspace, user).to_string()
    }

    /// Returns the account under which the cluster last filed a user's history, if it has one.
    pub(super) fn last_account(&self, user: &str) -> Option<&Person> {
        let matched = self.matches.get(user).and_then(|it| self.people.get(&it.person));
        matched.or_else(|| self.people.get(&self.locked_id(user)))
    }

    /// Returns all accounts that have stood for a user.
    pub(super) fn all_accounts(&self, user: &str) -> Vec<&Person> {
        let matched = self.matches.get(user).into_iter().flat_map(|it| it.former_people.iter().chain([&it.person]));
        matched.chain([&self.locked_id(user)]).filter_map(|id| self.people.get(id)).collect()
    }
}

/// Whether operators have approved a failover, or have declared a shard lost, since an import was requested.
async fn has_loss_since(client: &Client, import: &Import) -> Result<bool> {
    let acts = pages::all(async |size, token| {
        client.acts(false, size, token).await.map(|page| (page.acts, page.next_page_token))
    });
    let mut losses = acts.await?.into_iter().filter(|act| act.rescue.is_some() || act.lost_shard.is_some());
    Ok(losses.any(|act| act.state() == ActState::Done && order(act.ended) > order(import.requested)))
}

fn order(time: Option<prost_types::Timestamp>) -> Option<(i64, i32)> {
    time.map(|time| (time.seconds, time.nanos))
}

/// Whether one of `imports`, which are sorted newest first, has a more recent export than this one.
fn is_outdated(imports: &[Import], sha256: &str, last_us: Option<i64>) -> bool {
    let standing = imports.iter().filter(|it| it.withdrawn.is_none()).filter_map(|it| it.manifest.as_ref());
    let (manifests, own): (Vec<_>, _) = (standing.collect(), order(last_us.map(survey::timestamp)));
    // Of two exports with the same last message, the one that was first imported later is the more recent.
    let first_own = manifests.iter().rposition(|it| it.sha256 == sha256);
    manifests.iter().filter(|it| it.sha256 != sha256).any(|other| {
        let first_other = manifests.iter().rposition(|it| it.sha256 == other.sha256);
        order(other.last) > own || (order(other.last) == own && first_other < first_own)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn import(sha256: &str, last_us: i64) -> Import {
        let last = Some(survey::timestamp(last_us));
        let manifest = ImportManifest { sha256: sha256.into(), last, ..ImportManifest::default() };
        Import { manifest: Some(manifest), ..Import::default() }
    }

    #[test]
    fn export_is_outdated_only_by_a_more_recent_one_that_stands() {
        let imports = [import("a", 5), import("b", 5), import("a", 5)];
        assert!(is_outdated(&imports, "a", Some(5)) && is_outdated(&imports, "c", Some(4)));
        assert!(!is_outdated(&imports, "b", Some(5)) && !is_outdated(&imports, "c", Some(5)));
        let withdrawn = Import { withdrawn: Some(survey::timestamp(9)), ..import("b", 8) };
        assert!(!is_outdated(&[withdrawn], "a", Some(5)));
    }
}
