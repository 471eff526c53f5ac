//! The policy and its rules on which users may communicate. It is fully typed, so that evaluating it cannot fail.

pub(in crate::meta) mod content;
pub(in crate::meta) mod files;
pub(in crate::meta) mod guests;
pub(in crate::meta) mod hook_targets;
pub(in crate::meta) mod rules;
pub(in crate::meta) mod second_factor;
pub(in crate::meta) mod segments;
#[cfg(test)]
mod tests;

use crate::base::ids::{GroupId, PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::{ACCOUNTS, DRAFTS, GUESTS, HOOKS, LINK_PREVIEWS, SECOND_FACTOR};
use crate::limits::{
    MAX_COMMON_ROOMS, MAX_CONTENT_RULES, MAX_HOOK_TARGETS, MAX_POLICY_BYTES, MAX_POLICY_GROUPS, MAX_POLICY_PEOPLE,
    MAX_POLICY_RULES, MAX_RULE_NAME_BYTES, MAX_RULE_NOTE_BYTES, MAX_SAMPLING_RULES, MAX_SEGMENTS,
};
use crate::rules::meeting::Meeting;
use content::{ContentAction, ContentRule, ReviewShare};
use files::FileRule;
use guests::GuestRules;
use hook_targets::HookTarget;
use rules::{Effect, Rule, RuleIndex, place};
use second_factor::SecondFactor;
use segments::{Segments, Zone};

const VERSION: u8 = 1;
/// The flags that follow the review shares. The byte is omitted if none is set.
const CONTACTS_IN_ROOMS: u8 = 1;
const HAS_HOOK_TARGETS: u8 = 2;
const HAS_PREVIEW_HOSTS: u8 = 4;
const FORBIDS_DRAFTS: u8 = 8;
/// The guest rules and the source follow the flags. The three flags below this one belong to [`SecondFactor`].
const HAS_GUESTS_OR_SOURCE: u8 = 128;

/// A named set of groups and users.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Segment {
    pub name: String,
    /// The groups whose members are in the segment.
    pub groups: Vec<GroupId>,
    /// Additional individual users.
    pub people: Vec<PersonId>,
}

/// The unvalidated contents of a policy.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PolicySpec {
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
    pub shares: Vec<ReviewShare>,
    /// Whether users who need a contact to communicate also need one to share a room. It is set on every policy
    /// activated since feature level 3.
    pub contacts_in_rooms: bool,
    /// The servers to which webhooks may send messages. At most 200. Requires feature level 4.
    pub hook_targets: Vec<HookTarget>,
    /// The servers from which link previews are fetched. At most 200. Requires feature level 4.
    pub preview_hosts: Vec<HookTarget>,
    /// Whether drafts must stay on users' devices. Requires feature level 4.
    pub forbids_drafts: bool,
    /// Who cannot sign in with only a password. Requires feature level 5.
    pub second_factor: SecondFactor,
    /// Who may invite guests. Requires feature level 5.
    pub guests: GuestRules,
    /// The file as its author wrote it, with its comments. It may be empty. Requires feature level 5.
    pub source: String,
}

impl PolicySpec {
    fn has_guests_or_source(&self) -> bool {
        self.guests != GuestRules::default() || !self.source.is_empty()
    }
}

/// A validated policy, with indexes for evaluating it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Policy {
    spec: PolicySpec,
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

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum PolicyError {
    /// A list exceeds its limit. The fields are the list's name and the limit.
    #[error("the policy has more than {1} {0}")]
    TooMany(&'static str, usize),
    #[error("the policy is larger than {MAX_POLICY_BYTES} bytes: list fewer groups and users, or shorten the notes")]
    TooLong,
    #[error(
        "each segment and rule needs a name of 1 to {MAX_RULE_NAME_BYTES} bytes, and a note can have at most \
         {MAX_RULE_NOTE_BYTES} bytes"
    )]
    Name,
    #[error("a file rule has a missing or overlong name, lists too many types, or refers to an undefined segment")]
    Files,
    #[error(
        "a content rule has nothing to match or has an empty or overlong pattern, or a review share is outside 1 to \
         100 percent"
    )]
    Content,
    #[error("a rule has an empty side or refers to an undefined segment")]
    Side,
    #[error("a webhook target or preview host has an invalid host or port, has too many networks, or is listed twice")]
    HookTarget,
    #[error("the URL for guests must have no path, as in https://partners.example.com")]
    GuestUrl,
}

