//! `hansard operator`: invites, adds and removes operators, and lists, approves and rejects approval requests.

use std::path::{Path, PathBuf};

use aws_lc_rs::{digest, rand};
use clap::{Args, Subcommand};
use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use hansard_client::v1::{Act, ActState, ImportManifest, deed::Deed};

use super::abuse::{self, AbuseCommand};
use crate::audit;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::local_node::requests;
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{NameCache, person_id_to_restrict};
use crate::output::{Output, print, render};
use crate::pages;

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
    Acts(ListApprovalsArgs),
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
    Confirm(ApprovalArgs),
    /// Reject an approval request, or withdraw your own.
    Refuse(ApprovalArgs),
    #[command(flatten)]
    Abuse(AbuseCommand),
}

#[derive(Debug, Args)]
pub(crate) struct ListApprovalsArgs {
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
    repeat: RetryArgs,
    /// The user: an id, a user name or a token subject.
    person: String,
}

#[derive(Debug, Args)]
pub(crate) struct ClocksArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
}

/// The arguments of `operator approve` and `operator refuse`.
#[derive(Debug, Args)]
pub(crate) struct ApprovalArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    /// The number of the approval request, as shown by `hansard operator acts`.
    #[arg(value_name = "REQUEST")]
    act: String,
}

pub(crate) async fn run(command: OperatorCommand) -> anyhow::Result<()> {
    let command = match command {
        OperatorCommand::Abuse(command) => return abuse::run(command).await,
        command => command,
    };
    let (options, client, approval) = match &command {
        OperatorCommand::Abuse(_) => unreachable!("handled above"),
        OperatorCommand::Invite { data, url } => return invite(data.as_deref(), url).await,
        OperatorCommand::Acts(args) => return list_approvals(args).await,
        OperatorCommand::Add(args) | OperatorCommand::Remove(args) => {
            let client = args.repeat.with(args.options.connect().await?);
            let person = person_id_to_restrict(&client, &args.person).await?;
            let approval = client.ask_operator(&person, matches!(command, OperatorCommand::Add(_))).await?;
            (&args.options, client, approval)
        }
        OperatorCommand::BelieveClocks(args) => {
            let client = args.repeat.with(args.options.connect().await?);
            let untrusted = client.cluster_status().await?.doubted_time;
            let Some(time) = untrusted.and_then(|untrusted| untrusted.clocks) else {
                return Err(Failure::refused("the cluster already trusts its clocks; no request is needed").into());
            };
            let approval = client.ask_to_believe_clocks(time).await?;
            (&args.options, client, approval)
        }
        OperatorCommand::Confirm(args) | OperatorCommand::Refuse(args) => {
            let client = args.repeat.with(args.options.connect().await?);
            let approval = match command {
                OperatorCommand::Confirm(_) => client.confirm_act(&args.act).await?,
                _ => client.refuse_act(&args.act).await?,
            };
            (&args.options, client, approval)
        }
    };
    if matches!(command, OperatorCommand::Confirm(_)) && approval.rescue.is_none() && approval.set_office.is_none() {
        warn_about_unreached_offices(&client).await;
    }
    show(&client, options, &[approval]).await
}

async fn invite(data: Option<&Path>, url: &str) -> anyhow::Result<()> {
    let data = data.map_or_else(default_data_dir, Path::to_owned);
    let mut secret = [0; 32];
    rand::fill(&mut secret)?;
    let hash = digest::digest(&digest::SHA256, &secret);
    requests::invite_operator(&data, &HEXLOWER.encode(hash.as_ref())).await?;
    render::warn_about_local_link(url);
    let url = url.trim_end_matches('/');
    print::line(&format!("{url}/join#hansard_{}", BASE64URL_NOPAD.encode(&secret)))
}

fn default_data_dir() -> PathBuf {
    let candidates = ["./data/node", "./data/node1"].map(PathBuf::from);
    candidates.iter().find(|path| path.is_dir()).unwrap_or(&candidates[0]).clone()
}

async fn list_approvals(args: &ListApprovalsArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let all = pages::all(async |size, token| {
        client.acts(args.open, size, token).await.map(|page| (page.acts, page.next_page_token))
    });
    let approvals = all.await?;
    super::layout::warn_of_requests(&client, &approvals).await;
    list(&client, &args.options, &approvals).await
}

