//! Finds the emoji in a profile history. Each is kept for as long as any message that could have used it. Uses are not
//! tracked, because they occur in every shard, including those of isolated offices.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::labels;
use crate::base::ids::RoomId;
use crate::lookup::events;
use crate::meta::compliance::audit::{ResolvedExtent, emoji_period};
use crate::meta::identity::social::emoji_in;
use crate::store::rows::Rows;

/// The messages of a profile history that hold emoji pictures.
pub struct ProfileEmoji {
    /// When each emoji was available, by the time of its message. Times are unique within an audit log.
    periods: BTreeMap<i64, RangeInclusive<i64>>,
}

impl ProfileEmoji {
    /// Loads when each emoji posted after the seq `after` was available. The result is empty unless the room is a
    /// profile history.
    pub fn load<R: Rows>(rows: &R, meta: Option<&R>, room: RoomId, after: u64) -> Result<Self, R::Error> {
        let (mut messages, mut periods) = (Vec::new(), BTreeMap::new());
        let Some((meta, creator)) = meta.zip(labels::profile_owner(rows, room)?) else { return Ok(Self { periods }) };
        events::visit(rows, room, (after.saturating_add(1), u64::MAX), false, &mut |_, row| {
            let content = labels::content(&row);
            if let Some((name, digest)) = emoji_in(&content) {
                // An automatic message is the copy that is made just before a removal.
                let first_us = if content.automatic.is_some() { 0 } else { row.time_us };
                messages.push((first_us, row.time_us, name.to_owned(), digest.to_owned()));
            }
            true
        })?;
        for (first_us, time_us, name, digest) in messages {
            let period = emoji_period(meta, (creator, name.as_str(), digest.as_str()))?;
            periods.insert(time_us, period.unwrap_or(first_us..=time_us));
        }
        Ok(Self { periods })
    }

    /// Returns `holds`, plus a hold on each emoji that was available during the period of any of them.
    pub fn extend_holds(&self, mut holds: Vec<ResolvedExtent>) -> Vec<ResolvedExtent> {
        let count = holds.len();
        for (time_us, period) in &self.periods {
            if holds[..count].iter().any(|hold| hold.from_us <= *period.end() && *period.start() < hold.until_us) {
                holds.push(ResolvedExtent { from_us: *time_us, until_us: time_us + 1, ..ResolvedExtent::default() });
            }
        }
        holds
    }

    /// Returns the last time at which the emoji in the message written at `time_us` could be used, if it has an emoji.
    pub fn last_use_us(&self, time_us: i64) -> Option<i64> {
        self.periods.get(&time_us).map(|period| *period.end())
    }

    /// Returns how long the message written at `time_us` must be kept, if other messages are kept for up to
    /// `longest_us`.
    pub fn keep_us(&self, time_us: i64, now_us: i64, longest_us: i64) -> i64 {
        let kept = |last_us: i64| last_us.min(now_us).saturating_sub(time_us).saturating_add(longest_us);
        self.last_use_us(time_us).map_or(0, kept)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::PersonId;

    // Promise holds-preserve.
    #[test]
    fn an_emoji_is_kept_as_long_as_any_message_of_its_period() {
        let emoji = ProfileEmoji { periods: BTreeMap::from([(9, 10..=20), (29, 30..=i64::MAX)]) };
        for (from_us, until_us, expected) in [(0, 10, vec![]), (20, 30, vec![9]), (21, 30, vec![]), (50, 60, vec![29])]
        {
            let hold =
                ResolvedExtent { people: Some(vec![PersonId::SYSTEM]), from_us, until_us, ..ResolvedExtent::default() };
            let added: Vec<i64> = emoji.extend_holds(vec![hold]).iter().skip(1).map(|hold| hold.from_us).collect();
            assert_eq!(added, expected, "{from_us}..{until_us}");
        }
        assert_eq!([9, 15, 29].map(|time_us| time_us + emoji.keep_us(time_us, 500, 100)), [120, 15, 600]);
    }
}
