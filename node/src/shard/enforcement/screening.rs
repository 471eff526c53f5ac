//! Applies content rules to a text before it is proposed, so that it is never visible before the decision. Also carries
//! out reviewers' decisions.
//!
//! The matching rule goes into the log with the command, and so does a refusal, so that a request's outcome never
//! changes.

use std::hash::{DefaultHasher, Hash, Hasher};

use hansard_domain::checks::Screening;
use hansard_domain::meta::compliance::policy::{ContentAction, Segments};
use hansard_domain::{
    Action, Content, Decided, Facts, HookUrl, Outcome, PersonId, Refusal, RequestId, Review, RoomId, RuleId, read,
};
use hansard_policy::decide;
use hansard_policy::rules::Screen;
use hansard_storage::{ShardRows, StoreError};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::{Permitted, permitted};
use crate::shard::request::ProposeRequest;

impl ShardHandle {
    /// Whether a content rule or review sampling may apply to a message, which must then take the slow path.
    pub(in crate::shard) fn needs_screening(&self, request: &ProposeRequest, content: &Content) -> bool {
        let Some(screen) = self.rules.screen() else { return false };
        // A failed lookup also selects the slow path, which repeats it.
        !screen.find(content).is_empty()
            || !matches!(self.sampled_share(&screen, request.actor, request.request, &request.action), Ok(None))
    }

    /// Applies the content rules to a text, and attaches any review to the command. Returns the note for the writer if
    /// the text must not pass.
    pub(in crate::shard) fn screen(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        item: &mut Permitted,
        content: &Content,
    ) -> Result<Option<String>, StoreError> {
        let Some(screen) = self.rules.screen() else { return Ok(None) };
        let checks = item.action.checks();
        let Some((room, screening)) = item.action.place().zip(checks.screening) else { return Ok(None) };
        // Members see the host of a webhook's URL, and its receiver gets all of it.
        let url = content.url.as_ref().and_then(|url| url.parse::<HookUrl>().ok());
        let found = match &url {
            Some(url) => screen.find(&Content { host: Some(url.authority()), ..content.clone() }),
            None => screen.find(content),
        };
        if !found.is_empty() {
            let writer = self.rules.segments_of(&[item.actor])?[0];
            let matters = |readers| screen.evaluate(&found, writer, readers).is_some();
            let readers = match url.is_some() || checks.open_audience {
                true => Segments::ANYBODY,
                false => self.room_policy.current_occupancy(&self.rules, rows, epoch, room, matters)?,
            };
            let is_due = |effect: &ContentAction| match effect {
                _ if screening != Screening::Scheduled => true,
                ContentAction::Log | ContentAction::Hold => false,
                ContentAction::Ask => content.confirmed.is_none(),
                ContentAction::Refuse => true,
            };
            if let Some(found) = screen.evaluate(&found, writer, readers).filter(|found| is_due(&found.action)) {
                if screening != Screening::Private {
                    item.review = Some(Box::new(Review::Found(found.rules)));
                }
                let can_be_held = matches!(screening, Screening::Holdable | Screening::Scheduled);
                let rule = match found.action {
                    ContentAction::Log => return Ok(None),
                    ContentAction::Ask if content.confirmed.is_some() => return Ok(None),
                    ContentAction::Ask if can_be_held => RuleId::ContentWarns,
                    ContentAction::Hold if can_be_held => RuleId::ContentIsHeld,
                    ContentAction::Ask | ContentAction::Hold | ContentAction::Refuse => RuleId::ContentIsRefused,
                };
                item.rule = rule.number();
                return Ok(Some(found.note));
            }
        }
        let sampled_share = self.sampled_share(&screen, item.actor, item.request, &item.action)?;
        item.review = sampled_share.map(|share| Box::new(Review::Drawn(share)));
        Ok(None)
    }

    /// Returns the name of the policy's sampling share under which a message is selected for review, if any. The result
    /// depends on the request id, so a retry gets the same result.
    fn sampled_share(
        &self,
        screen: &Screen,
        writer: PersonId,
        request: RequestId,
        action: &Action,
    ) -> Result<Option<String>, StoreError> {
        if !screen.has_sampling() || !action.checks().sampled {
            return Ok(None);
        }
        let mut hasher = DefaultHasher::new();
        self.sampling_key.get_or_init(|| *self.random_id().as_bytes()).hash(&mut hasher);
        request.as_bytes().hash(&mut hasher);
        let writer = self.rules.segments_of(&[writer])?[0];
        Ok(screen.sample(writer, hasher.finish()).map(str::to_owned))
    }

