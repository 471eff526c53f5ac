//! Reports what a user leaves behind when they are deactivated, or removed from a room.

use anyhow::Result;
use hansard_client::Client;
use hansard_proto::v1::{Commit, HookKind, OffboardingKind as Kind};

use super::advice::Deactivation;
use crate::lookup::offices::warn_about_unreached_offices;
use crate::output::{Output, print, render};

/// `hansard people offboard`.
pub(super) async fn run(client: &Client, output: Output, person: &str, dry_run: bool) -> Result<()> {
    let report =
        client.offboard(person, dry_run).await.map_err(|error| anyhow::Error::new(error).context(Deactivation))?;
    if report.incomplete {
        eprintln!("warning: the list is incomplete, because it is too long or a shard did not respond");
    }
    if !dry_run {
        warn_about_unreached_offices(client).await;
    }
    if output == Output::Json {
        return render::message(&report);
    }
    let rows = report.items.iter().map(|item| {
        let (what, effect) = describe(item.kind());
        let what = if item.id.is_empty() { format!("{what}: {}", item.count) } else { what.to_owned() };
        vec![what, item.name.clone(), item.id.clone(), item.room.clone(), effect.to_owned()]
    });
    render::table(&["item", "name", "id", "room", "effect"], rows)?;
    print::line(match dry_run {
        true => "Nothing was changed.",
        false => "The user is deactivated. `hansard audit log` shows the record of this offboarding.",
    })
}

fn describe(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Unspecified => ("other", "unknown to this release"),
        Kind::Session => ("browser session", "revoked"),
        Kind::Token => ("token", "revoked"),
        Kind::SignInMethods => ("sign-in methods", "refused while the account is deactivated"),
        Kind::Invitation => ("invitation", "revoked"),
        Kind::PushSubscriptions => ("push subscriptions", "deleted"),
        Kind::ScheduledMessages => ("scheduled messages", "not sent"),
        Kind::Bot => ("bot", "can only post; transfer it with `hansard people owner`"),
        Kind::GuestBot => ("guest's bot or webhook", "stops; it can be transferred or adopted"),
        Kind::DirectoryToken => ("SCIM token", "keeps working; replace it, then run `hansard token end`"),
        Kind::IncomingWebhook => ("incoming webhook", "keeps posting; a room owner can run `hansard hook adopt`"),
        Kind::OutgoingWebhook => ("outgoing webhook", "stops; a room owner can run `hansard hook adopt`"),
        Kind::OwnedRoom => ("room without another owner", "stays; name an owner with `hansard room owner`"),
        Kind::Role => ("operator or records officer roles", "prevent the offboarding; remove them first"),
        Kind::InvitedGuest => ("invited guest", "keeps their access; offboard them too if they should leave"),
        Kind::Memberships => ("room memberships", "give no access; the messages stay"),
    }
}

/// Names what keeps working after a deactivation. An older cluster cannot list that, and the deactivation is done
/// anyway.
pub(super) async fn note_remaining(client: &Client, person: &str) {
    for item in client.offboard(person, true).await.unwrap_or_default().items {
        if matches!(item.kind(), Kind::Bot | Kind::DirectoryToken | Kind::IncomingWebhook) {
            let (what, effect) = describe(item.kind());
            eprintln!("note: their {what} {:?} ({}) {effect}", item.name, item.id);
        }
    }
}

/// Names the bots that were removed from a room with a user, and the user's webhooks.
pub(super) async fn note_removal(client: &Client, removal: &Commit, person: &str) {
    let hooks = client.hooks(&removal.room).await.unwrap_or_default();
    for hook in hooks.iter().filter(|hook| hook.creator == person) {
        let (what, effect) =
            describe(if hook.kind() == HookKind::Incoming { Kind::IncomingWebhook } else { Kind::OutgoingWebhook });
        eprintln!("note: their {what} {:?} {effect}", hook.name);
    }
    // The bots are removed just before their owner.
    let before = client.history(&removal.room, 0, removal.seq, 100).await.unwrap_or_default().events;
    let removed: Vec<String> =
        before.into_iter().rev().take_while(|event| event.kind == "removed").map(|event| event.person).collect();
    for bot in client.get_people(&removed).await.unwrap_or_default() {
        if bot.owner == person && hooks.iter().all(|hook| hook.id != bot.id) {
            eprintln!("note: their bot {:?} was removed too", bot.name);
        }
    }
}
