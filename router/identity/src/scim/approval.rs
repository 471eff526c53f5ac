//! Changes that a directory's token may not make alone. They are put to a second operator, and the directory is told to
//! try again.

use hansard_domain::meta::accounts::{AccountAction, Attributes, Deed};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use tonic::Code;

use super::Scim;

impl Scim<'_> {
    /// Changes an account. `revision`: the one that was read; 0 for any.
    pub(super) async fn change_account(
        &self,
        person: PersonId,
        revision: u64,
        changes: Attributes,
    ) -> Result<(), Status> {
        let change = AccountAction::ChangeAccount { person, revision, changes };
        let Err(refused) = self.change(self.draw(), &change).await else { return Ok(()) };
        if status::has_reason(&refused, Refusal::IsOperator.reason()) {
            let what = "an operator or records officer cannot be deactivated";
            return Err(self.ask_operators(Deed::LockOut(person), what).await);
        }
        Err(self.ask_if_needed(refused).await)
    }

    /// Maps a refusal to the status for the directory. A change of a person's sign-in name is put to the operators.
    pub(super) async fn ask_if_needed(&self, refused: Status) -> Status {
        if !status::has_reason(&refused, Refusal::SecondPerson.reason()) {
            return refused;
        }
        let what = "the sign-in name of a user who has already signed in cannot be changed";
        self.ask_operators(Deed::ChangeSignIns(self.who.person), what).await
    }

    async fn ask_operators(&self, deed: Deed, what: &str) -> Status {
        let waits = Refusal::SecondPerson.reason();
        match self.change(self.draw(), &AccountAction::AskAct(deed)).await {
            Err(refused) if !status::has_reason(&refused, waits) => refused,
            _ => {
                let text = format!(
                    "{what} until an operator other than this token's owner approves: see `hansard operator acts`, \
                     then try again"
                );
                status::new(Code::Unavailable, waits, text)
            }
        }
    }
}
