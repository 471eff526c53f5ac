//! `hansard directory`: lists colleagues with their job title, office and local time.

use anyhow::Result;
use chrono::Utc;
use clap::Args;
use hansard_client::v1::Person;
use hansard_record::time_zone::TimeZone;

use crate::connect::ConnectArgs;
use crate::output::{Output, render};
use crate::pages;

#[derive(Debug, Args)]
pub(crate) struct DirectoryArgs {
    #[command(flatten)]
    options: ConnectArgs,
    /// Filter by word prefixes in the name, job title, office or department, such as: denver eng
    words: Vec<String>,
}

pub(crate) async fn run(args: &DirectoryArgs) -> Result<()> {
    let (client, query) = (args.options.connect().await?, args.words.join(" "));
    let people = pages::all(async |size, token| {
        let page = client.directory(&query, size, token).await?;
        if page.incomplete && token.is_empty() {
            eprintln!("note: there are too many users to list them all; some can only be found by name");
        }
        Ok((page.people, page.next_page_token))
    })
    .await?;
    show(args.options.output, people)
}

pub(super) fn show(output: Output, people: Vec<Person>) -> Result<()> {
    if output == Output::Json {
        return people.iter().try_for_each(render::message);
    }
    let rows = people.into_iter().map(|person| {
        let time = match TimeZone::find(&person.time_zone) {
            Some(zone) => zone.local(Utc::now()).format("%a %H:%M").to_string(),
            None if person.time_zone.is_empty() => String::new(),
            None => format!("unknown zone {}", person.time_zone),
        };
        let user_name = if person.user_name.is_empty() { person.subject } else { person.user_name };
        let status = person.status.map(|it| format!("{} {}", it.emoji, it.text)).unwrap_or_default();
        vec![user_name, person.name, person.title, person.department, person.office, time, status]
    });
    render::table(&["person", "name", "title", "department", "office", "local time", "status"], rows)
}
