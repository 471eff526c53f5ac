//! `hansard policy …` and `hansard contact …`: who may talk to whom.

use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::Context;
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::{AskState, ContentRuleNote, EndingRule, Meeting};
use hansard_runtime::text;

use super::{operator, rehearse};
use crate::connect::{ConnectArgs, RepeatArgs};
use crate::exit::Failure;
use crate::lookup::offices::warn_of_unreached;
use crate::lookup::people::{NameCache, person_id};
use crate::output::{Output, print, render};
use crate::settings::worker::WorkerArgs;

const DAY: Duration = Duration::from_secs(24 * 3_600);

/// `policy …`
#[derive(Debug, Args)]
pub(crate) struct PolicyArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    #[command(subcommand)]
    command: PolicyCommand,
}

/// Where two people who are no approved contact are together all the same.
const SHARED_ROOMS: &str = "Until then they share only rooms for which one of them is approved, and rooms that were mixed \
                            before feature level 3, until the next rule book is confirmed.";

/// The rule book: who may talk to whom. docs/policy.md says how one is written.
#[derive(Debug, Subcommand)]
pub(crate) enum PolicyCommand {
    /// Print the rule book in force, as a file that can be changed and proposed.
    Show {
        /// An earlier one, or one that waits for a second operator.
        #[arg(long, default_value_t = 0, hide_default_value = true, value_name = "VERSION")]
        version: u64,
    },
    /// Check a rule book, and list the rooms and direct talks that it would split.
    Check {
        /// The rule book, a TOML file; `-` for standard input. Without one: the book in force, and whose rules have ended
        /// within 30 days as their groups or zones have changed.
        book: Option<PathBuf>,
    },
    /// Propose a rule book. It comes into force when a second operator confirms the act.
    Propose {
        /// The rule book, a TOML file; `-` for standard input.
        book: PathBuf,
    },
    /// Try a rule book on what was said: whom and what would it have stopped?
    ///
    /// Reads the whole record with a worker's certificate, as `hansard worker export` does; people are taken as they are now.
    Rehearse {
        /// The rule book, a TOML file; `-` for standard input.
        book: PathBuf,
        /// How many days back.
        #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=3_650))]
        days: u32,
        #[command(flatten)]
        record: Box<WorkerArgs>,
    },
    /// Say whether two people may talk, and which rule says so.
    Explain {
        /// Somebody: an id, a user name, or the subject of the person's tokens.
        person: String,
        /// Somebody else; you, if not said.
        other: Option<String>,
        /// For operators: as it was at this time, such as 2026-03-01T12:00:00Z.
        #[arg(long, value_name = "TIME", value_parser = parse_time)]
        at: Option<u64>,
    },
}

/// `contact …`
#[derive(Debug, Args)]
pub(crate) struct ContactArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    #[command(subcommand)]
    command: ContactCommand,
}

/// Contacts, by which people talk where the rule book asks for somebody's yes.
#[derive(Debug, Subcommand)]
pub(crate) enum ContactCommand {
    /// Ask for a contact. You are not told whether there is such a person.
    Ask {
        /// Whom you want to talk to: a user name, or the subject of the person's tokens.
        name: String,
        /// Why, for whoever decides.
        #[arg(default_value = "")]
        reason: String,
    },
    /// List your contacts, and what you have asked for.
    List {
        /// For whoever approves contacts: those of all, and all questions that wait.
        #[arg(long)]
        all: bool,
    },
    /// For whoever approves contacts: let two people talk.
    Allow {
        /// Somebody: an id, a user name, or the subject of the person's tokens.
        person: String,
        /// Somebody else.
        #[arg(required_unless_present = "room")]
        other: Option<String>,
        /// Instead: a room by its id, where the person may then be with whoever is there.
        #[arg(long, conflicts_with_all = ["other", "ask"])]
        room: Option<String>,
        /// For how many days [default: as the rule book says].
        #[arg(long, value_parser = clap::value_parser!(u32).range(1..=3_650))]
        days: Option<u32>,
        /// The question that this answers, by its number.
        #[arg(long, default_value = "", hide_default_value = true)]
        ask: String,
    },
    /// For whoever approves contacts: say no to a question.
    Refuse {
        /// The question's number.
        ask: String,
    },
    /// End a contact: one of yours, or, for whoever approves them, any.
    End {
        /// Somebody: an id, a user name, or the subject of the person's tokens.
        person: String,
        /// Somebody else; you, if not said.
        other: Option<String>,
        /// Instead: the room for which the person was approved.
        #[arg(long, conflicts_with = "other")]
        room: Option<String>,
    },
}

