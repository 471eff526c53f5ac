//! Read handlers for messages that request a read confirmation.

use hansard_domain::read::{
    Listing,
    acknowledgements::{self as read, Recipient, RecipientPage, RequestView},
};
use hansard_domain::stored_text::event::CONFIRMATIONS;
use hansard_proto::{
    convert::timestamp,
    fields::{self, TimePosition},
    rpc::Status,
    v1,
};

use super::{Read, ReadContext, audited::pending_access, event, next_token, time_position, token_of};

fn request_to_wire(view: &RequestView) -> v1::AcknowledgementRequest {
    v1::AcknowledgementRequest {
        room: view.room.to_string(),
        seq: view.entry.seq,
        event: None,
        asked: Some(timestamp(view.request.requested_us)),
        due: Some(timestamp(view.request.due_us)),
        acknowledgements: view.request.count,
        acknowledged: view.own.map(|own| timestamp(own.time_us)),
        head_seq: view.head,
    }
}

/// Converts a page of recipients to their public form, and returns the next page's token.
async fn recipients(
    cx: &ReadContext<'_>,
    mut page: RecipientPage,
) -> Result<(Vec<v1::Acknowledgement>, String), Status> {
    let directory = cx.shard()?.people().clone();
    let page = cx.rows(move |_| directory.drop_ineligible_recipients(&mut page).map(|()| page)).await?;
    let recipients =
        page.items.into_iter().map(|Recipient { person, confirmation: answer, left, deactivated, .. }| {
            v1::Acknowledgement {
                person: person.to_string(),
                time: answer.map(|answer| timestamp(answer.time_us)),
                seq: answer.map_or(0, |answer| answer.seq),
                left: left.map(|(_, time_us)| timestamp(time_us)),
                deactivated,
            }
        });
    Ok((recipients.collect(), token_of(page.next)))
}

impl Read for v1::ListAcknowledgementRequestsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListAcknowledgementRequestsResponse, Status> {
        let (person, room) = (cx.caller.person, fields::room(&self.room)?);
        let (size, before) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let page = cx.room(room, move |rows| read::requests(rows, person, room, before, size)).await?;
        let requests = page.items.iter().map(request_to_wire).collect();
        Ok(v1::ListAcknowledgementRequestsResponse { requests, next_page_token: token_of(page.next) })
    }
}

impl Read for v1::ListUnacknowledgedRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListUnacknowledgedResponse, Status> {
        let (person, size) = (cx.caller.person, fields::page_size(self.page_size)? as usize);
        let before = time_position(&self.page_token)?;
        let Listing { items, more } = cx.rows(move |rows| read::unacknowledged(rows, person, before, size)).await?;
        let next_page_token = next_token(&items, more, |last| {
            TimePosition { time_us: last.request.requested_us, room: last.room }.to_string()
        });
        let requests = items.iter().map(|view| v1::AcknowledgementRequest {
            event: Some(event(view.room, &view.entry)),
            ..request_to_wire(view)
        });
        Ok(v1::ListUnacknowledgedResponse { requests: requests.collect(), next_page_token, incomplete: false })
    }
}

impl Read for v1::ListAcknowledgementsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListAcknowledgementsResponse, Status> {
        let (person, room, seq) = (cx.caller.person, fields::room(&self.room)?, fields::seq("seq", self.seq)?);
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let page = cx.room(room, move |rows| read::recipients(rows, person, (room, seq), after, size)).await?;
        let (recipients, next_page_token) = recipients(cx, page).await?;
        Ok(v1::ListAcknowledgementsResponse { people: recipients, next_page_token })
    }
}

impl Read for v1::AuditAcknowledgementsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::AuditAcknowledgementsResponse, Status> {
        let (room, seq) = (fields::room(&self.room)?, fields::seq("seq", self.seq)?);
        let (size, after) = (fields::page_size(self.page_size)? as usize, fields::page_token(&self.page_token)?);
        let reaches =
            pending_access(cx, self.look)?.record_reading(Some(room), format!("{CONFIRMATIONS}{seq}")).await?;
        let (page, due_us) =
            cx.read(&cx.shard()?, move |rows| read::audited(rows, &reaches, (room, seq), after, size)).await?;
        let (recipients, next_page_token) = recipients(cx, page).await?;
        Ok(v1::AuditAcknowledgementsResponse { people: recipients, next_page_token, due: due_us.map(timestamp) })
    }
}
