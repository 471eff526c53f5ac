//! Checks that formats round-trip, and that no input makes a decoder panic.

use bytes::Bytes;
use proptest::prelude::*;

use super::any_commands;
use crate::audit_log::record::Header;
use crate::fuzzing::row;
use crate::meta::{MetaBatch, MetaCommand, MetaOutcome};
use crate::proposal::batch::Batch;
use crate::proposal::outcome::Outcome;
use crate::shard::Shard;
use crate::store::rows::{MemRows, Table};
use crate::testkit::SHARD;

const TABLES: [Table; 7] =
    [Table::Head, Table::Room, Table::Member, Table::Event, Table::Record, Table::Dedup, Table::ReadMark];

proptest! {
    #[test]
    fn batches_and_rows_round_trip(commands in any_commands()) {
        let batch = Batch { commands };
        let bytes = batch.encode();
        prop_assert!(bytes.len() <= batch.commands.iter().map(|c| c.encoded_len()).sum::<usize>() + 8);
        prop_assert_eq!(Batch::decode(&bytes), Ok(batch.clone()));
        let mut rows = MemRows::default();
        let Ok(mut shard) = Shard::load(SHARD, &rows);
        let Ok(applied) = shard.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
        for (table, key, value) in rows.iter() {
            prop_assert_eq!(row(table, key, value), Ok(value.to_vec()), "{:?}", table);
        }
    }

    #[test]
    fn damaged_batch_fails_to_decode_or_round_trips(commands in any_commands(), at: prop::sample::Index, byte: u8, len: prop::sample::Index) {
        let mut bytes = Batch { commands }.encode().to_vec();
        let (at, len) = (at.index(bytes.len()), len.index(bytes.len()));
        bytes[at] = byte;
        if let Ok(batch) = Batch::decode(&bytes.clone().into()) {
            prop_assert_eq!(&batch.encode()[..], &bytes[..], "one encoding for each batch");
        }
        bytes.truncate(len);
        prop_assert!(Batch::decode(&bytes.into()).is_err(), "a truncated batch is invalid");
    }

    #[test]
    fn decoders_never_panic_on_arbitrary_bytes(mut bytes: Vec<u8>, versioned: bool) {
        if versioned && let Some(first) = bytes.first_mut() {
            *first = 1 + *first % 3;
        }
        let bytes = Bytes::from(bytes);
        for table in TABLES {
            let _ = row(table, &[9; 24], &bytes);
        }
        let _ = (Batch::decode(&bytes), Header::decode(&bytes), Outcome::decode(&bytes));
        let _ = (MetaBatch::decode(&bytes), MetaCommand::decode(&bytes), MetaOutcome::decode(&bytes));
    }
}
