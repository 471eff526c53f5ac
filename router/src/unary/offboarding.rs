//! `OperatorService.OffboardPerson`. The deactivation has all the effects. This method adds the list and its record.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use hansard_domain::level::WITHDRAWN_ACCESS;
use hansard_domain::{PersonId, Refusal};
use hansard_proto::cluster::v1::{RecordOffboarding, node_call::Call};
use hansard_proto::v1::{self, OffboardingItem as Item, OffboardingKind as Kind};
use hansard_proto::{fields, status};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

use super::{Cx, Serve};

/// How long the list waits for the shards. One that does not respond must not block an offboarding.
const SHARD_TIMEOUT: Duration = Duration::from_secs(4);

const CONCURRENT_SHARDS: usize = 8;

/// Keeps the response below 512 KiB.
const MAX_ITEMS: usize = 1_000;

/// How many ids of each kind the audit event names, which keeps it within the size limit of an event.
const MAX_RECORDED_IDS: usize = 20;

impl Serve for v1::OffboardPersonRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let person = fields::person("person", &self.person)?;
        if cx.edge.directory().feature_level() < WITHDRAWN_ACCESS {
            return Err(Fault::Router(status::from_refusal(Refusal::LevelTooLow)));
        }
        let mut items = cx.read(Target::Meta, &self).await?.items;
        if !self.dry_run {
            let (request_id, person) = (self.request_id.clone(), self.person.clone());
            Box::pin(v1::SetPersonActiveRequest { request_id, person, active: false }.serve(cx)).await?;
        }
        let (mut missing, request) = (cx.edge.directory().shards(), &self);
        let reads = stream::iter(0..missing).map(move |shard| cx.read(Target::Ordinal(shard), request));
        let mut parts = reads.buffer_unordered(CONCURRENT_SHARDS).take_until(tokio::time::sleep(SHARD_TIMEOUT)).boxed();
        while let Some(part) = parts.next().await {
            let Ok(part) = part else { continue };
            missing -= usize::from(!part.incomplete);
            items.extend(part.items);
        }
        let items = merge(items);
        let record = if self.dry_run { String::new() } else { summary(person, &items, missing) };
        if !self.dry_run {
            let recorded = cx
                .call_node(Target::Meta, Call::RecordOffboarding(RecordOffboarding { summary: record.clone() }))
                .await;
            let text = "the user is deactivated, but the list was not recorded: retry with the same request id";
            recorded.map_err(|_| Fault::Node(status::unknown_outcome(text)))?;
        }
        let incomplete = missing > 0 || items.len() > MAX_ITEMS;
        Ok(v1::OffboardPersonResponse { items: shorten(items), incomplete, record })
    }
}

/// Adds up the counts, and combines each webhook with its bot, which comes first.
fn merge(items: Vec<Item>) -> Vec<Item> {
    let mut merged: BTreeMap<(i32, String), Item> = BTreeMap::new();
    for item in items.into_iter().filter(|item| item.count > 0) {
        let key = (if item.id.is_empty() { item.kind } else { 0 }, item.id.clone());
        match merged.get_mut(&key) {
            None => drop(merged.insert(key, item)),
            Some(total) if item.id.is_empty() => total.count += item.count,
            Some(bot) if bot.kind() == Kind::Bot => (bot.kind, bot.room) = (item.kind, item.room),
            Some(bot) => bot.room = item.room,
        }
    }
    let mut items: Vec<Item> = merged.into_values().collect();
    items.sort_by_key(|item| item.kind);
    items
}

/// Shortens the longest kinds until the list fits, and counts their remaining items instead. A user's many rooms must
/// not hide a token.
fn shorten(items: Vec<Item>) -> Vec<Item> {
    if items.len() <= MAX_ITEMS {
        return items;
    }
    let kinds: Vec<&[Item]> = items.chunk_by(|one, other| one.kind == other.kind).collect();
    let fits = |named: &usize| kinds.iter().map(|same| same.len().min(named + 1)).sum::<usize>() <= MAX_ITEMS;
    let named = (0..MAX_ITEMS).rfind(fits).unwrap_or(0);
    let mut short = Vec::new();
    for same in kinds {
        let (kept, rest) = same.split_at(named.min(same.len()));
        short.extend_from_slice(kept);
        let count = rest.iter().map(|item| item.count).sum();
        short.extend(rest.first().map(|item| Item { kind: item.kind, count, ..Item::default() }));
    }
    short
}

/// Describes the items by their ids. Names and labels are left out, because an audit event cannot be erased.
fn summary(person: PersonId, items: &[Item], missing_shards: usize) -> String {
    let mut text = format!("offboarding of {person}");
    for same in items.chunk_by(|one, other| one.kind == other.kind) {
        let kind =
            same[0].kind().as_str_name().trim_start_matches("OFFBOARDING_KIND_").to_lowercase().replace('_', " ");
        let _ = write!(text, "; {kind}: {}", same.iter().map(|item| item.count).sum::<u32>());
        if !same[0].id.is_empty() {
            let ids: Vec<&str> = same.iter().take(MAX_RECORDED_IDS).map(|item| item.id.as_str()).collect();
            let _ = write!(text, " ({})", ids.join(", "));
        }
    }
    if missing_shards > 0 {
        let _ = write!(text, "; shards not fully listed: {missing_shards}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_list_still_accounts_for_every_item() {
        let item = |kind: Kind, id: u32| Item { kind: kind.into(), id: id.to_string(), count: 1, ..Item::default() };
        let guest = item(Kind::InvitedGuest, 0);
        let short = shorten((1..=3_000).map(|id| item(Kind::OwnedRoom, id)).chain([guest.clone()]).collect());
        assert_eq!((short.len(), short.last()), (MAX_ITEMS, Some(&guest)));
        assert_eq!(short.iter().map(|item| item.count).sum::<u32>(), 3_001);
    }
}
