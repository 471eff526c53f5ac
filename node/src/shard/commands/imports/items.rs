//! Appends imported messages, edits, reactions and pins to a room.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::file::files_text;
use hansard_domain::import::{Claim, edit_request};
use hansard_domain::meta::identity::Attribute;
use hansard_domain::read::imported::{self, Status};
use hansard_domain::{Action, Content, File, PersonId, Refusal, RequestId, RoomId, read};
use hansard_proto::fields;
use hansard_proto::import_fields::{Item, ItemKind};
use hansard_storage::{ShardRows, StoreError};

use super::plan::{ApprovedImport, Plan, Step, refused};
use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;

/// What became of a call's items, by their positions. The room already had the items that are in no list.
pub(crate) struct ImportedItems {
    pub(crate) added: Vec<usize>,
    pub(crate) edited: Vec<usize>,
    pub(crate) refused: Vec<(usize, Refusal)>,
    /// The added messages that lost an attachment to the policy, once for each file.
    pub(crate) barred_files: Vec<usize>,
}

/// What the planning of a call has learnt so far.
#[derive(Default)]
struct Progress {
    is_dry_run: bool,
    /// The objection to each author, if any.
    authors: BTreeMap<PersonId, Option<Refusal>>,
    /// The ids of the planned messages.
    messages: BTreeSet<RequestId>,
    edits: BTreeSet<usize>,
    barred_files: Vec<usize>,
}

impl ShardHandle {
    /// Appends the items that the room lacks, in order. A dry run only reports them.
    ///
    /// # Errors
    /// Fails if the room accepts no imports, or if the proposal has no outcome. Retrying is safe.
    pub(crate) async fn import_items(
        &self,
        import: ApprovedImport,
        room: RoomId,
        items: Vec<Item>,
        is_dry_run: bool,
    ) -> Result<ImportedItems, ProposeError> {
        let has_moved = !is_dry_run && items.iter().any(|item| item.kind == ItemKind::Deletion { is_moved: true });
        let fill = move |plan: &mut Plan, rows: &ShardRows| -> Result<Option<Progress>, StoreError> {
            if imported::room(rows, room)?.is_none() {
                return Ok(None);
            }
            let mut progress = Progress { is_dry_run, ..Progress::default() };
            for (position, item) in items.into_iter().enumerate() {
                match plan.item_step(rows, &mut progress, position, item)? {
                    Ok(Some(step)) => plan.add(rows, position, step)?,
                    Ok(None) => {}
                    Err(refusal) => plan.refused.push((position, refusal)),
                }
            }
            Ok(Some(progress))
        };
        let (mut plan, progress) = self.plan_import(import, room, fill).await?;
        let Some(Progress { edits, mut barred_files, .. }) = progress else {
            return Err(refused(Refusal::NotImported, "use the room that ImportRoom returns"));
        };
        let changed: Vec<usize> = if is_dry_run { plan.positions().collect() } else { plan.commit().await? };
        let (edited, added): (Vec<usize>, Vec<usize>) = changed.into_iter().partition(|at| edits.contains(at));
        barred_files.retain(|position| added.contains(position));
        let refused = plan.into_refused();
        if has_moved {
            self.unlist_if_unreachable(room).await?;
        }
        Ok(ImportedItems { added, edited, refused, barred_files })
    }
}

