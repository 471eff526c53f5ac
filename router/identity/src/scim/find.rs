//! Finds users by the attributes that a directory filters on, or lists them.

use hansard_domain::PersonId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use serde_json::{Map, Value};

use super::Scim;
use super::error::Refused;
use super::query::{Query, list};

impl Scim<'_> {
    /// Lists the users that match the filter, or a page of all users if there is no filter.
    pub(super) async fn list_users(&self, query: &Query) -> Result<Value, Refused> {
        if query.filter.is_empty() {
            return self.all_users(query).await;
        }
        if query.filter.iter().any(|(path, _)| path.is("groups")) {
            let wanted = "users cannot be filtered by group: filter groups by `members eq \"ID\"` instead";
            return Err(Refused::bad("invalidFilter", wanted));
        }
        let by = |names: &[&str]| {
            let condition = query.filter.iter().find(|(path, _)| names.iter().any(|name| path.is(name)));
            condition.and_then(|(_, value)| value.as_str()).map(str::to_owned)
        };
        let none = wire::FindAccounts::default;
        let found = if let Some(id) = by(&["id"]) {
            let people = id.parse::<PersonId>().ok().map(bytes).into_iter().collect();
            let page = self.call_meta(Call::ReadPeople(wire::ReadPeople { people, only_open: false })).await?;
            self.matching(page, query).await?.0
        } else if let Some(user_name) = by(&["userName"]).filter(|name| !name.is_empty()) {
            self.find_all(wire::FindAccounts { user_name, ..none() }, query).await?
        } else if let Some(external_id) = by(&["externalId"]).filter(|id| !id.is_empty()) {
            self.find_all(wire::FindAccounts { external_id, ..none() }, query).await?
        } else if let Some(address) = by(&["emails"]) {
            // Search by the local part only, since the whole company shares the domain.
            let local_part = address.rsplit_once('@').map_or(address.as_str(), |(local_part, _)| local_part);
            self.find_all(wire::FindAccounts { query: local_part.to_owned(), ..none() }, query).await?
        } else if let Some(words) = by(&["displayName", "name"]) {
            self.find_all(wire::FindAccounts { query: words, ..none() }, query).await?
        } else {
            let wanted = "users can only be filtered by userName, externalId, id, emails or displayName";
            return Err(Refused::bad("invalidFilter", wanted));
        };
        let total = found.len();
        let shown = found.into_iter().skip(query.start - 1).take(query.count);
        Ok(list(total, query.start, shown.map(|resource| query.project(resource)).collect()))
    }

    /// Collects the matching users from all pages. If a user were omitted, the provider would create a duplicate.
    async fn find_all(&self, wanted: wire::FindAccounts, query: &Query) -> Result<Vec<Map<String, Value>>, Refused> {
        let (mut found, mut after) = (Vec::new(), bytes::Bytes::new());
        loop {
            let page = wire::FindAccounts { after, limit: super::MAX_COUNT, ..wanted.clone() };
            let (matching, next) = self.matching(self.call_meta(Call::FindAccounts(page)).await?, query).await?;
            found.extend(matching);
            after = next;
            if after.is_empty() {
                return Ok(found);
            }
        }
    }

    /// The users of a page that match the filter, and the cursor of the next page.
    async fn matching(&self, page: Outcome, query: &Query) -> Result<(Vec<Map<String, Value>>, bytes::Bytes), Refused> {
        let Outcome::People(page) = page else { return Err(super::unexpected_response()) };
        let found = self.users(page.people).await?;
        let all = found.iter().map(|user| user.resource(&self.base));
        Ok((all.filter(|resource| query.matches(resource)).collect(), page.next))
    }

    /// A page of all users. It resumes from a cached page boundary if there is one, and otherwise skips users from the
    /// start.
    async fn all_users(&self, query: &Query) -> Result<Value, Refused> {
        let (mut at, mut after) = self.identity.page_starts.before(query.start);
        let mut shown = Vec::new();
        let total = loop {
            let scan = wire::ScanPeople { after, limit: super::MAX_COUNT, users: true };
            let Outcome::People(page) = self.call_meta(Call::ScanPeople(scan)).await? else {
                return Err(super::unexpected_response());
            };
            after = page.next;
            for view in page.people {
                if at >= query.start && shown.len() < query.count {
                    shown.push(view);
                }
                at += 1;
            }
            if shown.len() == query.count || after.is_empty() {
                break usize::try_from(page.total).unwrap_or(usize::MAX);
            }
        };
        if let Some(last) = shown.last() {
            self.identity.page_starts.insert(query.start + shown.len(), last.person.clone());
        }
        let users = self.users(shown).await?;
        Ok(list(total, query.start, users.iter().map(|user| self.show_user(user, query)).collect()))
    }
}
