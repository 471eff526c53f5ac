//! Translates between the ids of people and rooms and the names that users type, by asking a router.

pub(crate) mod offices;
pub(crate) mod people;
pub(crate) mod rooms;
mod suggestions;
