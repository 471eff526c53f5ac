//! Commands of the `meta` group. All their strings count as content: the Raft log wraps them in an `Envelope`,
//! and the audit log holds a commitment to them.

pub(super) mod account;
mod action_enum;
pub(super) mod approval;
pub(super) mod audit;
pub(super) mod failover;
pub(super) mod import;
pub(super) mod invitation;
pub(super) mod policy;
pub(super) mod push;
pub(super) mod shards;
pub(super) mod social;
pub(super) mod throttle;

use bytes::Bytes;

use super::model::audit::TrustedTime;
use super::model::orders::Order;
use super::model::placement::{
    NodeInfo, NodeKey, decode_node, decode_observers, decode_voters, encode_node, encode_voters,
};
use crate::base::ids::{ClusterId, NodeId, PersonId, RequestId, ShardId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::{Envelope, Salt};
use crate::level::{ACCOUNTS, ADDED_SHARDS, FIRST, OFFICES, PLACEMENT_ORDERS, REVERSIBLE_LAYOUT, TRUSTED_TIME};
use crate::limits::{
    MAX_ISSUER_BYTES, MAX_META_BYTES, MAX_META_COMMANDS, MAX_NODES, MAX_REASON_BYTES, MAX_SHARDS, MAX_SUBJECT_BYTES,
    MAX_TOKEN_ID_BYTES,
};
use crate::lookup::record::RecordEntry;
use crate::model::field::Field;
use crate::proposal::command::MIN_COMMAND_BYTES;
use account::AccountAction;
use failover::FailoverAction;
use policy::PolicyAction;
use shards::ShardAction;
use throttle::ThrottleAction;

/// The format version of feature level 1.
const FIRST_VERSION: u8 = 1;

/// The trailing byte that marks a bootstrap for load tests. Other bootstrap commands omit it.
const FOR_LOAD_TESTS: u8 = 1;

/// A requested change to the state of `meta`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MetaCommand {
    /// The request id, which is unique per actor.
    pub request: RequestId,
    /// The requesting user, or [`PersonId::SYSTEM`] for the cluster itself.
    pub actor: PersonId,
    /// The leader's clock, in microseconds UTC.
    pub stamp_us: i64,
    /// The cluster's feature level as the proposer knew it, or 0 before the level was first raised.
    pub level: u64,
    /// The number of the rule that permitted the command.
    pub rule: u16,
    /// A random salt for the commitment, chosen by the proposer.
    pub salt: Salt,
    pub action: MetaAction,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MetaAction {
    Bootstrap {
        cluster: ClusterId,
        /// The initial nodes, which are all active.
        nodes: Vec<NodeInfo>,
        /// Voters of the meta group.
        meta: Vec<NodeId>,
        /// The room shards and their voters, in ordinal order.
        shards: Vec<(ShardId, Vec<NodeId>)>,
        /// Permanently marks the cluster as one for load tests. Requires feature level 3.
        for_load_tests: bool,
    },
    /// Assigns a user id to a subject, unless the subject already has one.
    EnrollPerson {
        person: PersonId,
        issuer: String,
        subject: String,
    },
    /// Revokes a token.
    RevokeToken {
        /// The token's id (`jti`).
        token: String,
        /// The token's expiry time or an upper bound on it, in Unix seconds. The revocation is kept until then. If the
        /// time is unknown, it is 0 instead of an estimate, so that retries are identical.
        expires_s: i64,
    },
    /// Revokes all tokens issued to a user so far.
    RevokePerson {
        person: PersonId,
        /// Tokens issued before this time are revoked, in Unix seconds. 0 means up to and including the second of the
        /// entry's timestamp.
        not_before_s: i64,
    },
    /// Registers a node, or updates its address.
    RegisterNode(NodeInfo),
    /// Activates a standby node, so that it receives shards.
    ActivateNode(NodeId),
    /// Starts moving a node's shards to other nodes.
    DecommissionNode(NodeId),
    /// Permanently removes a node that has no replicas.
    RetireNode(NodeId),
    SetPlacement {
        /// A room shard or `meta`.
        shard: ShardId,
        /// The first voter is the preferred leader.
        voters: Vec<NodeId>,
        /// The placement epoch that the proposer has seen, plus one.
        epoch: u64,
    },
    /// Like `SetPlacement`, but also sets observers. Requires feature level 3.
    SetReplicas {
        shard: ShardId,
        voters: Vec<NodeId>,
        observers: Vec<NodeId>,
        /// The placement epoch that the proposer has seen, plus one.
        epoch: u64,
    },
    RaiseLevel(u64),
    /// Sets or rotates a node's signing key. Requires feature level 2.
    SetNodeKey {
        node: NodeId,
        /// The Ed25519 public key.
        key: NodeKey,
        /// The previous key's signature of the new key, if there was a previous key: see `hansard-evidence`.
        signature: Option<[u8; 64]>,
    },
    /// An action on accounts, credentials, groups or approval requests. Requires feature level 2.
    Account(AccountAction),
    /// An action on the policy or on contacts. Requires feature level 2.
    Policy(PolicyAction),
    /// An action of the spam throttle. Requires feature level 2.
    Throttle(ThrottleAction),
    /// Continues a restored cluster under a new id and on a single node, dropping all previous nodes. The restore tool
    /// applies it while the cluster is down.
    Restore {
        cluster: ClusterId,
        /// The only node of the restored cluster.
        node: NodeInfo,
        /// See [`crate::restored::Statement`].
        statement: String,
    },
    /// Records the trusted cluster time, without an audit log entry. Requires feature level 3.
    RecordTime(TrustedTime),
    /// A step of an office's forced failover. Requires feature level 3.
    Failover(FailoverAction),
    /// An operator's order on where a shard's leader or voters are placed. Requires feature level 3.
    OrderPlacement {
        /// A room shard or `meta`.
        shard: ShardId,
        order: Order,
    },
    /// Adds, opens or weights shards. Requires feature level 4.
    Shards(ShardAction),
}

impl MetaAction {
    /// Returns the kind of audit log entry that the action writes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Bootstrap { .. } => Kind::ClusterFounded,
            Self::EnrollPerson { .. } => Kind::PersonEnrolled,
            Self::RevokeToken { .. } => Kind::TokenRevoked,
            Self::RevokePerson { .. } => Kind::PersonRevoked,
            Self::RegisterNode(_) => Kind::NodeRegistered,
            Self::ActivateNode(_) => Kind::NodeActivated,
            Self::DecommissionNode(_) => Kind::NodeDecommissioning,
            Self::RetireNode(_) => Kind::NodeRetired,
            Self::SetPlacement { .. } => Kind::PlacementSet,
            Self::SetReplicas { .. } => Kind::ReplicasSet,
            Self::RaiseLevel(_) => Kind::LevelRaised,
            Self::SetNodeKey { .. } => Kind::NodeKeySet,
            Self::Account(action) => action.kind(),
            Self::Policy(action) => action.kind(),
            Self::Throttle(action) => action.kind(),
            Self::Restore { .. } => Kind::Restored,
            Self::Failover(action) => action.kind(),
            Self::RecordTime(_) => Kind::TimeNoted,
            Self::OrderPlacement { .. } => Kind::PlacementOrdered,
            Self::Shards(action) => action.kind(),
        }
    }

    /// Returns the lowest feature level at which replicas can decode the action. It must not be proposed below that
    /// level.
    pub fn min_level(&self) -> u64 {
        match self {
            Self::Account(action) => action.min_level(),
            Self::Policy(PolicyAction::Propose(policy)) => policy.min_level(),
            Self::Policy(action) if action.is_about_room_request() => crate::level::GUESTS,
            Self::Policy(_) | Self::Throttle(_) => ACCOUNTS,
            Self::SetReplicas { .. } => OFFICES,
            Self::Failover(_) => OFFICES,
            Self::RecordTime(_) => TRUSTED_TIME,
            Self::OrderPlacement { .. } => PLACEMENT_ORDERS,
            Self::Shards(ShardAction::Cancel) => REVERSIBLE_LAYOUT,
            Self::Shards(_) => ADDED_SHARDS,
            _ => FIRST,
        }
    }

    /// Decodes the action of a `meta` audit log entry from the entry's kind and content.
    pub fn of_entry(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        Self::from_content(kind, content)
    }

    /// Returns the canonical encoding of all fields.
    pub fn content(&self) -> Bytes {
        let mut out = Vec::new();
        match self {
            Self::Bootstrap { cluster, nodes, meta, shards, for_load_tests } => {
                out.put_array(cluster.as_bytes());
                out.put_varint(nodes.len() as u64);
                nodes.iter().for_each(|node| encode_node(node, &mut out));
                encode_voters(meta, &mut out);
                out.put_varint(shards.len() as u64);
                for (shard, voters) in shards {
                    out.put_array(shard.as_bytes());
                    encode_voters(voters, &mut out);
                }
                out.extend(for_load_tests.then_some(FOR_LOAD_TESTS));
            }
            Self::EnrollPerson { person, issuer, subject } => {
                out.put_array(person.as_bytes());
                out.put_blob(issuer.as_bytes());
                out.put_blob(subject.as_bytes());
            }
            Self::RevokeToken { token, expires_s } => {
                out.put_blob(token.as_bytes());
                out.put_i64(*expires_s);
            }
            Self::RevokePerson { person, not_before_s } => {
                out.put_array(person.as_bytes());
                out.put_i64(*not_before_s);
            }
            Self::RegisterNode(node) => encode_node(node, &mut out),
            Self::ActivateNode(node) | Self::DecommissionNode(node) | Self::RetireNode(node) => out.put_u64(*node),
            Self::SetPlacement { shard, voters, epoch } => {
                out.put_array(shard.as_bytes());
                encode_voters(voters, &mut out);
                out.put_varint(*epoch);
            }
            Self::SetReplicas { shard, voters, observers, epoch } => {
                out.put_array(shard.as_bytes());
                encode_voters(voters, &mut out);
                encode_voters(observers, &mut out);
                out.put_varint(*epoch);
            }
            Self::RaiseLevel(level) => out.put_varint(*level),
            Self::SetNodeKey { node, key, signature } => {
                out.put_u64(*node);
                out.put_array(key);
                signature.iter().for_each(|signature| out.put_array(signature));
            }
            Self::Account(action) => return action.content(),
            Self::Policy(action) => return action.content(),
            Self::Throttle(action) => return action.content(),
            Self::Restore { cluster, node, statement } => {
                out.put_array(cluster.as_bytes());
                encode_node(node, &mut out);
                out.put_blob(statement.as_bytes());
            }
            Self::Failover(action) => action.encode(&mut out),
            Self::RecordTime(time) => time.put(&mut out),
            Self::OrderPlacement { shard, order } => {
                out.put_array(shard.as_bytes());
                order.encode(&mut out);
            }
            Self::Shards(action) => action.encode(&mut out),
        }
        out.into()
    }

    /// Returns the encoding that the audit log stores and commits to.
    pub(crate) fn recorded(&self) -> Bytes {
        match self {
            Self::Account(action) => action.recorded().content(),
            _ => self.content(),
        }
    }

    pub(super) fn from_content(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(content, "meta command");
        let action = match kind {
            Kind::ClusterFounded => decode_bootstrap(r)?,
            Kind::PersonEnrolled => Self::EnrollPerson {
                person: PersonId::from_bytes(r.array()?),
                issuer: r.text(MAX_ISSUER_BYTES)?.to_owned(),
                subject: r.text(MAX_SUBJECT_BYTES)?.to_owned(),
            },
            Kind::TokenRevoked => {
                Self::RevokeToken { token: r.text(MAX_TOKEN_ID_BYTES)?.to_owned(), expires_s: r.i64()? }
            }
            Kind::PersonRevoked => {
                Self::RevokePerson { person: PersonId::from_bytes(r.array()?), not_before_s: r.i64()? }
            }
            Kind::NodeRegistered => Self::RegisterNode(decode_node(r)?),
            Kind::NodeActivated => Self::ActivateNode(r.u64()?),
            Kind::NodeDecommissioning => Self::DecommissionNode(r.u64()?),
            Kind::NodeRetired => Self::RetireNode(r.u64()?),
            Kind::PlacementSet => Self::SetPlacement {
                shard: ShardId::from_bytes(r.array()?),
                voters: decode_voters(r)?,
                epoch: r.varint()?,
            },
            Kind::ReplicasSet => Self::SetReplicas {
                shard: ShardId::from_bytes(r.array()?),
                voters: decode_voters(r)?,
                observers: decode_observers(r)?,
                epoch: r.varint()?,
            },
            Kind::LevelRaised => Self::RaiseLevel(r.varint()?),
            Kind::NodeKeySet => {
                let (node, key) = (r.u64()?, r.array()?);
                let signature = if r.rest().is_empty() { None } else { Some(r.array()?) };
                Self::SetNodeKey { node, key, signature }
            }
            Kind::Restored => Self::Restore {
                cluster: ClusterId::from_bytes(r.array()?),
                node: decode_node(r)?,
                statement: r.text(MAX_REASON_BYTES)?.to_owned(),
            },
            Kind::RescueBegun | Kind::ShardRescued => Self::Failover(FailoverAction::decode(kind, r)?),
            Kind::TimeNoted => Self::RecordTime(TrustedTime::read(r)?),
            Kind::PlacementOrdered => {
                Self::OrderPlacement { shard: ShardId::from_bytes(r.array()?), order: Order::decode(r)? }
            }
            Kind::ShardsAdded
            | Kind::ShardPlaced
            | Kind::ShardOpened
            | Kind::ShardWeightSet
            | Kind::ShardGivenUp
            | Kind::ShardsCancelled => Self::Shards(ShardAction::decode(kind, r)?),
            _ => return Self::decode_user_action(kind, content),
        };
        r.end()?;
        Ok(action)
    }
}

