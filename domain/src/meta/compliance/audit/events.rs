//! Audit events: the form in which records officers see compliance-related entries.

use bytes::Bytes;

use crate::audit_log::event::ContentState;
use crate::base::ids::ShardId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::lookup::leaf::leaf;
use crate::lookup::record::RecordEntry;
use crate::meta::command::account::AccountAction;
use crate::meta::command::audit::AuditAction;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::rows::approvals;
use crate::meta::rows::audit::{hold, scope};
use crate::model::field::Field;
use crate::store::rows::Rows;

/// A recorded compliance action, together with the case and change that its entry refers to only by id or number.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AuditEvent {
    /// The case number, or empty if there is no case.
    pub case: String,
    /// The requested change, if the entry concerns an approval request.
    pub approval: Option<ApprovalAction>,
    pub entry: RecordEntry,
}

impl AuditEvent {
    /// Loads the audit event whose entry has this index in the audit log of `meta`.
    pub(super) fn at<R: Rows>(rows: &R, index: u64) -> Result<Option<Self>, R::Error> {
        let Some(leaf) = leaf(rows, ShardId::META, index)? else { return Ok(None) };
        let entry = RecordEntry { header: leaf.header, state: ContentState::Shown, changed_by: 0, body: leaf.body };
        let decoded = entry.content().and_then(|decoded| AccountAction::from_content(entry.header.kind, &decoded).ok());
        let approval = match &decoded {
            Some(AccountAction::RequestApproval(action)) => Some(*action),
            Some(
                AccountAction::Approve(approval)
                | AccountAction::Reject(approval)
                | AccountAction::MailReset { approval, .. },
            ) => approvals::approval_request(rows, *approval)?.map(|approval| approval.action),
            _ => None,
        };
        let case = match (&decoded, &approval) {
            (Some(AccountAction::Audit(AuditAction::EndScope { scope: id })), _)
            | (_, Some(ApprovalAction::GrantScope(id))) => scope(rows, *id)?.map(|scope| scope.case),
            (_, Some(ApprovalAction::LiftHold(id))) => hold(rows, *id)?.map(|hold| hold.case),
            (Some(AccountAction::Audit(action)), _) => Some(action.case().to_owned()),
            _ => None,
        };
        Ok(Some(Self { case: case.unwrap_or_default(), approval, entry }))
    }

    /// Encodes the event for transfer from a node to a router.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        self.case.put(&mut out);
        out.put_u8(u8::from(self.approval.is_some()));
        if let Some(approval) = &self.approval {
            approval.encode_to(&mut out);
        }
        out.extend(self.entry.encode());
        out
    }

    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "audit event");
        let case = String::read(&mut r)?;
        let approval = match r.u8()? {
            0 => None,
            1 => Some(ApprovalAction::decode_from(&mut r)?),
            _ => return Err(r.malformed()),
        };
        let entry = RecordEntry::decode(&bytes.slice_ref(r.rest()))?;
        Ok(Self { case, approval, entry })
    }
}
