//! The policy and its rules on which users may communicate. It is fully typed, so that evaluating it cannot fail.

use super::content::{ContentAction, ContentRule, Share};
use super::files::{self, FileRule};
use super::rule_index::{RuleIndex, place};
use super::segments::{Segments, Zone};
use crate::base::ids::{GroupId, PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{
    MAX_BOOK_BYTES, MAX_BOOK_GROUPS, MAX_BOOK_PEOPLE, MAX_BOOK_RULES, MAX_COMMON_ROOMS, MAX_CONTENT_RULES,
    MAX_RULE_NAME_BYTES, MAX_RULE_NOTE_BYTES, MAX_SEGMENTS, MAX_SHARES,
};
use crate::rules::meeting::Meeting;

const VERSION: u8 = 1;

/// A named set of groups and users.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Segment {
    pub name: String,
    /// The groups whose members are in the segment.
    pub groups: Vec<GroupId>,
    /// Additional individual users.
    pub people: Vec<PersonId>,
}

/// The effect of a rule on the users of its two sides.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Effect {
    /// An information barrier: the two sides can never communicate. It overrides all other rules.
    Wall = 1,
    /// The two sides can communicate only as approved contacts.
    Contacts = 2,
    /// The two sides can communicate freely. It overrides `Contacts` rules.
    Open = 3,
}

/// A rule on communication between two sets of segments.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rule {
    /// The name shown to explain a decision.
    pub name: String,
    pub effect: Effect,
    /// The two sides, in any order.
    pub between: [Segments; 2],
    /// The message shown to users whom the rule separates. It may be empty.
    pub note: String,
}

/// The unvalidated contents of a policy.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Chapters {
    /// At most 128.
    pub segments: Vec<Segment>,
    /// At most 1,000.
    pub rules: Vec<Rule>,
    /// The users who may approve contacts, in addition to operators.
    pub approvers: Segments,
    /// The default lifetime of a contact, in days. 0 means that it lasts until it is ended.
    pub contact_days: u32,
    /// Rooms that are exempt from information barriers.
    pub common_rooms: Vec<RoomId>,
    /// At most 1,000.
    pub files: Vec<FileRule>,
    /// At most 200.
    pub content: Vec<ContentRule>,
    /// The sampling rates for review. At most 100.
    pub shares: Vec<Share>,
    /// Whether users who need a contact to communicate also need one to share a room. It is set on every policy
    /// activated since feature level 3.
    pub contacts_in_rooms: bool,
}

/// A validated policy, with indexes for evaluating it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Book {
    chapters: Chapters,
    /// The segments of each group, sorted by id.
    of_group: Vec<(GroupId, Segments)>,
    /// The segments of each individually listed user, sorted by id.
    of_person: Vec<(PersonId, Segments)>,
    sides: RuleIndex,
}

/// The policy's decision on two users, and the rule that caused it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verdict<'a> {
    pub meeting: Meeting,
    /// The deciding rule, or `None` if no rule applies.
    pub rule: Option<&'a Rule>,
}

/// The reason why a policy is invalid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum BookError {
    /// A list exceeds its limit. The fields are the list's name and the limit.
    #[error("the policy has more than {1} {0}")]
    TooMany(&'static str, usize),
    /// The encoded policy is too large for a command.
    #[error("the policy is larger than {MAX_BOOK_BYTES} bytes: list fewer groups and users, or shorten the notes")]
    TooLong,
    /// A name is empty or too long, or a note is too long.
    #[error(
        "each segment and rule needs a name of 1 to {MAX_RULE_NAME_BYTES} bytes, and a note can have at most \
         {MAX_RULE_NOTE_BYTES} bytes"
    )]
    Name,
    /// A file rule is invalid.
    #[error("a file rule has a missing or overlong name, lists too many types, or refers to an undefined segment")]
    Files,
    /// A content rule or review share is invalid.
    #[error(
        "a content rule has nothing to match or has an empty or overlong pattern, or a review share is outside 1 to \
         100 percent"
    )]
    Content,
    /// A rule has an empty side, or refers to an undefined segment.
    #[error("a rule has an empty side or refers to an undefined segment")]
    Side,
}