impl MetaAction {
    /// Decodes an action that users can request: on accounts, the policy, contacts or the spam throttle. Fails for any
    /// other kind.
    pub fn decode_user_action(kind: Kind, content: &[u8]) -> Result<Self, CodecError> {
        match kind {
            kind if PolicyAction::has_kind(kind) => PolicyAction::from_content(kind, content).map(Self::Policy),
            kind if ThrottleAction::has_kind(kind) => ThrottleAction::from_content(kind, content).map(Self::Throttle),
            kind => AccountAction::from_content(kind, content).map(Self::Account),
        }
    }
}

impl MetaCommand {
    /// Reconstructs the command of a `meta` audit log entry, without the fields that the log omits. Returns `None` for
    /// a refusal or for encrypted content.
    pub fn of_entry(entry: &RecordEntry) -> Option<Self> {
        let header = &entry.header;
        if header.refused.is_some() {
            return None;
        }
        let action = MetaAction::from_content(header.kind, &entry.content()?).ok()?;
        let (request, actor, rule, salt) = (header.request, header.actor, header.rule, Salt::default());
        Some(Self { request, actor, stamp_us: header.time_us, level: header.level, rule, salt, action })
    }

    /// Returns the versioned encoding in which nodes forward a single command.
    pub fn encode(&self) -> Bytes {
        let mut out = Vec::new();
        out.put_level(FIRST_VERSION, self.level);
        self.encode_to(&mut out);
        out.into()
    }

    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "meta command");
        let level = r.level(FIRST_VERSION)?;
        let command = Self::decode_from(&mut r)?;
        r.end()?;
        if command.level.max(FIRST) == level { Ok(command) } else { Err(r.malformed()) }
    }

    /// Whether replicas can decode the command. Only decoding checks the lengths of its lists and texts, and a
    /// committed entry that fails there stops `meta` on every node.
    pub fn is_decodable(&self) -> bool {
        Self::decode(&self.encode()).is_ok()
    }

    fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_array(self.request.as_bytes());
        out.put_array(self.actor.as_bytes());
        out.put_i64(self.stamp_us);
        out.put_varint(self.level);
        out.put_varint(u64::from(self.rule));
        out.put_array(&self.salt.0);
        out.put_u16(self.action.kind().number());
        Envelope::clear(self.action.content()).encode(out);
    }

    fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (request, actor) = (RequestId::from_bytes(r.array()?), PersonId::from_bytes(r.array()?));
        let (stamp_us, level) = (r.i64()?, r.varint()?);
        let rule = u16::try_from(r.varint()?).map_err(|_| r.malformed())?;
        let salt = Salt(r.array()?);
        let kind = Kind::from_number(r.u16()?).ok_or(r.malformed())?;
        let content = Envelope::decode_bounded(r, MAX_META_BYTES)?;
        let action = MetaAction::from_content(kind, &content.open())?;
        Ok(Self { request, actor, stamp_us, level, rule, salt, action })
    }
}

