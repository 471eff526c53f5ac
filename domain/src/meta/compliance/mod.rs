//! Oversight of users and operators: audits, holds and retention, the policy, the spam throttle, approvals and
//! imports.

#[cfg(test)]
mod approval_tests;
pub mod approvals;
pub mod audit;
pub mod imports;
pub mod policy;
pub mod profile_erasure;
#[cfg(test)]
mod profile_erasure_tests;
pub mod throttle;
