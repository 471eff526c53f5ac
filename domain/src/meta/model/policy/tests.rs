//! Tests of the policy's validation, encoding and decisions.

use super::*;

const INSIDE: Segments = Segments::zone(Zone::Inside);
const OUTSIDE: Segments = Segments::zone(Zone::Outside);

/// Returns a policy with a barrier between research and sales. Support may message external users freely, and
/// traders need approved contacts.
fn policy() -> Policy {
    let segment = |name: &str, group| Segment {
        name: name.into(),
        groups: vec![GroupId::from_bytes([group; 16]), GroupId::from_bytes([9; 16])],
        people: vec![PersonId::from_bytes([group; 16])],
    };
    let rule = |name: &str, effect, between| Rule { name: name.into(), effect, between, note: "ask".into() };
    let segments = ["research", "sales", "support", "traders"].into_iter().zip(1..);
    let all = Zone::ALL.into_iter().fold(Segments::NONE, |all, zone| all.union(Segments::zone(zone)));
    let spec = PolicySpec {
        segments: segments.map(|(name, group)| segment(name, group)).collect(),
        rules: vec![
            rule("open", Effect::Open, [Segments::of(2), OUTSIDE]),
            rule("wall", Effect::Barrier, [Segments::of(0), Segments::of(1)]),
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
        ..PolicySpec::default()
    };
    Policy::new(spec).expect("a policy")
}

#[test]
fn barrier_overrides_contacts_and_contacts_satisfy_approval_rules() {
    let policy = policy();
    let of = |segment| Segments::of(segment).union(INSIDE);
    let decide = |one, other, contact| {
        let verdict = policy.may_meet(one, other, contact);
        assert_eq!(verdict, policy.may_meet(other, one, contact), "both ways");
        (verdict.meeting, verdict.rule.map_or("", |rule| &rule.name))
    };
    assert_eq!(decide(of(0), of(1), true), (Meeting::Never, "wall"));
    assert_eq!(decide(of(0), of(2), false), (Meeting::Free, ""));
    assert_eq!(decide(of(3), of(0), false), (Meeting::Ask, "traders"));
    assert_eq!(decide(of(3), of(0), true), (Meeting::Contact, "traders"));
    assert_eq!(decide(of(2), OUTSIDE, false), (Meeting::Free, "open"));
    assert_eq!(decide(INSIDE, OUTSIDE, false), (Meeting::Ask, ""), "also without a rule");
    assert_eq!(decide(OUTSIDE, OUTSIDE, true), (Meeting::Contact, ""));
    assert_eq!(policy.separated_from(of(0).union(of(2))), Segments::of(1));
    assert!(policy.separated_from(of(2)).is_empty());
}

#[test]
fn groups_and_users_map_to_all_their_segments() {
    let policy = policy();
    let all = (0..4).fold(Segments::NONE, |all, segment| all.union(Segments::of(segment)));
    assert_eq!(policy.of_group(GroupId::from_bytes([9; 16])), all);
    assert_eq!(policy.of_group(GroupId::from_bytes([2; 16])), Segments::of(1));
    assert_eq!(policy.of_person(PersonId::from_bytes([4; 16])), Segments::of(3));
    assert_eq!(policy.of_person(PersonId::from_bytes([5; 16])), Segments::NONE);
}

#[test]
fn policies_round_trip_and_invalid_ones_are_rejected() {
    let policy = policy();
    let bytes = policy.encode();
    assert_eq!(Policy::decode(&bytes), Ok(policy.clone()));
    assert_eq!(Policy::decode(&Policy::default().encode()), Ok(Policy::default()));
    for len in 0..bytes.len() {
        assert!(Policy::decode(&bytes[..len]).is_err());
    }
    assert!(Policy::decode(&[&bytes[..], &[0, 0]].concat()).is_err(), "empty content rules have a single encoding");
    let rule = ContentRule { name: "cards".into(), numbers: vec!["card".into()], ..ContentRule::default() };
    let with = |content, percent| {
        let shares = vec![ReviewShare { senders: Segments::of(1), percent }];
        Policy::new(PolicySpec { content, shares, ..policy.spec().clone() })
    };
    let texts = with(vec![rule.clone()], 5).expect("a policy");
    assert_eq!(Policy::decode(&texts.encode()), Ok(texts));
    assert_eq!(with(vec![rule], 101), Err(PolicyError::Content));
    assert_eq!(
        with(vec![ContentRule { name: "nothing".into(), ..ContentRule::default() }], 5),
        Err(PolicyError::Content)
    );
    let changed = |change: &dyn Fn(&mut PolicySpec)| {
        let mut spec = policy.spec().clone();
        change(&mut spec);
        Policy::new(spec).unwrap_err()
    };
    assert_eq!(changed(&|it| it.rules[0].between[0] = Segments::of(4)), PolicyError::Side);
    assert_eq!(changed(&|it| it.rules[0].between[1] = Segments::NONE), PolicyError::Side);
    assert_eq!(changed(&|it| it.rules[0].name.clear()), PolicyError::Name);
    assert_eq!(changed(&|it| it.files[0].to = Segments::of(4)), PolicyError::Files);
    let many = vec![GroupId::default(); MAX_POLICY_GROUPS + 1];
    assert_eq!(changed(&|it| it.segments[0].groups = many.clone()), PolicyError::TooMany("groups", MAX_POLICY_GROUPS));
    let rule = policy.spec().rules[0].clone();
    let long = Rule { note: "x".repeat(MAX_RULE_NOTE_BYTES), ..rule };
    assert_eq!(changed(&|it| it.rules = vec![long.clone(); MAX_POLICY_RULES]), PolicyError::TooLong);
}
