//! The fast encoding of proposals from a router to a node.

use bytes::BufMut;
use hansard_domain::{Kind, PersonId, RequestId, RoomId, ShardId};

use super::fields::{FieldBuffer, bytes_len, delimited_len, number_len, take, take_id, take_number, take_optional};

/// The field numbers of `LinkRequest.calls` and `NodeCall.propose`.
const CALLS: u32 = 2;
const PROPOSE: u32 = 10;

/// A `NodeCall` that carries a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProposeCall<'a> {
    pub id: u64,
    pub shard: ShardId,
    /// The shard's placement epoch.
    pub epoch: u64,
    /// The user on whose behalf the router proposes.
    pub person: PersonId,
    /// The user's revocation epoch.
    pub person_epoch: u64,
    /// Whether the user's token has the role "operator".
    pub operator: bool,
    /// W3C trace context; may be empty.
    pub traceparent: &'a str,
    /// The time left until the router gives up on the call, in milliseconds.
    pub deadline_ms: u32,
    pub room: RoomId,
    pub request: RequestId,
    /// The domain crate's action number. The action must not have a user, role or visibility.
    pub action: u16,
    /// The seq that the action refers to, or 0.
    pub target_seq: u64,
    /// The content, in the domain crate's encoding.
    pub content: &'a [u8],
}

/// Appends a proposal to an encoded `LinkRequest`.
pub fn put_call(out: &mut impl BufMut, call: &ProposeCall<'_>) {
    let principal = 18 + number_len(call.person_epoch) + number_len(call.operator.into());
    let propose =
        18 + 18 + number_len(call.action.into()) + number_len(call.target_seq) + bytes_len(call.content.len());
    let body = number_len(call.id)
        + 18
        + number_len(call.epoch)
        + delimited_len(principal)
        + bytes_len(call.traceparent.len())
        + number_len(call.deadline_ms.into())
        + delimited_len(propose);
    let mut buffer = FieldBuffer::new();
    buffer.head(CALLS, body);
    buffer.number(1, call.id);
    buffer.id(2, call.shard.as_bytes());
    buffer.number(3, call.epoch);
    buffer.head(4, principal);
    buffer.id(1, call.person.as_bytes());
    buffer.number(2, call.person_epoch);
    buffer.number(3, call.operator.into());
    if !call.traceparent.is_empty() {
        buffer.head(5, call.traceparent.len());
        out.put_slice(buffer.take());
        out.put_slice(call.traceparent.as_bytes());
    }
    buffer.number(6, call.deadline_ms.into());
    buffer.head(PROPOSE, propose);
    buffer.id(1, call.room.as_bytes());
    buffer.id(2, call.request.as_bytes());
    buffer.number(3, call.action.into());
    buffer.number(5, call.target_seq);
    buffer.text_head(8, call.content.len());
    out.put_slice(buffer.take());
    out.put_slice(call.content);
}

/// Consumes a proposal to send a message, as [`put_call`] writes it, from the front of an encoded `LinkRequest`.
/// Returns `None` and consumes nothing if the next call is of another kind or is encoded differently.
pub fn take_message<'a>(request: &mut &'a [u8]) -> Option<ProposeCall<'a>> {
    let mut rest = *request;
    let mut call = take(&mut rest, CALLS)?;
    let (id, shard, epoch) = (take_number(&mut call, 1)?, take_id(&mut call, 2)?, take_number(&mut call, 3)?);
    let mut principal = take(&mut call, 4)?;
    let person = take_id(&mut principal, 1)?;
    let (person_epoch, operator) = (take_number(&mut principal, 2)?, take_number(&mut principal, 3)? != 0);
    let (traceparent, deadline_ms) = (take_optional(&mut call, 5)?, take_number(&mut call, 6)?);
    let mut propose = take(&mut call, PROPOSE)?;
    let (room, request_id) = (take_id(&mut propose, 1)?, take_id(&mut propose, 2)?);
    let action = take_number(&mut propose, 3)?;
    let content = take_optional(&mut propose, 8)?;
    let has_extra_fields = [call, principal, propose].iter().any(|rest| !rest.is_empty());
    if has_extra_fields || action != u64::from(Kind::Message.number()) {
        return None;
    }
    let call = ProposeCall {
        id,
        shard: ShardId::from_bytes(shard),
        epoch,
        person: PersonId::from_bytes(person),
        person_epoch,
        operator,
        traceparent: std::str::from_utf8(traceparent).ok()?,
        deadline_ms: u32::try_from(deadline_ms).ok()?,
        room: RoomId::from_bytes(room),
        request: RequestId::from_bytes(request_id),
        action: Kind::Message.number(),
        target_seq: 0,
        content,
    };
    *request = rest;
    Some(call)
}