impl Book {
    /// Validates and indexes a policy.
    ///
    /// # Errors
    /// Fails if the policy is invalid or exceeds a limit.
    pub fn new(chapters: Chapters) -> Result<Self, BookError> {
        let Chapters { segments, rules, approvers, common_rooms, content, shares, .. } = &chapters;
        let groups: usize = segments.iter().map(|segment| segment.groups.len()).sum();
        let people: usize = segments.iter().map(|segment| segment.people.len()).sum();
        for (what, found, most) in [
            ("segments", segments.len(), MAX_SEGMENTS),
            ("rules", rules.len(), MAX_BOOK_RULES),
            ("file rules", chapters.files.len(), MAX_BOOK_RULES),
            ("groups", groups, MAX_BOOK_GROUPS),
            ("users", people, MAX_BOOK_PEOPLE),
            ("common rooms", common_rooms.len(), MAX_COMMON_ROOMS),
            ("content rules", content.len(), MAX_CONTENT_RULES),
            ("review shares", shares.len(), MAX_SHARES),
        ] {
            if found > most {
                return Err(BookError::TooMany(what, most));
            }
        }
        let names = segments.iter().map(|segment| &segment.name).chain(rules.iter().map(|rule| &rule.name));
        let names = names.chain(content.iter().map(|rule| &rule.name));
        let fits = |name: &String| (1..=MAX_RULE_NAME_BYTES).contains(&name.len());
        let mut notes = rules.iter().map(|rule| &rule.note).chain(content.iter().map(|rule| &rule.note));
        if !names.into_iter().all(fits) || notes.any(|note| note.len() > MAX_RULE_NOTE_BYTES) {
            return Err(BookError::Name);
        }
        if !content.iter().all(ContentRule::makes_sense) || !shares.iter().all(Share::makes_sense) {
            return Err(BookError::Content);
        }
        let is_there = |side: &Segments| side.named().all(|segment| segment < segments.len());
        let sides = rules.iter().flat_map(|rule| &rule.between).chain(content.iter().flat_map(|rule| &rule.between));
        let sides = sides.chain(shares.iter().map(|share| &share.of));
        if !sides.into_iter().all(|side| is_there(side) && !side.is_none()) || !is_there(approvers) {
            return Err(BookError::Side);
        }
        if !chapters.files.iter().all(|rule| rule.is_sound(segments.len())) {
            return Err(BookError::Files);
        }
        let (of_group, of_person) = (index(segments, |it| &it.groups), index(segments, |it| &it.people));
        let book = Self { of_group, of_person, sides: RuleIndex::new(rules), chapters };
        if book.encode().len() > MAX_BOOK_BYTES { Err(BookError::TooLong) } else { Ok(book) }
    }

    pub fn chapters(&self) -> &Chapters {
        &self.chapters
    }

    /// Returns the segments that contain this group.
    pub fn of_group(&self, group: GroupId) -> Segments {
        find(&self.of_group, group)
    }

    /// Returns the segments that list this user individually.
    pub fn of_person(&self, person: PersonId) -> Segments {
        find(&self.of_person, person)
    }