impl Policy {
    /// Validates and indexes a policy.
    pub fn new(spec: PolicySpec) -> Result<Self, PolicyError> {
        let PolicySpec { segments, rules, approvers, common_rooms, content, shares, .. } = &spec;
        let groups: usize = segments.iter().map(|segment| segment.groups.len()).sum();
        let people: usize = segments.iter().map(|segment| segment.people.len()).sum();
        for (what, found, limit) in [
            ("segments", segments.len(), MAX_SEGMENTS),
            ("rules", rules.len(), MAX_POLICY_RULES),
            ("file rules", spec.files.len(), MAX_POLICY_RULES),
            ("groups", groups, MAX_POLICY_GROUPS),
            ("users", people, MAX_POLICY_PEOPLE),
            ("common rooms", common_rooms.len(), MAX_COMMON_ROOMS),
            ("content rules", content.len(), MAX_CONTENT_RULES),
            ("review shares", shares.len(), MAX_SAMPLING_RULES),
            ("webhook targets", spec.hook_targets.len(), MAX_HOOK_TARGETS),
            ("link preview hosts", spec.preview_hosts.len(), MAX_HOOK_TARGETS),
        ] {
            if found > limit {
                return Err(PolicyError::TooMany(what, limit));
            }
        }
        let names = segments.iter().map(|segment| &segment.name).chain(rules.iter().map(|rule| &rule.name));
        let names = names.chain(content.iter().map(|rule| &rule.name));
        let fits = |name: &String| (1..=MAX_RULE_NAME_BYTES).contains(&name.len());
        let mut notes = rules.iter().map(|rule| &rule.note).chain(content.iter().map(|rule| &rule.note));
        if !names.into_iter().all(fits) || notes.any(|note| note.len() > MAX_RULE_NOTE_BYTES) {
            return Err(PolicyError::Name);
        }
        if !content.iter().all(ContentRule::is_valid) || !shares.iter().all(ReviewShare::is_valid) {
            return Err(PolicyError::Content);
        }
        let is_defined = |side: &Segments| side.named().all(|segment| segment < segments.len());
        let sides = rules.iter().flat_map(|rule| &rule.between).chain(content.iter().flat_map(|rule| &rule.between));
        let sides = sides.chain(shares.iter().map(|share| &share.senders));
        if !sides.into_iter().all(|side| is_defined(side) && !side.is_empty())
            || !is_defined(&approvers.union(spec.guests.invited_by))
        {
            return Err(PolicyError::Side);
        }
        if !spec.files.iter().all(|rule| rule.is_valid(segments.len())) {
            return Err(PolicyError::Files);
        }
        if !hook_targets::are_valid(&spec.hook_targets) || !hook_targets::are_valid(&spec.preview_hosts) {
            return Err(PolicyError::HookTarget);
        }
        if !spec.guests.url.is_empty() && !GuestRules::is_valid_url(&spec.guests.url) {
            return Err(PolicyError::GuestUrl);
        }
        let (of_group, of_person) = (index(segments, |it| &it.groups), index(segments, |it| &it.people));
        let policy = Self { of_group, of_person, sides: RuleIndex::new(rules), spec };
        if policy.encode().len() > MAX_POLICY_BYTES { Err(PolicyError::TooLong) } else { Ok(policy) }
    }

    pub fn spec(&self) -> &PolicySpec {
        &self.spec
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
        let rule = |effect| found[place(effect)].and_then(|at| self.spec.rules.get(at));
        if let Some(barrier) = rule(Effect::Barrier) {
            return Verdict { meeting: Meeting::Never, rule: Some(barrier) };
        }
        if one.is_other_organisation(other) {
            return Verdict { meeting: Meeting::Never, rule: None };
        }
        if let Some(open) = rule(Effect::Open) {
            return Verdict { meeting: Meeting::Free, rule: Some(open) };
        }
        let contacts = rule(Effect::Contacts);
        // External users always need an approved contact, even if no rule requires one.
        let needs_contact = contacts.is_some() || one.has(Zone::Outside) || other.has(Zone::Outside);
        let meeting = match (needs_contact, contact) {
            (false, _) => Meeting::Free,
            (true, true) => Meeting::Contact,
            (true, false) => Meeting::Ask,
        };
        Verdict { meeting, rule: contacts }
    }