/// Seconds since 1970.
fn parse_time(text: &str) -> Result<u64, String> {
    let time = chrono::DateTime::parse_from_rfc3339(text).ok().and_then(|time| u64::try_from(time.timestamp()).ok());
    time.ok_or_else(|| "write a time such as 2026-03-01T12:00:00Z".to_owned())
}

/// A file's text, or standard input's.
pub(crate) fn read(path: &Path) -> anyhow::Result<String> {
    let book = if path == Path::new("-") { text::read_from(std::io::stdin()) } else { text::read(path) };
    book.with_context(|| format!("cannot read the rule book in {}", path.display()))
}

/// Runs a command about the rule book.
pub(crate) async fn run(args: PolicyArgs) -> anyhow::Result<()> {
    let PolicyArgs { options, repeat, command } = args;
    if let PolicyCommand::Rehearse { book, days, record } = &command {
        return rehearse::run(&record.connect()?.0, &read(book)?, *days, options.output).await;
    }
    let client = repeat.with(options.connect().await?);
    match command {
        PolicyCommand::Rehearse { .. } => unreachable!("it needs no router"),
        PolicyCommand::Show { version } => {
            let policy = client.policy(version).await?;
            match options.output {
                Output::Json => render::message(&policy),
                Output::Table if policy.version == 0 && version > 0 => {
                    Err(Failure::not_found(format!("there is no rule book with version {version}")).into())
                }
                Output::Table if policy.version == 0 => {
                    print::line("# There is no rule book: everybody may talk to everybody.")
                }
                Output::Table => print::line(&format!("# Version {}\n{}", policy.version, policy.text.trim_end())),
            }
        }
        PolicyCommand::Check { book } => {
            check(&client, &options, &book.as_deref().map(read).transpose()?.unwrap_or_default()).await
        }
        PolicyCommand::Propose { book } => {
            let text = read(&book)?;
            let act = client.propose_policy(&text).await?;
            // It is proposed, whatever becomes of the warning.
            if let Ok(page) = client.check_policy(&text, "").await {
                warn_of_unreviewed(&client, &page.unreviewed).await;
            }
            operator::show(&client, &options, &[act]).await
        }
        PolicyCommand::Explain { person, other, at } => {
            let person = person_id(&client, &person).await?;
            let other = match other {
                Some(other) => person_id(&client, &other).await?,
                None => String::new(),
            };
            let at = at.map(|seconds| UNIX_EPOCH + Duration::from_secs(seconds));
            let said = client.explain_policy(&person, &other, at).await?;
            if options.output == Output::Json {
                return render::message(&said);
            }
            let mut names = NameCache::default();
            names.learn(&client, said.approvers.iter().map(String::as_str)).await;
            let rule = if said.rule.is_empty() { String::new() } else { format!(" (rule {:?})", said.rule) };
            let what = match said.meeting() {
                Meeting::Free | Meeting::Unspecified => "They may talk.",
                Meeting::Contact => "They may talk, as an approved contact.",
                Meeting::Ask => "They may talk once somebody has approved it: hansard contact ask.",
                Meeting::Never => "They may not talk.",
            };
            print::line(&format!("{what}{}", render::printable(&rule)))?;
            if !said.note.is_empty() {
                print::line(&render::printable(&said.note))?;
            }
            if said.meeting() == Meeting::Ask {
                print::line(SHARED_ROOMS)?;
            }
            if said.meeting() == Meeting::Ask && !said.approvers.is_empty() {
                let whom: Vec<&str> = said.approvers.iter().map(|person| names.show(person)).collect();
                print::line(&format!("Contacts are approved by {}.", whom.join(", ")))?;
            }
            for ContentRuleNote { name, answer, note } in &said.content {
                let note = if note.is_empty() { String::new() } else { format!(": {note}") };
                let rule = format!("What they write is looked at by {name:?}, whose answer is {answer}{note}");
                print::line(&render::printable(&rule))?;
            }
            Ok(())
        }
    }
}

/// Says which rules hold messages that nobody could release.
async fn warn_of_unreviewed(client: &Client, rules: &[EndingRule]) {
    let mut names = NameCache::default();
    names.learn(client, rules.iter().flat_map(|rule| rule.some.iter().map(String::as_str))).await;
    for EndingRule { rule, people, some } in rules {
        eprintln!("{}", unreviewed(rule, *people, some.iter().map(|person| names.show(person))));
    }
}

/// The warning of one such rule.
pub(super) fn unreviewed<'a>(rule: &str, people: u64, some: impl Iterator<Item = &'a str>) -> String {
    let some = some.collect::<Vec<_>>().join(", ");
    render::printable(&format!(
        "{rule:?} holds messages, and nobody could release those of {people} people: {some}. `hansard audit scope give --reviews-alone` makes \
         somebody their reviewer"
    ))
}

