//! Proposes the entries with which an isolated office defers changes to `meta`: see [`hansard_domain::meta::deferred`].

use hansard_domain::{Action, Content, Outcome, PersonId, RequestId, RuleId};

use super::{batch::Permitted, error::ProposeError, handle::ShardHandle, request::ProposeRequest};

impl ShardHandle {
    /// Proposes an entry about a deferred change to `meta`. It needs no permit from this shard: a deferred command was
    /// authorised by the rules of `meta`, and the other entries are issued by the cluster itself.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome; see [`ProposeError`].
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