/// A batch of meta commands: the payload of one Raft entry of the meta group.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MetaBatch {
    /// At most 256 commands.
    pub commands: Vec<MetaCommand>,
}

impl MetaBatch {
    pub fn encode(&self) -> Bytes {
        let mut out = Vec::new();
        out.put_level(FIRST_VERSION, self.level());
        out.put_varint(self.commands.len() as u64);
        self.commands.iter().for_each(|command| command.encode_to(&mut out));
        out.into()
    }

    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "meta batch");
        let level = r.level(FIRST_VERSION)?;
        let count = r.count(MAX_META_COMMANDS)?;
        let mut commands = Vec::with_capacity(count.min(bytes.len() / MIN_COMMAND_BYTES));
        for _ in 0..count {
            commands.push(MetaCommand::decode_from(&mut r)?);
        }
        r.end()?;
        let batch = Self { commands };
        if batch.level() == level { Ok(batch) } else { Err(r.malformed()) }
    }

    /// Returns the highest feature level among the commands.
    fn level(&self) -> u64 {
        self.commands.iter().map(|command| command.level).fold(FIRST, u64::max)
    }
}

fn decode_bootstrap(r: &mut Reader<'_>) -> Result<MetaAction, CodecError> {
    let cluster = ClusterId::from_bytes(r.array()?);
    let count = r.count(MAX_NODES)?;
    let nodes = (0..count).map(|_| decode_node(r)).collect::<Result<_, _>>()?;
    let meta = decode_voters(r)?;
    let count = r.count(MAX_SHARDS)?;
    let mut shards = Vec::with_capacity(count.min(r.rest().len() / 17));
    for _ in 0..count {
        shards.push((ShardId::from_bytes(r.array()?), decode_voters(r)?));
    }
    let for_load_tests = !r.rest().is_empty();
    if for_load_tests && r.u8()? != FOR_LOAD_TESTS {
        return Err(r.malformed());
    }
    Ok(MetaAction::Bootstrap { cluster, nodes, meta, shards, for_load_tests })
}
