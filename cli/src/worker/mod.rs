//! `hansard worker`: the processes that follow the entire audit log. A node can host several of them in its own
//! process.

mod backup;
pub(crate) mod digest;
mod emoji;
pub(crate) mod export;
mod figures;
pub(crate) mod files;
mod process;
pub(crate) mod push;
pub(crate) mod scan;
pub(crate) mod search;
pub(crate) mod webhooks;
mod witness;

use anyhow::Result;
use clap::Subcommand;
use hansard_domain::part::Part;
use hansard_record::Record;

use self::backup::ScheduleArgs;
use self::emoji::EmojiArgs;
use self::export::ExportArgs;
use self::figures::FiguresArgs;
use self::files::FilesArgs;
use self::search::SearchArgs;
use self::witness::WitnessArgs;
use crate::exit::{Exit, Failure};
use crate::output::render;
use crate::settings::digest::DigestSettings;
use crate::settings::push::PushSettings;
use crate::settings::scan::ScanSettings;
use crate::settings::webhooks::WebhooksSettings;
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Subcommand)]
pub(crate) enum WorkerCommand {
    /// Export the audit log, or selected rooms, to a directory as JSON Lines.
    ///
    /// Exit status 0 means that the export contains everything acknowledged before it started, as listed in
    /// manifest.json. Otherwise, the command reports what is missing. Run it again with the same --folder to resume or
    /// to add newer entries.
    Export(Box<ExportArgs>),
    /// Export every picture that custom emoji have had, including removed ones.
    ///
    /// Messages and reactions contain only an emoji's name. This command lists when and
    /// where each picture was recorded. See docs/comply/exports.md.
    Emoji(Box<EmojiArgs>),
    /// Copy the audit log's hashes and checkpoints to storage that the cluster's administrators cannot change.
    ///
    /// The copy uses open transparency log formats (see c2sp.org) and contains no message text. Pass it to
    /// `hansard audit verify --known` to detect a later rewrite of the history.
    Witness(Box<WitnessArgs>),
    /// Take backups on a schedule and delete expired ones.
    ///
    /// Backups are encrypted if the nodes have a cluster key and the feature level is 4 or later. This command does not
    /// need the key, but a restore does.
    Backup(Box<ScheduleArgs>),
    /// Send e-mail digests of unread messages to inactive users.
    ///
    /// A digest shows how many messages are unread and where, but never their text. A user receives one digest per
    /// absence. See docs/operate/digest.md.
    Digest(Box<WorkerArgs<DigestSettings>>),
    /// Send Web Push notifications to devices on which the web client is closed.
    ///
    /// Push services receive no names, rooms or message text. See docs/operate/push.md.
    Push(Box<WorkerArgs<PushSettings>>),
    /// Deliver outgoing webhooks and slash commands, and fetch link previews.
    ///
    /// Requests go only to the hosts that the policy lists under `webhook_targets` or `link_preview_hosts`. See
    /// docs/operate/webhooks.md.
    Webhooks(Box<WorkerArgs<WebhooksSettings>>),
    /// Maintain a search index and answer search queries.
    ///
    /// To run this worker inside a node, use `hansard node --search-folder`.
    Search(Box<SearchArgs>),
    /// Delete erased files and unsent uploads from the file store.
    ///
    /// To run this worker inside a node, use `hansard node --files`.
    Files(Box<FilesArgs>),
    /// Scan attached files for viruses. Users cannot open a file until it is scanned.
    ///
    /// To run this worker inside a node, use `hansard node --scan`. See docs/administer/virus-scanning.md.
    Scan(Box<WorkerArgs<ScanSettings>>),
    /// Report a month's anonymous message counts by office, department, conversation type and hour.
    ///
    /// Every count covers at least ten users. Requires an approved scope from
    /// `hansard audit scope give --figures-alone`. See docs/comply/statistics.md.
    Figures(Box<FiguresArgs>),
    /// Show each worker's progress through the audit log.
    Cursors(Box<WorkerArgs>),
    /// Delete a retired worker's saved progress, so that it is no longer reported as stalled.
    Forget {
        /// The worker's name, such as push, which includes all its parts. To select one part, use its full name, such
        /// as push#0/2.
        name: String,
        #[command(flatten)]
        common: Box<WorkerArgs>,
    },
}

pub(crate) async fn run(command: WorkerCommand) -> Result<Exit> {
    match command {
        WorkerCommand::Export(args) => export::run(*args).await,
        WorkerCommand::Emoji(args) => emoji::run(*args).await,
        WorkerCommand::Witness(args) => witness::run(*args).await,
        WorkerCommand::Backup(args) => backup::run(*args).await,
        WorkerCommand::Digest(args) => digest::run(*args).await,
        WorkerCommand::Push(args) => Box::pin(push::run(*args)).await,
        WorkerCommand::Webhooks(args) => Box::pin(webhooks::run(*args)).await,
        WorkerCommand::Search(args) => search::run(*args).await,
        WorkerCommand::Files(args) => files::run(*args).await,
        WorkerCommand::Scan(args) => scan::run(*args).await,
        WorkerCommand::Figures(args) => figures::run(*args).await,
        WorkerCommand::Cursors(common) => cursors(&common.connect()?.0).await,
        WorkerCommand::Forget { name, common } => forget(&common.connect()?.0, &name).await,
    }
}

async fn cursors(record: &Record) -> Result<Exit> {
    let mut rows = Vec::new();
    for cursor in record.cursors().await? {
        let behind = record.size(cursor.shard).await?.saturating_sub(cursor.index);
        let moved = render::local_time(cursor.moved_us / 1_000_000);
        rows.push(vec![cursor.worker, cursor.shard.to_string(), cursor.index.to_string(), behind.to_string(), moved]);
    }
    render::table(&["worker", "shard", "done", "behind", "moved"], rows)?;
    Ok(Exit::Ok)
}

async fn forget(record: &Record, name: &str) -> Result<Exit> {
    let cursors = record.cursors().await?;
    let known: Vec<_> = cursors.into_iter().filter(|cursor| selects(name, &cursor.worker)).collect();
    if known.is_empty() {
        return Err(Failure::not_found(format!("worker {name:?} not found; see `hansard worker cursors`")).into());
    }
    for cursor in known {
        record.end_cursor(&cursor.worker, cursor.shard).await?;
    }
    Ok(Exit::Ok)
}

/// Whether `name` is the name of a cursor's owner, or of the worker that the owner is a part of.
fn selects(name: &str, owner: &str) -> bool {
    owner == name || Part::split_worker_name(owner).0 == name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn worker_name_selects_all_parts_and_part_name_selects_one() {
        let owners = ["push", "push#0/2", "push#1/2", "push#other", "push-eu", "push-eu#0/2", "search#0/2"];
        let selected = |name: &str| owners.into_iter().filter(|owner| selects(name, owner)).collect::<Vec<_>>();
        assert_eq!(selected("push"), ["push", "push#0/2", "push#1/2"]);
        assert_eq!(selected("push#1/2"), ["push#1/2"]);
    }
}
