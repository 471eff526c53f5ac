//! What the cluster's own record says of people.

use anyhow::Result;
use hansard_domain::meta::MetaAction;
use hansard_domain::{Header, ShardId};
use hansard_export::people::Directory;
use hansard_record::Record;

/// All that it said when it had so many entries.
pub(crate) async fn read(record: &Record, size: u64) -> Result<Directory> {
    read_while(record, size, |_| true).await
}

/// All that it said before a time, microseconds UTC.
pub(crate) async fn read_until(record: &Record, until_us: i64) -> Result<Directory> {
    read_while(record, record.size(ShardId::META).await?, |header| header.time_us < until_us).await
}

async fn read_while(record: &Record, size: u64, counts: impl Fn(&Header) -> bool) -> Result<Directory> {
    let (mut directory, mut follow, mut next) = (Directory::default(), record.follow(ShardId::META, 0), 0);
    while next < size {
        for entry in follow.next().await? {
            let header = &entry.header;
            if header.index >= size || !counts(header) {
                return Ok(directory);
            }
            next = header.index + 1;
            if let Ok(action) = MetaAction::of_entry(header.kind, &entry.content().unwrap_or_default()) {
                directory.take(action, header.time_us);
            }
        }
    }
    Ok(directory)
}
