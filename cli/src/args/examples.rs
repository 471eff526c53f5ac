//! The examples at the end of each command's help.

use clap::Command;

/// Pairs of a description and a command line. Help shows each example for its command and that command's parents.
const EXAMPLES: &[(&str, &str)] = &[
    ("Send a message", "hansard send general 'Hello, Denver'"),
    (
        "Attach a file and mention a user",
        "hansard send general 'Please review' --file plan.pdf --mention bob@example.com",
    ),
    ("Send a message in two hours", "hansard send general 'Time for the stand-up' --at 2h"),
    ("Reply to message 42", "hansard reply general 42 Agreed"),
    ("Correct message 42", "hansard edit general 42 'The meeting is at 10:00'"),
    ("Delete message 42", "hansard redact general 42 --reason 'wrong room'"),
    ("Show the last 20 events", "hansard history general --limit 20"),
    ("Print the events after number 100 as JSON", "hansard history general --after 100 --output json"),
    ("Follow new messages only", "hansard tail general --from now"),
    ("Find Ann's messages about deployments in one room", "hansard search 'deploy*' from:ann in:ops"),
    ("Download the file attached to message 42", "hansard file get general 42 --to plan.pdf"),
    ("Create a public room", "hansard room create ops --public --topic 'Production incidents'"),
    ("Add a member", "hansard room invite ops bob@example.com"),
    ("Open a direct message", "hansard dm bob@example.com"),
    ("Open a group DM", "hansard dm bob@example.com carol@example.com"),
    ("Set your avatar", "hansard avatar set photo.jpg"),
    ("Create an incoming webhook, and print its URL", "hansard hook create ops Alertmanager"),
    ("Add the command /deploy", "hansard hook create ops Deployer --url https://ci.example.com/chat --command deploy"),
    ("Replace a URL that has leaked", "hansard hook rotate ops Alertmanager"),
    ("Invite a user", "hansard people invite 'Dana Ortiz' --email dana@example.com --url https://chat.example.com"),
    ("Deactivate an account", "hansard people lock dana@example.com"),
    ("Create a token for a script", "hansard token create 'build alerts' --ttl 30d"),
    ("Revoke all of a user's tokens", "hansard token revoke --person bob@example.com"),
    ("Write the file for the routers' jwks setting", "hansard token keys signing.key > jwks.json"),
    ("List pending approval requests", "hansard operator acts --open"),
    ("Approve request 7", "hansard operator approve 7"),
    ("Suspend a compromised account", "hansard operator cut bob@example.com --reason 'stolen laptop'"),
    ("Save the active policy for editing", "hansard policy show > policy.toml"),
    ("Validate the edited policy", "hansard policy check policy.toml"),
    ("Test a policy against the last 90 days", "hansard policy dry-run policy.toml --days 90 --config worker.toml"),
    ("Submit a policy for approval", "hansard policy propose policy.toml"),
    ("Open a case", "hansard audit case open 2026-14 'Complaint of 3 March'"),
    (
        "Let Dana audit Ann's conversations",
        "hansard audit scope give dana@example.com --case 2026-14 --person ann@example.com --life 14d",
    ),
    ("Place a legal hold", "hansard audit hold place --case 2026-14 --reason litigation --person ann@example.com"),
    ("Retain messages for seven years by default", "hansard audit retention set 2557d"),
    ("Export a collection", "hansard audit export --collection offer --folder ./offer --case 2026-14 --reason court"),
    ("Verify an export against trusted keys", "hansard audit verify ./offer --known keys.txt"),
    ("Download the files of a Slack export", "hansard import fetch export.zip --files ./files"),
    ("See what an import would do", "hansard import check export.zip --files ./files"),
    ("Request the import", "hansard import request export.zip --files ./files"),
    ("Run it, after a second operator has approved", "hansard import export.zip --files ./files"),
    ("Run a node", "hansard node --config /etc/hansard/node.toml"),
    ("Validate the settings without starting", "hansard node --config /etc/hansard/node.toml --check-config"),
    ("Inspect a node of a development cluster", "hansard node status --data data/node1"),
    ("Run a router", "hansard router --config /etc/hansard/router.toml"),
    ("Export the entire audit log", "hansard worker export --config worker.toml --folder ./export"),
    ("Back up every minute", "hansard worker backup --config worker.toml --store /mnt/backups --every 1m"),
    ("Check the cluster's health", "hansard cluster status"),
    ("Activate a new node", "hansard cluster join node4"),
    ("Replace a node that has lost its disk", "hansard cluster replace node2"),
    ("Remove two nodes permanently", "hansard cluster decommission node4 node5 --wait"),
    ("Give an office three shards and a 12-hour lease", "hansard cluster office set bangalore --shards 3 --lease 12h"),
    ("Request the failover of a destroyed office", "hansard cluster failover bangalore"),
    ("Take a backup", "hansard backup create --config worker.toml --store /mnt/backups"),
    ("Test the latest backup", "hansard backup verify --store /mnt/backups"),
    (
        "Plan a restore on two nodes",
        "hansard backup plan --store /mnt/backups --node node1,boston,node1:7400 --node node2,denver,node2:7400",
    ),
    (
        "Restore the latest backup",
        "hansard backup restore --store /mnt/backups --config node.toml --by 'Ann Smith' --by 'Bob Jones'",
    ),
    (
        "Restore shard 4 on a stopped node",
        "hansard backup restore-shard 4 --store /mnt/backups --config node.toml --by Ann --by Bob",
    ),
    ("Report what would be lost", "hansard recover ./old-node2 --config node.toml --by 'Ann Smith' --by 'Bob Jones'"),
    (
        "Proceed, with the code that the first run printed",
        "hansard recover ./old-node2 --config node.toml --by 'Ann Smith' --by 'Bob Jones' --accept CODE",
    ),
    ("Recover messages from two disks", "hansard recover-office ./old-node3 ./old-node6 --config node.toml"),
    ("Create a cluster key", "hansard key make cluster.key"),
    ("Make a passphrase-protected copy", "hansard key escrow cluster.key cluster.escrow"),
    ("Collect a support bundle", "hansard debug bundle --data data/node1 --log data/logs/node1.log > bundle.json"),
    ("Start three nodes and two routers", "hansard dev"),
    ("Simulate a crash", "hansard dev kill node2"),
    ("Start three simulated offices", "hansard dev --offices --data ./offices"),
    ("Isolate one office", "hansard dev partition bangalore --data ./offices"),
    ("Run simulated users against a development cluster", "hansard load users --dev"),
    ("Find the largest number of active users", "hansard load users --dev --scenario peak-hour --find-limit"),
    ("Fail if a run is over 10% worse than an earlier one", "hansard load compare old.json new.json --tolerance 10%"),
    ("Write the .proto files", "hansard proto export ./proto"),
    ("Install completions for Bash", "hansard completions bash > ~/.local/share/bash-completion/completions/hansard"),
];

