//! Runs the `hansard audit` commands that go through a router: cases, scopes, reading, holds, erasure and the notice.

use std::collections::BTreeSet;
use std::time::SystemTime;

use anyhow::Result;
use hansard_client::v1::{
    AskScopeRequest, EndScopeRequest, EraseMessagesRequest, Extent, LiftHoldRequest, ListAcceptancesRequest,
    ListCasesRequest, ListDeedsRequest, ListHoldsRequest, ListScopedRoomsRequest, ListScopesRequest, ListTalkRequest,
    ListVersionsRequest, PlaceHoldRequest, PublishNoticeRequest, SaveCaseRequest,
};
use hansard_client::{Client, RequestId, accept_notice, read_notice};
use prost_types::Timestamp;

use super::args::{Case, ComplianceCommand, ExtentArgs, Hold, Notice, Officer, Scope};
use super::show::{self, Show};
use super::{collect, confirmations, cuts, exports, forget, quarantine, queue, retention};
use crate::connect::{ConnectArgs, RepeatArgs};
use crate::exit::{Exit, Failure};
use crate::lookup::offices::warn_of_unreached;
use crate::lookup::people::{person_id, person_id_to_restrict};

/// The number of items to request per page.
pub(super) const PAGE: i32 = 1_000;

/// Collects all pages of a list.
macro_rules! pages {
    ($client:ident . $call:ident ( $request:ident { $($field:ident: $value:expr),* $(,)? } ) . $items:ident) => {{
        let (mut all, mut page_token) = (Vec::new(), String::new());
        loop {
            let request = $request { $($field: $value,)* page_token, page_size: PAGE };
            let page = $client.$call(&request).await?;
            all.extend(page.$items);
            page_token = page.next_page_token;
            if page_token.is_empty() {
                break all;
            }
        }
    }};
}

pub(super) use pages;

