//! `hansard audit keys`: prints the public keys with which the nodes sign checkpoints.

use anyhow::Result;
use hansard_verify::read_ledger;

use crate::exit::{Exit, Failure};
use crate::output::print;
use crate::settings::worker::WorkerArgs;

pub(super) async fn run(common: &WorkerArgs) -> Result<Exit> {
    let (record, _) = common.connect()?;
    let keys = read_ledger(&record).await?.keys();
    if keys.is_empty() {
        let what = "no node has published a signing key yet; this requires feature level 2 (`hansard cluster upgrade`)";
        return Err(Failure::refused(what).into());
    }
    keys.iter().try_for_each(|key| print::line(&key.to_string()))?;
    Ok(Exit::Ok)
}
