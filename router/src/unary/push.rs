//! The methods that manage Web Push subscriptions.

use hansard_domain::Refusal;
use hansard_domain::limits::MAX_PUSH_ENDPOINT_BYTES;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::identity::push::{PushAction, PushTarget};
use hansard_proto::{fields, status, v1};
use hansard_router_base::refuse::{Fault, invalid_argument};

use super::{Cx, Serve, social};

impl Serve for v1::SubscribePushRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let browser = cx.who.token_id.as_deref().filter(|_| !cx.who.program).and_then(|id| id.parse().ok());
        let credential = browser.ok_or_else(|| Fault::Node(status::from_refusal(Refusal::BrowsersOnly)))?;
        for (name, key, length) in [("p256dh", &self.p256dh, 65), ("auth", &self.auth, 16)] {
            if key.len() != length {
                let text = format!("`{name}` must be {length} bytes: copy it from the browser's PushSubscription");
                return Err(invalid_argument(name, text));
            }
        }
        let target = PushTarget {
            endpoint: fields::line("endpoint", &self.endpoint, MAX_PUSH_ENDPOINT_BYTES)?.to_owned(),
            p256dh: self.p256dh.into(),
            auth: self.auth.into(),
            time_zone: fields::line("time_zone", &self.time_zone, 64)?.to_owned(),
        };
        commit(cx, &self.request_id, PushAction::Subscribe { person: cx.who.person, credential, target }).await?;
        Ok(v1::SubscribePushResponse { credential: credential.to_string() })
    }
}

impl Serve for v1::UnsubscribePushRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let wrong = |_| invalid_argument("credential", "`credential` must be an id from ListPushSubscriptions");
        let credential = self.credential.parse().map_err(wrong)?;
        commit(cx, &self.request_id, PushAction::Unsubscribe { person: cx.who.person, credential }).await?;
        Ok(v1::UnsubscribePushResponse {})
    }
}

impl Serve for v1::TestPushRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        commit(cx, &self.request_id, PushAction::Test { person: cx.who.person }).await?;
        Ok(v1::TestPushResponse {})
    }
}

async fn commit(cx: &Cx<'_>, request_id: &str, action: PushAction) -> Result<(), Fault> {
    cx.change(fields::request(request_id)?, &AccountAction::Push(action)).await.map(drop).map_err(social::level_too_low)
}
