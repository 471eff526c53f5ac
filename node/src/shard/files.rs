//! The policy's restrictions on files, and virus scanners' verdicts.

use hansard_domain::meta::book::Segments;
use hansard_domain::{Action, Content, Outcome, PersonId, RequestId, RoomId, RuleId};
use hansard_storage::{ShardRows, StoreError};

use super::{
    batch::Permitted, error::ProposeError, handle::ShardHandle, request::ProposeRequest, room_policy::PolicyEpoch,
};

impl ShardHandle {
    /// Records a scanner's verdict on a file, or the file's release by a records officer.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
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
        // No permit is needed: the caller has checked the worker's certificate, or that the user is a records officer.
        self.put_own(Permitted::new(request, self.level(), rule.number())).await
    }

    /// Returns the note for the sender if the policy forbids the message's files in the room.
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

    /// Whether the room has a member in the `wanted` segments, other than the sender.
    fn has_others(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        room: RoomId,
        sender: PersonId,
        wanted: Segments,
    ) -> Result<bool, StoreError> {
        // Fast path: the cached segments of most rooms rule out such a member.
        if !self.room_policy.everybody(&self.rules, rows, epoch, room)?.meets(wanted) {
            return Ok(false);
        }
        self.rules
            .rosters
            .with(rows, (epoch.term, room), |roster| roster.current.has_others(&self.rules, sender, wanted))
    }
}
