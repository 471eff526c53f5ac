//! The policy as a TOML file, which refers to groups, users and segments by name.

use std::collections::BTreeMap;
use std::num::NonZeroU16;

use hansard_domain::limits::MAX_SEGMENTS;
use hansard_domain::meta::compliance::policy::{Effect, GuestRules, Policy, PolicySpec, Rule, Segment, Segments, Zone};
use hansard_domain::{GroupId, PersonId, RoomId, stored_text};
use serde::Deserialize;
use toml::Spanned;

use super::content_rules::{Reviews, Texts};
use super::format::quoted;
use super::{file_rules, hook_targets};

/// The name that matches all users, in any zone.
pub(super) const EVERYBODY: &str = "everybody";

/// How long a guest's account can last, unless the policy says otherwise.
const DEFAULT_GUEST_DAYS: u16 = 90;

pub(super) type Name = Spanned<String>;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    common_rooms: Vec<Name>,
    #[serde(default)]
    outside_talks_to: Vec<Name>,
    sync_drafts: Option<bool>,
    #[serde(default)]
    require_second_factor: Vec<Name>,
    #[serde(default)]
    approval: Approval,
    guests: Option<Guests>,
    #[serde(default)]
    segments: BTreeMap<String, Members>,
    #[serde(default)]
    wall: Vec<Entry>,
    #[serde(default)]
    contacts: Vec<Entry>,
    #[serde(default)]
    open: Vec<Entry>,
    #[serde(default)]
    files: Vec<file_rules::Entry>,
    #[serde(default)]
    content: Vec<Texts>,
    #[serde(default)]
    review: Vec<Reviews>,
    #[serde(default)]
    webhook_targets: Vec<hook_targets::Entry>,
    #[serde(default)]
    link_preview_hosts: Vec<hook_targets::Entry>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Approval {
    #[serde(default)]
    by: Vec<Name>,
    #[serde(default)]
    days: u32,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Guests {
    #[serde(default)]
    invited_by: Vec<Name>,
    max_days: Option<NonZeroU16>,
    url: Option<Name>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Members {
    #[serde(default)]
    groups: Vec<Name>,
    #[serde(default)]
    people: Vec<Name>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    name: Spanned<String>,
    between: Vec<Name>,
    and: Vec<Name>,
    #[serde(default)]
    note: String,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("line {line}, `{key}`: {why}")]
pub struct TextError {
    /// The line number, starting at 1.
    pub line: usize,
    /// The TOML key at that line.
    pub key: String,
    /// The problem, and how to fix it.
    pub why: String,
}

/// A parsed policy file whose group and user names are not resolved yet.
#[derive(Debug)]
pub struct Draft {
    file: File,
    text: String,
}

impl Draft {
    pub fn read(text: &str) -> Result<Self, TextError> {
        let to_error = |error: toml::de::Error| at(text, error.span().map_or(0, |span| span.start), error.message());
        Ok(Self { file: toml::from_str(text).map_err(to_error)?, text: text.to_owned() })
    }

    /// Returns the group names used in the file.
    pub fn groups(&self) -> impl Iterator<Item = &str> {
        self.file.segments.values().flat_map(|members| &members.groups).map(|name| name.get_ref().as_str())
    }

    /// Returns the user names used in the file.
    pub fn people(&self) -> impl Iterator<Item = &str> {
        self.file.segments.values().flat_map(|members| &members.people).map(|name| name.get_ref().as_str())
    }

    /// Builds the policy, using `group` and `person` to resolve names.
    ///
    /// # Errors
    /// Fails on the first unknown name or invalid rule.
    pub fn resolve(
        &self,
        group: impl Fn(&str) -> Option<GroupId>,
        person: impl Fn(&str) -> Option<PersonId>,
    ) -> Result<Policy, TextError> {
        let File {
            common_rooms,
            outside_talks_to,
            sync_drafts,
            require_second_factor,
            approval,
            guests,
            segments,
            wall,
            contacts,
            open,
            files,
            content,
            review,
            webhook_targets,
            link_preview_hosts,
        } = &self.file;
        if let Some(taken) = segments.keys().find(|name| *name == EVERYBODY || Zone::named(name).is_some()) {
            let start = self.text.find(&format!("segments.{taken}")).unwrap_or(0);
            return Err(at(&self.text, start, "this name is reserved for a zone or for `everybody`"));
        }
        let mut chapters = PolicySpec { contact_days: approval.days, ..PolicySpec::default() };
        for (name, members) in segments {
            let groups = self.resolve_all(
                &members.groups,
                &group,
                "no such group; PersonService.ListGroups lists the group names",
            )?;
            let people = self.resolve_all(&members.people, &person, "no user has this user name, subject or id")?;
            chapters.segments.push(Segment { name: name.clone(), groups, people });
        }
        if !outside_talks_to.is_empty() {
            let (outside, hosts) = (Segments::zone(Zone::Outside), self.side(outside_talks_to)?);
            for (effect, other, name) in [
                (Effect::Contacts, Segments::EVERYBODY, stored_text::EXTERNAL_CONTACT_RULE),
                (Effect::Open, hosts, stored_text::EXTERNAL_OPEN_RULE),
            ] {
                let (name, between, note) = (name.to_owned(), [outside, other], String::new());
                chapters.rules.push(Rule { name, effect, between, note });
            }
        }
        for (effect, entries) in [(Effect::Barrier, wall), (Effect::Contacts, contacts), (Effect::Open, open)] {
            for entry in entries {
                let between = [self.side(&entry.between)?, self.side(&entry.and)?];
                if between.iter().any(|side| side.is_empty()) {
                    return Err(self.invalid_name(&entry.name, "`between` and `and` must not be empty"));
                }
                let (name, note) = (entry.name.get_ref().clone(), entry.note.clone());
                chapters.rules.push(Rule { name, effect, between, note });
            }
        }
        chapters.files = file_rules::rules(self, files)?;
        chapters.content = content.iter().map(|texts| self.content_rule(texts)).collect::<Result<_, _>>()?;
        chapters.shares = review.iter().map(|share| self.share(share)).collect::<Result<_, _>>()?;
        chapters.hook_targets = hook_targets::targets(self, "webhook_targets", webhook_targets)?;
        chapters.preview_hosts = hook_targets::targets(self, "link_preview_hosts", link_preview_hosts)?;
        chapters.forbids_drafts = *sync_drafts == Some(false);
        for name in require_second_factor {
            match name.get_ref().as_str() {
                "operators" => chapters.second_factor.operators = true,
                "guests" => chapters.second_factor.guests = true,
                EVERYBODY => chapters.second_factor.everybody = true,
                _ => return Err(at(&self.text, name.span().start, "expected `operators`, `guests` or `everybody`")),
            }
        }
        chapters.guests = guests.as_ref().map(|guests| self.guest_rules(guests)).transpose()?.unwrap_or_default();
        chapters.approvers = self.side(&approval.by)?;
        let room = |text: &str| text.parse::<RoomId>().ok();
        chapters.common_rooms =
            self.resolve_all(common_rooms, &room, "invalid room id; `hansard room list` shows the ids")?;
        // Validate the activated form, which can be longer, so that it also fits within the size limit.
        chapters.contacts_in_rooms = true;
        Policy::new(chapters).map(|policy| policy.as_written()).map_err(|error| at(&self.text, 0, &error.to_string()))
    }

    fn guest_rules(&self, guests: &Guests) -> Result<GuestRules, TextError> {
        let url = guests.url.as_ref().map_or("", |url| url.get_ref().trim_end_matches('/'));
        if let Some(name) = guests.url.as_ref().filter(|_| !url.is_empty() && !GuestRules::is_valid_url(url)) {
            return Err(
                self.invalid_name(name, "expected the URL of the DMZ routers, such as https://partners.example.com")
            );
        }
        // Without it, e-mails to guests would link to an internal address.
        if let Some(name) = guests.invited_by.first().filter(|_| url.is_empty()) {
            return Err(self.error_at(name.span().start, "also set `url` to the URL of the DMZ routers"));
        }
        let max_days = guests.max_days.map_or(DEFAULT_GUEST_DAYS, NonZeroU16::get);
        Ok(GuestRules { invited_by: self.side(&guests.invited_by)?, max_days, url: url.to_owned() })
    }

    /// Returns the file with the present names of its groups and users, so that it still resolves to `policy`. `group`
    /// and `person` return the names that an id has now, the preferred one first.
    pub fn with_current_names(
        &self,
        policy: &Policy,
        group: impl Fn(GroupId) -> Vec<String>,
        person: impl Fn(PersonId) -> Vec<String>,
    ) -> String {
        let mut names = Vec::new();
        for (members, segment) in self.file.segments.values().zip(&policy.spec().segments) {
            names.extend(members.groups.iter().zip(segment.groups.iter().map(|id| group(*id))));
            names.extend(members.people.iter().zip(segment.people.iter().map(|id| person(*id))));
        }
        names.sort_by_key(|(written, _)| std::cmp::Reverse(written.span().start));
        let mut text = self.text.clone();
        for (written, current) in names {
            let is_current = current.iter().any(|name| name.to_lowercase() == written.get_ref().to_lowercase());
            if let Some(name) = current.first().filter(|_| !is_current) {
                text.replace_range(written.span(), &quoted(name));
            }
        }
        text
    }

    fn resolve_all<T>(
        &self,
        names: &[Name],
        find: &impl Fn(&str) -> Option<T>,
        why: &str,
    ) -> Result<Vec<T>, TextError> {
        names.iter().map(|name| find(name.get_ref()).ok_or_else(|| self.invalid_name(name, why))).collect()
    }

    /// Resolves a list of segment and zone names.
    pub(super) fn side(&self, names: &[Name]) -> Result<Segments, TextError> {
        let mut side = Segments::NONE;
        for name in names {
            let why = "no such segment: define it as [segments.NAME], or use inside, dmz, outside or everybody";
            side = side.union(self.segments_named(name.get_ref()).ok_or_else(|| self.invalid_name(name, why))?);
        }
        Ok(side)
    }

    /// Resolves a segment or zone name, ignoring case. If several names differ only in case, the exact match wins.
    fn segments_named(&self, name: &str) -> Option<Segments> {
        let segment = |fits: &dyn Fn(&String) -> bool| {
            self.file.segments.keys().take(MAX_SEGMENTS).position(fits).map(Segments::of)
        };
        let lowercase = name.to_lowercase();
        segment(&|known| known == name)
            .or_else(|| (lowercase == EVERYBODY).then_some(Segments::EVERYBODY))
            .or_else(|| Zone::named(&lowercase).map(Segments::zone))
            .or_else(|| segment(&|known| known.to_lowercase() == lowercase))
    }

    /// Resolves a list of segment and zone names. An empty list means all users.
    pub(super) fn side_or_all(&self, names: &[Name]) -> Result<Segments, TextError> {
        if names.is_empty() { Ok(Segments::EVERYBODY) } else { self.side(names) }
    }

    pub(super) fn error_at(&self, start: usize, why: &str) -> TextError {
        at(&self.text, start, why)
    }

    pub(super) fn invalid_name(&self, name: &Name, why: &str) -> TextError {
        let found = format!("{:?}: {why}", name.get_ref());
        at(&self.text, name.span().start, &found)
    }
}

/// Creates an error located at a byte offset of the text.
fn at(text: &str, start: usize, why: &str) -> TextError {
    let before = text.get(..start).unwrap_or_default();
    let line = before.matches('\n').count();
    // A list may span several lines, so use the key of the last line that has a key.
    let keyed =
        text.lines().take(line + 1).filter(|line| !line.trim_start().starts_with('#') && line.contains(['=', '[']));
    let key = keyed.last().and_then(|line| line.split('=').next()).unwrap_or_default();
    TextError { line: line + 1, key: key.trim().trim_matches(['[', ']']).to_owned(), why: why.trim().to_owned() }
}

#[cfg(test)]
mod tests {
    use hansard_domain::Meeting;
    use hansard_domain::meta::compliance::policy::{ContentAction, ReviewShare};

    use super::*;
    use crate::rules::write;

    const TEXT: &str = r#"
# Research keeps to itself.
common_rooms = ["000102030405060708090a0b0c0d0e0f"]

[approval]
by = ["research"]
days = 90

[segments.research]
groups = ["Research"]

[segments.sales]
groups = [
  "Sales",
]
people = ["ann@example.com"]

[[wall]]
name = "Research and sales"
between = ["research"]
and = ["sales", "outside"]
note = "Ask \"compliance\""

[[open]]
name = "Sales sells"
between = ["sales"]
and = ["everybody"]

[[content]]
name = "Cards and projects"
numbers = ["card"]
words = ["Project Falcon"]
patterns = ['\bPRJ-\d{6}\b']
near = ["visa"]
times = 2
between = ["sales"]
and = ["outside"]
answer = "ask"

[[content]]
name = "IBANs"
numbers = ["iban"]

[[review]]
group = "sales"
share = 5

[[files]]
name = "No films to outside"
to = ["outside"]
types = ["video/*"]
over_mb = 5
"#;

    const OUTSIDE: Segments = Segments::zone(Zone::Outside);

    fn group(name: &str) -> Option<GroupId> {
        ["Research", "Sales"].iter().position(|known| *known == name).map(|at| GroupId::from_bytes([at as u8; 16]))
    }

    fn person(name: &str) -> Option<PersonId> {
        (name == "ann@example.com").then_some(PersonId::from_bytes([7; 16]))
    }

    #[test]
    fn policy_file_round_trips() {
        let draft = Draft::read(TEXT).expect("a policy");
        assert_eq!((draft.groups().collect::<Vec<_>>(), draft.people().count()), (vec!["Research", "Sales"], 1));
        let policy = draft.resolve(group, person).expect("all names resolve");
        let chapters = policy.spec();
        assert_eq!((chapters.rules[0].effect, &chapters.rules[0].note[..]), (Effect::Barrier, "Ask \"compliance\""));
        assert_eq!(chapters.rules[0].between, [Segments::of(0), Segments::of(1).union(Segments::zone(Zone::Outside))]);
        assert_eq!((chapters.approvers, chapters.contact_days), (Segments::of(0), 90));
        let [cards, ibans] = &chapters.content[..] else { panic!("two rules") };
        assert_eq!((cards.action, ibans.action, cards.min_matches), (ContentAction::Ask, ContentAction::Log, 2));
        assert_eq!((cards.between, ibans.between[1]), ([Segments::of(1), OUTSIDE], Segments::EVERYBODY));
        assert_eq!(chapters.shares, [ReviewShare { senders: Segments::of(1), percent: 5 }]);
        let named = |id: GroupId| if id.as_bytes()[0] == 0 { "Research" } else { "Sales" }.to_owned();
        let written = write(&policy, named, |_| "ann@example.com".to_owned());
        let again = Draft::read(&written).and_then(|draft| draft.resolve(group, person));
        assert_eq!(again, Ok(policy), "{written}");
    }

    #[test]
    fn segment_names_keywords_and_media_types_ignore_case() {
        let read = |text: &str| Draft::read(text).and_then(|draft| draft.resolve(group, person)).expect("a policy");
        let mut shouted = TEXT.to_owned();
        for name in ["research", "outside", "everybody", "card", "ask", "video/*"] {
            shouted = shouted.replace(&format!("\"{name}\""), &format!("\"{}\"", name.to_uppercase()));
        }
        assert_eq!(read(&shouted), read(TEXT));
        let both = read("[approval]\nby = [\"sales\"]\n[segments.Sales]\n[segments.sales]\n");
        assert_eq!(both.spec().approvers, Segments::of(1));
    }

    #[test]
    fn only_listed_segments_message_external_users_without_approval() {
        let text = "outside_talks_to = [\"sales\"]\n[segments.sales]\ngroups = [\"Sales\"]\n";
        let policy = Draft::read(text)
            .and_then(|draft| draft.resolve(|_| Some(GroupId::default()), |_| None))
            .expect("a policy");
        let (inside, outside) = (Segments::zone(Zone::Inside), Segments::zone(Zone::Outside));
        let meeting_of = |one| policy.may_meet(one, outside, false).meeting;
        assert_eq!([meeting_of(inside), meeting_of(inside.union(Segments::of(0)))], [Meeting::Ask, Meeting::Free]);
    }

    // Promise manual-works.
    #[test]
    fn policy_file_errors_report_line_and_key() {
        let why = |text: &str| Draft::read(text).and_then(|draft| draft.resolve(group, person)).unwrap_err();
        let changed = |from: &str, to: &str| why(&TEXT.replacen(from, to, 1));
        let error = changed("\"Sales\",", "\"Salez\",");
        assert_eq!((error.line, &error.key[..]), (14, "groups"), "{error}");
        assert!(error.why.contains("\"Salez\": no such group"), "{error}");
        let error = changed("and = [\"sales\", \"outside\"]", "and = [\"nobody\"]");
        assert_eq!((error.line, &error.key[..]), (21, "and"), "{error}");
        let error = changed("note =", "notes =");
        assert_eq!((error.line, &error.key[..]), (22, "notes"), "{error}");
        assert!(error.why.contains("unknown field `notes`"), "{error}");
        let error = changed("days = 90", "days = \"90\"");
        assert_eq!((error.line, &error.key[..]), (7, "days"), "{error}");
        let error = changed("and = [\"everybody\"]", "and = []");
        assert_eq!((error.line, &error.key[..]), (25, "name"), "{error}");
        let error = changed("segments.sales", "segments.dmz");
        assert_eq!((error.line, &error.key[..]), (12, "segments.dmz"), "{error}");
        let error = changed("video/*", "films");
        assert_eq!((error.line, &error.key[..]), (51, "types"), "{error}");
        for (from, to, line, key, expected) in [
            ("numbers = [\"card\"]", "numbers = [\"visa\"]", 31, "numbers", "card, iban or us_ssn"),
            ("PRJ-", "(PRJ-", 33, "patterns", "unclosed group"),
            ("answer = \"ask\"", "answer = \"no\"", 38, "answer", "`refuse`"),
            ("numbers = [\"iban\"]", "", 41, "name", "a content rule needs"),
            ("share = 5", "share = 0", 46, "share", "1 to 100"),
        ] {
            let error = changed(from, to);
            assert_eq!((error.line, &error.key[..]), (line, key), "{error}");
            assert!(error.why.contains(expected), "{error}");
        }
        assert_eq!(why("wall = [").line, 1);
    }
}
