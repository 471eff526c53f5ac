//! Applies the policy to link previews: which links a worker may fetch, and which fetched texts members may see.

use std::sync::atomic::Ordering;

use futures_util::future::join_all;
use hansard_domain::content::seqs_text;
use hansard_domain::level::{LINK_PREVIEWS, RECORDED_FETCHES};
use hansard_domain::limits::MAX_LINK_PREVIEWS;
use hansard_domain::link_preview::{LinkPreview, link_target};
use hansard_domain::meta::compliance::policy::{ContentAction, HookTarget, Policy, PolicySpec, Segments, Zone};
use hansard_domain::read::link_preview::{self, NewLinks};
use hansard_domain::{Action, Content, Entry, Outcome, PersonId, RoomId, RuleId, read};
use hansard_policy::rules::Outbound;
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use hansard_storage::{ShardRows, StoreError};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;

/// The age up to which a message gets previews, in microseconds. It covers a change of leader or a worker's restart.
const MAX_AGE_US: i64 = 5 * 60 * 1_000_000;
/// The number of entries by which the search for links may lag. Older ones are skipped, so that it never falls behind.
const MAX_LAG: u64 = 10_000;

impl ShardHandle {
    /// Adds up to `limit` new messages with allowed links to a response. Each is listed only once, so previews are lost
    /// if the worker fails. Returns whether more entries remain to be examined. `records` gets a command for each
    /// message, which [`Self::release_links`] must commit before the response is sent.
    pub(crate) fn take_due_links(
        &self,
        rows: &ShardRows,
        limit: usize,
        response: &mut wire::ListDueHooksResponse,
        records: &mut Vec<(Action, Content)>,
    ) -> Result<bool, StoreError> {
        let (position, size, version) = (&self.hook_marks.next_link, read::record_size(rows)?, self.rules.version());
        let policy = self.rules.policy().filter(|policy| !policy.spec().preview_hosts.is_empty());
        let Some(policy) = policy.filter(|_| self.level() >= LINK_PREVIEWS) else {
            // Messages that were written while previews were off get none later.
            position.store(size, Ordering::Relaxed);
            return Ok(false);
        };
        // A shard that accepts no changes could not record the fetch.
        if self.ready().is_err() || self.guard.admits().is_err() {
            return Ok(false);
        }
        let marked = position.load(Ordering::Relaxed);
        let from = marked.max(size.saturating_sub(MAX_LAG));
        if from >= size {
            return Ok(false);
        }
        let since_us = earliest_message_us(self.now_us(), self.rules.activated_us());
        let (found, next) = link_preview::new_links(rows, self.id(), from, since_us, limit)?;
        let mut due = Vec::new();
        for links in found {
            let urls = self.allowed_links(rows, &policy, &links)?;
            if urls.iter().any(|url| !links.fetched.contains(url)) {
                let positions = links.urls.iter().zip(1..).filter(|(url, _)| urls.contains(url)).map(|(_, at)| at);
                let content = Content { sent: Some(seqs_text(&Vec::from_iter(positions))), ..Content::default() };
                let action =
                    Action::SendLinks { room: links.room, target: links.seq, version: links.version, policy: version };
                let listed = wire::DueLinks { room: bytes(links.room), seq: links.seq, version: links.version, urls };
                due.push((listed, (action, content)));
            }
        }
        // The policy may have changed meanwhile, or another worker's call may have taken the same entries.
        if self.rules.version() != version
            || position.compare_exchange(marked, next, Ordering::Relaxed, Ordering::Relaxed).is_err()
        {
            return Ok(true);
        }
        if !due.is_empty() {
            let hosts = PolicySpec { preview_hosts: policy.spec().preview_hosts.clone(), ..PolicySpec::default() };
            response.link_policy = Policy::new(hosts).unwrap_or_default().encode().into();
            (response.links, *records) = due.into_iter().unzip();
        }
        Ok(next < size)
    }

    /// Records the fetches that [`Self::take_due_links`] has listed, and removes those that were not recorded.
    pub(crate) async fn release_links(&self, links: &mut Vec<wire::DueLinks>, records: Vec<(Action, Content)>) {
        if self.level() < RECORDED_FETCHES {
            return;
        }
        let mut proposals = Vec::new();
        for (action, content) in records {
            proposals.push(self.put_system(self.system_command(action, &content, RuleId::WorkersPreviewLinks)));
        }
        let mut outcomes = join_all(proposals).await.into_iter();
        links.retain(|_| matches!(outcomes.next(), Some(Ok(Outcome::Committed { seq: 1.., .. }))));
    }

