//! Records user-written content in its author's profile history before `meta` publishes it (ADR 39).

use std::sync::Arc;

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::meta::compliance::audit;
use hansard_domain::meta::compliance::policy::{ContentAction, Segments, Zone};
use hansard_domain::meta::compliance::profile_erasure::has_outcome;
use hansard_domain::meta::deferred::dry_run;
use hansard_domain::meta::identity::social::{ProfileItem, emoji_in, profile_items, replaced_picture};
use hansard_domain::meta::identity::{AccountAction, Attribute, credential};
use hansard_domain::meta::{MetaAction, MetaCommand};
use hansard_domain::{Content, PersonId, Refusal, RequestId, RuleId};
use hansard_proto::{rpc::Status, status};
use hansard_storage::{ShardRows, StoreError};

use super::visibility::picture_rules;
use crate::{
    error::invalid,
    meta,
    rpc::{profile_history, refusals, reply},
    shard::Rules,
    state::Node,
};

/// Checks the content that a command publishes, and records it in the actor's profile history. Returns whether anything
/// was recorded.
pub(super) async fn record(node: &Arc<Node>, command: &MetaCommand) -> Result<bool, Status> {
    let items = profile_items(command.actor, &command.action);
    if items.is_empty() && !matches!(command.action, MetaAction::Account(AccountAction::Social(_))) {
        return Ok(false);
    }
    let (rules, checked) = (node.member.host.rules().clone(), command.clone());
    let view = node.member.view().ok_or_else(|| reply::not_leader(None))?;
    let stores_picture = command.level >= GOVERNED_CONTENT && items.iter().any(|item| item.picture.is_some());
    let check = move |rows: &ShardRows| {
        // Pictures are large, so the limits of `meta` must apply before the history stores one.
        let refusal = if stores_picture { dry_run(rows, &view, &checked)? } else { None };
        if has_outcome(rows, checked.actor, checked.request)? || ignores_names(rows, &checked.action)? {
            return Ok(None);
        }
        let refusal = refusal.map(|refusal| (refusal, String::new()));
        Ok(Some((policy_refusal(&rules, &checked)?.or(refusal), held_picture(rows, &checked)?)))
    };
    // A retry gets its original outcome, even if the policy has changed since.
    let Some((objection, held)) = meta::read(&node.member, check).await.map_err(reply::reading)? else {
        return Ok(false);
    };
    if let Some((refusal, note)) = objection {
        refusals::record(node, command.actor, refusal).await;
        return Err(status::from_refusal_with(refusal, &note));
    }
    if command.level < GOVERNED_CONTENT {
        // This feature level has no profile history in which to preserve a picture under legal hold.
        return if held.is_some() { Err(status::from_refusal(Refusal::Held)) } else { Ok(false) };
    }
    if !items.is_empty() {
        // One message holds the whole change, so that a content rule accepts or refuses all of it.
        let messages: Vec<Content> = items.iter().map(ProfileItem::message).collect();
        let text = messages.iter().filter_map(|message| message.text.as_deref()).collect::<Vec<_>>().join("\n");
        let picture = messages.into_iter().find_map(|message| message.picture);
        profile_history::log(
            node,
            command.actor,
            command.request,
            &Content { picture, ..Content::text(text) },
            &screened(&items),
        )
        .await?;
    }
    // Preserve the replaced picture last, so that no copy is stored if the history refuses the change.
    if let Some((author, item)) = held {
        // The picture may be older than the history, or its message may have expired.
        let Content { text, picture, .. } = item.message();
        let note = automatic(format!("Shown until now. {}", text.unwrap_or_default()));
        let note = Content { picture, ..note };
        if !profile_history::log(node, author, command.request, &note, "").await? {
            // This request id was already used for different content, so the picture has not been preserved yet.
            profile_history::log(node, author, RequestId::from_bytes(node.member.random_bytes()), &note, "").await?;
        }
    }
    Ok(!items.is_empty())
}

/// Refuses a status whose end has passed. A retry gets its original outcome instead, however late it arrives.
pub(super) async fn check_status_end(node: &Node, command: &MetaCommand) -> Result<(), Status> {
    let MetaAction::Account(AccountAction::ChangeAccount { changes, .. }) = &command.action else { return Ok(()) };
    if changes.number(Attribute::StatusUntil).is_none_or(|until_us| until_us > command.stamp_us) {
        return Ok(());
    }
    let (actor, request) = (command.actor, command.request);
    let is_retry = meta::read(&node.member, move |rows: &ShardRows| has_outcome(rows, actor, request)).await;
    match is_retry.map_err(reply::reading)? {
        true => Ok(()),
        false => Err(invalid("`status.until` is in the past: choose a later time, or omit it")),
    }
}

