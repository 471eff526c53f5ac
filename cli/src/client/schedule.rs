//! `hansard scheduled`, and the options with which `send` and `reply` schedule a message.

use anyhow::{Context, Result};
use chrono::{DateTime, Datelike, Utc, Weekday};
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::RoomFilter;
use hansard_record::time_zone::TimeZone;
use prost_types::Timestamp;

use super::rooms::show_commit;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::lookup::people::person_id;
use crate::lookup::rooms::{room_id, rooms, titles};
use crate::output::{Output, render};
use crate::pages;
use crate::parse::timestamp;

/// The local hour at which `--morning-of` sends a message.
const MORNING_HOUR: u32 = 9;

/// The options for scheduling a message.
#[derive(Debug, Args)]
pub(crate) struct SendAtArgs {
    /// Schedule the message: a duration such as 2h, or a time such as "2027-03-01 09:00". The policy in effect at that
    /// time applies.
    #[arg(long, value_name = "WHEN", value_parser = timestamp::future)]
    at: Option<Timestamp>,
    /// Schedule the message for the next 09:00 on a weekday (Monday to Friday) in this user's time zone.
    #[arg(long, value_name = "PERSON", conflicts_with = "at")]
    morning_of: Option<String>,
}

impl SendAtArgs {
    /// Returns the time for which the message is scheduled, or `None` to send it now.
    pub(super) async fn time(&self, client: &Client) -> Result<Option<Timestamp>> {
        let Some(name) = &self.morning_of else { return Ok(self.at) };
        let people = client.get_people(&[person_id(client, name).await?]).await?;
        let zone = people.first().map_or("", |person| person.time_zone.as_str());
        let Some(zone) = TimeZone::find(zone) else {
            let why = if zone.is_empty() {
                "their profile has none".to_owned()
            } else {
                format!("no zone is named {zone:?}")
            };
            return Err(
                Failure::usage(format!("the time zone of {name} is unknown: {why}; specify a time with --at")).into()
            );
        };
        let morning =
            next_morning(Utc::now(), &zone).context("cannot compute the next morning; check this machine's clock")?;
        Ok(Some(Timestamp { seconds: morning.timestamp(), nanos: 0 }))
    }
}

fn next_morning(now: DateTime<Utc>, zone: &TimeZone) -> Option<DateTime<Utc>> {
    zone.local(now)
        .date()
        .iter_days()
        .filter(|day| !matches!(day.weekday(), Weekday::Sat | Weekday::Sun))
        .filter_map(|day| zone.instant(day.and_hms_opt(MORNING_HOUR, 0, 0)?))
        .find(|morning| *morning > now)
}

#[derive(Debug, Args)]
pub(crate) struct ScheduledArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: Option<ScheduledCommand>,
}

#[derive(Debug, Subcommand)]
enum ScheduledCommand {
    /// Confirm a message that a failover put on hold. It is sent at its time, or now if that has passed.
    Confirm {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The sequence number shown by `hansard scheduled`.
        seq: u64,
    },
    /// Cancel a scheduled message, or dismiss one that failed to send.
    Cancel {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The sequence number shown by `hansard scheduled`.
        seq: u64,
    },
}

/// Lists the caller's scheduled messages, earliest first, or confirms or cancels a scheduled message.
pub(crate) async fn run(args: &ScheduledArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    if let Some(ScheduledCommand::Cancel { room, seq }) = &args.command {
        return show_commit(&args.options, &client.cancel_scheduled(&room_id(&client, room).await?, *seq).await?);
    }
    let mut messages = pages::all(async |size, token| {
        let page = client.scheduled(size, token).await?;
        render::note_incomplete(page.incomplete);
        Ok((page.messages, page.next_page_token))
    })
    .await?;
    if let Some(ScheduledCommand::Confirm { room, seq }) = &args.command {
        let room = room_id(&client, room).await?;
        let held = messages.iter().find(|scheduled| {
            scheduled.room == room && scheduled.seq == *seq && scheduled.refusal == "SCHEDULE_UNCONFIRMED"
        });
        let unknown = || Failure::not_found("no such message is awaiting your confirmation; see `hansard scheduled`");
        return show_commit(&args.options, &client.confirm_scheduled(held.ok_or_else(unknown)?).await?);
    }
    messages.sort_by_key(|message| message.send_at.map(|at| at.seconds));
    if args.options.output == Output::Json {
        return messages.iter().try_for_each(render::message);
    }
    let titles = titles(&client, &rooms(&client, RoomFilter::Joined).await?).await;
    let rows = messages.into_iter().map(|message| {
        let title = titles.get(&message.room).cloned().unwrap_or(message.room);
        let text = message.event.as_ref().map_or_else(|| "(erased)".to_owned(), render::excerpt);
        let refusal = match message.refusal.as_str() {
            "" => String::new(),
            reason => format!("{} ({reason})", message.refusal_message),
        };
        vec![title, message.seq.to_string(), render::time_cell(message.send_at), text, refusal]
    });
    render::table(&["room", "seq", "send at", "text", "not sent"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_morning_is_on_next_weekday_in_recipient_time_zone() {
        let time = |text: &str| text.parse::<DateTime<Utc>>().unwrap();
        let morning = |now, zone| next_morning(time(now), &TimeZone::find(zone).unwrap()).unwrap();
        assert_eq!(morning("2026-03-02T22:00:00Z", "Asia/Kolkata"), time("2026-03-03T09:00:00+05:30"));
        assert_eq!(morning("2026-03-03T03:30:00Z", "Asia/Kolkata"), time("2026-03-04T09:00:00+05:30"));
        // Daylight saving time starts on this weekend.
        assert_eq!(morning("2026-03-06T17:00:00-07:00", "America/Denver"), time("2026-03-09T09:00:00-06:00"));
    }
}
