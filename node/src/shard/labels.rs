//! Hides room names and topics that were written on the other side of an information barrier.

use hansard_domain::read::labels;
use hansard_domain::{Meeting, PersonId, RoomId};
use hansard_storage::{ShardRows, StoreError};

use super::handle::ShardHandle;

impl ShardHandle {
    /// Returns a room's name and topic as `reader` may see them. `head` is the newest seq that the reader knows.
    pub(crate) fn labels_for(
        &self,
        rows: &ShardRows,
        reader: PersonId,
        (room, head): (RoomId, u64),
        [name, topic]: [String; 2],
    ) -> Result<[String; 2], StoreError> {
        let Some(book) = self.rules.book().filter(|book| !book.is_common(room)) else { return Ok([name, topic]) };
        if name.is_empty() || book.walled_from(self.rules.standings(&[reader])?[0]).is_none() {
            return Ok([name, topic]);
        }
        let is_barred = |author: Option<PersonId>| -> Result<bool, StoreError> {
            let meeting = author.map(|author| self.rules.may_meet([reader, author], self.now_us())).transpose()?;
            Ok(meeting == Some(Meeting::Never))
        };
        let [name_by, topic_by] = labels::unseen_authors(rows, room, head, reader)?;
        let name = if is_barred(name_by)? { labels::placeholder(room) } else { name };
        Ok([name, if is_barred(topic_by)? { String::new() } else { topic }])
    }
}
