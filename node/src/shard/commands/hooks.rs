//! Webhooks in a shard: the checks that replicas cannot make themselves, and the commands of the webhook worker.

use std::time::Duration;

use hansard_domain::hook::{HookSecret, NewHook};
use hansard_domain::level::HOOKS;
use hansard_domain::meta::identity::Attribute;
use hansard_domain::meta::{self, PersonView};
use hansard_domain::{Action, Content, Facts, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, read};
use hansard_policy::decide;
use hansard_policy::rules::hook_target;
use tokio::time::Instant;

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::{ProposeRequest, unstamped};

/// How long to wait for a new account to reach this node's replica of `meta`. It covers a WAN round trip.
const ACCOUNT_WAIT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(10);

impl ShardHandle {
    /// Checks the account of what may be a webhook's bot. Returns `None` if the request may continue.
    pub(super) async fn check_bot_account(&self, request: &ProposeRequest) -> Result<Option<Outcome>, ProposeError> {
        if self.level() < HOOKS {
            return Ok(None);
        }
        let member = |room, person| read::membership(&self.rows(), room, person).map_err(unreadable);
        let is_member = |room| member(room, request.actor).map(|found| found.is_some_and(|found| found.is_current()));
        match request.action {
            Action::AddHook { person, .. } => self.refuse_foreign_account(request, person).await,
            // The signing secret of an outgoing webhook does not allow posting, so any owner may replace it.
            Action::RotateHook { room, person, secret: HookSecret::Hash(_) }
                if is_member(room)? && member(room, person)?.is_some() =>
            {
                self.refuse_foreign_account(request, person).await
            }
            // A webhook's bot is invited as soon as it exists. The policy must see its account, to know its segments.
            Action::Invite { room, person, .. } if self.rules.version() > 0 && is_member(room)? => {
                self.wait_for_account(person).await.map(|_| None)
            }
            _ => Ok(None),
        }
    }

