//! Decides whether every user could join a team, and so its public channels.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::records::TeamRecord;
use crate::limits::MAX_NAME_BYTES;
use crate::text;
use crate::users::{self, Users};

#[derive(Default)]
pub(super) struct Team {
    pub(super) display_name: Option<String>,
    pub(super) members: HashSet<String>,
    pub(super) admins: HashSet<String>,
    /// Whether users may join without an invitation. Absent until a line defines the team.
    is_open: Option<bool>,
    /// If there are any, only users with an address in one of these domains may join.
    domains: HashSet<String>,
}

/// The users who would gain access through a public room, by the domain of their address. A system admin can join any
/// team, and so gains nothing.
pub(super) struct Employees<'a>(BTreeMap<String, BTreeSet<&'a str>>);

impl<'a> Employees<'a> {
    pub(super) fn new(users: &'a Users) -> Self {
        let mut by_domain: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
        for user in users.all_listed().filter(|user| users::is_full_member(user) && !user.is_admin) {
            let domain = user.email.as_deref().and_then(|address| address.rsplit('@').next()).unwrap_or_default();
            by_domain.entry(domain.to_ascii_lowercase()).or_default().insert(&user.id);
        }
        Self(by_domain)
    }
}

impl Team {
    pub(super) fn define(&mut self, record: &TeamRecord) {
        self.display_name = text::first_line([record.display_name.as_deref()], MAX_NAME_BYTES);
        let domains = record.allowed_domains.as_deref().unwrap_or_default().split([',', ' ', '@']);
        let domains = domains.filter(|domain| !domain.is_empty()).map(str::to_ascii_lowercase).collect();
        // Lines that disagree about a team make it closed.
        let agrees = self.is_open.is_none_or(|was_open| was_open && self.domains == domains);
        self.is_open = Some(agrees && record.allow_open_invite == Some(true) && record.kind.as_deref() != Some("I"));
        self.domains = domains;
    }

    /// Checks that every employee is a member or may join. `is_complete` says whether all lines of users were usable.
    /// The error has an employee who had no access, if one is known.
    pub(super) fn check_open(&self, employees: &Employees<'_>, is_complete: bool) -> Result<(), Option<String>> {
        let is_open = self.is_open == Some(true);
        if is_open && self.domains.is_empty() {
            return Ok(());
        }
        let barred = employees.0.iter().filter(|(domain, _)| !is_open || !self.domains.contains(*domain));
        match barred.flat_map(|(_, users)| users).find(|user| !self.members.contains(**user)) {
            None if is_complete => Ok(()),
            outsider => Err(outsider.map(|user| (*user).to_owned())),
        }
    }
}
