//! `hansard operator cut` and related commands, with which operators handle stolen or abusive accounts.

use std::time::{Duration, SystemTime};

use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::SentInRoom;

use super::busiest::{self, BusiestArgs};
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{NameCache, person_id_to_restrict};
use crate::output::{Output, print, render};
use crate::pages;
use crate::parse::duration;

/// The default for `--since`. A stolen account is usually noticed within a day.
const DEFAULT_SINCE: &str = "1d";

/// The `hansard operator` subcommands for stolen or abusive accounts.
#[derive(Debug, Subcommand)]
pub(crate) enum AbuseCommand {
    /// Suspend a user or bot, and list their recent messages.
    ///
    /// All their sessions and tokens are revoked within a second, and they cannot sign in. An isolated office applies
    /// the suspension only when it reconnects. Use `hansard operator readmit` to lift it.
    Cut {
        #[command(flatten)]
        who: AccountArgs,
        /// The reason, recorded in the audit log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        since: SinceArgs,
        /// Also delete the listed messages. This cannot be undone.
        #[arg(long)]
        redact: bool,
    },
    /// Lift a suspension. Earlier tokens and sessions remain revoked.
    Readmit(AccountArgs),
    /// List the rooms, sequence numbers and audience sizes of a user's recent messages, without their content.
    Sent {
        #[command(flatten)]
        who: AccountArgs,
        /// The reason, recorded in the audit log.
        #[arg(long, default_value = "", hide_default_value = true)]
        reason: String,
        #[command(flatten)]
        since: SinceArgs,
    },
    /// List the users or rooms with the most messages recently, without message content.
    Busiest(BusiestArgs),
    /// Delete all of a user's recent messages.
    ///
    /// WARNING: this cannot be undone. Each room sees the deletions and the reason. Auditors can still read the text.
    Redact {
        #[command(flatten)]
        who: AccountArgs,
        /// The reason, shown in the rooms and recorded in the audit log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        since: SinceArgs,
    },
    /// List the accounts blocked by the spam throttle, and paused mass deactivations from LDAP or SCIM.
    Stopped {
        #[command(flatten)]
        options: ConnectArgs,
    },
    /// Lift an account's spam throttle block, or allow a paused mass deactivation from LDAP or SCIM.
    Release(AccountArgs),
    /// Set an account's spam throttle limit, for example for an announcement bot.
    ///
    /// For the LDAP or SCIM account shown by `hansard operator stopped`, this sets the number of users that it may
    /// deactivate per hour.
    Reach {
        #[command(flatten)]
        who: AccountArgs,
        /// The number of conversations to which the account may send identical content within minutes; 0 restores the
        /// default.
        #[arg(value_parser = clap::value_parser!(u32).range(0..=100_000), value_name = "LIMIT")]
        talks: u32,
    },
}

/// The account that a command applies to, and the connection options.
#[derive(Debug, Args)]
pub(crate) struct AccountArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    /// The user: an id, a user name or a token subject.
    person: String,
}

/// How far back to include messages.
#[derive(Debug, Args)]
pub(crate) struct SinceArgs {
    /// Include messages from this far back, such as 90m or 12h. More than a day needs an audit scope that covers the
    /// user.
    #[arg(long, default_value = DEFAULT_SINCE, value_parser = duration::parse, value_name = "DURATION")]
    since: Duration,
}

impl SinceArgs {
    fn time(&self) -> SystemTime {
        SystemTime::now().checked_sub(self.since).unwrap_or(SystemTime::UNIX_EPOCH)
    }
}

impl AccountArgs {
    async fn resolve(&self) -> anyhow::Result<(Client, String)> {
        let client = self.repeat.with(self.options.connect().await?);
        let person = person_id_to_restrict(&client, &self.person).await?;
        Ok((client, person))
    }
}

pub(crate) async fn run(command: AbuseCommand) -> anyhow::Result<()> {
    match command {
        AbuseCommand::Cut { who: account, reason, since, redact } => {
            let (client, person) = account.resolve().await?;
            client.cut_person(&person, &reason).await?;
            eprintln!("{} is suspended. To lift the suspension, run `hansard operator readmit`.", account.person);
            warn_about_unreached_offices(&client).await;
            warn_about_bots(&client, &person).await?;
            let action = if redact { SentAction::Redact(&reason) } else { SentAction::List(&reason) };
            match list_or_delete_sent(&client, &account.options, &person, since.time(), action).await {
                // The suspension has taken effect. Listing the messages failed only because that access must be
                // recorded in the audit log of `meta`, which is unreachable.
                Err(error) if !redact && is_office_isolated(&error) => {
                    eprintln!(
                        "This office is isolated. The suspension applies here now, and in other offices when the WAN \
                         link is restored. Run `hansard operator sent` then to list the user's messages."
                    );
                    Ok(())
                }
                shown => shown,
            }
        }
        AbuseCommand::Readmit(account) => {
            let (client, person) = account.resolve().await?;
            client.readmit_person(&person).await?;
            print::line(&format!("{} is no longer suspended, and needs a new token or session.", account.person))
        }
        AbuseCommand::Sent { who: account, reason, since } => {
            let (client, person) = account.resolve().await?;
            if reason.is_empty() {
                eprintln!("note: this access is recorded in the audit log; give a reason with --reason");
            }
            list_or_delete_sent(&client, &account.options, &person, since.time(), SentAction::List(&reason)).await
        }
        AbuseCommand::Busiest(args) => busiest::run(&args).await,
        AbuseCommand::Redact { who: account, reason, since } => {
            let (client, person) = account.resolve().await?;
            list_or_delete_sent(&client, &account.options, &person, since.time(), SentAction::Redact(&reason)).await
        }
        AbuseCommand::Stopped { options } => stopped(&options).await,
        AbuseCommand::Release(account) => {
            let (client, person) = account.resolve().await?;
            client.release_sending(&person).await?;
            eprintln!("{} is no longer throttled.", account.person);
            Ok(())
        }
        AbuseCommand::Reach { who: account, talks: max_conversations } => {
            let (client, person) = account.resolve().await?;
            client.set_reach(&person, max_conversations).await?;
            let limit = if max_conversations == 0 { "the default".to_owned() } else { max_conversations.to_string() };
            eprintln!("The limit for {} is now {limit}.", account.person);
            warn_about_unreached_offices(&client).await;
            Ok(())
        }
    }
}

