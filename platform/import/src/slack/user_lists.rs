//! Reads the lists of users, and tells the organisation's own users from its partners.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use serde::Deserialize;

use super::grid::{Grid, Memberships};
use super::records::UserRecord;
use crate::container::Container;
use crate::error::{Error, Problem};
use crate::export::Catalogue;
use crate::json::{self, Layout, Record};
use crate::limits::{MAX_MEMBERSHIPS, MAX_NAME_BYTES};
use crate::model::{Source, User};
use crate::{text, users};

const ORGANISATION_LIST: &str = "org_users.json";
pub(super) const USER_LISTS: [&str; 2] = [ORGANISATION_LIST, "users.json"];

/// What the lists say apart from the users themselves.
pub(super) struct Organisation {
    /// The ids of the users that bots post as, by the id of the bot.
    pub(super) bot_users: HashMap<String, String>,
    /// Absent if the export has a single workspace.
    pub(super) grid: Option<Grid>,
}

/// The fields of a user that grant more access. If they are malformed, the user gets none of it.
#[derive(Default, Deserialize)]
struct Privileges {
    is_admin: Option<bool>,
    is_owner: Option<bool>,
    enterprise_user: Option<GridPrivileges>,
}

#[derive(Deserialize)]
struct GridPrivileges {
    teams: Option<Vec<String>>,
}

/// The ids of the workspace and the organisation that a user belongs to.
struct Affiliation {
    user: String,
    team: Option<String>,
    enterprise: Option<String>,
}

struct Loader<'a> {
    catalogue: &'a mut Catalogue,
    bot_users: HashMap<String, String>,
    /// Whether each workspace has a directory. Otherwise, the users' own fields name their workspaces.
    has_teams: bool,
    /// Whether any user has a list of workspaces.
    has_team_lists: bool,
    memberships: Memberships,
    membership_count: usize,
    affiliations: Vec<Affiliation>,
    /// For each workspace id, whether the primary owner has it, and how many users do. Others are partners' ids.
    workspaces: BTreeMap<String, (bool, usize)>,
}

/// Lists the users, and names the workspace. `teams` has the directories of an Enterprise Grid's workspaces.
pub(super) fn read(
    container: &Container,
    teams: &BTreeSet<&str>,
    catalogue: &mut Catalogue,
) -> Result<Organisation, Error> {
    let mut loader = Loader {
        catalogue,
        bot_users: HashMap::new(),
        has_teams: !teams.is_empty(),
        has_team_lists: false,
        memberships: Memberships::default(),
        membership_count: 0,
        affiliations: Vec::new(),
        workspaces: BTreeMap::new(),
    };
    let mut is_complete = true;
    for root in std::iter::once("").chain(teams.iter().copied()) {
        for entry in USER_LISTS.iter().filter_map(|list| container.find(&format!("{root}{list}"))) {
            json::split(container, entry, Layout::Array, &mut |record| {
                let Err(problem) = loader.add(record, root) else { return Ok(()) };
                is_complete = false;
                loader.catalogue.unusable.add(record, problem)
            })?;
        }
    }
    let names_workspaces = loader.has_team_lists || loader.memberships.workspace_count() > 1;
    let is_grid = loader.has_teams || (container.find(ORGANISATION_LIST).is_some() && names_workspaces);
    let workspace = loader.workspaces.iter().max_by_key(|(_, weight)| **weight).map(|(id, _)| id.clone());
    loader.catalogue.workspace = workspace.unwrap_or_else(|| Source::Slack.name().to_owned());
    loader.mark_partners(is_grid).map_err(|problem| container.error(problem))?;
    Ok(Organisation { bot_users: loader.bot_users, grid: is_grid.then(|| Grid::new(loader.memberships, is_complete)) })
}

