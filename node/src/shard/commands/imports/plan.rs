//! Plans the commands of one call of an import, and proposes them.

use hansard_domain::import::Claim;
use hansard_domain::limits::{MAX_BATCH_BYTES, MAX_BATCH_COMMANDS};
use hansard_domain::meta::compliance::policy::Segments;
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, RequestId, Review, RoomId, read};
use hansard_policy::decide_import;
use hansard_storage::{ShardRows, StoreError};
use tokio::{sync::OwnedSemaphorePermit, time::Instant};

use crate::shard::error::{ProposeError, ReadError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::imports::ImportPolicy;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::{Item, Permitted, permitted};
use crate::shard::propose::proposer::OVERLOADED;
use crate::shard::replica::readers::MAX_WAIT;
use crate::shard::request::ProposeRequest;

/// An import that `meta` has just authorised for the caller.
#[derive(Clone, Debug)]
pub(crate) struct ApprovedImport {
    pub(crate) number: u64,
    pub(crate) operator: PersonId,
    pub(crate) source: String,
    /// The export's SHA-256, in hexadecimal.
    pub(crate) sha256: String,
}

/// The right to import into one room of the shard. The fields are dropped in this order.
pub(super) struct Turn {
    pub(super) policy: ImportPolicy,
    pub(super) epoch: PolicyEpoch,
    _permit: OwnedSemaphorePermit,
}

impl ShardHandle {
    pub(super) async fn import_turn(&self, room: RoomId) -> Result<Turn, ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        let permit = tokio::time::timeout(self.timeout(), self.import_turns.clone().acquire_owned()).await;
        let permit = permit.ok().and_then(Result::ok).ok_or(OVERLOADED)?;
        let epoch = self.epoch();
        self.make_compliant(epoch, Some(room)).await?;
        let policy = ImportPolicy::new((self.rules.clone(), self.room_policy.clone()), epoch, self.policy_time(), room);
        Ok(Turn { policy, epoch, _permit: permit })
    }

    /// Waits for the room's turn, and lets `fill` plan the call on a reader thread. A quorum confirms the read,
    /// because a deposed leader would refuse items whose room or target it does not have yet.
    pub(super) async fn plan_import<T: Send + 'static>(
        &self,
        import: ApprovedImport,
        room: RoomId,
        fill: impl FnOnce(&mut Plan, &ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<(Plan, T), ProposeError> {
        let mut plan = Plan::new(self.clone(), self.import_turn(room).await?, import, room);
        let planned = self.read(move |rows| fill(&mut plan, rows).map(|filled| (plan, filled))).await;
        planned.map_err(unconfirmed)
    }

    /// Proposes commands in as few Raft entries as possible. An entry is proposed only after the previous one has
    /// committed, so no leader change can let a command overtake an earlier one.
    async fn propose_in_order(&self, commands: Vec<Permitted>) -> Result<Vec<Outcome>, ProposeError> {
        if commands.is_empty() {
            // The response reports items as present, which is an ack for them.
            self.wait_for_offsite().await?;
        }
        let (mut outcomes, mut commands) = (Vec::with_capacity(commands.len()), commands.into_iter().peekable());
        while let Some(first) = commands.next() {
            let (mut bytes, mut entry) = (first.size(), vec![first]);
            while entry.len() < MAX_BATCH_COMMANDS
                && let Some(next) = commands.next_if(|next| bytes + next.size() <= MAX_BATCH_BYTES)
            {
                bytes += next.size();
                entry.push(next);
            }
            self.ready()?;
            outcomes.extend(self.propose_recalling(entry).await?);
            if outcomes.contains(&Outcome::Refused(Refusal::PolicyChanged)) {
                return Err(ProposeError::Unknown { reason: "the policy changed" });
            }
        }
        Ok(outcomes)
    }

    /// Proposes one entry. If a command needs an archived page, apply skips it and all later ones. They are proposed
    /// again once the page is recalled.
    async fn propose_recalling(&self, mut commands: Vec<Permitted>) -> Result<Vec<Outcome>, ProposeError> {
        let (mut outcomes, until) = (Vec::new(), Instant::now() + MAX_WAIT);
        loop {
            let attempt = self.proposals.propose_together(commands.clone(), self.timeout()).await?;
            let applied = attempt.into_iter().take_while(|it| *it != Outcome::Refused(Refusal::HistoryUnavailable));
            let before = outcomes.len();
            outcomes.extend(applied);
            commands.drain(..outcomes.len() - before);
            let Some(skipped) = commands.first() else { return Ok(outcomes) };
            let page = self.progress().needed_page(skipped.request).filter(|_| Instant::now() < until);
            self.recall(page.ok_or(ProposeError::HistoryUnavailable { fetching: None })?).await?;
        }
    }
}

/// One command, before it is authorised.
pub(super) struct Step {
    pub(super) actor: PersonId,
    pub(super) request: RequestId,
    pub(super) action: Action,
    /// The content, without the claim and the original time.
    pub(super) content: Content,
    pub(super) claim: Claim,
    pub(super) written_us: Option<i64>,
}

pub(super) struct Plan {
    pub(super) shard: ShardHandle,
    pub(super) turn: Turn,
    pub(super) import: ApprovedImport,
    pub(super) room: RoomId,
    /// The commands, each with the position of the member or item in the request that it stands for, if any.
    commands: Vec<(Option<usize>, Permitted)>,
    /// Whether the room has this import's `imported` entry, or the plan adds it.
    has_begun: bool,
    /// The positions of the members or items that are left out.
    pub(super) refused: Vec<(usize, Refusal)>,
}

impl Plan {
    fn new(shard: ShardHandle, turn: Turn, import: ApprovedImport, room: RoomId) -> Self {
        Self { shard, turn, import, room, commands: Vec::new(), has_begun: false, refused: Vec::new() }
    }

    /// Returns a step without content, for an action that is idempotent whatever its request id.
    pub(super) fn step(&self, actor: PersonId, action: Action) -> Step {
        let (request, content) = (self.shard.random_id(), Content::default());
        Step { actor, request, action, content, claim: self.claim(), written_us: None }
    }

    pub(super) fn claim(&self) -> Claim {
        Claim { source: self.import.source.clone(), import: self.import.number, ..Claim::default() }
    }

    /// Adds a command that creates or marks the room, or sets its topic.
    pub(super) fn create(&mut self, rows: &ShardRows, step: Step) -> Result<Result<(), Refusal>, StoreError> {
        Ok(self.authorise(rows, step)?.map(|command| self.commands.push((None, command))))
    }

    /// Adds the command for the member or item at `position`, or records its refusal.
    pub(super) fn add(&mut self, rows: &ShardRows, position: usize, step: Step) -> Result<(), StoreError> {
        match self.authorise(rows, step)? {
            Ok(command) => {
                self.begin(rows)?;
                self.commands.push((Some(position), command));
            }
            Err(refusal) => self.refused.push((position, refusal)),
        }
        Ok(())
    }

    /// Adds the `imported` entry, unless the room has it.
    pub(super) fn begin(&mut self, rows: &ShardRows) -> Result<(), StoreError> {
        if std::mem::replace(&mut self.has_begun, true)
            || read::imported::room(rows, self.room)?.is_some_and(|room| room.last_import == self.import.number)
        {
            return Ok(());
        }
        let mut step = self.step(self.import.operator, Action::BeginImport { room: self.room });
        step.claim.source_id.clone_from(&self.import.sha256);
        // Without this command, apply refuses all later ones.
        let command = self.authorise(rows, step)?.ok();
        self.commands.extend(command.map(|command| (None, command)));
        Ok(())
    }

    fn authorise(&self, rows: &ShardRows, step: Step) -> Result<Result<Permitted, Refusal>, StoreError> {
        let Step { actor, request, action, content, claim, written_us } = step;
        let (content, policy) = (action.imported_content(content, &claim, written_us), self.turn.epoch.policy_version);
        let permit = match decide_import(self.shard.level(), policy, actor, &action, &content) {
            Ok(permit) => permit,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let request = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        Ok(Ok(Permitted { review: self.findings(rows, actor, &action, &content)?, ..permitted(&permit, request) }))
    }

    /// Returns the content rules that a text matches. They are only logged, because the text was sent long ago.
    fn findings(
        &self,
        rows: &ShardRows,
        author: PersonId,
        action: &Action,
        content: &Content,
    ) -> Result<Option<Box<Review>>, StoreError> {
        let (rules, room_policy) = (&self.shard.rules, &self.shard.room_policy);
        let Some(screen) = rules.screen() else { return Ok(None) };
        let found = screen.find(content);
        if found.is_empty() {
            return Ok(None);
        }
        let writer = rules.segments_of(&[author])?[0];
        let readers = match action {
            Action::ImportRoom { .. } | Action::ImportTopic { .. } => Segments::ANYBODY,
            _ => room_policy.member_segments(rules, rows, self.turn.epoch, self.room)?.union(writer),
        };
        Ok(screen.evaluate(&found, writer, readers).map(|found| Box::new(Review::Found(found.rules))))
    }

    /// The positions of the planned members or items.
    pub(super) fn positions(&self) -> impl Iterator<Item = usize> {
        self.commands.iter().filter_map(|(position, _)| *position)
    }

    /// Proposes the commands. Returns the positions of the members or items that changed the room, and adds those that
    /// apply refused to `refused`.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome, or if the room's creation is refused.
    pub(super) async fn commit(&mut self) -> Result<Vec<usize>, ProposeError> {
        let (mut steps, mut commands) = (Vec::new(), Vec::new());
        for (position, command) in std::mem::take(&mut self.commands) {
            steps.push((position, matches!(command.action, Action::ImportRoom { .. })));
            commands.push(command);
        }
        let (mut changed, mut cause) = (Vec::new(), None);
        for (step, outcome) in steps.into_iter().zip(self.shard.propose_in_order(commands).await?) {
            match (step, outcome) {
                ((_, true), Outcome::Refused(refusal)) => return Err(refused(refusal, "the room cannot be created")),
                // The refusal of the `imported` entry, for example in a closed room, explains those that follow.
                ((None, _), Outcome::Refused(refusal)) => cause = Some(refusal),
                ((Some(at), _), Outcome::Refused(refusal)) => self.refused.push((at, cause.unwrap_or(refusal))),
                ((Some(at), _), Outcome::Committed { repeated: false, .. }) => changed.push(at),
                (_, Outcome::Committed { .. }) => {}
            }
        }
        Ok(changed)
    }

    /// Ends the turn, and returns the refusals in the order of the request.
    pub(super) fn into_refused(mut self) -> Vec<(usize, Refusal)> {
        self.refused.sort_by_key(|(position, _)| *position);
        self.refused
    }
}

/// Builds the error for a call that is refused as a whole.
pub(super) fn refused(refusal: Refusal, note: &str) -> ProposeError {
    ProposeError::RefusedWithNote { refusal, note: note.to_owned() }
}

/// Converts the error of a read that precedes a proposal.
pub(super) fn unconfirmed(error: ReadError) -> ProposeError {
    match error {
        ReadError::Store(error) => unreadable(error),
        ReadError::NotLeader { leader } => ProposeError::NotLeader { leader },
        ReadError::Overloaded => OVERLOADED,
        ReadError::NoQuorum | ReadError::Stopped => ProposeError::NotLeader { leader: None },
    }
}
