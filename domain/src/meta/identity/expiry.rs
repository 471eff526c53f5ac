//! Accounts with an expiry date, such as guest accounts. The leader of `meta` deactivates them when they expire.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::meta::context::Cx;
use crate::meta::model::account::Account;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::rows::users;
use crate::rules::rule_id::RuleId;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

pub(super) fn is_expired(account: &Attributes, now_us: i64) -> bool {
    account.number(Attribute::Ends).is_some_and(|ends_us| ends_us <= now_us)
}

/// Returns up to `limit` expired accounts that are still active, with their revisions. Skips operators and records
/// officers, since removing them needs a second approval.
pub fn overdue_accounts<R: Rows>(rows: &R, limit: usize, now_us: i64) -> Result<Vec<(PersonId, u64)>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Account, &[], &keys::end_of(&[]), false, &mut |key, row| {
        let Account { revision, attributes, .. } = expect_intact(Account::decode(row), Table::Account);
        let is_exempt = || users::is_approver(&attributes) || users::has_operator_claim(&attributes, now_us);
        if is_expired(&attributes, now_us) && !attributes.has(Attribute::Inactive) && !is_exempt() {
            found.extend(PersonId::from_slice(key).ok().map(|person| (person, revision)));
        }
        found.len() < limit
    })?;
    Ok(found)
}

/// Validates a change to an account's expiry, and adjusts `after` if the change reactivates an expired account.
/// `is_approver` is true for users who can approve requests.
pub(super) fn apply_expiry(
    cx: &Cx<'_, '_>,
    changes: &Attributes,
    is_approver: bool,
    after: &mut Attributes,
) -> Result<(), Refusal> {
    let by_operator = cx.rule == RuleId::OperatorsOperate.number();
    if changes.mentions(Attribute::Ends) && !by_operator {
        return Err(Refusal::NotOperator);
    }
    if changes.has(Attribute::Ends) && is_approver {
        return Err(Refusal::IsOperator);
    }
    let reactivates = changes.mentions(Attribute::Inactive) && !after.has(Attribute::Inactive);
    if reactivates && is_expired(after, cx.time_us) {
        // Reactivation by an operator removes the expiry. The company's directory does not know about the expiry, so it
        // cannot reactivate the account.
        let change = if by_operator { (Attribute::Ends, &[][..]) } else { (Attribute::Inactive, &[1][..]) };
        *after = after.changed(&Attributes::default().with(change.0, change.1));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::level::ACCOUNT_EXPIRY;
    use crate::meta::command::account::AccountAction;
    use crate::meta::testkit::{BEN, World};

    const OLGA: PersonId = PersonId::from_bytes([0x01; 16]);

    fn change(person: PersonId, attribute: Attribute, value: &[u8]) -> AccountAction {
        AccountAction::ChangeAccount { person, revision: 0, changes: Attributes::default().with(attribute, value) }
    }

    // Promise revoked-within-a-second.
    #[test]
    fn only_operators_set_expiry_or_reactivate_expired_accounts() {
        let mut world = World::with_operator();
        world.level = ACCOUNT_EXPIRY;
        let (operate, directory) = (RuleId::OperatorsOperate, RuleId::DirectoryKeepsPeople);
        let ends_us = world.now_us + 1_000_000;
        let end = |person| change(person, Attribute::Ends, &ends_us.to_be_bytes());
        assert_eq!(end(BEN).min_level(), ACCOUNT_EXPIRY, "earlier releases cannot decode it");
        assert_eq!(world.refused(BEN, operate, end(OLGA)), Refusal::IsOperator);
        world.ok(OLGA, operate, end(BEN));
        let clear_expiry = || change(BEN, Attribute::Ends, &[]);
        assert_eq!(world.refused(PersonId::SYSTEM, directory, clear_expiry()), Refusal::NotOperator);
        assert!(matches!(
            world.refused(BEN, RuleId::PeopleKeepAccounts, clear_expiry()),
            Refusal::InvalidContent | Refusal::Managed
        ));
        let overdue = |world: &World, now_us| overdue_accounts(&world.rows, 10, now_us);
        assert_eq!(overdue(&world, ends_us - 1), Ok(vec![]));
        assert_eq!(overdue(&world, ends_us), Ok(vec![(BEN, world.account(BEN).revision)]));

        world.now_us = ends_us;
        world.ok(OLGA, operate, change(BEN, Attribute::Inactive, &[1]));
        assert_eq!(overdue(&world, ends_us), Ok(vec![]));
        world.ok(PersonId::SYSTEM, directory, change(BEN, Attribute::Inactive, &[]));
        assert!(world.account(BEN).attributes.has(Attribute::Inactive));
        world.ok(OLGA, operate, change(BEN, Attribute::Inactive, &[]));
        let account = world.account(BEN).attributes;
        assert!(!account.has(Attribute::Inactive) && !account.has(Attribute::Ends));
    }
}
