//! Reads a room's history, part of which may be archived.

use hansard_domain::archive::PageKind;
use hansard_domain::read::{self, HistoryRequest, Page};
use hansard_domain::{PersonId, Refusal, RoomId};
use hansard_storage::{ShardRows, StoreError};

use super::Replica;

impl Replica {
    /// Like [`read::history`], but fetches the archived pages together. A backward read ends before an unavailable
    /// page, so that a quiet room still shows its recent messages. The request for the next entries fails instead.
    pub(crate) fn history(
        &self,
        rows: &ShardRows,
        person: PersonId,
        room: RoomId,
        request: HistoryRequest,
    ) -> Result<Result<Page, Refusal>, StoreError> {
        self.inner.pages.cache.prefetch(self.id(), &read::history::archived_pages(rows, person, room, &request)?);
        match read::history(rows, person, room, &request) {
            Err(StoreError::NeedsPage(missing)) if request.before > 0 && missing.kind == PageKind::Room(room) => {
                let newer = HistoryRequest { after: request.after.max(missing.last), ..request };
                match read::history(rows, person, room, &newer)? {
                    Ok(page) if page.from == 0 => Err(StoreError::NeedsPage(missing)),
                    page => Ok(page),
                }
            }
            result => result,
        }
    }
}
