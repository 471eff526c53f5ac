//! Which people a caller may see: the rule book hides those whom it keeps apart.

use std::sync::Arc;

use hansard_domain::{
    PersonId,
    meta::{
        PersonView,
        accounts::{Account, Attribute, Attributes},
        book::Zone,
    },
};
use hansard_storage::StoreError;

use super::calls::Principal;
use crate::{shard::Rules, state::Node};

/// What stays of somebody whom one knows, and may not meet any more: history is still to be read.
const KNOWN: &[Attribute] =
    &[Attribute::Name, Attribute::UserName, Attribute::Inactive, Attribute::Bot, Attribute::Zone];

/// Filters people for one caller.
pub(super) struct Visibility {
    /// None: all are seen.
    by: Option<(Arc<Rules>, PersonId)>,
    now_us: i64,
}

impl Visibility {
    /// That of who asks. Operators see everybody, and so does whoever keeps the directory, and a router that asks for
    /// nobody.
    pub(super) fn of(node: &Node, who: Option<Principal>) -> Visibility {
        let rules = node.member.host.rules();
        let who = who.filter(|who| rules.version() > 0 && !who.operator && !who.provision);
        Visibility { by: who.map(|who| (rules.clone(), who.person)), now_us: node.member.seams.clock.now_us() }
    }

    /// Whether the rule book limits it.
    pub(super) fn is_limited(&self) -> bool {
        self.by.is_some()
    }

    /// Whether somebody is found.
    pub(super) fn sees(&self, person: PersonId) -> Result<bool, StoreError> {
        match &self.by {
            Some((rules, who)) => Ok(!rules.may_meet([*who, person], self.now_us)?.bars()),
            None => Ok(true),
        }
    }

    /// Those who are found.
    pub(super) fn found(&self, people: Vec<PersonView>) -> Result<Vec<PersonView>, StoreError> {
        let mut found = Vec::with_capacity(people.len());
        for person in people {
            if self.sees(person.person)? {
                found.push(person);
            }
        }
        Ok(found)
    }

    /// Somebody whose id one has, and so has met: of whom one may not meet any more the name is left.
    pub(super) fn known(&self, person: PersonView) -> Result<PersonView, StoreError> {
        if self.sees(person.person)? {
            return Ok(person);
        }
        let attributes: Attributes = person.account.attributes.only(KNOWN);
        Ok(PersonView { account: Account { attributes, ..person.account }, ..person })
    }

    /// Whether it is that of somebody from outside, to whom the company's groups are nothing.
    pub(super) fn is_from_outside(&self) -> Result<bool, StoreError> {
        match &self.by {
            Some((rules, who)) => Ok(rules.standings(&[*who])?[0].has(Zone::Outside)),
            None => Ok(false),
        }
    }
}
