//! Read handlers for Web Push.

use hansard_domain::ShardId;
use hansard_domain::archive::Local;
use hansard_domain::meta::identity::{self, Attribute, NotesKind, push};
use hansard_domain::read::Listing;
use hansard_domain::read::notifications::{notifications, peer_in};
use hansard_proto::{
    convert::timestamp,
    fields::{self, TimePosition},
    rpc::Status,
    v1,
};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext, event, next_token, nonempty_page, time_position};
use crate::rpc::replicas::read_meta;

impl Read for v1::ListPushSubscriptionsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListPushSubscriptionsResponse, Status> {
        let (person, now_us) = (cx.caller.person, cx.node.member.seams.clock.now_us());
        let (sender, found, history) = read_meta(cx.node, move |rows| {
            Ok((push::sender(rows)?, push::subscriptions(rows, person, now_us)?, push::history(rows, person)?))
        })
        .await?;
        let subscriptions = found.iter().map(|(subscription, browser)| v1::PushSubscription {
            credential: subscription.credential.to_string(),
            label: browser.attributes.text(Attribute::Label).to_owned(),
            service: subscription.target.authority().to_owned(),
            created: Some(timestamp(subscription.created_us)),
        });
        let tests = history.tests.into_iter().map(|test| v1::PushTestResult {
            credential: test.credential.to_string(),
            time: Some(timestamp(test.time_us)),
            accepted: test.result.accepted,
            status: test.result.status.into(),
            reason: test.result.reason,
        });
        Ok(v1::ListPushSubscriptionsResponse {
            server_key: sender.key.into(),
            subscriptions: subscriptions.collect(),
            removed: history.removed.iter().map(ToString::to_string).collect(),
            tests: tests.collect(),
        })
    }
}

impl Read for v1::ListNotificationsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListNotificationsResponse, Status> {
        let (person, size) = (cx.caller.person, fields::page_size(self.page_size)? as usize);
        let before = time_position(&self.page_token)?;
        let shard = cx.shard()?;
        let query = move |rows: &ShardRows| match nonempty_page(size, |size| notifications(rows, person, before, size))
        {
            // An old unread message must not hold back the notifications of new ones.
            Err(StoreError::NeedsPage(_)) if shard.is_archive_failing() => {
                Ok((nonempty_page(size, |size| notifications(&Local(rows), person, before, size))?, true))
            }
            page => Ok((page?, false)),
        };
        let (Listing { items, more }, incomplete) = cx.rows(query).await?;
        let next_page_token =
            next_token(&items, more, |(room, entry)| TimePosition { time_us: entry.time_us, room: *room }.to_string());
        let found = items.iter().map(|(room, entry)| v1::Notification {
            room: room.to_string(),
            event: Some(event(*room, entry)),
            time: Some(timestamp(entry.time_us)),
        });
        Ok(v1::ListNotificationsResponse { notifications: found.collect(), next_page_token, incomplete })
    }
}

impl Read for v1::GetQuietTimesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetQuietTimesResponse, Status> {
        let (person, room) = (cx.caller.person, fields::room(&self.room)?);
        // This node leads the room's shard, but may not lead `meta`. The local replica is fresh enough, because quiet
        // times are only a hint.
        let meta = cx.node.member.host.replica(ShardId::META).map(|replica| replica.rows());
        let settings = cx.room(room, move |rows| match (peer_in(rows, room, person)?, &meta) {
            (Ok(Some(peer)), Some(meta)) => Ok(Ok(Some(identity::notes(meta, peer, NotesKind::Settings)?.1))),
            (peer, _) => Ok(peer.map(|_| None)),
        });
        let Some(settings) = settings.await? else { return Ok(v1::GetQuietTimesResponse::default()) };
        let web = &serde_json::from_str::<serde_json::Value>(&settings).unwrap_or_default()["web"];
        // Settings are not in the audit log, so they must not carry free text to another user. Return only well-formed
        // times.
        let is_time =
            |text: &&str| matches!(text.as_bytes(), [b'0'..=b'2', b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9']);
        let [begin, end] =
            ["quietFrom", "quietTo"].map(|name| web[name].as_str().filter(is_time).unwrap_or_default().to_owned());
        Ok(v1::GetQuietTimesResponse {
            begin,
            end,
            weekends: web["quietWeekends"] == true,
            takes_urgent: web["takesUrgent"] != false,
        })
    }
}
