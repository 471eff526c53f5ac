//! The commands that a shard's timers trigger. Each is safe to repeat, even on another leader.

use hansard_domain::limits::MAX_MENTIONED;
use hansard_domain::read::acknowledgements::to_remind;
use hansard_domain::{Action, Content, PersonId, Refusal, RuleId, Timer};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;

impl ShardHandle {
    /// Ends the timer of a scheduled message that was sent or refused.
    pub(crate) async fn settle_scheduled(
        &self,
        Timer { room, seq, .. }: Timer,
        author: PersonId,
        refusal: Option<Refusal>,
    ) -> Result<(), ProposeError> {
        let action = Action::SettleScheduled { room, person: author, seq, refusal: refusal.map_or(0, Refusal::number) };
        let content = Content { reason: refusal.map(|refusal| refusal.reason().to_owned()), ..Content::default() };
        self.put(self.system_command(action, &content, RuleId::ClusterKeepsItself)).await.map(drop)
    }

    /// Reminds all users who have not confirmed a message, a few hundred at a time, and calls `reminded` for each.
    pub(crate) async fn remind_to_acknowledge(
        &self,
        Timer { room, seq, .. }: Timer,
        reminded: impl Fn(PersonId),
    ) -> Result<(), ProposeError> {
        let own = |action| self.system_command(action, &Content::default(), RuleId::ClusterKeepsItself);
        let (mut after, mut any_reminded) = (None, false);
        loop {
            let page = self.read_applied(move |rows| to_remind(rows, (room, seq), after, MAX_MENTIONED)).await;
            let mut page = page?;
            self.people().drop_ineligible_recipients(&mut page).map_err(unreadable)?;
            page.items.retain(|recipient| !recipient.deactivated);
            let people = page.items.iter().map(|recipient| recipient.person);
            if !page.items.is_empty() {
                let mentioned = people.clone().collect();
                self.put(Permitted { mentioned, ..own(Action::Remind { room, target: seq }) }).await?;
                people.for_each(&reminded);
                any_reminded = true;
            }
            after = page.next;
            if after.is_none() {
                return self.put(own(Action::EndReminding { room, target: seq, any_reminded })).await.map(drop);
            }
        }
    }
}
