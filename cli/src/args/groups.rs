//! Lists the top-level commands under headings by audience. clap itself has only one heading for subcommands.

use clap::Command;

/// Help wraps at the width of the terminal, up to this many columns.
pub(super) const MAX_WIDTH: usize = 110;

/// Each heading with its commands, separated by spaces, in the order in which help shows them.
pub(super) const GROUPS: [(&str, &str); 6] = [
    ("For users (sending)", "send reply quote forward edit redact react pin scheduled confirm confirmations call"),
    (
        "For users (reading)",
        "history tail search unread read mark-unread inbox mentions thread threads pins reactions file save saved",
    ),
    ("For users (rooms and colleagues)", "room dm directory contact group avatar emoji"),
    ("For administrators and compliance staff", "people token operator policy audit import"),
    ("For cluster operators", "node router worker cluster backup recover recover-office key kubernetes debug"),
    ("For developers", "hook dev load proto completions"),
];

/// Replaces the flat list of commands in the top-level help.
pub(super) fn apply(root: Command) -> Command {
    let header = *root.get_styles().get_header();
    let mut lines = vec!["{about-with-newline}\n{usage-heading} {usage}".to_owned()];
    for (heading, names) in GROUPS {
        lines.push(format!("\n{header}{heading}:{header:#}"));
        lines.push(listing(&root, names).render_help().ansi().to_string().trim_end().to_owned());
    }
    lines.push("\nRun `hansard help COMMAND` for details and examples.".to_owned());
    lines.push(format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}"));
    root.help_template(lines.join("\n"))
}

/// Returns a command whose help lists only the subcommands `names` of `root`, so that clap aligns and wraps them.
fn listing(root: &Command, names: &'static str) -> Command {
    let summary = |name: &'static str| Some(Command::new(name).about(root.find_subcommand(name)?.get_about()?.clone()));
    Command::new("group")
        .subcommands(names.split(' ').filter_map(summary))
        .disable_help_subcommand(true)
        .max_term_width(MAX_WIDTH)
        .help_template("{subcommands}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::command;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let root = command();
        let mut commands: Vec<&str> = root.get_subcommands().map(Command::get_name).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        commands.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }

    #[test]
    fn help_wraps_at_the_terminal_width() {
        let root = command();
        let node = root.find_subcommand("node").unwrap().clone();
        for page in [listing(&root, GROUPS[0].1), node] {
            let help = page.term_width(80).render_long_help().to_string();
            assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
        }
    }

    #[test]
    fn help_lists_each_command_under_its_heading() {
        let help = command().render_help().to_string();
        for (heading, names) in GROUPS {
            let section = help.split("\n\n").find(|section| section.starts_with(heading)).expect(heading);
            let rows = section.lines().skip(1).filter(|line| !line.starts_with("   "));
            let listed: Vec<&str> = rows.filter_map(|line| line.split_whitespace().next()).collect();
            assert_eq!(listed.join(" "), names);
        }
        assert!(help.contains("--version") && help.contains("Exit codes:"), "{help}");
    }
}