impl Loader<'_> {
    fn add(&mut self, source: &Record<'_>, root: &str) -> Result<(), Problem> {
        let (record, privileges): (UserRecord, Privileges) = (source.parse()?, source.parse().unwrap_or_default());
        let id = text::id(record.id, "id")?;
        let profile = record.profile.unwrap_or_default();
        let name = profile.best_name();
        let names = [record.real_name.as_deref(), name.as_deref(), record.name.as_deref()];
        let user = User {
            name: text::first_line(names, MAX_NAME_BYTES).unwrap_or_else(|| id.clone()),
            email: users::email(profile.email.as_deref()),
            is_bot: record.is_bot == Some(true) || id == "USLACKBOT",
            is_guest: [record.is_restricted, record.is_ultra_restricted, record.is_stranger].contains(&Some(true)),
            is_deactivated: record.deleted == Some(true),
            // The administrator of one workspace has no say in the others.
            is_admin: root.is_empty()
                && [privileges.is_admin, privileges.is_owner, record.is_primary_owner].contains(&Some(true)),
            id,
        };
        let team = text::id(record.team_id, "team_id").ok();
        let teams = privileges.enterprise_user.and_then(|user| user.teams);
        self.has_team_lists |= teams.is_some();
        let workspaces: Vec<String> = match teams {
            _ if self.has_teams => [root.to_owned()].into_iter().filter(|root| !root.is_empty()).collect(),
            Some(teams) => teams.into_iter().filter_map(|team| text::id(Some(team), "teams").ok()).collect(),
            None => team.iter().cloned().collect(),
        };
        self.add_memberships(&user, &workspaces)?;
        // The organisation's list comes first, and decides.
        if self.catalogue.users.listed(&user.id).is_some() {
            return Ok(());
        }
        let enterprise = text::id(record.enterprise_user.and_then(|user| user.enterprise_id), "enterprise_id").ok();
        if record.is_stranger != Some(true)
            && let Some(workspace) = enterprise.as_ref().or(team.as_ref())
        {
            let (has_owner, count) = self.workspaces.entry(workspace.clone()).or_default();
            *has_owner |= record.is_primary_owner == Some(true);
            *count += 1;
        }
        if let Ok(bot) = text::id(profile.bot_id, "bot_id") {
            self.bot_users.insert(bot, user.id.clone());
        }
        self.affiliations.push(Affiliation { user: user.id.clone(), team, enterprise });
        self.catalogue.users.list(user)
    }

    fn add_memberships(&mut self, user: &User, workspaces: &[String]) -> Result<(), Problem> {
        self.membership_count += workspaces.len();
        Problem::check_limit(self.membership_count, MAX_MEMBERSHIPS, "members of workspaces")?;
        let known = self.catalogue.users.listed(&user.id);
        if user.is_guest {
            self.memberships.add_guest(&user.id);
        } else if users::is_full_member(user) && known.is_none_or(|known| !known.is_deactivated && !known.is_bot) {
            self.memberships.add_employee(&user.id, None);
            workspaces.iter().for_each(|workspace| self.memberships.add_employee(&user.id, Some(workspace)));
        }
        Ok(())
    }

    /// Makes guests of the users of other organisations, who are listed because of Slack Connect.
    fn mark_partners(&mut self, is_grid: bool) -> Result<(), Problem> {
        let (workspace, users) = (&self.catalogue.workspace, &mut self.catalogue.users);
        let own = self.affiliations.iter().filter(|user| user.enterprise.as_ref() == Some(workspace));
        let own_teams: HashSet<&String> = own.filter_map(|user| user.team.as_ref()).chain([workspace]).collect();
        for Affiliation { user, team, enterprise } in &self.affiliations {
            let is_partner = match enterprise {
                Some(enterprise) => enterprise != workspace && team.as_ref() != Some(workspace),
                None => !is_grid && team.as_ref().is_some_and(|team| !own_teams.contains(team)),
            };
            users.refer(user, None)?.is_guest |= is_partner;
        }
        Ok(())
    }
}
