//! `hansard audit retention`: manages retention periods and minimum retention periods.

use anyhow::Result;
use clap::Subcommand;
use hansard_client::Client;
use hansard_client::v1::{
    LeastTime, ListRetentionRequest, Retention as Rule, SetLeastTimeRequest, SetRetentionRequest,
    least_time::Of as LeastOf, retention::Of,
};
use prost_types::Duration;

use super::show::Printer;
use crate::exit::{Exit, Failure};
use crate::pages::PAGE_SIZE;
use crate::parse::duration;

#[derive(Debug, Subcommand)]
pub(crate) enum Retention {
    /// Set the retention period: the default, or that of a room or group.
    ///
    /// WARNING: messages older than the period are erased permanently, unless a legal hold or a minimum retention
    /// period protects them. Shortening the period requires approval by a second records officer or operator.
    Set {
        /// The period, such as 365d, or `for-ever`.
        keep: String,
        /// Apply to the room with this id.
        #[arg(long, value_name = "ROOM")]
        room: Option<String>,
        /// Apply to messages written by members of the group with this id.
        #[arg(long, value_name = "GROUP", conflicts_with = "room")]
        group: Option<String>,
    },
    /// Set a minimum retention period, which overrides any shorter retention period.
    ///
    /// Erasing a message before the minimum has passed requires approval by a second records officer or operator.
    AtLeast {
        /// The minimum period, such as 2192d, or `none` to remove the rule.
        keep: String,
        /// Apply to the room with this id.
        #[arg(long, value_name = "ROOM", required_unless_present = "group")]
        room: Option<String>,
        /// Apply to messages written by members of the group with this id.
        #[arg(long, value_name = "GROUP", conflicts_with = "room")]
        group: Option<String>,
        /// Forbid early erasure, even with approval. WARNING: a strict rule can never be shortened or removed. Requires
        /// approval by a second records officer or operator.
        #[arg(long)]
        strict: bool,
    },
    /// Remove a retention rule, so that the next matching rule applies.
    ///
    /// A room's rule takes precedence over group rules, which take precedence over the default. WARNING: if the next
    /// rule is shorter, older messages are erased permanently.
    Clear {
        /// Apply to the room with this id.
        #[arg(long, value_name = "ROOM")]
        room: Option<String>,
        /// Apply to the group with this id.
        #[arg(long, value_name = "GROUP", conflicts_with = "room")]
        group: Option<String>,
    },
    /// List the retention rules.
    List,
}

pub(super) async fn run(client: &Client, show: &Printer<'_>, command: Retention) -> Result<Exit> {
    let approval = match command {
        Retention::List => return list(client, show).await,
        Retention::Set { keep, room, group } => {
            let retention = Some(rule(room, group, parse_period(&keep)?));
            client.set_retention(SetRetentionRequest { retention, ..Default::default() }).await?.act
        }
        Retention::Clear { room, group } => {
            let retention = Some(rule(room, group, None));
            client.set_retention(SetRetentionRequest { retention, clear: true, ..Default::default() }).await?.act
        }
        Retention::AtLeast { keep, room, group, strict } => {
            let clear = keep == "none";
            let keep = if clear { None } else { Some(parse_min_period(&keep)?) };
            let target = room.map(LeastOf::Room).or(group.map(LeastOf::Group));
            let minimum = Some(LeastTime { of: target, keep, strict });
            client.set_least_time(SetLeastTimeRequest { least: minimum, clear, ..Default::default() }).await?.act
        }
    };
    show.approval(approval)?;
    Ok(Exit::Ok)
}

/// Prints all retention rules. The minimum retention periods arrive with the last page.
async fn list(client: &Client, show: &Printer<'_>) -> Result<Exit> {
    let (mut rules, mut page_token) = (Vec::new(), String::new());
    loop {
        let page = client.retention(&ListRetentionRequest { page_size: PAGE_SIZE, page_token }).await?;
        rules.extend(page.retention);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return show.rules(rules, page.least);
        }
    }
}

fn rule(room: Option<String>, group: Option<String>, keep: Option<Duration>) -> Rule {
    let target = room.map(Of::Room).or(group.map(Of::Group)).unwrap_or(Of::Everything(true));
    Rule { of: Some(target), keep }
}

fn parse_min_period(text: &str) -> Result<Duration> {
    let keep = duration::parse(text).map_err(|error| Failure::usage(format!("{error}, or none")))?;
    Ok(Duration { seconds: i64::try_from(keep.as_secs())?, nanos: 0 })
}

/// Parses a retention period. Returns `None` for `for-ever`.
fn parse_period(text: &str) -> Result<Option<Duration>> {
    if text == "for-ever" {
        return Ok(None);
    }
    let keep = duration::parse(text).map_err(|error| Failure::usage(format!("{error}, or for-ever")))?;
    Ok(Some(Duration { seconds: i64::try_from(keep.as_secs())?, nanos: 0 }))
}
