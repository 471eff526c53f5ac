//! Applies the rules for bots that involve both `meta` and a room shard (ADR 54).

use std::collections::BTreeMap;
use std::time::Duration;

use hansard_domain::hook::{HookKind, HookSecret};
use hansard_domain::level::WITHDRAWN_ACCESS;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::deferred::LOCKED_OUT;
use hansard_domain::meta::identity::delegation::{self, Delegation};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, principal_of};
use hansard_domain::meta::{MetaAction, MetaOutcome};
use hansard_domain::{Action, Outcome, PersonId, Refusal, read};
use hansard_storage::{ShardRows, StoreError};

use crate::meta;
use crate::shard::{ProposeError, ProposeRequest, ShardHandle, unreadable};
use crate::state::Node;

pub(crate) const PERIOD: Duration = Duration::from_secs(1);

const INTERRUPTED: ProposeError = ProposeError::Unknown { reason: "cannot read or update the bot's account" };

/// Returns how much an account may do. In an isolated office, that office's own suspensions count.
pub(crate) fn delegation_of(node: &Node, meta: &ShardRows, account: PersonId) -> Result<Delegation, StoreError> {
    Delegation::of(meta, account, |owner| node.deferrals.waiting().epoch_of(owner) == LOCKED_OUT)
}

/// Returns the refusal for anything but posting, if the account is restricted.
pub(crate) const fn restriction(delegation: Delegation) -> Option<Refusal> {
    match delegation {
        Delegation::Full => None,
        Delegation::Webhook { .. } => Some(Refusal::NotAllowed),
        Delegation::Ownerless => Some(Refusal::OwnerGone),
        Delegation::Ended => Some(Refusal::PersonInactive),
    }
}

/// Submits a request that is not open to restricted bots.
pub(crate) async fn submit(node: &Node, shard: &ShardHandle, request: ProposeRequest) -> Result<Outcome, ProposeError> {
    if let Some(refusal) = restriction(delegation_of(node, &meta_rows(node)?, request.actor).map_err(unreadable)?) {
        return shard.refuse_unless_done(&request, refusal).await;
    }
    let action = request.action;
    let outcome = shard.submit(request).await?;
    if let (Action::AddHook { person, secret: HookSecret::Hash(_), .. }, Outcome::Committed { .. }) = (action, outcome)
    {
        mark_post_only(node, person).await?;
    }
    Ok(outcome)
}

/// Marks the bot of an incoming webhook, and waits until this node knows of the mark.
async fn mark_post_only(node: &Node, person: PersonId) -> Result<(), ProposeError> {
    let replica = node.member.host.meta().ok_or(INTERRUPTED)?;
    let is_marked = || {
        let bot = hansard_domain::meta::person(&replica.rows(), person);
        bot.is_ok_and(|bot| bot.is_some_and(|bot| bot.account.attributes.has(Attribute::PostOnly)))
    };
    if !node.member.has_level(WITHDRAWN_ACCESS) || is_marked() {
        return Ok(());
    }
    let changes = Attributes::default().with(Attribute::PostOnly, [1]);
    let mark = MetaAction::Account(AccountAction::ChangeAccount { person, revision: 0, changes });
    let Ok(MetaOutcome::Committed { revision, .. }) =
        meta::propose(&node.member, meta::by_system(&node.member, mark)).await
    else {
        return Err(INTERRUPTED);
    };
    let mut views = replica.view();
    let applied = tokio::time::timeout(PERIOD, views.wait_for(|view| view.revision >= revision)).await.is_ok();
    if applied { Ok(()) } else { Err(INTERRUPTED) }
}

/// Checks the bots of each shard that this node leads, once per term. That completes the work of a failed leader, and
/// covers the data of earlier releases.
pub(crate) async fn run(node: &Node) {
    let mut checked = BTreeMap::new();
    loop {
        node.member.host.tick(PERIOD).await;
        let Some(view) = node.member.view().filter(|view| view.level() >= WITHDRAWN_ACCESS) else { continue };
        for shard in view.shards.iter().filter_map(|place| node.member.host.get(place.shard)) {
            let leadership = *shard.leadership().borrow();
            if !leadership.serving || checked.get(&shard.id()) == Some(&leadership.term) {
                continue;
            }
            match check_shard(node, &shard).await {
                Ok(()) => drop(checked.insert(shard.id(), leadership.term)),
                Err(error) => tracing::debug!(shard = %shard.id(), %error, "failed to check the bots; retrying"),
            }
        }
    }
}

async fn check_shard(node: &Node, shard: &ShardHandle) -> Result<(), ProposeError> {
    let mut after = None;
    loop {
        let bots = delegation::bots_after(&meta_rows(node)?, after, MAX_PAGE).map_err(unreadable)?;
        let Some(last) = bots.last() else { return Ok(()) };
        after = Some(*last);
        for bot in bots {
            check_bot(node, shard, bot).await?;
        }
    }
}

async fn check_bot(node: &Node, shard: &ShardHandle, bot: PersonId) -> Result<(), ProposeError> {
    let mut after = None;
    loop {
        let rooms = shard
            .read_applied(move |rows| read::room_ids(rows, Some(bot), after, MAX_PAGE))
            .await
            .map_err(|_| INTERRUPTED)?;
        after = rooms.items.last().copied();
        for room in rooms.items {
            // All of the room's webhooks are marked first, or they would be removed with their owner's other bots.
            for hook in read::hooks::all_in(&shard.rows(), room).map_err(unreadable)? {
                if hook.kind == HookKind::Incoming {
                    mark_post_only(node, hook.id).await?;
                }
            }
            shard.remove_stranded_bots(room, principal_of(&meta_rows(node)?, bot).map_err(unreadable)?).await?;
        }
        if !rooms.more {
            return Ok(());
        }
    }
}

fn meta_rows(node: &Node) -> Result<ShardRows, ProposeError> {
    node.member.host.meta().map(|meta| meta.rows()).ok_or(ProposeError::NotLeader { leader: None })
}
