//! Changes that a directory's token may not make without approval. An approval request is created for a second
//! operator, and the directory is asked to retry.

use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::unexpected_response;
use tonic::Code;

use super::Scim;
use crate::accounts::Holder;

impl Scim<'_> {
    /// Changes an account. If the change needs approval, creates the approval request and fails. `revision` is the
    /// revision that was read, or 0 to skip the check.
    pub(super) async fn change_account(
        &self,
        person: PersonId,
        revision: u64,
        changes: Attributes,
    ) -> Result<(), Status> {
        let change = AccountAction::ChangeAccount { person, revision, changes };
        let Err(refused) = self.change(self.new_request_id(), &change).await else { return Ok(()) };
        if status::has_reason(&refused, Refusal::IsOperator.reason()) {
            let what = "an operator or records officer cannot be deactivated";
            return Err(self.request_approval(ApprovalAction::LockOut(person), what).await);
        }
        Err(self.request_approval_if_needed(refused).await)
    }

    /// Maps a refusal to the status for the directory. If a change of a user's sign-in name needs approval, creates the
    /// approval request.
    pub(super) async fn request_approval_if_needed(&self, refused: Status) -> Status {
        if !status::has_reason(&refused, Refusal::SecondPerson.reason()) {
            return refused;
        }
        let what = "the sign-in name of a user who has signed in or may have messages cannot be changed";
        self.request_approval(ApprovalAction::ChangeSignIns(self.who.person), what).await
    }

    /// Refuses an unapproved new identity for a user who has rooms but has never signed in. `meta` checks all other
    /// users itself, but cannot see room memberships.
    pub(super) async fn check_new_identity(&self, person: PersonId) -> Result<(), Status> {
        let user = self.holder(person).await?;
        if !user.account.attributes.has(Attribute::Awaited) {
            return Ok(());
        }
        let directory = self.holder(self.who.person).await?.account.attributes;
        let now_us = self.identity.clock.now_us();
        let is_approved = directory.number(Attribute::SignInsOpenUntil).is_some_and(|until_us| now_us < until_us);
        if !is_approved && self.may_have_rooms(&user).await {
            return Err(status::from_refusal(Refusal::SecondPerson));
        }
        Ok(())
    }

    async fn holder(&self, person: PersonId) -> Result<Holder, Status> {
        let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(person)], only_open: false });
        match self.identity.upstream.call(Some(&self.who), Target::Meta, call).await? {
            Outcome::People(page) if page.people.len() == 1 => Holder::read(&page.people[0]),
            _ => Err(unexpected_response().into_status()),
        }
    }

    /// Returns false only if every shard confirms that the user has never had a room or direct message there.
    async fn may_have_rooms(&self, user: &Holder) -> bool {
        let who = user.principal();
        let Ok(shards) = self.identity.upstream.confirmed_shards(&self.who).await else { return true };
        for shard in 0..shards {
            let call = Call::FindMembership(wire::Done::default());
            let response = self.identity.upstream.call(Some(&who), Target::Ordinal(shard), call).await;
            if !matches!(response, Ok(Outcome::NextRoom(found)) if found.room.is_empty()) {
                return true;
            }
        }
        false
    }

    async fn request_approval(&self, change: ApprovalAction, what: &str) -> Status {
        let reason = Refusal::SecondPerson.reason();
        match self.change(self.new_request_id(), &AccountAction::RequestApproval(change)).await {
            Err(refused) if !status::has_reason(&refused, reason) => refused,
            _ => {
                let text = format!(
                    "{what} until an operator other than this token's owner approves: see `hansard operator acts`, \
                     then try again"
                );
                status::new(Code::Unavailable, reason, text)
            }
        }
    }
}
