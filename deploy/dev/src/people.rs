//! The users of a development cluster: the operator alice, bob, the other demo users on the sign-in page, and any user
//! named in `hansard dev env`.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use hansard_client::{Client, Config};
use hansard_command::exit::Failure;
use hansard_command::files;
use hansard_command::print::shell_word;
use hansard_command::text::normalized;
use hansard_runtime::text;

use super::demo::{self, OFFICES, OPERATORS};
use super::layout::Layout;
use super::ports::Ports;
use crate::signing::{AUDIENCE, DEV_ISSUER, Grant, SigningKey, check_subject, issue, now_s};

/// The users who get a token at every start, and whether each is an operator.
const PEOPLE: [(&str, bool); 2] = [(OPERATOR, true), ("bob", false)];
/// The demo users that the sign-in page offers to every visitor.
pub(super) const DEMO_USERS: [&str; 5] = [OPERATOR, "bob", "carol", "dave", "erin"];
const OPERATOR: &str = "alice";
const TTL: Duration = Duration::from_secs(30 * 86_400);
const REGISTER_TIMEOUT: Duration = Duration::from_secs(3);

/// Issues new tokens for the default users, and stores them next to the signing key. Creates the key at the first
/// start, and writes its JWKS.
pub(super) fn issue_tokens(layout: &Layout) -> Result<BTreeMap<String, String>> {
    let key = SigningKey::load_or_create(&layout.signing_key())?;
    files::write(&layout.jwks(), &serde_json::to_vec_pretty(&key.jwks())?)?;
    let mut tokens = BTreeMap::new();
    let mut people = BTreeMap::new();
    if layout.offices().exists() {
        people.extend(demo::PEOPLE.concat().into_iter().map(|person| (person, false)));
        people.extend(OPERATORS.map(|person| (person, true)));
    }
    people.extend(PEOPLE);
    for (subject, operator) in people {
        let grant = Grant { issuer: DEV_ISSUER, audience: AUDIENCE, subject, operator, trunk: false, ttl: TTL };
        let token = issue(&key, &grant, now_s())?.text;
        files::write_private(&layout.token(subject), token.as_bytes())?;
        tokens.insert(subject.to_owned(), token);
    }
    Ok(tokens)
}

/// Issues an operator token that may open trunks.
pub(super) fn issue_trunk_token(layout: &Layout) -> Result<String> {
    let grant =
        Grant { issuer: DEV_ISSUER, audience: AUDIENCE, subject: OPERATOR, operator: true, trunk: true, ttl: TTL };
    Ok(issue(&SigningKey::load(&layout.signing_key())?, &grant, now_s())?.text)
}

/// Returns the names of the users who get a token at startup.
fn names() -> impl Iterator<Item = &'static str> {
    PEOPLE.iter().map(|(name, _)| *name)
}

/// Returns shell commands that set a user's routers and token, and extend `PATH` if this program is not on it. Issues a
/// token if the user has none.
///
/// Each user gets all routers, with a different one first. A user in an office gets only that office's router.
pub async fn environment(data: &Path, person: &str, office: Option<&str>) -> Result<String> {
    let layout = Layout::new(data);
    let ports = std::fs::read(layout.ports()).map_err(|_| {
        let place = layout.data().display();
        Failure::not_found(format!(
            "no development cluster found in {place}; run `hansard dev`, or specify its directory with --data"
        ))
    })?;
    let ports = serde_json::from_slice(&ports)?;
    let office = office_of(&layout, person, office)?;
    let urls_of = |port: &str| match office {
        Some(office) => router_urls(&ports, port, office).into_iter().take(1).collect(),
        None => router_urls(&ports, port, names().position(|name| name == person).unwrap_or(0)),
    };
    let routers: Vec<String> = urls_of("grpc");
    // A name that contains a slash cannot be a token file's name.
    let stored = if person.contains('/') { None } else { text::read(&layout.token(person)).ok() };
    let token = match stored {
        Some(token) => token,
        None => register_and_issue_token(&layout, &routers, &normalized(person)).await?,
    };
    let (urls, token) = (routers.join(","), token.trim());
    let mut lines = format!("export HANSARD_ROUTER={}\nexport HANSARD_TOKEN={}", shell_word(&urls), shell_word(token));
    // The Python and TypeScript SDKs connect to the web port.
    lines.push_str(&format!("\nexport HANSARD_URL={}", shell_word(&urls_of("ws").join(","))));
    if let Some(directory) = directory_missing_from_path() {
        lines.push_str(&format!("\nexport PATH={}:\"$PATH\"", shell_word(&directory)));
    }
    Ok(lines)
}

