//! Read handlers for the compliance lists, such as cases, scopes and legal holds, and for the notice.

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta;
use hansard_domain::meta::compliance::audit::{ListKind, RecordFilter};
use hansard_proto::{
    audit_fields::{self, key_of_token, token_of_key},
    convert::audit::{self as shown, RowConverter},
    fields, reason,
    rpc::Status,
    status, v1,
};
use tonic::Code;

use super::{Read, ReadContext};
use crate::rpc::{edge::compliance::audit, replicas::read_meta};

/// Returns a page of the rows that the caller may see, converted by `convert`, and the next page's token.
async fn page<T>(
    cx: &ReadContext<'_>,
    listed: ListKind,
    filter: RecordFilter,
    size: i32,
    token: &str,
    convert: RowConverter<T>,
) -> Result<(Vec<T>, String), Status> {
    let (size, after) = (fields::page_size(size)? as usize, key_of_token(token)?);
    let (rows, next) = audit::list(cx.node, cx.caller, listed, filter, after, size).await?;
    let items = rows.iter().map(|(key, row)| convert(key, row)).collect::<Option<_>>();
    Ok((items.ok_or_else(unreadable)?, token_of_key(&next)))
}

pub(super) fn unreadable() -> Status {
    status::new(Code::Internal, reason::INTERNAL, "cannot decode a stored row")
}

fn of_case(case: String) -> RecordFilter {
    RecordFilter { case, ..RecordFilter::default() }
}

impl Read for v1::ListCasesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCasesResponse, Status> {
        let (cases, next_page_token) =
            page(cx, ListKind::Cases, RecordFilter::default(), self.page_size, &self.page_token, shown::case).await?;
        Ok(v1::ListCasesResponse { cases, next_page_token })
    }
}

impl Read for v1::ListScopesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListScopesResponse, Status> {
        let (scopes, next_page_token) =
            page(cx, ListKind::Scopes, of_case(self.case), self.page_size, &self.page_token, shown::scope).await?;
        Ok(v1::ListScopesResponse { scopes, next_page_token })
    }
}

impl Read for v1::ListCollectionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCollectionsResponse, Status> {
        let (collections, next_page_token) =
            page(cx, ListKind::Collections, of_case(self.case), self.page_size, &self.page_token, shown::collection)
                .await?;
        Ok(v1::ListCollectionsResponse { collections, next_page_token })
    }
}

impl Read for v1::ListAcceptancesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListAcceptancesResponse, Status> {
        let (acceptances, next_page_token) = page(
            cx,
            ListKind::Acceptances,
            RecordFilter::default(),
            self.page_size,
            &self.page_token,
            shown::acceptance,
        )
        .await?;
        Ok(v1::ListAcceptancesResponse { acceptances, next_page_token })
    }
}

impl Read for v1::ListHoldsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListHoldsResponse, Status> {
        let (mut holds, next_page_token) =
            page(cx, ListKind::Holds, RecordFilter::default(), self.page_size, &self.page_token, shown::hold).await?;
        holds.retain(|hold| self.lifted || hold.lifted.is_none());
        Ok(v1::ListHoldsResponse { holds, next_page_token })
    }
}

impl Read for v1::ListDeedsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListDeedsResponse, Status> {
        let (audit_events, next_page_token) = page(
            cx,
            ListKind::AuditEvents,
            audit_fields::audit_event_filter(&self)?,
            self.page_size,
            &self.page_token,
            shown::audit_event,
        )
        .await?;
        Ok(v1::ListDeedsResponse { deeds: audit_events, next_page_token })
    }
}

impl Read for v1::ListRetentionRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListRetentionResponse, Status> {
        let all = RecordFilter::default;
        let (retention, next_page_token) =
            page(cx, ListKind::Retention, all(), self.page_size, &self.page_token, shown::retention).await?;
        let minimums = match next_page_token.is_empty() {
            true => page(cx, ListKind::MinRetention, all(), MAX_PAGE as i32, "", shown::min_retention).await?.0,
            false => Vec::new(),
        };
        Ok(v1::ListRetentionResponse { retention, next_page_token, least: minimums })
    }
}

impl Read for v1::GetNoticeRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetNoticeResponse, Status> {
        let (mut newest, _) = page(cx, ListKind::Notices, RecordFilter::default(), 1, "", shown::notice).await?;
        let Some(notice) = newest.pop() else { return Ok(v1::GetNoticeResponse::default()) };
        let caller = cx.caller.person;
        let person = read_meta(cx.node, move |rows| meta::person(rows, caller)).await?;
        let accepted = person.is_some_and(|person| person.notice >= notice.version);
        Ok(v1::GetNoticeResponse { notice: Some(notice), accepted })
    }
}
