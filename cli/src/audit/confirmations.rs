//! `hansard audit confirmations`: shows which members confirmed reading a message, and when.

use anyhow::Result;
use hansard_client::v1::{Acknowledgement, AuditAcknowledgementsRequest};
use prost_types::Timestamp;

use super::args::MessageArgs;
use super::show::{Printer, time};
use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;
use crate::output::{Output, print};
use crate::pages::PAGE_SIZE;

/// Lists the members who confirmed the message, in order of confirmation, followed by those who have not.
pub(super) async fn list(options: &ConnectArgs, MessageArgs { look, room, seq }: MessageArgs) -> Result<()> {
    let client = options.connect().await?;
    let mut request = AuditAcknowledgementsRequest {
        look: look.to_proto(),
        room,
        seq,
        page_size: PAGE_SIZE,
        page_token: String::new(),
    };
    let mut people = Vec::new();
    let due = loop {
        let page = client.audit_acknowledgements(&request).await?;
        people.extend(page.people);
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            break page.due;
        }
    };
    people.sort_by_key(|member| (member.time.is_none(), member.seq));
    if options.output == Output::Table && due.is_some() {
        print::line(&format!("confirmation due by {}", time(due.as_ref())))?;
    }
    let is_late = |at: Timestamp| due.is_some_and(|due| (at.seconds, at.nanos) > (due.seconds, due.nanos));
    let row = |member: &Acknowledgement, names: &NameCache| {
        let (confirmed, entry) = match member.time {
            Some(at) => (time(Some(&at)) + if is_late(at) { ", late" } else { "" }, member.seq.to_string()),
            None if member.left.is_some() => (format!("no, left {}", time(member.left.as_ref())), String::new()),
            None if member.deactivated => ("no, deactivated".to_owned(), String::new()),
            None => ("not yet".to_owned(), String::new()),
        };
        vec![names.show(&member.person).to_owned(), confirmed, entry, member.person.clone()]
    };
    let headers = ["person", "confirmed", "seq", "id"];
    Printer::new(&client, options).list(people, &headers, |member| vec![member.person.clone()], row).await
}
