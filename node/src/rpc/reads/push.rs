//! The reads of Web Push.

use hansard_domain::{
    meta::accounts::{Attribute, push},
    read::{Listing, notifications::notifications},
};
use hansard_proto::{
    convert::timestamp,
    fields::{self, TimePosition},
    rpc::Status,
    v1,
};

use super::{Read, ReadContext, event, next_token, time_position};
use crate::rpc::people::read_meta;

impl Read for v1::ListPushSubscriptionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListPushSubscriptionsResponse, Status> {
        let (person, now_us) = (cx.who.person, cx.node.member.seams.clock.now_us());
        let (sender, found) =
            read_meta(cx.node, move |rows| Ok((push::sender(rows)?, push::subscriptions(rows, person, now_us)?)))
                .await?;
        let subscriptions = found.iter().map(|(subscription, browser)| v1::PushSubscription {
            credential: subscription.credential.to_string(),
            label: browser.attributes.text(Attribute::Label).to_owned(),
            service: subscription.target.authority().to_owned(),
            created: Some(timestamp(subscription.created_us)),
        });
        Ok(v1::ListPushSubscriptionsResponse { server_key: sender.key.into(), subscriptions: subscriptions.collect() })
    }
}

impl Read for v1::ListNotificationsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListNotificationsResponse, Status> {
        let (person, size) = (cx.who.person, fields::page_size(self.page_size)? as usize);
        let before = time_position(&self.page_token)?;
        let Listing { items, more } = cx.rows(move |rows| notifications(rows, person, before, size)).await?;
        let next_page_token =
            next_token(&items, more, |(room, entry)| TimePosition { time_us: entry.time_us, room: *room }.to_string());
        let found = items.iter().map(|(room, entry)| v1::Notification {
            room: room.to_string(),
            event: Some(event(*room, entry)),
            time: Some(timestamp(entry.time_us)),
        });
        Ok(v1::ListNotificationsResponse { notifications: found.collect(), next_page_token, incomplete: false })
    }
}
