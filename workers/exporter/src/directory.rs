//! Rebuilds the user directory from the audit log of `meta`.

use anyhow::Result;
use hansard_domain::meta::MetaAction;
use hansard_domain::{Body, Header, Kind, Selector, ShardId};
use hansard_export::people::Directory;
use hansard_record::Record;

/// Returns the user directory as it was after the first `size` entries of `meta`.
pub async fn read(record: &Record, size: u64) -> Result<Directory> {
    read_while(record, size, |_| true).await
}

/// Returns the user directory as it was just before `until_us`.
pub async fn read_until(record: &Record, until_us: i64) -> Result<Directory> {
    read_while(record, record.size(ShardId::META).await?, |header| header.time_us < until_us).await
}

async fn read_while(record: &Record, size: u64, counts: impl Fn(&Header) -> bool) -> Result<Directory> {
    let selectors = Directory::KINDS.map(Selector::Kind).to_vec();
    let (mut directory, mut entries) = (Directory::default(), record.entries(ShardId::META, 0..size).select(selectors));
    while let Some(entry) = entries.next().await? {
        let header = &entry.header;
        if !counts(header) {
            break;
        }
        // A bot's creation is the only account creation that can be erased, because it holds a name that the owner
        // chose.
        if let (Kind::AccountCreated, Body::Erased(_), Some(bot)) = (header.kind, &entry.body, header.person) {
            directory.add_bot(header.actor, bot);
        }
        if let Ok(action) = MetaAction::of_entry(header.kind, &entry.content().unwrap_or_default()) {
            directory.take(action, header.time_us);
        }
    }
    Ok(directory)
}
