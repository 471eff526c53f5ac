//! Tests of guests' organisations, of requests for rooms, and of the parts of a policy that feature level 5 has added.

use super::{
    Admission, Contact, ContactRequestState, Effect, GuestRules, Policy, PolicyAction, PolicyError, PolicySpec,
    RoomAccess, Rule, Segments, Zone, active_policy, admissions, as_contact, contact, contact_requests, may_meet,
    may_share,
};
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::level::GUESTS;
use crate::limits::{MAX_GUEST_URL_BYTES, MAX_POLICY_BYTES};
use crate::meta::MetaAction;
use crate::meta::identity::{AccountAction, Attribute, Attributes};
use crate::meta::testkit::guests::{GIL, GUS, SYSTEM, change, sponsored_by};
use crate::meta::testkit::{ANN, BEN, CID, OLGA, OPERATE, World, two_operators};
use crate::properties::golden::{golden, rows_of};
use crate::rules::meeting::Meeting;
use crate::rules::rule_id::RuleId;
use crate::store::rows::MemRows;

const ROOM: RoomId = RoomId::from_bytes([0x10; 16]);
const OUTSIDE: Segments = Segments::zone(Zone::Outside);

/// Returns a world in which Gus belongs to Acme, and Gil to this organisation.
fn with_guests(organisation: &str) -> World {
    let mut world = World::with_invited_guest();
    world.sponsor(GIL, organisation);
    world
}

/// Returns the verdict on two users, and whether they may share the room.
fn decide(world: &World, pair: [PersonId; 2]) -> (Meeting, bool) {
    let (rows, policy) = (&world.rows, &world.meta.view().policy);
    (
        may_meet(rows, policy, pair, world.now_us).unwrap().meeting,
        may_share(rows, policy, ROOM, pair, world.now_us).unwrap(),
    )
}

fn with_rule(effect: Effect) -> PolicySpec {
    let rule = Rule { name: "guests".into(), effect, between: [OUTSIDE, OUTSIDE], note: String::new() };
    PolicySpec { rules: vec![rule], ..sponsored_by(&[ANN]) }
}

fn request(person: PersonId, with_history: bool) -> MetaAction {
    let room = Some(RoomAccess { room: ROOM, with_history });
    MetaAction::Policy(PolicyAction::RequestContact { person, name: "gus".into(), reason: "a deal".into(), room })
}

fn allow(person: PersonId, room: RoomId, request: u64, with_history: bool) -> MetaAction {
    MetaAction::Policy(PolicyAction::AllowInRoom { person, room, until_us: 0, request, with_history })
}

fn allow_pair(pair: [PersonId; 2], request: u64) -> MetaAction {
    MetaAction::Policy(PolicyAction::AllowContact { pair, until_us: 0, request })
}

/// Returns a world in which `requester` has asked to add Gus to the room. The request has the number 1.
fn with_request(requester: PersonId, with_history: bool) -> World {
    let mut world = with_guests("Acme");
    assert_eq!(world.outcome(requester, RuleId::PeopleKeepAccounts, request(GUS, with_history)), Ok(()));
    world
}

fn approval(rows: &MemRows) -> Option<Contact> {
    contact(rows, [GUS, as_contact(ROOM)]).unwrap()
}

#[test]
fn guests_of_one_organisation_share_a_room_without_approval() {
    let mut world = with_guests("  aCME ");
    assert_eq!(decide(&world, [GUS, GIL]), (Meeting::Ask, true), "a DM still needs a contact");
    assert_eq!(decide(&world, [GUS, CID]), (Meeting::Ask, false));
    world.activate(with_rule(Effect::Barrier));
    assert_eq!(decide(&world, [GUS, GIL]), (Meeting::Never, false));
}

// Promise barriers-hold.
#[test]
fn guests_of_different_organisations_never_meet() {
    let mut world = with_guests("Globex");
    assert_eq!(decide(&world, [GUS, GIL]), (Meeting::Never, false));
    for approve in [allow_pair([GUS, GIL], 0), allow(GUS, ROOM, 0, true), allow(GIL, ROOM, 0, true)] {
        assert_eq!(world.outcome(OLGA, OPERATE, approve), Ok(()));
    }
    world.activate(PolicySpec { common_rooms: vec![ROOM], ..with_rule(Effect::Open) });
    assert_eq!([[GUS, GIL], [GIL, GUS]].map(|pair| decide(&world, pair)), [(Meeting::Never, false); 2]);
}

