//! Handles the e-mail digest worker's calls: which users have unread messages, as counts per room, and whose reminders
//! are due.

use std::{collections::BTreeSet, sync::Arc};

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::approvals;
use hansard_domain::meta::identity::{self, AccountAction, Attribute, NotesKind};
use hansard_domain::meta::{self as domain, MetaAction, MetaOutcome};
use hansard_domain::read::saved::{Reminder, due_reminders};
use hansard_domain::{PersonId, ShardId, read};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes},
};
use hansard_storage::{ShardRows, StoreError};
use tonic::Status;

use crate::{meta, rpc::redirect::CallError, state::Node};

/// The maximum number of users in one request to a shard. The limit is low because each user has rows in many rooms.
const MAX_PEOPLE: usize = 100;

/// Returns a page of the active users who have an e-mail address. If the request names users, returns those users
/// instead, with an empty address for any who must not receive e-mail.
pub(super) async fn addressees(
    node: &Arc<Node>,
    params: &wire::ListAddresseesRequest,
) -> Result<wire::ListAddresseesResponse, CallError> {
    if params.people.len() > MAX_PAGE {
        return Err(Status::invalid_argument(format!("a request can name at most {MAX_PAGE} users")).into());
    }
    let after: Option<PersonId> = optional_id_of_bytes("after", &params.after)?;
    let ids: Vec<PersonId> = params.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>()?;
    let replica = node.member.host.meta().ok_or(CallError::NoReplica)?;
    let (mail, link_requests) = (MailContext::of(node)?, params.link_requests);
    let addressee = move |rows: &ShardRows, view: &domain::PersonView| mail.addressee(rows, view);
    let query = move |rows: &ShardRows| -> Result<_, StoreError> {
        if link_requests {
            let ids = identity::requested_links(rows, after, MAX_PAGE)?;
            let next = ids.get(MAX_PAGE - 1).map(|last| bytes(*last)).unwrap_or_default();
            let found = ids.into_iter().filter_map(|id| domain::person(rows, id).transpose());
            return Ok((found.map(|view| addressee(rows, &view?)).collect::<Result<Vec<_>, _>>()?, next));
        }
        if !ids.is_empty() {
            let found = ids.into_iter().filter_map(|id| domain::person(rows, id).transpose());
            let named = found.map(|view| {
                let (view, email) = (view?, String::new());
                let full = addressee(rows, &view)?;
                Ok(if can_receive_email(&view) { full } else { wire::Addressee { email, ..full } })
            });
            return Ok((named.collect::<Result<Vec<_>, StoreError>>()?, Bytes::new()));
        }
        let page = domain::list_people(rows, after, MAX_PAGE)?;
        let next = page.items.last().filter(|_| page.more).map(|last| bytes(last.person)).unwrap_or_default();
        let reachable = page.items.into_iter().filter(can_receive_email);
        Ok((reachable.map(|view| addressee(rows, &view)).collect::<Result<Vec<_>, _>>()?, next))
    };
    let (people, next) = replica.read(query).await?;
    Ok(wire::ListAddresseesResponse { done: true, leader: 0, people, next })
}

fn can_receive_email(view: &domain::PersonView) -> bool {
    let has = |attribute| view.account.attributes.has(attribute);
    has(Attribute::Email) && !has(Attribute::Inactive) && !has(Attribute::Bot) && !has(Attribute::InvitedBy)
}

/// What an addressee depends on, besides the rows.
struct MailContext {
    guest_url: String,
    now_us: i64,
}

impl MailContext {
    fn of(node: &Node) -> Result<Self, CallError> {
        let view = node.member.view().ok_or(CallError::NoReplica)?;
        Ok(Self { guest_url: view.policy.spec().guests.url.clone(), now_us: node.member.seams.clock.now_us() })
    }

