//! `hansard import request`, `list` and `cancel`.

use anyhow::Result;
use hansard_client::Client;
use hansard_client::v1::{EndImportRequest, Import, ImportState};
use hansard_importer::approval::{self, Requested};

use super::args::ExportArgs;
use super::check::missing_files_warning;
use super::report;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::people::NameCache;
use crate::output::{Output, render};

pub(super) async fn request(options: &ConnectArgs, args: &ExportArgs, retry: &RetryArgs) -> Result<()> {
    let input = args.input()?;
    let client = options.connect().await?;
    let Requested { import, review, source, missing_files, left_out, unusable_records, access_changes } =
        approval::request(&client, &input, retry.request_id).await?;
    show(&client, options.output, std::slice::from_ref(&import)).await?;
    review.match_lines().iter().for_each(|line| eprintln!("{line}"));
    report::unusable_lines(&unusable_records).iter().for_each(|line| eprintln!("{line}"));
    let wider = access_changes
        .iter()
        .filter(|it| it.is_wider || it.is_correction)
        .map(|it| format!("{} {}", it.name, it.description));
    for warning in
        wider.chain(report::loss_warnings(&left_out)).chain(missing_files_warning(source, missing_files, args))
    {
        eprintln!("warning: {}", render::printable(&warning));
    }
    if import.state() == ImportState::Requested {
        eprintln!("Not approved yet. A second operator must run: hansard operator approve {}", import.number);
    }
    eprintln!("When it is approved, run: {}", args.command_line("run"));
    Ok(())
}

pub(super) async fn list(options: &ConnectArgs) -> Result<()> {
    let client = options.connect().await?;
    show(&client, options.output, &approval::all(&client).await?).await
}

pub(super) async fn cancel(options: &ConnectArgs, number: u64, retry: &RetryArgs) -> Result<()> {
    let client = retry.with(options.connect().await?);
    let request = EndImportRequest { import_number: number, cancel: true, ..EndImportRequest::default() };
    let import = client.end_import(request).await?;
    show(&client, options.output, &[import]).await
}

async fn show(client: &Client, output: Output, imports: &[Import]) -> Result<()> {
    if output == Output::Json {
        return imports.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(client, imports.iter().flat_map(|it| [it.requested_by.as_str(), it.approved_by.as_str()])).await;
    let rows = imports.iter().map(|import| {
        let manifest = import.manifest.clone().unwrap_or_default();
        let state = match import.state() {
            _ if import.withdrawn.is_some() => format!("withdrawal approved {}", render::time_cell(import.withdrawn)),
            ImportState::Requested => "awaiting approval".to_owned(),
            ImportState::Approved => {
                format!("approved by {}, until {}", names.show(&import.approved_by), render::time_cell(import.expires))
            }
            ImportState::Finished => format!("finished {}", render::time_cell(import.ended)),
            ImportState::Cancelled => format!("cancelled {}", render::time_cell(import.ended)),
            ImportState::Expired => format!("expired {}", render::time_cell(import.expires)),
            ImportState::Unspecified => String::new(),
        };
        vec![
            import.number.to_string(),
            manifest.source,
            manifest.file_name,
            manifest.messages.to_string(),
            names.show(&import.requested_by).to_owned(),
            state,
            manifest.sha256,
        ]
    });
    render::table(&["import", "source", "file", "messages", "requested by", "state", "sha-256"], rows)
}
