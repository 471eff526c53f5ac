//! Decides which members must leave a room when the rule book keeps some of them apart.

use hansard_domain::meta::book::{Book, Segments, Zone};
use hansard_domain::{Meeting, PersonId, Role};

/// A member of a room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Present {
    /// Who.
    pub person: PersonId,
    /// The role.
    pub role: Role,
    /// The entry that made the person a member.
    pub since: u64,
    /// Where the person belongs.
    pub segments: Segments,
}

/// Who may not stay. Owners stay before members, members before guests, and then whoever came first; so a room keeps an owner. `approved`:
/// whether two of them are contacts, which counts in books by which approvals hold in rooms.
///
/// # Errors
/// Those of `approved`.
pub fn who_leaves<E>(
    book: &Book,
    mut people: Vec<Present>,
    mut approved: impl FnMut([PersonId; 2]) -> Result<bool, E>,
) -> Result<Vec<PersonId>, E> {
    let all = people.iter().fold(Segments::NONE, |all, one| all.and(one.segments));
    let asks = book.chapters().contacts_in_rooms && book.asks_for(all).meets(all);
    if !asks && !book.walled_from(all).meets(all) {
        return Ok(Vec::new());
    }
    people.sort_unstable_by_key(|one| (one.role, one.since, one.person));
    // Large rooms have few kinds of people.
    let (mut stay, mut leave) = (Vec::<(Segments, Vec<PersonId>)>::new(), Vec::new());
    for Present { person, segments, .. } in people {
        let mut may_stay = true;
        for (theirs, others) in &stay {
            may_stay = match book.may_meet(segments, *theirs, false).meeting {
                Meeting::Never => false,
                Meeting::Ask if asks => all_of(others, |other| approved([person, other]))?,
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

/// Whether a stranger finds a public room, and may enter it. `room`: where those in it belong, all together. People from outside find
/// none: they are invited.
pub fn finds_public(book: &Book, who: Segments, room: Segments) -> bool {
    !who.has(Zone::Outside) && !book.walled_from(who).meets(room)
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::book::{Chapters, Effect, Rule, Segment};

    use super::*;

    // Promise walls-hold.
    #[test]
    fn owners_and_those_who_came_first_stay() {
        let segment = |name: &str| Segment { name: name.into(), ..Segment::default() };
        let between = [Segments::of(0), Segments::of(1)];
        let rules = vec![Rule { name: "wall".into(), effect: Effect::Wall, between, note: String::new() }];
        let segments = vec![segment("one"), segment("other")];
        let book = Book::new(Chapters { segments, rules, ..Chapters::default() }).expect("a policy");
        let one = |number: u8, role, since, segments| Present {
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
        let leaves = |book: &Book, people: Vec<Present>| {
            let Ok(found) = who_leaves(book, people, |_| Ok::<_, std::convert::Infallible>(false));
            found
        };
        assert_eq!(leaves(&book, people.clone()), [PersonId::from_bytes([1; 16])], "the owner stays");
        let members: Vec<Present> = people.iter().map(|one| Present { role: Role::Member, ..*one }).collect();
        assert_eq!(leaves(&book, members), [4, 2].map(|number| PersonId::from_bytes([number; 16])));
        assert_eq!(leaves(&book, people[1..].to_vec()), []);
        assert_eq!(leaves(&Book::default(), people), []);
    }

    // Promise walls-hold: Whoever needs an approval to talk needs it in rooms too, and reads nothing of the time before
    // they came.
    #[test]
    fn whoever_needs_an_approval_leaves_without_one() {
        let zone = Segments::zone;
        let rule = |effect, between| Rule { name: "rule".into(), effect, between, note: String::new() };
        let rules = vec![
            rule(Effect::Contacts, [zone(Zone::Outside), Segments::EVERYBODY]),
            rule(Effect::Open, [Segments::of(0), zone(Zone::Outside)]),
        ];
        let segments = vec![Segment { name: "sales".into(), ..Segment::default() }];
        let book = Book::new(Chapters { segments, rules, ..Chapters::default() }).expect("a policy");
        let [customer, seller, engineer, friend] = [1, 2, 3, 4].map(|number| PersonId::from_bytes([number; 16]));
        let one = |person, since, segments| Present { person, role: Role::Member, since, segments };
        let people = vec![
            one(customer, 1, zone(Zone::Outside)),
            one(seller, 2, zone(Zone::Inside).and(Segments::of(0))),
            one(engineer, 3, zone(Zone::Inside)),
            one(friend, 4, zone(Zone::Inside)),
        ];
        let approved = |pair: [PersonId; 2]| Ok::<_, std::convert::Infallible>(pair.contains(&friend));
        assert_eq!(who_leaves(&book, people.clone(), approved), Ok(vec![]), "earlier policies leave rooms unchanged");
        assert_eq!(who_leaves(&book.with_contacts_in_rooms(), people, approved), Ok(vec![engineer]));
    }
}