pub(crate) async fn run(command: ComplianceCommand) -> Result<Exit> {
    match command {
        ComplianceCommand::Officer(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            let (person, officer) = match with.what.command {
                Officer::Add { person } => (person, true),
                Officer::Remove { person } => (person, false),
            };
            let act = client.ask_officer(&person_id_to_restrict(&client, &person).await?, officer).await?;
            Show::new(&client, &with.options).act(Some(act))?;
        }
        ComplianceCommand::Confirm(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            let act = client.confirm_act(&with.what.act).await?;
            warn_of_unreached(&client).await;
            Show::new(&client, &with.options).act(Some(act))?;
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
            Show::new(&client, &with.options).cases(cases).await?;
        }
        ComplianceCommand::Scope(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            scope(&client, Show::new(&client, &with.options), with.what.command).await?;
        }
        ComplianceCommand::Rooms(with) => {
            let client = with.options.connect().await?;
            let look = with.what.look;
            let rooms = pages!(client.scoped_rooms(ListScopedRoomsRequest { look: look.look() }).rooms);
            Show::new(&client, &with.options).rooms(rooms).await?;
        }
        ComplianceCommand::Read(with) => {
            let (client, args) = (with.options.connect().await?, with.what);
            let request = ListTalkRequest {
                look: args.look.look(),
                room: args.room,
                after_seq: args.after.unwrap_or(0),
                before_seq: args.before.unwrap_or(if args.after.is_some() { 0 } else { u64::MAX }),
                page_size: args.limit,
                at: args.at,
                as_written: args.as_written,
                with_people: args.people,
            };
            let page = client.talk(&request).await?;
            Show::new(&client, &with.options).talk(page).await?;
        }
        ComplianceCommand::Versions(with) => {
            let (client, args) = (with.options.connect().await?, with.what);
            let request = ListVersionsRequest { look: args.look.look(), room: args.room, seq: args.seq };
            let versions = client.versions(&request).await?;
            Show::new(&client, &with.options).entries(&versions.entries).await?;
        }
        ComplianceCommand::Confirmations(with) => confirmations::list(&with.options, with.what).await?,
        ComplianceCommand::Search(with) => {
            let client = with.options.connect().await?;
            collect::search(&client, Show::new(&client, &with.options), with.what).await?;
        }
        ComplianceCommand::Collection(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            collect::run(&client, Show::new(&client, &with.options), with.what.command).await?;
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
            let (mut all, mut page_token, limit) = (Vec::new(), String::new(), args.limit as usize);
            while all.len() < limit {
                let page_size = (limit - all.len()).min(PAGE as usize) as i32;
                let (case, person, kind) = (args.case.clone(), person.clone(), args.kind.clone());
                let page = client.record_deeds(&ListDeedsRequest { case, person, kind, page_size, page_token }).await?;
                all.extend(page.deeds);
                page_token = page.next_page_token;
                if page_token.is_empty() {
                    break;
                }
            }
            Show::new(&client, &with.options).deeds(all).await?;
        }
        ComplianceCommand::Hold(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            hold(&client, Show::new(&client, &with.options), with.what.command).await?;
        }
        ComplianceCommand::Retention(with) => {
            let client = with.repeat.with(with.options.connect().await?);
            return retention::run(&client, &Show::new(&client, &with.options), with.what.command).await;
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
            let mut done = client.erase_messages(request.clone()).await?;
            while done.next_seq > 0 {
                let after_seq = done.next_seq;
                let next = client.erase_messages(EraseMessagesRequest { after_seq, ..request.clone() }).await?;
                done.erased += next.erased;
                done.held_seqs.extend(next.held_seqs);
                done.early_seqs.extend(next.early_seqs);
                done.locked_seqs.extend(next.locked_seqs);
                done.act = done.act.or(next.act);
                done.next_seq = next.next_seq;
            }
            // For compatibility with older clients, the server also includes the other two lists in `held_seqs`.
            let retained: BTreeSet<u64> = done.early_seqs.iter().chain(&done.locked_seqs).copied().collect();
            done.held_seqs.retain(|seq| !retained.contains(seq));
            Show::new(&client, &with.options).erased(&done)?;
            if !(done.held_seqs.is_empty() && done.early_seqs.is_empty() && done.locked_seqs.is_empty()) {
                return Ok(Exit::Refused);
            }
        }
        ComplianceCommand::Forget(with) => return forget::run(&with.options, &with.repeat, with.what).await,
        ComplianceCommand::Quarantine(with) => quarantine::list(&with.options).await?,
        ComplianceCommand::Release(with) => quarantine::release(&with.options, &with.repeat, with.what).await?,
        ComplianceCommand::Cuts(with) => cuts::list(&with.options, with.what).await?,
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

async fn scope(client: &Client, show: Show<'_>, command: Scope) -> Result<()> {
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
            let asked = if reviews_alone {
                client.ask_review_scope(request).await?
            } else if figures_alone {
                client.ask_figures_scope(request).await?
            } else {
                client.ask_scope(request).await?
            };
            show.act(asked.act)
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

async fn hold(client: &Client, show: Show<'_>, command: Hold) -> Result<()> {
    match command {
        Hold::Place { case, reason, extent: args, word: words } => {
            let extent = Some(Extent { words, ..extent(client, args).await? });
            let placed = client.place_hold(PlaceHoldRequest { case, reason, extent, ..Default::default() }).await?;
            show.holds(placed.hold.into_iter().collect()).await
        }
        Hold::Lift { id } => {
            let act = client.lift_hold(LiftHoldRequest { id, ..Default::default() }).await?.act;
            show.act(act)
        }
        Hold::List { lifted } => show.holds(pages!(client.holds(ListHoldsRequest { lifted: lifted }).holds)).await,
    }
}

async fn notice(options: &ConnectArgs, repeat: &RepeatArgs, command: Notice) -> Result<()> {
    let accepts = matches!(command, Notice::Accept);
    match command {
        // A user cannot open a session before accepting the notice, so these calls work without a session.
        Notice::Show | Notice::Accept => {
            let config = options.config()?;
            let found = read_notice(&config).await?;
            if let Some(notice) = found.notice.as_ref().filter(|_| accepts) {
                accept_notice(&config, notice.version, repeat.request_id.unwrap_or_else(RequestId::fresh)).await?;
            }
            show::notice(options, found.notice, Some(found.accepted || accepts))
        }
        Notice::Publish { text, address, programs_until } => {
            let client = repeat.with(options.connect().await?);
            let request = PublishNoticeRequest { text, address, programs_until, ..Default::default() };
            show::notice(options, client.publish_notice(request).await?.notice, None)
        }
        Notice::Accepted => {
            let client = options.connect().await?;
            let all = pages!(client.acceptances(ListAcceptancesRequest {}).acceptances);
            Show::new(&client, options).acceptances(all).await
        }
    }
}