    fn addressee(&self, rows: &ShardRows, view: &domain::PersonView) -> Result<wire::Addressee, StoreError> {
        let (revision, last_sent_us) = identity::notes(rows, view.person, NotesKind::Digest)?;
        let own = &view.account.attributes;
        let text = |attribute| own.text(attribute).to_owned();
        let inviter = own.id(Attribute::InvitedBy).map(|inviter| domain::person(rows, inviter)).transpose()?.flatten();
        let is_external = own.number(Attribute::Zone) == Some(domain::compliance::policy::Zone::Outside as i64);
        // An invitee has no language yet, and probably shares the inviter's.
        let locale = inviter.as_ref().unwrap_or(view).account.attributes.text(Attribute::Locale).to_owned();
        Ok(wire::Addressee {
            person: bytes(view.person),
            name: display_name(view),
            email: text(Attribute::Email),
            locale,
            time_zone: text(Attribute::TimeZone),
            wish: text(Attribute::Digest),
            since_us: view.account.created_us,
            told_us: last_sent_us.parse().unwrap_or(0),
            revision,
            url: if is_external { self.guest_url.clone() } else { String::new() },
            link_requested: own.has(Attribute::LinkRequested)
                && identity::requested_link(rows, view.person, self.now_us)?.is_some(),
            inviter: inviter.as_ref().map(display_name),
        })
    }
}

fn display_name(view: &domain::PersonView) -> String {
    let own = &view.account.attributes;
    let names = [own.text(Attribute::Name), own.text(Attribute::UserName), &view.subject];
    names.into_iter().find(|name| !name.is_empty()).unwrap_or_default().to_owned()
}

pub(super) async fn waiting(
    node: &Arc<Node>,
    params: &wire::ReadWaitingRequest,
) -> Result<wire::ReadWaitingResponse, CallError> {
    if params.people.len() > MAX_PEOPLE {
        return Err(Status::invalid_argument(format!("a request can name at most {MAX_PEOPLE} users")).into());
    }
    let shard: ShardId = id_of_bytes("shard", &params.shard)?;
    let ids: Vec<PersonId> = params.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>()?;
    let replica = node.member.host.get(shard).ok_or(CallError::NoReplica)?;
    let view = node.member.view().ok_or(CallError::NoReplica)?;
    let is_confined = view.place(shard).ok_or(CallError::NoReplica)?.is_confined();
    let shard = replica.clone();
    let query = move |rows: &ShardRows| -> Result<Vec<_>, StoreError> {
        let waiting = |person| {
            let mut found = read::unread_summary(rows, person)?;
            for room in &mut found.rooms {
                let labels = [std::mem::take(&mut room.name), String::new()];
                let [name, _] = shard.labels_for(rows, person, (room.room, u64::MAX), labels)?;
                // An e-mail can be stored anywhere, so it must not contain the name of a confined room.
                let name = if is_confined && !name.is_empty() { read::labels::placeholder(room.room) } else { name };
                // Resolve the title here, because the worker would look up a peer's name without checking information
                // barriers.
                let others = room.peer.take().map(|peer| vec![peer]).or_else(|| room.group.take());
                room.name = shard.title_for(person, name, others.as_deref())?;
            }
            Ok(waiting_to_wire(person, found))
        };
        ids.into_iter().map(waiting).collect()
    };
    let people = replica.read(query).await?;
    Ok(wire::ReadWaitingResponse { done: true, leader: 0, people })
}

fn waiting_to_wire(person: PersonId, found: read::UnreadSummary) -> wire::WaitingOf {
    let rooms = found.rooms.into_iter().map(|room| wire::WaitingRoom {
        name: room.name,
        peer: room.peer.map_or_else(Bytes::new, bytes),
        messages: room.messages,
        mentions: room.mentions,
    });
    wire::WaitingOf {
        person: bytes(person),
        read_us: found.read_us,
        oldest_us: found.oldest_us,
        rooms: rooms.collect(),
    }
}

/// Records that a digest is being sent to a user. Only one of two concurrent attempts succeeds.
pub(super) async fn record_digest(
    node: &Arc<Node>,
    params: &wire::NoteDigestRequest,
) -> Result<wire::NoteDigestResponse, CallError> {
    let person: PersonId = id_of_bytes("person", &params.person)?;
    let replica = node.member.host.meta().ok_or(CallError::NoReplica)?;
    let (revision, text) = (params.revision, params.told_us.to_string());
    let action = AccountAction::SaveNotes { person, kind: NotesKind::Digest, revision, text };
    let outcome = replica.propose(meta::by_system(&node.member, MetaAction::Account(action))).await?;
    let noted = matches!(outcome, MetaOutcome::Committed { .. });
    Ok(wire::NoteDigestResponse { done: true, leader: 0, noted })
}

