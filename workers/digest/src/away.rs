//! Decides whether a user is due a digest now, or else when to check again.

use chrono::{DateTime, Timelike, Utc};
use chrono_tz::Tz;

use crate::addressee::{Addressee, UnreadSummary};

const MINUTE_US: i64 = 60_000_000;
const HOUR_US: i64 = 60 * MINUTE_US;

/// The next action for a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextStep {
    /// Check again at this time, in Unix microseconds.
    Look(i64),
    /// Send a digest now.
    Tell,
}

/// Decides the next step for a user who was last active at `last_active_us`. `away_us` is the default time away before
/// a digest, for users who have not set their own.
pub(crate) fn next(who: &Addressee, waits: &UnreadSummary, here_us: i64, now_us: i64, away_us: i64) -> NextStep {
    let away_us = if who.wish.after_hours > 0 { i64::from(who.wish.after_hours) * HOUR_US } else { away_us };
    // Even if the user returns or a message arrives right now, no digest is due for another `away_us`.
    let earliest_us = now_us.saturating_add(away_us);
    if who.wish.off || waits.messages() + waits.mentions() == 0 || who.told_us >= here_us {
        return NextStep::Look(earliest_us);
    }
    let due_us = here_us.max(waits.oldest_us).saturating_add(away_us);
    if due_us > now_us {
        return NextStep::Look(due_us);
    }
    match quiet_for(who, now_us) {
        0 => NextStep::Tell,
        minutes => NextStep::Look(now_us + i64::from(minutes) * MINUTE_US),
    }
}

/// Returns the minutes until the user's quiet hours end, or 0 outside quiet hours.
fn quiet_for(who: &Addressee, now_us: i64) -> u32 {
    let (from, until) = who.wish.quiet;
    let zone: Tz = who.time_zone.parse().unwrap_or(Tz::UTC);
    let now: DateTime<Utc> = DateTime::from_timestamp_micros(now_us).unwrap_or_default();
    let minute = now.with_timezone(&zone).num_seconds_from_midnight() / 60;
    let day = 24 * 60;
    // Measure both from the start of the quiet hours, which may span midnight.
    let (passed, length) = ((minute + day - u32::from(from)) % day, (u32::from(until) + day - u32::from(from)) % day);
    length.saturating_sub(passed)
}

#[cfg(test)]
mod tests {
    use hansard_domain::PersonId;
    use hansard_domain::meta::accounts::DigestWish;

    use super::*;
    use crate::addressee::UnreadRoom;

    /// A Monday at noon in Berlin, in winter.
    const NOON_US: i64 = 1_768_215_600_000_000;

    fn ann() -> Addressee {
        Addressee {
            person: PersonId::from_bytes([1; 16]),
            name: "Ann".to_owned(),
            email: "ann@example.com".to_owned(),
            language: String::new(),
            time_zone: "Europe/Berlin".to_owned(),
            wish: DigestWish::default(),
            since_us: 0,
            told_us: 0,
            revision: 0,
        }
    }

    fn waits(since_us: i64) -> UnreadSummary {
        let room = UnreadRoom { name: "Support".to_owned(), peer: None, messages: 2, mentions: 0 };
        UnreadSummary { read_us: 0, oldest_us: since_us, rooms: vec![room] }
    }

    // Promise people-are-told.
    #[test]
    fn absent_user_gets_one_digest_until_they_return() {
        let (day, now) = (24 * HOUR_US, NOON_US);
        let next = |who: &Addressee, waits: &UnreadSummary, here_us| super::next(who, waits, here_us, now, day);
        assert_eq!(next(&ann(), &waits(now - day), now - 2 * day), NextStep::Tell);
        assert_eq!(
            next(&ann(), &waits(now - 5), now - 2 * day),
            NextStep::Look(now - 5 + day),
            "the unread message is recent"
        );
        assert_eq!(
            next(&ann(), &waits(now - 9 * day), now - HOUR_US),
            NextStep::Look(now - HOUR_US + day),
            "the user was recently active"
        );
        assert_eq!(next(&ann(), &UnreadSummary::default(), 0), NextStep::Look(now + day));
        let told = Addressee { told_us: now - day, ..ann() };
        assert_eq!(next(&told, &waits(now - day), now - 2 * day), NextStep::Look(now + day));
        assert_eq!(
            next(&Addressee { told_us: now - 3 * day, ..ann() }, &waits(now - day), now - 2 * day),
            NextStep::Tell
        );
        let off = Addressee { wish: DigestWish { off: true, ..DigestWish::default() }, ..ann() };
        assert_eq!(next(&off, &waits(now - day), now - 2 * day), NextStep::Look(now + day));
        let soon = Addressee { wish: DigestWish { after_hours: 2, ..DigestWish::default() }, ..ann() };
        assert_eq!(next(&soon, &waits(now - 3 * HOUR_US), now - 3 * HOUR_US), NextStep::Tell);
    }

    #[test]
    fn quiet_hours_delay_digest_until_they_end() {
        let quiet = |from: u16, until: u16| {
            let wish = DigestWish { quiet: (from * 60, until * 60), ..DigestWish::default() };
            quiet_for(&Addressee { wish, ..ann() }, NOON_US)
        };
        assert_eq!((quiet(0, 0), quiet(22, 7), quiet(11, 13), quiet(20, 13), quiet(12, 13)), (0, 0, 60, 60, 60));
        assert_eq!((quiet(13, 11), quiet(11, 12)), (0, 0));
    }
}
