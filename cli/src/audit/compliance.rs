//! Defines and runs the `hansard audit` commands that go through a router: cases, scopes, reading, holds, erasure and
//! the notice.

use std::collections::BTreeSet;
use std::time::SystemTime;

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_client::v1::{
    AskScopeRequest, EndScopeRequest, EraseMessagesRequest, Extent, LiftHoldRequest, ListAcceptancesRequest,
    ListCasesRequest, ListDeedsRequest, ListHoldsRequest, ListScopedRoomsRequest, ListScopesRequest, ListTalkRequest,
    ListVersionsRequest, PlaceHoldRequest, PublishNoticeRequest, SaveCaseRequest,
};
use hansard_client::{Client, RequestId, accept_notice, read_notice};
use prost_types::Timestamp;

use super::args::{
    ApprovalArgs, Case, Collection, EraseArgs, ExportArgs, ExtentArgs, Hold, LogArgs, MessageArgs, Notice, Officer,
    ProofArgs, ReadArgs, RoomsArgs, Scope, SearchArgs,
};
use super::forget::ForgetArgs;
use super::partitions::PartitionsArgs;
use super::quarantine::{QuarantineArgs, ReleaseArgs};
use super::queue::Queue;
use super::retention::Retention;
use super::show::{self, Printer};
use super::{collect, confirmations, exports, forget, partitions, quarantine, queue, retention};
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::{Exit, Failure};
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{person_id, person_id_to_restrict};
use crate::pages::{self, pages};

/// The compliance subcommands of `hansard audit`.
#[derive(Debug, Subcommand)]
pub(crate) enum ComplianceCommand {
    /// Add or remove records officers, who manage cases, legal holds and retention.
    Officer(WithConnection<OfficerCommand>),
    /// Open, close and list cases.
    Case(WithConnection<CaseCommand>),
    /// Manage scopes, which give an auditor temporary read access for a case.
    Scope(WithConnection<ScopeCommand>),
    /// Approve a request made by another records officer or operator.
    Confirm(WithConnection<ApprovalArgs>),
    /// List the rooms that your scopes cover (auditors).
    Rooms(WithConnection<RoomsArgs>),
    /// Read a conversation as its members saw it at a given time (auditors).
    Read(WithConnection<ReadArgs>),
    /// Show every version of a message, including edits and its deletion (auditors).
    Versions(WithConnection<MessageArgs>),
    /// Show which members have confirmed reading a message, and when (auditors).
    Confirmations(WithConnection<MessageArgs>),
    /// Search all versions of the messages that your scopes cover (auditors).
    Search(WithConnection<SearchArgs>),
    /// Collect messages for a case, with notes and tags (auditors).
    Collection(WithConnection<CollectionCommand>),
    /// Export a collection to a directory, with proofs for `hansard audit verify` (auditors).
    Export(WithConnection<ExportArgs>),
    /// Write a proof that one message is in the audit log (auditors).
    ///
    /// The proof file uses the C2SP tlog-proof format. The command also prints the message's entry.
    Proof(WithConnection<ProofArgs>),
    /// Review held, flagged and randomly sampled messages (reviewers).
    Queue(WithConnection<QueueCommand>),
    /// List audit events, such as auditor access, exports, legal holds and erasures, newest first.
    Log(WithConnection<LogArgs>),
    /// Manage legal holds, which protect messages from erasure and expiry.
    Hold(WithConnection<HoldCommand>),
    /// Manage how long messages are retained.
    Retention(WithConnection<RetentionCommand>),
    /// Permanently erase messages on a legal ground.
    ///
    /// WARNING: the content of every version of these messages is destroyed and cannot be recovered.
    ///
    /// The drafts that a message's author saved in the same room or thread since their previous message there are
    /// erased too. Text that was copied into other drafts remains: `hansard audit search` finds it.
    ///
    /// Each entry's position, author and hash remain, so the audit log still verifies. Existing exports are not
    /// changed. Messages under a legal hold are listed and not erased; the command then exits with status 3.
    Erase(WithConnection<EraseArgs>),
    /// Permanently erase all of a user's messages, in all rooms, on a legal ground.
    ///
    /// WARNING: the messages, the user's other content and their bots' profiles are destroyed and cannot be recovered.
    ///
    /// The command lists what it keeps by design, such as the account and the messages of the user's bots. If a legal
    /// hold or a minimum retention period protects some messages, it lists them and exits with status 3.
    Forget(WithConnection<ForgetArgs>),
    /// List files that are blocked because they are infected or cannot be scanned.
    Quarantine(WithConnection<QuarantineArgs>),
    /// Allow users to open a file that cannot be scanned. Infected files cannot be released.
    Release(WithConnection<ReleaseArgs>),
    /// List the periods in which an office was isolated, and the entries written during each.
    #[command(name = "partitions", alias = "cuts")]
    Cuts(WithConnection<PartitionsArgs>),
    /// Manage the notice that informs users that their conversations are recorded.
    Notice(WithConnection<NoticeCommand>),
}

