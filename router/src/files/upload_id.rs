//! The id of an upload, from which any router finds the store that holds it.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::RoomId;
use hansard_domain::level::UPLOAD_SECRET;
use hansard_domain::meta::identity::{CredentialKind, UPLOAD_SECRET_ID};
use hansard_files::{Files, FilesError, Ticket};
use hansard_router_base::refuse::Fault;
use hansard_router_identity::accounts::credential;

use super::fault;
use crate::edge::Edge;
use crate::file_store::confinement;

/// The start of a value from which a key is derived. Ids thus keep the form that released clients know.
const DERIVED: [u8; 8] = [0; 8];

/// The interval at which a router asks for the upload secret, until it has it.
pub(crate) const SECRET_PERIOD: Duration = Duration::from_secs(1);

/// Fetches the upload secret early, because an isolated office could not create it.
pub(crate) async fn fetch_secret(edge: Arc<Edge>) {
    while edge.store.is_some()
        && (edge.directory().feature_level() < UPLOAD_SECRET || upload_secret(&edge).await.is_err())
    {
        tokio::time::sleep(SECRET_PERIOD).await;
    }
}

async fn upload_secret(edge: &Edge) -> Result<&[u8], Fault> {
    let cached = &edge.store()?.upload_secret;
    if let Some(secret) = cached.get() {
        return Ok(secret);
    }
    let found = credential(&edge.upstream, UPLOAD_SECRET_ID, false).await.map_err(Fault::Node)?;
    let found = found
        .filter(|held| held.credential.kind == CredentialKind::UploadSecret)
        .ok_or_else(|| fault(FilesError::Missing))?;
    Ok(cached.get_or_init(|| found.credential.data.to_vec()))
}

/// The text form is the ticket, followed by a dot and the room if there is one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct UploadId {
    /// The file's id, and a random value from which its key is derived. Below feature level 5, that value is the key.
    pub(super) ticket: Ticket,
    /// The confined room for which the upload was created. `None` for an upload in the default store.
    pub(super) room: Option<RoomId>,
}

impl UploadId {
    /// Parses an id. A malformed one is reported like an upload that does not exist.
    pub(super) fn parse(text: &str) -> Result<Self, Fault> {
        if let Ok(ticket) = text.parse() {
            return Ok(Self { ticket, room: None });
        }
        let parsed = text.rsplit_once('.').and_then(|(ticket, room)| ticket.parse().ok().zip(room.parse().ok()));
        parsed.map(|(ticket, room)| Self { ticket, room: Some(room) }).ok_or_else(|| fault(FilesError::Missing))
    }

    /// Generates the id of a new upload. Its text form does not reveal the file's key, because proxies log URLs.
    pub(super) fn generate(edge: &Edge, room: Option<RoomId>) -> Self {
        let mut ticket = Ticket::generate();
        if edge.directory().feature_level() >= UPLOAD_SECRET {
            ticket.key[..DERIVED.len()].copy_from_slice(&DERIVED);
        }
        Self { ticket, room }
    }

    /// Returns the ticket that opens the file.
    pub(super) async fn resolve(&self, edge: &Edge) -> Result<Ticket, Fault> {
        if !self.ticket.key.starts_with(&DERIVED) {
            return Ok(self.ticket);
        }
        Ok(self.ticket.derive(upload_secret(edge).await?))
    }

    /// Returns the sites to which the upload is confined.
    pub(super) fn confinement(&self, edge: &Edge) -> Result<Vec<String>, Fault> {
        self.room.map_or(Ok(Vec::new()), |room| confinement(edge.directory(), room))
    }

    /// Returns the store that holds the upload.
    pub(super) fn files<'a>(&self, edge: &'a Edge) -> Result<&'a Files, Fault> {
        edge.store()?.files(&self.confinement(edge)?)
    }
}

impl fmt::Display for UploadId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.ticket)?;
        self.room.map_or(Ok(()), |room| write!(f, ".{room}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_round_trips_with_and_without_a_room() {
        let ticket = Ticket::generate();
        for room in [None, Some(RoomId::from_bytes([7; 16]))] {
            let id = UploadId { ticket, room };
            assert_eq!(UploadId::parse(&id.to_string()).ok(), Some(id));
        }
        assert_eq!(UploadId { ticket, room: None }.to_string(), ticket.to_string(), "earlier releases read this form");
        for malformed in [String::new(), format!("{ticket}."), format!("{ticket}.paris"), format!("{ticket}.{ticket}")]
        {
            assert!(UploadId::parse(&malformed).is_err(), "{malformed}");
        }
    }
}