// Promise barriers-hold.
#[test]
fn bot_has_the_organisation_of_its_owner() {
    let (mut world, bot) = (with_guests("Globex"), PersonId::from_bytes([0xbb; 16]));
    let attributes = Attributes::default().with(Attribute::Bot, [1]).with(Attribute::Owner, GUS.as_bytes());
    let make = AccountAction::MakeAccount { person: bot, issuer: "hansard".into(), subject: "bot".into(), attributes };
    world.ok(GUS, RuleId::PeopleKeepAccounts, make);
    assert_eq!(decide(&world, [bot, GIL]), (Meeting::Never, false));
}

#[test]
fn guest_who_becomes_an_employee_leaves_their_organisation() {
    let mut world = with_guests("Globex");
    world.ok(OLGA, OPERATE, change(GUS, Attribute::Zone, []));
    assert_eq!([[GUS, GIL], [GUS, CID]].map(|pair| decide(&world, pair).0), [Meeting::Ask, Meeting::Free]);
}

#[test]
fn approver_decides_whether_an_approval_includes_the_history() {
    for (is_requested, with_history) in [(true, true), (true, false), (false, false)] {
        let mut world = with_request(CID, is_requested);
        assert_eq!((decide(&world, [GUS, CID]).1, admissions(&world.rows, 0, 9)), (false, Ok(vec![])));
        assert_eq!(world.outcome(OLGA, OPERATE, allow(GUS, ROOM, 1, with_history)), Ok(()));
        assert_eq!(approval(&world.rows).map(|found| found.with_history), Some(with_history));
        assert_eq!(approval(&world.replayed()), approval(&world.rows));
        assert_eq!(decide(&world, [GUS, CID]), (Meeting::Ask, true), "it holds only in the room");
        let (_, decided) = contact_requests(&world.rows, 0, 9, |_| true).unwrap().items.remove(0);
        assert_eq!(decided.room, Some(RoomAccess { room: ROOM, with_history: is_requested }));
        assert_eq!((decided.state, decided.decided_by), (ContactRequestState::Allowed, OLGA));
    }
}

#[test]
fn approved_requests_are_listed_in_order_for_their_rooms() {
    let mut world = with_request(CID, false);
    assert_eq!(world.outcome(ANN, RuleId::PeopleKeepAccounts, request(GIL, false)), Ok(()));
    let [first, second] = [(2, GIL, ANN), (1, GUS, CID)].map(|(number, person, requester)| {
        assert_eq!(world.outcome(OLGA, OPERATE, allow(person, ROOM, number, false)), Ok(()));
        Admission { time_us: world.now_us, number, room: ROOM, person, requester }
    });
    assert_eq!(world.outcome(OLGA, OPERATE, allow(CID, ROOM, 0, true)), Ok(()), "without a request, no user is added");
    let listed = |after_us, limit| admissions(&world.rows, after_us, limit).unwrap();
    assert_eq!(
        [listed(0, 9), listed(0, 1), listed(first.time_us, 9)],
        [vec![first, second], vec![first], vec![second]]
    );
    assert_ne!(first.request(), second.request());
}

#[test]
fn approval_must_match_an_open_request() {
    let mut world = with_request(CID, true);
    let other_room = RoomId::from_bytes([0x11; 16]);
    for other in [allow(GIL, ROOM, 1, true), allow(GUS, other_room, 1, true), allow(GUS, ROOM, 2, true)] {
        assert_eq!(world.outcome(OLGA, OPERATE, other), Err(Refusal::ContactUnknown));
    }
    assert_eq!(world.outcome(OLGA, OPERATE, allow_pair([CID, GUS], 1)), Err(Refusal::ContactUnknown));
    assert_eq!(world.outcome(OLGA, OPERATE, MetaAction::Policy(PolicyAction::RefuseContact(1))), Ok(()));
    assert_eq!(world.outcome(OLGA, OPERATE, allow(GUS, ROOM, 1, true)), Err(Refusal::ContactUnknown));
    assert_eq!((approval(&world.rows), admissions(&world.rows, 0, 9)), (None, Ok(vec![])));
}

#[test]
fn request_for_a_room_needs_another_user_who_is_an_approver() {
    let mut world = with_request(OLGA, true);
    for (actor, rule) in [(OLGA, OPERATE), (ANN, RuleId::ApproversDecide)] {
        assert_eq!(world.outcome(actor, rule, allow(GUS, ROOM, 1, true)), Err(Refusal::NotApprover));
    }
    assert_eq!(world.outcome(BEN, OPERATE, allow(GUS, ROOM, 1, true)), Ok(()));
}

