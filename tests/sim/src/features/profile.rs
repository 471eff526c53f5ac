//! A user changes their title again and again. Each change must be in their profile history once, in order.

use std::time::Duration;

use hansard_client::{Client, v1::SetProfileRequest};
use hansard_domain::{Kind, RoomId};

use super::call_with_retry;
use crate::{evidence::Evidence, history::History};

const PAUSE: Duration = Duration::from_secs(3);

/// The user's acknowledged changes.
#[derive(Default)]
pub(super) struct Changes {
    room: String,
    titles: Vec<String>,
}

pub(super) async fn run(user: &Client, history: &History) -> turmoil::Result {
    let room = RoomId::of_profile(user.person().parse()?).to_string();
    history.with(|inner| inner.features.profile.room = room);
    for number in 0_u32.. {
        let is_last = history.with(|inner| inner.features.must_stop);
        let change = SetProfileRequest { title: Some(number.to_string()), ..SetProfileRequest::default() };
        call_with_retry(user, async |user| user.set_profile(change.clone()).await).await.1?;
        history.with(|inner| inner.features.profile.titles.push(format!("Title: {number}")));
        if is_last {
            break;
        }
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

/// Returns the violation, if any. Removes the profile history room from the evidence, because the other invariants do
/// not know it.
pub(super) fn check(changes: &Changes, evidence: &mut Evidence) -> Option<String> {
    let entries = evidence.rooms.remove(&changes.room).map(|room| room.entries).unwrap_or_default();
    let logged: Vec<String> =
        entries.into_iter().filter(|entry| entry.kind == Kind::Message).map(|entry| entry.text).collect();
    // Changes before feature level 4 have no message.
    let is_right = !logged.is_empty() && changes.titles.ends_with(&logged);
    (!is_right).then(|| format!("the changes {:?} were acked, and the profile history has {logged:?}", changes.titles))
}
