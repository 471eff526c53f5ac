//! The commands that a proposer packs into Raft entries, for room shards and for `meta`.

use std::sync::Arc;

use bytes::BufMut;
use hansard_domain::limits::{MAX_BATCH_COMMANDS, MAX_FOUND_RULES_BYTES, MAX_META_COMMANDS};
use hansard_domain::meta::{MetaBatch, MetaCommand, MetaOutcome};
use hansard_domain::{Action, Batch, Command, Envelope, Outcome, PersonId, RequestId, Review, Salt};
use hansard_policy::Permit;
use hansard_runtime::Entropy;
use hansard_runtime::telemetry::Parents;

use crate::clocks::Clocks;
use crate::raft::entry::batch_payload;
use crate::raft::{Decoded, Outcomes, Proposal};
use crate::shard::request::ProposeRequest;

/// The proposer's sources of timestamps and salts: the node's clock, checked against its peers, and its random
/// generator. Both are read once per entry.
#[derive(Clone)]
pub(in crate::shard) struct Seams {
    pub(in crate::shard) clocks: Arc<Clocks>,
    pub(in crate::shard) entropy: Arc<dyn Entropy>,
}

impl Seams {
    /// The wall-clock time, for uses other than stamping an entry.
    pub(in crate::shard) fn now_us(&self) -> i64 {
        self.clocks.clock().now_us()
    }

    fn salts(&self, commands: usize) -> Vec<Salt> {
        let mut random = vec![0; commands * 32];
        self.entropy.fill(&mut random);
        random.as_chunks().0.iter().copied().map(Salt).collect()
    }
}

/// A kind of command that can be batched into a log entry.
pub(in crate::shard) trait Item: Send + Sync + Sized + 'static {
    type Outcome: Send + Sync + 'static;
    const MAX_COMMANDS: usize;
    fn actor(&self) -> PersonId;
    /// An upper bound on the command's encoded size in an entry.
    fn size(&self) -> usize;
    /// Whether the command may wait for others to share its entry. See [`super::linger`].
    fn may_linger(&self) -> bool {
        false
    }
    /// Builds one log entry from `items`, in order, all stamped with `stamp_us`.
    fn entry(items: Vec<Self>, stamp_us: i64, seams: &Seams) -> Proposal;
    /// Returns the outcomes of an entry, in order. Extra outcomes, which no caller awaits, may follow those of the
    /// items.
    ///
    /// # Panics
    /// Panics if the outcomes belong to the other kind of shard, which cannot happen because a shard has one state
    /// machine.
    fn outcomes(outcomes: Outcomes) -> Vec<Self::Outcome>;
}

/// An authorised command for a room shard, with the details of its permit.
#[derive(Clone)]
pub(in crate::shard) struct Permitted {
    pub(in crate::shard) actor: PersonId,
    pub(in crate::shard) request: RequestId,
    pub(in crate::shard) action: Action,
    pub(in crate::shard) content: bytes::Bytes,
    pub(in crate::shard) level: u64,
    pub(in crate::shard) rule: u16,
    /// The version of the policy that authorised the command, or 0 if there is no policy or no policy applies to the
    /// command.
    pub(in crate::shard) policy_version: u64,
    /// The users to notify of a mention.
    pub(in crate::shard) mentioned: Vec<PersonId>,
    /// The command's effect on the review queue, if any.
    pub(in crate::shard) review: Option<Box<Review>>,
    /// An absent recipient's auto-reply. It goes into the same entry, so that both commit or neither does.
    pub(in crate::shard) auto_reply: Option<Box<Permitted>>,
}

impl Permitted {
    pub(in crate::shard) fn new(request: ProposeRequest, level: u64, rule: u16) -> Permitted {
        let ProposeRequest { actor, request, action, content, operator: _ } = request;
        let (mentioned, review, auto_reply) = (Vec::new(), None, None);
        Permitted { actor, request, action, content, level, rule, policy_version: 0, mentioned, review, auto_reply }
    }
}

