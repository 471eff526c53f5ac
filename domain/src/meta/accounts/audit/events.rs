//! Audit events: the index of compliance-related entries, and the form in which records officers see them.

use bytes::Bytes;

use super::action::AuditAction;
use super::read::{hold, scope};
use crate::audit_log::event::ContentState;
use crate::base::ids::ShardId;
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::lookup::leaf::leaf;
use crate::lookup::record::RecordEntry;
use crate::meta::accounts::{self, AccountAction, Cx, Deed};
use crate::model::field::Field;
use crate::store::rows::{Rows, Table};

/// Indexes the current command's entry, which is the next in the audit log, as an audit event of this kind.
pub(in crate::meta::accounts) fn note(cx: &mut Cx<'_, '_>, kind: Kind) {
    let index = cx.stage.warm.head.size;
    let mut row = Vec::new();
    kind.number().put(&mut row);
    cx.stage.put(Table::Audited, &index.to_be_bytes(), Some(row));
}

/// A recorded compliance action, together with the case and change that its entry refers to only by id or number.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordDeed {
    /// The case number, or empty if there is no case.
    pub case: String,
    /// The requested change, if the entry concerns an approval request.
    pub act: Option<Deed>,
    pub entry: RecordEntry,
}

impl RecordDeed {
    /// Loads the audit event whose entry has this index in the audit log of `meta`.
    pub(super) fn at<R: Rows>(rows: &R, index: u64) -> Result<Option<Self>, R::Error> {
        let Some(leaf) = leaf(rows, ShardId::META, index)? else { return Ok(None) };
        let entry = RecordEntry { header: leaf.header, state: ContentState::Shown, changed_by: 0, body: leaf.body };
        let said = entry.content().and_then(|said| AccountAction::from_content(entry.header.kind, &said).ok());
        let act = match &said {
            Some(AccountAction::AskAct(deed)) => Some(*deed),
            Some(
                AccountAction::ConfirmAct(act) | AccountAction::RefuseAct(act) | AccountAction::MailReset { act, .. },
            ) => accounts::act(rows, *act)?.map(|act| act.deed),
            _ => None,
        };
        let case = match (&said, &act) {
            (Some(AccountAction::Audit(AuditAction::EndScope { scope: id })), _) | (_, Some(Deed::GiveScope(id))) => {
                scope(rows, *id)?.map(|scope| scope.case)
            }
            (_, Some(Deed::LiftHold(id))) => hold(rows, *id)?.map(|hold| hold.case),
            (Some(AccountAction::Audit(action)), _) => Some(action.case().to_owned()),
            _ => None,
        };
        Ok(Some(Self { case: case.unwrap_or_default(), act, entry }))
    }

    /// Encodes the event for transfer from a node to a router.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        self.case.put(&mut out);
        out.put_u8(u8::from(self.act.is_some()));
        if let Some(act) = &self.act {
            act.encode_to(&mut out);
        }
        out.extend(self.entry.encode());
        out
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "audit event");
        let case = String::read(&mut r)?;
        let act = match r.u8()? {
            0 => None,
            1 => Some(Deed::decode_from(&mut r)?),
            _ => return Err(r.malformed()),
        };
        let entry = RecordEntry::decode(&bytes.slice_ref(r.rest()))?;
        Ok(Self { case, act, entry })
    }
}