fn is_office_isolated(error: &anyhow::Error) -> bool {
    error.downcast_ref().and_then(hansard_client::ClientError::reason) == Some(hansard_proto::reason::OFFICE_ALONE)
}

/// Warns about the user's active bots. Bots keep working when their owner is suspended, and an attacker who controlled
/// the account could have created tokens for them.
async fn warn_about_bots(client: &Client, person: &str) -> anyhow::Result<()> {
    let mut token = String::new();
    loop {
        let page = client.people(1_000, &token).await?;
        for bot in page.people.iter().filter(|bot| bot.owner == person && !bot.inactive) {
            let name = render::printable(&bot.name);
            let id = &bot.id;
            eprintln!(
                "This user owns the bot {name}, which can still post but can no longer read. To transfer it: hansard \
                 people owner {id} USER. To suspend it too: hansard operator cut {id}"
            );
        }
        token = page.next_page_token;
        if token.is_empty() {
            return Ok(());
        }
    }
}

/// Whether to list or delete a user's sent messages, with the reason for the audit log.
#[derive(Clone, Copy)]
enum SentAction<'a> {
    List(&'a str),
    Redact(&'a str),
}

async fn list_or_delete_sent(
    client: &Client,
    options: &ConnectArgs,
    person: &str,
    since: SystemTime,
    action: SentAction<'_>,
) -> anyhow::Result<()> {
    let (mut all, mut token): (Vec<SentInRoom>, _) = (Vec::new(), String::new());
    loop {
        let (rooms, next) = match action {
            SentAction::Redact(reason) => {
                let page = client.redact_sent(person, since, reason, &token).await?;
                (page.rooms, page.next_page_token)
            }
            SentAction::List(reason) => {
                let page = client.sent_for(person, since, reason, &token).await?;
                (page.rooms, page.next_page_token)
            }
        };
        if options.output == Output::Json {
            rooms.iter().try_for_each(render::message)?;
        }
        all.extend(rooms);
        token = next;
        if token.is_empty() {
            break;
        }
    }
    if options.output == Output::Json {
        return Ok(());
    }
    let (messages, people) =
        (all.iter().map(|sent| sent.seqs.len()).sum::<usize>(), all.iter().map(|sent| sent.people).sum::<u64>());
    let mut names = NameCache::default();
    names.fetch(client, all.iter().map(|sent| sent.peer.as_str())).await;
    let rows = all.iter().map(|sent| {
        let peer = if sent.peer.is_empty() { String::new() } else { names.show(&sent.peer).to_owned() };
        vec![sent.room.clone(), sent.people.to_string(), peer, seqs(&sent.seqs)]
    });
    render::table(&["room", "people", "DM with", "seqs"], rows)?;
    let verb = if matches!(action, SentAction::Redact(_)) { "deleted" } else { "sent" };
    print::line(&format!("{messages} messages {verb} in {} rooms, visible to at most {people} users.", all.len()))
}

/// Formats sequence numbers as ranges, such as `3, 7-12`.
fn seqs(seqs: &[u64]) -> String {
    let mut runs: Vec<(u64, u64)> = Vec::new();
    for seq in seqs {
        match runs.last_mut().filter(|(_, last)| last + 1 == *seq) {
            Some((_, last)) => *last = *seq,
            None => runs.push((*seq, *seq)),
        }
    }
    let run = |(first, last): (u64, u64)| if first == last { first.to_string() } else { format!("{first}-{last}") };
    runs.into_iter().map(run).collect::<Vec<_>>().join(", ")
}

async fn stopped(options: &ConnectArgs) -> anyhow::Result<()> {
    let client = options.connect().await?;
    let all = pages::all(async |_, token| client.stopped(token).await.map(|page| (page.stopped, page.next_page_token)))
        .await?;
    if options.output == Output::Json {
        return all.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(&client, all.iter().map(|stopped| stopped.person.as_str())).await;
    let rows = all.iter().map(|stopped| {
        let content = match stopped.host.as_str() {
            _ if stopped.leavers => "mass deactivation from LDAP or SCIM".to_owned(),
            "" => "a message or a file".to_owned(),
            host => format!("a link to {host}"),
        };
        let time = |at: &Option<prost_types::Timestamp>| {
            at.as_ref().map_or_else(String::new, |at| render::local_time(at.seconds))
        };
        let name = names.show(&stopped.person).to_owned();
        vec![
            stopped.person.clone(),
            name,
            content,
            stopped.talks.to_string(),
            time(&stopped.since),
            time(&stopped.until),
        ]
    });
    render::table(&["id", "person", "what", "count", "stopped", "until"], rows)
}

#[cfg(test)]
mod tests {
    #[test]
    fn consecutive_seqs_are_formatted_as_ranges() {
        assert_eq!(super::seqs(&[3, 7, 8, 9, 11]), "3, 7-9, 11");
        assert_eq!(super::seqs(&[]), "");
    }
}
