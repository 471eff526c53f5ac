//! Handles deadlines in `meta`: applies approval requests that take effect after a delay because there is no second
//! approver, and ends expired contacts and accounts.

use std::time::Duration;

use hansard_domain::{
    limits::MAX_PAGE,
    meta::{
        MetaAction, MetaOutcome,
        accounts::{AccountAction, Attribute, Attributes, open_acts, overdue_accounts},
        book::{self, BookAction},
    },
};

use super::commands::by_system;
use crate::{member::ClusterMember, shard::MetaShard};

/// The interval between checks. A deadline that was set a day ahead may be handled a minute late.
pub(crate) const PERIOD: Duration = Duration::from_secs(30);

/// Handles due deadlines periodically while this node leads `meta`. Runs until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    loop {
        tokio::time::sleep(PERIOD).await;
        let Some(meta) = node.host.meta().filter(|meta| meta.leadership().borrow().serving) else { continue };
        let Ok(open) = meta.read_applied(open_acts).await else { continue };
        // Use the lower bound of the time, so that a clock jump cannot shorten the day allowed for objections.
        let Some(now_us) = node.clocks.surely_us() else { continue };
        for (act, _) in open.into_iter().filter(|(_, act)| act.alone_us != 0 && act.alone_us <= now_us) {
            let confirm = by_system(node, MetaAction::Account(AccountAction::ConfirmAct(act)));
            match meta.propose(confirm).await {
                Ok(MetaOutcome::Refused(refusal)) => {
                    tracing::warn!(act, %refusal, "approval request failed to take effect")
                }
                Ok(_) => tracing::info!(act, "approval request took effect after its one-day delay"),
                Err(error) => tracing::debug!(act, %error, "failed to apply a due approval request; retrying"),
            }
        }
        end_contacts(node, &meta, now_us).await;
        end_accounts(node, &meta, now_us).await;
    }
}

/// Deactivates expired accounts, one page per round.
async fn end_accounts(node: &ClusterMember, meta: &MetaShard, now_us: i64) {
    let Ok(over) = meta.read_applied(move |rows| overdue_accounts(rows, MAX_PAGE, now_us)).await else { return };
    for (person, revision) in over {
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

/// Ends expired contacts, one page per round, so that the expiry appears in the audit log. Contacts that predate the
/// expiry index are added to the index first.
async fn end_contacts(node: &ClusterMember, meta: &MetaShard, now_us: i64) {
    let has_book = meta.view().borrow().book_version > 0;
    while has_book && matches!(meta.read_applied(book::are_indexed).await, Ok(false)) {
        let index = by_system(node, MetaAction::Book(BookAction::IndexContacts));
        if !matches!(meta.propose(index).await, Ok(MetaOutcome::Committed { .. })) {
            return;
        }
    }
    let Ok(over) = meta.read_applied(move |rows| book::overdue(rows, MAX_PAGE, now_us)).await else { return };
    for pair in over {
        match meta.propose(by_system(node, MetaAction::Book(BookAction::EndContact(pair)))).await {
            Ok(MetaOutcome::Refused(refusal)) => tracing::warn!(%refusal, "contact expiry was refused"),
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "failed to expire a contact; retrying"),
        }
    }
}
