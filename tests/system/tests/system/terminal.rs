//! CLI usability: name resolution, human-readable output, hints, and configuration errors.

use std::{
    io::Read,
    path::Path,
    process::{Command, Output, Stdio},
};

use serde_json::Value;

use crate::harness::{Cluster, binary, hansard, shared};

fn stderr_text(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Creates a room, and returns its id as a shell would capture it.
fn create(cluster: &Cluster, name: &str) -> String {
    cluster.run("alice", 0, &["room", "create", name]).trim().to_owned()
}

#[test]
fn unknown_user_can_be_invited_and_typos_get_a_hint() {
    let cluster = shared();
    let room = create(cluster, "invitations");
    assert!(cluster.run("alice", 0, &["people"]).contains("bob"), "the people of a cluster are known from the start");
    let invite = |person: &str, more: &[&str]| {
        let mut args = vec!["room", "invite", &room, person];
        args.extend(more);
        cluster.try_run("alice", 0, &args)
    };
    let refused = invite("alicee", &["--known"]);
    assert_eq!(refused.status.code(), Some(6));
    assert!(stderr_text(&refused).contains("did you mean \"alice\""), "{}", stderr_text(&refused));
    assert!(!cluster.run("alice", 0, &["people"]).contains("alicee"));
    let taken = invite("bobby", &[]);
    assert!(
        taken.status.success() && stderr_text(&taken).contains("\"bobby\" has never signed in"),
        "{}",
        stderr_text(&taken)
    );
    assert_eq!(stderr_text(&invite("bob", &["--known"])), "");
}

// Promise bad-input-is-refused.
#[test]
fn room_and_user_names_match_in_composed_and_decomposed_unicode() {
    let cluster = shared();
    let room = create(cluster, "Caf\u{e9}");
    cluster.run("Zo\u{eb}", 0, &["room", "list"]);
    let invited = cluster.try_run("alice", 0, &["room", "invite", "Cafe\u{301}", "Zoe\u{308}", "--known"]);
    assert!(invited.status.success(), "{}", stderr_text(&invited));
    assert!(cluster.run("Zo\u{eb}", 1, &["room", "list"]).contains(&room));
    // A user who signs in later matches by the composed form, which token issuers use.
    cluster.run("alice", 0, &["room", "invite", &room, "Rene\u{301}"]);
    assert!(cluster.run("Ren\u{e9}", 0, &["room", "list"]).contains(&room));
}

#[test]
fn commands_accept_the_names_and_seqs_that_tables_show() {
    let cluster = shared();
    let room = create(cluster, "next steps");
    assert_eq!(room.len(), 32, "only the id is printed: {room}");
    cluster.run("alice", 0, &["room", "invite", "next steps", "bob"]);
    cluster.run("alice", 0, &["send", "next steps", "first"]);
    cluster.run("alice", 0, &["edit", "next steps", "3", "second"]);
    let tail = cluster.run("bob", 1, &["tail", "next steps", "--count", "2"]);
    let line = tail.lines().last().unwrap();
    assert!(line.starts_with("    3 ") && line.contains("alice"), "{tail}");
    let unread = cluster.run("bob", 1, &["unread", "next steps"]);
    assert!(unread.lines().nth(1).unwrap().ends_with("next steps"), "{unread}");
    let direct = cluster.run("alice", 0, &["dm", "bob"]);
    let rooms = cluster.run("alice", 0, &["room", "list"]);
    let row = rooms.lines().find(|row| row.contains(direct.trim())).unwrap();
    assert_eq!(row.split_whitespace().nth(1), Some("bob"), "{rooms}");
    cluster.run("alice", 0, &["send", "bob", "between us"]);
    let missing = cluster.try_run("alice", 0, &["send", "next stepps", "x"]);
    assert!(
        missing.status.code() == Some(3) && stderr_text(&missing).contains("\"next steps\"?"),
        "{}",
        stderr_text(&missing)
    );
    create(cluster, "next steps");
    let ambiguous = cluster.try_run("alice", 0, &["send", "next steps", "x"]);
    assert!(
        ambiguous.status.code() == Some(2) && stderr_text(&ambiguous).contains(&room),
        "{}",
        stderr_text(&ambiguous)
    );
    create(cluster, "closed house");
    assert_eq!(cluster.try_run("bob", 0, &["room", "join", "closed house"]).status.code(), Some(3));
    cluster.run("alice", 0, &["room", "create", "open house", "--public"]);
    cluster.run("bob", 0, &["room", "join", "open house"]);
}

#[test]
fn history_table_shows_newest_messages_with_edits_applied() {
    let cluster = shared();
    let room = create(cluster, "minutes");
    for text in ["one", "two", "three"] {
        cluster.run("alice", 0, &["send", "minutes", text]);
    }
    cluster.run("alice", 0, &["edit", "minutes", "4", "two and a half"]);
    let history = |args: &[&str]| {
        let mut command = cluster.command("alice", 0, &["history", "minutes"]);
        let output = command.args(args).env("TZ", "IST-5:30").output().unwrap();
        (String::from_utf8(output.stdout.clone()).unwrap(), stderr_text(&output))
    };
    let (newest, more) = history(&["--limit", "2"]);
    assert_eq!(newest.lines().count(), 2);
    assert!(newest.contains("alice  two and a half (edited in 5)") && !newest.contains("three"), "{newest}");
    assert!(more.contains("hansard history minutes --before 4 --limit 2"), "{more}");
    let (older, _) = history(&["--before", "4"]);
    assert!(older.lines().last().unwrap().contains("two"), "{older}");
    let json = cluster.run("alice", 0, &["history", &room, "--limit", "3", "--output", "json"]);
    let events: Vec<Value> = json.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!((&events[0]["seq"], &events[2]["text"]), (&"1".into(), &"two".into()));
    // Times are shown in the user's time zone, whose minutes are 30 ahead of UTC's.
    let minute = |time: &str, at: usize| time[at..at + 2].parse::<u32>().unwrap();
    let (all, none) = history(&["--after", "0"]);
    assert_eq!((minute(events[0]["time"].as_str().unwrap(), 14) + 30) % 60, minute(all.lines().next().unwrap(), 20));
    assert_eq!(none, "");
}

#[test]
fn commands_succeed_silently_when_stdout_is_closed() {
    let cluster = shared();
    let room = create(cluster, "long");
    let lines: String = (0..20).map(|n| format!("line {n}\n")).collect();
    let input = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(input.path(), lines).unwrap();
    let config = cluster.data().join("dev/node1.toml");
    let config = config.to_str().unwrap();
    for args in [
        &["history", &room][..],
        &["room", "list", "--output", "json"],
        &["send", &room, "-"],
        &["completions", "bash"],
        &["node", "--check-config", "--config", config],
        &["dev", "env", "alice", "--data", cluster.data().to_str().unwrap()],
    ] {
        let mut command = cluster.command("alice", 0, args);
        if args[0] == "node" {
            command.env_remove("HANSARD_ROUTER").env_remove("HANSARD_TOKEN");
        }
        let stdin = std::fs::File::open(input.path()).unwrap();
        let mut child = command.stdin(stdin).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        drop(child.stdout.take());
        let mut error = String::new();
        child.stderr.take().unwrap().read_to_string(&mut error).unwrap();
        assert!(child.wait().unwrap().success() && error.is_empty(), "{args:?}: {error}");
    }
    assert!(cluster.run("alice", 1, &["history", &room]).contains("line 19"), "the remaining lines are still sent");
}

/// Encodes text as a Windows shell writes it to a file: UTF-16LE with a byte order mark.
fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

// Promise bad-input-is-refused: Settings, tokens, keys and certificates are also read in the encodings that Windows
// uses.
#[test]
fn token_policy_and_settings_files_are_accepted_in_utf16_or_with_a_bom() {
    let cluster = shared();
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name);
    let token = cluster.token("alice");
    for (name, bytes) in [("mark", format!("\u{feff}{token}\r\n").into_bytes()), ("utf16", utf16(&token))] {
        std::fs::write(path(name), bytes).unwrap();
        let mut command = cluster.command("alice", 0, &["room", "list", "--token-file"]);
        let output = command.arg(path(name)).env_remove("HANSARD_TOKEN").output().unwrap();
        assert!(output.status.success(), "{name}: {}", stderr_text(&output));
    }
    let policy = "[[wall]]\r\nname = \"Büro\"\r\nbetween = [\"DMZ\"]\r\nand = [\"Outside\"]\r\n";
    let latin1: Vec<u8> = policy.chars().map(|character| character as u8).collect();
    for (bytes, is_read) in [(utf16(policy), true), (format!("\u{feff}{policy}").into_bytes(), true), (latin1, false)] {
        std::fs::write(path("book"), bytes).unwrap();
        let output = cluster.command("alice", 0, &["policy", "check"]).arg(path("book")).output().unwrap();
        assert_eq!(output.status.success(), is_read, "{}", stderr_text(&output));
        assert!(is_read || stderr_text(&output).contains("save it as UTF-8"), "{}", stderr_text(&output));
    }
    for name in ["node1", "router1"] {
        let settings = std::fs::read_to_string(cluster.data().join(format!("dev/{name}.toml"))).unwrap();
        std::fs::write(path(name), utf16(&settings)).unwrap();
        let (code, effective) = check(&name[..name.len() - 1], &path(name), &[]);
        assert_eq!(code, Some(0), "{effective}");
        assert!(effective.contains(&format!("name = \"{name}\"")), "{effective}");
        // The output is itself a valid settings file with the same values.
        std::fs::write(path(name), &effective).unwrap();
        assert_eq!(check(&name[..name.len() - 1], &path(name), &[]), (Some(0), effective));
    }
}

