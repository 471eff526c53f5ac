//! The context in which a command is applied.

use super::command::MetaCommand;
use super::view::MetaView;
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;

/// The result of a change: done, refused (the inner error), or a failed read (the outer one).
pub(super) type Checked = Result<Result<(), Refusal>, ReadFailed>;

pub(super) struct Cx<'a, 'b> {
    pub(super) stage: &'a mut Stage<'b>,
    pub(super) view: &'a mut MetaView,
    pub(super) actor: PersonId,
    pub(super) rule: u16,
    pub(super) stamp_us: i64,
    pub(super) time_us: i64,
    /// The feature level at which the command was proposed.
    pub(super) level: u64,
}

impl<'a, 'b> Cx<'a, 'b> {
    /// `time_us` is the timestamp of the command's entry.
    pub(super) fn new(stage: &'a mut Stage<'b>, view: &'a mut MetaView, command: &MetaCommand, time_us: i64) -> Self {
        let &MetaCommand { actor, rule, stamp_us, level, .. } = command;
        Self { stage, view, actor, rule, stamp_us, time_us, level }
    }
}
