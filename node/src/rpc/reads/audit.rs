//! Read handlers for the compliance lists, such as cases, scopes and legal holds, and for the notice.

use hansard_domain::{
    limits::MAX_PAGE,
    meta::{
        self,
        accounts::audit::{Listed, RecordFilter},
    },
};
use hansard_proto::{
    audit_fields::{self, key_of_token, token_of_key},
    convert::audit::{self as shown, ShowRow},
    fields, reason,
    rpc::Status,
    status, v1,
};
use tonic::Code;

use super::{Read, ReadContext};
use crate::rpc::{audit, people::read_meta};

/// Returns a page of the rows that the caller may see, converted by `convert`, and the next page's token.
async fn page<T>(
    cx: &ReadContext<'_>,
    listed: Listed,
    filter: RecordFilter,
    size: i32,
    token: &str,
    show: ShowRow<T>,
) -> Result<(Vec<T>, String), Status> {
    let (size, after) = (fields::page_size(size)? as usize, key_of_token(token)?);
    let (rows, next) = audit::list(cx.node, cx.who, listed, filter, after, size).await?;
    let items = rows.iter().map(|(key, row)| show(key, row)).collect::<Option<_>>();
    Ok((items.ok_or_else(unreadable)?, token_of_key(&next)))
}

/// Returns the error for a row that cannot be converted.
pub(super) fn unreadable() -> Status {
    status::new(Code::Internal, reason::INTERNAL, "cannot decode a stored row")
}

fn of_case(case: String) -> RecordFilter {
    RecordFilter { case, ..RecordFilter::default() }
}

impl Read for v1::ListCasesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCasesResponse, Status> {
        let (cases, next_page_token) =
            page(cx, Listed::Cases, RecordFilter::default(), self.page_size, &self.page_token, shown::case).await?;
        Ok(v1::ListCasesResponse { cases, next_page_token })
    }
}

impl Read for v1::ListScopesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListScopesResponse, Status> {
        let (scopes, next_page_token) =
            page(cx, Listed::Scopes, of_case(self.case), self.page_size, &self.page_token, shown::scope).await?;
        Ok(v1::ListScopesResponse { scopes, next_page_token })
    }
}

impl Read for v1::ListCollectionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCollectionsResponse, Status> {
        let (collections, next_page_token) =
            page(cx, Listed::Collections, of_case(self.case), self.page_size, &self.page_token, shown::collection)
                .await?;
        Ok(v1::ListCollectionsResponse { collections, next_page_token })
    }
}

impl Read for v1::ListAcceptancesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListAcceptancesResponse, Status> {
        let (acceptances, next_page_token) =
            page(cx, Listed::Acceptances, RecordFilter::default(), self.page_size, &self.page_token, shown::acceptance)
                .await?;
        Ok(v1::ListAcceptancesResponse { acceptances, next_page_token })
    }
}

impl Read for v1::ListHoldsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListHoldsResponse, Status> {
        let (mut holds, next_page_token) =
            page(cx, Listed::Holds, RecordFilter::default(), self.page_size, &self.page_token, shown::hold).await?;
        holds.retain(|hold| self.lifted || hold.lifted.is_none());
        Ok(v1::ListHoldsResponse { holds, next_page_token })
    }
}

impl Read for v1::ListDeedsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListDeedsResponse, Status> {
        let (deeds, next_page_token) =
            page(cx, Listed::Deeds, audit_fields::deeds(&self)?, self.page_size, &self.page_token, shown::deed).await?;
        Ok(v1::ListDeedsResponse { deeds, next_page_token })
    }
}

impl Read for v1::ListRetentionRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListRetentionResponse, Status> {
        let all = RecordFilter::default;
        let (retention, next_page_token) =
            page(cx, Listed::Retention, all(), self.page_size, &self.page_token, shown::retention).await?;
        let least = match next_page_token.is_empty() {
            true => page(cx, Listed::LeastTimes, all(), MAX_PAGE as i32, "", shown::least_time).await?.0,
            false => Vec::new(),
        };
        Ok(v1::ListRetentionResponse { retention, next_page_token, least })
    }
}

impl Read for v1::GetNoticeRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetNoticeResponse, Status> {
        let (mut newest, _) = page(cx, Listed::Notices, RecordFilter::default(), 1, "", shown::notice).await?;
        let Some(notice) = newest.pop() else { return Ok(v1::GetNoticeResponse::default()) };
        let who = cx.who.person;
        let person = read_meta(cx.node, move |rows| meta::person(rows, who)).await?;
        let accepted = person.is_some_and(|person| person.notice >= notice.version);
        Ok(v1::GetNoticeResponse { notice: Some(notice), accepted })
    }
}
