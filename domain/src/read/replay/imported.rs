//! Plans the replay of imported history. Items keep their ids, so that each takes effect once, whether the office's
//! disk or another run of the import delivers it first.

use super::{DELETED, LostEntry, Plan};
use crate::base::ids::RoomId;
use crate::base::kind::Kind;
use crate::level::IMPORT_REPAIRS;
use crate::model::content::Content;
use crate::model::member::Member;
use crate::model::room::Visibility;
use crate::proposal::command::Action;
use crate::read::imported::{self, Status};
use crate::store::rows::Rows;

/// Plans the replay of an imported entry, or of an `imported` entry, into `room`.
pub(super) fn plan<R: Rows>(rows: &R, room: RoomId, lost: &LostEntry) -> Result<Plan, R::Error> {
    let header = &lost.entry.header;
    let content = lost.entry.content().and_then(|bytes| Content::decode(&bytes).ok());
    let claim = content.as_ref().and_then(Content::claim);
    let target = lost.target.map(|target| target.request);
    let is_present = match (header.kind, target, &claim) {
        (Kind::RoomCreated, ..) => crate::read::room(rows, room)?.is_some(),
        (Kind::Imported, _, Some(claim)) => imported::has_begun(rows, room, claim.import)?,
        (Kind::Joined, ..) => crate::read::member(rows, room, header.actor)?.as_ref().is_some_and(Member::was_admitted),
        (Kind::Left, ..) => crate::read::member(rows, room, header.actor)?.is_some(),
        (Kind::Removed | Kind::Role, ..) => {
            !crate::read::member(rows, room, header.actor)?.as_ref().is_some_and(Member::is_current)
        }
        (Kind::MadePrivate | Kind::Redaction, ..) => false,
        (Kind::Edit, Some(item), Some(claim)) => {
            lost.deleted || imported::status(rows, room, item, claim.edited_us)? == Status::Present
        }
        _ => imported::item(rows, room, header.request)?.is_some(),
    };
    if is_present {
        return Ok(Plan::Present);
    }
    let Some(mut content) = content else { return Ok(Plan::Skip("its content was erased".to_owned())) };
    if lost.deleted && header.kind.is_message() {
        content = Content { imported: content.imported, written: content.written, ..Content::text(DELETED) };
    }
    let action = match (header.kind, target) {
        (Kind::RoomCreated, _) => {
            let visibility = header.visibility.unwrap_or(Visibility::Private);
            Action::ImportRoom { room, visibility, peer: header.person, role: header.role }
        }
        (Kind::Imported, _) => Action::BeginImport { room },
        (Kind::Joined | Kind::Role, _) if let Some(role) = header.role.filter(|_| header.level >= IMPORT_REPAIRS) => {
            Action::ImportLateMember { room, role, reads_all: false }
        }
        (Kind::Removed, _) => Action::ImportRemoval { room },
        (Kind::MadePrivate, _) => Action::ImportPrivate { room },
        (Kind::Redaction, Some(item)) => Action::ImportDeletion { room, item, is_moved: false },
        (Kind::Joined | Kind::Left, _) => Action::ImportMember { room, role: header.role },
        (Kind::Message | Kind::Reply, parent) => Action::ImportMessage { room, parent },
        (Kind::Edit, Some(item)) => Action::ImportEdit { room, item },
        (Kind::Reaction, Some(item)) => Action::ImportReaction { room, item },
        (Kind::Pinned, Some(item)) => Action::ImportPin { room, item },
        (Kind::Topic, _) => Action::ImportTopic { room },
        (Kind::Archived, _) => Action::ImportArchive { room },
        _ => return Ok(Plan::Skip("the entry that it refers to is missing".to_owned())),
    };
    Ok(Plan::Propose(header.request, action, Box::new(content)))
}
