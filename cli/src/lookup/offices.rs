//! Warns about offices that have not yet received a change that revokes access.

use hansard_client::v1::UnreachedOffice;
use hansard_client::{Client, ClientError};
use hansard_proto::reason;

use crate::output::render;

/// Prints a warning for each office that has not received the change. The change is already committed, so no error here
/// fails the command.
pub(crate) async fn warn_about_unreached_offices(client: &Client) {
    match client.unreached_offices().await {
        Ok(offices) => offices.iter().for_each(|office| eprintln!("warning: {}", warning(office))),
        // The caller has revoked their own token, or the cluster runs an earlier release.
        Err(ClientError::Unauthenticated(_)) => {}
        Err(_) if client.ended().is_some() => {}
        Err(error) if matches!(error.reason(), Some(reason::METHOD_UNKNOWN | "LEVEL_TOO_LOW")) => {}
        Err(_) => eprintln!(
            "warning: could not check whether every office has received this change. See `hansard cluster status`."
        ),
    }
}

fn warning(office: &UnreachedOffice) -> String {
    let (site, until) = (render::printable(&office.site), office.until.map(|at| render::zoned_time(at.seconds)));
    let until = until.map_or_else(String::new, |time| format!(", or until {time} at the latest"));
    format!(
        "the office {site} has not received this change. It may allow the old access until its link is back{until}. \
         To stop a user there now, run `hansard token revoke` or `hansard operator cut` in that office."
    )
}