    /// Refuses a command that the policy blocks, under the command's rule. The refusal goes through the log, so that
    /// apply decides and remembers it: an earlier attempt may have passed under another policy or with other members in
    /// the room, or may still be in flight.
    pub(in crate::shard) async fn refuse_with_note(
        &self,
        item: Permitted,
        note: String,
    ) -> Result<Outcome, ProposeError> {
        match self.put(item).await? {
            Outcome::Refused(
                refusal @ (Refusal::Confirm | Refusal::HeldForReview | Refusal::ContentRefused | Refusal::FileBarred),
            ) => Err(ProposeError::RefusedWithNote { refusal, note }),
            outcome => Ok(outcome),
        }
    }

    /// Publishes a message that was held for review, in its writer's name. It is published once, however often a
    /// reviewer repeats the request. It is refused if the writer may no longer post it.
    pub async fn release(
        &self,
        by: PersonId,
        request: RequestId,
        number: u64,
        note: String,
    ) -> Result<Outcome, ProposeError> {
        let rows = self.rows();
        let Some(held) = read::review(&rows, number).map_err(unreadable)? else {
            return Ok(Outcome::Refused(Refusal::ReviewUnknown));
        };
        let request = RequestId::derive_release(request);
        if let Some(Decided { request: first, time_us, .. }) = held.decided {
            let repeated = Outcome::Committed { seq: held.seq, time_us, repeated: true };
            self.wait_for_offsite().await?;
            return Ok(if first == request { repeated } else { Outcome::Refused(Refusal::ReviewDecided) });
        }
        if self.people().is_deactivated(held.writer).map_err(unreadable)? {
            // Nothing is published in a deactivated user's name. The reviewer gets the refusal, and can reject the
            // message.
            return Ok(Outcome::Refused(Refusal::PersonInactive));
        }
        let Ok(content) = Content::decode(&held.held) else { return Ok(Outcome::Refused(Refusal::InvalidContent)) };
        let (written, reviewer) = (Some(held.written_us.to_string()), Some(by.to_string()));
        let content = Content { written, reviewer, ..content };
        let (writer, action, epoch) = (held.writer, held.action, self.epoch());
        self.make_compliant(epoch, action.place()).await?;
        let facts = read::facts(&rows, writer, &action).map_err(unreadable)?;
        let facts = Facts { level: self.level(), policy: epoch.policy_version, ..facts.facts() };
        let permit = match decide(writer, &action, &content, &facts) {
            Ok(permit) => permit,
            // The writer has left the room, or the edited message is gone. The reviewer gets the refusal, and the
            // message stays in the review queue.
            Err(refusal) => return Ok(Outcome::Refused(refusal)),
        };
        // The room's members or the policy may have changed since the message was held.
        if let Some(note) = self.check_files(epoch, &rows, (writer, &action), &content).map_err(unreadable)? {
            return Err(ProposeError::RefusedWithNote { refusal: Refusal::FileBarred, note });
        }
        let wanted = ProposeRequest { actor: writer, operator: false, request, action, content: content.encode() };
        let mut item = permitted(&permit, wanted);
        // A reviewer overrides a rule that holds a text, but not one that refuses it for the room's current readers.
        let blocking_note = self.screen(epoch, &rows, &mut item, &content).map_err(unreadable)?;
        if let Some(note) = blocking_note.filter(|_| item.rule == RuleId::ContentIsRefused.number()) {
            return Err(ProposeError::RefusedWithNote { refusal: Refusal::ContentRefused, note });
        }
        item.rule = permit.rule().number();
        item.review = Some(Box::new(Review::Release { item: number, by, note }));
        if let Some(room) = action.place().filter(|_| content.has_mentions()) {
            item.mentioned = self.people().mentioned(&rows, room, &content).map_err(unreadable)?;
        }
        self.put(item).await
    }

    /// Records that a reviewer has rejected a held message, or has reviewed a message that was already delivered.
    pub async fn review(
        &self,
        by: PersonId,
        request: RequestId,
        (room, item): (RoomId, u64),
        rejected: bool,
        note: String,
    ) -> Result<Outcome, ProposeError> {
        let content = Content { reason: Some(note).filter(|note| !note.is_empty()), ..Content::default() };
        let action = Action::Review { room, item, rejected };
        let wanted = ProposeRequest { actor: by, operator: false, request, action, content: content.encode() };
        // No permit is needed: the caller has checked the reviewer's scope.
        self.put(Permitted::new(wanted, self.level(), RuleId::ReviewersDecide.number())).await
    }
}
