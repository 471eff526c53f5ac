//! Replays changes from a history that was lost in a forced failover.

use hansard_domain::read::replay::{self, LostEntry, Plan, Survivor};
use hansard_domain::{Action, Content, Outcome, Refusal, RuleId};

use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

impl ShardHandle {
    /// Replays a lost entry in its author's name, under the current policy. The two histories share `kept` entries.
    /// Returns the plan that was carried out.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub(crate) async fn replay(&self, lost: &LostEntry, kept: u64) -> Result<Plan, ProposeError> {
        let (header, failovers) = (&lost.entry.header, self.guard.lease.view().failovers_in_ids(self.id()));
        // Only a reader thread waits for the pages of archived messages.
        let entry = lost.clone();
        let plan = self.read_applied(move |rows| Survivor { rows, kept, failovers }.plan(&entry)).await?;
        let Plan::Propose(request, action, ref content) = plan else { return Ok(plan) };
        let operator = header.rule == RuleId::OperatorsRedact.number();
        let wanted = ProposeRequest { actor: header.actor, operator, request, action, content: content.encode() };
        let outcome = match action {
            Action::CreateBranch { .. } | Action::JoinBranch { .. } => self.enter_branch(wanted).await,
            Action::RedactMessage { .. } if operator => {
                self.put(Permitted {
                    policy_version: self.epoch().policy_version,
                    ..Permitted::new(wanted, self.level(), header.rule)
                })
                .await
            }
            _ if action.is_import() => Box::pin(self.replay_imported(wanted, content)).await,
            _ => Box::pin(self.submit_admitted(wanted, Content::clone(content))).await,
        };
        match outcome {
            Ok(Outcome::Committed { repeated: false, .. }) => {
                // The lost office already sent this scheduled message, so cancel the schedule; its author need not
                // confirm it.
                if let (Some(seq), Some(room)) = (header.request.scheduled_seq(), action.place()) {
                    let cancel = self.system_command(
                        Action::CancelScheduled { room, seq },
                        &Content::default(),
                        RuleId::OperatorsRestore,
                    );
                    self.put(Permitted { actor: header.actor, policy_version: self.epoch().policy_version, ..cancel })
                        .await?;
                }
                Ok(plan)
            }
            // The sender's device has already resent the request.
            Ok(Outcome::Committed { .. } | Outcome::Refused(Refusal::RequestReused)) => Ok(Plan::Present),
            Ok(Outcome::Refused(Refusal::PolicyChanged)) => Err(ProposeError::Unknown { reason: "the policy changed" }),
            Err(ProposeError::RefusedWithNote { refusal: Refusal::HeldForReview, .. }) if replay::was_held(header) => {
                Ok(plan)
            }
            Ok(Outcome::Refused(refusal)) | Err(ProposeError::RefusedWithNote { refusal, .. }) => {
                Ok(replay::refused(refusal))
            }
            Err(error) => Err(error),
        }
    }
}
