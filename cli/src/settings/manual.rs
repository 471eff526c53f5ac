//! Checks that docs/settings.md matches the tables of settings; with `HANSARD_GEN=1` it rewrites the page.

use std::fmt::Write;
use std::path::Path;

use hansard_runtime::config::Kind;

use super::digest::DigestSettings;
use super::node::NodeSettings;
use super::push::PushSettings;
use super::router::RouterSettings;
use super::scan::ScanSettings;
use super::table::{Setting, Table};
use super::worker::WorkerSettings;

const HEAD: &str = "# Settings

Every setting of `hansard node`, `hansard router` and `hansard worker` can be given as a flag (`--grpc-listen`), as a variable of the environment
(`HANSARD_GRPC_LISTEN`), and as a key of the TOML file that `--config` names (`grpc_listen`). A flag wins over the environment, which wins
over the file. `--check-config` reads and checks all of them, says what they come to, and ends.

A **secret** has no flag, as everybody on a machine sees flags. In the environment and in the file it can be given itself, or by the path of a file
that holds it, under its name with `_file` appended. Lists are separated by commas, but for the file, where they are `[\"a\", \"b\"]`.

This page is generated: `make gen` writes it anew.
";

fn rows(page: &mut String, title: &str, settings: &[Setting]) {
    write!(page, "\n## {title}\n| key | value | default | what it is |\n|---|---|---|---|\n").unwrap();
    for setting in settings {
        let (help, said) = match setting.help.rsplit_once(" [default: ") {
            Some((help, standard)) => (help, standard.trim_end_matches(']').to_owned()),
            None if setting.default.is_empty() => (setting.help, String::new()),
            None => (setting.help, format!("`{}`", setting.default)),
        };
        let secret = if setting.key.kind == Kind::Secret { " (secret)" } else { "" };
        writeln!(
            page,
            "| `{}` | {}{secret} | {said} | {} |",
            setting.key.name,
            setting.value,
            help.replace('|', "\\|")
        )
        .unwrap();
    }
}

#[test]
fn the_generated_page_of_settings_is_up_to_date() {
    let mut page = HEAD.to_owned();
    rows(&mut page, "Of a router", RouterSettings::SETTINGS);
    rows(&mut page, "Of a node", NodeSettings::SETTINGS);
    rows(&mut page, "Of a worker", WorkerSettings::SETTINGS);
    rows(&mut page, "Of `hansard worker digest`", DigestSettings::SETTINGS);
    rows(&mut page, "Of `hansard worker push`", PushSettings::SETTINGS);
    rows(&mut page, "Of `hansard worker scan`", ScanSettings::SETTINGS);
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join("docs/settings.md");
    if std::env::var_os("HANSARD_GEN").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    let kept = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(kept == page, "docs/settings.md is not up to date: run `make gen`");
}
