//! Users and their accounts, credentials, groups, profiles and push subscriptions.
//!
//! Rows are looked up, never held in memory as lists. Changes that every router must learn immediately, such as a
//! revoked credential or a locked account, are published as revocations.

pub(super) mod accounts;
pub(super) mod credentials;
pub mod delegation;
mod digest_settings;
#[cfg(test)]
mod directory_tests;
pub(super) mod directory_token;
pub(super) mod enrolment;
mod expiry;
pub(super) mod former;
pub(super) mod groups;
pub(super) mod invited;
#[cfg(test)]
mod invited_tests;
mod invitees;
#[cfg(test)]
mod link_tests;
pub(super) mod links;
#[cfg(test)]
mod merge_and_role_tests;
pub mod push;
pub(super) mod read;
pub(super) mod reset_email;
pub(super) mod revocation;
pub(super) mod roles;
pub mod social;
#[cfg(test)]
mod tests;
mod user_list;
mod withdrawal;
#[cfg(test)]
mod withdrawal_tests;

pub use super::command::account::AccountAction;
pub use super::command::invitation::InvitationAction;
pub use super::model::account::{Account, NotesKind};
pub use super::model::attributes::{Attribute, Attributes};
pub use super::model::credential::{
    Credential, CredentialKind, DIRECTORY_SUBJECT, OWN_ISSUER, UPLOAD_SECRET_ID, id_of_hash, passkey_id, password_id,
    totp_id,
};
pub use super::rows::users::{is_operator, principal_of};
pub use digest_settings::{DigestSettings, MAX_AFTER_HOURS};
pub use directory_token::first_sign_in_change;
pub use expiry::overdue_accounts;
pub use former::{is_backfill_pending, left_group_us};
pub use invited::sponsored_guests;
pub use invitees::invited_by;
pub use links::{LinkPurpose, may_request_reset, requested_link, requested_links};
pub use read::{
    Group, SearchPage, count_users, credential, credential_by_session, credentials_of, find_group, find_groups,
    find_people, group, groups, groups_of, members_of, notes, owned_bots, person_by_external_id, person_by_user_name,
};
pub use user_list::{Roster, RosterQuery, roster};
