//! The people of a development cluster: alice, who may operate it, bob, others for its sign-in page, and whoever is
//! asked for.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use hansard_client::{Client, Config};
use hansard_runtime::text;

use super::layout::Layout;
use super::offices::setup::{self, OFFICES, OPERATORS};
use super::ports::Ports;
use crate::exit::Failure;
use crate::lookup::people::normalized;
use crate::os::files;
use crate::output::print::shell_word;
use crate::signing::{AUDIENCE, DEV_ISSUER, Grant, SigningKey, check_subject, issue, now_s};

/// Who gets a token at every start, and whether they are operators.
const PEOPLE: [(&str, bool); 2] = [(OPERATOR, true), ("bob", false)];
/// As whom everybody may sign in by a browser.
pub(super) const DEMO: [&str; 5] = [OPERATOR, "bob", "carol", "dave", "erin"];
/// Who may operate the cluster.
const OPERATOR: &str = "alice";
/// How long those tokens hold.
const TTL: Duration = Duration::from_secs(30 * 86_400);
/// How long somebody new waits for the cluster to hear of them.
const PATIENCE: Duration = Duration::from_secs(3);

/// Makes the signing key and the JWKS on the first start, and new tokens on each; they are kept beside the key.
pub(super) fn issue_tokens(layout: &Layout) -> Result<BTreeMap<String, String>> {
    let key = SigningKey::load_or_create(&layout.signing_key())?;
    files::write(&layout.jwks(), &serde_json::to_vec_pretty(&key.jwks())?)?;
    let mut tokens = BTreeMap::new();
    let mut people = BTreeMap::new();
    if layout.offices().exists() {
        people.extend(setup::PEOPLE.concat().into_iter().map(|person| (person, false)));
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

/// A token of the operator's that opens trunks.
pub(super) fn issue_trunk_token(layout: &Layout) -> Result<String> {
    let grant =
        Grant { issuer: DEV_ISSUER, audience: AUDIENCE, subject: OPERATOR, operator: true, trunk: true, ttl: TTL };
    Ok(issue(&SigningKey::load(&layout.signing_key())?, &grant, now_s())?.text)
}

/// Who has a token from the start.
fn names() -> impl Iterator<Item = &'static str> {
    PEOPLE.iter().map(|(name, _)| *name)
}

/// Shell lines that set a person's routers and token, and the way to this program where the shell does not know it.
/// Everybody has all routers, but not the same one first; in an office only its own. Who has no token yet gets one now.
pub(super) async fn environment(data: &Path, person: &str, office: Option<&str>) -> Result<String> {
    let layout = Layout::new(data);
    let ports = std::fs::read(layout.ports()).map_err(|_| {
        let place = layout.data().display();
        Failure::not_found(format!(
            "no development cluster found in {place}; run `hansard dev`, or specify its directory with --data"
        ))
    })?;
    let ports = serde_json::from_slice(&ports)?;
    let routers = match office_of(&layout, person, office)? {
        Some(office) => routers(&ports, office).into_iter().take(1).collect(),
        None => routers(&ports, names().position(|name| name == person).unwrap_or(0)),
    };
    // A name with a slash is no file's.
    let kept = if person.contains('/') { None } else { text::read(&layout.token(person)).ok() };
    let token = match kept {
        Some(token) => token,
        None => admit(&layout, &routers, &normalized(person)).await?,
    };
    let (urls, token) = (routers.join(","), token.trim());
    let mut lines = format!("export HANSARD_ROUTER={}\nexport HANSARD_TOKEN={}", shell_word(&urls), shell_word(token));
    if let Some(directory) = unknown_directory() {
        lines.push_str(&format!("\nexport PATH={}:\"$PATH\"", shell_word(&directory)));
    }
    Ok(lines)
}

/// The number of the office in which somebody sits: the one that is asked for, or their own, or the first. Operators
/// sit anywhere, so that they are heard after a fire.
fn office_of(layout: &Layout, person: &str, asked: Option<&str>) -> Result<Option<usize>> {
    match (layout.offices().exists(), asked) {
        (false, Some(_)) => Err(Failure::usage("this cluster was created without --offices").into()),
        (false, None) => Ok(None),
        (true, Some(asked)) => setup::office(asked).map(|asked| OFFICES.iter().position(|office| *office == asked)),
        (true, None) if OPERATORS.contains(&person) => Ok(None),
        (true, None) => Ok(Some(setup::PEOPLE.iter().position(|people| people.contains(&person)).unwrap_or(0))),
    }
}

/// A token for somebody else, who is known to the others from now on if the cluster runs, and else once they come.
async fn admit(layout: &Layout, routers: &[String], person: &str) -> Result<String> {
    check_subject(person)?;
    let key = SigningKey::load(&layout.signing_key())?;
    let mut config = Config::new(routers, text::read(&layout.token(OPERATOR))?.trim());
    (config.connect_deadline, config.deadline, config.absent_deadline) = (PATIENCE, PATIENCE, Some(Duration::ZERO));
    // In an office people become known by coming themselves, which makes it theirs.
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

fn routers(ports: &Ports, first: usize) -> Vec<String> {
    let urls = ports.iter().filter(|(name, _)| name.starts_with("router")).filter_map(|(name, of)| {
        let ordinal: u32 = name.trim_start_matches("router").parse().ok()?;
        Some((ordinal, format!("http://127.0.0.1:{}", of.get("grpc")?)))
    });
    let mut urls: Vec<(u32, String)> = urls.collect();
    urls.sort();
    let turn = first % urls.len().max(1);
    urls.rotate_left(turn);
    urls.into_iter().map(|(_, url)| url).collect()
}

/// The directory of this program, if the shell would not find it by name.
pub(super) fn unknown_directory() -> Option<String> {
    let program = std::env::current_exe().ok()?;
    let directory = program.parent()?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let known = std::env::split_paths(&path).any(|entry| entry == directory);
    (!known).then(|| directory.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_person_gets_all_routers_their_own_first() {
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        assert!(environment(directory.path(), "alice", None).await.unwrap_err().to_string().contains("--data"));
        files::private_directory(&layout.dev()).unwrap();
        let tokens = issue_tokens(&layout).unwrap();
        let ports = r#"{"node1":{"rpc":1},"router1":{"grpc":11},"router10":{"grpc":13},"router2":{"grpc":12}}"#;
        std::fs::write(layout.ports(), ports).unwrap();
        let lines = environment(directory.path(), "bob", None).await.unwrap();
        let set = |lines: &str, name: &str| {
            let words = shlex::split(lines).unwrap();
            words.into_iter().find_map(|shell_word| shell_word.strip_prefix(name).map(str::to_owned)).unwrap()
        };
        assert_eq!(set(&lines, "HANSARD_ROUTER="), "http://127.0.0.1:12,http://127.0.0.1:13,http://127.0.0.1:11");
        assert_eq!(set(&lines, "HANSARD_TOKEN="), tokens["bob"]);
        // With a router, somebody new would be told to it.
        std::fs::write(layout.ports(), "{}").unwrap();
        let carol = environment(directory.path(), "carol", None).await.unwrap();
        assert_eq!(set(&carol, "HANSARD_TOKEN=").split('.').count(), 3);
        assert!(environment(directory.path(), "carol ", None).await.is_err());
    }
}
