//! `hansard audit forget`: erases all of a user's messages, in all rooms.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use clap::Args;
use hansard_client::RequestId;
use hansard_client::v1::{EraseMessagesResponse, ErasePersonRequest};
use hansard_domain::RoomId;
use serde_json::json;

use super::show::seqs;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Exit;
use crate::lookup::people::person_id;
use crate::output::{Output, print};

/// Lists the data that erasure never removes. This data does not affect the exit code.
const KEPT_BY_DESIGN: &str = "Kept by design:
  the account, and the names with which it was created
  data from an invitation, the identity provider or the directory, such as the e-mail address
  the author, room and time of each entry, memberships, sign-ins and notification preferences
  reasons and notes written as an operator, records officer, auditor or reviewer
  imported room names and topics whose author the export did not name
  uploads that were never sent, until they expire within two days
  other users' quotes and forwards, and existing exports and backups";

#[derive(Debug, Args)]
pub(crate) struct ForgetArgs {
    /// The user whose content to erase: an id, a user name or a token subject.
    person: String,
    /// The legal ground for the erasure. The rooms' members can see it.
    #[arg(long)]
    ground: String,
    /// The case number, if any.
    #[arg(long, default_value = "")]
    case: String,
}

/// Erases all of the user's content, except content that must be retained.
pub(super) async fn run(options: &ConnectArgs, repeat: &RetryArgs, args: ForgetArgs) -> Result<Exit> {
    let ForgetArgs { person, ground, case } = args;
    let client = options.connect().await?;
    let person = person_id(&client, &person).await?;
    // All steps share one request id, so repeating the command with that id returns the original responses.
    let request_id = repeat.request_id.unwrap_or_else(RequestId::fresh);
    let mut rooms: BTreeMap<String, EraseMessagesResponse> = BTreeMap::new();
    let (mut bots, mut transferred, mut avatar_held) = (BTreeSet::new(), Vec::new(), false);
    let mut accounts = vec![(person, client.with_request_id(request_id))];
    while let Some((person, client)) = accounts.pop() {
        let mut request =
            ErasePersonRequest { person, ground: ground.clone(), case: case.clone(), ..Default::default() };
        let last = loop {
            let mut step = client.erase_person(request.clone()).await?;
            if let Some(result) = step
                .done
                .take()
                .filter(|result| step.bot.is_empty() || result.erased > 0 || has_retained_messages(result))
            {
                accumulate(rooms.entry(step.room.clone()).or_default(), result);
            }
            bots.extend(Some(step.bot.clone()).filter(|bot| !bot.is_empty()));
            if step.next_page_token.is_empty() {
                break step;
            }
            request.page_token = step.next_page_token;
        };
        avatar_held |= last.face_held;
        transferred.extend(last.transferred_bots);
        // Imported history keeps the account that it was first filed under.
        for account in last.imported_accounts {
            let id = hansard_domain::RequestId::from_parts(&[request_id.to_string().as_bytes(), account.as_bytes()]);
            accounts.push((account, client.with_request_id(id.to_string().parse()?)));
        }
        let person = request.person.parse()?;
        let is_internal =
            |room: RoomId| [RoomId::of_profile(person), RoomId::of_first_level(person, room.slot())].contains(&room);
        rooms
            .retain(|room, result| !room.parse().is_ok_and(is_internal) || *result != EraseMessagesResponse::default());
    }
    for (room, result) in &rooms {
        if options.output == Output::Json {
            let approval = result.act.as_ref().map(|approval| &approval.id);
            let (held, early, locked) = (&result.held_seqs, &result.early_seqs, &result.locked_seqs);
            let line = json!({ "room": room, "erased": result.erased, "held": held, "early": early, "locked": locked, "act": approval });
            print::line(&line.to_string())?;
        } else {
            print_retained(room, result)?;
        }
    }
    if avatar_held {
        print::line(if options.output == Output::Json {
            r#"{"faceHeld":true}"#
        } else {
            "the avatar is under a legal hold and was not erased"
        })?;
    }
    if options.output != Output::Json {
        let erased = || rooms.values().map(|result| result.erased).filter(|erased| *erased > 0);
        print::line(&format!("erased {} messages in {} rooms", erased().sum::<u64>(), erased().count()))?;
        print::line(
            "Unless listed above, the user's reactions, topics, room names, profile, client settings and token labels \
             are erased too, and so are the profiles of their bots.",
        )?;
    }
    print_kept(options.output, &bots, &transferred)?;
    Ok(if avatar_held || rooms.values().any(has_retained_messages) { Exit::Refused } else { Exit::Ok })
}

fn has_retained_messages(result: &EraseMessagesResponse) -> bool {
    [&result.held_seqs, &result.early_seqs, &result.locked_seqs].iter().any(|kept| !kept.is_empty())
}

/// Prints the data that is kept by design, including the messages of the user's bots.
fn print_kept(output: Output, bots: &BTreeSet<String>, transferred: &[String]) -> Result<()> {
    let mut text = KEPT_BY_DESIGN.to_owned();
    text.extend(bots.iter().map(|bot| {
        format!("\n  anything that the user's bot {bot} wrote in rooms; to erase it, run this command with that id")
    }));
    text.extend(transferred.iter().map(|bot| {
        format!(
            "\n  the messages and profile of the transferred bot {bot}; to erase them, run this command with that id"
        )
    }));
    if output == Output::Json {
        // Scripts expect one JSON line per room on stdout.
        eprintln!("{text}");
    } else {
        print::line(&text)?;
    }
    Ok(())
}

fn accumulate(result: &mut EraseMessagesResponse, step: EraseMessagesResponse) {
    result.erased += step.erased;
    result.held_seqs.extend(step.held_seqs);
    result.early_seqs.extend(step.early_seqs);
    result.locked_seqs.extend(step.locked_seqs);
    result.act = result.act.take().or(step.act);
}

/// Prints the messages of a room that were not erased, with the reason.
fn print_retained(room: &str, result: &EraseMessagesResponse) -> Result<()> {
    let approval_hint = result.act.as_ref().map_or_else(String::new, |approval_hint| {
        format!(
            "; repeat this command after another records officer or operator has run: hansard audit confirm {}",
            approval_hint.id
        )
    });
    for (kept, reason, approval_hint) in [
        (&result.held_seqs, "not erased because of a legal hold:", ""),
        (
            &result.locked_seqs,
            "not erased because of a strict minimum retention period, or a feature level below 4:",
            "",
        ),
        (&result.early_seqs, "early erasure requires approval:", &approval_hint),
    ] {
        if !kept.is_empty() {
            print::line(&format!("room {room}: {reason} {}{approval_hint}", seqs(kept)))?;
        }
    }
    Ok(())
}