/// Runs `--check-config`, and returns the exit code and the output.
fn check(server: &str, config: &Path, args: &[&str]) -> (Option<i32>, String) {
    let output = hansard().args([server, "--check-config", "--config"]).arg(config).args(args).output().unwrap();
    (output.status.code(), String::from_utf8(output.stdout.clone()).unwrap() + &stderr_text(&output))
}

// Promise faults-are-visible: Settings of the wrong type, and missing, mismatched or expired certificates, are reported
// before startup.
#[test]
fn check_config_reports_unusable_settings() {
    let cluster = shared();
    let dev = cluster.data().join("dev");
    let other = dev.join("node2.key");
    for (server, args, expected) in [
        ("node", &["--tls-cert", "/nowhere/cert.pem"][..], "/nowhere/cert.pem"),
        ("node", &["--tls-key", other.to_str().unwrap()], "key belongs to the certificate"),
        ("router", &["--tls-ca", "/nowhere/ca.pem"], "/nowhere/ca.pem"),
        ("router", &["--jwks", "/nowhere/keys.json"], "/nowhere/keys.json"),
        ("router", &["--files", "/nowhere/mounted/files"], "no such directory"),
        ("router", &["--client-tls-cert", "/nowhere/cert.pem"], "--client-tls-key"),
    ] {
        let (code, printed) = check(server, &dev.join(format!("{server}1.toml")), args);
        assert!(code == Some(1) && printed.contains(expected), "{args:?}: {printed}");
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), "shards = \"12\"").unwrap();
    let (code, printed) = check("node", file.path(), &[]);
    assert!(code == Some(1) && printed.contains("shards") && printed.contains("without quotes"), "{printed}");
}

