//! Applies an operator's layout change to a copy of the view, with the same code and checks as the real command.

use super::{failover, lost_shards, nodes, offices, pending_homes, placement, shard_sites, shards};
use crate::audit_log::head::Head;
use crate::base::ids::{PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::meta::command::account::AccountAction;
use crate::meta::command::{MetaAction, MetaCommand};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::view::MetaView;
use crate::rules::rule_id::RuleId;
use crate::stage::{Stage, WarmState};
use crate::store::dyn_rows::{DynRows, ErrorTrap};
use crate::store::rows::Rows;

/// Returns the view after these actions, or the first refusal. An approval request counts as approved, and an office
/// that is failed over counts as unreachable. Nothing is written.
pub fn view_after<R: Rows>(
    rows: &R,
    view: &MetaView,
    actions: Vec<MetaAction>,
) -> Result<Result<MetaView, Refusal>, R::Error> {
    let (trap, mut view) = (ErrorTrap::new(rows), view.clone());
    let result = apply_all(DynRows::new(&trap), &mut view, actions);
    Ok(trap.release(result)?.map(|()| view))
}

fn apply_all(rows: DynRows<'_>, view: &mut MetaView, actions: Vec<MetaAction>) -> Checked {
    let mut warm = WarmState::new(Head::default(), Vec::new(), 0, 0);
    let mut stage = Stage::new(ShardId::META, rows, &mut warm, actions.len());
    for action in actions {
        let (request, salt, rule) = (RequestId::from_bytes([0; 16]), Salt([0; 32]), RuleId::OperatorsOperate.number());
        let command =
            MetaCommand { request, actor: PersonId::SYSTEM, stamp_us: 0, level: view.level(), rule, salt, action };
        if let Err(refusal) = apply(&mut stage, view, &command)? {
            return Ok(Err(refusal));
        }
    }
    pending_homes::settle(&mut stage, view);
    Ok(Ok(()))
}

fn apply(stage: &mut Stage<'_>, view: &mut MetaView, command: &MetaCommand) -> Checked {
    Ok(match &command.action {
        MetaAction::ActivateNode(node) => nodes::activate(stage, view, *node),
        MetaAction::DecommissionNode(node) => nodes::decommission(stage, view, *node),
        MetaAction::SetReplicas { shard, voters, observers, epoch } => {
            placement::set(stage, view, *shard, voters, observers, *epoch)
        }
        MetaAction::OrderPlacement { shard, order } => placement::apply_order(stage, view, *shard, *order),
        MetaAction::Shards(action) => shards::apply(stage, view, command, action)?,
        MetaAction::Account(AccountAction::RequestApproval(change)) => match *change {
            ApprovalAction::SetOffice(plan) => offices::set(stage, view, &plan, 0),
            ApprovalAction::RemoveOffice(site) => offices::remove(stage, view, site.as_str()),
            ApprovalAction::SetShard { ordinal, change } => shard_sites::set(stage, view, ordinal, change),
            ApprovalAction::DeclareLost { ordinal, unconfine } => {
                lost_shards::declare(&mut Cx::new(stage, view, command, 0), ordinal, unconfine, command.actor)
            }
            ApprovalAction::Failover { site, destroyed } => {
                failover::fence(&mut Cx::new(stage, view, command, 0), site, destroyed, command.actor)?
            }
            _ => Err(Refusal::InvalidAction),
        },
        _ => Err(Refusal::InvalidAction),
    })
}
