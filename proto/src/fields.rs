//! Validates the fields of requests. Each error names the field and says what is expected.

use std::fmt;
use std::str::FromStr;

use hansard_domain::limits::{
    DEFAULT_PAGE, MAX_EMAIL_BYTES, MAX_NAME_BYTES, MAX_NOTES_BYTES, MAX_PAGE, MAX_REACTION_BYTES, MAX_REASON_BYTES,
    MAX_STALENESS_MS, MAX_SUBJECT_BYTES, MAX_TEXT_BYTES, MAX_TOPIC_BYTES,
};
use hansard_domain::{PersonId, RequestId, Role, RoomId};
use prost_types::Duration;
use tonic::Code;

use crate::rpc::Status;
use crate::visible::is_visible;
use crate::{reason, status, v1};

#[derive(Debug, Clone, PartialEq)]
pub struct InvalidField(Status);

impl From<InvalidField> for Status {
    fn from(invalid: InvalidField) -> Self {
        invalid.0
    }
}

pub(crate) type Checked<T> = Result<T, InvalidField>;

pub fn field(reason: &str, name: &str, message: impl Into<String>) -> InvalidField {
    InvalidField(status::with_metadata(Code::InvalidArgument, reason, message, [("field", name.to_owned())]))
}

/// Builds the error for a field that exceeds `limit`, which is measured in `unit`.
pub fn too_long(reason: &str, name: &str, found: usize, limit: usize, unit: &str) -> InvalidField {
    let metadata = [("field", name.to_owned()), ("limit", limit.to_string()), ("found", found.to_string())];
    let message = format!("`{name}` has {found} {unit}; at most {limit} are allowed");
    InvalidField(status::with_metadata(Code::InvalidArgument, reason, message, metadata))
}

/// Returns whether a status came from an [`InvalidField`].
pub fn is_invalid_field(status: &Status) -> bool {
    status::code_of(status) == Code::InvalidArgument
        && status::info_of(status).is_some_and(|info| info.metadata.contains_key("field"))
}

pub fn bad_page_token() -> InvalidField {
    field(reason::BAD_PAGE, "page_token", "`page_token` is invalid; use the `next_page_token` of the previous response")
}

/// Parses a pagination token. Returns `None` for an empty token, which requests the first page.
pub fn page_token<T: FromStr>(token: &str) -> Checked<Option<T>> {
    (!token.is_empty()).then(|| token.parse().map_err(|_| bad_page_token())).transpose()
}

/// A position in a newest-first list that spans all rooms. Its text form is the list's pagination token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TimePosition {
    /// The item's time in microseconds UTC, which is unique within its room.
    pub time_us: i64,
    pub room: RoomId,
}

impl fmt::Display for TimePosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.time_us, self.room)
    }
}

impl FromStr for TimePosition {
    type Err = InvalidField;

    fn from_str(token: &str) -> Checked<Self> {
        let parsed = |(time, room): (&str, &str)| Some(Self { time_us: time.parse().ok()?, room: room.parse().ok()? });
        token.split_once('.').and_then(parsed).ok_or_else(bad_page_token)
    }
}

pub fn room(text: &str) -> Checked<RoomId> {
    text.parse().map_err(|error| field(reason::BAD_ID, "room", format!("`room` is {error}")))
}

pub fn person(name: &str, text: &str) -> Checked<PersonId> {
    text.parse().map_err(|error| field(reason::BAD_ID, name, format!("`{name}` is {error}")))
}

/// Parses the user id in the field `name`, or returns `caller` if the field is empty.
pub fn person_or(caller: PersonId, name: &str, text: &str) -> Checked<PersonId> {
    if text.is_empty() { Ok(caller) } else { person(name, text) }
}

/// Parses the number of an approval request or a contact request.
pub fn number(name: &str, text: &str) -> Checked<u64> {
    let number = text.parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| {
        field(
            reason::BAD_ID,
            name,
            format!("`{name}` is not a valid number; use the number from the corresponding list"),
        )
    })
}

/// Validates the word prefixes with which to search for users or groups. The query may be empty.
pub fn query(text: &str) -> Checked<&str> {
    line("query", text, 128)
}

/// Parses a request id, which every mutating call requires.
pub fn request(text: &str) -> Checked<RequestId> {
    text.parse().map_err(|_| {
        let message =
            "`request_id` must be 32 hexadecimal digits or a UUID; generate 128 random bits once per operation";
        field(reason::BAD_REQUEST_ID, "request_id", message)
    })
}

