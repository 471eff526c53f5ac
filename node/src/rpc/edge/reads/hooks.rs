//! Read handlers of `HookService`.

use hansard_domain::Meeting;
use hansard_domain::read::hooks::{self, HookList};
use hansard_proto::{convert, fields, rpc::Status, v1};

use super::{Read, ReadContext};
use crate::{hooks::HookAccess, rpc::reply};

impl Read for v1::ListHooksRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListHooksResponse, Status> {
        let (person, room, shard) = (cx.caller.person, fields::room(&self.room)?, cx.shard()?);
        let access = HookAccess::new(&cx.node.member, &cx.node.deferrals).map_err(reply::reading)?;
        let (rules, now_us) = (cx.node.member.host.rules().clone(), cx.node.member.seams.clock.now_us());
        let hooks = cx.room(room, move |rows| {
            let HookList { hooks, is_owner } = match hooks::list(rows, person, room)? {
                Ok(list) => list,
                Err(refusal) => return Ok(Err(refusal)),
            };
            let mut shown = Vec::with_capacity(hooks.len());
            for hook in &hooks {
                let name = shard.title_for(person, String::new(), Some(&[hook.id]))?;
                let state = is_owner.then(|| access.state(rows, hook)).transpose()?;
                let mut listed = convert::hook(hook, name, state);
                listed.orphaned = is_owner && access.is_orphaned(rows, hook)?;
                // A URL often contains a secret, but an owner must see it to adopt the webhook.
                if hook.creator != person && !listed.orphaned {
                    listed.url.clear();
                }
                // Members see where a working webhook sends messages, but no other text from across a barrier.
                if !hooks::has_access(rows, hook)? && rules.may_meet([person, hook.creator], now_us)? == Meeting::Never
                {
                    (listed.command, listed.host, listed.url) = Default::default();
                }
                shown.push(listed);
            }
            Ok(Ok(shown))
        });
        Ok(v1::ListHooksResponse { hooks: hooks.await? })
    }
}
