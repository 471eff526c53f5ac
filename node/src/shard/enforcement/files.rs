//! The policy's restrictions on files, and virus scanners' verdicts.

use hansard_domain::meta::compliance::policy::Segments;
use hansard_domain::{Action, Content, Outcome, PersonId, RequestId, RoomId, RuleId};
use hansard_storage::{ShardRows, StoreError};

use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

impl ShardHandle {
    /// Records a scanner's verdict on a file, or the file's release by a records officer.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub async fn record_file_verdict(
        &self,
        actor: PersonId,
        request: Option<RequestId>,
        action: Action,
        content: &Content,
    ) -> Result<Outcome, ProposeError> {
        self.ready()?;
        let (request, content) = (request.unwrap_or_else(|| self.random_id()), content.encode());
        let rule = match action {
            Action::ReleaseFile { .. } => RuleId::OfficersRelease,
            _ => RuleId::ScannersJudge,
        };
        let request = ProposeRequest { actor, operator: false, request, action, content };
        // No permit is needed: the caller has checked the worker's certificate, or that the user is a records officer.
        self.put_system(Permitted::new(request, self.level(), rule.number())).await
    }

    /// Returns the note for the sender if the policy forbids the message's files in the room.
    pub(in crate::shard) fn check_files(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        (sender, action): (PersonId, &Action),
        content: &Content,
    ) -> Result<Option<String>, StoreError> {
        let (Some(policy), Some(room)) = (self.rules.policy().filter(|_| content.files.is_some()), action.place())
        else {
            return Ok(None);
        };
        let (files, own) = (content.attached(), self.rules.segments_of(&[sender])?[0]);
        let rules = policy.spec().files.iter().filter(|rule| rule.from.intersects(own));
        for rule in rules.filter(|rule| files.iter().any(|file| rule.applies_to(file))) {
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
        if !self.room_policy.member_segments(&self.rules, rows, epoch, room)?.intersects(wanted) {
            return Ok(false);
        }
        self.rules
            .rosters
            .with(rows, (epoch.term, room), |roster| roster.current.has_others(&self.rules, sender, wanted))
    }
}