/// A position in the word index that is used to search for users and groups. Its text form is the search's pagination
/// token. An empty position means the first page in a request, and the end of the list in a response.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WordPosition(pub Vec<u8>);

impl fmt::Display for WordPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&data_encoding::HEXLOWER.encode(&self.0))
    }
}

impl FromStr for WordPosition {
    type Err = InvalidField;

    fn from_str(token: &str) -> Checked<Self> {
        data_encoding::HEXLOWER.decode(token.as_bytes()).map(Self).map_err(|_| bad_page_token())
    }
}

/// A position in a list of contacts: the last pair that was returned. Its text form is the list's pagination token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PairPosition(pub [PersonId; 2]);

impl fmt::Display for PairPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0[0], self.0[1])
    }
}

impl FromStr for PairPosition {
    type Err = InvalidField;

    fn from_str(token: &str) -> Checked<Self> {
        let parsed = |(one, other): (&str, &str)| Some(Self([one.parse().ok()?, other.parse().ok()?]));
        token.split_once('.').and_then(parsed).ok_or_else(bad_page_token)
    }
}

pub fn text(text: &str) -> Checked<&str> {
    if text.is_empty() {
        return Err(field(reason::TEXT_EMPTY, "text", "`text` is empty"));
    }
    bounded(reason::TEXT_TOO_LONG, "text", text, MAX_TEXT_BYTES)
}

pub fn name(text: &str) -> Checked<&str> {
    if !is_visible(text) {
        let message = "`name` must be 1 to 128 bytes without control characters, and must not start or end with a space or an \
             invisible character";
        return Err(field(reason::BAD_NAME, "name", message));
    }
    bounded(reason::BAD_NAME, "name", text, MAX_NAME_BYTES)
}

/// Validates a room's topic, which may be empty.
pub fn topic(text: &str) -> Checked<&str> {
    bounded(reason::TOPIC_TOO_LONG, "topic", text, MAX_TOPIC_BYTES)
}

/// Validates a stated reason, which may be empty.
pub fn stated_reason(text: &str) -> Checked<&str> {
    bounded(reason::REASON_TOO_LONG, "reason", text, MAX_REASON_BYTES)
}

pub fn reaction(text: &str) -> Checked<&str> {
    if !is_visible(text) || text.len() > MAX_REACTION_BYTES {
        let message = "`reaction` must be an emoji or a word of 1 to 40 bytes without control characters, and must not start \
             or end with an invisible character";
        return Err(field(reason::BAD_REACTION, "reaction", message));
    }
    Ok(text)
}

/// Validates a single line of text, such as a title. It may be empty.
pub fn line<'a>(name: &str, text: &'a str, limit: usize) -> Checked<&'a str> {
    if !text.is_empty() && !is_visible(text) {
        let message = format!("`{name}` must be one line without control characters or leading or trailing blanks");
        return Err(field(reason::BAD_NAME, name, message));
    }
    bounded(reason::TEXT_TOO_LONG, name, text, limit)
}

/// Validates a multi-line text, which may be empty.
pub fn paragraph<'a>(name: &str, text: &'a str, limit: usize) -> Checked<&'a str> {
    bounded(reason::TEXT_TOO_LONG, name, text, limit)
}

/// Validates the settings that clients store with an account: JSON, or empty.
/// Validates the form of an e-mail address. Only its mail server knows whether it exists.
pub fn email<'a>(name: &str, text: &'a str) -> Checked<&'a str> {
    let text = line(name, text.trim(), MAX_EMAIL_BYTES)?;
    let is_plain =
        |part: &str| !part.is_empty() && !part.contains(|c: char| c.is_whitespace() || "@<>,;\"".contains(c));
    match text.split_once('@').is_some_and(|(local, domain)| is_plain(local) && is_plain(domain)) {
        true => Ok(text),
        false => Err(field(
            reason::INVALID_ARGUMENT,
            name,
            format!("`{name}` must be one e-mail address, such as ann@example.com"),
        )),
    }
}

pub fn settings(text: &str) -> Checked<&str> {
    let bounded = bounded(reason::TEXT_TOO_LONG, "settings", text, MAX_NOTES_BYTES)?;
    match text.is_empty() || serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok() {
        true => Ok(bounded),
        false => Err(field(reason::INVALID_ARGUMENT, "settings", "`settings` must be JSON")),
    }
}

