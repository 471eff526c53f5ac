//! User identity: tokens, accounts, browser sign-in, and provisioning through SCIM and LDAP.
//!
//! The cluster's `meta` group stores accounts and credentials. This crate only caches them.

pub mod accounts;
pub mod auth;
pub mod context;
pub mod deprovision;
pub mod ldap;
pub mod page_starts;
pub mod scim;
pub mod sign_in;
