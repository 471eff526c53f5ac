//! Decides whether every employee could join a public channel of an Enterprise Grid.
//!
//! A public channel is open only to the workspaces that have it. An export does not say which workspaces share a
//! channel, so only what follows from its lists and members counts.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// The numbers of some workspaces.
type Workspaces = BTreeSet<usize>;

/// Collects the workspaces of each employee, who is an active user that is neither a guest nor a bot.
#[derive(Default)]
pub(super) struct Memberships {
    /// The number of each workspace, by its directory or id.
    numbers: HashMap<String, usize>,
    employees: HashMap<String, Workspaces>,
    /// The users who are guests in some workspace. They can be in its channels without being one of its members.
    guests: HashSet<String>,
}

impl Memberships {
    pub(super) fn add_employee(&mut self, id: &str, workspace: Option<&str>) {
        let next = self.numbers.len();
        let number = workspace.map(|workspace| *self.numbers.entry(workspace.to_owned()).or_insert(next));
        self.employees.entry(id.to_owned()).or_default().extend(number);
    }

    pub(super) fn add_guest(&mut self, id: &str) {
        self.guests.insert(id.to_owned());
    }

    pub(super) fn workspace_count(&self) -> usize {
        self.numbers.len()
    }
}

pub(super) struct Grid {
    memberships: Memberships,
    /// Each distinct set of workspaces that an employee is in, with the first such employee.
    groups: BTreeMap<Workspaces, String>,
    /// The workspaces that every employee is in.
    common: Workspaces,
    is_complete: bool,
}

impl Grid {
    /// `is_complete` says whether all records of users were usable.
    pub(super) fn new(memberships: Memberships, is_complete: bool) -> Self {
        let mut groups = BTreeMap::new();
        for (id, workspaces) in &memberships.employees {
            let first = groups.entry(workspaces.clone()).or_insert_with(|| id.clone());
            if *id < *first {
                first.clone_from(id);
            }
        }
        let common = groups.keys().cloned().reduce(|common, workspaces| &common & &workspaces).unwrap_or_default();
        Self { is_complete: is_complete && !groups.is_empty(), memberships, groups, common }
    }

    /// Checks that a channel was open to every employee. `roots` has the directories that list it, with "" for the
    /// top of the export. The error has an employee who may not have had access, if one is known.
    pub(super) fn check_open(&self, roots: &[&str], members: &[String]) -> Result<(), Option<String>> {
        if !self.is_complete {
            return Err(None);
        }
        let Memberships { numbers, employees, guests } = &self.memberships;
        let mut sharing: Workspaces = roots.iter().filter_map(|root| numbers.get(*root).copied()).collect();
        // A member has access through one of their workspaces, and so has every employee who is in the same ones.
        let mut admitted = HashSet::new();
        if roots.contains(&"") {
            let witnesses = members.iter().filter(|id| !guests.contains(*id)).filter_map(|id| employees.get(id));
            admitted.extend(witnesses.filter(|workspaces| !workspaces.is_empty()));
            sharing.extend(admitted.iter().copied().filter(|workspaces| workspaces.len() == 1).flatten());
        }
        let has_everyone = members.iter().filter(|id| employees.contains_key(*id)).count() == employees.len();
        if has_everyone || !sharing.is_disjoint(&self.common) {
            return Ok(());
        }
        let is_outside = |workspaces: &Workspaces| workspaces.is_disjoint(&sharing) && !admitted.contains(workspaces);
        self.groups
            .iter()
            .find(|(workspaces, _)| is_outside(workspaces))
            .map_or(Ok(()), |(_, id)| Err(Some(id.clone())))
    }
}
