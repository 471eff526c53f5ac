//! Reads groups with all their members. Membership through nested groups, which is usual in Active Directory, counts
//! whether or not the nested group is imported itself.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use crate::Directory;
use crate::config::DirectoryError;
use crate::entry::{Entry, normalize_dn};
use crate::link::Link;
use crate::person::CHANGE_MARKS;
use crate::snapshot::PersonEntry;

/// The maximum number of imported groups. The same limit applies separately to nested groups.
const MAX_GROUPS: usize = 10_000;
/// The maximum number of group DNs that are listed to distinguish groups from users and computers.
const MAX_NAMES: usize = 500_000;
/// The maximum total number of direct members of all groups.
const MAX_MEMBERS: usize = 2_000_000;
/// The attributes that list a group's members, by DN or by `uid`.
const MEMBERS: [&str; 3] = ["member", "uniqueMember", "memberUid"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    /// The group's permanent id.
    pub id: String,
    /// The group's `cn`.
    pub name: String,
    /// The ids of all users in the group, including through nested groups.
    pub members: BTreeSet<String>,
}

/// The state from the previous sync, which is used to detect whether any group has changed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KnownGroups {
    /// The server that was read. Change marks, the attribute values that change whenever an entry does, are only
    /// comparable within one server.
    server: String,
    /// The change marks of the imported groups, by id.
    imported: BTreeMap<String, String>,
    /// The change marks of the nested groups that are not imported, by DN.
    nested: BTreeMap<String, String>,
    /// A hash of all users' primary groups.
    primary_groups_hash: u64,
}

impl Directory {
    /// Returns all groups and updates `known`, or returns `None` if no group has changed. `people` lists all users in
    /// the directory.
    ///
    /// # Errors
    /// Fails if the directory is unavailable or its response is incomplete.
    pub async fn groups(
        &self,
        people: &[PersonEntry],
        known: &mut KnownGroups,
    ) -> Result<Option<Vec<Group>>, DirectoryError> {
        let (mut link, kind) = self.connect().await?;
        let (names, base) = (kind.names(&self.config), self.config.base.as_str());
        if names.groups.is_empty() {
            return Ok(None);
        }
        let mark_attributes: Vec<&str> = std::iter::once(names.id).chain(CHANGE_MARKS).collect();
        let mut now = KnownGroups {
            server: link.server(kind).await?,
            primary_groups_hash: primary_groups_hash(people),
            ..KnownGroups::default()
        };
        let on_entry =
            |entry: Entry| drop(now.imported.insert(entry.id(names.id), entry.first_text(&CHANGE_MARKS).to_owned()));
        link.search(base, names.groups, &mark_attributes, MAX_GROUPS, on_entry).await?;
        let any_group_filter = kind.any_group(names.groups);
        if now == (KnownGroups { nested: BTreeMap::new(), ..known.clone() }) && known.are_marked() {
            for dn in known.nested.keys() {
                let entry = nested_entry(&mut link, dn, &any_group_filter, &CHANGE_MARKS).await?.unwrap_or_default();
                now.nested.insert(dn.clone(), entry.first_text(&CHANGE_MARKS).to_owned());
            }
            if now == *known {
                return Ok(None);
            }
        }
        let attributes: Vec<&str> =
            [names.id, "cn", "objectSid", "gidNumber"].into_iter().chain(MEMBERS).chain(CHANGE_MARKS).collect();
        let mut found = Vec::new();
        link.search(base, names.groups, &attributes, MAX_GROUPS, |entry| found.push(entry)).await?;
        let mut count = 0;
        for entry in &mut found {
            read_members(&mut link, entry, &mut count).await?;
        }
        let mut nested = NestedGroups { link, base, any_group_filter, attributes, names: None, count };
        let nested = nested.load(&found, people).await?;
        now.nested =
            nested.iter().map(|entry| (entry.dn.clone(), entry.first_text(&CHANGE_MARKS).to_owned())).collect();
        *known = now;
        Ok(Some(resolve_members(names.id, &found, &nested, people)))
    }
}

