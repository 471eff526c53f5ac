//! The read handler of `GuestService`.

use hansard_domain::meta::compliance::policy::{self, Zone};
use hansard_domain::meta::identity::{self, Attribute, CredentialKind, delegation};
use hansard_domain::{PersonId, level, meta};
use hansard_proto::convert::{people, timestamp_s};
use hansard_proto::{fields, rpc::Status, v1};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext};
use crate::rpc::replicas::read_meta;

const PAGE_SIZE: usize = 100;

impl Read for v1::ListGuestsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListGuestsResponse, Status> {
        let after: Option<PersonId> = fields::page_token(&self.page_token)?;
        let (caller, now_us) = (cx.caller.person, cx.node.member.seams.clock.now_us());
        let (policy, has_level) = (cx.view.policy.clone(), cx.view.level() >= level::GUESTS);
        let query = move |rows: &ShardRows| {
            let own = meta::person(rows, caller)?.map(|user| user.account.attributes).unwrap_or_default();
            let (rules, segments) = (&policy.spec().guests, policy::segments_of(rows, &policy, caller)?);
            let is_employee = !own.has(Attribute::Bot) && !delegation::is_guest(&own) && !segments.has(Zone::Outside);
            let mut ids = identity::sponsored_guests(rows, caller)?;
            ids.retain(|id| Some(*id) > after);
            let next_page_token = if ids.len() > PAGE_SIZE { ids[PAGE_SIZE - 1].to_string() } else { String::new() };
            Ok(v1::ListGuestsResponse {
                guests: ids.into_iter().take(PAGE_SIZE).map(|id| guest(rows, id, now_us)).collect::<Result<_, _>>()?,
                next_page_token,
                may_invite: has_level && is_employee && segments.intersects(rules.invited_by),
                max_days: rules.max_days.into(),
                url: rules.url.clone(),
            })
        };
        read_meta(cx.node, query).await
    }
}

fn guest(rows: &ShardRows, id: PersonId, now_us: i64) -> Result<v1::Guest, StoreError> {
    let person = meta::person(rows, id)?.map(|user| people::person(&user, now_us)).unwrap_or_default();
    // A guest's password resets are their own affair.
    if !person.invitation_pending {
        return Ok(v1::Guest { person: Some(person), ..Default::default() });
    }
    let links = identity::credentials_of(rows, id)?.into_iter().filter(|(_, it)| it.kind == CredentialKind::Invitation);
    let expires_s = links.map(|(_, link)| link.expires_s()).find(|expires_s| *expires_s > now_us / 1_000_000);
    Ok(v1::Guest {
        person: Some(person),
        email_waiting: identity::requested_link(rows, id, now_us)?.is_some(),
        link_expires: expires_s.map(timestamp_s),
    })
}
