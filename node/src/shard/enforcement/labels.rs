//! Hides room names and topics that were written on the other side of an information barrier.

use hansard_domain::read::labels;
use hansard_domain::{Meeting, PersonId, RoomId};
use hansard_storage::{ShardRows, StoreError};

use crate::shard::handle::ShardHandle;
use crate::shard::policy::rules::Rules;

impl Rules {
    /// Whether an information barrier separates any member of a room from the author of its name. `term` is the
    /// replica's Raft term.
    pub(crate) fn is_name_barred(&self, rows: &ShardRows, term: u64, room: RoomId) -> Result<bool, StoreError> {
        let Some(policy) = self.policy().filter(|policy| !policy.is_common(room)) else { return Ok(false) };
        let [Some(author), _] = labels::unseen_authors(rows, room, u64::MAX, PersonId::SYSTEM)? else {
            return Ok(false);
        };
        let barred = policy.separated_from(self.segments_since(author)?);
        if barred.is_empty() {
            return Ok(false);
        }
        Ok(barred.intersects(self.rosters.with(rows, (term, room), |roster| roster.current.union(self))?))
    }
}

impl ShardHandle {
    /// Like `People::title`, but omits the names chosen by users whom the policy separates from `reader`.
    pub(crate) fn title_for(
        &self,
        reader: PersonId,
        name: String,
        group: Option<&[PersonId]>,
    ) -> Result<String, StoreError> {
        self.people().title(name, group, |user| Ok(self.rules.may_meet([reader, user], self.now_us())?.bars()))
    }

    /// Returns a room's name and topic as `reader` may see them. `head` is the newest seq that the reader knows.
    pub(crate) fn labels_for(
        &self,
        rows: &ShardRows,
        reader: PersonId,
        (room, head): (RoomId, u64),
        [name, topic]: [String; 2],
    ) -> Result<[String; 2], StoreError> {
        let Some(policy) = self.rules.policy().filter(|policy| !policy.is_common(room)) else {
            return Ok([name, topic]);
        };
        let own = self.rules.segments_of(&[reader])?[0];
        if name.is_empty() || policy.separated_from(own).is_empty() {
            return Ok([name, topic]);
        }
        let is_barred = |author: Option<(PersonId, i64)>| -> Result<bool, StoreError> {
            let theirs = author
                .filter(|(author, _)| *author != reader)
                .map(|author| self.rules.segments_since(author))
                .transpose()?;
            Ok(theirs.is_some_and(|theirs| policy.may_meet(own, theirs, false).meeting == Meeting::Never))
        };
        let [name_by, topic_by] = labels::unseen_authors(rows, room, head, reader)?;
        let name = if is_barred(name_by)? { labels::placeholder(room) } else { name };
        Ok([name, if is_barred(topic_by)? { String::new() } else { topic }])
    }
}
