//! The concrete openraft types. No module outside `raft` and `shard` uses openraft.

use openraft::vote::leader_id_std;

use super::entry::Entry;
use super::node_info::Member;
use super::proposal::{Outcomes, Proposal};

/// The type configuration of every shard's Raft group. As in the Raft paper, a term has at most one leader, so a log id
/// is just (term, index) on disk and on the wire.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Types;

impl openraft::RaftTypeConfig for Types {
    type D = Proposal;
    type R = Outcomes;
    type NodeId = u64;
    type Node = Member;
    type Membership = Membership;
    type MembershipEdit = openraft::ChangeMembers<u64, Member>;
    type Term = u64;
    type LeaderId = leader_id_std::LeaderId<u64, u64>;
    type Vote = Vote;
    type Payload = Payload;
    type Entry = Entry;
    type AsyncRuntime = openraft_rt_tokio::TokioRuntime;
    type Responder<T>
        = openraft::impls::OneshotResponder<Self, T>
    where
        T: Send + 'static;
    type Batch<T>
        = openraft::impls::InlineBatch<T>
    where
        T: Send + 'static;
    type ErrorSource = openraft::impls::BoxedErrorSource;
}

/// A term and the node voted for in it.
pub type Vote = openraft::Vote<leader_id_std::LeaderId<u64, u64>>;
/// A term, as log ids carry it.
pub type Term = leader_id_std::CommittedLeaderId<u64>;
/// The position of an entry: term and index.
pub type LogId = openraft::LogId<Term>;
/// Voters and learners.
pub type Membership = openraft::Membership<u64, Member>;
pub type StoredMembership = openraft::StoredMembership<Term, Membership>;
/// A snapshot's last log id and membership.
pub type SnapshotMeta = openraft::SnapshotMeta<Term, Membership>;
/// A snapshot's metadata and a handle to its rows.
pub type Snapshot = openraft::Snapshot<Term, Membership, super::snapshot::SnapshotHandle>;
/// The content of an entry: blank, a proposal or a membership.
pub type Payload = openraft::EntryPayload<Proposal, Membership>;
/// This node's handle to one shard's Raft group.
pub type Group = openraft::Raft<Types, super::state::StateMachine>;

pub fn log_id(term: u64, index: u64) -> LogId {
    LogId::new_term_index(term, index)
}

/// Splits a log id into `(term, index)`.
pub fn parts(id: &LogId) -> (u64, u64) {
    (id.leader_id.term, id.index)
}
