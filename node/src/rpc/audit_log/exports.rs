//! Records a worker's export as an audited access. A worker's certificate can read everything and belongs to no case,
//! so every export must leave an audit event.

use std::sync::Arc;

use hansard_domain::limits::MAX_REASON_BYTES;
use hansard_domain::meta::compliance::audit::{self, AuditAction};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::{MetaAction, MetaCommand};
use hansard_domain::{PersonId, RequestId, RuleId};
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes};
use hansard_storage::ShardRows;
use tonic::Status;

use crate::{meta, rpc::redirect::CallError, state::Node};

/// Records an export. Refuses a statistics export unless its period has ended and an approved scope covers it. A
/// cluster at the first feature level has no access log, so the export proceeds without an audit event.
pub(super) async fn record_export(
    node: &Arc<Node>,
    params: wire::NoteExportRequest,
) -> Result<wire::NoteExportResponse, CallError> {
    let wire::NoteExportRequest { request, worker, case, reason, what: details, counting } = params;
    let request: RequestId =
        id_of_bytes("request", &request).map_err(|error| Status::invalid_argument(error.to_string()))?;
    if [&worker, &case, &reason, &details].iter().any(|text| text.len() > MAX_REASON_BYTES) {
        return Err(Status::invalid_argument(format!(
            "a text field is longer than {MAX_REASON_BYTES} bytes: shorten it"
        ))
        .into());
    }
    let replica = node.member.host.meta().ok_or(CallError::NoReplica)?;
    let counts = counting.is_some();
    if let Some(wire::Counting { from_us, until_us }) = counting {
        let (case, now_us) = (case.clone(), node.member.seams.clock.now_us());
        if until_us > now_us {
            return Err(Status::failed_precondition(
                "statistics are only available for completed months: try again after the month ends",
            )
            .into());
        }
        if !replica.read(move |rows: &ShardRows| audit::may_count(rows, &case, from_us..until_us, now_us)).await? {
            let text = "message statistics require an approved scope for a case and a period: request one with `hansard \
                     audit scope give --figures-alone`";
            return Err(Status::permission_denied(text).into());
        }
    }
    let access = AuditAction::Access { case, reason, room: None, details };
    let action = MetaAction::Account(AccountAction::Audit(access));
    let command = meta::command(&node.member, PersonId::of_worker(&worker), request, action);
    let command = MetaCommand { rule: RuleId::ClusterKeepsItself.number(), ..command };
    replica.propose(command).await?;
    Ok(wire::NoteExportResponse { done: true, leader: 0, counts })
}
