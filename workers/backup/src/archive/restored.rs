//! Checks that the history stores have the objects that a restored state needs.

use anyhow::Result;
use hansard_domain::ShardId;
use hansard_node::rebuild::Rebuild;

/// Returns a description of the unreadable objects, if there are any.
pub(crate) async fn check_restored(rebuild: &Rebuild, shards: &[ShardId]) -> Result<Option<String>> {
    let (mut objects, mut unreadable, mut first_error) = (0, 0, None);
    for &shard in shards {
        let check = rebuild.check_archive(shard).await?;
        objects += check.objects;
        unreadable += check.unreadable;
        first_error = first_error.or(check.first_error);
    }
    Ok(first_error
        .map(|error| format!("{unreadable} of {objects} objects of archived history are unreadable: {error}")))
}

/// A missing store must not prevent the recovery of everything else, so this only warns of unreadable objects.
pub(crate) async fn warn_if_unreadable(rebuild: &Rebuild, shards: &[ShardId]) -> Result<()> {
    if let Some(problem) = check_restored(rebuild, shards).await? {
        eprintln!("warning: {problem}. Reads of that history fail until the objects are back in a history store");
    }
    Ok(())
}
