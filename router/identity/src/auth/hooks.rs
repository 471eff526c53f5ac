//! Admits the bot of a webhook. The webhook's secret counts as one of the bot's tokens.

use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{PersonView, ReadPeople};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_router_base::directory::Target;
use hansard_router_base::limits::TOKEN_LEEWAY_S;
use hansard_router_base::principal::{Principal, Scopes};
use hansard_router_base::refuse::unexpected_response;
use hansard_router_base::upstream::Upstream;

use super::Auth;
use crate::accounts::Holder;

impl Auth {
    /// Returns the principal of a webhook's bot, after a node has verified the secret that was issued at `issued_s`.
    ///
    /// # Errors
    /// Fails if the bot is suspended or in another zone, or if its tokens were revoked since.
    pub async fn identify_hook(
        &self,
        bot: &PersonView,
        issued_s: i64,
        upstream: &Upstream,
    ) -> Result<Principal, Status> {
        let mut holder = Holder::read(bot)?;
        let newest = self.directory.person_revoked(holder.person).1;
        let principal = Principal {
            epoch: holder.epoch.max(newest),
            issuer: self.issuer.clone(),
            // The same clock dates secrets and revocations, so the leeway for clock skew is cancelled out.
            issued_s: issued_s.saturating_add(TOKEN_LEEWAY_S),
            expires_s: i64::MAX,
            scopes: Scopes::parse("chat"),
            program: true,
            ..holder.principal()
        };
        self.check_revoked(&principal, bot.not_before_s).map_err(|error| self.rejected(error))?;
        if holder.epoch < newest {
            // The node's copy of the account predates a change that this router has heard of.
            let call = Call::ReadPeople(ReadPeople { people: vec![bytes(holder.person)], only_open: false });
            let Outcome::People(page) = upstream.call(Some(&principal), Target::Meta, call).await? else {
                return Err(unexpected_response().into_status());
            };
            holder = Holder::read(page.people.first().ok_or_else(|| unexpected_response().into_status())?)?;
        }
        self.check_account(&holder)?;
        Ok(Principal { notice: holder.notice, owner: holder.principal().owner, ..principal })
    }
}
