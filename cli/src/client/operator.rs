//! `hansard operator`: invites, adds and removes operators, and lists, approves and rejects approval requests.

use std::path::{Path, PathBuf};

use aws_lc_rs::{digest, rand};
use clap::{Args, Subcommand};
use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use hansard_client::v1::{Act, ActState, deed::Deed};

use super::abuse::{self, AbuseCommand};
use crate::audit;
use crate::connect::{ConnectArgs, RepeatArgs};
use crate::exit::Failure;
use crate::local_node::requests;
use crate::lookup::offices::warn_of_unreached;
use crate::lookup::people::{NameCache, person_id_to_restrict};
use crate::output::{Output, print, render};

#[derive(Debug, Args)]
pub(crate) struct OperatorArgs {
    #[command(subcommand)]
    pub(crate) command: OperatorCommand,
}

/// The subcommands of `hansard operator`, which manage operators, approval requests and abusive accounts.
#[derive(Debug, Subcommand)]
pub(crate) enum OperatorCommand {
    /// Print an invitation link for an operator account. Run this on the machine of a running node.
    ///
    /// Use it to create the first operator, or when no operator can sign in. It needs write access to the node's data
    /// directory instead of a token, and is recorded in the audit log.
    Invite {
        /// The node's data directory [default: ./data/node, or that of a development cluster in ./data].
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
        /// The URL of the web client.
        #[arg(long, default_value = "http://localhost:7501", value_name = "URL")]
        url: String,
    },
    /// List approval requests and their status.
    Acts(ActsArgs),
    /// Make a user an operator. Requires approval by a second operator.
    ///
    /// If there is no second operator, the request takes effect after one day unless it is refused.
    Add(PersonArgs),
    /// Remove a user's operator role. Requires approval by a second operator.
    ///
    /// If there is no second operator, the request takes effect after one day unless it is refused.
    Remove(PersonArgs),
    /// Accept the node clocks' time after a large jump. Requires approval by a second operator.
    ///
    /// WARNING: first compare the time with an independent clock. If the node clocks are ahead, retention permanently
    /// erases messages too early.
    #[command(name = "trust-clocks", alias = "believe-clocks")]
    BelieveClocks(ClocksArgs),
    /// Approve another operator's request. Review it first with `hansard operator acts`.
    #[command(name = "approve", alias = "confirm")]
    Confirm(ActArgs),
    /// Reject an approval request, or withdraw your own.
    Refuse(ActArgs),
    #[command(flatten)]
    Abuse(AbuseCommand),
}

#[derive(Debug, Args)]
pub(crate) struct ActsArgs {
    #[command(flatten)]
    options: ConnectArgs,
    /// List only pending requests.
    #[arg(long)]
    open: bool,
}

/// The arguments of `operator add` and `operator remove`.
#[derive(Debug, Args)]
pub(crate) struct PersonArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    /// The user: an id, a user name or a token subject.
    person: String,
}

#[derive(Debug, Args)]
pub(crate) struct ClocksArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
}

/// The arguments of `operator approve` and `operator refuse`.
#[derive(Debug, Args)]
pub(crate) struct ActArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    /// The number of the approval request, as shown by `hansard operator acts`.
    #[arg(value_name = "REQUEST")]
    act: String,
}

