//! Applies information barriers and zones to custom groups and emoji before a change is proposed.

use std::sync::Arc;

use hansard_domain::meta::compliance::policy::Zone;
use hansard_domain::meta::identity::social::{self, SocialAction};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::rpc::Status;
use hansard_storage::{ShardRows, StoreError};

use super::{people::read_as, visibility::Visibility};
use crate::{
    rpc::{caller::Principal, refusals},
    shard::Rules,
    state::Node,
};

/// Refuses an action that the policy forbids for the caller, and records the refusal.
pub(super) async fn check(node: &Arc<Node>, caller: Principal, action: &SocialAction) -> Result<(), Status> {
    let (action, rules) = (action.clone(), node.member.host.rules().clone());
    let now_us = node.member.seams.clock.now_us();
    let find_refusal = move |rows: &ShardRows, visibility: &Visibility| {
        let guard = Guard { rows, visibility, rules: &rules, actor: caller.person, now_us };
        guard.refusal(&action)
    };
    let Some(refusal) = read_as(node, caller, find_refusal).await? else { return Ok(()) };
    Err(refusals::refuse(node, caller.person, refusal).await)
}

struct Guard<'a> {
    rows: &'a ShardRows,
    visibility: &'a Visibility,
    rules: &'a Rules,
    actor: PersonId,
    now_us: i64,
}

impl Guard<'_> {
    fn refusal(&self, action: &SocialAction) -> Result<Option<Refusal>, StoreError> {
        Ok(match action {
            SocialAction::SetAvatar { .. }
            | SocialAction::RemoveAvatar { .. }
            | SocialAction::EraseAvatar { .. }
            | SocialAction::EraseProfile { .. } => None,
            // A user may always leave a group, whatever zone or segment the policy now puts them in.
            SocialAction::ChangeMembers { add, remove, .. } if add.is_empty() && *remove == [self.actor] => None,
            _ if self.visibility.is_external()? => Some(Refusal::InsideOnly),
            SocialAction::CreateGroup { name, .. } | SocialAction::RenameGroup { name, .. }
                if !social::is_name_allowed(self.rows, name)? =>
            {
                Some(Refusal::NameTaken)
            }
            SocialAction::CreateGroup { members, .. } => self.refusal_for_adding(self.actor, members)?,
            SocialAction::ChangeMembers { group, add, .. } => match social::group(self.rows, *group)? {
                Some(group) if self.visibility.sees(group.creator)? => self.refusal_for_adding(group.creator, add)?,
                Some(_) => Some(Refusal::GroupUnknown),
                None => None,
            },
            SocialAction::RenameGroup { .. }
            | SocialAction::EndGroup { .. }
            | SocialAction::AddEmoji { .. }
            | SocialAction::RemoveEmoji { .. } => None,
        })
    }

    fn refusal_for_adding(&self, creator: PersonId, people: &[PersonId]) -> Result<Option<Refusal>, StoreError> {
        // Without an active policy, the cache of users' segments and zones is not kept up to date, so it must not be
        // used.
        if self.rules.version() == 0 {
            return Ok(None);
        }
        for (person, standing) in people.iter().zip(self.rules.segments_of(people)?) {
            if !self.visibility.sees(*person)? {
                return Ok(Some(Refusal::PersonUnknown));
            }
            if standing.has(Zone::Outside) {
                return Ok(Some(Refusal::InsideOnly));
            }
            if self.rules.may_meet([creator, *person], self.now_us)?.bars() {
                return Ok(Some(Refusal::KeptApart));
            }
        }
        Ok(None)
    }
}
