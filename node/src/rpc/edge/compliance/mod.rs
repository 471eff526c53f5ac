//! DESCRIBE THIS MODULE.

pub(crate) mod abuse;
pub(crate) mod audit;
pub(crate) mod audit_search;
pub(crate) mod audited_access;
pub(crate) mod dry_run;
pub(crate) mod erasure;
pub(crate) mod policy;
pub(crate) mod quarantine;
pub(crate) mod reviews;
