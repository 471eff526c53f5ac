//! `hansard audit retention`: for how long contents are kept, and must be.

use anyhow::Result;
use clap::Subcommand;
use hansard_client::Client;
use hansard_client::v1::{
    LeastTime, ListRetentionRequest, Retention as Rule, SetLeastTimeRequest, SetRetentionRequest,
    least_time::Of as LeastOf, retention::Of,
};
use prost_types::Duration;

use super::compliance::PAGE;
use super::show::Show;
use crate::exit::{Exit, Failure};
use crate::parse::duration;

#[derive(Debug, Subcommand)]
pub(crate) enum Retention {
    /// Say how long contents are kept: `for-ever`, or a span such as 365d. Less time than now waits for a second person.
    Set {
        /// For how long.
        keep: String,
        /// Of a room alone, by its id.
        #[arg(long, value_name = "ROOM")]
        room: Option<String>,
        /// Of what the members of a group write, by its id.
        #[arg(long, value_name = "GROUP", conflicts_with = "room")]
        group: Option<String>,
    },
    /// Say for how long contents must be kept, whatever else says less: a span such as 2192d, or `none`. To erase them before takes two people.
    AtLeast {
        /// For how long.
        keep: String,
        /// Of a room, by its id.
        #[arg(long, value_name = "ROOM", required_unless_present = "group")]
        room: Option<String>,
        /// Of what the members of a group write, by its id.
        #[arg(long, value_name = "GROUP", conflicts_with = "room")]
        group: Option<String>,
        /// Nobody may erase them before, and the rule can only be made longer: for good. It waits for a second person.
        #[arg(long)]
        strict: bool,
    },
    /// Take a rule away, so that another one counts.
    Clear {
        /// Of a room, by its id.
        #[arg(long, value_name = "ROOM")]
        room: Option<String>,
        /// Of a group, by its id.
        #[arg(long, value_name = "GROUP", conflicts_with = "room")]
        group: Option<String>,
    },
    /// List the rules.
    List,
}

pub(super) async fn run(client: &Client, show: &Show<'_>, command: Retention) -> Result<Exit> {
    let act = match command {
        Retention::List => return list(client, show).await,
        Retention::Set { keep, room, group } => {
            let retention = Some(rule(room, group, span(&keep)?));
            client.set_retention(SetRetentionRequest { retention, ..Default::default() }).await?.act
        }
        Retention::Clear { room, group } => {
            let retention = Some(rule(room, group, None));
            client.set_retention(SetRetentionRequest { retention, clear: true, ..Default::default() }).await?.act
        }
        Retention::AtLeast { keep, room, group, strict } => {
            let clear = keep == "none";
            let keep = if clear { None } else { Some(least_span(&keep)?) };
            let of = room.map(LeastOf::Room).or(group.map(LeastOf::Group));
            let least = Some(LeastTime { of, keep, strict });
            client.set_least_time(SetLeastTimeRequest { least, clear, ..Default::default() }).await?.act
        }
    };
    show.act(act)?;
    Ok(Exit::Ok)
}

/// All rules; the last page has the least times.
async fn list(client: &Client, show: &Show<'_>) -> Result<Exit> {
    let (mut rules, mut page_token) = (Vec::new(), String::new());
    loop {
        let page = client.retention(&ListRetentionRequest { page_size: PAGE, page_token }).await?;
        rules.extend(page.retention);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return show.rules(rules, page.least);
        }
    }
}

fn rule(room: Option<String>, group: Option<String>, keep: Option<Duration>) -> Rule {
    let of = room.map(Of::Room).or(group.map(Of::Group)).unwrap_or(Of::Everything(true));
    Rule { of: Some(of), keep }
}

fn least_span(text: &str) -> Result<Duration> {
    let keep = duration::parse(text).map_err(|why| Failure::usage(format!("{why}, or none")))?;
    Ok(Duration { seconds: i64::try_from(keep.as_secs())?, nanos: 0 })
}

/// Nothing for ever.
fn span(text: &str) -> Result<Option<Duration>> {
    if text == "for-ever" {
        return Ok(None);
    }
    let keep = duration::parse(text).map_err(|why| Failure::usage(format!("{why}, or for-ever")))?;
    Ok(Some(Duration { seconds: i64::try_from(keep.as_secs())?, nanos: 0 }))
}
