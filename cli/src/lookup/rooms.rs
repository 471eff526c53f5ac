//! Finds rooms by title. The title is a room's name, or the other members' names for a DM or group DM. A title can
//! replace the id if only one of the user's rooms has it.

use std::collections::HashMap;

use anyhow::Result;
use hansard_client::{
    Client,
    v1::{Room, RoomFilter},
};
use hansard_command::text::normalized;

use super::people::{NameCache, is_id};
use super::suggestions::Suggestions;
use crate::exit::Failure;
use crate::output::{render, waiting::waiting_for};
use crate::pages::PAGE_SIZE;

pub(crate) async fn rooms(client: &Client, filter: RoomFilter) -> Result<Vec<Room>> {
    let (mut rooms, mut token) = (Vec::new(), String::new());
    loop {
        let page = client.list_rooms_as_of(filter, PAGE_SIZE, &token).await?;
        render::note_incomplete(page.incomplete);
        rooms.extend(page.rooms);
        token = page.next_page_token;
        if token.is_empty() {
            return Ok(rooms);
        }
    }
}

/// Returns the titles of the rooms, keyed by room id.
pub(crate) async fn titles(client: &Client, rooms: &[Room]) -> HashMap<String, String> {
    titles_with(client, rooms, NameCache::show).await
}

/// Like [`titles`], but a DM with a bot has the bot's name. Only for text output, because that name is not unique.
pub(crate) async fn labels(client: &Client, rooms: &[Room]) -> HashMap<String, String> {
    titles_with(client, rooms, NameCache::label).await
}

async fn titles_with(
    client: &Client,
    rooms: &[Room],
    peer_name: for<'a> fn(&'a NameCache, &'a str) -> &'a str,
) -> HashMap<String, String> {
    let mut names = NameCache::default();
    names.fetch(client, rooms.iter().flat_map(|room| room.peers.iter().chain([&room.peer])).map(String::as_str)).await;
    let title = |room: &Room| match room.peer.as_str() {
        "" if room.abandoned => "(all others have left)".to_owned(),
        "" if room.group_talk && room.peers.is_empty() => "me".to_owned(),
        "" if room.group_talk => group_title(room.peers.iter().map(|peer| names.show(peer))),
        "" => room.name.clone(),
        peer => peer_name(&names, peer).to_owned(),
    };
    rooms.iter().map(|room| (room.id.clone(), title(room))).collect()
}

/// Returns the title of a group DM with these users. The title always contains a comma, so that a group DM with only
/// one other member is not mistaken for the DM with that user.
fn group_title<'a>(people: impl Iterator<Item = &'a str>) -> String {
    let mut people: Vec<String> = people.map(|name| normalized(name.trim())).collect();
    people.sort_unstable();
    people.join(",") + if people.len() < 2 { "," } else { "" }
}

/// Resolves an id or a title to the id of one of the caller's rooms.
pub(crate) async fn room_id(client: &Client, room: &str) -> Result<String> {
    find(client, room, RoomFilter::Joined).await
}

/// Resolves an id or a title to the id of a public room.
pub(crate) async fn public_room_id(client: &Client, room: &str) -> Result<String> {
    find(client, room, RoomFilter::Public).await
}

async fn find(client: &Client, room: &str, filter: RoomFilter) -> Result<String> {
    if is_id(room) {
        return Ok(room.to_owned());
    }
    let awaited = "all shards to list their rooms; pass a room id to avoid this lookup";
    let titles = titles(client, &waiting_for(awaited, rooms(client, filter)).await?).await;
    if room.starts_with("bot \"") && !titles.values().any(|title| normalized(title) == normalized(room)) {
        return Err(Failure::refused("any bot can take any name, so pass the room id from `hansard room list`").into());
    }
    let (description, list) = match filter {
        RoomFilter::Public => ("public room", "hansard room list --public"),
        _ => ("room of yours", "hansard room list"),
    };
    pick(room, &titles, description, list).map_err(Into::into)
}

fn pick(room: &str, titles: &HashMap<String, String>, description: &str, list: &str) -> Result<String, Failure> {
    let mut wanted = normalized(room);
    if room.contains(',') && !titles.values().any(|title| normalized(title) == wanted) {
        // The members of a group DM may be named in any order.
        wanted = group_title(room.split(','));
    }
    let mut matching_ids: Vec<&str> =
        titles.iter().filter(|(_, title)| normalized(title) == wanted).map(|(id, _)| id.as_str()).collect();
    matching_ids.sort_unstable();
    match matching_ids[..] {
        [only_id] => Ok(only_id.to_owned()),
        [] => {
            let mut suggestions = Suggestions::to(room);
            titles.values().for_each(|title| suggestions.consider(title));
            // The exit code is "refused" rather than "not found", because scripts rely on it.
            Err(Failure::refused(format!("no {description} is named {room:?}; see `{list}`{}", suggestions.hint())))
        }
        _ => Err(Failure::usage(format!(
            "{} rooms are named {room:?}; use one of these ids: {}",
            matching_ids.len(),
            matching_ids.join(", ")
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::Exit;

    #[test]
    fn group_dm_title_is_distinct_from_dm_title() {
        let group = |people: &str| group_title(people.split(' '));
        let titles = [("a", group("carol bob")), ("b", group("bob")), ("c", "bob".into()), ("d", "sales, east".into())];
        let titles = titles.map(|(id, title)| (id.to_owned(), title)).into();
        let picked = ["carol, bob", "bob,", "bob", "sales, east"].map(|room| pick(room, &titles, "", "").unwrap());
        assert_eq!(picked, ["a", "b", "c", "d"]);
    }

    #[test]
    fn room_name_resolves_only_if_unique() {
        let titles: HashMap<String, String> = [("a", "ops"), ("b", "ops"), ("c", "Zo\u{eb}"), ("d", "general")]
            .map(|(id, title)| (id.to_owned(), title.to_owned()))
            .into();
        let pick = |room| pick(room, &titles, "room of yours", "hansard room list");
        assert_eq!(pick("general").unwrap(), "d");
        assert_eq!(pick("Zoe\u{308}").unwrap(), "c");
        let several = pick("ops").unwrap_err();
        assert!(several.to_string().ends_with("one of these ids: a, b"), "{several}");
        assert_eq!(crate::exit::exit_code(&several.into()), Exit::Usage);
        let none = pick("genral").unwrap_err();
        assert!(none.to_string().contains("did you mean \"general\"?"), "{none}");
        assert_eq!(crate::exit::exit_code(&none.into()), Exit::Refused);
    }
}
