//! `hansard audit forget`: erases all that somebody has said, room by room. The export of what is kept of them says where.

use std::path::PathBuf;

use anyhow::Result;
use aws_lc_rs::digest;
use clap::Args;
use data_encoding::HEXLOWER;
use hansard_client::v1::{EraseMessagesRequest, EraseMessagesResponse};
use hansard_client::{Client, RequestId};
use hansard_export::Manifest;
use serde_json::json;

use super::show::seqs;
use crate::client::render;
use crate::connect::{ConnectArgs, Output, RepeatArgs};
use crate::exit::{Exit, Failure};
use crate::print;

/// `audit forget FOLDER`
#[derive(Debug, Args)]
pub(crate) struct ForgetArgs {
    /// What `hansard worker export --person` has written of them.
    #[arg(value_name = "FOLDER")]
    export: PathBuf,
    /// The legal ground, which the members of the rooms see.
    #[arg(long)]
    ground: String,
    /// The number of the case, if there is one.
    #[arg(long, default_value = "")]
    case: String,
}

/// Erases all, but for what must be kept.
pub(super) async fn run(options: &ConnectArgs, repeat: &RepeatArgs, args: ForgetArgs) -> Result<Exit> {
    let (ForgetArgs { export, ground, case }, shown) = (&args, args.export.display());
    let manifest = Manifest::read(export)?;
    let Some(person) = manifest.person.filter(|_| manifest.complete) else {
        let what = "is no whole export of what is kept of one person: write it by `hansard worker export --person ID`";
        return Err(Failure::usage(format!("{shown} {what}")).into());
    };
    let (client, as_json) = (options.connect().await?, options.output == Output::Json);
    let (request, mut erased, mut rooms, mut stays) = (repeat.request_id.unwrap_or_else(RequestId::fresh), 0, 0, false);
    for room in manifest.last_seqs.into_keys() {
        let client = client.with_request_id(in_room(request, &room)?);
        let (room, person, ground, case) = (room.clone(), person.clone(), ground.clone(), case.clone());
        let wanted = EraseMessagesRequest { room: room.clone(), person, ground, case, ..Default::default() };
        let done = erase(&client, wanted).await?;
        (erased, rooms) = (erased + done.erased, rooms + u64::from(done.erased > 0));
        stays |= !(done.held_seqs.is_empty() && done.early_seqs.is_empty() && done.locked_seqs.is_empty());
        if as_json {
            let act = done.act.as_ref().map(|act| &act.id);
            let (held, early, locked) = (&done.held_seqs, &done.early_seqs, &done.locked_seqs);
            let told = json!({ "room": room, "erased": done.erased, "held": held, "early": early, "locked": locked, "act": act });
            print::line(&told.to_string())?;
        } else {
            let name = manifest.titles.get(&room).map_or("", |title| &title.name);
            tell(&format!("{} ({room})", if name.is_empty() { "direct talk" } else { name }), &done)?;
        }
    }
    if !as_json {
        print::line(&format!("{erased} messages of {rooms} rooms are erased"))?;
    }
    Ok(if stays { Exit::Refused } else { Exit::Ok })
}

/// One request for each room, the same whenever the command is repeated with its id.
fn in_room(request: RequestId, room: &str) -> Result<RequestId> {
    let hash = digest::digest(&digest::SHA256, format!("{request} {room}").as_bytes());
    Ok(HEXLOWER.encode(&hash.as_ref()[..16]).parse()?)
}

/// Erases in one room, step by step.
async fn erase(client: &Client, request: EraseMessagesRequest) -> Result<EraseMessagesResponse> {
    let mut done = client.erase_messages(request.clone()).await?;
    while done.next_seq > 0 {
        let after_seq = done.next_seq;
        let next = client.erase_messages(EraseMessagesRequest { after_seq, ..request.clone() }).await?;
        done.erased += next.erased;
        done.held_seqs.extend(next.held_seqs);
        done.early_seqs.extend(next.early_seqs);
        done.locked_seqs.extend(next.locked_seqs);
        done.act = done.act.or(next.act);
        done.next_seq = next.next_seq;
    }
    Ok(done)
}

/// What stays in a room, and why.
fn tell(room: &str, done: &EraseMessagesResponse) -> Result<()> {
    let act = done.act.as_ref().map_or_else(String::new, |act| format!(": hansard audit confirm {}", act.id));
    for (kept, why, act) in [
        (&done.held_seqs, "holds keep", ""),
        (&done.locked_seqs, "by law nobody may erase yet", ""),
        (&done.early_seqs, "a second person has to say yes to", &act),
    ] {
        if !kept.is_empty() {
            print::line(&format!("{}: {why} {}{act}", render::printable(room), seqs(kept)))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_room_has_a_request_of_its_own_and_always_the_same() {
        let request = RequestId::fresh();
        let [one, again, other] = ["a", "a", "b"].map(|room| in_room(request, room).unwrap());
        assert!(one == again && one != other && one != request);
    }
}
