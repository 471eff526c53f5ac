//! `hansard policy dry-run`: shows which users a draft policy would have separated, and which messages it would have
//! blocked.

use std::collections::BTreeSet;

use hansard_domain::PersonId;
use hansard_record::Record;
use hansard_reports::dry_run::{self, DryRun};

use crate::output::{Output, print, render};

pub(super) async fn run(record: &Record, text: &str, days: u32, output: Output) -> anyhow::Result<()> {
    let DryRun { rooms, rule_matches, unreviewed_rules } = dry_run::run(record, text, days).await?;
    for rule in unreviewed_rules {
        eprintln!("{}", unreviewed_warning(&rule.rule, rule.people, rule.examples.iter().map(String::as_str)));
    }
    if output == Output::Json {
        rooms.iter().try_for_each(|room| {
            let people: Vec<String> = room.excluded.keys().map(ToString::to_string).collect();
            let line = serde_json::json!({"room": room.id.to_string(), "name": room.name, "direct": room.direct,
                "people": people, "stopped": room.blocked, "unread": room.hidden});
            print::line(&line.to_string())
        })?;
        return rule_matches.iter().try_for_each(|(rule, (action, messages))| {
            let line = serde_json::json!({"rule": rule, "answer": action.name(), "messages": messages});
            print::line(&line.to_string())
        });
    }
    if !rule_matches.is_empty() {
        let lines = rule_matches
            .iter()
            .map(|(rule, (action, count))| vec![rule.clone(), action.name().into(), count.to_string()]);
        render::table(&["content rule", "action", "messages"], lines)?;
    }
    if rooms.is_empty() {
        let text = if rule_matches.is_empty() {
            "The policy would have blocked nothing."
        } else {
            "The policy would not have separated any users."
        };
        return print::line(text);
    }
    let lines = rooms.iter().map(|room| {
        let name = if room.direct { "(direct message)" } else { room.name.as_str() };
        let excluded = room.excluded.values().map(String::as_str).collect::<Vec<_>>().join(", ");
        vec![room.id.to_string(), name.to_owned(), excluded, room.blocked.to_string(), room.hidden.to_string()]
    });
    render::table(&["room", "name", "excluded users", "messages blocked", "hidden from them"], lines)?;
    let people: BTreeSet<&PersonId> = rooms.iter().flat_map(|room| room.excluded.keys()).collect();
    let blocked: u64 = rooms.iter().map(|room| room.blocked).sum();
    let (people, rooms) = (people.len(), rooms.len());
    print::line(&format!("Messages that would have been blocked: {blocked}. Users excluded: {people}. Rooms: {rooms}."))
}

/// Formats the warning for a content rule that holds messages of users who have no reviewer.
pub(super) fn unreviewed_warning<'a>(rule: &str, people: u64, some: impl Iterator<Item = &'a str>) -> String {
    let some = some.collect::<Vec<_>>().join(", ");
    render::printable(&format!(
        "Rule {rule:?} holds messages for review, but {people} users have no reviewer: {some}. Assign one with \
         `hansard audit scope give --reviews-alone`"
    ))
}
