//! Proposes the entries of an office that is cut off which concern `meta`: see [`hansard_domain::meta::deferred`].

use hansard_domain::{Action, Content, Outcome, PersonId, RequestId, RuleId};

use super::{batch::Permitted, error::ProposeError, handle::ShardHandle, request::ProposeRequest};

impl ShardHandle {
    /// Proposes such an entry. It needs no permit of this shard's: a deferred command has that of `meta`'s policy, and
    /// the others are the cluster's own.
    ///
    /// # Errors
    /// Without an outcome; see [`ProposeError`] for what may be concluded.
    pub(crate) async fn record_for_meta(
        &self,
        actor: PersonId,
        request: RequestId,
        action: Action,
        content: &Content,
    ) -> Result<Outcome, ProposeError> {
        let request = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        self.put(Permitted::new(request, self.level(), RuleId::ClusterKeepsItself.number())).await
    }
}