pub(super) fn apply(mut root: Command) -> Command {
    for (description, line) in EXAMPLES {
        let path: Vec<&str> = line.split(' ').skip(1).collect();
        append(&mut root, &path, &format!("  # {description}\n  {line}"));
    }
    root
}

fn append(parent: &mut Command, path: &[&str], example: &str) {
    let Some(command) = path.first().and_then(|name| parent.find_subcommand_mut(name)) else { return };
    let help = match command.get_after_help().map(ToString::to_string) {
        Some(before) if before.contains("Examples:") => format!("{before}\n\n{example}"),
        Some(before) => format!("{before}\n\nExamples:\n{example}"),
        None => format!("Examples:\n{example}"),
    };
    // clap wraps `{after-help}`, and a wrapped command cannot be pasted. It does not wrap a template's literal text.
    let template = format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{{all-args}}\n\n{help}");
    *command = std::mem::take(command).help_template(template).after_help(help);
    append(command, &path[1..], example);
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::args::{Cli, command};

    #[test]
    fn every_example_parses_and_appears_in_help() {
        let root = command();
        for (_, line) in EXAMPLES {
            let words = shlex::split(line).unwrap();
            if let Err(error) = Cli::try_parse_from(words.iter().take_while(|word| word.as_str() != ">")) {
                panic!("{line}\n{error}");
            }
            let help = root.find_subcommand(&words[1]).unwrap().clone().term_width(60).render_help().to_string();
            assert!(help.contains(line), "{line}\n{help}");
        }
    }
}