#[cfg(test)]
mod tests {
    use hansard_domain::Action;
    use proptest::prelude::*;
    use prost::Message;

    use super::*;
    use crate::cluster::v1::{LinkRequest, NodeCall, Principal, node_call};
    use crate::convert;

    proptest! {
        #[test]
        fn put_call_matches_generated_encoder(
            ids: [[u8; 16]; 4], id: u64, epochs: [u64; 2], operator: bool, traceparent in "[a-f0-9-]{0,60}",
            deadline_ms: u32, mark: Option<u64>, content: Vec<u8>,
        ) {
            let (room, request) = (RoomId::from_bytes(ids[0]), RequestId::from_bytes(ids[1]));
            let (shard, person) = (ShardId::from_bytes(ids[2]), PersonId::from_bytes(ids[3]));
            let action = mark.map_or(Action::SendMessage { room }, |seq| Action::MarkRead { room, seq });
            let call = NodeCall {
                id,
                shard: convert::bytes(shard),
                epoch: epochs[0],
                principal: Some(Principal { person: convert::bytes(person), epoch: epochs[1], operator, ..Principal::default() }),
                traceparent: traceparent.clone(),
                deadline_ms,
                as_of: false,
                call: convert::propose(request, &action, content.clone().into()).map(node_call::Call::Propose),
            };
            let two = LinkRequest { calls: vec![call.clone(), call], ..LinkRequest::default() }.encode_to_vec();
            let mut out = Vec::new();
            for _ in 0..2 {
                put_call(&mut out, &ProposeCall {
                    id, shard, epoch: epochs[0], person, person_epoch: epochs[1], operator, traceparent: &traceparent,
                    deadline_ms, room, request, action: action.number(), target_seq: mark.unwrap_or_default(),
                    content: &content,
                });
            }
            prop_assert_eq!(out, two);
        }

        #[test]
        fn take_message_matches_generated_decoder(
            ids: [[u8; 16]; 4], id: u64, epochs: [u64; 2], operator: bool, traceparent in "[a-f0-9-]{0,60}", deadline_ms: u32,
            content in prop::collection::vec(any::<u8>(), 0..20), at: prop::sample::Index, byte: u8, cut in 0_usize..3,
        ) {
            let call = ProposeCall {
                id, shard: ShardId::from_bytes(ids[0]), epoch: epochs[0], person: PersonId::from_bytes(ids[1]),
                person_epoch: epochs[1], operator, traceparent: &traceparent, deadline_ms, room: RoomId::from_bytes(ids[2]),
                request: RequestId::from_bytes(ids[3]), action: Kind::Message.number(), target_seq: 0, content: &content,
            };
            let mut bytes = Vec::new();
            put_call(&mut bytes, &call);
            let first = bytes.len();
            put_call(&mut bytes, &call);
            let mut rest = &bytes[..];
            prop_assert_eq!(take_message(&mut rest), Some(call));
            prop_assert_eq!(rest, &bytes[first..]);
            prop_assert_eq!(take_message(&mut rest), Some(call));
            prop_assert!(rest.is_empty() && take_message(&mut rest).is_none());
            // After one byte is corrupted, the call is either rejected or decoded as the generated code decodes it.
            bytes.truncate(first - cut);
            let at = at.index(bytes.len());
            bytes[at] = byte;
            let mut rest = &bytes[..];
            if let Some(read) = take_message(&mut rest) {
                let mut again = Vec::new();
                put_call(&mut again, &read);
                again.extend_from_slice(rest);
                prop_assert_eq!(LinkRequest::decode(&again[..]), LinkRequest::decode(&bytes[..]));
            } else {
                prop_assert_eq!(rest, &bytes[..]);
            }
        }
    }
}