    /// Looks up an account that may have been created a moment ago, through another node.
    async fn wait_for_account(&self, person: PersonId) -> Result<Option<PersonView>, ProposeError> {
        let Some(rows) = self.people().meta().map_err(unreadable)? else { return Ok(None) };
        let until = Instant::now() + ACCOUNT_WAIT;
        loop {
            let found = meta::person(&rows, person).map_err(unreadable)?;
            if found.is_some() || Instant::now() >= until || self.guard.lease.is_silent() {
                return Ok(found);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Refuses a secret for an account that is not a bot of the actor, because the actor could post as that account.
    async fn refuse_foreign_account(
        &self,
        request: &ProposeRequest,
        account: PersonId,
    ) -> Result<Option<Outcome>, ProposeError> {
        let found = self.wait_for_account(account).await?;
        let found = found.ok_or(ProposeError::Unknown { reason: "this node does not know the webhook's bot yet" })?;
        let attributes = &found.account.attributes;
        if attributes.has(Attribute::Bot) && attributes.id(Attribute::Owner) == Some(request.actor) {
            return Ok(None);
        }
        // The bot may have changed owners since an earlier attempt, which may still be in flight. The refusal is
        // recorded first, so that the lookup follows that attempt.
        let refused = self.refuse(request, Refusal::NotAllowed).await?;
        Ok(Some(self.find_outcome(request, false).await?.unwrap_or(refused)))
    }

    /// Whether an action adds a webhook whose URL the policy does not allow.
    pub(super) fn has_barred_target(&self, action: &Action, content: &Content) -> bool {
        if !action.checks().hook_target {
            return false;
        }
        let url = NewHook::from_content(content).ok().and_then(|hook| hook.target());
        url.is_some_and(|url| hook_target(self.rules.policy().as_deref(), &url).is_err())
    }

    /// Checks a new webhook before its bot exists, so that a refusal leaves no bot behind. A request that already has
    /// an outcome passes, and gets that outcome when it is submitted.
    ///
    /// # Errors
    /// Returns the refusal, which is recorded, as [`ProposeError::RefusedWithNote`].
    pub(crate) async fn check_hook(
        &self,
        actor: PersonId,
        request: RequestId,
        room: RoomId,
        content: &Content,
    ) -> Result<(), ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        let hook = NewHook::from_content(content);
        let secret = match hook.as_ref().ok().and_then(NewHook::target) {
            Some(_) => HookSecret::Signing([0; 32]),
            None => HookSecret::Hash([0; 32]),
        };
        // No room has a member with this id.
        let person = PersonId::from_bytes(*self.random_id().as_bytes());
        let action = Action::AddHook { room, person, secret, allow_mentions: false };
        let request = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        if self.find_any_outcome(&request).await?.is_some() {
            return Ok(());
        }
        let (refusal, note) = match hook {
            Ok(hook) => match self.objection_to_hook(&request, room, &hook)? {
                Some(objection) => objection,
                None => return Ok(()),
            },
            Err(refusal) => (refusal, String::new()),
        };
        self.refuse(&request, refusal).await?;
        Err(ProposeError::RefusedWithNote { refusal, note })
    }

    /// Returns the refusal and the note that a request for a new webhook would get if its bot were a member.
    fn objection_to_hook(
        &self,
        request: &ProposeRequest,
        room: RoomId,
        hook: &NewHook,
    ) -> Result<Option<(Refusal, String)>, ProposeError> {
        let (epoch, rows, actor, action) = (self.epoch(), self.rows(), request.actor, request.action);
        let (content, facts) = (hook.content(), read::facts(&rows, actor, &action).map_err(unreadable)?);
        let meeting = self.room_policy.meeting(&self.rules, &rows, epoch, (actor, &action), &facts, self.policy_time());
        let facts = Facts { meeting: meeting.map_err(unreadable)?, ..self.facts_for(epoch, request, &facts) };
        let checked = match decide(actor, &action, &content, &facts) {
            Ok(_) | Err(Refusal::PersonNotMember) if self.has_barred_target(&action, &content) => {
                Err(Refusal::HookTargetNotAllowed)
            }
            Ok(_) | Err(Refusal::PersonNotMember) => read::hooks::check_new(&rows, room, hook).map_err(unreadable)?,
            Err(refusal) => Err(refusal),
        };
        if let Err(refusal) = checked {
            return Ok(Some((refusal, String::new())));
        }
        let mut item = Permitted::new(request.clone(), self.level(), 0);
        let note = self.screen(epoch, &rows, &mut item, &content).map_err(unreadable)?;
        Ok(note.map(|note| (Refusal::ContentRefused, note)))
    }

    /// Returns the stored outcome of the actor's request id in the action's room, whatever the request contained.
    pub(crate) async fn find_any_outcome(&self, request: &ProposeRequest) -> Result<Option<Outcome>, ProposeError> {
        self.read_index().await.map_err(|_| ProposeError::NotLeader { leader: None })?;
        let first = read::retries::stored_outcome(&self.rows(), &unstamped(request)).map_err(unreadable)?;
        if first.is_some() {
            self.wait_for_offsite().await?;
        }
        Ok(first)
    }

    /// Removes the members whom the policy excludes from a room, before a webhook's bot reads it. Fails if the shard
    /// accepts no changes, because it could then not record a delivery.
    pub(crate) async fn enforce_policy_in(&self, room: RoomId) -> Result<(), ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        self.make_compliant(self.epoch(), Some(room)).await
    }

    /// Commits a claim or its settlement. It needs no permit, because the caller has checked the worker's certificate.
    /// A nearly full disk is no obstacle, so that finished deliveries are not repeated.
    pub(crate) async fn propose_for_hook(&self, action: Action, content: &Content) -> Result<Outcome, ProposeError> {
        self.require_serving()?;
        self.put_system(self.system_command(action, content, RuleId::WorkersDeliver)).await
    }
}
