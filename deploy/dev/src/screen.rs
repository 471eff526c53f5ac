//! The terminal output of `hansard dev`.

use std::io::{IsTerminal, Write};
use std::path::Path;
use std::time::Duration;

use comfy_table::Table;
use comfy_table::presets::NOTHING;
use hansard_command::print::shell_word;

use super::demo::{OPERATORS, ROUND_TRIPS_MS, people_of};
use super::forward::{self, Forwarded};
use super::layout::Layout;
use super::people;
use super::plan::Plan;
use super::ready::ROOM;

/// Applies ANSI styles if stdout is a terminal and `NO_COLOR` is not set.
struct Styler {
    on: bool,
}

impl Styler {
    fn new() -> Self {
        let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        Self { on: std::io::stdout().is_terminal() && !no_color }
    }

    fn bold(&self, text: &str) -> String {
        self.paint("1", text)
    }

    fn dim(&self, text: &str) -> String {
        self.paint("2", text)
    }

    fn green(&self, text: &str) -> String {
        self.paint("1;32", text)
    }

    fn paint(&self, code: &str, text: &str) -> String {
        if self.on { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }
}

fn print_line(text: &str) {
    let mut out = std::io::stdout().lock();
    // Ignore errors, because a closed stdout is no reason to stop the cluster.
    let _ = writeln!(out, "{text}").and_then(|()| out.flush());
}

pub(super) fn starting(plan: &Plan, layout: &Layout) {
    let (nodes, routers) = (plan.initial_nodes().len(), plan.routers.len());
    print_line(&format!("Starting {nodes} nodes and {routers} routers on {} …", display_path(layout.data())));
}

pub(super) fn stopping() {
    print_line("\nStopping. All data is kept.");
}

pub(super) fn announce(text: &str) {
    print_line(&Styler::new().bold(text));
}

pub(super) fn print_dim(text: &str) {
    print_line(&Styler::new().dim(text));
}

/// Prints the addresses of the ready cluster, and example commands.
pub(super) fn ready(plan: &Plan, forwarded: Forwarded, layout: &Layout, has_room: bool, took: Duration) {
    let styler = Styler::new();
    let mut text =
        format!("\n{} after {:.1} s. Press Ctrl-C to stop.\n\n", styler.green("Hansard is ready"), took.as_secs_f64());
    text.push_str(&forwarded_urls(&styler, forwarded));
    // A browser outside a container cannot reach the routers' own addresses.
    for (number, router) in plan.routers.iter().enumerate().filter(|_| forwarded.web.is_none()) {
        let hint = match number {
            _ if router.in_dmz => "in the DMZ, for external users",
            0 => "open in a browser and choose a demo user",
            _ => "open to sign in as another user",
        };
        let (url, site) = (styler.bold(&router.page_url()), router.site);
        text.push_str(&format!("  {url}  {}\n", styler.dim(&format!("{site}: {hint}"))));
    }
    text.push('\n');
    let mut table = Table::new();
    table.load_style(NOTHING);
    for router in &plan.routers {
        table.add_row([format!("  {}", router.name), router.site.to_owned(), router.grpc_url(), router.ws_url()]);
    }
    for node in plan.nodes.iter().filter(|node| !plan.is_unused_spare(layout, &node.name)) {
        table.add_row([format!("  {}", node.name), node.site.to_owned(), node.address("rpc"), node.metrics_url()]);
    }
    // Reduce the padding so that lines fit into 80 columns.
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    text.push_str(&table.to_string());
    text.push_str(&example_commands(&styler, layout, has_room, plan.initial_nodes().len() > 2));
    text.push_str(&format!("\n  {}\n", styler.dim(&format!("Logs are in {}.", display_path(&layout.logs())))));
    print_line(&text);
}

fn forwarded_urls(styler: &Styler, forwarded: Forwarded) -> String {
    let hints = [(forwarded.web, "open in a browser and choose a demo user"), (forwarded.grpc, "gRPC, for the CLI")];
    let line = |(address, hint)| {
        Some(format!("  {}  {}\n", styler.bold(&Option::map(address, forward::url)?), styler.dim(hint)))
    };
    hints.into_iter().filter_map(line).collect()
}

/// Returns the example commands. `survives` is whether the cluster tolerates the loss of one node.
fn example_commands(styler: &Styler, layout: &Layout, has_room: bool, survives: bool) -> String {
    let make_room = match has_room {
        true => String::new(),
        false => format!("    hansard room create {ROOM}\n    hansard room invite {ROOM} bob\n"),
    };
    let flag = layout.flag();
    let program = program();
    let kill = match survives {
        true => format!(
            "    hansard dev kill node2{flag}    {}\n    hansard dev restart node2{flag}\n",
            styler.dim("# chat keeps working")
        ),
        false => String::new(),
    };
    format!(
        "\n\n  {} {}\n\
         \x20   eval \"$({program} dev env alice{flag})\"\n\
         {make_room}\
         \x20   hansard send {ROOM} \"hello, Denver\"\n\
         \n  {} {}\n\
         \x20   eval \"$({program} dev env bob{flag})\"\n\
         \x20   hansard tail {ROOM}\n\
         \n  {}\n\
         \x20   hansard cluster status\n\
         {kill}",
        styler.bold("Terminal 1"),
        styler.dim("alice in Boston, an operator"),
        styler.bold("Terminal 2"),
        styler.dim("bob in Denver"),
        styler.bold("Try to break it"),
    )
}

/// Returns the command that runs this program in a shell: its file name, or its full path if it is not on `PATH`.
fn program() -> String {
    let path = std::env::current_exe().unwrap_or_else(|_| "hansard".into());
    let name = path.file_name().filter(|_| people::directory_missing_from_path().is_none());
    shell_word(&name.unwrap_or(path.as_os_str()).to_string_lossy()).into_owned()
}

/// Prints each office's URL and users, and example commands, once a cluster with offices is ready.
pub(super) fn offices_ready(
    plan: &Plan,
    forwarded: Forwarded,
    layout: &Layout,
    destroyed: Option<&str>,
    took: Duration,
) {
    let (styler, flag) = (Styler::new(), layout.flag());
    let mut text =
        format!("\n{} after {:.1} s. Press Ctrl-C to stop.\n\n", styler.green("Hansard is ready"), took.as_secs_f64());
    text.push_str(&forwarded_urls(&styler, forwarded));
    for router in plan.routers.iter().filter(|router| Some(router.site) != destroyed) {
        let hint = format!("{}: sign in as {}", router.site, people_of(router.site).join(" or "));
        text.push_str(&format!("  {}  {}\n", styler.bold(&router.page_url()), styler.dim(&hint)));
    }
    let round_trips = ROUND_TRIPS_MS.map(|(a, b, ms)| format!("{a}-{b} {ms} ms")).join(", ");
    text.push_str(&format!("\n  {}\n\n", styler.dim(&round_trips)));
    match destroyed {
        Some(office) => text.push_str(&self::destroyed_notice(office, layout)),
        None => text.push_str(&format!(
            "  {}\n\
             \x20   eval \"$({} dev env carol{flag})\"\n\
             \x20   hansard dev partition bangalore{flag}  {}\n\
             \x20   hansard dev join bangalore{flag}       {}\n\
             \x20   hansard dev burn bangalore{flag}       {}",
            styler.bold("In another terminal"),
            program(),
            styler.dim("# or one link: --from boston"),
            styler.dim("# repairs, and verifies acks"),
            styler.dim("# destroys it permanently"),
        )),
    }
    print_line(&format!("{text}\n\n  {}\n", styler.dim(&format!("Logs are in {}.", display_path(&layout.logs())))));
}

/// Returns the notice for a destroyed office, with instructions for the failover.
pub(super) fn destroyed_notice(office: &str, layout: &Layout) -> String {
    let [first, second] =
        OPERATORS.map(|person| format!("eval \"$({} dev env {person}{})\"", program(), layout.flag()));
    format!(
        "{office} is destroyed, with all its data. Messages with a final ack have an off-site copy.\n\
         Those with a provisional ack may be lost, unless the sender's client resends them after the failover.\n\
         The office's rooms resume once two operators have approved the failover:\n\
         \x20 {first}\n\
         \x20 hansard cluster failover {office} --gone\n\
         \x20 {second}\n\
         \x20 hansard operator approve REQUEST    # the number that the request printed"
    )
}

/// Formats a path relative to the current directory, if it lies inside that directory.
fn display_path(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    match path.strip_prefix(&here) {
        Ok(rest) => format!("./{}", rest.display()),
        Err(_) => path.display().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn program_has_the_name_of_the_running_binary() {
        let words = shlex::split(&program()).unwrap();
        assert_eq!(Path::new(&words[0]).file_name(), std::env::current_exe().unwrap().file_name());
    }
}
