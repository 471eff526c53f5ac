//! Translates between user and room ids and the names that users type, by querying a router.

mod matches;
pub(crate) mod offices;
pub(crate) mod people;
pub(crate) mod rooms;
mod suggestions;