/// Adds a note to the author's profile history that `meta` refused the recorded change. This is best effort, because
/// `meta` also has an entry for the refusal.
pub(super) async fn note_refused(node: &Arc<Node>, author: PersonId, request: RequestId, refusal: Refusal) {
    let note = automatic(format!("The previous change was refused: {}", refusal.reason()));
    if let Err(error) = profile_history::log(node, author, request, &note, "").await {
        tracing::debug!(error = error.message, "cannot note a refusal in a profile history");
    }
}

/// Returns whether an action accepts an invitation without publishing the names it carries: the invitation is unknown
/// or only resets a password.
fn ignores_names(rows: &ShardRows, action: &MetaAction) -> Result<bool, StoreError> {
    let MetaAction::Account(AccountAction::AcceptInvitation { invitation, person, .. }) = action else {
        return Ok(false);
    };
    let Some(found) = credential(rows, *invitation)? else { return Ok(true) };
    // A router names the link's own user only if that user still has to choose a user name, or if there are no names.
    Ok(found.attributes.id(Attribute::Guest).is_some_and(|guest| guest != *person))
}

fn automatic(text: String) -> Content {
    Content { automatic: Some(String::new()), ..Content::text(text) }
}

fn screened(items: &[ProfileItem]) -> String {
    items.iter().map(ProfileItem::screened).collect::<Vec<_>>().join("\n")
}

/// Applies the policy's file rules, and returns any refusal with the rule's note. Also applies content rules where the
/// profile history cannot: below its feature level, and for an author who has no account, and so no zone, yet.
fn policy_refusal(rules: &Rules, command: &MetaCommand) -> Result<Option<(Refusal, String)>, StoreError> {
    let Some(policy) = rules.policy() else { return Ok(None) };
    let (text, writer) = if let MetaAction::Account(AccountAction::AcceptInvitation { attributes, .. }) =
        &command.action
    {
        ([Attribute::Name, Attribute::UserName].map(|name| attributes.text(name)).join("\n"), Segments::ANYBODY)
    } else {
        let (items, writer) = (profile_items(command.actor, &command.action), rules.segments_of(&[command.actor])?[0]);
        // A rule that applies to only some readers hides the picture from those readers instead of refusing it.
        let pictures = items.iter().filter_map(|item| Some((item.field, item.picture.as_ref()?)));
        let mut barring = pictures.flat_map(|(field, picture)| picture_rules(&policy, writer, field, picture));
        if let Some(rule) = barring.find(|rule| rule.to.has(Zone::Inside)) {
            return Ok(Some((Refusal::FileBarred, rule.note.clone())));
        }
        if items.is_empty() || command.level >= GOVERNED_CONTENT {
            return Ok(None);
        }
        (screened(&items), writer)
    };
    let found = rules
        .screen()
        .and_then(|screen| screen.evaluate(&screen.find(&Content::text(text)), writer, Segments::ANYBODY));
    Ok(found.filter(|found| found.action != ContentAction::Log).map(|found| (Refusal::ContentRefused, found.note)))
}

/// Returns the picture that a command replaces or removes, if it must be preserved: a legal hold covers its author, or
/// it is an emoji that is older than the history.
fn held_picture(rows: &ShardRows, command: &MetaCommand) -> Result<Option<(PersonId, ProfileItem)>, StoreError> {
    let Some((author, item)) = replaced_picture(rows, &command.action)? else { return Ok(None) };
    let may_remove = author == command.actor || command.rule == RuleId::OperatorsOperate.number();
    let message = item.message();
    let is_only_copy = match emoji_in(&message).filter(|_| command.level >= GOVERNED_CONTENT) {
        Some((name, digest)) => audit::emoji_period(rows, (author, name, digest))?.is_none(),
        None => false,
    };
    let is_needed = is_only_copy || audit::holds(rows)?.1.iter().any(|hold| hold.has_profile(author));
    Ok((may_remove && is_needed).then_some((author, item)))
}
