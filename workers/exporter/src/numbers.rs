//! Checks that docs/comply/entry-format.md lists the numeric codes that go into entry hashes, which independent
//! verifiers need. With `HANSARD_GEN=1`, rewrites the lists.

use std::fs;
use std::path::Path;

use hansard_domain::meta::identity::Attribute;
use hansard_domain::{Action, Kind, Refusal};

fn snake_case(name: &str) -> String {
    let letter = |(at, c): (usize, char)| {
        let begins = at > 0 && c.is_uppercase();
        format!("{}{}", if begins { "_" } else { "" }, c.to_ascii_lowercase())
    };
    name.char_indices().map(letter).collect()
}

fn list(rows: impl Iterator<Item = (u16, String)>) -> String {
    rows.map(|(number, name)| format!("{number} `{name}`")).collect::<Vec<_>>().join(", ")
}

#[test]
fn documented_entry_numbers_are_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/comply/entry-format.md");
    let page = fs::read_to_string(&path).unwrap();
    let variant = |action: &Action| snake_case(format!("{action:?}").split([' ', '{']).next().unwrap_or_default());
    let silent = Action::EXAMPLES.iter().filter(|action| action.kind().is_none());
    let silent = list(silent.map(|action| (action.number(), variant(action))));
    let lists = [
        ("kind_number`: ", list(Kind::ALL.iter().map(|kind| (kind.number(), kind.name().to_owned())))),
        ("reason_number`: ", list(Refusal::ALL.iter().map(|refusal| (refusal.number(), refusal.reason().to_owned())))),
        ("what would have been done, or ", silent),
        ("credentials: ", list(Attribute::ALL.iter().map(|of| (*of as u16, snake_case(&format!("{of:?}")))))),
    ];
    let line = |line: &str| {
        let list = lists.iter().find(|(head, _)| line.starts_with("- ") && line.contains(head));
        list.map_or_else(|| line.to_owned(), |(head, list)| format!("{}{head}{list}", line.split(head).next().unwrap()))
    };
    let written = page.lines().map(line).collect::<Vec<_>>().join("\n") + "\n";
    if std::env::var_os("HANSARD_GEN").is_some() {
        return fs::write(path, written).unwrap();
    }
    assert!(written == page, "the numbers of docs/comply/entry-format.md are not what the code says; run `make gen`");
}
