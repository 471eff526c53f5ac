//! Legal holds, retention, erasures on request, and the recording notice.
//!
//! A key in [`Table::Keeping`] consists of the row kind (1 byte) and an id (16 bytes). The keys of collected messages
//! are longer: see `collections`.

use std::collections::BTreeSet;

use super::cases::check_open;
use crate::base::ids::{GroupId, HoldId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::GROUP_HOLDS;
use crate::limits::{MAX_EXTENT_PEOPLE, MAX_HOLDS, MAX_ISSUER_BYTES, MAX_NOTES_BYTES, MAX_REASON_BYTES};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::audit::{Acceptance, Hold, Notice, RetentionTarget};
use crate::meta::model::encoding::encode;
use crate::meta::model::extent::Extent;
use crate::meta::rows::approvals;
use crate::meta::rows::audit::{active_hold, hold_member, holds_row, put_holds_row};
use crate::meta::rows::audit_keys::{acceptance_key, notice_key, retention_key};
use crate::meta::rows::encoding::get;
use crate::meta::view::NoticeHead;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

pub(super) fn check_reason(reason: &str) -> Result<(), Refusal> {
    match reason.trim().is_empty() {
        true => Err(Refusal::LookUnexplained),
        false if reason.len() > MAX_REASON_BYTES => Err(Refusal::TextTooLong),
        false => Ok(()),
    }
}

pub(super) fn place_hold(cx: &mut Cx<'_, '_>, id: HoldId, case: &str, reason: &str, extent: &Extent) -> Checked {
    if let Err(refusal) = check_reason(reason).and(check_open(cx.stage, case)?) {
        return Ok(Err(refusal));
    }
    if !extent.is_valid(true) || (!extent.groups.is_empty() && cx.level < GROUP_HOLDS) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let (revision, count) = holds_row(cx.stage)?;
    if count >= MAX_HOLDS as u64 {
        return Ok(Err(Refusal::TooMany));
    }
    let mut members = BTreeSet::new();
    for group in &extent.groups {
        if cx.stage.get(Table::Group, group.as_bytes())?.is_none() {
            return Ok(Err(Refusal::GroupUnknown));
        }
        members.extend(members_of(cx.stage, *group)?);
        if members.len() > MAX_EXTENT_PEOPLE {
            return Ok(Err(Refusal::TooMany));
        }
    }
    for person in members {
        hold_member(cx.stage, id, person);
    }
    let row = Hold {
        case: case.to_owned(),
        reason: reason.to_owned(),
        extent: extent.clone(),
        placed_by: cx.actor,
        placed_us: cx.time_us,
        lifted_us: 0,
    };
    cx.stage.put(Table::Hold, id.as_bytes(), Some(encode(&row)));
    put_holds_row(cx.stage, revision + 1, count + 1);
    Ok(Ok(()))
}

/// Returns a group's members, including uncommitted changes.
fn members_of(stage: &Stage<'_>, group: GroupId) -> Result<BTreeSet<PersonId>, ReadFailed> {
    let (prefix, mut found) = (&group.as_bytes()[..], BTreeSet::new());
    let member = |key: &[u8]| PersonId::from_slice(key.strip_prefix(prefix)?).ok();
    stage.rows.scan(Table::GroupMember, prefix, &keys::end_of(prefix), false, &mut |key, _| {
        found.extend(member(key));
        true
    })?;
    for key in stage.changed(Table::GroupMember) {
        let Some(person) = member(key) else { continue };
        match stage.get(Table::GroupMember, key)? {
            Some(_) => found.insert(person),
            None => found.remove(&person),
        };
    }
    Ok(found)
}

pub(super) fn check_lift(cx: &mut Cx<'_, '_>, id: HoldId) -> Checked {
    Ok(active_hold(cx.stage, id)?.map(drop).ok_or(Refusal::HoldUnknown))
}

pub(super) fn lift(cx: &mut Cx<'_, '_>, id: HoldId) -> Checked {
    let Some(hold) = active_hold(cx.stage, id)? else { return Ok(Err(Refusal::HoldUnknown)) };
    let lifted = Hold { lifted_us: cx.time_us, ..hold };
    cx.stage.put(Table::Hold, id.as_bytes(), Some(encode(&lifted)));
    let (revision, count) = holds_row(cx.stage)?;
    put_holds_row(cx.stage, revision + 1, count.saturating_sub(1));
    Ok(Ok(()))
}

/// Sets a retention rule immediately if it cannot shorten retention. Otherwise creates an approval request.
pub(super) fn request_retention(cx: &mut Cx<'_, '_>, target: RetentionTarget, rule: Option<u64>) -> Checked {
    let before = get::<u64>(cx.stage, Table::Keeping, &retention_key(target))?;
    let longer = match (before, rule) {
        // 0 means forever, which never shortens retention.
        (_, Some(0)) => true,
        // Adding or removing a rule may replace a longer one, and any finite period is shorter than forever.
        (None, _) | (_, None) | (Some(0), _) => before == rule,
        (Some(before), Some(rule)) => rule >= before,
    };
    match longer {
        true => set(cx.stage, target, rule),
        false => return approvals::submit(cx, ApprovalAction::ShortenRetention { target, rule }),
    }
    Ok(Ok(()))
}

pub(super) fn set(stage: &mut Stage<'_>, target: RetentionTarget, rule: Option<u64>) {
    stage.put(Table::Keeping, &retention_key(target), rule.map(|seconds| encode(&seconds)));
}

/// Checks that an erasure states a legal basis, and that its case, if any, is open. The room's shard checks the holds.
pub(in crate::meta::compliance) fn check_erasure(cx: &mut Cx<'_, '_>, case: &str, ground: &str) -> Checked {
    if !case.is_empty()
        && let Err(refusal) = check_open(cx.stage, case)?
    {
        return Ok(Err(refusal));
    }
    Ok(check_reason(ground))
}

pub(super) fn publish(cx: &mut Cx<'_, '_>, text: &str, address: &str, programs_until_us: i64) -> Checked {
    let url = address.starts_with("https://") || address.starts_with("http://");
    let plain = address.len() <= MAX_ISSUER_BYTES && !address.chars().any(|c| c.is_control() || c.is_whitespace());
    if text.trim().is_empty() || text.len() > MAX_NOTES_BYTES || !url || !plain {
        return Ok(Err(Refusal::InvalidContent));
    }
    let version = cx.view.notice.as_ref().map_or(0, |notice| notice.version) + 1;
    let notice = Notice {
        text: text.to_owned(),
        address: address.to_owned(),
        published_by: cx.actor,
        published_us: cx.time_us,
        programs_until_us,
    };
    cx.stage.put(Table::Keeping, &notice_key(version), Some(encode(&notice)));
    cx.view.notice = Some(NoticeHead::of(version, &notice));
    // The publisher accepts the notice implicitly.
    accept(cx, version)
}

pub(super) fn accept(cx: &mut Cx<'_, '_>, version: u64) -> Checked {
    if cx.view.notice.as_ref().is_none_or(|notice| notice.version != version) {
        return Ok(Err(Refusal::NoticeChanged));
    }
    let accepted = Acceptance { version, time_us: cx.time_us };
    cx.stage.put(Table::Keeping, &acceptance_key(cx.actor), Some(encode(&accepted)));
    Ok(Ok(()))
}
