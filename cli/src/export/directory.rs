//! Rebuilds the user directory from the audit log of `meta`.

use anyhow::Result;
use hansard_domain::meta::MetaAction;
use hansard_domain::{Body, Header, Kind, ShardId};
use hansard_export::people::Directory;
use hansard_record::Record;

/// The directory after the first `size` entries.
pub(crate) async fn read(record: &Record, size: u64) -> Result<Directory> {
    read_while(record, size, |_| true).await
}

/// The directory just before a time, in microseconds UTC.
pub(crate) async fn read_until(record: &Record, until_us: i64) -> Result<Directory> {
    read_while(record, record.size(ShardId::META).await?, |header| header.time_us < until_us).await
}

async fn read_while(record: &Record, size: u64, counts: impl Fn(&Header) -> bool) -> Result<Directory> {
    let (mut directory, mut entries) = (Directory::default(), record.entries(ShardId::META, 0..size));
    while let Some(entry) = entries.next().await? {
        let header = &entry.header;
        if !counts(header) {
            break;
        }
        // Only a bot's creation can be erased, because it holds a name that the owner chose.
        if let (Kind::AccountCreated, Body::Erased(_), Some(bot)) = (header.kind, &entry.body, header.person) {
            directory.add_bot(header.actor, bot);
        }
        if let Ok(action) = MetaAction::of_entry(header.kind, &entry.content().unwrap_or_default()) {
            directory.take(action, header.time_us);
        }
    }
    Ok(directory)
}
