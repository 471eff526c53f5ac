//! Compares what a policy allows between pairs of users with the reviewed text file `matrix_people.txt`. With
//! `HANSARD_BLESS=1`, rewrites the file. Also checks that the policies in `docs/administer/policy-file.md` load.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;

use hansard_domain::level::NEWEST;
use hansard_domain::meta::compliance::policy::{Policy, Segments, Zone};
use hansard_domain::{
    Action, Content, Facts, GroupId, Interval, Meeting, Member, PersonId, Role, Room, RoomId, Visibility,
};
use hansard_policy::decide;
use hansard_policy::rules::{Draft, RoomMember, can_discover_public_room, members_to_evict};

const ROOM: RoomId = RoomId::from_bytes([1; 16]);
const ACTOR: PersonId = PersonId::from_bytes([2; 16]);
const OTHER: PersonId = PersonId::from_bytes([3; 16]);

/// A policy that combines information barriers, contacts and zones.
const POLICY: &str = r#"
[segments.research]
groups = ["research"]

[segments.sales]
groups = ["sales"]

[segments.support]
groups = ["support"]

[segments.traders]
groups = ["traders"]

[[wall]]
name = "research and sales"
between = ["research"]
and = ["sales"]

[[contacts]]
name = "traders need contacts"
between = ["traders"]
and = ["everybody"]

[[open]]
name = "support serves customers"
between = ["support"]
and = ["outside"]
"#;

/// Derives a stable id from a name.
fn id(name: &str) -> [u8; 16] {
    let mut id = [0x20; 16];
    name.bytes().enumerate().for_each(|(at, byte)| id[at % 16] = u8::wrapping_mul(id[at % 16], 31).wrapping_add(byte));
    id
}

fn load(text: &str) -> Policy {
    let draft = Draft::read(text).unwrap_or_else(|error| panic!("{error}"));
    let policy = draft.resolve(|name| Some(GroupId::from_bytes(id(name))), |name| Some(PersonId::from_bytes(id(name))));
    policy.unwrap_or_else(|error| panic!("{error}")).with_contacts_in_rooms()
}

fn people(policy: &Policy) -> Vec<(&'static str, Segments)> {
    let of = |group: &str| policy.of_group(GroupId::from_bytes(id(group)));
    let inside = Segments::zone(Zone::Inside);
    vec![
        ("researcher", inside.union(of("research"))),
        ("seller", inside.union(of("sales"))),
        ("supporter", Segments::zone(Zone::Dmz).union(of("support"))),
        ("trader", inside.union(of("traders"))),
        ("clerk", inside),
        ("customer", Segments::zone(Zone::Outside)),
    ]
}

fn outcome(
    action: &Action,
    content: &Content,
    meeting: Meeting,
    room: Option<&Room>,
    actor: Option<&Member>,
) -> String {
    let facts = Facts { level: NEWEST, room, actor, meeting, policy: 1, ..Facts::default() };
    match decide(ACTOR, action, content, &facts) {
        Ok(permit) => format!("yes  {:?}", permit.rule()),
        Err(refusal) => format!("no   {}", refusal.reason()),
    }
}

fn matrix(policy: &Policy) -> String {
    let mut text = "actor, other user: action, rule or refusal; \"contact\" means an approved contact\n".to_owned();
    let room = |visibility| Room {
        visibility,
        open: true,
        closed: false,
        head: 9,
        created_us: 0,
        members: 1,
        owners: 1,
        messages: 3,
        topic_seq: 1,
        pair: None,
        origin: None,
        settings: hansard_domain::RoomSettings::default(),
    };
    let owner = Member { intervals: vec![Interval { from: 1, to: None }], ..Member::new(Role::Owner, 1, 1) };
    let none = Content::default();
    let (private, public) = (room(Visibility::Private), room(Visibility::Public));
    for (actor_name, own) in people(policy) {
        for (other_name, theirs) in people(policy).into_iter().filter(|(other_name, _)| *other_name != actor_name) {
            writeln!(text, "\n{actor_name}, {other_name}").expect("writing to a string cannot fail");
            for contact in [false, true] {
                let meeting = policy.may_meet(own, theirs, contact).meeting;
                if contact && meeting == policy.may_meet(own, theirs, false).meeting {
                    continue;
                }
                let open = Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(OTHER) };
                let invite = Action::Invite { room: ROOM, person: OTHER, role: Role::Member };
                let as_contact = if contact { ", contact" } else { "" };
                for (what, result) in [
                    ("open a DM", outcome(&open, &none, meeting, None, None)),
                    ("invite", outcome(&invite, &none, meeting, Some(&private), Some(&owner))),
                    ("find by name", if meeting.bars() { "no   PERSON_UNKNOWN" } else { "yes" }.to_owned()),
                ] {
                    writeln!(text, "  {:<24} {result}", format!("{what}{as_contact}"))
                        .expect("writing to a string cannot fail");
                }
            }
            let joins = match policy.may_meet(own, theirs, false).meeting {
                _ if !can_discover_public_room(policy, own, theirs) => Meeting::Never,
                meeting => meeting,
            };
            let join = outcome(&Action::Join { room: ROOM }, &none, joins, Some(&public), None);
            let one = |person, since, segments| RoomMember { person, role: Role::Member, since, segments };
            let stay = |contact| {
                let people = vec![one(ACTOR, 1, own), one(OTHER, 2, theirs)];
                let Ok(leaves) = members_to_evict(policy, people, |_| Ok::<_, !>(contact));
                if leaves.is_empty() { "yes" } else { "no   the later member is removed" }
            };
            writeln!(text, "  {:<24} {join}", "join their public room").expect("writing to a string cannot fail");
            writeln!(text, "  {:<24} {}", "stay in one room", stay(false)).expect("writing to a string cannot fail");
            if stay(true) != stay(false) {
                writeln!(text, "  {:<24} {}", "stay in one room, contact", stay(true))
                    .expect("writing to a string cannot fail");
            }
        }
    }
    text
}

// Promise barriers-hold.
#[test]
fn user_pair_matrix_matches_reviewed_file() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/matrix_people.txt");
    let found = matrix(&load(POLICY));
    if std::env::var_os("HANSARD_BLESS").is_some() {
        std::fs::write(&path, &found).expect("the matrix can be written");
    }
    let reviewed = std::fs::read_to_string(&path).unwrap_or_default();
    for (line, (found, reviewed)) in found.lines().zip(reviewed.lines()).enumerate() {
        assert_eq!(found, reviewed, "tests/matrix_people.txt, line {}", line + 1);
    }
    assert_eq!(found.len(), reviewed.len(), "tests/matrix_people.txt has a different length");
}

// Promise manual-works: The manual's example policies load, and errors give the line and key.
#[test]
fn manual_policies_load_and_cover_every_rule_kind() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/administer/policy-file.md");
    let page = std::fs::read_to_string(path).expect("the page");
    let policies: Vec<Policy> =
        page.split("```toml\n").skip(1).map(|rest| load(rest.split("```").next().unwrap())).collect();
    assert!(policies.len() >= 2, "the manual has policies for a small company and a bank");
    let effects = policies.iter().flat_map(|policy| &policy.spec().rules).map(|rule| rule.effect as u8);
    assert_eq!(effects.collect::<BTreeSet<u8>>(), BTreeSet::from([1, 2, 3]), "each kind of rule has an example");
}