    /// Returns the segments that an information barrier separates from any of `segments`.
    pub fn separated_from(&self, segments: Segments) -> Segments {
        let barriers = self.spec.rules.iter().filter(|rule| rule.effect == Effect::Barrier);
        barriers.fold(Segments::NONE, |all, Rule { between: [a, b], .. }| {
            let all = if a.intersects(segments) { all.union(*b) } else { all };
            if b.intersects(segments) { all.union(*a) } else { all }
        })
    }

    /// Returns the segments with which a user in `segments` needs an approved contact, ignoring `Open` rules.
    pub fn needs_contact_with(&self, segments: Segments) -> Segments {
        let outside = Segments::zone(Zone::Outside);
        let first = if segments.intersects(outside) { Segments::EVERYBODY } else { outside };
        let rules = self.spec.rules.iter().filter(|rule| rule.effect == Effect::Contacts);
        rules.fold(first, |all, Rule { between: [a, b], .. }| {
            let all = if a.intersects(segments) { all.union(*b) } else { all };
            if b.intersects(segments) { all.union(*a) } else { all }
        })
    }

    /// Whether a content rule applies to `writer`'s messages only when `reader` can read them. Messages written before
    /// such a reader joined were not checked by that rule.
    pub fn screens_for(&self, writer: Segments, reader: Segments) -> bool {
        let only_then = |rule: &ContentRule| rule.is_between(writer, reader) && !rule.is_between(writer, writer);
        self.spec.content.iter().any(|rule| rule.action != ContentAction::Log && only_then(rule))
    }

    /// Returns the policy in its activated form: see [`PolicySpec::contacts_in_rooms`].
    #[must_use]
    pub fn with_contacts_in_rooms(mut self) -> Self {
        self.spec.contacts_in_rooms = true;
        self
    }

    /// Returns the policy in the form in which it was proposed.
    #[must_use]
    pub fn as_written(&self) -> Self {
        let mut policy = self.clone();
        policy.spec.contacts_in_rooms = false;
        policy
    }

    /// Returns the policy with the text of its file, unless both together would be too large.
    #[must_use]
    pub fn with_source(self, source: &str) -> Self {
        let spec = PolicySpec { source: source.to_owned(), ..self.spec.clone() };
        Self::new(spec).unwrap_or(self)
    }

    /// Whether this room is exempt from information barriers.
    pub fn is_common(&self, room: RoomId) -> bool {
        self.spec.common_rooms.contains(&room)
    }

    /// Returns the lowest feature level at which the policy can be proposed.
    pub fn min_level(&self) -> u64 {
        let level = if self.spec.hook_targets.is_empty() { ACCOUNTS } else { HOOKS };
        let level = if self.spec.forbids_drafts { level.max(DRAFTS) } else { level };
        let level = if self.spec.second_factor.flags() == 0 { level } else { level.max(SECOND_FACTOR) };
        let level = if self.spec.has_guests_or_source() { level.max(GUESTS) } else { level };
        if self.spec.preview_hosts.is_empty() { level } else { level.max(LINK_PREVIEWS) }
    }

    pub fn encode(&self) -> Vec<u8> {
        let PolicySpec {
            segments,
            rules,
            approvers,
            contact_days,
            common_rooms,
            files,
            content,
            shares,
            contacts_in_rooms,
            hook_targets,
            preview_hosts,
            forbids_drafts,
            second_factor,
            guests,
            source,
        } = &self.spec;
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
        let flags = (u8::from(*contacts_in_rooms) * CONTACTS_IN_ROOMS)
            | (u8::from(!hook_targets.is_empty()) * HAS_HOOK_TARGETS)
            | (u8::from(*forbids_drafts) * FORBIDS_DRAFTS)
            | second_factor.flags()
            | (u8::from(self.spec.has_guests_or_source()) * HAS_GUESTS_OR_SOURCE)
            | (u8::from(!preview_hosts.is_empty()) * HAS_PREVIEW_HOSTS);
        // The encoding ends here if all the following fields are empty or unset.
        if !content.is_empty() || !shares.is_empty() || flags != 0 {
            out.put_varint(content.len() as u64);
            content.iter().for_each(|rule| rule.encode_to(&mut out));
            out.put_varint(shares.len() as u64);
            shares.iter().for_each(|share| share.encode_to(&mut out));
        }
        // The encoding of feature level 2 ends here.
        if flags != 0 {
            out.put_u8(flags);
        }
        // The encoding of feature level 3 ends here.
        if self.spec.has_guests_or_source() {
            guests.encode_to(&mut out);
            out.put_blob(source.as_bytes());
        }
        hook_targets::encode_counted_to(preview_hosts, &mut out);
        hook_targets::encode_to(hook_targets, &mut out);
        out
    }

