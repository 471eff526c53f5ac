//! `AuditService`: the methods that set maximum and minimum retention periods.

use hansard_domain::GroupId;
use hansard_domain::meta::accounts::audit::{AuditAction, LeastTime, RetentionTarget};
use hansard_proto::{fields, v1};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field};

use super::Cx;
use super::account::{act, act_of};
use super::audit::{audit, tell_shards};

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
        _ => return Err(field(reason::INVALID_ARGUMENT, "retention.of", "specify what `retention` applies to")),
    };
    let seconds = match wanted.keep {
        None => Some(0),
        Some(keep) => u64::try_from(keep.seconds).ok().filter(|seconds| *seconds > 0 && keep.nanos == 0),
    };
    let bad = || {
        field(
            reason::INVALID_ARGUMENT,
            "retention.keep",
            "`keep` must be a positive whole number of seconds; omit it to keep messages indefinitely",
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
            let text = "`least` must specify the room or group that the minimum retention period applies to";
            return Err(field(reason::INVALID_ARGUMENT, "least.of", text));
        }
    };
    let seconds = wanted.keep.filter(|keep| keep.nanos == 0).and_then(|keep| u64::try_from(keep.seconds).ok());
    let least = match seconds.filter(|seconds| *seconds > 0) {
        _ if asked.clear => None,
        Some(seconds) => Some(LeastTime { seconds, strict: wanted.strict }),
        None => {
            let text = "`keep` must be a positive whole number of seconds";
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
