//! `hansard cluster rescue`, and how rescues are shown.

use clap::Args;
use hansard_client::Client;
use hansard_client::v1::{Rescue, RescueStatus};

use super::operator;
use crate::connect::ConnectArgs;
use crate::output::render;

/// Which office is lost.
#[derive(Debug, Args)]
pub(crate) struct RescueArgs {
    /// The site, as its nodes name it.
    office: String,
    /// Its machines are known to be destroyed or switched off: do not wait for the end of its lease. If it lives, what
    /// it acks from now on is lost.
    #[arg(long)]
    gone: bool,
}

pub(super) async fn run(client: &Client, options: &ConnectArgs, args: RescueArgs) -> anyhow::Result<()> {
    let act = client.ask_to_rescue(&args.office, args.gone).await?;
    operator::show(client, options, &[act]).await
}

/// What an act asks for, in words.
pub(super) fn words(Rescue { office, gone }: &Rescue) -> String {
    let when = if *gone { "AT ONCE, as it is gone" } else { "after its lease" };
    format!("give up office {office} for good, and rescue its shards {when}")
}

/// The line of the cluster's status.
pub(super) fn line(status: &RescueStatus) -> String {
    let office = status.rescue.as_ref().map_or("", |rescue| &rescue.office);
    let left = match status.left.map_or(0, |left| left.seconds + i64::from(left.nanos > 0)) {
        0 => String::new(),
        seconds @ ..120 => format!(", in {seconds} s at most"),
        seconds => {
            let minutes = (seconds + 59) / 60;
            format!(", in {} h {} min at most", minutes / 60, minutes % 60)
        }
    };
    let shards = status.shards.join(", ");
    render::printable(&format!("RESCUE of {office}: shards {shards} wait for {}{left}", status.waits_for))
}