    /// Decides whether users in these segments may communicate. `contact` is true if they have an approved contact.
    pub fn may_meet(&self, one: Segments, other: Segments, contact: bool) -> Verdict<'_> {
        let found = self.sides.between(one, other);
        let rule = |effect| found[place(effect)].and_then(|at| self.chapters.rules.get(at));
        if let Some(wall) = rule(Effect::Wall) {
            return Verdict { meeting: Meeting::Never, rule: Some(wall) };
        }
        if let Some(open) = rule(Effect::Open) {
            return Verdict { meeting: Meeting::Free, rule: Some(open) };
        }
        let contacts = rule(Effect::Contacts);
        // External users always need an approved contact, even if no rule requires one.
        let asks = contacts.is_some() || one.has(Zone::Outside) || other.has(Zone::Outside);
        let meeting = match (asks, contact) {
            (false, _) => Meeting::Free,
            (true, true) => Meeting::Contact,
            (true, false) => Meeting::Ask,
        };
        Verdict { meeting, rule: contacts }
    }

    /// Returns the segments that an information barrier separates from any of `segments`.
    pub fn walled_from(&self, segments: Segments) -> Segments {
        let walls = self.chapters.rules.iter().filter(|rule| rule.effect == Effect::Wall);
        walls.fold(Segments::NONE, |all, Rule { between: [a, b], .. }| {
            let all = if a.meets(segments) { all.and(*b) } else { all };
            if b.meets(segments) { all.and(*a) } else { all }
        })
    }

    /// Returns the segments with which a user in `segments` needs an approved contact, ignoring `Open` rules.
    pub fn asks_for(&self, segments: Segments) -> Segments {
        let outside = Segments::zone(Zone::Outside);
        let first = if segments.meets(outside) { Segments::EVERYBODY } else { outside };
        let rules = self.chapters.rules.iter().filter(|rule| rule.effect == Effect::Contacts);
        rules.fold(first, |all, Rule { between: [a, b], .. }| {
            let all = if a.meets(segments) { all.and(*b) } else { all };
            if b.meets(segments) { all.and(*a) } else { all }
        })
    }

    /// Whether a content rule applies to `writer`'s messages only when `reader` can read them. Messages written before
    /// such a reader joined were not checked by that rule.
    pub fn screens_for(&self, writer: Segments, reader: Segments) -> bool {
        let only_then = |rule: &ContentRule| rule.is_between(writer, reader) && !rule.is_between(writer, writer);
        self.chapters.content.iter().any(|rule| rule.answer != ContentAction::Log && only_then(rule))
    }

    /// Returns the policy in its activated form: see [`PolicySpec::contacts_in_rooms`].
    #[must_use]
    pub fn with_contacts_in_rooms(mut self) -> Self {
        self.chapters.contacts_in_rooms = true;
        self
    }

    /// Returns the policy in the form in which it was proposed.
    #[must_use]
    pub fn as_written(&self) -> Self {
        let mut book = self.clone();
        book.chapters.contacts_in_rooms = false;
        book
    }

    /// Whether this room is exempt from information barriers.
    pub fn is_common(&self, room: RoomId) -> bool {
        self.chapters.common_rooms.contains(&room)
    }

    /// Returns the versioned encoding.
    pub fn encode(&self) -> Vec<u8> {
        let Chapters {
            segments,
            rules,
            approvers,
            contact_days,
            common_rooms,
            files,
            content,
            shares,
            contacts_in_rooms,
        } = &self.chapters;
        let mut out = vec![VERSION];
        out.put_varint(segments.len() as u64);
        for Segment { name, groups, people } in segments {
            out.put_blob(name.as_bytes());
            out.put_varint(groups.len() as u64);
            groups.iter().for_each(|group| out.put_array(group.as_bytes()));
            out.put_varint(people.len() as u64);
            people.iter().for_each(|person| out.put_array(person.as_bytes()));
        }
        out.put_varint(rules.len() as u64);
        for Rule { name, effect, between, note } in rules {
            out.put_u8(*effect as u8);
            between.iter().for_each(|side| side.encode_to(&mut out));
            out.put_blob(name.as_bytes());
            out.put_blob(note.as_bytes());
        }
        approvers.encode_to(&mut out);
        out.put_varint(u64::from(*contact_days));
        out.put_varint(common_rooms.len() as u64);
        common_rooms.iter().for_each(|room| out.put_array(room.as_bytes()));
        files::encode_to(files, &mut out);
        // The encoding ends here if all the following fields are empty or unset.
        if !content.is_empty() || !shares.is_empty() || *contacts_in_rooms {
            out.put_varint(content.len() as u64);
            content.iter().for_each(|rule| rule.encode_to(&mut out));
            out.put_varint(shares.len() as u64);
            shares.iter().for_each(|share| share.encode_to(&mut out));
        }
        // The encoding of feature level 2 ends here.
        if *contacts_in_rooms {
            out.put_u8(1);
        }
        out
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed or the policy is invalid.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "policy");
        r.version(VERSION)?;
        let mut chapters = Chapters::default();
        for _ in 0..r.count(MAX_SEGMENTS)? {
            let name = r.text(MAX_RULE_NAME_BYTES)?.to_owned();
            let count = r.count(MAX_BOOK_GROUPS)?;
            let groups = (0..count).map(|_| r.array().map(GroupId::from_bytes)).collect::<Result<_, _>>()?;
            let count = r.count(MAX_BOOK_PEOPLE)?;
            let people = (0..count).map(|_| r.array().map(PersonId::from_bytes)).collect::<Result<_, _>>()?;
            chapters.segments.push(Segment { name, groups, people });
        }
        for _ in 0..r.count(MAX_BOOK_RULES)? {
            let effect = match r.u8()? {
                1 => Effect::Wall,
                2 => Effect::Contacts,
                3 => Effect::Open,
                _ => return Err(r.malformed()),
            };
            let between = [Segments::decode_from(r)?, Segments::decode_from(r)?];
            let (name, note) = (r.text(MAX_RULE_NAME_BYTES)?.to_owned(), r.text(MAX_RULE_NOTE_BYTES)?.to_owned());
            chapters.rules.push(Rule { name, effect, between, note });
        }
        chapters.approvers = Segments::decode_from(r)?;
        chapters.contact_days = u32::try_from(r.varint()?).map_err(|_| r.malformed())?;
        let count = r.count(MAX_COMMON_ROOMS)?;
        chapters.common_rooms = (0..count).map(|_| r.array().map(RoomId::from_bytes)).collect::<Result<_, _>>()?;
        chapters.files = files::decode_from(r)?;
        if !r.rest().is_empty() {
            let count = r.count(MAX_CONTENT_RULES)?;
            chapters.content = (0..count).map(|_| ContentRule::decode_from(r)).collect::<Result<_, _>>()?;
            let count = r.count(MAX_SHARES)?;
            chapters.shares = (0..count).map(|_| Share::decode_from(r)).collect::<Result<_, _>>()?;
            chapters.contacts_in_rooms = !r.rest().is_empty();
            if chapters.contacts_in_rooms && r.u8()? != 1 {
                return Err(r.malformed());
            }
            if chapters.content.is_empty() && chapters.shares.is_empty() && !chapters.contacts_in_rooms {
                return Err(r.malformed());
            }
        }
        r.end()?;
        Self::new(chapters).map_err(|_| r.malformed())
    }
}

