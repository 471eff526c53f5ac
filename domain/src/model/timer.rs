//! Tasks that a shard's leader must run at a given time. A timer is stored as a key of [`crate::Table::Timer`], so that
//! it survives leader changes.

use crate::base::ids::RoomId;
use crate::store::keys;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Task {
    /// Send the scheduled message.
    Send = 1,
    /// Remind the users who have not confirmed the message.
    Remind = 2,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Timer {
    /// In microseconds UTC.
    pub due_us: i64,
    pub task: Task,
    pub room: RoomId,
    /// The seq of the entry that the task concerns.
    pub seq: u64,
}

impl Timer {
    pub(crate) fn key(&self) -> Vec<u8> {
        [&self.due_us.to_be_bytes()[..], &[self.task as u8], &keys::event(self.room, self.seq)].concat()
    }

    pub(crate) fn from_key(key: &[u8]) -> Option<Self> {
        let (due, rest) = key.split_first_chunk()?;
        let (number, rest) = rest.split_first()?;
        let task = [Task::Send, Task::Remind].into_iter().find(|task| *task as u8 == *number)?;
        let room = RoomId::from_bytes(*rest.first_chunk()?);
        Some(Self { due_us: i64::from_be_bytes(*due), task, room, seq: keys::last_seq(key) })
    }
}
