//! Decides which members must leave a room when the policy forbids some of them to communicate.

use hansard_domain::meta::compliance::policy::{Policy, Segments, Zone};
use hansard_domain::{Meeting, PersonId, Role};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RoomMember {
    pub person: PersonId,
    pub role: Role,
    /// The seq at which the user became a member.
    pub since: u64,
    /// The user's segments and zone.
    pub segments: Segments,
}

/// Returns the members who must leave a room.
///
/// Owners have priority over members, members over guests, and earlier members over later ones, so a room keeps an
/// owner. `approved` reports whether two users are contacts, which matters if the policy requires contact approval in
/// rooms.
///
/// # Errors
/// Returns any error from `approved`.
pub fn members_to_evict<E>(
    policy: &Policy,
    mut people: Vec<RoomMember>,
    mut approved: impl FnMut([PersonId; 2]) -> Result<bool, E>,
) -> Result<Vec<PersonId>, E> {
    let all = people.iter().fold(Segments::NONE, |all, one| all.union(one.segments));
    let needs_approval = policy.spec().contacts_in_rooms && policy.needs_contact_with(all).intersects(all);
    if !needs_approval && !policy.separated_from(all).intersects(all) {
        return Ok(Vec::new());
    }
    people.sort_unstable_by_key(|one| (one.role, one.since, one.person));
    // Group the members by segments, since even large rooms have few distinct combinations.
    let (mut stay, mut leave) = (Vec::<(Segments, Vec<PersonId>)>::new(), Vec::new());
    for RoomMember { person, segments, .. } in people {
        let mut may_stay = true;
        for (theirs, others) in &stay {
            may_stay = match policy.may_meet(segments, *theirs, false).meeting {
                Meeting::Never => false,
                Meeting::Ask if needs_approval => all_of(others, |other| approved([person, other]))?,
                _ => true,
            };
            if !may_stay {
                break;
            }
        }
        match stay.iter_mut().find(|(theirs, _)| *theirs == segments) {
            _ if !may_stay => leave.push(person),
            Some((_, others)) => others.push(person),
            None => stay.push((segments, vec![person])),
        }
    }
    Ok(leave)
}

fn all_of<E>(people: &[PersonId], mut holds: impl FnMut(PersonId) -> Result<bool, E>) -> Result<bool, E> {
    for person in people {
        if !holds(*person)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether a non-member can discover and join a public room. `room` is the union of its members' segments. External
/// users never can; they must be invited.
pub fn can_discover_public_room(policy: &Policy, user: Segments, room: Segments) -> bool {
    !user.has(Zone::Outside) && !policy.separated_from(user).intersects(room)
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::compliance::policy::{Effect, PolicySpec, Rule, Segment};

    use super::*;

    // Promise barriers-hold.
    #[test]
    fn barrier_keeps_owners_and_earlier_members() {
        let segment = |name: &str| Segment { name: name.into(), ..Segment::default() };
        let between = [Segments::of(0), Segments::of(1)];
        let rules = vec![Rule { name: "wall".into(), effect: Effect::Barrier, between, note: String::new() }];
        let segments = vec![segment("one"), segment("other")];
        let policy = Policy::new(PolicySpec { segments, rules, ..PolicySpec::default() }).expect("a policy");
        let one = |number: u8, role, since, segments| RoomMember {
            person: PersonId::from_bytes([number; 16]),
            role,
            since,
            segments,
        };
        let (here, there) = (Segments::of(0), Segments::of(1));
        let people = vec![
            one(1, Role::Member, 2, here),
            one(2, Role::Owner, 9, there),
            one(3, Role::Guest, 1, Segments::NONE),
            one(4, Role::Member, 3, there),
        ];
        let leaves = |policy: &Policy, people: Vec<RoomMember>| {
            let Ok(found) = members_to_evict(policy, people, |_| Ok::<_, !>(false));
            found
        };
        assert_eq!(leaves(&policy, people.clone()), [PersonId::from_bytes([1; 16])], "the owner stays");
        let members: Vec<RoomMember> = people.iter().map(|one| RoomMember { role: Role::Member, ..*one }).collect();
        assert_eq!(leaves(&policy, members), [4, 2].map(|number| PersonId::from_bytes([number; 16])));
        assert_eq!(leaves(&policy, people[1..].to_vec()), []);
        assert_eq!(leaves(&Policy::default(), people), []);
    }

    // Promise barriers-hold: A user who needs contact approval also needs it in rooms, and cannot read messages from
    // before they joined.
    #[test]
    fn member_without_required_contact_approval_is_evicted() {
        let zone = Segments::zone;
        let rule = |effect, between| Rule { name: "rule".into(), effect, between, note: String::new() };
        let rules = vec![
            rule(Effect::Contacts, [zone(Zone::Outside), Segments::EVERYBODY]),
            rule(Effect::Open, [Segments::of(0), zone(Zone::Outside)]),
        ];
        let segments = vec![Segment { name: "sales".into(), ..Segment::default() }];
        let policy = Policy::new(PolicySpec { segments, rules, ..PolicySpec::default() }).expect("a policy");
        let [customer, seller, engineer, friend] = [1, 2, 3, 4].map(|number| PersonId::from_bytes([number; 16]));
        let one = |person, since, segments| RoomMember { person, role: Role::Member, since, segments };
        let people = vec![
            one(customer, 1, zone(Zone::Outside)),
            one(seller, 2, zone(Zone::Inside).union(Segments::of(0))),
            one(engineer, 3, zone(Zone::Inside)),
            one(friend, 4, zone(Zone::Inside)),
        ];
        let approved = |pair: [PersonId; 2]| Ok::<_, !>(pair.contains(&friend));
        assert_eq!(
            members_to_evict(&policy, people.clone(), approved),
            Ok(vec![]),
            "earlier policies leave rooms unchanged"
        );
        assert_eq!(members_to_evict(&policy.with_contacts_in_rooms(), people, approved), Ok(vec![engineer]));
    }

    // Promise barriers-hold.
    #[test]
    fn guest_of_another_organisation_is_evicted_despite_an_approval() {
        let guest = |number: u8, organisation: &str| RoomMember {
            person: PersonId::from_bytes([number; 16]),
            role: Role::Guest,
            since: number.into(),
            segments: Segments::zone(Zone::Outside).union(Segments::organisation(organisation)),
        };
        let people = vec![guest(1, "Acme"), guest(2, "Globex"), guest(3, "ACME")];
        let policy = Policy::default().with_contacts_in_rooms();
        let leaving = members_to_evict(&policy, people, |_| Ok::<_, !>(true));
        assert_eq!(leaving, Ok(vec![PersonId::from_bytes([2; 16])]));
    }
}
