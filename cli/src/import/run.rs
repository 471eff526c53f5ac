//! `hansard import FILE`: runs an approved import. It keeps no state, because the cluster skips what it already has.

use std::cell::RefCell;
use std::time::Duration;

use anyhow::{Result, anyhow};
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_client::v1::{ImportState, ImportedUser, Role};
use hansard_client::{Client, ClientError};
use hansard_import::{Export, User};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use super::args::RunArgs;
use super::batches::Reader;
use super::mapping::{self, Mapping};
use super::report::{self, Report};
use super::review::Review;
use super::rooms::{Account, Accounts};
use super::send::{self, Importer};
use super::survey::{self, Survey};
use super::{approval, progress};
use crate::connect::ConnectArgs;
use crate::output::{Output, print, render};

/// How long a request is retried. This outlasts failovers and the restart of a router.
const REQUEST_DEADLINE: Duration = Duration::from_secs(600);
/// The rooms that are imported at the same time. Each may have ten unattached uploads, of the 50 that a user may have.
const CONCURRENT_ROOMS: usize = 4;
/// The most users in one request.
const MAX_USERS: usize = 100;

pub(super) async fn run(options: &ConnectArgs, args: &RunArgs) -> Result<()> {
    let overrides = mapping::read_overrides(args.export.map.as_deref())?;
    let client = options.connect_with_deadline(REQUEST_DEADLINE).await?;
    // This fails early for a user who may not import, before the export is read.
    client.imports(1, "").await?;
    let (export, survey) = survey::read(&args.export, Vec::new()).await?;
    let mapping = Mapping::fetch(&client, &survey, &overrides).await?;
    let (imports, manifest) = (approval::all(&client).await?, approval::manifest(&args.export, &survey, &mapping));
    let import = approval::find(&imports, &manifest, &client.person(), &args.export.command_line("request"))?;
    if import.state() == ImportState::Finished {
        let report = Report { import: import.number, finished: true, already_finished: true, ..Report::default() };
        let (number, time) = (import.number, render::time_cell(import.ended));
        return match options.output {
            Output::Json => report.print(Output::Json),
            Output::Table => {
                print::line(&format!("Import {number} of this export finished {time}. Nothing was added."))
            }
        };
    }

    let left_out = report::left_out(&survey.omitted);
    let rooms_without_members = Review::new(&survey, &mapping).rooms_without_members;
    let report = RefCell::new(Report { import: import.number, rooms_without_members, left_out, ..Report::default() });
    // Unlike the servers, this does not handle SIGHUP, so that it keeps running under nohup.
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let work = async {
        tokio::select! {
            outcome = import_all(&client, args, export, survey, &mapping, &report) => outcome,
            _ = interrupt.recv() => Err(anyhow!("stopped by SIGINT")),
            _ = terminate.recv() => Err(anyhow!("stopped by SIGTERM")),
        }
    };
    let outcome = progress::show("messages", work, || (report.borrow().messages.total(), manifest.messages)).await;
    let report = Report { finished: outcome.is_ok(), ..report.into_inner() };
    let printed = report.print(options.output);
    if outcome.is_err() {
        eprintln!(
            "The import is incomplete, and what it has written remains. To continue without duplicates, run the same \
             command again."
        );
    }
    outcome.and(printed)
}

async fn import_all(
    client: &Client,
    args: &RunArgs,
    export: Export,
    survey: Survey,
    mapping: &Mapping,
    report: &RefCell<Report>,
) -> Result<()> {
    let accounts = accounts(client, mapping, report).await?;
    let files = export.files().map_err(survey::read_error)?;
    let importer = Importer::new(client, args.home.clone().unwrap_or_default(), files, report);
    let reader = Reader { export, rooms: survey.rooms, accounts, filter: survey.filter, operator: client.person() };
    let (queue, mut rooms) = mpsc::channel(1);
    let reading = tokio::task::spawn_blocking(move || reader.run(&queue));
    let rooms = stream::poll_fn(move |context| rooms.poll_recv(context));
    rooms.map(Ok).try_for_each_concurrent(CONCURRENT_ROOMS, |room| importer.import_room(room)).await?;
    reading.await??;
    let request = report.borrow().to_end_request();
    match client.end_import(request).await {
        // The next run finds out whether the import has ended, so the operator needs no request id.
        Err(ClientError::Unknown { detail, .. }) => Err(ClientError::Unknown { detail, request_id: None }.into()),
        outcome => Ok(outcome.map(drop)?),
    }
}

/// Creates the locked accounts, and returns the account of every user who has one.
async fn accounts(client: &Client, mapping: &Mapping, report: &RefCell<Report>) -> Result<Accounts> {
    let mut accounts = Accounts::new();
    for participant in &mapping.0 {
        let (user, Ok(person)) = (&participant.user, &participant.account) else { continue };
        let role = match user {
            User { is_deactivated: true, .. } => Role::Unspecified,
            User { is_guest: true, .. } => Role::Guest,
            _ => Role::Member,
        };
        let is_active = !person.inactive && !person.bot;
        accounts.insert(user.id.clone(), Account { person: person.id.clone(), role, is_active });
    }
    let (number, placeholders) = (report.borrow().import, mapping.placeholders().collect::<Vec<_>>());
    for users in placeholders.chunks(MAX_USERS) {
        let name = |user: &User| render::printable(&user.name).trim().to_owned();
        let request: Vec<_> =
            users.iter().map(|it| ImportedUser { source_id: it.id.clone(), name: name(it) }).collect();
        let people = send::retry(async || client.import_users(number, request.clone()).await).await?;
        for (user, person) in users.iter().zip(people) {
            accounts.insert(user.id.clone(), Account { person, role: Role::Unspecified, is_active: false });
        }
        report.borrow_mut().locked_accounts += users.len() as u64;
    }
    Ok(accounts)
}
