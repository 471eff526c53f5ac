//! Validates the fields that only auditors, records officers and operators send. See [`crate::fields`].

use data_encoding::HEXLOWER;
use hansard_domain::limits::{MAX_CASE_BYTES, MAX_SHARDS};
use hansard_domain::meta::compliance::audit::{AuditAction, RecordFilter};
use hansard_domain::{Kind, ShardId};

use crate::fields::{self, Checked, field};
use crate::{reason, v1};

/// Validates an optional time, and returns it in microseconds UTC; 0 if there is none.
pub fn time_us(name: &str, at: Option<prost_types::Timestamp>) -> Checked<i64> {
    let Some(at) = at else { return Ok(0) };
    let us = at.seconds.checked_mul(1_000_000).and_then(|us| us.checked_add(i64::from(at.nanos) / 1_000));
    let bad = || field(reason::INVALID_ARGUMENT, name, format!("`{name}` is not a valid time"));
    us.filter(|us| *us > 0).ok_or_else(bad)
}

/// Validates the case number and the reason of an audited access. Both are required.
pub fn audited_access(access: Option<v1::Look>) -> Checked<v1::Look> {
    let access = access.unwrap_or_default();
    for (name, value, description) in
        [("look.case", &access.case, "a case number"), ("look.reason", &access.reason, "a reason")]
    {
        if value.trim().is_empty() {
            let text = format!("`{name}` is missing: every audited access requires {description}");
            return Err(field(reason::INVALID_ARGUMENT, name, text));
        }
    }
    fields::line("look.case", &access.case, MAX_CASE_BYTES)?;
    fields::stated_reason(&access.reason)?;
    Ok(access)
}

pub fn shard(name: &str, text: &str) -> Checked<ShardId> {
    text.parse().map_err(|_| unknown_shard(name))
}

pub fn unknown_shard(name: &str) -> fields::InvalidField {
    field(reason::BAD_ID, name, "`shard` must be a shard id, as listed by GetClusterStatus")
}

/// Validates the checkpoints that the caller already has, and returns the shard and size of each.
pub fn known_checkpoints(known: &[v1::KnownCheckpoint]) -> Checked<Vec<(ShardId, u64)>> {
    if known.len() > MAX_SHARDS + 1 {
        return Err(field(
            reason::INVALID_ARGUMENT,
            "known",
            "`known` has more checkpoints than a cluster can have shards",
        ));
    }
    known.iter().map(|known| Ok((shard("known", &known.shard)?, known.size))).collect()
}

pub fn audit_event_filter(request: &v1::ListDeedsRequest) -> Checked<RecordFilter> {
    let kind = |name: &str| {
        let other_kinds = [
            Kind::ActAsked,
            Kind::ActConfirmed,
            Kind::ActRefused,
            Kind::ResetMailed,
            Kind::AccountCreated,
            Kind::LinkCreated,
            Kind::GuestEndSet,
            Kind::ImportRequested,
            Kind::ImportEnded,
            Kind::UserMatched,
        ];
        let found =
            AuditAction::EXAMPLES.iter().map(AuditAction::kind).chain(other_kinds).find(|kind| kind.name() == name);
        found.ok_or_else(|| field(reason::INVALID_ARGUMENT, "kind", "`kind` is not a supported audit event kind"))
    };
    let kind = (!request.kind.is_empty()).then(|| kind(&request.kind)).transpose()?;
    let person = (!request.person.is_empty()).then(|| fields::person("person", &request.person)).transpose()?;
    Ok(RecordFilter { case: request.case.clone(), person, kind, ..RecordFilter::default() })
}

/// Parses a pagination token, which is the last row key of the previous page in hex. An empty key means the first page.
pub fn key_of_token(token: &str) -> Checked<Vec<u8>> {
    HEXLOWER.decode(token.as_bytes()).map_err(|_| fields::bad_page_token())
}

/// The inverse of [`key_of_token`].
pub fn token_of_key(key: &[u8]) -> String {
    HEXLOWER.encode(key)
}

/// Parses a pagination token that is an index in an audit log or a queue. 0 means the first page.
pub fn index_of_token(token: &str) -> Checked<u64> {
    Ok(fields::page_token(token)?.unwrap_or(0))
}

/// The inverse of [`index_of_token`].
pub fn token_of_index(index: u64) -> String {
    if index == 0 { String::new() } else { index.to_string() }
}