pub(crate) async fn run(command: OperatorCommand) -> anyhow::Result<()> {
    let command = match command {
        OperatorCommand::Abuse(command) => return abuse::run(command).await,
        command => command,
    };
    let (options, client, act) = match &command {
        OperatorCommand::Abuse(_) => unreachable!("handled above"),
        OperatorCommand::Invite { data, url } => return invite(data.as_deref(), url).await,
        OperatorCommand::Acts(args) => return list_approvals(args).await,
        OperatorCommand::Add(args) | OperatorCommand::Remove(args) => {
            let client = args.repeat.with(args.options.connect().await?);
            let person = person_id_to_restrict(&client, &args.person).await?;
            let act = client.ask_operator(&person, matches!(command, OperatorCommand::Add(_))).await?;
            (&args.options, client, act)
        }
        OperatorCommand::BelieveClocks(args) => {
            let client = args.repeat.with(args.options.connect().await?);
            let doubted = client.cluster_status().await?.doubted_time;
            let Some(time) = doubted.and_then(|doubted| doubted.clocks) else {
                return Err(Failure::refused("the cluster already trusts its clocks; no request is needed").into());
            };
            let act = client.ask_to_believe_clocks(time).await?;
            (&args.options, client, act)
        }
        OperatorCommand::Confirm(args) | OperatorCommand::Refuse(args) => {
            let client = args.repeat.with(args.options.connect().await?);
            let act = match command {
                OperatorCommand::Confirm(_) => client.confirm_act(&args.act).await?,
                _ => client.refuse_act(&args.act).await?,
            };
            (&args.options, client, act)
        }
    };
    if matches!(command, OperatorCommand::Confirm(_)) && act.rescue.is_none() && act.set_office.is_none() {
        warn_of_unreached(&client).await;
    }
    show(&client, options, &[act]).await
}

async fn invite(data: Option<&Path>, url: &str) -> anyhow::Result<()> {
    let data = data.map_or_else(own_data, Path::to_owned);
    let mut secret = [0; 32];
    rand::fill(&mut secret)?;
    let hash = digest::digest(&digest::SHA256, &secret);
    requests::invite_operator(&data, &HEXLOWER.encode(hash.as_ref())).await?;
    render::warn_of_local_link(url);
    let url = url.trim_end_matches('/');
    print::line(&format!("{url}/join#hansard_{}", BASE64URL_NOPAD.encode(&secret)))
}

fn own_data() -> PathBuf {
    let here = ["./data/node", "./data/node1"].map(PathBuf::from);
    here.iter().find(|path| path.is_dir()).unwrap_or(&here[0]).clone()
}

async fn list_approvals(args: &ActsArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let (mut all, mut token) = (Vec::new(), String::new());
    loop {
        let page = client.acts(args.open, 1_000, &token).await?;
        all.extend(page.acts);
        token = page.next_page_token;
        if token.is_empty() {
            return list(&client, &args.options, &all).await;
        }
    }
}

/// Returns whether a password reset was completed by e-mailing the link. Such a request ends without an approver, and
/// before the one-day waiting period is over.
fn went_by_mail(act: &Act) -> bool {
    const DAY_S: i64 = 24 * 3_600;
    let is_reset = matches!(act.what.as_ref().and_then(|what| what.deed.as_ref()), Some(Deed::ResetPassword(_)));
    let took_s = act.asked.as_ref().zip(act.ended.as_ref()).map(|(asked, ended)| ended.seconds - asked.seconds);
    is_reset && act.ended_by.is_empty() && took_s.is_some_and(|took_s| took_s < DAY_S)
}

/// Prints approval requests, and the next step for those that a second operator has to approve.
pub(super) async fn show(client: &hansard_client::Client, options: &ConnectArgs, acts: &[Act]) -> anyhow::Result<()> {
    list(client, options, acts).await?;
    // Print to stderr, so that stdout keeps the format that scripts expect.
    acts.iter().filter_map(next_step).for_each(|step| eprintln!("{step}"));
    Ok(())
}

fn next_step(act: &Act) -> Option<String> {
    let when = if act.alone_at.is_some() { " sooner" } else { "" };
    (act.state() == ActState::Open).then(|| {
        format!("Not in effect yet. To apply it{when}, a second operator must run: hansard operator approve {}", act.id)
    })
}