/// The maximum encoded size of a command without its content: see [`Command::encoded_len`].
const COMMAND_OVERHEAD: usize = 192;

impl Item for Permitted {
    type Outcome = Outcome;
    const MAX_COMMANDS: usize = MAX_BATCH_COMMANDS;

    fn actor(&self) -> PersonId {
        self.actor
    }

    fn size(&self) -> usize {
        let auto_reply = self.auto_reply.as_ref().map_or(0, |auto_reply| auto_reply.size());
        let review = self.review.as_ref().map_or(0, |_| MAX_FOUND_RULES_BYTES);
        COMMAND_OVERHEAD + self.content.len() + 16 * self.mentioned.len() + review + auto_reply
    }

    fn may_linger(&self) -> bool {
        self.action.checks().may_linger
    }

    fn entry(mut items: Vec<Permitted>, stamp_us: i64, seams: &Seams) -> Proposal {
        // Auto-replies go last, so that the other outcomes keep their positions. A reply that does not fit into the
        // entry is dropped; the next message triggers it again.
        let spare = MAX_BATCH_COMMANDS - items.len();
        let auto_replies: Vec<_> = items.iter_mut().filter_map(|item| item.auto_reply.take()).take(spare).collect();
        items.extend(auto_replies.into_iter().map(|auto_reply| *auto_reply));
        let salts = seams.salts(items.len());
        let commands = items.into_iter().zip(salts).map(|(item, salt)| Command {
            request: item.request,
            actor: item.actor,
            stamp_us,
            level: item.level,
            rule: item.rule,
            policy: item.policy_version,
            salt,
            content: Envelope::clear(item.content),
            action: item.action,
            mentioned: item.mentioned,
            review: item.review,
        });
        let batch = Batch { commands: commands.collect() };
        proposal(&batch.encode(), Decoded::Room(Arc::new(batch)))
    }

    fn outcomes(outcomes: Outcomes) -> Vec<Outcome> {
        match outcomes {
            Outcomes::Room(outcomes) => outcomes,
            other => panic!("a batch for rooms has outcomes of rooms, not {other:?}"),
        }
    }
}

impl Item for MetaCommand {
    type Outcome = MetaOutcome;
    const MAX_COMMANDS: usize = MAX_META_COMMANDS;

    fn actor(&self) -> PersonId {
        self.actor
    }

    fn size(&self) -> usize {
        // `meta` has few commands, so encoding each one just to measure it is cheap enough.
        self.encode().len()
    }

    /// The leader sets the timestamp and the salt, wherever the command was created.
    fn entry(items: Vec<MetaCommand>, stamp_us: i64, seams: &Seams) -> Proposal {
        let salts = seams.salts(items.len());
        let stamped = |(command, salt)| MetaCommand { stamp_us, salt, ..command };
        let commands = items.into_iter().zip(salts).map(stamped);
        let batch = MetaBatch { commands: commands.collect() };
        proposal(&batch.encode(), Decoded::Meta(Arc::new(batch)))
    }

    fn outcomes(outcomes: Outcomes) -> Vec<MetaOutcome> {
        match outcomes {
            Outcomes::Meta(outcomes) => outcomes,
            other => panic!("a batch for meta has outcomes of meta, not {other:?}"),
        }
    }
}

fn proposal(encoded: &[u8], decoded: Decoded) -> Proposal {
    let mut payload = batch_payload(encoded.len());
    payload.put_slice(encoded);
    Proposal { payload: payload.freeze(), decoded: Some(decoded), spans: Parents::default() }
}

pub(in crate::shard) fn permitted(permit: &Permit, request: ProposeRequest) -> Permitted {
    let fits = (permit.actor(), permit.action()) == (request.actor, &request.action);
    assert!(fits, "a permit is for one person and one action");
    Permitted {
        policy_version: permit.policy_version(),
        ..Permitted::new(request, permit.level(), permit.rule().number())
    }
}
