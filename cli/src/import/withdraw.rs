//! `hansard import withdraw`: removes what an import has added.

use anyhow::Result;
use hansard_importer::run::REQUEST_DEADLINE;
use hansard_importer::withdraw::{self, Withdrawal};

use super::report::print_section;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Exit;
use crate::output::{Output, print};

pub(super) async fn run(options: &ConnectArgs, number: u64, retry: &RetryArgs) -> Result<Exit> {
    let client = options.connect_with_deadline(REQUEST_DEADLINE).await?;
    let done = withdraw::run(&client, number, retry.request_id).await?;
    let Withdrawal { erased, held, retained, removed_members, .. } = done;
    let state = if held + retained > 0 { "partly withdrawn" } else { "withdrawn" };
    if options.output == Output::Json {
        print::line(&serde_json::to_string(&done)?)?;
    } else if let Some(request) = &done.approval_request {
        print::line(&format!(
            "Nothing is withdrawn yet. A second operator must run: hansard operator approve {request}"
        ))?;
        print::line(&format!("When it is approved, run again: hansard import withdraw {number}"))?;
    } else {
        print::line(&format!(
            "Import {number} is {state}. Erased messages: {erased}. Ended memberships: {removed_members}."
        ))?;
        if held + retained > 0 {
            print::line(&format!(
                "Messages that only auditors can still read: {held} under a legal hold, and {retained} within their \
                 minimum retention. To erase them when that has ended, run this command again."
            ))?;
        }
        let rooms = done.rooms_in_use.iter().map(|room| vec![room.clone()]);
        print_section("Rooms that keep their members, because users have posted in them", &["room"], rooms.collect())?;
    }
    Ok(if held + retained > 0 { Exit::Refused } else { Exit::Ok })
}