/// Returns whether a password reset was completed by e-mailing the link. Such a request ends without an approver, and
/// before the one-day waiting period is over.
fn was_completed_by_email(approval: &Act) -> bool {
    const DAY_S: i64 = 24 * 3_600;
    let is_reset =
        matches!(approval.what.as_ref().and_then(|action| action.deed.as_ref()), Some(Deed::ResetPassword(_)));
    let took_s = approval
        .asked
        .as_ref()
        .zip(approval.ended.as_ref())
        .map(|(requested, ended)| ended.seconds - requested.seconds);
    is_reset && approval.ended_by.is_empty() && took_s.is_some_and(|took_s| took_s < DAY_S)
}

/// Prints approval requests, and the next step for those that a second operator has to approve.
pub(super) async fn show(
    client: &hansard_client::Client,
    options: &ConnectArgs,
    approvals: &[Act],
) -> anyhow::Result<()> {
    list(client, options, approvals).await?;
    // Print to stderr, so that stdout keeps the format that scripts expect.
    approvals.iter().filter_map(next_step).for_each(|step| eprintln!("{step}"));
    Ok(())
}

fn next_step(approval: &Act) -> Option<String> {
    let when = if approval.alone_at.is_some() { " sooner" } else { "" };
    (approval.state() == ActState::Open).then(|| {
        format!(
            "Not in effect yet. To apply it{when}, a second operator must run: hansard operator approve {}",
            approval.id
        )
    })
}

async fn list(client: &hansard_client::Client, options: &ConnectArgs, approvals: &[Act]) -> anyhow::Result<()> {
    super::failover::warn_of_loss(client, approvals).await;
    if options.output == Output::Json {
        return approvals.iter().try_for_each(render::message);
    }
    let change_of = |approval: &Act| approval.what.as_ref().and_then(|action| action.deed.clone());
    let affected_user = |approval: &Act| match change_of(approval) {
        Some(Deed::SetOperator(set)) => Some(set.person),
        Some(Deed::SetOfficer(set)) => Some(set.person),
        Some(Deed::ResetPassword(person) | Deed::EndTokens(person) | Deed::LockOut(person)) => Some(person),
        _ => None,
    };
    let mut names = NameCache::default();
    let affected_users: Vec<String> = approvals.iter().filter_map(affected_user).collect();
    let actors = approvals.iter().flat_map(|approval| [approval.asked_by.as_str(), approval.ended_by.as_str()]);
    names.fetch(client, affected_users.iter().map(String::as_str).chain(actors)).await;
    let rows = approvals.iter().map(|approval| {
        let verb = |grants| if grants { "add" } else { "remove" };
        let time = |seconds: Option<i64>| seconds.map_or_else(String::new, render::local_time);
        let action = match change_of(approval) {
            Some(Deed::SetOperator(set)) => format!("{} operator {}", verb(set.operator), names.show(&set.person)),
            Some(Deed::SetOfficer(set)) => {
                format!("{} records officer {}", verb(set.officer), names.show(&set.person))
            }
            Some(Deed::GiveScope(id)) => format!("grant scope {id}"),
            Some(Deed::LiftHold(id)) => format!("lift legal hold {id}"),
            Some(Deed::KeepLess(request)) => format!("shorten retention: {}", audit::describe_keep_less(&request)),
            Some(Deed::KeepAtLeast(minimum)) => {
                format!("set minimum retention: {}", audit::describe_keep_at_least(&minimum))
            }
            Some(Deed::EraseEarly(id)) => format!("allow early erasure {id}"),
            Some(Deed::ResetPassword(person)) => format!("reset the password of {}", names.show(&person)),
            Some(Deed::EndTokens(person)) => format!("revoke the tokens of operator {}", names.show(&person)),
            Some(Deed::LockOut(person)) => format!("deactivate {}, as requested by the directory", names.show(&person)),
            Some(Deed::ChangeSignIns(_)) => "allow the directory to change sign-in identities for one day".to_owned(),
            Some(Deed::PutUpBook(policy)) => format!("activate policy version {}", policy.version),
            Some(Deed::BelieveTime(clocks)) => {
                format!("trust the clocks, which showed {}", time(clocks.time.as_ref().map(|at| at.seconds)))
            }
            None if let Some(change) = &approval.set_shard => super::shards::describe_request(change),
            None if !approval.remove_office.is_empty() => format!("remove office {}", approval.remove_office),
            None if approval.withdraw_import != 0 => format!("withdraw import {}", approval.withdraw_import),
            None if let Some(lost) = &approval.lost_shard => super::failover::describe_loss(lost),
            None => match (&approval.rescue, &approval.import_manifest) {
                (Some(failover), _) => super::failover::describe_request(failover),
                (None, Some(manifest)) => format!("import history from {}", render::messenger(&manifest.source)),
                (None, None) => approval
                    .set_office
                    .as_ref()
                    .map(|office| super::offices::describe_request(office, approval.strict))
                    .unwrap_or_default(),
            },
        };
        let (requested, auto_approve_at) = (approval.asked.as_ref(), approval.alone_at.as_ref().map(|at| at.seconds));
        let state = match approval.state() {
            ActState::Open if auto_approve_at.is_some() => format!("takes effect {}", time(auto_approve_at)),
            ActState::Open => "awaiting approval".to_owned(),
            ActState::Done if was_completed_by_email(approval) => "link e-mailed to the user".to_owned(),
            ActState::Done if approval.ended_by.is_empty() => "took effect after one day".to_owned(),
            ActState::Done => format!("approved by {}", names.show(&approval.ended_by)),
            ActState::Refused if approval.ended_by.is_empty() => "refused by the cluster".to_owned(),
            ActState::Refused => format!("refused by {}", names.show(&approval.ended_by)),
            ActState::Unspecified => String::new(),
        };
        vec![
            approval.id.clone(),
            action,
            names.show(&approval.asked_by).to_owned(),
            time(requested.map(|at| at.seconds)),
            state,
        ]
    });
    render::table(&["request", "action", "requested by", "requested", "state"], rows)?;
    // Listing every past manifest would bury the table. `hansard import list` has them.
    let is_detailed = |approval: &&Act| approvals.len() == 1 || approval.state() == ActState::Open;
    for approval in approvals.iter().filter(is_detailed) {
        let lines = approval.import_manifest.iter().flat_map(|manifest| manifest_lines(&approval.id, manifest));
        for line in lines {
            print::line(&render::printable(&line))?;
        }
    }
    Ok(())
}

