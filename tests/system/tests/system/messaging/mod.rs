//! The messaging features of docs/use/command-line.md, tested through the CLI.

mod calls;
mod colleagues;
mod confirmations;
mod drafts;
mod manual;
mod messages;
mod record;
mod rooms;
mod rules;
mod scheduled;

use std::process::Output;

use serde_json::Value;

use crate::caller::{Caller, text};
use crate::harness::{Cluster, hansard, repository_root, request_id, shared};

pub(crate) fn picture() -> String {
    repository_root().join("web/test/pictures/cluster-phone.png").display().to_string()
}

/// A user who runs CLI commands. `Display` prints the user's name.
struct User {
    name: String,
    api: Caller,
}

impl std::fmt::Display for User {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name)
    }
}

/// Creates users with unique names in the shared cluster.
fn new_users<const N: usize>(names: [&str; N]) -> [User; N] {
    names.map(|name| User::new(shared(), &format!("{name}-{}", request_id())))
}

impl User {
    fn new(cluster: &Cluster, name: &str) -> User {
        User { name: name.to_owned(), api: Caller::new(cluster, name) }
    }

    fn try_run(&self, line: &str) -> Output {
        let mut command = hansard();
        command.env("HANSARD_ROUTER", &self.api.router.grpc).env("HANSARD_TOKEN", &self.api.token);
        command.args(shlex::split(line).unwrap()).output().unwrap()
    }

    #[track_caller]
    fn run(&self, line: &str) -> String {
        let output = self.try_run(line);
        assert!(output.status.success(), "{self}: {line}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    #[track_caller]
    fn refused(&self, line: &str, why: &str) {
        let output = self.try_run(line);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && stderr.contains(why), "{self}: {line}: not {why}: {output:?}");
    }

    #[track_caller]
    fn json(&self, line: &str) -> Vec<Value> {
        self.run(&format!("{line} --output json")).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// Runs a command, and returns the seq of the entry that it creates.
    #[track_caller]
    fn seq(&self, line: &str) -> String {
        text(&self.json(line)[0]["seq"])
    }

    /// Asserts that a command's output contains all of `present` and none of `absent`.
    #[track_caller]
    fn sees(&self, line: &str, present: &[&str], absent: &[&str]) {
        assert_has(&self.run(line), present, absent);
    }

    fn room(&self, name: &str, members: &[&User]) -> String {
        self.api.room(name, "PRIVATE", &members.iter().map(|member| &member.api).collect::<Vec<_>>())
    }
}

#[track_caller]
fn assert_has(text: &str, present: &[&str], absent: &[&str]) {
    for words in present {
        assert!(text.contains(words), "{words:?} is missing in:\n{text}");
    }
    for words in absent {
        assert!(!text.contains(words), "{words:?} is in:\n{text}");
    }
}
