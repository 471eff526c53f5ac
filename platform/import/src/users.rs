//! The users that an export lists, and those that it only refers to.

use std::collections::HashMap;

use crate::error::Problem;
use crate::limits::{MAX_EMAIL_BYTES, MAX_NAME_BYTES, MAX_USERS};
use crate::model::User;
use crate::text;

#[derive(Default)]
pub(crate) struct Users {
    /// Each user, and whether the export lists it.
    by_id: HashMap<String, (User, bool)>,
}

impl Users {
    /// Adds a user from the export's list of users. It replaces one with the same id.
    pub(crate) fn list(&mut self, user: User) -> Result<(), Problem> {
        self.by_id.insert(user.id.clone(), (user, true));
        Problem::check_limit(self.by_id.len(), MAX_USERS, "users")
    }

    pub(crate) fn listed(&self, id: &str) -> Option<&User> {
        self.by_id.get(id).filter(|(_, is_listed)| *is_listed).map(|(user, _)| user)
    }

    /// Returns a user, which is added if it is new. One that is not listed is named after its id, until `name` is
    /// known.
    pub(crate) fn refer(&mut self, id: &str, name: Option<&str>) -> Result<&mut User, Problem> {
        if !self.by_id.contains_key(id) {
            Problem::check_limit(self.by_id.len() + 1, MAX_USERS, "users")?;
            let user = User { id: id.to_owned(), name: id.to_owned(), ..User::default() };
            self.by_id.insert(id.to_owned(), (user, false));
        }
        let (user, is_listed) = self.by_id.get_mut(id).expect("the user was just added");
        if !*is_listed
            && user.name == user.id
            && let Some(name) = name
        {
            name.clone_into(&mut user.name);
        }
        Ok(user)
    }

    /// Returns the listed users, in any order.
    pub(crate) fn all_listed(&self) -> impl Iterator<Item = &User> {
        self.by_id.values().filter(|(_, is_listed)| *is_listed).map(|(user, _)| user)
    }

    /// Returns the name of a direct message between these users.
    pub(crate) fn title(&self, members: &[String]) -> String {
        let name = |id| self.by_id.get(id).map_or(String::as_str(id), |(user, _)| &user.name);
        let names: Vec<&str> = members.iter().take(MAX_NAME_BYTES).map(name).collect();
        text::first_line([Some(names.join(", ").as_str())], MAX_NAME_BYTES).unwrap_or("Direct message".to_owned())
    }

    pub(crate) fn sorted(&self) -> Vec<User> {
        let mut users: Vec<User> = self.by_id.values().map(|(user, _)| user.clone()).collect();
        users.sort_unstable_by(|one, other| one.id.cmp(&other.id));
        users
    }
}

/// Whether a user is an active employee, who would be able to read a public room.
pub(crate) fn is_full_member(user: &User) -> bool {
    !user.is_bot && !user.is_guest && !user.is_deactivated
}

/// Returns an e-mail address, unless it is malformed. It is never repaired, because it decides who gets the history.
pub(crate) fn email(address: Option<&str>) -> Option<String> {
    let address = address?.trim();
    (address.contains('@') && text::line(address, MAX_EMAIL_BYTES) == address).then(|| address.to_owned())
}