/// Describes the export of an import request. Returns nothing if the caller may see only its source.
fn manifest_lines(number: &str, manifest: &ImportManifest) -> Vec<String> {
    if manifest.sha256.is_empty() {
        return Vec::new();
    }
    let mut fields = vec![
        ("File", manifest.file_name.clone()),
        ("Workspace", manifest.workspace.clone()),
        ("SHA-256", manifest.sha256.clone()),
        ("Mapping SHA-256", manifest.mapping_sha256.clone()),
        ("Matched users", manifest.matched_users.to_string()),
        ("Locked accounts", manifest.unmatched_users.to_string()),
        ("Rooms", manifest.rooms.to_string()),
        ("Messages", manifest.messages.to_string()),
        ("Files", manifest.files.to_string()),
    ];
    if manifest.first.is_some() {
        let (first, last) = (render::time_cell(manifest.first), render::time_cell(manifest.last));
        fields.push(("Period", format!("{first} to {last}")));
    }
    let heading =
        format!("Request {number} imports this export. Compare it with the output of `hansard import check`:");
    let lines = fields.into_iter().map(|(label, value)| format!("  {label:<16} {value}"));
    [String::new(), heading].into_iter().chain(lines).collect()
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

    #[test]
    fn manifest_is_described_only_if_the_caller_may_see_it() {
        let hidden = ImportManifest { source: "slack".into(), ..ImportManifest::default() };
        assert!(manifest_lines("7", &hidden).is_empty());
        let shown = ImportManifest { file_name: "a.zip".into(), sha256: "ab".repeat(32), messages: 12, ..hidden };
        let text = manifest_lines("7", &shown).join("\n");
        for part in ["Request 7", "File             a.zip", "Messages         12", shown.sha256.as_str()] {
            assert!(text.contains(part), "{text}");
        }
    }
}