impl Plan {
    /// Returns the step for an item, or `None` if the room already has the item.
    fn item_step(
        &self,
        rows: &ShardRows,
        progress: &mut Progress,
        position: usize,
        item: Item,
    ) -> Result<Result<Option<Step>, Refusal>, StoreError> {
        let Item { id, kind, author, source_author, source_id, time_us, edited_us, text, files } = item;
        let room = self.room;
        if let ItemKind::Deletion { is_moved } = kind {
            let deletion = |author| self.step(author, Action::ImportDeletion { room, item: id, is_moved });
            return Ok(Ok(imported::author_of(rows, room, id)?.map(deletion)));
        }
        // An edit is made in the name of the stored message's author, who may have been mapped differently.
        let (author, edit_us) = match imported::status(rows, room, id, edited_us)? {
            Status::Missing => (author, None),
            Status::Outdated { author } if !text.is_empty() => (author, edited_us),
            Status::Outdated { .. } | Status::Present => return Ok(Ok(None)),
        };
        let needs_time = matches!(kind, ItemKind::Message { .. } | ItemKind::Reaction { .. } | ItemKind::Files { .. });
        let (written_us, now_us) = ((needs_time || time_us != 0).then_some(time_us), self.shard.now_us());
        if written_us.iter().chain(&edited_us).any(|time_us| !(1..=now_us).contains(time_us)) {
            return Ok(Err(Refusal::InvalidContent));
        }
        let objection = match kind {
            // Archiving a room writes nothing to its members.
            ItemKind::Archive => self.shard.people().account(author)?.is_none().then_some(Refusal::PersonUnknown),
            _ => self.objection_to(rows, progress, author)?,
        };
        if let Some(refusal) = objection {
            return Ok(Err(refusal));
        }
        if let ItemKind::Reaction { message } | ItemKind::Pin { message } = kind
            && !progress.messages.contains(&message)
            && matches!(imported::status(rows, room, message, None)?, Status::Missing)
        {
            return Ok(Err(Refusal::TargetUnknown));
        }
        let (action, content) = match kind {
            ItemKind::Message { .. } if edit_us.is_some() => {
                progress.edits.insert(position);
                (Action::ImportEdit { room, item: id }, Content::text(text))
            }
            ItemKind::Message { parent, also_in_room } => {
                progress.messages.insert(id);
                let content = self.message(rows, progress, (position, author), text, files)?;
                let also_in_room = also_in_room.then(String::new);
                (Action::ImportMessage { room, parent }, Content { also_in_room, ..content })
            }
            ItemKind::Reaction { .. } if fields::reaction(&text).is_err() => return Ok(Err(Refusal::InvalidContent)),
            ItemKind::Reaction { message } => {
                (Action::ImportReaction { room, item: message }, Content { reaction: Some(text), ..Content::default() })
            }
            ItemKind::Pin { message } => (Action::ImportPin { room, item: message }, Content::default()),
            ItemKind::Archive => (Action::ImportArchive { room }, Content::default()),
            ItemKind::Files { message } if imported::author_of(rows, room, message)?.is_none() => {
                return Ok(Err(Refusal::TargetUnknown));
            }
            ItemKind::Files { message } => match self.message(rows, progress, (position, author), text, files)? {
                Content { files: None, .. } if !progress.is_dry_run => return Ok(Err(Refusal::FileBarred)),
                content => (Action::ImportMessage { room, parent: Some(message) }, content),
            },
            ItemKind::Deletion { .. } => unreachable!("a deletion has returned above"),
        };
        let request = edit_us.map_or(id, |edit_us| edit_request(id, edit_us));
        let claim = Claim { source_id, source_author, edited_us, ..self.claim() };
        Ok(Ok(Some(Step { actor: author, request, action, content, claim, written_us: edit_us.or(written_us) })))
    }

    fn objection_to(
        &self,
        rows: &ShardRows,
        progress: &mut Progress,
        author: PersonId,
    ) -> Result<Option<Refusal>, StoreError> {
        if let Some(known) = progress.authors.get(&author) {
            return Ok(*known);
        }
        let pair = read::room_state(rows, self.room)?.and_then(|state| state.pair);
        let is_third_party = pair.is_some_and(|pair| !pair.contains(&author));
        let objection = match self.shard.people().account(author)? {
            // Other messengers let apps write in a DM. Those have locked accounts.
            Some(view) if is_third_party && !view.account.attributes.has(Attribute::Imported) => {
                Some(Refusal::NotMember)
            }
            Some(_) => self.turn.policy.admit_author(rows, author)?,
            None => Some(Refusal::PersonUnknown),
        };
        progress.authors.insert(author, objection);
        Ok(objection)
    }

    /// Builds a message without the files that the policy bars. Refusing the message would detach its replies.
    fn message(
        &self,
        rows: &ShardRows,
        progress: &mut Progress,
        (position, author): (usize, PersonId),
        text: String,
        files: Vec<File>,
    ) -> Result<Content, StoreError> {
        let text = match text.is_empty() {
            // A dry run precedes the uploads, whose names become the text.
            true if progress.is_dry_run => "-".to_owned(),
            true => files.iter().map(|file| file.name.as_str()).collect::<Vec<_>>().join("\n"),
            false => text,
        };
        let (send, mut allowed) = (Action::SendMessage { room: self.room }, Vec::new());
        for file in files {
            let single = Content { files: Some(files_text(std::slice::from_ref(&file))), ..Content::default() };
            match self.shard.check_files(self.turn.epoch, rows, (author, &send), &single)? {
                Some(_) => progress.barred_files.push(position),
                None => allowed.push(file),
            }
        }
        Ok(Content { files: (!allowed.is_empty()).then(|| files_text(&allowed)), ..Content::text(text) })
    }
}
