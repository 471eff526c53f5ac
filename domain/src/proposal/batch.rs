//! A batch of commands: the payload of one Raft entry of a room shard.

use bytes::Bytes;

use crate::base::wire::{CodecError, Reader, Write};
use crate::level::FIRST;
use crate::limits::MAX_BATCH_COMMANDS;
use crate::proposal::command::{Command, MIN_COMMAND_BYTES};

/// The format version at feature level 1. Version 1 had no flags byte, so each command stored all its fields.
const FIRST_VERSION: u8 = 2;

/// Commands, in the order in which they are applied.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Batch {
    /// At most 1,024.
    pub commands: Vec<Command>,
}

impl AsRef<Batch> for Batch {
    fn as_ref(&self) -> &Batch {
        self
    }
}

impl Batch {
    pub fn encode(&self) -> Bytes {
        let len = self.commands.iter().map(Command::encoded_len).sum::<usize>();
        let mut out = Vec::with_capacity(len + 16);
        out.put_level(FIRST_VERSION, self.level());
        out.put_varint(self.commands.len() as u64);
        let mut previous = None;
        for command in &self.commands {
            command.encode(previous, &mut out);
            previous = Some(command);
        }
        out.into()
    }

    /// Decodes the output of `encode`. The contents share the `bytes` buffer.
    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut reader = Reader::sharing(bytes, "batch");
        let level = reader.level(FIRST_VERSION)?;
        let count = reader.count(MAX_BATCH_COMMANDS)?;
        let mut commands: Vec<Command> = Vec::with_capacity(count.min(bytes.len() / MIN_COMMAND_BYTES));
        for _ in 0..count {
            commands.push(Command::decode(commands.last(), &mut reader)?);
        }
        reader.end()?;
        let batch = Self { commands };
        if batch.level() == level { Ok(batch) } else { Err(reader.malformed()) }
    }

    /// Returns the highest feature level of any command, which determines the batch's format.
    fn level(&self) -> u64 {
        self.commands.iter().map(|command| command.level).fold(FIRST, u64::max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::RoomId;
    use crate::level::NEWEST;
    use crate::model::content::Content;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, ROOM, command};

    #[test]
    fn fields_shared_with_previous_command_are_omitted() {
        let other = RoomId::from_bytes([0x11; 16]);
        let send = |n, actor, room, stamp_us| Command {
            stamp_us,
            ..command(n, actor, Action::SendMessage { room }, &Content::text("hello"))
        };
        let lens = |commands: &[Command]| Batch { commands: commands.to_vec() }.encode().len();
        let first = send(1, ANN, ROOM, 5);
        let single_len = lens(std::slice::from_ref(&first)) - 2;
        // Stamp, level and rule are 10 bytes here.
        for (second, shared) in [
            (send(2, ANN, ROOM, 5), 42),
            (send(2, BOB, ROOM, 5), 26),
            (send(2, ANN, other, 5), 26),
            (send(2, ANN, ROOM, 6), 32),
            (send(2, BOB, other, 6), 0),
        ] {
            let commands = vec![first.clone(), second];
            assert_eq!(lens(&commands), 2 + 2 * single_len - shared);
            let batch = Batch { commands };
            assert_eq!(Batch::decode(&batch.encode()), Ok(batch));
        }
    }

    // Promise rolling-upgrades.
    #[test]
    fn batch_of_unsupported_level_fails_to_decode() {
        let at = |level| Batch {
            commands: vec![Command { level, ..command(1, ANN, Action::Leave { room: ROOM }, &Content::default()) }],
        };
        assert_eq!(at(1).encode()[0], 2, "the version that level 1 programs read");
        assert_eq!(at(2).encode()[..2], [3, 2]);
        assert_eq!(Batch::decode(&at(2).encode()), Ok(at(2)));
        let later = Batch::decode(&at(NEWEST + 1).encode());
        assert_eq!(later, Err(CodecError::Level { what: "batch", found: NEWEST + 1 }));
        let mut wrong = at(2).encode().to_vec();
        wrong.splice(..2, [2]);
        assert!(Batch::decode(&wrong.into()).is_err(), "a command of a later level in a batch of the first");
    }

    #[test]
    fn decode_rejects_invalid_flags_on_first_command() {
        let refused = Action::Refused { room: Some(ROOM), reason: 3, count: 1, first_us: 1, last_us: 2 };
        let commands = vec![
            command(1, ANN, refused, &Content::default()),
            command(2, ANN, Action::Leave { room: ROOM }, &Content::default()),
        ];
        let bytes = Batch { commands }.encode().to_vec();
        assert!(Batch::decode(&bytes.clone().into()).is_ok());
        for bits in 1..=u8::MAX {
            let mut damaged = bytes.clone();
            damaged[2] = bits;
            assert!(Batch::decode(&damaged.into()).is_err(), "the first command has no predecessor: {bits}");
        }
    }
}