async fn list(client: &hansard_client::Client, options: &ConnectArgs, acts: &[Act]) -> anyhow::Result<()> {
    super::rescue::warn_of_loss(client, acts).await;
    if options.output == Output::Json {
        return acts.iter().try_for_each(render::message);
    }
    let deed = |act: &Act| act.what.as_ref().and_then(|what| what.deed.clone());
    let whom = |act: &Act| match deed(act) {
        Some(Deed::SetOperator(set)) => Some(set.person),
        Some(Deed::SetOfficer(set)) => Some(set.person),
        Some(Deed::ResetPassword(person) | Deed::EndTokens(person) | Deed::LockOut(person)) => Some(person),
        _ => None,
    };
    let mut names = NameCache::default();
    let about: Vec<String> = acts.iter().filter_map(whom).collect();
    let by = acts.iter().flat_map(|act| [act.asked_by.as_str(), act.ended_by.as_str()]);
    names.learn(client, about.iter().map(String::as_str).chain(by)).await;
    let rows = acts.iter().map(|act| {
        let verb = |holds| if holds { "add" } else { "remove" };
        let time = |seconds: Option<i64>| seconds.map_or_else(String::new, render::local_time);
        let what = match deed(act) {
            Some(Deed::SetOperator(set)) => format!("{} operator {}", verb(set.operator), names.show(&set.person)),
            Some(Deed::SetOfficer(set)) => {
                format!("{} records officer {}", verb(set.officer), names.show(&set.person))
            }
            Some(Deed::GiveScope(id)) => format!("grant scope {id}"),
            Some(Deed::LiftHold(id)) => format!("lift legal hold {id}"),
            Some(Deed::KeepLess(less)) => format!("shorten retention: {}", audit::keep_less(&less)),
            Some(Deed::KeepAtLeast(least)) => format!("set minimum retention: {}", audit::at_least(&least)),
            Some(Deed::EraseEarly(id)) => format!("allow early erasure {id}"),
            Some(Deed::ResetPassword(person)) => format!("reset the password of {}", names.show(&person)),
            Some(Deed::EndTokens(person)) => format!("revoke the tokens of operator {}", names.show(&person)),
            Some(Deed::LockOut(person)) => format!("deactivate {}, as requested by the directory", names.show(&person)),
            Some(Deed::ChangeSignIns(_)) => "allow the directory to change sign-in identities for one day".to_owned(),
            Some(Deed::PutUpBook(book)) => format!("activate policy version {}", book.version),
            Some(Deed::BelieveTime(clocks)) => {
                format!("trust the clocks, which showed {}", time(clocks.time.as_ref().map(|at| at.seconds)))
            }
            None => match &act.rescue {
                Some(rescue) => super::rescue::words(rescue),
                None => {
                    act.set_office.as_ref().map(|office| super::offices::words(office, act.strict)).unwrap_or_default()
                }
            },
        };
        let (asked, alone_at) = (act.asked.as_ref(), act.alone_at.as_ref().map(|at| at.seconds));
        let state = match act.state() {
            ActState::Open if alone_at.is_some() => format!("takes effect {}", time(alone_at)),
            ActState::Open => "awaiting approval".to_owned(),
            ActState::Done if went_by_mail(act) => "link e-mailed to the user".to_owned(),
            ActState::Done if act.ended_by.is_empty() => "took effect after one day".to_owned(),
            ActState::Done => format!("approved by {}", names.show(&act.ended_by)),
            ActState::Refused if act.ended_by.is_empty() => "refused by the cluster".to_owned(),
            ActState::Refused => format!("refused by {}", names.show(&act.ended_by)),
            ActState::Unspecified => String::new(),
        };
        vec![act.id.clone(), what, names.show(&act.asked_by).to_owned(), time(asked.map(|at| at.seconds)), state]
    });
    render::table(&["request", "action", "requested by", "requested", "state"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_pending_request_has_a_next_step() {
        let step = |state: ActState| next_step(&Act { id: "7".into(), state: state.into(), ..Act::default() });
        assert!(step(ActState::Open).unwrap().ends_with("hansard operator approve 7"));
        assert_eq!((step(ActState::Done), step(ActState::Refused)), (None, None));
    }
}
