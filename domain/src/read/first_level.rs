//! Feature level 1 stored the texts of refused requests, and a second copy of the names of new rooms. This module finds
//! them, so that they can be erased with their author's other data.

use crate::audit_log::record::Header;
use crate::base::ids::{PersonId, ShardId};
use crate::base::kind::Kind;
use crate::crypto::envelope::Body;
use crate::level::COMMITMENTS_ONLY;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::record::record;
use crate::model::content::Content;
use crate::store::rows::Rows;

/// The maximum number of audit log pages that one step reads.
const MAX_PAGES: usize = 50;
/// The maximum number of entries that one step returns.
const MAX_ENTRIES: usize = 32;

/// Entries with their contents, and the index at which to continue.
pub type TextPage = (Vec<(Header, Content)>, Option<u64>);

/// Returns the user's text in a `Refused` or `Claimed` entry, unless it has been erased.
pub fn text_of(header: &Header, body: &Body) -> Option<Content> {
    let (Kind::Refused | Kind::Claimed, Body::Kept { content, .. }) = (header.kind, body) else { return None };
    Content::decode(&content.open()).ok().filter(|content| content.typed().next().is_some())
}

/// Whether the shard began at feature level 1, and so may store the texts of refusals and claims.
pub fn is_present<R: Rows>(rows: &R, shard: ShardId) -> Result<bool, R::Error> {
    Ok(record(rows, shard, 0, 1, 1)?.iter().any(|entry| entry.header.level < COMMITMENTS_ONLY))
}

/// Returns a page of a user's `Refused` and `Claimed` entries that still have a text, from the index `next` onwards.
pub fn texts_of<R: Rows>(rows: &R, shard: ShardId, person: PersonId, mut next: u64) -> Result<TextPage, R::Error> {
    let mut found = Vec::new();
    for _ in 0..MAX_PAGES {
        let page = record(rows, shard, next, MAX_PAGE, MAX_PAGE_BYTES)?;
        if page.iter().all(|entry| entry.header.level >= COMMITMENTS_ONLY) {
            return Ok((found, None));
        }
        next += page.len() as u64;
        for entry in page.iter().filter(|entry| entry.header.actor == person) {
            if found.len() == MAX_ENTRIES {
                return Ok((found, Some(entry.header.index)));
            }
            found.extend(text_of(&entry.header, &entry.body).map(|content| (entry.header, content)));
        }
    }
    Ok((found, Some(next)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, CID, SHARD, World, named};

    // Promise erased-is-gone.
    #[test]
    fn texts_of_level_1_are_erased_with_their_commitments_intact() {
        let mut world = World::empty();
        world.run(CID, Action::Claim { method: 1 }, &named("my illness")).unwrap();
        assert!(world.say(CID, "my illness").is_err());
        let commitments = |world: &World| -> Vec<_> {
            record(&world.rows, SHARD, 0, 2, MAX_PAGE_BYTES).unwrap().iter().map(|it| it.body.commitment()).collect()
        };
        let before = commitments(&world);
        assert_eq!(texts_of(&world.rows, SHARD, CID, 0).unwrap().0.len(), 2);
        for index in 0..2 {
            let ground = Content { reason: Some("GDPR 17".into()), ..Content::default() };
            world.run_at(4, ANN, Action::EraseEntry { index, holds: 0 }, &ground).unwrap();
        }
        assert!(!world.rows.iter().any(|(.., row)| row.windows(7).any(|part| part == b"illness")));
        assert_eq!(commitments(&world), before);
    }
}
