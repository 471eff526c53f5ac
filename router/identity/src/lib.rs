//! Who people are: tokens, accounts, signing in by a browser, and provisioning by SCIM and LDAP.
//!
//! Accounts and credentials are kept by the cluster's `meta` group; this crate only caches them.

pub mod accounts;
pub mod auth;
pub mod context;
pub mod ldap;
pub mod leavers;
pub mod page_starts;
pub mod scim;
pub mod sign_in;
