//! Checks a router's proposals before they reach their shard, and converts their outcomes.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::{
    Action, ShardId,
    meta::{MetaView, deferred::Queue},
};
use hansard_proto::{
    cluster::v1::{self as wire, node_reply::Outcome},
    convert::{self, action_of, id_of_bytes},
    hot::ProposeCall,
    rpc::Status,
};

use crate::{
    rpc::{
        caller::{check_person, no_principal},
        replicas::check_epoch,
        reply,
    },
    shard::{ProposeError, ProposeRequest, ShardHandle},
    state::Node,
    throttles::spam::{self, HeldMessage},
};

pub(crate) struct RoutedProposal {
    shard: ShardId,
    /// The shard's placement epoch, as known to the router.
    epoch: u64,
    /// The user's revocation epoch when the session was admitted.
    person_epoch: u64,
    pub(crate) request: ProposeRequest,
}

impl RoutedProposal {
    /// Builds the proposal for a message. Its content shares the buffer that it arrived in.
    pub(crate) fn message(call: &ProposeCall<'_>, from: &Bytes) -> RoutedProposal {
        let request = ProposeRequest {
            request: call.request,
            actor: call.person,
            operator: false,
            action: Action::SendMessage { room: call.room },
            content: from.slice_ref(call.content),
        };
        RoutedProposal { shard: call.shard, epoch: call.epoch, person_epoch: call.person_epoch, request }
    }

    /// Decodes the proposal for any action in a room.
    pub(crate) fn read(call: &wire::NodeCall, params: &wire::Propose) -> Result<RoutedProposal, Status> {
        let principal = call.principal.as_ref().ok_or_else(no_principal)?;
        let request = ProposeRequest {
            request: id_of_bytes("request_id", &params.request_id)?,
            actor: id_of_bytes("person", &principal.person)?,
            operator: principal.operator,
            action: action_of(params)?,
            content: params.content.clone(),
        };
        let shard = id_of_bytes("shard", &call.shard)?;
        Ok(RoutedProposal { shard, epoch: call.epoch, person_epoch: principal.epoch, request })
    }
}

/// The cluster state that the calls of one batch are checked against, looked up once for all of them.
pub(crate) struct BatchContext {
    node: Arc<Node>,
    view: Option<Arc<MetaView>>,
    deferred: Arc<Queue>,
    shards: Vec<ShardHandle>,
    /// The current time on the spam throttle's clock, in seconds.
    now_s: u32,
}

impl BatchContext {
    pub(crate) fn new(node: &Arc<Node>) -> BatchContext {
        BatchContext {
            node: node.clone(),
            view: node.member.view(),
            deferred: node.deferrals.waiting(),
            shards: Vec::new(),
            now_s: node.throttles.spam.now_s(),
        }
    }

    /// Runs the checks that the shard does not make itself. Returns the proposal's shard, and the held message if the
    /// spam throttle holds it.
    pub(crate) fn shard_for(&mut self, params: &RoutedProposal) -> Result<(&ShardHandle, Option<HeldMessage>), Status> {
        let view = self.view.as_ref().ok_or_else(|| reply::not_leader(None))?;
        check_person(params.request.actor, params.person_epoch, view, &self.deferred)?;
        check_epoch(view, params.shard, params.epoch)?;
        let room = params.request.action.room().unwrap_or_default();
        if view.shard_of(room).map(|place| place.shard) != Some(params.shard) {
            return Err(reply::stale_epoch(0));
        }
        let at = match self.shards.iter().position(|shard| shard.id() == params.shard) {
            Some(at) => at,
            None => {
                self.shards.push(self.node.member.host.get(params.shard).ok_or_else(|| reply::not_leader(None))?);
                self.shards.len() - 1
            }
        };
        Ok((
            &self.shards[at],
            spam::check(&self.node.member, &self.node.throttles.spam, view, self.now_s, &params.request),
        ))
    }
}

pub(crate) fn proposed(
    node: &Node,
    outcome: Result<hansard_domain::Outcome, ProposeError>,
    provisional: bool,
) -> Result<Outcome, Status> {
    let proposed = convert::proposed(outcome.map_err(reply::proposing)?)?;
    node.counters.committed();
    Ok(Outcome::Proposed(wire::Proposed { provisional, ..proposed }))
}
