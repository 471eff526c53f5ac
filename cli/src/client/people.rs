//! `hansard people`: lists, finds, invites and deactivates users, and manages bots.

use std::{collections::HashSet, time::Duration};

use clap::{Subcommand, ValueEnum};
use hansard_client::{
    Client,
    v1::{CreateInvitationRequest, DigestSettings, Person, PersonStatus, Zone},
};
use prost_types::Timestamp;

use super::offboarding;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{bot_id, person_id, person_id_to_restrict};
use crate::output::{Output, print, render};
use crate::pages::PAGE_SIZE;
use crate::parse::timestamp::{future, time};

const DAY: Duration = Duration::from_secs(24 * 3_600);

/// The subcommands of `hansard people`. Without a subcommand, all users are listed.
#[derive(Debug, Subcommand)]
pub(crate) enum PeopleCommand {
    /// Find users by name, user name or e-mail address.
    Find {
        /// Word prefixes to match, such as: jo sm
        #[arg(required = true)]
        words: Vec<String>,
    },
    /// Invite a new user and print the invitation link (operators).
    Invite {
        /// The user's display name, which they can change.
        name: String,
        /// The user's e-mail address.
        #[arg(long, default_value = "")]
        email: String,
        /// Send the invitation by e-mail instead of printing the link. This needs the digest worker.
        #[arg(long, requires = "email", conflicts_with_all = ["operator", "zone", "until", "days", "url"])]
        send: bool,
        /// Also make the user an operator. Requires approval by a second operator.
        #[arg(long)]
        operator: bool,
        /// The user's zone. External users see only the users they are allowed to contact, and can sign in only at DMZ
        /// routers.
        #[arg(long, value_enum, default_value_t = ZoneName::Inside)]
        zone: ZoneName,
        /// Deactivate the account at this time, such as 2035-07-01.
        #[arg(long, value_name = "TIME", value_parser = time, conflicts_with = "operator")]
        until: Option<Timestamp>,
        /// The number of days for which the link is valid.
        #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u32).range(1..=30))]
        days: u32,
        /// The URL of the web client.
        #[arg(long, default_value = "http://localhost:7501", value_name = "URL")]
        url: String,
    },
    /// Create a password reset link, valid for one day (operators).
    ///
    /// The link is e-mailed to the user if the cluster sends e-mail, their address is at least a week old, and you did
    /// not set that address. Otherwise, a second operator must run `hansard operator approve` with the request number.
    /// Then run this command again to print the link.
    Reset {
        /// The user: an id, a user name or a token subject.
        person: String,
        /// The URL of the web client.
        #[arg(long, default_value = "http://localhost:7501", value_name = "URL")]
        url: String,
    },
    /// Deactivate an account immediately and revoke its tokens. Its messages remain (operators).
    Lock {
        /// The user: an id, a user name or a token subject.
        person: String,
    },
    /// Deactivate a user, list what they leave behind, and record that list for auditors (operators).
    Offboard {
        /// The user: an id, a user name or a token subject.
        person: String,
        /// Only show what would happen.
        #[arg(long)]
        dry_run: bool,
    },
    /// Reactivate an account. The user and their bots need new tokens (operators).
    Unlock {
        /// The user: an id, a user name or a token subject.
        person: String,
    },
    /// Set the time at which an account, such as a guest's, is deactivated (operators).
    Until {
        /// The user: an id, a user name or a token subject.
        person: String,
        /// The expiry time, such as 2035-07-01.
        #[arg(value_parser = time, required_unless_present = "never")]
        time: Option<Timestamp>,
        /// Remove the expiry time.
        #[arg(long, conflicts_with = "time")]
        never: bool,
    },
    /// Move a user to another zone. Requires an active policy (operators).
    Zone {
        /// The user: an id, a user name or a token subject.
        person: String,
        /// The new zone.
        #[arg(value_enum)]
        zone: ZoneName,
    },
    /// Configure your e-mail digest of unread messages, if your company sends digests.
    ///
    /// Without options, restores the company's defaults.
    Digest {
        /// Never send digests.
        #[arg(long, conflicts_with_all = ["after", "quiet"])]
        off: bool,
        /// Send a digest after this many hours of inactivity, from 1 to 744.
        #[arg(long, value_name = "HOURS", value_parser = clap::value_parser!(i32).range(1..=744))]
        after: Option<i32>,
        /// Send no digests during these hours in your time zone, such as 22:00-07:00.
        #[arg(long, value_name = "FROM-UNTIL", value_parser = parse_quiet)]
        quiet: Option<(i32, i32)>,
    },
    /// Set or clear the status that is shown beside your name.
    Status {
        /// The status text, such as "At lunch".
        #[arg(required_unless_present_any = ["emoji", "clear"])]
        text: Option<String>,
        /// The status emoji, as a character [default: a speech balloon].
        #[arg(long)]
        emoji: Option<String>,
        /// Clear the status at this time or after this duration, such as 2035-07-01 or 90m.
        #[arg(long, value_name = "TIME", value_parser = future)]
        until: Option<Timestamp>,
        /// Clear the status now.
        #[arg(long, conflicts_with_all = ["text", "emoji", "until"])]
        clear: bool,
    },
    /// Create a bot that you own. Create its tokens with `hansard token create --for`.
    Bot {
        /// The bot's name.
        name: String,
    },
    /// List bots whose owner is deactivated. They can post, but cannot read until they have a new owner.
    Ownerless,
    /// Assign an ownerless bot to a user other than yourself, and revoke its tokens (operators).
    Owner {
        /// The bot's id or name.
        bot: String,
        /// The new owner: an id, a user name or a token subject (the claim that identifies the user, usually `sub`).
        owner: String,
    },
}

