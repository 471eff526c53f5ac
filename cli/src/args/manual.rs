//! Checks that docs/operate/cli.md matches the help texts; with `HANSARD_GEN=1` it rewrites the page.

use std::path::Path;

use clap::{Arg, Command};

use super::groups::GROUPS;
use crate::exit;

const PAGE: &str = "docs/operate/cli.md";
const HEAD: &str = "# Command reference

This page describes every `hansard` command. `hansard help COMMAND` prints the same information in a terminal.
The options of nodes, routers and workers can also be set in a file or in the environment: see [Settings](settings.md).

`make gen` generates this page from the help texts. Do not edit it by hand.";

/// Escapes the characters that Markdown would interpret, outside code spans.
fn markdown(text: &str) -> String {
    let escape = |(at, part): (usize, &str)| match at % 2 {
        0 => part.replace('<', "&lt;").replace('*', "\\*").replace("--", "\\-\\-"),
        _ => part.to_owned(),
    };
    text.split('`').enumerate().map(escape).collect::<Vec<_>>().join("`")
}

fn list_item(argument: &Arg) -> String {
    let help = argument.get_long_help().or(argument.get_help()).unwrap().to_string().replace("\n\n", " ");
    let mut lines = vec![format!("- `{argument}`: {}.", markdown(help.trim_end_matches('.')))];
    if let Some(variable) = argument.get_env() {
        lines.push(format!("  Environment variable: `{}`.", variable.to_string_lossy()));
    }
    if argument.get_action().takes_values() {
        let defaults: Vec<_> = argument.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
        let default = defaults.join(",");
        if !default.is_empty() && !argument.is_hide_default_value_set() {
            lines.push(format!("  Default: `{default}`."));
        }
        for value in argument.get_possible_values() {
            if let Some(help) = value.get_help() {
                lines.push(format!("  - `{}`: {}", value.get_name(), markdown(&help.to_string())));
            } else if !["true", "false"].contains(&value.get_name()) {
                lines.push(format!("  - `{}`", value.get_name()));
            }
        }
    }
    lines.join("\n")
}

/// Adds the sections for a command and its subcommands. Options in `common` are listed by name only.
fn describe(blocks: &mut Vec<String>, parent: &str, command: &Command, common: &[String]) {
    let path = format!("{parent} {}", command.get_name());
    blocks.push(format!("{} `{path}`", if parent == "hansard" { "###" } else { "####" }));
    let about = command.get_long_about().or(command.get_about()).unwrap().to_string();
    for paragraph in about.split("\n\n") {
        let text = format!("{}.", markdown(paragraph.trim_end_matches('.')));
        blocks.push(match text.strip_prefix("WARNING: ").and_then(|warning| warning.split_at_checked(1)) {
            Some((first, rest)) => format!("> [!WARNING]\n> {}{rest}", first.to_uppercase()),
            None => text.clone(),
        });
    }
    blocks.push(format!("```text\n{}\n```", command.clone().render_usage()));

    let (mut items, mut shared) = (Vec::new(), Vec::new());
    for argument in command.get_arguments().filter(|argument| !argument.is_hide_set() && argument.get_id() != "help") {
        let item = list_item(argument);
        if common.contains(&item) {
            shared.push(format!("`--{}`", argument.get_long().unwrap()));
        } else {
            items.push(item);
        }
    }
    if !shared.is_empty() {
        items.push(format!("- [Common options](#common-options): {}.", shared.join(", ")));
    }
    if !items.is_empty() {
        blocks.push(items.join("\n"));
    }
    blocks.extend(command.get_after_help().map(|help| format!("```text\n{help}\n```")));
    for child in command.get_subcommands().filter(|child| !child.is_hide_set() && child.get_name() != "help") {
        describe(blocks, &path, child, common);
    }
}

#[test]
fn the_command_reference_is_up_to_date() {
    let mut root = super::command();
    root.build();
    let arguments = root.find_subcommand("send").unwrap().get_arguments();
    let common: Vec<String> = arguments.filter(|argument| argument.is_global_set()).map(list_item).collect();
    let mut blocks = vec![HEAD.to_owned()];
    for (heading, names) in GROUPS {
        let links: Vec<String> = names.split(' ').map(|name| format!("[`{name}`](#hansard-{name})")).collect();
        blocks.push(format!("**{heading}:**\n{}", links.join(",\n")));
    }
    blocks.push("## Common options\n\nCommands that connect to a router accept these options.".to_owned());
    blocks.push(common.join("\n"));
    blocks.push(format!("## Exit codes\n\n```text\n{}\n```", exit::HELP));
    for (heading, names) in GROUPS {
        blocks.push(format!("## {heading}"));
        for name in names.split(' ') {
            describe(&mut blocks, "hansard", root.find_subcommand(name).unwrap(), &common);
        }
    }
    let page = blocks.join("\n\n") + "\n";
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join(PAGE);
    if std::env::var_os("HANSARD_GEN").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    assert!(std::fs::read_to_string(&path).unwrap_or_default() == page, "{PAGE} is not up to date: run `make gen`");
}
