//! Formats a policy as a TOML file.

use std::fmt::Write as _;

use hansard_domain::meta::compliance::policy::{
    Effect, GuestRules, Policy, PolicySpec, Rule, SecondFactor, Segments, Zone,
};
use hansard_domain::{GroupId, PersonId};

use super::text::EVERYBODY;
use super::{content_rules, file_rules, hook_targets};

/// Formats a policy as a file that [`super::Draft::read`] accepts. `group` and `person` return the current name for an id.
pub fn write(policy: &Policy, group: impl Fn(GroupId) -> String, person: impl Fn(PersonId) -> String) -> String {
    let PolicySpec { segments, rules, approvers, contact_days, common_rooms, files, content, shares, .. } =
        policy.spec();
    let names = |side: Segments| {
        let zones: Vec<&str> = side.zones().map(Zone::name).collect();
        let zones = if zones.len() == Zone::ALL.len() { vec![EVERYBODY] } else { zones };
        let named = side.named().map(|segment| segments[segment].name.as_str());
        list(zones.into_iter().chain(named))
    };
    let mut out = String::new();
    let mut line = |text: std::fmt::Arguments<'_>| writeln!(out, "{text}").expect("writing to a string cannot fail");
    if !common_rooms.is_empty() {
        line(format_args!("common_rooms = {}", list(common_rooms.iter().map(ToString::to_string))));
    }
    let SecondFactor { operators, guests, everybody } = policy.spec().second_factor;
    if operators || guests || everybody {
        let all = [(operators, "operators"), (guests, "guests"), (everybody, EVERYBODY)];
        let required = all.into_iter().filter(|(is_required, _)| *is_required).map(|(_, name)| name.to_owned());
        line(format_args!("require_second_factor = {}", list(required)));
    }
    if policy.spec().forbids_drafts {
        line(format_args!("sync_drafts = false"));
    }
    line(format_args!("[approval]\nby = {}\ndays = {contact_days}", names(*approvers)));
    let guests = &policy.spec().guests;
    if *guests != GuestRules::default() {
        let GuestRules { invited_by, max_days, url } = guests;
        line(format_args!(
            "\n[guests]\ninvited_by = {}\nmax_days = {max_days}\nurl = {}",
            names(*invited_by),
            quoted(url)
        ));
    }
    for segment in segments {
        line(format_args!("\n[segments.{}]", quoted(&segment.name)));
        line(format_args!("groups = {}", list(segment.groups.iter().map(|id| group(*id)))));
        line(format_args!("people = {}", list(segment.people.iter().map(|id| person(*id)))));
    }
    for Rule { name, effect, between: [one, other], note } in rules {
        let effect = match effect {
            Effect::Barrier => "wall",
            Effect::Contacts => "contacts",
            Effect::Open => "open",
        };
        line(format_args!(
            "\n[[{effect}]]\nname = {}\nbetween = {}\nand = {}",
            quoted(name),
            names(*one),
            names(*other)
        ));
        if !note.is_empty() {
            line(format_args!("note = {}", quoted(note)));
        }
    }
    for rule in content {
        line(format_args!("{}", content_rules::rule(rule, names)));
    }
    for share in shares {
        line(format_args!("{}", content_rules::share(share, names)));
    }
    for target in &policy.spec().hook_targets {
        line(format_args!("{}", hook_targets::section("webhook_targets", target)));
    }
    for host in &policy.spec().preview_hosts {
        line(format_args!("{}", hook_targets::section("link_preview_hosts", host)));
    }
    file_rules::write(files, names, &mut out);
    out
}

pub(super) fn list(items: impl Iterator<Item = impl AsRef<str>>) -> String {
    format!("[{}]", items.map(|item| quoted(item.as_ref())).collect::<Vec<_>>().join(", "))
}

/// Formats a TOML string literal.
pub(super) fn quoted(text: &str) -> String {
    let mut out = String::from("\"");
    for letter in text.chars() {
        match letter {
            '"' | '\\' => out.extend(['\\', letter]),
            _ if letter.is_control() => {
                write!(out, "\\u{:04x}", u32::from(letter)).expect("writing to a string cannot fail")
            }
            _ => out.push(letter),
        }
    }
    out.push('"');
    out
}
