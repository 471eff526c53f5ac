//! Checks that docs/operate/settings.md matches the settings tables; with `HANSARD_GEN=1` it rewrites the page.

use std::fmt::Write;
use std::path::Path;

use hansard_runtime::config::Kind;

use super::digest::DigestSettings;
use super::node::NodeSettings;
use super::push::PushSettings;
use super::router::RouterSettings;
use super::scan::ScanSettings;
use super::search::SearchSettings;
use super::table::Table;
use super::webhooks::WebhooksSettings;
use super::worker::WorkerSettings;

const HEAD: &str = r#"# Settings

You can set the options of `hansard node`, `hansard router` and `hansard worker` in three ways. A flag overrides an
environment variable, which overrides the settings file. Unknown settings are an error.

| Source | Example | Lists |
|---|---|---|
| Flag | `--grpc-listen 0.0.0.0:7500` | `a,b` |
| Environment variable | `HANSARD_GRPC_LISTEN=0.0.0.0:7500` | `a,b` |
| TOML file given by `--config` | `grpc_listen = "0.0.0.0:7500"` | `["a", "b"]` |

To validate the settings of a node or router without starting it, add `--check-config`. The command prints the
effective values, except secrets, and exits.

**Secrets** have no flag, because all users of a machine can see a process's flags. Set a secret in the environment or
in the settings file. To read it from a separate file, append `_file` to its name and give the path, as in
`ldap_password_file`.

**Renamed settings** still accept their former names. Releases up to 0.3 accept only the former names, so keep those
until you no longer need to roll back. `--check-config` and the start-up log also show the former names. Using both
names in the same source is an error.

`make gen` generates this page from `cli/src/settings`. Do not edit it by hand.
"#;

fn rows<T: Table>(page: &mut String, title: &str) {
    write!(page, "\n## {title}\n\n| Key | Value | Default | Description |\n|---|---|---|---|\n").unwrap();
    for setting in T::SETTINGS {
        let (help, default_cell) = match setting.help.rsplit_once(" [default: ") {
            Some((help, default_text)) => (help, default_text.trim_end_matches(']').to_owned()),
            None if setting.default.is_empty() => (setting.help, String::new()),
            None => (setting.help, format!("`{}`", setting.default)),
        };
        let secret = if setting.key.kind == Kind::Secret { " (secret)" } else { "" };
        let name = match T::new_name(setting) {
            Some(new) => format!("`{new}` (formerly `{}`)", setting.key.name),
            None => format!("`{}`", setting.key.name),
        };
        let [value, help] = [setting.value, help].map(|cell| cell.replace('|', "\\|"));
        writeln!(page, "| {name} | {value}{secret} | {default_cell} | {help} |").unwrap();
    }
}

#[test]
fn the_generated_page_of_settings_is_up_to_date() {
    let mut page = HEAD.to_owned();
    rows::<RouterSettings>(&mut page, "Router");
    rows::<NodeSettings>(&mut page, "Node");
    rows::<WorkerSettings>(&mut page, "Workers");
    rows::<DigestSettings>(&mut page, "Digest worker");
    rows::<PushSettings>(&mut page, "Push worker");
    rows::<WebhooksSettings>(&mut page, "Webhook worker");
    rows::<ScanSettings>(&mut page, "Scan worker");
    rows::<SearchSettings>(&mut page, "Search worker");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join("docs/operate/settings.md");
    if std::env::var_os("HANSARD_GEN").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    let current = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(current == page, "docs/operate/settings.md is not up to date: run `make gen`");
}