impl KnownGroups {
    /// Returns whether every group has a change mark, without which changes cannot be detected.
    fn are_marked(&self) -> bool {
        self.imported.values().chain(self.nested.values()).all(|mark| !mark.is_empty())
    }
}

/// Reads the groups that are members of other groups, but are not imported themselves.
struct NestedGroups<'a> {
    link: Link,
    base: &'a str,
    any_group_filter: String,
    attributes: Vec<&'a str>,
    /// The DNs of all groups under the base, loaded on first use. Most members are not groups, so this saves one
    /// request for each of them.
    names: Option<HashSet<String>>,
    count: usize,
}

impl NestedGroups<'_> {
    async fn load(&mut self, found: &[Entry], people: &[PersonEntry]) -> Result<Vec<Entry>, DirectoryError> {
        let mut seen: HashSet<String> = people.iter().map(|user| normalize_dn(&user.dn)).collect();
        seen.extend(found.iter().map(|entry| normalize_dn(&entry.dn)));
        let mut next: Vec<String> = found.iter().flat_map(members).map(str::to_owned).collect();
        let mut nested = Vec::new();
        while let Some(dn) = next.pop() {
            if !seen.insert(normalize_dn(&dn)) || !self.may_be_group(&normalize_dn(&dn)).await? {
                continue;
            }
            let Some(mut entry) = nested_entry(&mut self.link, &dn, &self.any_group_filter, &self.attributes).await?
            else {
                continue;
            };
            if nested.len() == MAX_GROUPS {
                return Err(DirectoryError::TooMany(MAX_GROUPS));
            }
            read_members(&mut self.link, &mut entry, &mut self.count).await?;
            next.extend(members(&entry).map(str::to_owned));
            nested.push(entry);
        }
        Ok(nested)
    }

    async fn may_be_group(&mut self, dn: &str) -> Result<bool, DirectoryError> {
        if !dn.ends_with(&normalize_dn(self.base)) {
            return Ok(true);
        }
        if self.names.is_none() {
            let mut names = HashSet::new();
            let on_entry = |entry: Entry| names.extend([normalize_dn(&entry.dn)]);
            self.link.search(self.base, &self.any_group_filter, &["1.1"], MAX_NAMES, on_entry).await?;
            self.names = Some(names);
        }
        Ok(self.names.as_ref().is_some_and(|names| names.contains(dn)))
    }
}

/// Reads a group that is a member of another group. Returns `None` if the server refuses, since the entry may be hidden
/// from the reading account or be on another server.
async fn nested_entry(
    link: &mut Link,
    dn: &str,
    any_group_filter: &str,
    attributes: &[&str],
) -> Result<Option<Entry>, DirectoryError> {
    match link.entry(dn, any_group_filter, attributes).await {
        Err(DirectoryError::Refused { code, why }) => {
            tracing::debug!(code, why, "failed to read an LDAP group member");
            Ok(None)
        }
        result => result,
    }
}

/// Returns the DNs of a group's members.
fn members(group: &Entry) -> impl Iterator<Item = &str> {
    group.texts("member").chain(group.texts("uniqueMember"))
}

/// Fetches the rest of a long member list. Active Directory returns 1,500 members at a time, under an attribute name
/// such as `member;range=0-1499`.
async fn read_members(link: &mut Link, entry: &mut Entry, count: &mut usize) -> Result<(), DirectoryError> {
    while let Some((name, next)) = entry.values.keys().find_map(|name| Some((name.clone(), range_end(name)?))) {
        let part = entry.values.remove(&name).unwrap_or_default();
        entry.values.entry("member".to_owned()).or_default().extend(part);
        if entry.all("member").len() > MAX_MEMBERS {
            return Err(DirectoryError::TooMany(MAX_MEMBERS));
        }
        if let Some(next) = next {
            let attributes = format!("member;range={next}-*");
            let more = link.entry(&entry.dn, "(objectClass=*)", &[&attributes]).await?.unwrap_or_default();
            let ranges = more.values.into_iter().filter(|(name, part)| range_end(name).is_some() && !part.is_empty());
            entry.values.extend(ranges);
        }
    }
    *count += MEMBERS.iter().map(|list| entry.all(list).len()).sum::<usize>();
    if *count > MAX_MEMBERS { Err(DirectoryError::TooMany(MAX_MEMBERS)) } else { Ok(()) }
}

