//! Handles deadlines in `meta`: applies approval requests that take effect after a delay because there is no second
//! approver, and ends expired contacts and accounts.

use std::time::Duration;

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::approvals::open_approval_requests;
use hansard_domain::meta::compliance::policy::{self, PolicyAction};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, is_backfill_pending, overdue_accounts};
use hansard_domain::meta::{MetaAction, MetaOutcome};

use super::commands::by_system;
use crate::{member::ClusterMember, shard::MetaShard};

/// The interval between checks. A deadline that was set a day ahead may be handled a minute late.
pub(crate) const PERIOD: Duration = Duration::from_secs(30);

/// Handles due deadlines periodically while this node leads `meta`. Runs until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    loop {
        tokio::time::sleep(PERIOD).await;
        let Some(meta) = node.serving_meta() else { continue };
        let Ok(open) = meta.read_applied(open_approval_requests).await else { continue };
        // Use the lower bound of the time, so that a clock jump cannot shorten the day allowed for objections.
        let Some(now_us) = node.clocks.lower_bound_us() else { continue };
        for (approval, _) in
            open.into_iter().filter(|(_, approval)| approval.auto_approve_us != 0 && approval.auto_approve_us <= now_us)
        {
            let confirm = by_system(node, MetaAction::Account(AccountAction::Approve(approval)));
            match meta.propose(confirm).await {
                Ok(MetaOutcome::Refused(refusal)) => {
                    tracing::warn!(act = approval, %refusal, "approval request failed to take effect")
                }
                Ok(_) => tracing::info!(act = approval, "approval request took effect after its one-day delay"),
                Err(error) => {
                    tracing::debug!(act = approval, %error, "failed to apply a due approval request; retrying")
                }
            }
        }
        complete_indexes(node, &meta).await;
        end_contacts(node, &meta, now_us).await;
        end_accounts(node, &meta, now_us).await;
    }
}

/// Deactivates expired accounts, one page per round.
async fn end_accounts(node: &ClusterMember, meta: &MetaShard, now_us: i64) {
    let Ok(expired) = meta.read_applied(move |rows| overdue_accounts(rows, MAX_PAGE, now_us)).await else { return };
    for (person, revision) in expired {
        // The revision makes the change fail if the account has been extended meanwhile.
        let changes = Attributes::default().with(Attribute::Inactive, [1]);
        let lock = MetaAction::Account(AccountAction::ChangeAccount { person, revision, changes });
        match meta.propose(by_system(node, lock)).await {
            Ok(MetaOutcome::Refused(refusal)) => {
                tracing::debug!(%person, %refusal, "account expiry was refused; retrying")
            }
            Ok(_) => tracing::info!(%person, "account expired and was deactivated"),
            Err(error) => tracing::debug!(%error, "failed to expire an account; retrying"),
        }
    }
}

/// Completes the indexes that an upgrade introduces: those of contact expiries and of former groups. One command
/// advances both.
async fn complete_indexes(node: &ClusterMember, meta: &MetaShard) {
    let has_policy = meta.view().borrow().policy_version > 0;
    while has_policy && matches!(meta.read_applied(policy::are_indexed).await, Ok(false))
        || matches!(meta.read_applied(is_backfill_pending).await, Ok(true))
    {
        let index = by_system(node, MetaAction::Policy(PolicyAction::IndexContacts));
        if !matches!(meta.propose(index).await, Ok(MetaOutcome::Committed { .. })) {
            return;
        }
    }
}

/// Ends expired contacts (approvals for two users to message each other), one page per round, so that the expiry
/// appears in the audit log.
async fn end_contacts(node: &ClusterMember, meta: &MetaShard, now_us: i64) {
    let Ok(expired) = meta.read_applied(move |rows| policy::overdue(rows, MAX_PAGE, now_us)).await else { return };
    for pair in expired {
        match meta.propose(by_system(node, MetaAction::Policy(PolicyAction::EndContact(pair)))).await {
            Ok(MetaOutcome::Refused(refusal)) => tracing::warn!(%refusal, "contact expiry was refused"),
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "failed to expire a contact; retrying"),
        }
    }
}