async fn check(client: &Client, options: &ConnectArgs, text: &str) -> anyhow::Result<()> {
    let (mut all, mut ending, mut unreviewed, mut token) = (Vec::new(), Vec::new(), Vec::new(), String::new());
    loop {
        let page = client.check_policy(text, &token).await?;
        ending.extend(page.ending);
        unreviewed.extend(page.unreviewed);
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
    names.learn(client, ending.iter().flat_map(|rule| rule.some.iter().map(String::as_str))).await;
    for EndingRule { rule, people, some } in &ending {
        let some = some.iter().map(|person| names.show(person)).collect::<Vec<_>>().join(", ");
        let text = format!("{rule:?} speaks of {people} people no more: {some}");
        eprintln!("{}", render::printable(&text));
    }
    warn_of_unreviewed(client, &unreviewed).await;
    if options.output == Output::Json {
        return Ok(());
    }
    if all.is_empty() {
        return print::line("The book makes sense, and splits no room.");
    }
    names.learn(client, all.iter().flat_map(|room| room.leaving.iter().map(String::as_str))).await;
    let rows = all.iter().map(|room| {
        let leaving: Vec<&str> = room.leaving.iter().map(|person| names.show(person)).collect();
        let name = if room.name.is_empty() { "(direct talk)" } else { room.name.as_str() };
        vec![room.room.clone(), name.to_owned(), room.members.to_string(), leaving.join(", ")]
    });
    render::table(&["room", "name", "members", "would leave"], rows)
}

/// Runs a command about contacts.
pub(crate) async fn contact(args: ContactArgs) -> anyhow::Result<()> {
    let ContactArgs { options, repeat, command } = args;
    let client = repeat.with(options.connect().await?);
    match command {
        ContactCommand::Ask { name, reason } => {
            client.ask_contact(&name, &reason).await?;
            print::line("It was asked for. `hansard contact list` shows how it stands.")
        }
        ContactCommand::List { all } => list(&client, &options, all).await,
        ContactCommand::Allow { person, other, room, days, ask } => {
            let (person, life) = (person_id(&client, &person).await?, days.map(|days| DAY * days));
            match room {
                Some(room) => Ok(client.allow_in_room(&person, &room, life).await?),
                None => {
                    let other = person_id(&client, &other.unwrap_or_default()).await?;
                    Ok(client.allow_contact(&person, &other, life, &ask).await?)
                }
            }
        }
        ContactCommand::Refuse { ask } => Ok(client.refuse_contact(&ask).await?),
        ContactCommand::End { person, other, room } => {
            let person = person_id(&client, &person).await?;
            let other = match (other, room) {
                (Some(other), _) => person_id(&client, &other).await?,
                (None, Some(room)) => room,
                (None, None) => String::new(),
            };
            client.end_contact(&person, &other).await?;
            warn_of_unreached(&client).await;
            Ok(())
        }
    }
}

async fn list(client: &Client, options: &ConnectArgs, all: bool) -> anyhow::Result<()> {
    let (mut contacts, mut asks, mut token) = (Vec::new(), Vec::new(), String::new());
    loop {
        let page = client.contacts(all, &token).await?;
        contacts.extend(page.contacts);
        asks.extend(page.asks);
        token = page.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    if options.output == Output::Json {
        contacts.iter().try_for_each(render::message)?;
        return asks.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    let people =
        contacts.iter().flat_map(|it| [&it.person, &it.other, &it.by]).chain(asks.iter().map(|ask| &ask.asker));
    names.learn(client, people.map(String::as_str)).await;
    let time = |seconds: Option<i64>| seconds.map_or_else(String::new, render::local_time);
    let held = contacts.iter().map(|it| {
        let until = it.until.as_ref().map_or_else(String::new, |at| format!("until {}", time(Some(at.seconds))));
        let person = names.show(&it.person).to_owned();
        let other = if it.room.is_empty() { names.show(&it.other).to_owned() } else { format!("room {}", it.room) };
        vec![
            String::new(),
            person,
            other,
            time(it.since.as_ref().map(|at| at.seconds)),
            format!("approved by {} {until}", names.show(&it.by)),
        ]
    });
    let asked = asks.iter().map(|ask| {
        let state = match ask.state() {
            AskState::Open if all && ask.person.is_empty() => "waits; nobody has this name",
            AskState::Open | AskState::Unspecified => "waits",
            AskState::Allowed => "approved",
            AskState::Refused => "refused",
        };
        let why = if ask.reason.is_empty() { String::new() } else { format!(": {}", ask.reason) };
        let (asker, asked) = (names.show(&ask.asker).to_owned(), time(ask.asked.as_ref().map(|at| at.seconds)));
        vec![ask.id.clone(), asker, ask.name.clone(), asked, format!("{state}{why}")]
    });
    render::table(&["question", "person", "other", "since", "state"], held.chain(asked))
}
