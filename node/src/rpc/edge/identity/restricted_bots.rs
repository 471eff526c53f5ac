//! The calls that are open to a bot that may only post (ADR 54). Any call that is not listed here is refused.

use std::sync::Arc;

use hansard_domain::meta::MetaView;
use hansard_domain::meta::identity::delegation::Delegation;
use hansard_domain::{Kind, PersonId, Refusal};
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::{convert::id_of_bytes, methods::Unary, rpc::Status, status, v1};

use crate::bots;
use crate::rpc::{caller::Principal, replicas::replica, reply};
use crate::state::Node;

/// The reads that a program needs in order to post. They give such a bot only the names of its rooms, and the assigned
/// names of the users whose ids it knows.
const READS: [&str; 7] = [
    v1::GetRoomRequest::PATH,
    v1::ListRoomsRequest::PATH,
    v1::SyncRoomsRequest::PATH,
    v1::ListUnreadRequest::PATH,
    v1::CheckCommitsRequest::PATH,
    v1::GetPeopleRequest::PATH,
    v1::GetNoticeRequest::PATH,
];

/// Delays a bot's history until this node knows its accounts as well as the router does. When they change, the router
/// makes the bot reconnect only once. A page from before the change would then start a live delivery that never ends.
pub(crate) fn require_current_accounts(
    node: &Node,
    view: &MetaView,
    bot: &wire::Principal,
    call: &Call,
) -> Result<(), Status> {
    if !matches!(call, Call::ReadHistory(_) | Call::ReadHistories(_)) {
        return Ok(());
    }
    let deferred = node.deferrals.waiting();
    let epoch_of = |person: PersonId| view.epoch_of(person).epoch.max(deferred.epoch_of(person));
    let (own, owner) = (epoch_of(id_of_bytes("person", &bot.person)?), epoch_of(id_of_bytes("owner", &bot.owner)?));
    match own.saturating_add(owner) < bot.bot_epochs {
        true => Err(status::unknown_outcome("this node has not yet applied a change of the bot's account; try again")),
        false => Ok(()),
    }
}

pub(crate) async fn delegation(node: &Arc<Node>, bot: Principal) -> Result<Delegation, Status> {
    let shared = node.clone();
    let delegation = replica(node)?.read_applied(move |rows| bots::delegation_of(&shared, rows, bot.person)).await;
    delegation.map_err(reply::reading)
}

/// Returns the response for a restricted bot, or `None` if the call is open to it.
pub(crate) fn response(
    call: &wire::NodeCall,
    bot: Principal,
    delegation: Delegation,
) -> Option<Result<Outcome, Status>> {
    let refusal = bots::restriction(delegation)?;
    let is_open = match call.call.as_ref()? {
        Call::Ping(_) => true,
        // Respond as if the bot had left the room, which also ends any subscription on its behalf.
        Call::ReadHistory(params) if !call.as_of => {
            let ended = wire::HistoryPage {
                to_seq: params.after_seq,
                head_seq: params.after_seq,
                ended: true,
                ..wire::HistoryPage::default()
            };
            return Some(Ok(Outcome::History(ended)));
        }
        _ if refusal == Refusal::PersonInactive => false,
        // A webhook checks that a thread exists before it replies. The response is empty.
        Call::Read(read) if read.method == v1::ListThreadRequest::PATH => refusal != Refusal::OwnerGone,
        Call::Read(wire::Read { method, .. }) | Call::ReadShards(wire::ReadShards { method, .. }) => {
            READS.contains(&method.as_str())
        }
        Call::FindOutcome(_) | Call::ReadPeople(_) | Call::ReadNotes(_) | Call::ReadStatus(_) => true,
        // A bot can change only its own account.
        Call::ChangeMeta(change)
            if change.kind == u32::from(Kind::AccountChanged.number())
                && delegation == (Delegation::Webhook { has_owner: true }) =>
        {
            true
        }
        // A directory token is the company's credential. If it ended with its creator, all deprovisioning would stop.
        Call::ChangeMeta(_)
        | Call::ResolvePerson(_)
        | Call::FindAccounts(_)
        | Call::ScanPeople(_)
        | Call::ReadGroups(_)
        | Call::ScanMemberships(_)
        | Call::FindMembership(_)
        | Call::CountLeavers(_) => bot.provision,
        _ => false,
    };
    (!is_open).then(|| Err(status::from_refusal(refusal)))
}