/// A command's own arguments, together with the connection options and the request id.
#[derive(Debug, Args)]
pub(crate) struct WithConnection<T: Args> {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(flatten)]
    pub(crate) repeat: RetryArgs,
    #[command(flatten)]
    pub(crate) what: T,
}

macro_rules! commands {
    ($($name:ident has $of:ident;)*) => {
        $(
            /// Wraps a subcommand enum so that it can be flattened like an argument struct.
            #[derive(Debug, Args)]
            pub(crate) struct $name {
                #[command(subcommand)]
                pub(crate) command: $of,
            }
        )*
    };
}

commands! {
    OfficerCommand has Officer;
    CaseCommand has Case;
    ScopeCommand has Scope;
    CollectionCommand has Collection;
    QueueCommand has Queue;
    HoldCommand has Hold;
    RetentionCommand has Retention;
    NoticeCommand has Notice;
}

pub(crate) async fn run(command: ComplianceCommand) -> Result<Exit> {
    match command {
        ComplianceCommand::Officer(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            let (person, officer) = match with.what.command {
                Officer::Add { person } => (person, true),
                Officer::Remove { person } => (person, false),
            };
            let approval = client.ask_officer(&person_id_to_restrict(&client, &person).await?, officer).await?;
            Printer::new(&client, &with.options).approval(Some(approval))?;
        }
        ComplianceCommand::Confirm(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            let approval = client.confirm_act(&with.what.act).await?;
            warn_about_unreached_offices(&client).await;
            Printer::new(&client, &with.options).approval(Some(approval))?;
        }
        ComplianceCommand::Case(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            let cases = match with.what.command {
                Case::List => pages!(client.cases(ListCasesRequest {}).cases),
                Case::Open { number, title } => save_case(&client, number, title, false).await?,
                Case::Close { number, title: Some(title) } => save_case(&client, number, title, true).await?,
                Case::Close { number, title: None } => {
                    let title = case_title(&client, &number).await?;
                    save_case(&client, number, title, true).await?
                }
            };
            Printer::new(&client, &with.options).cases(cases).await?;
        }
        ComplianceCommand::Scope(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            scope(&client, Printer::new(&client, &with.options), with.what.command).await?;
        }
        ComplianceCommand::Rooms(with) => {
            let client = with.options.connect().await?;
            let look = with.what.look;
            let rooms = pages!(client.scoped_rooms(ListScopedRoomsRequest { look: look.to_proto() }).rooms);
            Printer::new(&client, &with.options).rooms(rooms).await?;
        }
        ComplianceCommand::Read(with) => {
            let (client, args) = (with.options.connect().await?, with.what);
            let request = ListTalkRequest {
                look: args.look.to_proto(),
                room: args.room,
                after_seq: args.after.unwrap_or(0),
                before_seq: args.before.unwrap_or(if args.after.is_some() { 0 } else { u64::MAX }),
                page_size: args.limit,
                at: args.at,
                as_written: args.as_written,
                with_people: args.people,
            };
            let page = client.talk(&request).await?;
            Printer::new(&client, &with.options).conversation(page).await?;
        }
        ComplianceCommand::Versions(with) => {
            let (client, args) = (with.options.connect().await?, with.what);
            let request = ListVersionsRequest { look: args.look.to_proto(), room: args.room, seq: args.seq };
            let versions = client.versions(&request).await?;
            Printer::new(&client, &with.options).entries(&versions.entries).await?;
        }
        ComplianceCommand::Confirmations(with) => confirmations::list(&with.options, with.what).await?,
        ComplianceCommand::Search(with) => {
            let client = with.options.connect().await?;
            collect::search(&client, Printer::new(&client, &with.options), with.what).await?;
        }
        ComplianceCommand::Collection(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            collect::run(&client, Printer::new(&client, &with.options), with.what.command).await?;
        }
        ComplianceCommand::Export(with) => {
            exports::collection(&with.options.connect().await?, &with.what).await?;
        }
        ComplianceCommand::Proof(with) => exports::proof(&with.options.connect().await?, with.what).await?,
        ComplianceCommand::Queue(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            queue::run(&client, &with.options, with.what.command).await?;
        }
        ComplianceCommand::Log(with) => {
            let (client, args) = (with.options.connect().await?, with.what);
            let person = if args.person.is_empty() { String::new() } else { person_id(&client, &args.person).await? };
            let all = pages::first(args.limit as usize, async |page_size, token| {
                let (case, person, kind) = (args.case.clone(), person.clone(), args.kind.clone());
                let request = ListDeedsRequest { case, person, kind, page_size, page_token: token.to_owned() };
                client.record_deeds(&request).await.map(|page| (page.deeds, page.next_page_token))
            })
            .await?;
            Printer::new(&client, &with.options).audit_events(all).await?;
        }
        ComplianceCommand::Hold(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            hold(&client, Printer::new(&client, &with.options), with.what.command).await?;
        }
        ComplianceCommand::Retention(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            return retention::run(&client, &Printer::new(&client, &with.options), with.what.command).await;
        }
        ComplianceCommand::Erase(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            let args = with.what;
            let person = match &args.person {
                Some(person) => person_id(&client, person).await?,
                None => String::new(),
            };
            let request = EraseMessagesRequest {
                room: args.room,
                seqs: args.seqs,
                person,
                ground: args.ground,
                case: args.case,
                ..Default::default()
            };
            let mut result = client.erase_messages(request.clone()).await?;
            while result.next_seq > 0 {
                let after_seq = result.next_seq;
                let next = client.erase_messages(EraseMessagesRequest { after_seq, ..request.clone() }).await?;
                result.erased += next.erased;
                result.held_seqs.extend(next.held_seqs);
                result.early_seqs.extend(next.early_seqs);
                result.locked_seqs.extend(next.locked_seqs);
                result.act = result.act.or(next.act);
                result.next_seq = next.next_seq;
            }
            // For compatibility with older clients, the server also lists `early_seqs` and `locked_seqs` in
            // `held_seqs`.
            let retained: BTreeSet<u64> = result.early_seqs.iter().chain(&result.locked_seqs).copied().collect();
            result.held_seqs.retain(|seq| !retained.contains(seq));
            Printer::new(&client, &with.options).erased(&result)?;
            if !(result.held_seqs.is_empty() && result.early_seqs.is_empty() && result.locked_seqs.is_empty()) {
                return Ok(Exit::Refused);
            }
        }
        ComplianceCommand::Forget(with) => return forget::run(&with.options, &with.repeat, with.what).await,
        ComplianceCommand::Quarantine(with) => quarantine::list(&with.options).await?,
        ComplianceCommand::Release(with) => quarantine::release(&with.options, &with.repeat, with.what).await?,
        ComplianceCommand::Cuts(with) => partitions::list(&with.options, with.what).await?,
        ComplianceCommand::Notice(with) => notice(&with.options, &with.repeat, with.what.command).await?,
    }
    Ok(Exit::Ok)
}

