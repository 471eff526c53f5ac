//! The id of an upload, from which any router finds the store that holds it.

use std::fmt;

use hansard_domain::RoomId;
use hansard_files::{Files, FilesError, Ticket};
use hansard_router_base::refuse::Fault;

use super::fault;
use crate::edge::Edge;
use crate::file_store::confinement;

/// The text form is the ticket, followed by a dot and the room if there is one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct UploadId {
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