#[test]
fn dev_env_adds_a_user_and_dev_kill_shows_restart_command() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1"]);
    let data = cluster.data();
    let shell = |script: &str| {
        let program = Path::new(binary());
        let output = Command::new("sh").args(["-ec", script]).arg(program).arg(&data).output().unwrap();
        assert!(output.status.success(), "{script}: {}", stderr_text(&output));
        (String::from_utf8(output.stdout.clone()).unwrap(), stderr_text(&output))
    };
    let (_, note) = shell(r#"eval "$("$0" dev env frank --data "$1")"; hansard room create here"#);
    assert!(note.contains("\"frank\" is a new user"), "{note}");
    let (room, note) =
        shell(r#"eval "$("$0" dev env frank --data "$1")"; hansard room invite here bob --known; hansard room list"#);
    assert!(room.contains("here") && note.is_empty(), "{note}");
    let (killed, _) = shell(r#"eval "$("$0" dev env alice --data "$1")"; hansard dev kill node2 --data "$1""#);
    let restart = killed.trim().split_once("restart it with: ").unwrap().1;
    shell(&format!(r#"eval "$("$0" dev env alice --data "$1")"; {restart}"#));
    let unknown = hansard().args(["dev", "kill", "node9", "--data"]).arg(&data).output().unwrap();
    assert!(
        !unknown.status.success() && stderr_text(&unknown).contains("the processes are node1"),
        "{}",
        stderr_text(&unknown)
    );
}
