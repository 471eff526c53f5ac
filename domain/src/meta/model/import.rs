//! Imports of another messenger's history: the manifest that operators approve, and the row that tracks an import.

use super::social::Digest;
use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::sha256;
use crate::model::field::{Field, coded};

/// The messengers whose exports can be imported.
pub const SOURCES: [&str; 2] = ["slack", "mattermost"];
/// The maximum size of a workspace's or a user's id in an export, in bytes.
pub const MAX_EXPORT_ID_BYTES: usize = 128;
/// The maximum size of an export's file name, in bytes. Most file systems have the same limit.
pub const MAX_EXPORT_NAME_BYTES: usize = 255;
/// The maximum size of a locked account's name, in bytes. It is that of any account's name.
pub const MAX_AUTHOR_NAME_BYTES: usize = 256;
/// The maximum number of counts of imported items, one for each kind of item.
pub const MAX_IMPORTED_COUNTS: usize = 16;
/// The maximum number of counts of omitted items, one for each reason.
pub const MAX_OMITTED_COUNTS: usize = 64;
const MAX_COUNT_NAME_BYTES: usize = 64;

coded! {
    /// The description of an export, as the requester states it.
    struct Manifest {
        /// One of [`SOURCES`].
        source: String,
        /// Identifies the installation that made the export.
        workspace: String,
        file_name: String,
        sha256: Digest,
        /// The hash of the mapping from the export's users to accounts.
        mapping_sha256: Digest,
        matched_users: u64,
        /// The maximum number of locked accounts that the import may create.
        unmatched_users: u64,
        rooms: u64,
        messages: u64,
        files: u64,
        /// The original time of the oldest message, in microseconds UTC.
        first_us: Option<i64>,
        /// The original time of the newest message, in microseconds UTC.
        last_us: Option<i64>,
    }

    /// A number of items that the importer reported.
    struct ImportCount {
        name: String,
        count: u64,
    }

    /// The accounts that imports have matched a user of another messenger to.
    struct ImportedUser {
        /// The current account. Without one, it is the id of the user's locked account.
        person: PersonId,
        /// The earlier accounts, oldest first, apart from the locked account.
        former: Vec<PersonId>,
    }

    /// An import. Its key is the number of its approval request.
    struct Import {
        manifest: Manifest,
        requested_by: PersonId,
        /// When the import was requested, in microseconds UTC.
        requested_us: i64,
        /// The approver, or `PersonId::SYSTEM` if the request took effect after a day.
        approved_by: Option<PersonId>,
        /// When the approval expires, in microseconds UTC, or 0 without an approval.
        expires_us: i64,
        /// When the import was finished or cancelled, in microseconds UTC, or 0.
        ended_us: i64,
        cancelled: bool,
        /// The number of locked accounts that the import has created.
        accounts: u64,
        imported: Vec<ImportCount>,
        omitted: Vec<ImportCount>,
    }
}

/// The state of an import. The numbers match `hansard.v1.ImportState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ImportState {
    Requested = 1,
    Approved = 2,
    Finished = 3,
    Cancelled = 4,
    Expired = 5,
}

impl Import {
    pub const fn state(&self, now_us: i64) -> ImportState {
        if self.cancelled {
            ImportState::Cancelled
        } else if self.ended_us != 0 {
            ImportState::Finished
        } else if self.approved_by.is_none() {
            ImportState::Requested
        } else if now_us < self.expires_us {
            ImportState::Approved
        } else {
            ImportState::Expired
        }
    }
}

impl Manifest {
    pub(in crate::meta) fn is_valid(&self) -> bool {
        SOURCES.contains(&self.source.as_str())
            && is_line(&self.workspace, MAX_EXPORT_ID_BYTES)
            && is_line(&self.file_name, MAX_EXPORT_NAME_BYTES)
            && self.first_us.is_some() == self.last_us.is_some()
            && self.first_us <= self.last_us
    }
}

impl ImportCount {
    pub fn is_valid(&self) -> bool {
        (1..=MAX_COUNT_NAME_BYTES).contains(&self.name.len())
            && self.name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
    }
}

/// Whether a text has 1 to `max` bytes, and no control characters.
pub(in crate::meta) fn is_line(text: &str, max: usize) -> bool {
    (1..=max).contains(&text.len()) && !text.chars().any(char::is_control)
}

/// Derives the id of the locked account for a user of another messenger. Every export of the workspace gives the same
/// id.
pub fn locked_account_id(source: &str, workspace: &str, source_id: &str) -> PersonId {
    derive_id(&["hansard imported user", source, workspace, source_id])
}

/// The issuer of the accounts that an import creates for users who have yet to sign in. It issues no tokens.
pub const EXPECTED_ISSUER: &str = "mailto:";

/// Derives the id of the account that awaits the first sign-in with an e-mail address.
pub fn expected_account_id(email: &str) -> PersonId {
    // Unicode case folding would let a lookalike claim the account.
    derive_id(&["hansard expected user", &email.trim().to_ascii_lowercase()])
}

fn derive_id(parts: &[&str]) -> PersonId {
    let mut input = Vec::new();
    for part in parts {
        input.put_blob(part.as_bytes());
    }
    PersonId::from_bytes(*sha256(&input).first_chunk().expect("a hash has 32 bytes"))
}