/// A user's zone, as given on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ZoneName {
    /// Employees.
    Inside,
    /// Employees who work with external users, such as sales and support.
    Dmz,
    /// External users, such as partners and customers.
    Outside,
}

impl From<ZoneName> for Zone {
    fn from(name: ZoneName) -> Self {
        match name {
            ZoneName::Inside => Self::Inside,
            ZoneName::Dmz => Self::Dmz,
            ZoneName::Outside => Self::Outside,
        }
    }
}

/// Parses quiet hours such as `22:00-07:00` into a start and an end, in minutes since midnight.
fn parse_quiet(text: &str) -> Result<(i32, i32), String> {
    let minutes = |time: &str| {
        let (hours, minutes) = time.trim().split_once(':')?;
        let (hours, minutes) = (hours.parse::<i32>().ok()?, minutes.parse::<i32>().ok()?);
        ((0..24).contains(&hours) && (0..60).contains(&minutes)).then_some(60 * hours + minutes)
    };
    let parts = text.split_once('-').and_then(|(from, until)| Some((minutes(from)?, minutes(until)?)));
    parts.ok_or_else(|| "expected a range of times such as 22:00-07:00".to_owned())
}

/// Runs a subcommand. Without a subcommand, lists all users.
pub(crate) async fn run(
    options: &ConnectArgs,
    repeat: &RetryArgs,
    command: Option<PeopleCommand>,
) -> anyhow::Result<()> {
    let client = repeat.with(options.connect().await?);
    let may_revoke = matches!(
        command,
        Some(
            PeopleCommand::Lock { .. }
                | PeopleCommand::Until { .. }
                | PeopleCommand::Zone { .. }
                | PeopleCommand::Owner { .. }
        )
    );
    let person = match command {
        None => {
            let page = async |token: String| {
                client.people(PAGE_SIZE, &token).await.map(|page| (page.people, page.next_page_token))
            };
            return list(options, page).await;
        }
        Some(PeopleCommand::Find { words }) => {
            let query = words.join(" ");
            let page = async |token: String| {
                client.find_people(&query, PAGE_SIZE, &token).await.map(|page| (page.people, page.next_page_token))
            };
            return list(options, page).await;
        }
        Some(PeopleCommand::Invite { name, email, send: true, .. }) => {
            let person = client.invite_by_email(&name, &email).await?;
            if !person.invitation_pending {
                eprintln!("note: this user already has an account, so no e-mail is sent");
            }
            person
        }
        Some(PeopleCommand::Invite { name, email, operator, zone, until, days, url, send: false }) => {
            let zone = Zone::from(zone).into();
            let request = CreateInvitationRequest { name, email, operator, zone, ..CreateInvitationRequest::default() };
            invite(&client, options, (request, until), DAY * days, &url).await?;
            if operator {
                eprintln!(
                    "The operator role needs approval. After the user has joined, a second operator must find the \
                     request with `hansard operator acts --open`, and run `hansard operator approve REQUEST`."
                );
            }
            return Ok(());
        }
        Some(PeopleCommand::Reset { person, url }) => {
            let person = person_id_to_restrict(&client, &person).await?;
            let request = CreateInvitationRequest { person, ..CreateInvitationRequest::default() };
            return invite(&client, options, (request, None), DAY, &url).await;
        }
        Some(PeopleCommand::Lock { person }) => {
            let locked = client.set_person_active(&person_id_to_restrict(&client, &person).await?, false).await;
            let locked = locked.map_err(|error| anyhow::Error::new(error).context(super::advice::Deactivation))?;
            offboarding::note_remaining(&client, &locked.id).await;
            locked
        }
        Some(PeopleCommand::Offboard { person, dry_run }) => {
            return offboarding::run(&client, options.output, &person_id_to_restrict(&client, &person).await?, dry_run)
                .await;
        }
        Some(PeopleCommand::Unlock { person }) => {
            client.set_person_active(&person_id(&client, &person).await?, true).await?
        }
        Some(PeopleCommand::Until { person, time, .. }) => {
            client.set_account_end(&person_id_to_restrict(&client, &person).await?, time).await?
        }
        Some(PeopleCommand::Zone { person, zone }) => {
            let moved = client.move_person(&person_id_to_restrict(&client, &person).await?, zone.into()).await?;
            for (rules, change) in [(&moved.ended_rules, "no longer"), (&moved.new_rules, "now")] {
                if !rules.is_empty() {
                    let rules = rules.iter().map(|rule| format!("{rule:?}")).collect::<Vec<_>>().join(", ");
                    eprintln!("{}", render::printable(&format!("These rules {change} apply to {person}: {rules}")));
                }
            }
            moved.person.unwrap_or_default()
        }
        Some(PeopleCommand::Ownerless) => return list_ownerless_bots(&client, options).await,
        Some(PeopleCommand::Owner { bot, owner }) => {
            let (bot, owner) = (bot_id(&client, &bot).await?, person_id(&client, &owner).await?);
            let bot = client.set_bot_owner(&bot, &owner).await.inspect_err(|error| {
                if error.reason() == Some("NOT_ALLOWED") {
                    eprintln!("note: a bot can be transferred only while its owner is deactivated");
                }
            })?;
            eprintln!(
                "note: the bot needs new secrets: its owner runs `hansard token create --for`, or `hansard hook adopt` for a webhook"
            );
            bot
        }
        Some(PeopleCommand::Digest { off, after, quiet }) => {
            let (quiet_from, quiet_until) = quiet.unwrap_or_default();
            let settings = DigestSettings { off, after_hours: after.unwrap_or_default(), quiet_from, quiet_until };
            return Ok(client.set_digest(Some(settings)).await?);
        }
        Some(PeopleCommand::Status { text, emoji, until, clear }) => {
            let status = PersonStatus { emoji: emoji.unwrap_or_default(), text: text.unwrap_or_default(), until };
            let person = client.set_status((!clear).then_some(status)).await?;
            return super::directory::show(options.output, vec![person]);
        }
        Some(PeopleCommand::Bot { name }) => client.create_bot(&name).await?,
    };
    if may_revoke {
        warn_about_unreached_offices(&client).await;
    }
    show(options, vec![person])
}

