//! `hansard operator busiest`: shows which accounts or rooms have the most messages.

use std::time::{Duration, SystemTime};

use clap::Args;
use hansard_client::v1::ListBusiestResponse;
use serde_json::json;

use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;
use crate::output::{Output, print, render};
use crate::parse::duration;

#[derive(Debug, Args)]
pub(crate) struct BusiestArgs {
    #[command(flatten)]
    options: ConnectArgs,
    /// Count messages from this far back, at most 1d.
    #[arg(long, default_value = "1h", value_parser = duration::parse, value_name = "DURATION")]
    since: Duration,
    /// Rank rooms instead of users. All direct messages count as one room.
    #[arg(long)]
    rooms: bool,
    /// Maximum number of users or rooms.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=1_000), value_name = "N")]
    most: u32,
}

pub(super) async fn run(args: &BusiestArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let since = SystemTime::now().checked_sub(args.since).unwrap_or(SystemTime::UNIX_EPOCH);
    if args.rooms {
        return show_rooms(&client.busiest_rooms(since, args.most).await?, args.options.output);
    }
    let response = client.busiest(since, args.most).await?;
    let mut names = NameCache::default();
    names.fetch(&client, response.people.iter().map(|busy| busy.person.as_str())).await;
    if args.options.output == Output::Json {
        let mut fields = render::object(&response)?;
        let since = fields.remove("since").unwrap_or_default();
        return response.people.iter().try_for_each(|busy| {
            let line = json!({
                "person": busy.person,
                "name": names.show(&busy.person),
                "messages": busy.messages.to_string(),
                "others": busy.others.to_string(),
                "bytes": busy.bytes.to_string(),
                "since": since,
                "estimated": response.estimated,
            });
            print::line(&line.to_string())
        });
    }
    let rows = response.people.iter().map(|busy| {
        let numbers = [busy.messages, busy.others, busy.bytes].map(|number| number.to_string());
        [vec![names.show(&busy.person).to_owned(), busy.person.clone()], numbers.to_vec()].concat()
    });
    render::table(&["person", "id", "messages", "other entries", "bytes"], rows)?;
    show_period(&response)
}

fn show_rooms(response: &ListBusiestResponse, output: Output) -> anyhow::Result<()> {
    anyhow::ensure!(response.people.is_empty(), "this router's release cannot rank rooms: upgrade it, or use another");
    if output == Output::Json {
        let since = render::object(response)?.remove("since").unwrap_or_default();
        return response.rooms.iter().try_for_each(|busy| {
            let line = json!({
                "room": busy.room,
                "messages": busy.messages.to_string(),
                "others": busy.others.to_string(),
                "bytes": busy.bytes.to_string(),
                "since": since,
                "estimated": response.estimated,
            });
            print::line(&line.to_string())
        });
    }
    let rows = response.rooms.iter().map(|busy| {
        let room = if busy.room.is_empty() { "(all direct messages)" } else { &busy.room };
        vec![room.to_owned(), busy.messages.to_string(), busy.others.to_string(), busy.bytes.to_string()]
    });
    render::table(&["room", "messages", "other entries", "bytes"], rows)?;
    show_period(response)
}

fn show_period(response: &ListBusiestResponse) -> anyhow::Result<()> {
    let since = response.since.map_or_else(String::new, |since| render::local_time(since.seconds));
    let estimate_note = if response.estimated { " (estimated from a sample because of the volume)" } else { "" };
    print::line(&format!("Counted from the audit log since {since}{estimate_note}."))
}