async fn case_title(client: &Client, number: &str) -> Result<String> {
    let cases: Vec<hansard_client::v1::Case> = pages!(client.cases(ListCasesRequest {}).cases);
    let unknown = || Failure::refused(format!("case {number} was not found; see `hansard audit case list`"));
    Ok(cases.into_iter().find(|case| case.number == number).ok_or_else(unknown)?.title)
}

async fn save_case(
    client: &Client,
    number: String,
    title: String,
    closed: bool,
) -> Result<Vec<hansard_client::v1::Case>> {
    let request = SaveCaseRequest { number, title, closed, ..Default::default() };
    Ok(client.save_case(request).await?.case.into_iter().collect())
}

async fn extent(client: &Client, args: ExtentArgs) -> Result<Extent> {
    let mut people = Vec::with_capacity(args.person.len());
    for person in &args.person {
        people.push(person_id(client, person).await?);
    }
    Ok(Extent { people, rooms: args.room, from: args.from, until: args.until, ..Default::default() })
}

async fn scope(client: &Client, show: Printer<'_>, command: Scope) -> Result<()> {
    match command {
        Scope::Give {
            auditor,
            case,
            extent: args,
            group: groups,
            life,
            exports_direct,
            reviews_alone,
            figures_alone,
        } => {
            let request = AskScopeRequest {
                case,
                auditor: person_id(client, &auditor).await?,
                extent: Some(Extent { groups, ..extent(client, args).await? }),
                ends: Some(Timestamp::from(SystemTime::now() + life)),
                exports_direct,
                ..Default::default()
            };
            let response = if reviews_alone {
                client.ask_review_scope(request).await?
            } else if figures_alone {
                client.ask_figures_scope(request).await?
            } else {
                client.ask_scope(request).await?
            };
            show.approval(response.act)
        }
        Scope::End { id } => {
            client.end_scope(EndScopeRequest { id, ..Default::default() }).await?;
            Ok(())
        }
        Scope::List { case } => {
            show.scopes(pages!(client.scopes(ListScopesRequest { case: case.clone() }).scopes)).await
        }
    }
}

