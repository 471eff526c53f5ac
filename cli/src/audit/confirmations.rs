//! `hansard audit confirmations`: shows which members confirmed reading a message, and when.

use anyhow::Result;
use hansard_client::v1::{Acknowledgement, AuditAcknowledgementsRequest};
use prost_types::Timestamp;

use super::args::MessageArgs;
use super::compliance::PAGE;
use super::show::{Show, time};
use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;
use crate::output::{Output, print};

/// Lists the members who confirmed the message, in order of confirmation, followed by those who have not.
pub(super) async fn list(options: &ConnectArgs, MessageArgs { look, room, seq }: MessageArgs) -> Result<()> {
    let client = options.connect().await?;
    let mut request =
        AuditAcknowledgementsRequest { look: look.look(), room, seq, page_size: PAGE, page_token: String::new() };
    let mut people = Vec::new();
    let due = loop {
        let page = client.audit_acknowledgements(&request).await?;
        people.extend(page.people);
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            break page.due;
        }
    };
    people.sort_by_key(|one| (one.time.is_none(), one.seq));
    if options.output == Output::Table && due.is_some() {
        print::line(&format!("confirmation due by {}", time(due.as_ref())))?;
    }
    let is_late = |at: Timestamp| due.is_some_and(|due| (at.seconds, at.nanos) > (due.seconds, due.nanos));
    let row = |one: &Acknowledgement, names: &NameCache| {
        let (confirmed, entry) = match one.time {
            Some(at) => (time(Some(&at)) + if is_late(at) { ", late" } else { "" }, one.seq.to_string()),
            None if one.left.is_some() => (format!("no, left {}", time(one.left.as_ref())), String::new()),
            None if one.deactivated => ("no, deactivated".to_owned(), String::new()),
            None => ("not yet".to_owned(), String::new()),
        };
        vec![names.show(&one.person).to_owned(), confirmed, entry, one.person.clone()]
    };
    let headers = ["person", "confirmed", "seq", "id"];
    Show::new(&client, options).list(people, &headers, |one| vec![one.person.clone()], row).await
}
