//! `hansard cluster office` and `hansard cluster offices`.

use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use hansard_client::Client;
use hansard_client::v1::{
    Act, GetClusterStatusResponse, HomeForm, Office, RemoveOfficeRequest, Shard, preview_layout_request::Change,
};
use hansard_proto::convert::duration;
use hansard_proto::v1::SetOfficeRequest;

use super::isolation;
use crate::exit::Failure;
use crate::output::{Output, print, render};

/// The default lease of a new office: one working day.
const DEFAULT_LEASE: Duration = Duration::from_secs(8 * 3_600);

/// The subcommands of `hansard cluster office`.
#[derive(Debug, Subcommand)]
pub(crate) enum OfficeCommand {
    /// Assign shards to an office, so that its rooms keep working during a network partition.
    ///
    /// Requires approval by a second operator. Options that you omit keep their current values; the defaults apply to a
    /// new office.
    ///
    /// WARNING: unless --strict is true, messages acknowledged while the office is isolated have no off-site copy. They
    /// can be lost if the office is destroyed before it reconnects.
    Set(SetArgs),
    /// Remove a closed office. Its remaining shards are spread over the other sites.
    ///
    /// Decommission the office's nodes first. Requires approval by a second operator.
    Remove {
        /// The office's name.
        site: String,
    },
}

/// The office settings to change.
#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// The office's name: the `site` setting of its nodes and routers.
    site: String,
    /// The number of shards that have this office as their home; 0 spreads them across all sites again. Rooms move with
    /// their shards.
    #[arg(long, value_name = "COUNT")]
    shards: Option<u32>,
    /// The placement of each shard's voting replicas [default: near].
    #[arg(long)]
    form: Option<FormName>,
    /// How long the office keeps accepting messages while isolated, from 4s to 30d [default: 8h].
    #[arg(long = "lease", alias = "alone", value_name = "DURATION", value_parser = crate::parse::duration::parse)]
    alone: Option<Duration>,
    /// How long existing users can still sign in while the office is isolated [default: the entire lease].
    #[arg(long, value_name = "DURATION", value_parser = crate::parse::duration::parse)]
    sign_in: Option<Duration>,
    /// Wait for an off-site replica before acknowledging a message. If false, destruction of the office can lose the
    /// latest acknowledged messages [default: true].
    #[arg(long = "offsite-ack", alias = "beyond", value_name = "BOOL")]
    beyond: Option<bool>,
    /// Never acknowledge a message without an off-site copy. The office's rooms are then read-only while it is isolated
    /// [default: false].
    #[arg(long, value_name = "BOOL")]
    strict: Option<bool>,
    /// Keep a replica of every shard in this office [default: true].
    #[arg(long, value_name = "BOOL")]
    copies: Option<bool>,
}

/// The placement of a shard's voters relative to its home office.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum FormName {
    /// Two voters in the office and one off-site.
    Near,
    /// Three voters in the office and a non-voting replica off-site.
    Inside,
}

/// Requests a change to an office's settings. Returns the approval request, if there is one.
pub(super) async fn request(client: &Client, command: OfficeCommand) -> anyhow::Result<Option<Act>> {
    let args = match command {
        OfficeCommand::Set(args) => args,
        OfficeCommand::Remove { site } => return Ok(Some(client.remove_office(&site).await?)),
    };
    let status = client.cluster_status().await?;
    if let Some(warning) = isolation::warning(&status, &args.site) {
        eprintln!("warning: {warning}");
    }
    Ok(client.set_office_with(requested(status, &args)?, args.strict).await?.act)
}

pub(super) async fn layout_change(client: &Client, command: &OfficeCommand) -> anyhow::Result<Change> {
    let request_id = String::new();
    Ok(match command {
        OfficeCommand::Set(args) => {
            let office = Some(requested(client.cluster_status().await?, args)?);
            Change::SetOffice(SetOfficeRequest { request_id, office, strict: args.strict })
        }
        OfficeCommand::Remove { site } => Change::RemoveOffice(RemoveOfficeRequest { request_id, site: site.clone() }),
    })
}

/// Returns all settings that the office should have.
fn requested(status: GetClusterStatusResponse, args: &SetArgs) -> anyhow::Result<Office> {
    let existing = status.offices.into_iter().find(|office| office.site == args.site);
    let office = apply_changes(existing.unwrap_or_default(), args);
    if office.ack_at_home && args.strict == Some(true) {
        return Err(
            Failure::usage("strict mode needs acks that wait for an off-site copy: use --offsite-ack true").into()
        );
    }
    Ok(office)
}

/// Describes the data that each ack mode puts at risk, and marks the requested mode.
pub(super) fn risks(office: &Office, strict: bool) -> String {
    let [strict, standard, local] = [strict && !office.ack_at_home, !strict && !office.ack_at_home, office.ack_at_home]
        .map(|is_chosen| if is_chosen { '*' } else { ' ' });
    let lease = format_duration(office.alone);
    format!(
        "Data at risk if this office is destroyed (* is the requested mode):\n\
         {strict} --strict true        No acknowledged message. Its rooms are read-only while it is isolated.\n\
         {standard} --strict false       Messages acknowledged while it is isolated, for up to {lease}.\n\
         {local} --offsite-ack false  The same, plus the latest messages even while its link is up.\n\
         A message at risk gets a provisional ack. It survives if the office's disks or the sender's device do."
    )
}