async fn hold(client: &Client, show: Printer<'_>, command: Hold) -> Result<()> {
    match command {
        Hold::Place { case, reason, extent: args, group: groups, word: words } => {
            let extent = Some(Extent { groups, words, ..extent(client, args).await? });
            let placed = client.place_hold(PlaceHoldRequest { case, reason, extent, ..Default::default() }).await?;
            show.holds(placed.hold.into_iter().collect()).await
        }
        Hold::Lift { id } => {
            let approval = client.lift_hold(LiftHoldRequest { id, ..Default::default() }).await?.act;
            show.approval(approval)
        }
        Hold::List { lifted } => show.holds(pages!(client.holds(ListHoldsRequest { lifted: lifted }).holds)).await,
    }
}

async fn notice(options: &ConnectArgs, repeat: &RetryArgs, command: Notice) -> Result<()> {
    let accepts = matches!(command, Notice::Accept);
    match command {
        // A user cannot open a session before accepting the notice, so these calls work without a session.
        Notice::Show | Notice::Accept => {
            let config = options.config()?;
            let response = read_notice(&config).await?;
            if let Some(notice) = response.notice.as_ref().filter(|_| accepts) {
                accept_notice(&config, notice.version, repeat.request_id.unwrap_or_else(RequestId::fresh)).await?;
            }
            show::notice(options, response.notice, Some(response.accepted || accepts))
        }
        Notice::Publish { text, address, programs_until } => {
            let client = repeat.with(options.connect().await?);
            let request = PublishNoticeRequest { text, address, programs_until, ..Default::default() };
            show::notice(options, client.publish_notice(request).await?.notice, None)
        }
        Notice::Accepted => {
            let client = options.connect().await?;
            let all = pages!(client.acceptances(ListAcceptancesRequest {}).acceptances);
            Printer::new(&client, options).acceptances(all).await
        }
    }
}
