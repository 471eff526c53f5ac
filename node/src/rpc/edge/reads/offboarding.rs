//! Lists what a user leaves behind in `meta` or in one room shard.

use hansard_domain::ids::RoomId;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::identity::{self, Attribute, CredentialKind, delegation};
use hansard_domain::{PersonId, Refusal, Role, ShardId, Visibility, meta, read};
use hansard_proto::v1::{self, OffboardingItem as Item, OffboardingKind as Kind};
use hansard_proto::{fields, rpc::Status, status};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext};
use crate::rpc::edge::compliance::audit;
use crate::rpc::replicas::{read_meta, replica};

impl Read for v1::OffboardPersonRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::OffboardPersonResponse, Status> {
        cx.caller.require_operator(cx.node).await?;
        let person = fields::person("person", &self.person)?;
        if cx.call.shard[..] != ShardId::META.as_bytes()[..] {
            let meta = replica(cx.node)?.rows();
            return cx.rows(move |rows| in_shard(rows, &meta, person)).await;
        }
        let now_s = cx.node.member.seams.clock.now_us().div_euclid(1_000_000);
        let items = read_meta(cx.node, move |rows| in_meta(rows, person, now_s)).await?;
        let items = items.ok_or_else(|| status::from_refusal(Refusal::PersonUnknown))?;
        audit::record_list_access(cx.node, cx.caller, format!("credentials, bots and rooms of {person}")).await?;
        Ok(v1::OffboardPersonResponse { items, ..Default::default() })
    }
}

fn in_meta(rows: &ShardRows, person: PersonId, now_s: i64) -> Result<Option<Vec<Item>>, StoreError> {
    let Some(user) = meta::person(rows, person)? else { return Ok(None) };
    let mut items = vec![counted(Kind::PushSubscriptions, identity::push::stored(rows, person)?.len())];
    for (id, credential) in identity::credentials_of(rows, person)? {
        let label = credential.attributes.text(Attribute::Label);
        items.push(match credential.kind {
            _ if credential.expires_s() <= now_s => continue,
            CredentialKind::Browser => named(Kind::Session, id, label),
            CredentialKind::Token => named(Kind::Token, id, label),
            CredentialKind::Invitation => named(Kind::Invitation, id, credential.attributes.text(Attribute::Name)),
            _ => counted(Kind::SignInMethods, 1),
        });
    }
    let own = &user.account.attributes;
    let roles = usize::from(identity::is_operator(own, now_s * 1_000_000)) + usize::from(own.has(Attribute::Officer));
    items.extend((!own.has(Attribute::Inactive)).then(|| counted(Kind::Role, roles)));
    for invited in identity::invited_by(rows, person)? {
        let Some(account) = meta::person(rows, invited)?.map(|guest| guest.account.attributes) else { continue };
        if delegation::is_guest(&account) && !account.has(Attribute::Inactive) {
            let name = if account.has(Attribute::UserName) { Attribute::UserName } else { Attribute::Email };
            items.push(named(Kind::InvitedGuest, invited, account.text(name)));
        }
    }
    let kind = if delegation::is_guest(own) { Kind::GuestBot } else { Kind::Bot };
    for bot in identity::owned_bots(rows, person)? {
        let Some(account) = meta::person(rows, bot)?.map(|bot| bot.account.attributes) else { continue };
        if account.has(Attribute::Inactive) && kind == Kind::Bot {
            continue;
        }
        items.push(named(kind, bot, account.text(Attribute::Name)));
        for (id, token) in identity::credentials_of(rows, bot)? {
            if token.attributes.text(Attribute::Scopes).contains("provision") && token.expires_s() > now_s {
                items.push(named(Kind::DirectoryToken, id, token.attributes.text(Attribute::Label)));
            }
        }
    }
    Ok(Some(items))
}

fn in_shard(rows: &ShardRows, meta: &ShardRows, person: PersonId) -> Result<v1::OffboardPersonResponse, StoreError> {
    let rooms = rooms_of(rows, person)?;
    let scheduled = read::scheduled::scheduled(rows, person, None, MAX_PAGE)?;
    let mut items =
        vec![counted(Kind::Memberships, rooms.len()), counted(Kind::ScheduledMessages, scheduled.items.len())];
    for id in rooms {
        let is_shared = |room: &hansard_domain::Room| {
            matches!(room.visibility, Visibility::Public | Visibility::Private) && room.members > 1 && !room.closed
        };
        if read::room_state(rows, id)?.is_some_and(|room| is_shared(&room) && room.owners == 1)
            && read::membership(rows, id, person)?.is_some_and(|member| member.role == Role::Owner)
        {
            items.push(named(Kind::OwnedRoom, id, ""));
        }
    }
    for bot in identity::owned_bots(meta, person)? {
        for room in rooms_of(rows, bot)? {
            if let Some(hook) = read::hooks::hook(rows, room, bot)? {
                let kind = if hook.kind.is_outbound() { Kind::OutgoingWebhook } else { Kind::IncomingWebhook };
                items.push(Item { room: room.to_string(), ..named(kind, bot, "") });
            }
        }
    }
    Ok(v1::OffboardPersonResponse { items, incomplete: scheduled.more, ..Default::default() })
}

fn rooms_of(rows: &ShardRows, person: PersonId) -> Result<Vec<RoomId>, StoreError> {
    let mut rooms = Vec::new();
    loop {
        let page = read::room_ids(rows, Some(person), rooms.last().copied(), MAX_PAGE)?;
        rooms.extend(page.items);
        if !page.more {
            return Ok(rooms);
        }
    }
}

fn named(kind: Kind, id: impl ToString, name: &str) -> Item {
    Item { id: id.to_string(), name: name.to_owned(), ..counted(kind, 1) }
}

fn counted(kind: Kind, count: usize) -> Item {
    Item { kind: kind.into(), count: u32::try_from(count).unwrap_or(u32::MAX), ..Item::default() }
}
