//! Oversight of users and operators: audits, holds and retention, the policy, the spam throttle and approvals.

#[cfg(test)]
mod approval_tests;
pub mod approvals;
pub mod audit;
pub mod policy;
pub mod profile_erasure;
#[cfg(test)]
mod profile_erasure_tests;
pub mod throttle;
