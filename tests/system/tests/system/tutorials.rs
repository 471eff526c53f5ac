//! Runs the tutorials for administration, offices, load tests and contributors. `manual`, `http` and `comply_tutorial`
//! run the others.

use std::{
    fs,
    path::Path,
    process::{Command, Output},
};

use crate::harness::{Cluster, binary, eventually, repository_root};
use crate::manual::commands;

/// The exit status of a load test that finished but did not pass.
const NOT_PASSED: i32 = 99;

fn read(path: &str) -> String {
    fs::read_to_string(repository_root().join(path)).expect(path)
}

fn between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    page.split_once(start).expect(start).1.split_once(end).expect(end).0
}

/// Runs a script with the binary under test on the `PATH`.
fn try_run(folder: &Path, script: &str) -> Output {
    let programs = Path::new(binary()).parent().unwrap().display();
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(folder).env_clear().env("PATH", format!("{programs}:/usr/bin:/bin"));
    shell.output().unwrap()
}

fn run(folder: &Path, script: &str) -> String {
    let output = try_run(folder, script);
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

// Promise manual-works.
#[test]
fn administer_tutorial_has_valid_settings_and_creates_a_scim_token() {
    let page = read("docs/administer/tutorial.md");
    let [check_config, restart, create_bot, create_token] = <[String; 4]>::try_from(commands(&page)).unwrap();
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-files"]);
    cluster.wait_applied();
    let data = cluster.data();
    let folder = data.parent().unwrap();

    // The router is configured as the Debian package installs it. `--check-config` opens no connections.
    run(folder, &format!("'{}/deploy/k8s/make-secrets.sh' etc chat.example.com", repository_root().display()));
    let packaged = read("deploy/debian/router.toml").replace("#nodes", "nodes");
    let settings = format!("{packaged}{}", between(&page, "```toml\n", "```"));
    let etc = format!("{}/etc", folder.display());
    fs::write(folder.join("etc/router.toml"), settings.replace("/etc/hansard", &etc)).unwrap();
    fs::write(folder.join("etc/oidc-secret"), "secret\n").unwrap();
    run(folder, &check_config.strip_prefix("sudo -u hansard ").unwrap().replace("/etc/hansard", &etc));
    let unit = restart.strip_prefix("sudo systemctl restart ").unwrap();
    assert!(read(&format!("deploy/debian/{unit}.service")).contains("/etc/hansard/router.toml"));

    let as_operator = |command: &str| run(folder, &format!("eval \"$(hansard dev env alice)\"\n{command}"));
    let table = as_operator(&create_bot);
    let bot = table.lines().nth(1).and_then(|row| row.split_whitespace().next()).expect(&table);
    let token = as_operator(&create_token.replace("BOT", bot));
    cluster.wait_applied();
    let scim = between(&page, "*Tenant URL* to `https://chat.example.com", "`");
    let router = &cluster.ready.routers[0].url;
    let users = run(folder, &format!("curl -fsS -H 'Authorization: Bearer {}' {router}{scim}/Users", token.trim()));
    assert!(users.contains("ListResponse"), "{users}");
}

// Promise manual-works.
#[tokio::test]
async fn offices_tutorial_loses_no_message_in_its_partitions() {
    // The harness puts the cluster in the default directory.
    let commands = commands(&read("docs/operate/offices/tutorial.md").replace(" --data data/offices", ""));
    let (start, steps) = commands.split_first().unwrap();
    let options: Vec<&str> = start.strip_prefix("hansard dev ").unwrap().split(' ').collect();
    let cluster = Cluster::start(&options);
    cluster.wait_applied();
    let data = cluster.data();
    let folder = data.parent().unwrap();

    let (mut sign_in, mut printed) = ("", String::new());
    for step in steps {
        if step.starts_with("eval ") {
            sign_in = step.as_str();
        } else if step.starts_with("hansard dev ") {
            printed.push_str(&run(folder, step));
        } else {
            // The reader waits until the office has detected the partition.
            eventually(&format!("`{step}` succeeds"), || {
                let output = try_run(folder, &format!("{sign_in}\n{step} 2>&1"));
                printed.push_str(&String::from_utf8_lossy(&output.stdout));
                output.status.success()
            })
            .await;
        }
    }
    assert_eq!(printed.matches(" 0 lost, 0 duplicated, 0 reordered").count(), 2, "{printed}");
    for expected in ["this change is provisional", "created the room launch", "hansard cluster failover bangalore"] {
        assert!(printed.contains(expected), "{expected:?} is missing in:\n{printed}");
    }
}

/// Reduces a load test to a few users and seconds on one node.
fn scaled_down(command: &str) -> String {
    let mut words: Vec<&str> = command.split(' ').collect();
    for (flag, value) in [("--count", "40"), ("--duration", "2s")] {
        let at = words.iter().position(|&word| word == flag).expect(flag);
        words[at + 1] = value;
    }
    format!("{} --nodes 1 --shards 2", words.join(" "))
}

// Promise manual-works.
#[test]
fn load_test_tutorial_writes_both_reports() {
    let page = read("docs/load-test/first-test.md");
    // Load tests refuse in-memory filesystems, and the default temporary directory may be on one.
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let folder = dir.path();
    for command in commands(&page) {
        if command.starts_with("hansard load users ") {
            let output = try_run(folder, &scaled_down(&command));
            // As the page says, a busy machine can miss the latency thresholds.
            assert!(matches!(output.status.code(), Some(0 | NOT_PASSED)), "{command}: {output:?}");
        } else {
            run(folder, &command);
        }
    }
    let written = |name: &str| fs::read_to_string(folder.join(name)).expect(name);
    let results: serde_json::Value = serde_json::from_str(&written("run.json")).unwrap();
    for kind in ["lost", "doubled", "reordered", "holes", "forbidden"] {
        assert_eq!(results["correctness"][kind]["count"], 0, "{kind}");
    }
    assert!(written("ours.toml").contains("think = \"5s\""));
    for report in ["first.html", "run.html"] {
        for section in ["Correctness", "Thresholds", "Load generator"] {
            assert!(written(report).contains(section), "{report} has no section {section}");
        }
    }
}

/// Commands that compile or commit are not run, but what they name must exist. This test must also pass for a reader
/// who has made the tutorial's change.
#[test]
fn first_change_tutorial_matches_the_source() {
    let page = read("docs/contribute/first-change.md");
    let root = repository_root();
    let source = between(&page, "The message is in `", "`");
    let tests = between(&page, "Add this test to the end of `", "`");
    let (before, after) = between(&page, "change `", "`.").split_once("` to `").unwrap();
    assert!(read(source).contains(before) || read(source).contains(after), "{source} lacks {before}");
    assert!(read(tests).contains(between(&page, "let error = ", ";")), "no test in {tests} makes the same call");

    let blocks = page.split("```sh\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    for line in blocks.flat_map(str::lines) {
        let words: Vec<&str> = line.split(' ').collect();
        match words.as_slice() {
            ["make", targets @ ..] => {
                let makefile = read("Makefile");
                assert!(targets.iter().all(|target| makefile.contains(&format!("\n{target}:"))), "{line}");
            }
            ["target/release/hansard", args @ ..] => {
                let output = try_run(root, &format!("hansard {}", args.join(" ")));
                let error = String::from_utf8_lossy(&output.stderr);
                assert!(!output.status.success() && error.contains(between(&page, "fails with `", "`")), "{error}");
            }
            ["cargo", "test", "-p", package, "--lib", module] => {
                let (folder, file) = tests.split_once("/src/").unwrap();
                assert!(read(&format!("{folder}/Cargo.toml")).contains(&format!("name = \"{package}\"")), "{line}");
                assert_eq!(format!("{}tests.rs", module.replace("::", "/")), file);
            }
            ["git", "grep", .., folder] => {
                assert!(source.starts_with(*folder) && read(source).contains(between(line, "'", "'")), "{line}");
            }
            ["git", "switch" | "commit", ..] => {}
            _ => panic!("no check covers `{line}`"),
        }
    }
}
