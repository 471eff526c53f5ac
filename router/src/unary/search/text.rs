//! Parses search queries: words, "phrases", and a few fields such as `from:ann`. Anything else with a colon, such as a
//! link, is a word.

use std::ops::Range;

use hansard_router_base::refuse::{Fault, invalid_argument};
use prost_types::Timestamp;

const MINUTE_US: i64 = 60_000_000;
const DAY_US: i64 = 24 * 60 * MINUTE_US;

/// Quotation marks, including the typographic ones that phones and word processors substitute.
const QUOTES: [char; 7] = ['"', '“', '”', '„', '‟', '«', '»'];

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Query {
    /// Single words, and quoted phrases whose words must be adjacent.
    pub(super) phrases: Vec<String>,
    /// The senders given with `from:`, as user names, ids or `me`.
    pub(super) from: Vec<String>,
    /// The rooms given with `in:`, as names or ids.
    pub(super) rooms: Vec<String>,
    /// Matches messages sent at or after this time, in microseconds since 1970.
    pub(super) from_us: Option<i64>,
    /// Matches messages sent before this time.
    pub(super) until_us: Option<i64>,
    /// Matches only messages that mention the caller.
    pub(super) mentions_me: bool,
    /// Matches only messages with an attachment.
    pub(super) has_file: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Now {
    pub(super) now_us: i64,
    /// How far the caller's time zone is ahead of UTC.
    pub(super) offset_minutes: i32,
}

pub(super) fn read(text: &str, now: Now) -> Result<Query, Fault> {
    let (mut query, mut rest) = (Query::default(), text);
    loop {
        rest = rest.trim_start();
        if rest.is_empty() {
            return Ok(query);
        }
        let (name, value) = match rest.split_once(':') {
            Some((name, value)) if is_field(name) && !value.is_empty() && !value.starts_with(char::is_whitespace) => {
                (Some(name.to_ascii_lowercase()), value)
            }
            _ => (None, rest),
        };
        let (word, after) = word(value);
        rest = after;
        if !word.trim().is_empty() {
            query.put(name.as_deref(), word, now)?;
        }
    }
}

fn is_field(name: &str) -> bool {
    ["from", "in", "after", "before", "on", "has", "mentions"].iter().any(|field| field.eq_ignore_ascii_case(name))
}

/// Splits off a quoted phrase, or else a word up to the next space or quote. Returns it and the remaining text. An
/// unclosed quote extends to the end.
fn word(text: &str) -> (&str, &str) {
    match text.strip_prefix(QUOTES) {
        Some(quoted) => match quoted.split_once(QUOTES) {
            Some(found) => found,
            None => (quoted, ""),
        },
        None => {
            let end = text.find(|c: char| c.is_whitespace() || QUOTES.contains(&c)).unwrap_or(text.len());
            text.split_at(end)
        }
    }
}

impl Query {
    fn put(&mut self, field: Option<&str>, word: &str, now: Now) -> Result<(), Fault> {
        match field {
            None => self.phrases.push(word.to_owned()),
            Some("from") => self.from.push(word.trim_start_matches('@').to_owned()),
            Some("in") => self.rooms.push(word.trim_start_matches('#').to_owned()),
            Some("after") => self.from_us = self.from_us.max(Some(date("after", word, now)?.start)),
            Some("before") => {
                let until_us = date("before", word, now)?.start;
                self.until_us = Some(self.until_us.map_or(until_us, |other| other.min(until_us)));
            }
            Some("on") => {
                let days = date("on", word, now)?;
                self.from_us = self.from_us.max(Some(days.start));
                self.until_us = Some(self.until_us.map_or(days.end, |other| other.min(days.end)));
            }
            Some("has") if ["mention", "mentions"].iter().any(|it| it.eq_ignore_ascii_case(word)) => {
                self.mentions_me = true;
            }
            Some("has") if ["file", "files", "attachment"].iter().any(|it| it.eq_ignore_ascii_case(word)) => {
                self.has_file = true;
            }
            Some("mentions") if word.trim_start_matches('@').eq_ignore_ascii_case("me") => self.mentions_me = true,
            Some(other) => {
                let known = if other == "has" { "`has:mentions` or `has:file`" } else { "`mentions:me`" };
                return Err(invalid_text(format!("unknown filter `{other}:{word}`: use {known}, {AS_WORDS}")));
            }
        }
        Ok(())
    }
}

/// An error hint on how to search for text that looks like a field.
const AS_WORDS: &str = "or put the text in quotes to search for it literally";

fn invalid_text(text: String) -> Fault {
    invalid_argument("text", text)
}

/// Parses a day, month or year into its time range in the caller's time zone, in microseconds since 1970.
fn date(name: &str, word: &str, now: Now) -> Result<Range<i64>, Fault> {
    let offset_us = i64::from(now.offset_minutes) * MINUTE_US;
    let today = (now.now_us + offset_us).div_euclid(DAY_US);
    let days = match &*word.to_ascii_lowercase() {
        "today" => Some(today..today + 1),
        "yesterday" => Some(today - 1..today),
        word => days(word),
    };
    let days = days.ok_or_else(|| {
        invalid_text(format!(
            "invalid date in `{name}:{word}`: use a form such as 2026-03-17, 2026-03 or 2026, {AS_WORDS}"
        ))
    })?;
    Ok(days.start * DAY_US - offset_us..days.end * DAY_US - offset_us)
}

/// Parses `2026`, `2026-03` or `2026-03-17` into a range of days since 1970.
fn days(word: &str) -> Option<Range<i64>> {
    let number = |digits: &str, max_digits: usize| {
        let is_number = (1..=max_digits).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
        if is_number { digits.parse::<u16>().ok() } else { None }
    };
    let day = |year: u16, month: u16, day: u16| {
        let date = Timestamp::date(year.into(), u8::try_from(month).ok()?, u8::try_from(day).ok()?).ok()?;
        Some(date.seconds / 86_400)
    };
    let parts: Vec<&str> = word.split('-').collect();
    let year = number(parts[0], 4).filter(|_| parts[0].len() == 4)?;
    match parts[1..] {
        [] => Some(day(year, 1, 1)?..day(year + 1, 1, 1)?),
        [month] => match number(month, 2)? {
            12 => Some(day(year, 12, 1)?..day(year + 1, 1, 1)?),
            month => Some(day(year, month, 1)?..day(year, month + 1, 1)?),
        },
        [month, one] => day(year, number(month, 2)?, number(one, 2)?).map(|day| day..day + 1),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-03-17, 23:30 UTC, which is already the next day in Berlin.
    const BERLIN: Now = Now { now_us: 1_773_790_200_000_000, offset_minutes: 60 };

    fn phrases(text: &str) -> Vec<String> {
        let query = read(text, BERLIN).unwrap();
        assert_eq!(Query { phrases: vec![], ..query }, Query::default(), "{text:?} has no fields");
        read(text, BERLIN).unwrap().phrases
    }

    #[test]
    fn text_without_fields_is_split_into_words_and_phrases() {
        for (text, wanted) in [
            ("  deploy   failed ", &["deploy", "failed"][..]),
            (r#"the "root cause" is"#, &["the", "root cause", "is"]),
            ("“root cause” „so was“ «oui»", &["root cause", "so was", "oui"]),
            (r#"not "closed yet"#, &["not", "closed yet"]),
            (r#""" " " x"#, &["x"]),
            (r#"say"what"now"#, &["say", "what", "now"]),
            (
                "https://ci.example.com/job:17 12:30 from: in :x",
                &["https://ci.example.com/job:17", "12:30", "from:", "in", ":x"],
            ),
            ("from : ann", &["from", ":", "ann"]),
            (r#""from:ann""#, &["from:ann"]),
            ("🚀 日本語 deploy*", &["🚀", "日本語", "deploy*"]),
            ("", &[]),
        ] {
            assert_eq!(phrases(text), wanted, "{text:?}");
        }
    }

    #[test]
    fn fields_set_sender_room_and_date_filters() {
        let query =
            read(r#"From:ann from:"Bob Lee" in:#ops has:mentions has:File on:2026-03 before:2026-03-17 x"#, BERLIN)
                .unwrap();
        let hour_us = 60 * MINUTE_US;
        let day = |month, day| Timestamp::date(2026, month, day).unwrap().seconds * 1_000_000 - hour_us;
        let wanted = Query {
            phrases: vec!["x".to_owned()],
            from: vec!["ann".to_owned(), "Bob Lee".to_owned()],
            rooms: vec!["ops".to_owned()],
            from_us: Some(day(3, 1)),
            until_us: Some(day(3, 17)),
            mentions_me: true,
            has_file: true,
        };
        assert_eq!(query, wanted);
        let of = |text| read(text, BERLIN).map(|query| (query.from_us, query.until_us)).map_err(|_| ());
        assert_eq!(of("on:today"), Ok((Some(day(3, 18)), Some(day(3, 19)))));
        assert_eq!(of("after:yesterday"), Ok((Some(day(3, 17)), None)));
        assert_eq!(of("on:2026-12"), of("after:2026-12-01 before:2027-01-01"));
        assert_eq!(of("on:2026"), of("after:2026-01-01 before:2027"));
        for bad in
            ["on:lunch", "before:17.3.", "after:2026-13", "on:2026-02-30", "on:2026-3-1-1", "has:cats", "mentions:bob"]
        {
            assert_eq!(of(bad), Err(()), "{bad}");
        }
    }
}