/// Returns the index of the user's office: the requested office, or else the user's own, or else the first. Operators
/// get no office by default, so that they can still connect after an office is destroyed.
fn office_of(layout: &Layout, person: &str, requested: Option<&str>) -> Result<Option<usize>> {
    match (layout.offices().exists(), requested) {
        (false, Some(_)) => Err(Failure::usage("this cluster was created without --offices").into()),
        (false, None) => Ok(None),
        (true, Some(requested)) => {
            demo::office(requested).map(|requested| OFFICES.iter().position(|office| *office == requested))
        }
        (true, None) if OPERATORS.contains(&person) => Ok(None),
        (true, None) => Ok(Some(demo::PEOPLE.iter().position(|people| people.contains(&person)).unwrap_or(0))),
    }
}

/// Issues a token for a user who has no token file. If the cluster is running, the user is registered now, so that
/// others can find them. Otherwise that happens at their first sign-in.
async fn register_and_issue_token(layout: &Layout, routers: &[String], person: &str) -> Result<String> {
    check_subject(person)?;
    let key = SigningKey::load(&layout.signing_key())?;
    let mut config = Config::new(routers, text::read(&layout.token(OPERATOR))?.trim());
    (config.connect_deadline, config.deadline, config.absent_deadline) =
        (REGISTER_TIMEOUT, REGISTER_TIMEOUT, Some(Duration::ZERO));
    // With offices, a user must be registered by their own first sign-in, because that assigns them to the office.
    if !layout.offices().exists()
        && let Ok(client) = Client::connect(config).await
        && client.find_person(person).await.is_err()
        && client.resolve_person(person).await.is_ok()
    {
        eprintln!("note: {person:?} is a new user, without the operator role");
    }
    let grant =
        Grant { issuer: DEV_ISSUER, audience: AUDIENCE, subject: person, operator: false, trunk: false, ttl: TTL };
    Ok(issue(&key, &grant, now_s())?.text)
}

fn router_urls(ports: &Ports, port: &str, first: usize) -> Vec<String> {
    let urls = ports.iter().filter(|(name, _)| name.starts_with("router")).filter_map(|(name, process_ports)| {
        let ordinal: u32 = name.trim_start_matches("router").parse().ok()?;
        Some((ordinal, format!("http://127.0.0.1:{}", process_ports.get(port)?)))
    });
    let mut urls: Vec<(u32, String)> = urls.collect();
    urls.sort();
    let turn = first % urls.len().max(1);
    urls.rotate_left(turn);
    urls.into_iter().map(|(_, url)| url).collect()
}

pub(super) fn directory_missing_from_path() -> Option<String> {
    let program = std::env::current_exe().ok()?;
    let directory = program.parent()?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_on_path = std::env::split_paths(&path).any(|entry| entry == directory);
    (!is_on_path).then(|| directory.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn environment_lists_all_routers_with_users_own_first() {
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        assert!(environment(directory.path(), "alice", None).await.unwrap_err().to_string().contains("--data"));
        files::private_directory(&layout.dev()).unwrap();
        let tokens = issue_tokens(&layout).unwrap();
        let ports =
            r#"{"node1":{"rpc":1},"router1":{"grpc":11,"ws":21},"router10":{"grpc":13},"router2":{"grpc":12,"ws":22}}"#;
        std::fs::write(layout.ports(), ports).unwrap();
        let lines = environment(directory.path(), "bob", None).await.unwrap();
        let value_of = |lines: &str, name: &str| {
            let words = shlex::split(lines).unwrap();
            words.into_iter().find_map(|shell_word| shell_word.strip_prefix(name).map(str::to_owned)).unwrap()
        };
        assert_eq!(value_of(&lines, "HANSARD_ROUTER="), "http://127.0.0.1:12,http://127.0.0.1:13,http://127.0.0.1:11");
        assert_eq!(value_of(&lines, "HANSARD_URL="), "http://127.0.0.1:22,http://127.0.0.1:21");
        assert_eq!(value_of(&lines, "HANSARD_TOKEN="), tokens["bob"]);
        // Remove the routers, because otherwise the test would connect to them to register the new user.
        std::fs::write(layout.ports(), "{}").unwrap();
        let carol = environment(directory.path(), "carol", None).await.unwrap();
        assert_eq!(value_of(&carol, "HANSARD_TOKEN=").split('.').count(), 3);
        assert!(environment(directory.path(), "carol ", None).await.is_err());
    }
}