fn apply_changes(before: Office, args: &SetArgs) -> Office {
    let form = args.form.map(|form| match form {
        FormName::Near => HomeForm::Near,
        FormName::Inside => HomeForm::Inside,
    });
    let lease = args.alone.map(duration).or(before.alone).unwrap_or(duration(DEFAULT_LEASE));
    // Keep the previous sign-in period only if it was shorter than the old lease and is shorter than the new lease.
    // Otherwise leave it unset, which means the entire lease.
    let sign_in = before.sign_in.filter(|period| before.sign_in != before.alone && period.seconds < lease.seconds);
    Office {
        site: args.site.clone(),
        shards: args.shards.unwrap_or(before.shards),
        form: form.map_or(before.form, i32::from),
        alone: Some(lease),
        sign_in: args.sign_in.map(duration).or(sign_in),
        ack_at_home: args.beyond.map_or(before.ack_at_home, |offsite_ack| !offsite_ack),
        no_copies: args.copies.map_or(before.no_copies, |copies| !copies),
    }
}

pub(super) fn show(output: Output, status: &GetClusterStatusResponse) -> anyhow::Result<()> {
    for line in isolation::lines(status) {
        eprintln!("{line}");
    }
    if output == Output::Json {
        return status.offices.iter().try_for_each(|office| {
            let mut object = render::object(office)?;
            object.insert("strict".to_owned(), status.strict_offices.contains(&office.site).into());
            print::line(&serde_json::to_string(&object)?)
        });
    }
    let rows = status.offices.iter().map(|office| {
        let own = || status.shards.iter().filter(|shard| shard.home == office.site);
        let names: Vec<&str> = own().map(|shard| shard.name.as_str()).collect();
        let settled = own().filter(|shard| is_at_home(status, shard)).count();
        let yes_no = |value| if value { "yes" } else { "no" }.to_owned();
        vec![
            office.site.clone(),
            if names.is_empty() { "-".to_owned() } else { names.join(" ") },
            form(office.form()).to_owned(),
            format!("{settled} of {}", names.len().max(office.shards as usize)),
            format_duration(office.alone),
            format_duration(office.sign_in),
            yes_no(!office.ack_at_home),
            yes_no(!office.no_copies),
            yes_no(status.strict_offices.contains(&office.site)),
        ]
    });
    render::table(
        &["office", "shard ids", "form", "at home", "lease", "sign-in", "off-site ack", "copies", "strict"],
        rows,
    )
}

/// Returns whether a shard has finished moving to its home office: the leader and the required number of voters are
/// there, and it has an off-site replica.
fn is_at_home(status: &GetClusterStatusResponse, shard: &Shard) -> bool {
    let is_in_home_office = |id: &u64| status.nodes.iter().any(|node| node.id == *id && node.site == shard.home);
    let wanted = if shard.form() == HomeForm::Inside { 3 } else { 2 };
    let has_offsite_replica = !shard.voters.iter().chain(&shard.observers).all(is_in_home_office);
    shard.voters.iter().filter(|id| is_in_home_office(id)).count() == wanted
        && is_in_home_office(&shard.leader)
        && has_offsite_replica
}

pub(super) fn home(shard: &Shard) -> String {
    if shard.home.is_empty() { "-".to_owned() } else { format!("{} ({})", shard.home, form(shard.form())) }
}

pub(super) fn describe_request(office: &Office, strict: Option<bool>) -> String {
    let Office { site, shards, .. } = office;
    let (form, lease, sign_in) = (form(office.form()), format_duration(office.alone), format_duration(office.sign_in));
    let acks = match strict {
        _ if office.ack_at_home => "acks do NOT wait for an off-site copy",
        Some(true) => "strict mode ON",
        Some(false) => "strict mode OFF",
        None => "acks wait for an off-site copy",
    };
    let copies = if office.no_copies { "no copies of other shards" } else { "copies of all shards" };
    format!("office {site}: {shards} home shards ({form}), lease {lease}, sign-in for {sign_in}, {acks}, {copies}")
}

fn form(form: HomeForm) -> &'static str {
    match form {
        HomeForm::Unspecified => "-",
        HomeForm::Near => "near",
        HomeForm::Inside => "inside",
    }
}

/// Formats a duration in the largest unit that divides it evenly.
fn format_duration(duration: Option<prost_types::Duration>) -> String {
    let seconds = duration.map_or(0, |duration| duration.seconds);
    let largest_unit = [(86_400, 'd'), (3_600, 'h'), (60, 'm')]
        .into_iter()
        .find(|(unit_seconds, _)| seconds > 0 && seconds % unit_seconds == 0);
    let (unit_seconds, unit) = largest_unit.unwrap_or((1, 's'));
    format!("{}{unit}", seconds / unit_seconds)
}
