//! `AuditService`: for how long contents may and must be kept.

use hansard_domain::GroupId;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::accounts::audit::{AuditAction, LeastTime, Listed, RetentionTarget, read_least};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::people::keep;
use hansard_proto::fields;
use hansard_proto::{status as errors, v1};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use tonic::Code;

use super::Cx;
use super::account::{act, act_of};
use super::audit::{audit, scan, tell_shards};

pub(super) fn least_words(of: RetentionTarget, least: Option<LeastTime>) -> String {
    let strict = if least.is_some_and(|least| least.strict) { ", strictly" } else { "" };
    format!("at least: {}{strict}", retention_words(of, least.map(|least| least.seconds)))
}

pub(super) fn retention_words(of: RetentionTarget, rule: Option<u64>) -> String {
    let of = match of {
        RetentionTarget::Everything => "everything".to_owned(),
        RetentionTarget::Room(room) => format!("room {room}"),
        RetentionTarget::Group(group) => format!("group {group}"),
    };
    match rule {
        None => format!("{of}: no rule"),
        Some(0) => format!("{of}: for ever"),
        Some(seconds) => format!("{of}: {seconds} s"),
    }
}

pub(super) async fn set_retention(
    cx: &Cx<'_>,
    asked: v1::SetRetentionRequest,
) -> Result<v1::SetRetentionResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let wanted = asked.retention.unwrap_or_default();
    let of = match &wanted.of {
        Some(v1::retention::Of::Everything(true)) => RetentionTarget::Everything,
        Some(v1::retention::Of::Room(room)) => RetentionTarget::Room(fields::room(room)?),
        Some(v1::retention::Of::Group(group)) => {
            RetentionTarget::Group(GroupId::from_bytes(*fields::person("retention.group", group)?.as_bytes()))
        }
        _ => return Err(field(reason::INVALID_ARGUMENT, "retention.of", "say what `retention` is for")),
    };
    let seconds = match wanted.keep {
        None => Some(0),
        Some(keep) => u64::try_from(keep.seconds).ok().filter(|seconds| *seconds > 0 && keep.nanos == 0),
    };
    let bad = || {
        field(
            reason::INVALID_ARGUMENT,
            "retention.keep",
            "`keep` must be whole seconds, at least one; leave it out for ever",
        )
    };
    let seconds = seconds.ok_or_else(bad)?;
    let rule = (!asked.clear).then_some(seconds);
    Ok(v1::SetRetentionResponse { act: act(cx, request, &audit(AuditAction::SetRetention { of, rule })).await? })
}

pub(super) async fn set_least_time(
    cx: &Cx<'_>,
    asked: v1::SetLeastTimeRequest,
) -> Result<v1::SetLeastTimeResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let wanted = asked.least.unwrap_or_default();
    let of = match &wanted.of {
        Some(v1::least_time::Of::Room(room)) => RetentionTarget::Room(fields::room(room)?),
        Some(v1::least_time::Of::Group(group)) => {
            RetentionTarget::Group(GroupId::from_bytes(*fields::person("least.group", group)?.as_bytes()))
        }
        None => {
            let text = "a least time is for a room or a group: say which in `least`";
            return Err(field(reason::INVALID_ARGUMENT, "least.of", text));
        }
    };
    let seconds = wanted.keep.filter(|keep| keep.nanos == 0).and_then(|keep| u64::try_from(keep.seconds).ok());
    let least = match seconds.filter(|seconds| *seconds > 0) {
        _ if asked.clear => None,
        Some(seconds) => Some(LeastTime { seconds, strict: wanted.strict }),
        None => {
            let text = "`keep` must be whole seconds, at least one";
            return Err(field(reason::INVALID_ARGUMENT, "least.keep", text));
        }
    };
    let done = cx.change(request, &audit(AuditAction::SetLeast { of, least })).await?;
    if done.act != 0 {
        return Ok(v1::SetLeastTimeResponse { act: act_of(cx, done.act).await? });
    }
    tell_shards(cx, done.time_us).await?;
    Ok(v1::SetLeastTimeResponse { act: None })
}

async fn least_times(cx: &Cx<'_>) -> Result<Vec<v1::LeastTime>, Fault> {
    let wanted = wire::ScanKeeping { limit: MAX_PAGE as u32, ..wire::ScanKeeping::default() };
    let (rows, _) = match scan(cx, Listed::LeastTimes, wanted, "").await {
        // A node of an earlier release has no such list, and its cluster no such rules.
        Err(Fault::There(status)) if errors::code_of(&status) == Code::InvalidArgument => return Ok(Vec::new()),
        found => found?,
    };
    let rules = rows.iter().map(|row| {
        let (of, least) = read_least(&row.id, &row.row).ok_or_else(wrong_answer)?;
        let of = match of {
            RetentionTarget::Room(room) => Some(v1::least_time::Of::Room(room.to_string())),
            RetentionTarget::Group(group) => Some(v1::least_time::Of::Group(group.to_string())),
            RetentionTarget::Everything => None,
        };
        Ok(v1::LeastTime { of, keep: keep(least.seconds), strict: least.strict })
    });
    rules.collect()
}

pub(super) async fn list_retention(
    cx: &Cx<'_>,
    asked: v1::ListRetentionRequest,
) -> Result<v1::ListRetentionResponse, Fault> {
    let wanted = wire::ScanKeeping { limit: fields::page_size(asked.page_size)?, ..wire::ScanKeeping::default() };
    let (rows, next_page_token) = scan(cx, Listed::Retention, wanted, &asked.page_token).await?;
    let retention = rows.iter().map(|row| {
        let (of, seconds) = RetentionTarget::read(&row.id, &row.row).ok_or_else(wrong_answer)?;
        let of = match of {
            RetentionTarget::Everything => v1::retention::Of::Everything(true),
            RetentionTarget::Room(room) => v1::retention::Of::Room(room.to_string()),
            RetentionTarget::Group(group) => v1::retention::Of::Group(group.to_string()),
        };
        Ok(v1::Retention { of: Some(of), keep: keep(seconds) })
    });
    let retention = retention.collect::<Result<_, Fault>>()?;
    let least = if next_page_token.is_empty() { least_times(cx).await? } else { Vec::new() };
    Ok(v1::ListRetentionResponse { retention, next_page_token, least })
}
