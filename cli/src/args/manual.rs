//! Generates the command reference from the help texts, and checks the hand-written page that it continues.

use std::{env, fs};

use clap::{Arg, Command};

use super::groups::GROUPS;
use crate::exit;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/operate/cli.md");
/// The environment variable that names a file for the reference. `make docs` sets it.
const DESTINATION: &str = "HANSARD_COMMAND_REFERENCE";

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

/// Adds the sections for a command and its subcommands. It leaves out the list items in `common`.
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

    let arguments = command.get_arguments().filter(|argument| !argument.is_hide_set() && argument.get_id() != "help");
    let items: Vec<String> = arguments.map(list_item).filter(|item| !common.contains(item)).collect();
    if !items.is_empty() {
        blocks.push(items.join("\n"));
    }
    blocks.extend(command.get_after_help().map(|help| format!("```text\n{help}\n```")));
    for child in subcommands(command) {
        describe(blocks, &path, child, common);
    }
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|child| !child.is_hide_set() && child.get_name() != "help")
}

/// Returns the options of the commands that connect to a router.
fn common_options(root: &Command) -> impl Iterator<Item = &Arg> {
    root.find_subcommand("send").unwrap().get_arguments().filter(|argument| argument.is_global_set())
}

fn reference(root: &Command) -> String {
    let common: Vec<String> = common_options(root).map(list_item).collect();
    let mut blocks = Vec::new();
    for (heading, names) in GROUPS {
        let links: Vec<String> = names.split(' ').map(|name| format!("[`{name}`](#hansard-{name})")).collect();
        blocks.push(format!("## {heading}\n\n{}", links.join(",\n")));
        for name in names.split(' ') {
            describe(&mut blocks, "hansard", root.find_subcommand(name).unwrap(), &common);
        }
    }
    blocks.join("\n\n") + "\n"
}

fn built_command() -> Command {
    let mut root = super::command();
    root.build();
    root
}

#[test]
fn command_reference_covers_every_command() {
    fn check(reference: &str, parent: &str, command: &Command) {
        for child in subcommands(command) {
            let path = format!("{parent} {}", child.get_name());
            assert!(reference.contains(&format!("### `{path}`\n")), "the reference lacks {path}");
            check(reference, &path, child);
        }
    }
    let root = built_command();
    let reference = reference(&root);
    check(&reference, "hansard", &root);
    if let Some(path) = env::var_os(DESTINATION) {
        fs::write(path, reference).unwrap();
    }
}

/// mdBook would hide such text as an HTML tag. An unpaired backtick in a help text can cause it.
#[test]
fn command_reference_has_angle_brackets_only_in_code() {
    let reference = reference(&built_command());
    for line in reference.split("```").step_by(2).flat_map(str::lines) {
        assert!(line.split('`').step_by(2).all(|text| !text.contains('<')), "{line}");
    }
}

#[test]
fn page_lists_common_options_and_exit_codes() {
    let page = fs::read_to_string(PAGE).unwrap();
    for option in common_options(&built_command()) {
        let variable = option.get_env().map(|name| format!(" `{}`", name.to_string_lossy())).unwrap_or_default();
        let row = format!("| `{option}` |{variable} |");
        assert!(page.contains(&row), "{PAGE} lacks the row {row}");
    }
    assert!(page.contains(exit::HELP), "{PAGE} lacks the current exit codes:\n{}", exit::HELP);
}