/// Validates an optional expiry time, and returns it in seconds since 1970.
pub fn expiry(name: &str, at: Option<prost_types::Timestamp>) -> Checked<Option<i64>> {
    match at.map(|at| at.seconds) {
        Some(seconds) if seconds <= 0 => Err(field(reason::INVALID_ARGUMENT, name, format!("`{name}` is in the past"))),
        seconds => Ok(seconds),
    }
}

pub fn subject(text: &str) -> Checked<&str> {
    if text.is_empty() {
        return Err(field(reason::BAD_SUBJECT, "subject", "`subject` is empty"));
    }
    bounded(reason::BAD_SUBJECT, "subject", text, MAX_SUBJECT_BYTES)
}

/// Validates the subject of a new user. It must not contain control characters, or start or end with an invisible
/// character.
pub fn new_subject(text: &str) -> Checked<&str> {
    if !is_visible(text) {
        let message = "no user has this `subject`, and a new subject must not contain control characters \
                      or start or end with a space or an invisible character";
        return Err(field(reason::BAD_SUBJECT, "subject", message));
    }
    subject(text)
}

/// Validates a required seq.
pub fn seq(name: &str, seq: u64) -> Checked<u64> {
    if seq == 0 {
        return Err(field(reason::BAD_SEQ, name, format!("`{name}` is missing; seqs start at 1")));
    }
    Ok(seq)
}

/// Validates a role to assign. Returns `default` if the role is unspecified, and fails if that is `None` too.
pub fn role(number: i32, default: Option<Role>) -> Checked<Role> {
    let invalid = || field(reason::BAD_ROLE, "role", "`role` must be ROLE_OWNER, ROLE_MEMBER or ROLE_GUEST");
    match v1::Role::try_from(number) {
        Ok(v1::Role::Unspecified) => default.ok_or_else(invalid),
        Ok(v1::Role::Owner) => Ok(Role::Owner),
        Ok(v1::Role::Member) => Ok(Role::Member),
        Ok(v1::Role::Guest) => Ok(Role::Guest),
        Err(_) => Err(invalid()),
    }
}

/// Validates a page size. 0 selects the default size.
pub fn page_size(size: i32) -> Checked<u32> {
    match usize::try_from(size) {
        Ok(0) => Ok(DEFAULT_PAGE as u32),
        Ok(size) if size <= MAX_PAGE => Ok(size as u32),
        _ => Err(field(reason::BAD_PAGE, "page_size", format!("`page_size` must be 0 to {MAX_PAGE}"))),
    }
}

/// Validates a read's maximum staleness, and returns it in milliseconds, rounded down; 0 if none is allowed.
pub fn max_staleness(staleness: Option<Duration>) -> Checked<u32> {
    let Some(staleness) = staleness else { return Ok(0) };
    let milliseconds =
        std::time::Duration::try_from(staleness).ok().and_then(|staleness| u32::try_from(staleness.as_millis()).ok());
    let bad = || {
        let max = MAX_STALENESS_MS / 1_000;
        field(reason::BAD_PAGE, "max_staleness", format!("`max_staleness` must be 0 to {max} s"))
    };
    milliseconds.filter(|staleness| *staleness <= MAX_STALENESS_MS).ok_or_else(bad)
}

pub fn people(name: &str, texts: &[String]) -> Checked<Vec<PersonId>> {
    items(name, texts.len())?;
    texts.iter().map(|text| person(name, text)).collect()
}

/// Checks that a page is requested in only one direction.
pub fn single_direction(after_seq: u64, before_seq: u64) -> Checked<()> {
    match after_seq != 0 && before_seq != 0 {
        true => Err(field(reason::BAD_PAGE, "before_seq", "set either `after_seq` or `before_seq`, not both")),
        false => Ok(()),
    }
}

/// Validates ids and concatenates them without duplicates, as content stores them; `None` for an empty list.
pub fn ids(name: &str, texts: &[String], max: usize) -> Checked<Option<String>> {
    if texts.len() > max {
        return Err(too_long(reason::TOO_MANY_ITEMS, name, texts.len(), max, "items"));
    }
    let mut unique: Vec<PersonId> = Vec::with_capacity(texts.len());
    for text in texts {
        let id = person(name, text)?;
        if !unique.contains(&id) {
            unique.push(id);
        }
    }
    Ok((!unique.is_empty()).then(|| unique.iter().map(PersonId::to_string).collect()))
}

pub fn rooms(texts: &[String]) -> Checked<Vec<RoomId>> {
    items("rooms", texts.len())?;
    texts.iter().map(|text| room(text)).collect()
}

