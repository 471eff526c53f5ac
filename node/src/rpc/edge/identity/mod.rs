//! DESCRIBE THIS MODULE.

pub(crate) mod accounts;
pub(crate) mod deferrals;
pub(crate) mod ownerless_bots;
pub(crate) mod people;
pub(crate) mod profile;
pub(crate) mod social;
pub(crate) mod visibility;
