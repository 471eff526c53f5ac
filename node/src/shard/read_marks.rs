//! The cluster's own changes to users' marks: claiming reminders, and deleting the request ids that read marks of
//! earlier feature levels left behind.

use hansard_domain::level::LIGHT_MARKS;
use hansard_domain::read::{self, retention, saved::Reminder};
use hansard_domain::{Action, Content, Outcome, RuleId};

use super::error::ProposeError;
use super::handle::ShardHandle;

/// Steps per sweep, each a few milliseconds of apply. That deletes about four thousand request ids a second, so a
/// hundred million are gone within a day without noticeable load.
const STEPS_PER_SWEEP: usize = 20;

impl ShardHandle {
    /// Claims a reminder for the calling worker or, with `end`, ends a reminder that it holds. Returns false if another
    /// worker was first.
    pub(crate) async fn claim_reminder(&self, reminder: Reminder, end: bool) -> Result<bool, ProposeError> {
        let Reminder { person, room, seq, .. } = reminder;
        let claim = Action::ClaimReminder { room, person, seq, end };
        let outcome =
            self.put_system(self.system_command(claim, &Content::default(), RuleId::ClusterKeepsItself)).await?;
        Ok(matches!(outcome, Outcome::Committed { repeated: false, .. }))
    }

    /// Runs one round of [`Action::ForgetMarks`], if request ids are left. A failed step is retried in the next round.
    pub(super) async fn forget_marks(&self) {
        for _ in 0..STEPS_PER_SWEEP {
            let rows = self.rows();
            // A shard that has never been written to has no level.
            let is_supported = read::level(&rows).ok().flatten().is_some_and(|level| level >= LIGHT_MARKS);
            if !is_supported || !self.leads().serving || !retention::has_marks_to_forget(&rows).unwrap_or(false) {
                return;
            }
            let step = self.system_command(Action::ForgetMarks {}, &Content::default(), RuleId::ClusterKeepsItself);
            if self.put_system(step).await.is_err() {
                return;
            }
        }
    }
}