/// Parses an attribute name such as `member;range=0-1499`. The inner value is the start of the next range, or `None`
/// for the last range.
fn range_end(name: &str) -> Option<Option<usize>> {
    let (_, end) = name.strip_prefix("member;range=")?.split_once('-')?;
    Some(end.parse::<usize>().ok().map(|last| last + 1))
}

/// Returns a hash that changes when any user's primary group changes.
fn primary_groups_hash(people: &[PersonEntry]) -> u64 {
    let mut all: Vec<_> = people.iter().map(|user| (&user.primary_group, &user.id)).collect();
    all.sort_unstable();
    let mut hash = DefaultHasher::new();
    all.hash(&mut hash);
    hash.finish()
}

/// Returns the groups in `found` with their direct and indirect members. `nested` holds the nested groups that are not
/// imported themselves.
fn resolve_members(id: &str, found: &[Entry], nested: &[Entry], people: &[PersonEntry]) -> Vec<Group> {
    let by_dn: HashMap<String, &str> = people.iter().map(|user| (normalize_dn(&user.dn), user.id.as_str())).collect();
    let by_uid: HashMap<String, &str> = people.iter().map(|user| (user.uid.to_lowercase(), user.id.as_str())).collect();
    let mut by_primary: HashMap<&[u8], Vec<&str>> = HashMap::new();
    for user in people.iter().filter(|user| !user.primary_group.is_empty()) {
        by_primary.entry(&user.primary_group).or_default().push(&user.id);
    }
    let groups: HashMap<String, &Entry> =
        found.iter().chain(nested).map(|entry| (normalize_dn(&entry.dn), entry)).collect();
    let named = found.iter().filter(|entry| !entry.id(id).is_empty() && !entry.text("cn").is_empty());
    let with_members = named.map(|group| {
        let (mut all, mut seen, mut next) =
            (BTreeSet::<&str>::new(), HashSet::from([normalize_dn(&group.dn)]), vec![group]);
        while let Some(entry) = next.pop() {
            all.extend(entry.texts("memberUid").filter_map(|name| by_uid.get(&name.to_lowercase())).copied());
            // [MS-ADA3], 2.120: users who have this primary group are members, although the group does not list them.
            all.extend(by_primary.get(entry.group_number()).into_iter().flatten());
            for dn in members(entry).map(normalize_dn) {
                match (by_dn.get(&dn), groups.get(&dn)) {
                    (Some(person), _) => drop(all.insert(*person)),
                    // Group nesting can have cycles.
                    (None, Some(nested)) if seen.insert(dn) => next.push(nested),
                    _ => {}
                }
            }
        }
        let members = all.into_iter().map(str::to_owned).collect();
        Group { id: group.id(id), name: group.text("cn").to_owned(), members }
    });
    with_members.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::entry;

    fn user_entry(id: &str) -> PersonEntry {
        PersonEntry {
            id: id.to_owned(),
            uid: id.to_owned(),
            dn: format!("uid={id}, OU=People,dc=x"),
            ..PersonEntry::default()
        }
    }

    fn members(group: &Group) -> Vec<&str> {
        group.members.iter().map(String::as_str).collect()
    }

    // Promise directory-is-synced: Direct and indirect members of a directory group are members in Hansard too. A
    // user whom one domain controller does not have yet stays a member.
    #[test]
    fn nested_group_members_belong_to_outer_group() {
        let found = [
            entry(
                "cn=All,dc=x",
                &[("id", b"1"), ("cn", b"All"), ("member", b"CN=Support, dc=x"), ("member", b"uid=Ann,ou=people,dc=x")],
            ),
            entry(
                "cn=support,dc=x",
                &[("id", b"2"), ("cn", b"Support"), ("member", b"uid=ben,ou=people,dc=x"), ("member", b"cn=all,dc=x")],
            ),
            entry("cn=posix,dc=x", &[("id", b"3"), ("cn", b"Posix"), ("memberUid", b"Ann"), ("memberUid", b"nobody")]),
            entry("cn=nameless,dc=x", &[("cn", b"Nameless")]),
        ];
        // A group that the group filter does not match.
        let nested = [entry("cn=boston,ou=other,dc=x", &[("member", b"uid=cleo,ou=people,dc=x")])];
        let people = ["ann", "ben", "cleo"].map(user_entry);
        let groups = resolve_members("id", &found, &nested, &people);
        assert_eq!(groups.len(), 3);
        assert_eq!(
            groups.iter().map(members).collect::<Vec<_>>(),
            [vec!["ann", "ben"], vec!["ann", "ben"], vec!["ann"]]
        );
        let mut found = found;
        found[2].values.insert("member".to_owned(), vec![b"CN=Boston,OU=Other,DC=x".to_vec()]);
        assert_eq!(members(&resolve_members("id", &found, &nested, &people)[2]), ["ann", "cleo"]);
    }

    // Promise directory-is-synced.
    #[test]
    fn primary_group_counts_as_membership() {
        // A SID ends with the group's number in its domain, in little-endian. 513 is Domain Users.
        let sid =
            |domain: u8, number: u32| [&[1, 5, 0, 0, 0, 0, 0, 5][..], &[domain; 16], &number.to_le_bytes()].concat();
        let (sales, users, others) = (sid(7, 1_104), sid(7, 513), sid(8, 513));
        let found = [
            entry("cn=sales,dc=x", &[("id", b"1"), ("cn", b"Sales"), ("objectSid", &sales)]),
            entry("cn=staff,dc=x", &[("id", b"2"), ("cn", b"Staff"), ("member", b"cn=domain users,dc=x")]),
            entry("cn=others,dc=y", &[("id", b"3"), ("cn", b"Users of another domain"), ("objectSid", &others)]),
            entry("cn=posix,dc=x", &[("id", b"4"), ("cn", b"Posix"), ("gidNumber", b"500")]),
        ];
        let nested = [entry("cn=domain users,dc=x", &[("objectSid", &users)])];
        let of =
            |number: &[u8]| entry("", &[("objectSid", &sid(7, 1_200)), ("primaryGroupID", number)]).primary_group();
        let by_number = entry("", &[("gidNumber", b"500")]).primary_group();
        let people =
            [("ann", of(b"1104")), ("ben", of(b"513")), ("cleo", of(b"513")), ("dan", by_number), ("eve", vec![])];
        let mut people = people.map(|(id, primary_group)| PersonEntry { primary_group, ..user_entry(id) });
        let groups = resolve_members("id", &found, &nested, &people);
        let members: Vec<_> = groups.iter().map(members).collect();
        assert_eq!(members, [vec!["ann"], vec!["ben", "cleo"], vec![], vec!["dan"]]);
        let before = primary_groups_hash(&people);
        people[1].primary_group = of(b"1104");
        assert_ne!(primary_groups_hash(&people), before, "the hash detects a new primary group");
    }

    #[test]
    fn member_range_attribute_gives_next_offset() {
        assert_eq!(range_end("member;range=0-1499"), Some(Some(1_500)));
        assert_eq!(range_end("member;range=1500-*"), Some(None));
        assert_eq!((range_end("member"), range_end("member;range=x")), (None, None));
    }
}
