//! Files: which ones the rule book keeps out of rooms, and scanners' verdicts.

use hansard_domain::meta::book::Segments;
use hansard_domain::{Action, Content, Outcome, PersonId, RequestId, RoomId, RuleId, read};
use hansard_storage::{ShardRows, StoreError};

use super::{
    batch::Permitted, error::ProposeError, handle::ShardHandle, request::ProposeRequest, room_policy::PolicyEpoch,
};

impl ShardHandle {
    /// Has it recorded what a scanner says of a file, or that a records officer releases it.
    ///
    /// # Errors
    /// Without an outcome. Saying it again changes nothing.
    pub async fn judge_file(
        &self,
        who: PersonId,
        request: Option<RequestId>,
        action: Action,
        content: &Content,
    ) -> Result<Outcome, ProposeError> {
        self.ready()?;
        let (request, content) = (request.unwrap_or_else(|| self.draw()), content.encode());
        let rule = match action {
            Action::ReleaseFile { .. } => RuleId::OfficersRelease,
            _ => RuleId::ScannersJudge,
        };
        let request = ProposeRequest { actor: who, operator: false, request, action, content };
        // No person can propose this: the worker's certificate was looked at, or whether the person answers for the
        // record.
        self.put_own(Permitted::new(request, self.level(), rule.number())).await
    }

    /// What whoever sends a message is to be told, if the rule book keeps its files out of the room.
    pub(super) fn bars_files(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        (sender, action): (PersonId, &Action),
        content: &Content,
    ) -> Result<Option<String>, StoreError> {
        let (Some(book), Some(room)) = (self.rules.book().filter(|_| content.files.is_some()), action.place()) else {
            return Ok(None);
        };
        let (files, own) = (content.attached(), self.rules.standings(&[sender])?[0]);
        let rules = book.chapters().files.iter().filter(|rule| rule.from.meets(own));
        for rule in rules.filter(|rule| files.iter().any(|file| rule.is_about(file))) {
            if self.has_others(epoch, rows, room, sender, rule.to)? {
                return Ok(Some(rule.note.clone()));
            }
        }
        Ok(None)
    }

    /// Whether anybody of these segments is in a room, besides who sends.
    fn has_others(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        room: RoomId,
        sender: PersonId,
        wanted: Segments,
    ) -> Result<bool, StoreError> {
        // Most rooms are known to have none.
        if !self.room_policy.everybody(&self.rules, rows, epoch, room)?.meets(wanted) {
            return Ok(false);
        }
        let people = read::present(rows, room)?.into_iter().map(|member| member.person);
        let others: Vec<PersonId> = people.filter(|person| *person != sender).collect();
        Ok(self.rules.standings(&others)?.into_iter().any(|segments| segments.meets(wanted)))
    }
}
