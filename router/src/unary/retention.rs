//! `AuditService`: the methods that set maximum and minimum retention periods.

use hansard_domain::GroupId;
use hansard_domain::meta::compliance::audit::{AuditAction, MinRetention, RetentionTarget};
use hansard_proto::{fields, v1};
use hansard_router_base::refuse::{Fault, invalid_argument};

use super::account::{commit_with_approval, read_approval};
use super::audit::{audit, sync_holds};
use super::{Cx, Serve};

impl Serve for v1::SetRetentionRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let wanted = self.retention.unwrap_or_default();
        let target = match &wanted.of {
            Some(v1::retention::Of::Everything(true)) => RetentionTarget::Everything,
            Some(v1::retention::Of::Room(room)) => RetentionTarget::Room(fields::room(room)?),
            Some(v1::retention::Of::Group(group)) => {
                RetentionTarget::Group(GroupId::from_bytes(*fields::person("retention.group", group)?.as_bytes()))
            }
            _ => return Err(invalid_argument("retention.of", "specify what `retention` applies to")),
        };
        let seconds = match wanted.keep {
            None => Some(0),
            Some(keep) => u64::try_from(keep.seconds).ok().filter(|seconds| *seconds > 0 && keep.nanos == 0),
        };
        let bad = || {
            invalid_argument(
                "retention.keep",
                "`keep` must be a positive whole number of seconds; omit it to keep messages indefinitely",
            )
        };
        let seconds = seconds.ok_or_else(bad)?;
        let rule = (!self.clear).then_some(seconds);
        Ok(v1::SetRetentionResponse {
            act: commit_with_approval(cx, request, &audit(AuditAction::SetRetention { target, rule })).await?,
        })
    }
}

impl Serve for v1::SetLeastTimeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let wanted = self.least.unwrap_or_default();
        let target = match &wanted.of {
            Some(v1::least_time::Of::Room(room)) => RetentionTarget::Room(fields::room(room)?),
            Some(v1::least_time::Of::Group(group)) => {
                RetentionTarget::Group(GroupId::from_bytes(*fields::person("least.group", group)?.as_bytes()))
            }
            None => {
                let text = "`least` must specify the room or group that the minimum retention period applies to";
                return Err(invalid_argument("least.of", text));
            }
        };
        let seconds = wanted.keep.filter(|keep| keep.nanos == 0).and_then(|keep| u64::try_from(keep.seconds).ok());
        let minimum = match seconds.filter(|seconds| *seconds > 0) {
            _ if self.clear => None,
            Some(seconds) => Some(MinRetention { seconds, strict: wanted.strict }),
            None => {
                let text = "`keep` must be a positive whole number of seconds";
                return Err(invalid_argument("least.keep", text));
            }
        };
        let done = cx.change(request, &audit(AuditAction::SetMinRetention { target, minimum })).await?;
        if done.act != 0 {
            return Ok(v1::SetLeastTimeResponse { act: read_approval(cx, done.act).await? });
        }
        sync_holds(cx, done.time_us).await?;
        Ok(v1::SetLeastTimeResponse { act: None })
    }
}