/// Builds a sorted map from each group or user id to the segments that contain it.
fn index<T: Ord + Copy>(segments: &[Segment], of: impl Fn(&Segment) -> &Vec<T>) -> Vec<(T, Segments)> {
    let each =
        segments.iter().enumerate().flat_map(|(at, segment)| of(segment).iter().map(move |id| (*id, Segments::of(at))));
    let mut all: Vec<(T, Segments)> = each.collect();
    all.sort_by_key(|(id, _)| *id);
    all.dedup_by(|next, kept| {
        let same = next.0 == kept.0;
        if same {
            kept.1 = kept.1.and(next.1);
        }
        same
    });
    all
}

fn find<T: Ord + Copy>(index: &[(T, Segments)], id: T) -> Segments {
    index.binary_search_by_key(&id, |(id, _)| *id).map_or(Segments::NONE, |at| index[at].1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const INSIDE: Segments = Segments::zone(Zone::Inside);
    const OUTSIDE: Segments = Segments::zone(Zone::Outside);

    /// Returns a policy with a barrier between research and sales. Support may message external users freely, and
    /// traders need approved contacts.
    fn book() -> Book {
        let segment = |name: &str, group| Segment {
            name: name.into(),
            groups: vec![GroupId::from_bytes([group; 16]), GroupId::from_bytes([9; 16])],
            people: vec![PersonId::from_bytes([group; 16])],
        };
        let rule = |name: &str, effect, between| Rule { name: name.into(), effect, between, note: "ask".into() };
        let segments = ["research", "sales", "support", "traders"].into_iter().zip(1..);
        let all = Zone::ALL.into_iter().fold(Segments::NONE, |all, zone| all.and(Segments::zone(zone)));
        let chapters = Chapters {
            segments: segments.map(|(name, group)| segment(name, group)).collect(),
            rules: vec![
                rule("open", Effect::Open, [Segments::of(2), OUTSIDE]),
                rule("wall", Effect::Wall, [Segments::of(0), Segments::of(1)]),
                rule("traders", Effect::Contacts, [Segments::of(3), all]),
            ],
            approvers: Segments::of(2),
            contact_days: 90,
            common_rooms: vec![RoomId::from_bytes([7; 16])],
            files: vec![FileRule {
                name: "none to outside".into(),
                from: all,
                to: OUTSIDE,
                types: vec!["video/*".into()],
                over_bytes: 5,
                note: "ask".into(),
            }],
            ..Chapters::default()
        };
        Book::new(chapters).expect("a policy")
    }

    #[test]
    fn barrier_overrides_contacts_and_contacts_satisfy_approval_rules() {
        let book = book();
        let of = |segment| Segments::of(segment).and(INSIDE);
        let says = |one, other, contact| {
            let verdict = book.may_meet(one, other, contact);
            assert_eq!(verdict, book.may_meet(other, one, contact), "both ways");
            (verdict.meeting, verdict.rule.map_or("", |rule| &rule.name))
        };
        assert_eq!(says(of(0), of(1), true), (Meeting::Never, "wall"));
        assert_eq!(says(of(0), of(2), false), (Meeting::Free, ""));
        assert_eq!(says(of(3), of(0), false), (Meeting::Ask, "traders"));
        assert_eq!(says(of(3), of(0), true), (Meeting::Contact, "traders"));
        assert_eq!(says(of(2), OUTSIDE, false), (Meeting::Free, "open"));
        assert_eq!(says(INSIDE, OUTSIDE, false), (Meeting::Ask, ""), "also without a rule");
        assert_eq!(says(OUTSIDE, OUTSIDE, true), (Meeting::Contact, ""));
        assert_eq!(book.walled_from(of(0).and(of(2))), Segments::of(1));
        assert!(book.walled_from(of(2)).is_none());
    }

    #[test]
    fn groups_and_users_map_to_all_their_segments() {
        let book = book();
        let all = (0..4).fold(Segments::NONE, |all, segment| all.and(Segments::of(segment)));
        assert_eq!(book.of_group(GroupId::from_bytes([9; 16])), all);
        assert_eq!(book.of_group(GroupId::from_bytes([2; 16])), Segments::of(1));
        assert_eq!(book.of_person(PersonId::from_bytes([4; 16])), Segments::of(3));
        assert_eq!(book.of_person(PersonId::from_bytes([5; 16])), Segments::NONE);
    }

    #[test]
    fn policies_round_trip_and_invalid_ones_are_rejected() {
        let book = book();
        let bytes = book.encode();
        assert_eq!(Book::decode(&bytes), Ok(book.clone()));
        assert_eq!(Book::decode(&Book::default().encode()), Ok(Book::default()));
        for cut in 0..bytes.len() {
            assert!(Book::decode(&bytes[..cut]).is_err());
        }
        assert!(Book::decode(&[&bytes[..], &[0, 0]].concat()).is_err(), "empty content rules have a single encoding");
        let rule = ContentRule { name: "cards".into(), numbers: vec!["card".into()], ..ContentRule::default() };
        let with = |content, percent| {
            let shares = vec![Share { of: Segments::of(1), percent }];
            Book::new(Chapters { content, shares, ..book.chapters().clone() })
        };
        let texts = with(vec![rule.clone()], 5).expect("a policy");
        assert_eq!(Book::decode(&texts.encode()), Ok(texts));
        assert_eq!(with(vec![rule], 101), Err(BookError::Content));
        assert_eq!(
            with(vec![ContentRule { name: "nothing".into(), ..ContentRule::default() }], 5),
            Err(BookError::Content)
        );
        let changed = |change: &dyn Fn(&mut Chapters)| {
            let mut chapters = book.chapters().clone();
            change(&mut chapters);
            Book::new(chapters).unwrap_err()
        };
        assert_eq!(changed(&|it| it.rules[0].between[0] = Segments::of(4)), BookError::Side);
        assert_eq!(changed(&|it| it.rules[0].between[1] = Segments::NONE), BookError::Side);
        assert_eq!(changed(&|it| it.rules[0].name.clear()), BookError::Name);
        assert_eq!(changed(&|it| it.files[0].to = Segments::of(4)), BookError::Files);
        let many = vec![GroupId::default(); MAX_BOOK_GROUPS + 1];
        assert_eq!(changed(&|it| it.segments[0].groups = many.clone()), BookError::TooMany("groups", MAX_BOOK_GROUPS));
        let rule = book.chapters().rules[0].clone();
        let long = Rule { note: "x".repeat(MAX_RULE_NOTE_BYTES), ..rule };
        assert_eq!(changed(&|it| it.rules = vec![long.clone(); MAX_BOOK_RULES]), BookError::TooLong);
    }
}
