//! Read handlers of `PersonService`.

use hansard_domain::limits::MAX_DIRECTORY_SCAN;
use hansard_domain::meta::PersonView;
use hansard_domain::meta::identity::{self, RosterQuery, social};
use hansard_domain::read::Listing;
use hansard_domain::{GroupId, PersonId};
use hansard_proto::{
    convert::people,
    fields::{self, WordPosition},
    rpc::Status,
    v1,
};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, next_token};
use crate::rpc::edge::identity::{
    accounts::search,
    people::{by_ids, page, read_as, read_internal},
    visibility::Visibility,
};

fn listed(cx: &ReadContext<'_>, found: &[PersonView]) -> Vec<v1::Person> {
    people::listed(found, cx.caller.operator, cx.node.member.seams.clock.now_us())
}

impl Read for v1::GetPeopleRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetPeopleResponse, Status> {
        let ids = if self.ids.is_empty() { vec![cx.caller.person] } else { fields::people("ids", &self.ids)? };
        let read_rows = move |rows: &ShardRows, visibility: &Visibility| {
            by_ids(rows, ids)?.into_iter().map(|person| visibility.restrict_profile(person)).collect()
        };
        let found: Vec<PersonView> = read_as(cx.node, cx.caller, read_rows).await?;
        let now_us = cx.node.member.seams.clock.now_us();
        let shown = found.iter().map(|person| people::seen_by(cx.caller.person, person, now_us));
        Ok(v1::GetPeopleResponse { people: shown.collect() })
    }
}

impl Read for v1::ListPeopleRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListPeopleResponse, Status> {
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let (found, last) =
            read_as(cx.node, cx.caller, move |rows, visibility| page(rows, visibility, after, size)).await?;
        Ok(v1::ListPeopleResponse { people: listed(cx, &found), next_page_token: people::token_after(last, &found) })
    }
}

impl Read for v1::FindPeopleRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::FindPeopleResponse, Status> {
        let (query, size) = (fields::query(&self.query)?.to_owned(), fields::page_size(self.page_size)? as usize);
        let WordPosition(after) = self.page_token.parse()?;
        let found =
            read_as(cx.node, cx.caller, move |rows, visibility| search(rows, visibility, &query, after, size)).await?;
        let next_page_token = WordPosition(found.next).to_string();
        Ok(v1::FindPeopleResponse { people: listed(cx, &found.items), next_page_token })
    }
}

impl Read for v1::ListDirectoryRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListDirectoryResponse, Status> {
        let (words, limit) = (fields::query(&self.query)?.to_owned(), fields::page_size(self.page_size)? as usize);
        let after = fields::page_token(&self.page_token)?;
        let read_rows = move |rows: &ShardRows, visibility: &Visibility| {
            let query = RosterQuery { words: &words, after, limit, scan_limit: MAX_DIRECTORY_SCAN };
            identity::roster(rows, query, |person| visibility.sees(person))
        };
        let page = read_as(cx.node, cx.caller, read_rows).await?;
        let next_page_token = next_token(&page.people, page.more, |last| last.person.to_string());
        Ok(v1::ListDirectoryResponse { people: listed(cx, &page.people), next_page_token, incomplete: page.incomplete })
    }
}

impl Read for v1::ListGroupsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListGroupsResponse, Status> {
        let (query, size) = (fields::query(&self.query)?.to_owned(), fields::page_size(self.page_size)? as usize);
        let found = if query.is_empty() {
            let after = fields::page_token(&self.page_token)?;
            let found = read_internal(cx.node, cx.caller, move |rows, _| identity::groups(rows, after, size)).await?;
            found.map(|Listing { items, more }| (next_token(&items, more, |(id, _)| id.to_string()), items))
        } else {
            let WordPosition(after) = self.page_token.parse()?;
            let found =
                read_internal(cx.node, cx.caller, move |rows, _| identity::find_groups(rows, &query, &after, size));
            found.await?.map(|found| (WordPosition(found.next).to_string(), found.items))
        };
        let (next_page_token, groups) = found.unwrap_or_default();
        Ok(v1::ListGroupsResponse { groups: groups.iter().map(people::group).collect(), next_page_token })
    }
}

impl Read for v1::ListGroupMembersRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListGroupMembersResponse, Status> {
        let group = GroupId::from_bytes(*fields::person("group", &self.group)?.as_bytes());
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let read_rows = move |rows: &ShardRows, visibility: &Visibility| {
            let after = after.as_ref().map(PersonId::as_bytes);
            let ids = match social::group(rows, group)? {
                Some(custom) if visibility.sees(custom.creator)? => custom.members_after(after, size),
                _ => identity::members_of(rows, group, after, size)?,
            };
            let last = ids.items.last().filter(|_| ids.more).copied().map(PersonId::from_bytes);
            Ok((visibility.filter_visible(by_ids(rows, ids.items.into_iter().map(PersonId::from_bytes))?)?, last))
        };
        let (found, last) = read_internal(cx.node, cx.caller, read_rows).await?.unwrap_or_default();
        let next_page_token = people::token_after(last, &found);
        Ok(v1::ListGroupMembersResponse { people: listed(cx, &found), next_page_token })
    }
}