/// Rejects a list of more than `MAX_PAGE` items.
pub fn items(name: &str, found: usize) -> Checked<()> {
    if found > MAX_PAGE {
        return Err(too_long(reason::TOO_MANY_ITEMS, name, found, MAX_PAGE, "items"));
    }
    Ok(())
}

fn bounded<'a>(reason: &str, name: &str, text: &'a str, limit: usize) -> Checked<&'a str> {
    if text.len() > limit {
        return Err(too_long(reason, name, text.len(), limit, "bytes"));
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn assert_invalid<T: std::fmt::Debug>(result: Checked<T>, reason: &str, name: &str) {
        let status = Status::from(result.unwrap_err());
        let info = status::info_of(&status).unwrap();
        assert_eq!((info.reason.as_str(), info.metadata["field"].as_str()), (reason, name));
        assert_eq!(status::code_of(&status), tonic::Code::InvalidArgument);
    }

    #[test]
    fn fields_are_rejected_just_past_their_limits() {
        assert!(text(&"x".repeat(MAX_TEXT_BYTES)).is_ok());
        assert_invalid(text(&"x".repeat(MAX_TEXT_BYTES + 1)), "TEXT_TOO_LONG", "text");
        assert_invalid(text(""), "TEXT_EMPTY", "text");
        assert!(name(&"n".repeat(MAX_NAME_BYTES)).is_ok());
        assert_invalid(name(&"n".repeat(MAX_NAME_BYTES + 1)), "BAD_NAME", "name");
        assert_invalid(name("a\nb"), "BAD_NAME", "name");
        assert_invalid(name("ops\u{200b}"), "BAD_NAME", "name");
        assert_invalid(new_subject("alice "), "BAD_SUBJECT", "subject");
        assert!(subject("alice ").is_ok(), "an identity provider may have issued this subject");
        assert_invalid(topic(&"t".repeat(MAX_TOPIC_BYTES + 1)), "TOPIC_TOO_LONG", "topic");
        assert_invalid(stated_reason(&"w".repeat(MAX_REASON_BYTES + 1)), "REASON_TOO_LONG", "reason");
        assert_invalid(page_size(-1), "BAD_PAGE", "page_size");
        assert_invalid(page_size(1_001), "BAD_PAGE", "page_size");
        assert_eq!(page_size(0).unwrap(), 100);
        let age = |seconds, nanos| max_staleness(Some(Duration { seconds, nanos }));
        for bad in [age(-1, 0), age(0, -1), age(60, 1_000_000), age(i64::MAX, 0), age(i64::MIN, i32::MIN)] {
            assert_invalid(bad, "BAD_PAGE", "max_staleness");
        }
        assert_eq!([age(0, 999_999), age(0, 500_000_000), age(60, 999_999)].map(Result::unwrap), [0, 500, 60_000]);
        assert_eq!(max_staleness(None).unwrap(), 0);
        let twice = ["1".repeat(32), "2".repeat(32), "1".repeat(32)];
        assert_eq!(ids("mentions", &twice, 3).unwrap(), Some(twice[..2].concat()));
        assert_eq!(ids("mentions", &[], 3).unwrap(), None);
        assert_invalid(ids("mentions", &twice, 2), "TOO_MANY_ITEMS", "mentions");
        assert_invalid(ids("mentions", &["bob".to_owned()], 2), "BAD_ID", "mentions");
        assert_invalid(people("ids", &vec!["00".repeat(16); 1_001]), "TOO_MANY_ITEMS", "ids");
    }

    #[test]
    fn page_token_round_trips_and_malformed_is_rejected() {
        let position = TimePosition { time_us: 7, room: RoomId::from_bytes([1; 16]) };
        assert_eq!(page_token(&position.to_string()), Ok(Some(position)));
        assert_eq!(page_token::<TimePosition>(""), Ok(None));
        for bad in ["x", "1", "1.x", ".", "-"] {
            assert_invalid(page_token::<TimePosition>(bad), "BAD_PAGE", "page_token");
        }
    }

    #[test]
    fn malformed_ids_seqs_and_roles_are_rejected() {
        assert_invalid(room("lobby"), "BAD_ID", "room");
        assert_invalid(person("person", ""), "BAD_ID", "person");
        assert_invalid(request("1"), "BAD_REQUEST_ID", "request_id");
        assert!(request("30313233-3435-3637-3839-616263646566").is_ok());
        assert_invalid(seq("target_seq", 0), "BAD_SEQ", "target_seq");
        assert_invalid(role(0, None), "BAD_ROLE", "role");
        assert_invalid(role(9, Some(Role::Member)), "BAD_ROLE", "role");
    }
}
