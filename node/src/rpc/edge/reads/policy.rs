//! Read handler that returns the policy as text.

use std::collections::BTreeMap;

use hansard_domain::meta::identity::{self, Attribute};
use hansard_domain::{GroupId, PersonId};
use hansard_policy::rules::Draft;
use hansard_proto::{
    convert::{people::name_in_policy, timestamp},
    rpc::Status,
    v1,
};
use hansard_storage::ShardRows;

use super::{Read, ReadContext};
use crate::rpc::{
    edge::{compliance::policy, identity::people::by_ids},
    replicas::replica,
    reply,
};

impl Read for v1::GetPolicyRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetPolicyResponse, Status> {
        let Some((version, row)) = policy::version(cx.node, cx.caller, self.version).await? else {
            return Ok(v1::GetPolicyResponse::default());
        };
        let (policy, since) = (row.policy.as_written(), (row.since_us != 0).then(|| timestamp(row.since_us)));
        let query = move |rows: &ShardRows| {
            let (mut groups, mut people, mut subjects) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
            for segment in &policy.spec().segments {
                for id in &segment.groups {
                    groups.extend(identity::group(rows, *id)?);
                }
                let named = by_ids(rows, segment.people.iter().copied())?;
                people.extend(named.iter().map(|person| (person.person, name_in_policy(person))));
                subjects.extend(named.into_iter().map(|person| (person.person, person.subject)));
            }
            // A group or user that no longer has a name is shown by id, which the parser also accepts.
            let group = |id: GroupId| match groups.get(&id) {
                Some(group) => group.attributes.text(Attribute::Name).to_owned(),
                None => id.to_string(),
            };
            let person = |id: PersonId| people.get(&id).cloned().unwrap_or_else(|| id.to_string());
            let group_names = |id: GroupId| vec![group(id), id.to_string()];
            let person_names =
                |id: PersonId| [person(id), id.to_string()].into_iter().chain(subjects.get(&id).cloned()).collect();
            let draft = Draft::read(&policy.spec().source).ok();
            let source = draft.map(|draft| draft.with_current_names(&policy, group_names, person_names));
            Ok((hansard_policy::rules::write(&policy, group, person), source.unwrap_or_default()))
        };
        let (text, source) = replica(cx.node)?.read_applied(query).await.map_err(reply::reading)?;
        Ok(v1::GetPolicyResponse { version, text, since, source })
    }
}
