//! `hansard policy` and `hansard contact`: control which users may communicate with each other.

use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::Context;
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::{AskState, BlockedHook, ContentRuleNote, EndingRule, Meeting};
use hansard_runtime::text;

use super::{dry_run, operator};
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{NameCache, person_id};
use crate::output::{Output, print, render};
use crate::settings::worker::WorkerArgs;

const DAY: Duration = Duration::from_secs(24 * 3_600);

#[derive(Debug, Args)]
pub(crate) struct PolicyArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: PolicyCommand,
}

/// Explains which rooms two users can share while they are not approved contacts.
const SHARED_ROOMS: &str = "Until then, they can share only rooms for which one of them is approved. Rooms that they shared before feature \
     level 3 also remain, until the next policy is approved.";

/// The subcommands of `hansard policy`. The file format is described in docs/administer/policy-file.md.
#[derive(Debug, Subcommand)]
pub(crate) enum PolicyCommand {
    /// Print the active policy as TOML, which you can edit and propose.
    Show {
        /// Print this version instead: an earlier one, or one awaiting approval.
        #[arg(long, default_value_t = 0, hide_default_value = true, value_name = "VERSION")]
        version: u64,
    },
    /// Validate a policy, and list the users it would remove from conversations and the webhooks it would block.
    Check {
        /// The policy's TOML file, or `-` for standard input. If omitted, checks the active policy and reports rules
        /// that stopped applying to users in the last 30 days because their groups or zones changed.
        #[arg(value_name = "FILE")]
        book: Option<PathBuf>,
    },
    /// Propose a policy. It takes effect when a second operator approves it.
    ///
    /// WARNING: users whom the policy separates lose access to rooms that they share. Preview the effect with `hansard
    /// policy check`.
    Propose {
        /// The policy's TOML file, or `-` for standard input.
        #[arg(value_name = "FILE")]
        book: PathBuf,
    },
    /// Test a policy against past messages, and report what it would have blocked.
    ///
    /// Reads the audit log, so it requires a worker certificate. Users are evaluated with their current groups
    /// and zones.
    #[command(name = "dry-run", alias = "rehearse")]
    Rehearse {
        /// The policy's TOML file, or `-` for standard input.
        #[arg(value_name = "FILE")]
        book: PathBuf,
        /// The number of past days to test.
        #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=3_650))]
        days: u32,
        #[command(flatten)]
        record: Box<WorkerArgs>,
    },
    /// Show whether two users can communicate, and which rule applies.
    Explain {
        /// The first user: an id, a user name or a token subject.
        person: String,
        /// The second user [default: you].
        other: Option<String>,
        /// Evaluate the policy as of this time, such as 2026-03-01T12:00:00Z (operators).
        #[arg(long, value_name = "TIME", value_parser = parse_time)]
        at: Option<u64>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ContactArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: ContactCommand,
}

/// The subcommands of `hansard contact`. A contact lets two users communicate where the policy requires approval.
#[derive(Debug, Subcommand)]
pub(crate) enum ContactCommand {
    /// Request permission to contact a user. The response does not reveal whether the user exists.
    Ask {
        /// The user to contact: a user name or a token subject.
        name: String,
        /// The reason, shown to the approver.
        #[arg(default_value = "")]
        reason: String,
    },
    /// List your contacts and contact requests.
    List {
        /// List all users' contacts and all pending requests (approvers).
        #[arg(long)]
        all: bool,
    },
    /// Allow two users to communicate (approvers).
    Allow {
        /// The first user: an id, a user name or a token subject.
        person: String,
        /// The second user.
        #[arg(required_unless_present = "room")]
        other: Option<String>,
        /// Approve the user for the room with this id and all its members, instead of for one other user.
        #[arg(long, conflicts_with = "other")]
        room: Option<String>,
        /// The number of days for which the approval is valid [default: set by the policy].
        #[arg(long, value_parser = clap::value_parser!(u32).range(1..=3_650))]
        days: Option<u32>,
        /// The number of the contact request that this approves.
        #[arg(long, default_value = "", hide_default_value = true)]
        ask: String,
        /// Let the user read the earlier messages that the room shares with new members.
        #[arg(long, requires_all = ["room", "ask"])]
        history: bool,
    },
    /// Reject a contact request (approvers).
    Refuse {
        /// The number of the contact request.
        ask: String,
    },
    /// Remove one of your contacts. Approvers can remove any contact.
    End {
        /// The first user: an id, a user name or a token subject.
        person: String,
        /// The second user [default: you].
        other: Option<String>,
        /// Revoke the user's approval for this room instead.
        #[arg(long, conflicts_with = "other")]
        room: Option<String>,
    },
}

/// Parses an RFC 3339 time into seconds since the Unix epoch.
fn parse_time(text: &str) -> Result<u64, String> {
    let time = chrono::DateTime::parse_from_rfc3339(text).ok().and_then(|time| u64::try_from(time.timestamp()).ok());
    time.ok_or_else(|| "expected a time such as 2026-03-01T12:00:00Z".to_owned())
}

/// Reads a policy from a file, or from standard input if the path is `-`.
pub(crate) fn read(path: &Path) -> anyhow::Result<String> {
    let contents = if path == Path::new("-") { text::read_from(std::io::stdin()) } else { text::read(path) };
    contents.with_context(|| format!("cannot read the policy from {}", path.display()))
}

/// Removes the heading that `policy show` printed for an earlier version, so that headings do not pile up.
fn without_version(source: &str) -> &str {
    let heading = source.strip_prefix("# Version ").and_then(|rest| rest.split_once('\n'));
    heading.filter(|(number, _)| number.trim().parse::<u64>().is_ok()).map_or(source, |(_, rest)| rest)
}

pub(crate) async fn run(args: PolicyArgs) -> anyhow::Result<()> {
    let PolicyArgs { options, repeat, command } = args;
    if let PolicyCommand::Rehearse { book: file, days, record } = &command {
        return dry_run::run(&record.connect()?.0, &read(file)?, *days, options.output).await;
    }
    let client = repeat.with(options.connect().await?);
    match command {
        PolicyCommand::Rehearse { .. } => unreachable!("handled above"),
        PolicyCommand::Show { version } => {
            let policy = client.policy(version).await?;
            match options.output {
                Output::Json => render::message(&policy),
                Output::Table if policy.version == 0 && version > 0 => {
                    Err(Failure::not_found(format!("policy version {version} not found")).into())
                }
                Output::Table if policy.version == 0 => {
                    print::line("# No policy is active: all users can communicate with each other.")
                }
                Output::Table => {
                    let file = if policy.source.is_empty() { &policy.text } else { without_version(&policy.source) };
                    print::line(&format!("# Version {}\n{}", policy.version, file.trim_end()))
                }
            }
        }
        PolicyCommand::Check { book: file } => {
            check(&client, &options, &file.as_deref().map(read).transpose()?.unwrap_or_default()).await
        }
        PolicyCommand::Propose { book: file } => {
            let text = read(&file)?;
            let approval = client.propose_policy(&text).await?;
            // The proposal has succeeded, so ignore a failure of the check that only produces warnings.
            if let Ok(page) = client.check_policy(&text, "").await {
                warn_about_missing_reviewers(&client, &page.unreviewed).await;
            }
            operator::show(&client, &options, &[approval]).await
        }
        PolicyCommand::Explain { person, other, at } => {
            let person = person_id(&client, &person).await?;
            let other = match other {
                Some(other) => person_id(&client, &other).await?,
                None => String::new(),
            };
            let at = at.map(|seconds| UNIX_EPOCH + Duration::from_secs(seconds));
            let explanation = client.explain_policy(&person, &other, at).await?;
            if options.output == Output::Json {
                return render::message(&explanation);
            }
            let mut names = NameCache::default();
            names.fetch(&client, explanation.approvers.iter().map(String::as_str)).await;
            let rule =
                if explanation.rule.is_empty() { String::new() } else { format!(" (rule {:?})", explanation.rule) };
            let verdict = match explanation.meeting() {
                Meeting::Free | Meeting::Unspecified => "These users can communicate.",
                Meeting::Contact => "These users can communicate as approved contacts.",
                Meeting::Ask => "These users need approval to communicate. Request it with `hansard contact ask`.",
                Meeting::Never => "These users cannot communicate.",
            };
            print::line(&format!("{verdict}{}", render::printable(&rule)))?;
            if !explanation.note.is_empty() {
                print::line(&render::printable(&explanation.note))?;
            }
            if explanation.meeting() == Meeting::Ask {
                print::line(SHARED_ROOMS)?;
            }
            if explanation.meeting() == Meeting::Ask && !explanation.approvers.is_empty() {
                let approvers: Vec<&str> = explanation.approvers.iter().map(|person| names.show(person)).collect();
                print::line(&format!("Contacts are approved by {}.", approvers.join(", ")))?;
            }
            for ContentRuleNote { name, answer, note } in &explanation.content {
                let note = if note.is_empty() { String::new() } else { format!(": {note}") };
                let rule =
                    format!("Their messages are checked by content rule {name:?}, with the action {answer}{note}");
                print::line(&render::printable(&rule))?;
            }
            Ok(())
        }
    }
}

async fn warn_about_missing_reviewers(client: &Client, rules: &[EndingRule]) {
    let mut names = NameCache::default();
    names.fetch(client, rules.iter().flat_map(|rule| rule.some.iter().map(String::as_str))).await;
    for EndingRule { rule, people, some } in rules {
        eprintln!("{}", dry_run::unreviewed_warning(rule, *people, some.iter().map(|person| names.show(person))));
    }
}

fn warn_about_blocked_hook(BlockedHook { id, room, origin, already_blocked }: &BlockedHook) {
    let verb = if *already_blocked { "stay" } else { "be" };
    let text = format!("Webhook {id} in room {room} would {verb} blocked: `webhook_targets` does not allow {origin}");
    eprintln!("{}", render::printable(&text));
}

async fn check(client: &Client, options: &ConnectArgs, text: &str) -> anyhow::Result<()> {
    let (mut all, mut ending, mut unreviewed, mut token) = (Vec::new(), Vec::new(), Vec::new(), String::new());
    loop {
        let page = client.check_policy(text, &token).await?;
        ending.extend(page.ending);
        unreviewed.extend(page.unreviewed);
        page.blocked_hooks.iter().for_each(warn_about_blocked_hook);
        match options.output {
            Output::Json => page.rooms.iter().try_for_each(render::message)?,
            Output::Table => all.extend(page.rooms),
        }
        token = page.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    let mut names = NameCache::default();
    names.fetch(client, ending.iter().flat_map(|rule| rule.some.iter().map(String::as_str))).await;
    for EndingRule { rule, people, some } in &ending {
        let some = some.iter().map(|person| names.show(person)).collect::<Vec<_>>().join(", ");
        let text = format!("Rule {rule:?} no longer applies to {people} users: {some}");
        eprintln!("{}", render::printable(&text));
    }
    warn_about_missing_reviewers(client, &unreviewed).await;
    if options.output == Output::Json {
        return Ok(());
    }
    if all.is_empty() {
        return print::line("The policy is valid, and removes no user from any room.");
    }
    names.fetch(client, all.iter().flat_map(|room| room.leaving.iter().map(String::as_str))).await;
    let rows = all.iter().map(|room| {
        let leaving: Vec<&str> = room.leaving.iter().map(|person| names.show(person)).collect();
        let name = if room.name.is_empty() { "(direct message)" } else { room.name.as_str() };
        vec![room.room.clone(), name.to_owned(), room.members.to_string(), leaving.join(", ")]
    });
    render::table(&["room", "name", "members", "would be removed"], rows)
}

pub(crate) async fn contact(args: ContactArgs) -> anyhow::Result<()> {
    let ContactArgs { options, repeat, command } = args;
    let client = repeat.with(options.connect().await?);
    match command {
        ContactCommand::Ask { name, reason } => {
            client.ask_contact(&name, &reason).await?;
            print::line("Contact requested. Check its status with `hansard contact list`.")
        }
        ContactCommand::List { all } => list(&client, &options, all).await,
        ContactCommand::Allow { person, other, room, days, ask: request_id, history } => {
            let (person, lifetime) = (person_id(&client, &person).await?, days.map(|days| DAY * days));
            match room {
                Some(room) if request_id.is_empty() => Ok(client.allow_in_room(&person, &room, lifetime).await?),
                Some(room) => Ok(client.allow_room_access(&request_id, (&person, &room), history, lifetime).await?),
                None => {
                    let other = person_id(&client, &other.unwrap_or_default()).await?;
                    Ok(client.allow_contact(&person, &other, lifetime, &request_id).await?)
                }
            }
        }
        ContactCommand::Refuse { ask: request_id } => Ok(client.refuse_contact(&request_id).await?),
        ContactCommand::End { person, other, room } => {
            let person = person_id(&client, &person).await?;
            let other = match (other, room) {
                (Some(other), _) => person_id(&client, &other).await?,
                (None, Some(room)) => room,
                (None, None) => String::new(),
            };
            client.end_contact(&person, &other).await?;
            warn_about_unreached_offices(&client).await;
            Ok(())
        }
    }
}

fn describe_room(room: &str, with_history: bool) -> String {
    format!("room {room}{}", if with_history { ", with history" } else { "" })
}

async fn list(client: &Client, options: &ConnectArgs, all: bool) -> anyhow::Result<()> {
    let (mut contacts, mut requests, mut token) = (Vec::new(), Vec::new(), String::new());
    loop {
        let page = client.contacts(all, &token).await?;
        contacts.extend(page.contacts);
        requests.extend(page.asks);
        token = page.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    if options.output == Output::Json {
        contacts.iter().try_for_each(render::message)?;
        return requests.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    let people = contacts
        .iter()
        .flat_map(|contact| [&contact.person, &contact.other, &contact.by])
        .chain(requests.iter().flat_map(|request| [&request.asker, &request.person]));
    names.fetch(client, people.map(String::as_str)).await;
    let time = |seconds: Option<i64>| seconds.map_or_else(String::new, render::local_time);
    let contact_rows = contacts.iter().map(|contact| {
        let until = contact.until.as_ref().map_or_else(String::new, |at| format!("until {}", time(Some(at.seconds))));
        let person = names.show(&contact.person).to_owned();
        let other = if contact.room.is_empty() {
            names.show(&contact.other).to_owned()
        } else {
            describe_room(&contact.room, contact.with_history)
        };
        vec![
            String::new(),
            person,
            other,
            time(contact.since.as_ref().map(|at| at.seconds)),
            format!("approved by {} {until}", names.show(&contact.by)),
        ]
    });
    let request_rows = requests.iter().map(|request| {
        let state = match request.state() {
            AskState::Open if all && request.person.is_empty() => "pending; no such user",
            AskState::Open | AskState::Unspecified => "pending",
            AskState::Allowed => "approved",
            AskState::Refused => "refused",
        };
        let reason = if request.reason.is_empty() { String::new() } else { format!(": {}", request.reason) };
        let (requester, requested) =
            (names.show(&request.asker).to_owned(), time(request.asked.as_ref().map(|at| at.seconds)));
        let other = match request.room.as_str() {
            "" => request.name.clone(),
            room => format!("{} in {}", names.show(&request.person), describe_room(room, request.with_history)),
        };
        vec![request.id.clone(), requester, other, requested, format!("{state}{reason}")]
    });
    render::table(&["request", "person", "other", "since", "state"], contact_rows.chain(request_rows))
}
