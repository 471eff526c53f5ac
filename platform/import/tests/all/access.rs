//! Generates companies, writes their exports, and compares who can read each channel before and after.

use std::collections::BTreeSet;

use hansard_import::{ConversationKind, Export, Options};
use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::mattermost::{channel, export, line};
use crate::{Fixture, stored};

const TEAMS: usize = 3;
const USERS: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Standing {
    Employee,
    Guest,
    Deactivated,
    /// An employee whose record cannot be parsed.
    Garbled,
}

#[derive(Clone, Debug)]
struct Person {
    standing: Standing,
    teams: BTreeSet<usize>,
}

#[derive(Clone, Debug)]
struct Channel {
    is_public: bool,
    /// Mattermost uses only the first.
    teams: BTreeSet<usize>,
    /// Those who are in one of its teams are its members.
    invited: BTreeSet<usize>,
}

#[derive(Clone, Debug)]
struct Company {
    people: Vec<Person>,
    channels: Vec<Channel>,
    /// The teams of Mattermost that every employee may join.
    open_teams: BTreeSet<usize>,
}

fn companies(teams_per_channel: usize) -> impl Strategy<Value = Company> {
    let standing = prop_oneof![
        14 => Just(Standing::Employee), 3 => Just(Standing::Guest), 3 => Just(Standing::Deactivated),
        1 => Just(Standing::Garbled),
    ];
    let person = (standing, btree_set(0..TEAMS, 0..=TEAMS)).prop_map(|(standing, teams)| Person { standing, teams });
    let channel =
        (prop::bool::weighted(0.8), btree_set(0..TEAMS, 1..=teams_per_channel), btree_set(0..USERS, 0..USERS))
            .prop_map(|(is_public, teams, invited)| Channel { is_public, teams, invited });
    (vec(person, USERS), vec(channel, 6), btree_set(0..TEAMS, 0..2))
        .prop_map(|(people, channels, open_teams)| Company { people, channels, open_teams })
}

impl Company {
    fn is_member(&self, user: usize, channel: &Channel) -> bool {
        channel.invited.contains(&user) && !self.people[user].teams.is_disjoint(&channel.teams)
    }

    fn could_read(&self, user: usize, channel: &Channel, open_teams: &BTreeSet<usize>) -> bool {
        let Person { standing, teams } = &self.people[user];
        let may_join = channel.is_public && !(teams | open_teams).is_disjoint(&channel.teams);
        self.is_member(user, channel) || (may_join && *standing != Standing::Guest)
    }

    /// `has_directories` says whether each workspace has its own lists.
    fn grid(&self, has_directories: bool) -> Fixture {
        let users = |team: Option<usize>| -> Value {
            let people = self.people.iter().enumerate().filter(|(_, it)| team.is_none_or(|at| it.teams.contains(&at)));
            let record = |(id, Person { standing, teams }): (usize, &Person)| {
                let teams: Vec<_> = teams.iter().map(|team| format!("T{team}")).collect();
                json!({
                    "id": format!("u{id}"), "enterprise_user": { "enterprise_id": "E1", "teams": teams },
                    "deleted": *standing == Standing::Deactivated, "is_restricted": *standing == Standing::Guest,
                    "name": if *standing == Standing::Garbled { json!(7) } else { json!("name") },
                })
            };
            people.map(record).collect()
        };
        let mut fixture = Fixture::new().json("org_users.json", users(None));
        for team in (0..TEAMS).filter(|_| has_directories).map(Some).chain([None]) {
            let root = team.map(|team| format!("teams/{team}/")).unwrap_or_default();
            fixture = fixture.json(&format!("{root}users.json"), users(team));
            for (list, is_public) in [("channels.json", true), ("groups.json", false)] {
                let home = |it: &Channel| it.teams.first().copied().filter(|_| has_directories && it.teams.len() == 1);
                let listed =
                    self.channels.iter().enumerate().filter(|(_, it)| it.is_public == is_public && home(it) == team);
                let record = |(id, channel): (usize, &Channel)| {
                    let members = (0..USERS).filter(|user| self.is_member(*user, channel));
                    let members: Vec<_> = members.map(|user| format!("u{user}")).collect();
                    json!({ "id": format!("c{id}"), "name": format!("c{id}"), "members": members })
                };
                fixture = fixture.json(&format!("{root}{list}"), listed.map(record).collect());
            }
        }
        fixture
    }