    /// Returns the first links of a message that may be fetched. A link leaves the company like a message to an
    /// external webhook, and an internal page must not be summarised for external users.
    fn allowed_links(&self, rows: &ShardRows, policy: &Policy, links: &NewLinks) -> Result<Vec<String>, StoreError> {
        let (screen, room, mut allowed) = (self.rules.screen(), links.room, Vec::new());
        for link in &links.urls {
            let target = link_target(link).and_then(|url| HookTarget::allowing(&policy.spec().preview_hosts, &url));
            let Some(target) = target.filter(|_| allowed.len() < MAX_LINK_PREVIEWS) else { continue };
            let is_withheld = if target.internal {
                self.room_policy.member_segments(&self.rules, rows, self.epoch(), room)?.has(Zone::Outside)
            } else {
                let author = self.rules.segments_of(&[links.author])?[0];
                Outbound { policy, screen: screen.as_deref(), target, room }.withholds(author, &Content::text(link))
            };
            allowed.extend((!is_withheld).then(|| link.clone()));
        }
        Ok(allowed)
    }

    /// Records the previews of one version of a message, unless the message is gone. It needs no permit, because the
    /// caller has checked the worker's certificate.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub(crate) async fn record_link_previews(
        &self,
        (room, target): (RoomId, u64),
        version: u64,
        mut previews: Vec<LinkPreview>,
    ) -> Result<(), ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        let rows = self.rows();
        let author = link_preview::author(&rows, room, target).map_err(unreadable)?;
        let Some(author) = author.filter(|_| self.level() >= LINK_PREVIEWS) else { return Ok(()) };
        let writer = self.rules.segments_of(&[author]).map_err(unreadable)?[0];
        // An external user may have joined during the fetch.
        let readers = self.room_policy.member_segments(&self.rules, &rows, self.epoch(), room).map_err(unreadable)?;
        let policy = self.rules.policy().filter(|_| readers.has(Zone::Outside));
        for preview in &mut previews {
            if policy.as_ref().is_some_and(|policy| !is_public(policy, preview))
                || self.is_blocked(&rows, room, writer, preview).map_err(unreadable)?
            {
                *preview = LinkPreview::blank(&preview.url);
            }
        }
        let action = Action::RecordPreviews { room, target, version };
        let command = self.system_command(action, &content_of(&previews), RuleId::WorkersPreviewLinks);
        self.put_system(command).await.map(drop)
    }

    /// Removes the previews of internal pages from entries for an external reader, who may have joined after they were
    /// fetched.
    pub(crate) fn hide_internal_previews(&self, reader: PersonId, entries: &mut [Entry]) -> Result<(), StoreError> {
        let Some(policy) = self.rules.policy().filter(|_| !entries.is_empty()) else { return Ok(()) };
        if !self.rules.segments_of(&[reader])?[0].has(Zone::Outside) {
            return Ok(());
        }
        for entry in entries {
            let Ok(content) = Content::decode(&entry.content) else { continue };
            let Some(mut previews) = content.previews.as_deref().and_then(LinkPreview::parse_all) else { continue };
            previews.retain(|preview| is_public(&policy, preview));
            let previews = (!previews.is_empty()).then(|| LinkPreview::format_all(&previews));
            entry.content = Content { previews, ..content }.encode();
        }
        Ok(())
    }

    /// Whether a content rule would stop the message's author from writing a preview's text in the room. A preview
    /// cannot be confirmed or released, so every action except `log` blocks it.
    fn is_blocked(
        &self,
        rows: &ShardRows,
        room: RoomId,
        writer: Segments,
        preview: &LinkPreview,
    ) -> Result<bool, StoreError> {
        let Some(screen) = self.rules.screen() else { return Ok(false) };
        let found = screen.find(&content_of(std::slice::from_ref(preview)));
        if found.is_empty() {
            return Ok(false);
        }
        let readers = self.room_policy.member_segments(&self.rules, rows, self.epoch(), room)?;
        Ok(screen.evaluate(&found, writer, readers).is_some_and(|found| found.action != ContentAction::Log))
    }
}

/// Whether the policy lists a preview's host, and not as internal. An unlisted host may once have been internal.
fn is_public(policy: &Policy, preview: &LinkPreview) -> bool {
    let target = link_target(&preview.url).and_then(|url| HookTarget::allowing(&policy.spec().preview_hosts, &url));
    target.is_some_and(|target| !target.internal)
}

/// Returns the time of the oldest message that gets previews. A policy applies only to messages sent under it, because
/// the authors of earlier ones could not know that their links would be fetched.
fn earliest_message_us(now_us: i64, policy_activated_us: i64) -> i64 {
    (now_us - MAX_AGE_US).max(policy_activated_us)
}

fn content_of(previews: &[LinkPreview]) -> Content {
    Content { previews: Some(LinkPreview::format_all(previews)), ..Content::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn previews_start_with_the_policy_and_end_at_the_maximum_age() {
        let activated_us = 10 * MAX_AGE_US;
        assert_eq!(earliest_message_us(activated_us + 1, activated_us), activated_us);
        assert_eq!(earliest_message_us(activated_us + MAX_AGE_US + 7, activated_us), activated_us + 7);
    }
}