/// Lists active bots whose owner is deactivated.
async fn list_ownerless_bots(client: &Client, options: &ConnectArgs) -> anyhow::Result<()> {
    let (mut bots, mut deactivated, mut token) = (Vec::new(), HashSet::new(), String::new());
    loop {
        let page = client.people(PAGE_SIZE, &token).await?;
        deactivated.extend(page.people.iter().filter(|person| person.inactive).map(|person| person.id.clone()));
        bots.extend(page.people.into_iter().filter(|person| person.bot && !person.inactive));
        token = page.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    bots.retain(|bot| deactivated.contains(&bot.owner));
    show(options, bots)
}

/// Creates an invitation or a password reset, and prints its link.
async fn invite(
    client: &Client,
    options: &ConnectArgs,
    (request, account_ends): (CreateInvitationRequest, Option<Timestamp>),
    lifetime: Duration,
    url: &str,
) -> anyhow::Result<()> {
    let issued = match account_ends {
        Some(ends) => client.invite_guest(request, lifetime, ends).await?,
        None => client.create_invitation(request, lifetime).await?,
    };
    render::warn_about_local_link(url);
    let link = format!("{}/join#{}", url.trim_end_matches('/'), issued.secret);
    match options.output {
        Output::Table => print::line(&link),
        Output::Json => print::line(&serde_json::json!({"link": link, "id": issued.credential.id}).to_string()),
    }
}

async fn list<E: std::error::Error + Send + Sync + 'static>(
    options: &ConnectArgs,
    page: impl AsyncFn(String) -> Result<(Vec<Person>, String), E>,
) -> anyhow::Result<()> {
    let (mut all, mut token) = (Vec::new(), String::new());
    loop {
        let (people, next) = page(token).await?;
        if options.output == Output::Json {
            people.iter().try_for_each(render::message)?;
        } else {
            all.extend(people);
        }
        token = next;
        if token.is_empty() {
            break;
        }
    }
    if options.output == Output::Table { show(options, all) } else { Ok(()) }
}

fn show(options: &ConnectArgs, people: Vec<Person>) -> anyhow::Result<()> {
    if options.output == Output::Json {
        return people.iter().try_for_each(render::message);
    }
    let rows = people.into_iter().map(|person| {
        let outside = person.zone() == Zone::Outside;
        let until = person.ends.map(|ends| format!("until {}", render::utc_time(ends.seconds * 1_000_000)));
        let state = [
            (person.inactive, "deactivated"),
            (person.invitation_pending, "invited"),
            (outside, "external"),
            (until.is_some(), until.as_deref().unwrap_or_default()),
            (person.bot, "bot"),
            (person.operator, "operator"),
        ];
        let state =
            state.into_iter().filter_map(|(applies, word)| applies.then_some(word)).collect::<Vec<_>>().join(", ");
        vec![person.id, person.subject, person.issuer, person.name, person.user_name, state]
    });
    render::table(&["id", "subject", "issuer", "name", "user name", "state"], rows)
}
