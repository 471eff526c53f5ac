//! Handles the calls of auditors, records officers and operators who enforce the policy, and records their accesses.

pub(super) mod abuse;
pub(super) mod audit;
pub(super) mod audit_search;
pub(super) mod audited_access;
pub(super) mod dry_run;
pub(super) mod erasure;
pub(super) mod policy;
pub(super) mod quarantine;
pub(super) mod reviews;
