//! Predicts how many imported messages the retention rules would erase at once.

use std::collections::{BTreeSet, HashMap};

use hansard_client::pages::{self, PAGE_SIZE};
use hansard_client::v1::{ListRetentionRequest, least_time, retention};
use hansard_client::{Client, ClientError};

use super::mapping::Mapping;
use super::survey::Survey;

/// The period of a rule that keeps messages indefinitely.
const FOR_EVER_S: i64 = i64::MAX;

/// The default rule and the rules for groups. A new room has no rule of its own. All periods are in seconds.
pub(super) struct RetentionRules {
    default_s: i64,
    /// The longest period among each user's groups.
    by_person: HashMap<String, i64>,
    /// The longest minimum period among each user's groups.
    minimum_by_person: HashMap<String, i64>,
    /// Every period that occurs.
    periods_s: BTreeSet<i64>,
}

impl RetentionRules {
    pub(super) async fn fetch(client: &Client) -> Result<Self, ClientError> {
        let (mut rules, mut page_token) = (Vec::new(), String::new());
        let minimums = loop {
            let page = client.retention(&ListRetentionRequest { page_size: PAGE_SIZE, page_token }).await?;
            rules.extend(page.retention);
            page_token = page.next_page_token;
            if page_token.is_empty() {
                break page.least;
            }
        };
        let (mut default_s, mut by_person, mut minimum_by_person) = (FOR_EVER_S, HashMap::new(), HashMap::new());
        for rule in rules {
            let period_s = rule.keep.map_or(FOR_EVER_S, |keep| keep.seconds);
            match rule.of {
                Some(retention::Of::Everything(_)) => default_s = period_s,
                Some(retention::Of::Group(group)) => extend_for_group(client, &group, period_s, &mut by_person).await?,
                _ => {}
            }
        }
        for minimum in minimums {
            if let (Some(least_time::Of::Group(group)), Some(keep)) = (minimum.of, minimum.keep) {
                extend_for_group(client, &group, keep.seconds, &mut minimum_by_person).await?;
            }
        }
        let periods_s = by_person.values().chain(minimum_by_person.values()).copied().chain([default_s]).collect();
        Ok(Self { default_s, by_person, minimum_by_person, periods_s })
    }

    /// Returns, for each period, the time before which messages have expired.
    pub(super) fn cutoffs_us(&self) -> Vec<i64> {
        let now_us = chrono::Utc::now().timestamp_micros();
        self.periods_s.iter().map(|period_s| now_us.saturating_sub(period_s.saturating_mul(1_000_000))).collect()
    }

    /// Counts the expired messages of a survey that was made with [`Self::cutoffs_us`].
    pub(super) fn expired(&self, survey: &Survey, mapping: &Mapping) -> u64 {
        let expired = mapping.0.iter().filter_map(|participant| {
            let period_s = self.period_s(participant.account.as_ref().map_or("", |account| account.id.as_str()));
            survey.authors.get(&participant.user.id)?.older.get(self.periods_s.range(..period_s).count())
        });
        expired.sum()
    }

    fn period_s(&self, person: &str) -> i64 {
        let period_s = self.by_person.get(person).copied().unwrap_or(self.default_s);
        period_s.max(self.minimum_by_person.get(person).copied().unwrap_or(0))
    }
}

/// Raises the period of each member of a group to at least `period_s`.
async fn extend_for_group(
    client: &Client,
    group: &str,
    period_s: i64,
    periods: &mut HashMap<String, i64>,
) -> Result<(), ClientError> {
    let members = pages::all(async |size, token| {
        client.group_members(group, size, token).await.map(|page| (page.people, page.next_page_token))
    });
    for member in members.await? {
        let longest_s = periods.entry(member.id).or_default();
        *longest_s = period_s.max(*longest_s);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn group_rule_overrides_the_default_and_yields_to_a_minimum() {
        let rules = RetentionRules {
            default_s: 100,
            by_person: HashMap::from([("ann".to_owned(), 10), ("bob".to_owned(), 10)]),
            minimum_by_person: HashMap::from([("bob".to_owned(), 50), ("eve".to_owned(), 50)]),
            periods_s: BTreeSet::from([10, 50, 100, FOR_EVER_S]),
        };
        assert_eq!(["ann", "bob", "eve", ""].map(|person| rules.period_s(person)), [10, 50, 100, 100]);
        assert!(rules.cutoffs_us()[3] < 0, "an indefinite period expires nothing");
    }
}