pub(super) async fn list_reminded(
    node: &Arc<Node>,
    params: &wire::ListRemindedRequest,
) -> Result<wire::ListRemindedResponse, CallError> {
    let shard = node.member.host.get(id_of_bytes("shard", &params.shard)?);
    let now_us = node.member.seams.clock.now_us();
    let shard = shard.ok_or(CallError::NoReplica)?;
    let due = shard.read(move |rows| due_reminders(rows, now_us)).await?;
    let people: BTreeSet<PersonId> = due.iter().map(|reminder| reminder.person).collect();
    Ok(wire::ListRemindedResponse { done: true, leader: 0, people: people.into_iter().map(bytes).collect() })
}

/// Claims a user's due reminders in a shard, or ends the claimed reminders that the request lists. A reminder for which
/// this fails is offered again later.
pub(super) async fn claim_reminders(
    node: &Arc<Node>,
    params: &wire::ClaimRemindersRequest,
) -> Result<wire::ClaimRemindersResponse, CallError> {
    let person: PersonId = id_of_bytes("person", &params.person)?;
    let shard = node.member.host.get(id_of_bytes("shard", &params.shard)?);
    let now_us = node.member.seams.clock.now_us();
    let shard = shard.ok_or(CallError::NoReplica)?;
    let mut due = shard.read(move |rows| due_reminders(rows, now_us)).await?;
    let end = !params.end.is_empty();
    if end {
        let named = params.end.iter().take(MAX_PAGE).map(|&wire::ClaimedReminder { ref room, seq, remind_us }| {
            Ok(Reminder { person, room: id_of_bytes("room", room)?, seq, remind_us })
        });
        due = named.collect::<Result<_, CallError>>()?;
    }
    due.retain(|reminder| reminder.person == person);
    let claims = join_all(due.iter().map(|reminder| shard.claim_reminder(*reminder, end))).await;
    let won = due.iter().zip(claims).filter(|(_, claim)| matches!(claim, Ok(true)));
    let claimed =
        won.map(|(due, _)| wire::ClaimedReminder { room: bytes(due.room), seq: due.seq, remind_us: due.remind_us });
    Ok(wire::ClaimRemindersResponse { done: true, leader: 0, claimed: claimed.collect() })
}

/// Creates the link that is waiting to be sent to a user, and returns the addressee for the e-mail.
pub(super) async fn mail_reset(
    node: &Arc<Node>,
    params: &wire::MailResetRequest,
) -> Result<wire::MailResetResponse, CallError> {
    let person: PersonId = id_of_bytes("person", &params.person)?;
    let hash: [u8; 32] =
        params.secret_hash.as_ref().try_into().map_err(|_| Status::invalid_argument("secret_hash must be 32 bytes"))?;
    let replica = node.member.host.meta().ok_or(CallError::NoReplica)?;
    let mail = MailContext::of(node)?;
    let query = move |rows: &ShardRows| -> Result<_, StoreError> {
        let mut open = approvals::open_approval_requests(rows)?.into_iter();
        let approval = open
            .find(|(_, approval)| approval.action == approvals::ApprovalAction::ResetPassword(person))
            .map(|(approval, _)| approval);
        let link_exists = identity::credential(rows, identity::id_of_hash(&hash))?.is_some();
        Ok((approval, link_exists, domain::person(rows, person)?.map(|view| mail.addressee(rows, &view)).transpose()?))
    };
    let (approval, link_exists, addressee) = replica.read(query).await?;
    let no_addressee = wire::MailResetResponse { done: true, ..Default::default() };
    if link_exists {
        // The link already exists: the response to an earlier attempt was lost.
        return Ok(wire::MailResetResponse { addressee, ..no_addressee });
    }
    let action = match approval {
        _ if addressee.as_ref().is_some_and(|addressee| addressee.link_requested) => {
            AccountAction::Invitation(identity::InvitationAction::CreateLink {
                person,
                hash: identity::social::Digest(hash),
            })
        }
        Some(approval) => AccountAction::MailReset { approval, hash },
        None => return Ok(no_addressee),
    };
    match replica.propose(meta::by_system(&node.member, MetaAction::Account(action))).await? {
        MetaOutcome::Committed { .. } => Ok(wire::MailResetResponse { addressee, ..no_addressee }),
        _ => Ok(no_addressee),
    }
}
