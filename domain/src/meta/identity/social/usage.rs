//! Counts the custom groups and emoji of each creator, and decides who may manage them.

use crate::base::ids::PersonId;
use crate::meta::context::Cx;
use crate::meta::model::encoding::encode;
use crate::meta::model::social::Usage;
use crate::meta::rows::encoding::get;
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(in crate::meta) fn usage(cx: &Cx<'_, '_>, person: PersonId) -> Result<Usage, ReadFailed> {
    Ok(get(cx.stage, Table::Usage, person.as_bytes())?.unwrap_or_default())
}

/// Updates the usage counters of a creator and of the whole cluster.
pub(super) fn update_usage(cx: &mut Cx<'_, '_>, creator: PersonId, change: fn(&mut Usage)) -> Result<(), ReadFailed> {
    for person in [creator, PersonId::SYSTEM] {
        let mut counts = usage(cx, person)?;
        change(&mut counts);
        cx.stage.put(Table::Usage, person.as_bytes(), Some(encode(&counts)));
    }
    Ok(())
}

pub(super) fn may_manage(cx: &Cx<'_, '_>, creator: PersonId) -> bool {
    cx.actor == creator || cx.rule == RuleId::OperatorsOperate.number()
}