    fn mattermost(&self) -> Fixture {
        let teams = (0..TEAMS).map(|team| {
            line("team", json!({ "name": format!("t{team}"), "allow_open_invite": self.open_teams.contains(&team) }))
        });
        let channels = self.channels.iter().enumerate().map(|(id, it)| {
            let kind = if it.is_public { "O" } else { "P" };
            channel(&format!("t{}", it.teams.first().unwrap()), &format!("c{id}"), json!({ "type": kind }))
        });
        let users = self.people.iter().enumerate().map(|(user, Person { standing, teams })| {
            let membership = |team: &usize| {
                let joined = self
                    .channels
                    .iter()
                    .enumerate()
                    .filter(|(_, it)| it.teams.contains(team) && self.is_member(user, it));
                let joined: Value = joined.map(|(id, _)| json!({ "name": format!("c{id}") })).collect();
                json!({ "name": format!("t{team}"), "channels": joined })
            };
            line(
                "user",
                json!({
                    "username": format!("u{user}"), "teams": teams.iter().map(membership).collect::<Value>(),
                    "roles": if *standing == Standing::Guest { "system_guest" } else { "system_user" },
                    "delete_at": u8::from(*standing == Standing::Deactivated),
                    "nickname": if *standing == Standing::Garbled { json!(7) } else { json!("name") },
                }),
            )
        });
        export(teams.chain(channels).chain(users))
    }

    /// Checks that no user gains access. Returns the channels that became private although all could read them.
    fn check(&self, fixture: &Fixture, open_teams: &BTreeSet<usize>) -> Vec<&Channel> {
        let path = fixture.write("export.zip", fixture.zip_bytes(stored()));
        let export = Export::open(&path, &Options::default()).unwrap();
        assert_eq!(export.conversations().len(), self.channels.len());
        let is_employee = |user: &usize| matches!(self.people[*user].standing, Standing::Employee | Standing::Garbled);
        let mut narrowed = Vec::new();
        for room in export.conversations() {
            let channel = &self.channels[room.name[1..].parse::<usize>().unwrap()];
            let is_open = (0..USERS).filter(is_employee).all(|user| self.could_read(user, channel, open_teams));
            let is_public = room.kind == ConversationKind::Public;
            assert!(!is_public || (is_open && channel.is_public), "{room:?} is public");
            assert!(room.members.iter().all(|id| self.is_member(id[1..].parse().unwrap(), channel)), "{room:?}");
            let is_reported = export.restrictions().iter().any(|restriction| restriction.name == room.name);
            assert_eq!(is_reported, channel.is_public && !is_public, "{room:?}");
            narrowed.extend((is_reported && is_open).then_some(channel));
        }
        for user in export.users() {
            let standing = self.people[user.id[1..].parse::<usize>().unwrap()].standing;
            assert_eq!(user.is_guest || user.is_deactivated, standing != Standing::Employee, "{user:?}");
        }
        narrowed
    }

    fn has(&self, standing: Standing) -> bool {
        self.people.iter().any(|person| person.standing == standing)
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn grid_export_gives_no_user_more_access(company in companies(TEAMS), has_directories: bool) {
        prop_assume!(company.has(Standing::Employee));
        let narrowed = company.check(&company.grid(has_directories), &BTreeSet::new());
        // The export does not say which workspaces share a channel, but it does for a workspace's own.
        let is_known = has_directories && !company.has(Standing::Garbled);
        prop_assert!(!is_known || narrowed.iter().all(|channel| channel.teams.len() > 1), "{narrowed:?}");
    }

    #[test]
    fn mattermost_export_gives_no_user_more_access(company in companies(1)) {
        let narrowed = company.check(&company.mattermost(), &company.open_teams);
        prop_assert!(company.has(Standing::Garbled) || narrowed.is_empty(), "{narrowed:?}");
    }
}

#[test]
fn shared_channel_is_public_only_if_its_members_workspaces_cover_the_organisation() {
    let person = |team| Person { standing: Standing::Employee, teams: BTreeSet::from([team]) };
    let shared = |invited: &[usize]| Channel {
        is_public: true,
        teams: (0..TEAMS).collect(),
        invited: invited.iter().copied().collect(),
    };
    let channels = vec![shared(&[0, 1]), shared(&[0, 1, 2])];
    let company = Company { people: [0, 1, 2, 2, 0].map(person).into(), channels, open_teams: BTreeSet::new() };
    for has_directories in [true, false] {
        let export = company.grid(has_directories).read().export;
        let private: Vec<_> = export.restrictions().iter().map(|it| (&*it.name, it.outsider.as_deref())).collect();
        assert_eq!(private, [("c0", Some("u2"))]);
    }
}

#[test]
fn open_team_is_restricted_by_its_domains() {
    let team =
        |name, domains| line("team", json!({ "name": name, "allow_open_invite": true, "allowed_domains": domains }));
    let user =
        |name, domain, roles| line("user", json!({ "username": name, "email": format!("a@{domain}"), "roles": roles }));
    let contents = export([
        team("one", "a.example"),
        team("both", "@A.example, b.example"),
        channel("one", "first", json!({})),
        channel("both", "second", json!({})),
        user("mia", "a.example", ""),
        user("tom", "b.example", ""),
        user("root", "c.example", "system_admin"),
    ])
    .read();
    let private: Vec<_> = contents.export.restrictions().iter().map(|it| (&*it.name, it.outsider.as_deref())).collect();
    assert_eq!(private, [("first", Some("tom"))]);
}
