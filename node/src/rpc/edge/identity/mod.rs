//! Handles calls about users: accounts, credentials, groups and profiles, and which users a caller may see.

pub(super) mod accounts;
pub(super) mod deferrals;
pub(super) mod people;
mod profile;
mod profile_changes;
pub(super) mod restricted_bots;
mod social;
pub(super) mod visibility;