    /// Decodes a policy and validates it like [`Policy::new`].
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "policy");
        r.version(VERSION)?;
        let mut spec = PolicySpec::default();
        for _ in 0..r.count(MAX_SEGMENTS)? {
            let name = r.text(MAX_RULE_NAME_BYTES)?.to_owned();
            let count = r.count(MAX_POLICY_GROUPS)?;
            let groups = (0..count).map(|_| r.array().map(GroupId::from_bytes)).collect::<Result<_, _>>()?;
            let count = r.count(MAX_POLICY_PEOPLE)?;
            let people = (0..count).map(|_| r.array().map(PersonId::from_bytes)).collect::<Result<_, _>>()?;
            spec.segments.push(Segment { name, groups, people });
        }
        for _ in 0..r.count(MAX_POLICY_RULES)? {
            let effect = match r.u8()? {
                1 => Effect::Barrier,
                2 => Effect::Contacts,
                3 => Effect::Open,
                _ => return Err(r.malformed()),
            };
            let between = [Segments::decode_from(r)?, Segments::decode_from(r)?];
            let (name, note) = (r.text(MAX_RULE_NAME_BYTES)?.to_owned(), r.text(MAX_RULE_NOTE_BYTES)?.to_owned());
            spec.rules.push(Rule { name, effect, between, note });
        }
        spec.approvers = Segments::decode_from(r)?;
        spec.contact_days = u32::try_from(r.varint()?).map_err(|_| r.malformed())?;
        let count = r.count(MAX_COMMON_ROOMS)?;
        spec.common_rooms = (0..count).map(|_| r.array().map(RoomId::from_bytes)).collect::<Result<_, _>>()?;
        spec.files = files::decode_from(r)?;
        if !r.rest().is_empty() {
            let count = r.count(MAX_CONTENT_RULES)?;
            spec.content = (0..count).map(|_| ContentRule::decode_from(r)).collect::<Result<_, _>>()?;
            let count = r.count(MAX_SAMPLING_RULES)?;
            spec.shares = (0..count).map(|_| ReviewShare::decode_from(r)).collect::<Result<_, _>>()?;
            if !r.rest().is_empty() {
                let flags = r.u8()?;
                if flags == 0 {
                    return Err(r.malformed());
                }
                spec.contacts_in_rooms = flags & CONTACTS_IN_ROOMS != 0;
                spec.forbids_drafts = flags & FORBIDS_DRAFTS != 0;
                spec.second_factor = SecondFactor::from_flags(flags);
                if flags & HAS_GUESTS_OR_SOURCE != 0 {
                    (spec.guests, spec.source) = (GuestRules::decode_from(r)?, r.text(MAX_POLICY_BYTES)?.to_owned());
                    if !spec.has_guests_or_source() {
                        return Err(r.malformed());
                    }
                }
                if flags & HAS_PREVIEW_HOSTS != 0 {
                    spec.preview_hosts = hook_targets::decode_counted_from(r)?;
                }
                if flags & HAS_HOOK_TARGETS != 0 {
                    spec.hook_targets = hook_targets::decode_from(r)?;
                }
            } else if spec.content.is_empty() && spec.shares.is_empty() {
                return Err(r.malformed());
            }
        }
        r.end()?;
        Self::new(spec).map_err(|_| r.malformed())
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
            kept.1 = kept.1.union(next.1);
        }
        same
    });
    all
}

fn find<T: Ord + Copy>(index: &[(T, Segments)], id: T) -> Segments {
    index.binary_search_by_key(&id, |(id, _)| *id).map_or(Segments::NONE, |at| index[at].1)
}
