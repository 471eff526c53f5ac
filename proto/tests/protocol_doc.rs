//! Checks the protocol documentation: the example frames are valid, and the reference lists every error reason.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use hansard_domain::Refusal;
use hansard_proto::methods::{METHODS, Scope};
use hansard_proto::{SOURCES, json, pool, status, v1};

const MANUAL: &str = "docs/integrate/websocket.md";
const REFERENCE: &str = "docs/integrate/protocol-reference.md";

fn read(path: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    fs::read_to_string(root.join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the table row that documents `reason`.
fn row<'a>(page: &'a str, reason: &str) -> Option<&'a str> {
    page.lines().find(|line| line.starts_with(&format!("| `{reason}` |")))
}

// Promise protocol-is-enough.
#[test]
fn manual_has_valid_example_of_every_frame() {
    let page = read(MANUAL);
    let conversations = page.split("```conversation\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    let (mut up, mut down) = (BTreeSet::new(), BTreeSet::new());
    for line in conversations.flat_map(str::lines) {
        let (arrow, frame) = line.split_at(2);
        let read = match arrow {
            "> " => json::decode::<v1::ConnectRequest>(frame).map(|read| read.frame.is_some()),
            "< " => json::decode::<v1::ConnectResponse>(frame).map(|read| read.frame.is_some()),
            _ => panic!("{line}"),
        };
        assert!(read.unwrap_or_else(|error| panic!("{line}: {error}")), "{line}");
        let kind = frame.split('"').nth(1).unwrap().to_owned();
        if arrow == "> " {
            up.insert(kind)
        } else {
            down.insert(kind)
        };
    }
    for (message, shown) in [("hansard.v1.ConnectRequest", up), ("hansard.v1.ConnectResponse", down)] {
        let frames = pool::message(message).unwrap();
        let frames: BTreeSet<String> = frames.fields().map(|field| field.json_name().to_owned()).collect();
        assert_eq!(shown, frames, "every frame of a {message} is shown");
    }
}

/// Returns `page` with `rows` replacing the rows of the table that begins with `head`.
fn with_rows(page: &str, head: &str, rows: &[String]) -> String {
    let (before, rest) = page.split_once(head).unwrap_or_else(|| panic!("no table begins with {head}"));
    let (_, after) = rest.split_once("\n\n").expect("a table ends with an empty line");
    format!("{before}{head}{}\n\n{after}", rows.join("\n"))
}

/// Returns the methods whose comments begin with "For operators".
fn for_operators() -> BTreeSet<String> {
    let text: String = SOURCES.iter().map(|(_, text)| *text).collect();
    let blocks = text.split("\n  // For operators: ").skip(1);
    // Skip fields, whose comments can have the same prefix.
    let method = |block: &str| {
        let line = block.lines().skip(1).find(|line| !line.starts_with("  //"))?;
        Some(line.strip_prefix("  rpc ")?.split('(').next()?.to_owned())
    };
    blocks.filter_map(method).collect()
}

/// `make gen` regenerates the tables.
#[test]
fn method_and_refusal_tables_match_the_code() {
    let page = read(REFERENCE);
    let operators = for_operators();
    let mut groups: BTreeMap<(&str, Scope), [Vec<String>; 2]> = BTreeMap::new();
    for method in METHODS {
        let (service, name) = method.path.split_once('/').unwrap();
        let listed = format!("`{name}`{}", if method.flags.before_notice { "†" } else { "" });
        groups.entry((service, method.scope)).or_default()[usize::from(operators.contains(name))].push(listed);
    }
    let methods = groups.into_iter().map(|((service, scope), [all, operator_only])| {
        let scope = match scope {
            Scope::Any => "any",
            Scope::Chat => "`chat`",
            Scope::ChatOrOperate => "`chat` or `operate`",
            Scope::Operate => "`operate`",
            Scope::Unrestricted => "unrestricted",
        };
        let also = if operator_only.is_empty() {
            String::new()
        } else {
            format!("; operators only: {}", operator_only.join(" "))
        };
        let names = format!("{}{also}", all.join(" "));
        format!("| `{service}` | {scope} | {} |", names.trim_start_matches("; "))
    });
    let refusals = Refusal::ALL.iter().map(|refusal| {
        let status = status::from_refusal(*refusal);
        let code = format!("{:?}", status::code_of(&status));
        let words =
            code.char_indices().map(|(at, c)| if at > 0 && c.is_uppercase() { format!("_{c}") } else { c.into() });
        let code = words.collect::<String>().to_uppercase();
        format!("| `{}` | {code} ({}) | {refusal} |", refusal.reason(), status.code)
    });
    let written = with_rows(&page, "| service | token | methods |\n|---|---|---|\n", &methods.collect::<Vec<_>>());
    let head = "### Refused requests\n| reason | code | meaning |\n|---|---|---|\n";
    let written = with_rows(&written, head, &refusals.collect::<Vec<_>>());
    if std::env::var_os("HANSARD_GEN").is_some() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join(REFERENCE);
        return fs::write(path, written).unwrap();
    }
    assert!(written == page, "the tables of {REFERENCE} are out of date; run `make gen`");
}

#[test]
fn reference_lists_every_reason_constant() {
    let page = read(REFERENCE);
    for file in ["proto/src/reason.rs", "router/base/src/reason.rs"] {
        let source = read(file);
        let mut found = 0;
        for line in source.lines().filter(|line| line.starts_with("pub") && line.contains(" const ")) {
            let reason = line.split('"').nth(1).unwrap();
            assert!(page.contains(&format!("`{reason}`")), "{REFERENCE} does not list {reason}");
            found += 1;
        }
        assert!(found > 10, "{file} has {found} reasons");
    }
}

/// Collects pairs such as `Code::Aborted, reason::IDLE` from the Rust sources under `folder`.
fn codes(folder: &Path, found: &mut Vec<(String, String)>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            codes(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            // WebSocket close codes are not gRPC codes.
            let text = fs::read_to_string(&path).unwrap().replace("CloseCode::", "");
            for after in text.split("Code::").skip(1) {
                let word =
                    |text: &str| text.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap().to_owned();
                let code = word(after);
                if let Some(reason) = after[code.len()..].trim_start_matches([',', ' ', '\n']).strip_prefix("reason::")
                {
                    found.push((code, word(reason)));
                }
            }
        }
    }
}

#[test]
fn documented_grpc_codes_match_the_sources() {
    let page = read(REFERENCE);
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let mut sent = vec![];
    for folder in ["router/src", "router/base/src", "router/identity/src", "router/session/src"] {
        codes(&root.join(folder), &mut sent);
    }
    codes(&root.join("node/src"), &mut sent);
    assert!(sent.len() > 5, "{sent:?}");
    let upper = |code: &str| code.chars().filter(char::is_ascii_alphabetic).collect::<String>().to_uppercase();
    for (code, reason) in sent {
        if Refusal::ALL.iter().any(|refusal| refusal.reason() == reason) {
            continue;
        }
        let Some(row) = row(&page, &reason) else { continue };
        let listed = row.split('|').nth(2).unwrap().split('(').next().unwrap();
        assert_eq!(upper(listed), upper(&code), "{row}");
    }
}
