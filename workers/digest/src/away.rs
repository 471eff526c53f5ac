//! Decides whether a user is due a digest now, or else when to check again.

use hansard_record::quiet;

use crate::addressee::{Addressee, UnreadSummary};

const MINUTE_US: i64 = 60_000_000;
const HOUR_US: i64 = 60 * MINUTE_US;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextStep {
    /// Check again at this time, in Unix microseconds.
    CheckAt(i64),
    Send,
}

/// Decides the next step for a user who was last active at `last_active_us`. `away_us` is the default time away before
/// a digest, for users who have not set their own.
pub(crate) fn next(
    recipient: &Addressee,
    unread: &UnreadSummary,
    last_active_us: i64,
    now_us: i64,
    away_us: i64,
) -> NextStep {
    let away_us = if recipient.preferences.after_hours > 0 {
        i64::from(recipient.preferences.after_hours) * HOUR_US
    } else {
        away_us
    };
    // Even if the user returns or a message arrives right now, no digest is due for another `away_us`.
    let earliest_us = now_us.saturating_add(away_us);
    if recipient.preferences.off
        || unread.messages() + unread.mentions() == 0
        || recipient.last_digest_us >= last_active_us
    {
        return NextStep::CheckAt(earliest_us);
    }
    let due_us = last_active_us.max(unread.oldest_us).saturating_add(away_us);
    if due_us > now_us {
        return NextStep::CheckAt(due_us);
    }
    match quiet_minutes_left(recipient, now_us) {
        0 => NextStep::Send,
        minutes => NextStep::CheckAt(now_us + i64::from(minutes) * MINUTE_US),
    }
}

/// Returns the minutes until the user's quiet hours end, or 0 outside quiet hours.
fn quiet_minutes_left(recipient: &Addressee, now_us: i64) -> u32 {
    let (from, until) = recipient.preferences.quiet;
    quiet::minutes_left(from.into(), until.into(), quiet::local_time(&recipient.time_zone, now_us))
}

#[cfg(test)]
mod tests {
    use hansard_domain::PersonId;
    use hansard_domain::meta::identity::DigestSettings;

    use super::*;
    use crate::addressee::UnreadRoom;

    /// A Monday at noon in Berlin, in winter.
    const NOON_US: i64 = 1_768_215_600_000_000;

    fn ann() -> Addressee {
        Addressee {
            url: String::new(),
            person: PersonId::from_bytes([1; 16]),
            name: "Ann".to_owned(),
            email: "ann@example.com".to_owned(),
            language: String::new(),
            time_zone: "Europe/Berlin".to_owned(),
            preferences: DigestSettings::default(),
            since_us: 0,
            last_digest_us: 0,
            revision: 0,
        }
    }

    fn unread(since_us: i64) -> UnreadSummary {
        let room = UnreadRoom { name: "Support".to_owned(), peer: None, messages: 2, mentions: 0 };
        UnreadSummary { read_us: 0, oldest_us: since_us, rooms: vec![room] }
    }

    // Promise users-are-informed.
    #[test]
    fn absent_user_gets_one_digest_until_they_return() {
        let (day, now) = (24 * HOUR_US, NOON_US);
        let next = |recipient: &Addressee, unread: &UnreadSummary, last_active_us| {
            super::next(recipient, unread, last_active_us, now, day)
        };
        assert_eq!(next(&ann(), &unread(now - day), now - 2 * day), NextStep::Send);
        assert_eq!(
            next(&ann(), &unread(now - 5), now - 2 * day),
            NextStep::CheckAt(now - 5 + day),
            "the unread message is recent"
        );
        assert_eq!(
            next(&ann(), &unread(now - 9 * day), now - HOUR_US),
            NextStep::CheckAt(now - HOUR_US + day),
            "the user was recently active"
        );
        assert_eq!(next(&ann(), &UnreadSummary::default(), 0), NextStep::CheckAt(now + day));
        let notified = Addressee { last_digest_us: now - day, ..ann() };
        assert_eq!(next(&notified, &unread(now - day), now - 2 * day), NextStep::CheckAt(now + day));
        assert_eq!(
            next(&Addressee { last_digest_us: now - 3 * day, ..ann() }, &unread(now - day), now - 2 * day),
            NextStep::Send
        );
        let off = Addressee { preferences: DigestSettings { off: true, ..DigestSettings::default() }, ..ann() };
        assert_eq!(next(&off, &unread(now - day), now - 2 * day), NextStep::CheckAt(now + day));
        let soon = Addressee { preferences: DigestSettings { after_hours: 2, ..DigestSettings::default() }, ..ann() };
        assert_eq!(next(&soon, &unread(now - 3 * HOUR_US), now - 3 * HOUR_US), NextStep::Send);
    }

    #[test]
    fn quiet_hours_delay_digest_until_they_end() {
        let quiet = |from: u16, until: u16| {
            let wish = DigestSettings { quiet: (from * 60, until * 60), ..DigestSettings::default() };
            quiet_minutes_left(&Addressee { preferences: wish, ..ann() }, NOON_US)
        };
        assert_eq!((quiet(0, 0), quiet(22, 7), quiet(11, 13), quiet(20, 13), quiet(12, 13)), (0, 0, 60, 60, 60));
        assert_eq!((quiet(13, 11), quiet(11, 12)), (0, 0));
    }
}
