//! Runs an approved import. It keeps no record of its progress, because the cluster skips what it already has.

use std::cell::RefCell;
use std::time::Duration;

use anyhow::{Result, anyhow};
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_client::v1::{ImportState, ImportedUser, MatchedUser};
use hansard_client::{Client, ClientError};
use hansard_command::exit::Failure;
use hansard_command::text::printable;
use hansard_domain::limits::MAX_IMPORTED_USERS;
use hansard_import::{Export, User};
use prost_types::Timestamp;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use super::batches::Reader;
use super::earlier::Earlier;
use super::input::Input;
use super::mapping::{Mapping, Participant};
use super::report::{self, Report};
use super::retry::retry;
use super::review::Review;
use super::send::{Baseline, Importer};
use super::survey::{self, Survey};
use super::uploads::UploadJournal;
use super::{access, approval, progress, rooms};

/// How long the client of a run must retry each request. This outlasts failovers and the restart of a router.
pub const REQUEST_DEADLINE: Duration = Duration::from_secs(600);
/// The rooms that are imported at the same time. Each may have ten unattached uploads, of the 50 that a user may have.
const CONCURRENT_ROOMS: usize = 4;

/// How a run has ended.
pub enum Outcome {
    /// An earlier run finished the import at this time, so this one did nothing.
    AlreadyFinished(Report, Option<Timestamp>),
    Finished(Report),
    /// An error or a signal stopped the run, or some rooms are blocked. What it has written remains.
    Incomplete(Report, anyhow::Error),
}

/// Imports an export into new rooms of the office `home`, or of the router's office if that is empty.
///
/// # Errors
/// Fails before anything is written, for example if no approval covers the run. That error suggests `request_command`.
pub async fn run(client: &Client, input: &Input, home: String, request_command: &str) -> Result<Outcome> {
    // This fails early for a user who may not import, before the export is read.
    let imports = approval::all(client).await?;
    let (export, survey) = survey::read(input, Vec::new()).await?;
    let earlier = Earlier::fetch(client, &survey, &imports).await?;
    let mapping = Mapping::new(&survey, &earlier, input)?;
    let manifest = approval::manifest(input, &survey, &mapping);
    let import = approval::find(&imports, &manifest, &client.person(), request_command)?;
    if import.state() == ImportState::Finished {
        let report = Report { import: import.number, finished: true, already_finished: true, ..Report::default() };
        return Ok(Outcome::AlreadyFinished(report, import.ended));
    }

    if earlier.may_have_lost_erasures {
        eprintln!("warning: the export {}", access::LOST_ERASURES);
    }
    let left_out = report::left_out(&survey.omitted);
    let rooms_without_members = Review::new(&survey, &mapping).rooms_without_members;
    let report = RefCell::new(Report {
        import: import.number,
        rooms_without_members,
        left_out,
        unusable_records: survey.unusable.clone(),
        ..Report::default()
    });
    // Unlike the servers, this does not handle SIGHUP, so that it keeps running under nohup.
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let work = async {
        tokio::select! {
            outcome = import_all(client, home, export, survey, &mapping, &earlier, &report) => outcome,
            _ = interrupt.recv() => Err(anyhow!("stopped by SIGINT")),
            _ = terminate.recv() => Err(anyhow!("stopped by SIGTERM")),
        }
    };
    let outcome = progress::show("messages", work, || (report.borrow().messages.total(), manifest.messages)).await;
    let report = Report { finished: outcome.is_ok(), ..report.into_inner() };
    Ok(match outcome {
        Ok(()) => Outcome::Finished(report),
        Err(error) => Outcome::Incomplete(report, error),
    })
}

async fn import_all(
    client: &Client,
    home: String,
    export: Export,
    survey: Survey,
    mapping: &Mapping,
    earlier: &Earlier,
    report: &RefCell<Report>,
) -> Result<()> {
    prepare_accounts(client, mapping, earlier, report).await?;
    let (accounts, files) = (rooms::accounts(mapping, earlier), export.files().map_err(survey::read_error)?);
    let baseline = Baseline::new(earlier, &survey, &accounts);
    let importer = Importer::new(client, home, files, UploadJournal::start(client).await?, baseline, report);
    let reader = Reader { export, rooms: survey.rooms, accounts, filter: survey.filter, operator: client.person() };
    let (queue, mut rooms) = mpsc::channel(1);
    let reading = tokio::task::spawn_blocking(move || reader.run(&queue));
    let rooms = stream::poll_fn(move |context| rooms.poll_recv(context));
    rooms.map(Ok).try_for_each_concurrent(CONCURRENT_ROOMS, |room| importer.import_room(room)).await?;
    reading.await??;
    if let [first, rest @ ..] = report.borrow().blocked_rooms.as_slice() {
        let others = if rest.is_empty() { String::new() } else { format!(" The report lists {} more.", rest.len()) };
        let problem = format!("\"{}\" got no new history: {}.{others}", first.room, first.advice);
        return Err(Failure::refused(printable(&problem)).into());
    }
    let request = report.borrow().to_end_request();
    match client.end_import(request).await {
        // The next run finds out whether the import has ended, so the operator needs no request id.
        Err(ClientError::Unknown { detail, .. }) => Err(ClientError::Unknown { detail, request_id: None }.into()),
        outcome => Ok(outcome.map(drop)?),
    }
}

/// Creates the locked and the new accounts, and records the matches.
async fn prepare_accounts(
    client: &Client,
    mapping: &Mapping,
    earlier: &Earlier,
    report: &RefCell<Report>,
) -> Result<()> {
    let (number, placeholders) = (report.borrow().import, mapping.placeholders().collect::<Vec<_>>());
    for users in placeholders.chunks(MAX_IMPORTED_USERS) {
        let name = |user: &User| printable(&user.name).trim().to_owned();
        let request: Vec<_> =
            users.iter().map(|it| ImportedUser { source_id: it.id.clone(), name: name(it) }).collect();
        retry(async || client.import_users(number, request.clone()).await).await?;
        report.borrow_mut().locked_accounts += users.len() as u64;
    }
    let to_request = |Participant { user, account, is_new, .. }: &Participant| {
        let unmatched = MatchedUser { source_id: user.id.clone(), ..MatchedUser::default() };
        match account.clone() {
            Ok(account) if *is_new => Some(MatchedUser { email: account.email, name: account.name, ..unmatched }),
            Ok(account) => Some(MatchedUser { person: account.id, ..unmatched }),
            Err(_) => earlier.has_match(&user.id).then_some(unmatched),
        }
    };
    let matches: Vec<_> = mapping.0.iter().filter(|_| earlier.can_repair).filter_map(to_request).collect();
    for users in matches.chunks(MAX_IMPORTED_USERS) {
        retry(async || client.match_users(number, users.to_vec()).await).await?;
    }
    Ok(())
}
