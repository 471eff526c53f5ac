//! Finds which rules apply to which users, so that a change of zone, group or policy cannot exempt a user from a rule
//! unnoticed.

use std::collections::BTreeSet;

use super::read::segments_of;
use crate::base::ids::PersonId;
use crate::limits::MAX_PAGE;
use crate::meta::identity::read::{list_people, person};
use crate::meta::model::attributes::Attribute;
use crate::meta::model::policy::Policy;
use crate::meta::model::policy::segments::Segments;
use crate::store::rows::{MemRows, Rows};

/// The maximum number of example users reported per rule.
const MAX_EXAMPLES: usize = 10;

/// A rule that no longer applies to some users, or that holds messages that no reviewer could release.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CoverageGap {
    pub rule: String,
    /// The number of affected users.
    pub people: u64,
    /// Up to ten of the affected users.
    pub examples: Vec<PersonId>,
}

impl Policy {
    /// Returns the names of the rules that apply to a user in these segments.
    pub fn rules_for(&self, person: Segments) -> BTreeSet<&str> {
        let chapters = self.spec();
        let between = |sides: &[Segments; 2]| sides.iter().any(|side| side.intersects(person));
        let rules = chapters.rules.iter().filter(|rule| between(&rule.between)).map(|rule| rule.name.as_str());
        let content = chapters.content.iter().filter(|rule| between(&rule.between)).map(|rule| rule.name.as_str());
        let files = chapters.files.iter().filter(|rule| between(&[rule.from, rule.to])).map(|rule| rule.name.as_str());
        rules.chain(content).chain(files).collect()
    }
}

impl CoverageGap {
    /// Adds a user to the rule's entry in `all`, creating the entry if needed.
    pub(super) fn add(all: &mut Vec<Self>, rule: &str, person: PersonId) {
        match all.iter_mut().find(|gap| gap.rule == rule) {
            Some(gap) => {
                gap.people += 1;
                if gap.examples.len() < MAX_EXAMPLES {
                    gap.examples.push(person);
                }
            }
            None => all.push(Self { rule: rule.to_owned(), people: 1, examples: vec![person] }),
        }
    }
}

/// Returns the rules that would stop applying to some users if policy `next` replaced policy `now`.
pub fn rules_lost_by_policy_change<R: Rows>(
    rows: &R,
    now: &Policy,
    next: &Policy,
) -> Result<Vec<CoverageGap>, R::Error> {
    lost_rules(rows, next, |person| Ok(now.rules_for(segments_of(rows, now, person)?)))
}

/// Returns the rules that applied to some users in the `earlier` rows, but no longer do because their groups or zones
/// changed.
pub fn rules_lost_since<R: Rows>(rows: &R, earlier: &MemRows, policy: &Policy) -> Result<Vec<CoverageGap>, R::Error> {
    lost_rules(rows, policy, |id| {
        // A user who did not exist yet had no rules, not even those of the default zone.
        let Ok(existed) = person(earlier, id);
        let Ok(segments) = segments_of(earlier, policy, id);
        Ok(existed.map_or_else(BTreeSet::new, |_| policy.rules_for(segments)))
    })
}

/// Returns the rules that each user `had` but that no longer apply under `policy`. Deactivated users are skipped.
fn lost_rules<'a, R: Rows>(
    rows: &R,
    policy: &'a Policy,
    had: impl Fn(PersonId) -> Result<BTreeSet<&'a str>, R::Error>,
) -> Result<Vec<CoverageGap>, R::Error> {
    let (mut found, mut after) = (Vec::new(), None);
    loop {
        let page = list_people(rows, after, MAX_PAGE)?;
        after = page.items.last().map(|last| last.person);
        let active = page.items.into_iter().filter(|view| !view.account.attributes.has(Attribute::Inactive));
        for person in active.map(|view| view.person) {
            let kept = policy.rules_for(segments_of(rows, policy, person)?);
            for rule in had(person)?.difference(&kept) {
                CoverageGap::add(&mut found, rule, person);
            }
        }
        if !page.more {
            return Ok(found);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::model::policy::PolicySpec;
    use crate::meta::model::policy::content::ContentRule;
    use crate::meta::model::policy::segments::Zone;

    #[test]
    fn zone_rules_apply_only_to_users_in_that_zone() {
        let [inside, dmz, outside] = Zone::ALL.map(Segments::zone);
        let rule = |name: &str, between| ContentRule {
            name: name.into(),
            words: vec!["word".into()],
            between,
            ..ContentRule::default()
        };
        let content = vec![rule("cards", [inside, outside]), rule("all", [Segments::EVERYBODY; 2])];
        let policy = Policy::new(PolicySpec { content, ..PolicySpec::default() }).expect("a policy");
        assert_eq!(policy.rules_for(inside), BTreeSet::from(["all", "cards"]));
        assert_eq!(policy.rules_for(dmz), BTreeSet::from(["all"]));
    }
}