// Promise rolling-upgrades.
#[test]
fn requests_for_rooms_guest_rules_and_sources_need_feature_level_5() {
    let mut world = two_operators();
    world.run(SYSTEM, 0, MetaAction::RaiseLevel(GUESTS - 1));
    world.level = GUESTS - 1;
    world.activate(PolicySpec::default());
    let policies = [Policy::new(sponsored_by(&[ANN])).unwrap(), Policy::default().with_source("# A comment.")];
    let proposals = policies.map(|policy| MetaAction::Policy(PolicyAction::Propose(Box::new(policy))));
    for action in
        [request(CID, false), allow(CID, ROOM, 1, false), allow(CID, ROOM, 0, true)].into_iter().chain(proposals)
    {
        assert_eq!(action.min_level(), GUESTS);
        assert_eq!(world.outcome(OLGA, OPERATE, action), Err(Refusal::LevelTooLow));
    }
    assert_eq!(world.outcome(OLGA, OPERATE, allow(CID, ROOM, 0, false)), Ok(()));
}

#[test]
fn active_policy_keeps_its_source() {
    let (mut world, source) = (World::with_sponsor(), "# Ask Müller first.\n");
    world.activate(PolicySpec { source: source.into(), ..PolicySpec::default() });
    for rows in [world.rows.clone(), world.replayed()] {
        assert_eq!(active_policy(&rows).unwrap().unwrap().1.policy.as_written().spec().source, source);
    }
}

#[test]
fn source_is_omitted_if_the_policy_would_be_too_large() {
    let with_bytes = |bytes| Policy::default().with_source(&"#".repeat(bytes));
    let longest = (0..=MAX_POLICY_BYTES).rev().find(|bytes| with_bytes(*bytes) != Policy::default()).unwrap();
    assert!((MAX_POLICY_BYTES - 100..MAX_POLICY_BYTES).contains(&longest));
    let mut world = World::with_sponsor();
    world.activate(with_bytes(longest).spec().clone());
    assert_eq!(world.meta.view().policy.spec().source.len(), longest);
}

#[test]
fn guest_rules_need_defined_segments_and_a_plain_url() {
    let with = |invited_by, url: &str| {
        let guests = GuestRules { invited_by, max_days: 1, url: url.into() };
        Policy::new(PolicySpec { guests, ..sponsored_by(&[ANN]) }).map(drop)
    };
    assert_eq!(with(Segments::of(1), ""), Err(PolicyError::Side));
    for url in ["", "https://partners.example.com", "http://[::1]:8080"] {
        assert_eq!(with(Segments::of(0), url), Ok(()), "{url}");
    }
    let long = format!("https://{}", "a".repeat(MAX_GUEST_URL_BYTES));
    for url in ["a.example", "https://", "ftp://a", "https://a/b", "https://a@b", "https://a\r\nBcc: b", &long] {
        assert_eq!(with(Segments::of(0), url), Err(PolicyError::GuestUrl), "{url}");
    }
}

// Promise rolling-upgrades.
#[test]
fn guest_rules_and_requests_for_rooms_match_the_golden_file() {
    let policy = Policy::new(sponsored_by(&[ANN])).unwrap().with_source("# A comment.");
    let bytes = policy.encode();
    assert_eq!(Policy::decode(&bytes), Ok(policy));
    let (mut world, mut lines) = (with_guests("Acme"), vec![("policy".to_owned(), bytes)]);
    let before = rows_of(&world.rows);
    for (actor, action) in [(CID, request(GUS, true)), (OLGA, allow(GUS, ROOM, 1, true))] {
        lines.push((action.kind().number().to_string(), action.content().to_vec()));
        assert_eq!(world.outcome(actor, OPERATE, action), Ok(()));
    }
    let is_ours = |name: &str| ["Contact", "Keeping"].iter().any(|table| name.starts_with(table));
    lines.extend(rows_of(&world.rows).into_iter().filter(|row| is_ours(&row.0) && !before.contains(row)));
    lines.push(("admission".to_owned(), admissions(&world.rows, 0, 1).unwrap()[0].request().as_bytes().to_vec()));
    golden("level5_room_requests.hex", &lines);
}
