//! `hansard room` and `hansard dm`.

use std::io::{self, IsTerminal};

use anyhow::Context;
use hansard_client::{
    Client,
    v1::{Commit, Role, Room, RoomFilter, RoomNotify, Visibility},
};
use hansard_domain::meta::SiteName;
use serde_json::Value;

use super::room_args::{DmArgs, NotifyName, RoleName, RoomCommand};
use super::room_group;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::{NameCache, new_person_id, person_id, person_id_to_restrict, person_ids};
use crate::lookup::rooms::{labels, public_room_id, room_id, rooms};
use crate::output::{Output, print, render};
use crate::pages;

/// How long `room create` looks for a room of the same name. An unreachable shard must not delay the command.
const NAMESAKE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(2);

impl From<RoleName> for Role {
    fn from(name: RoleName) -> Self {
        match name {
            RoleName::Owner => Self::Owner,
            RoleName::Member => Self::Member,
            RoleName::Guest => Self::Guest,
        }
    }
}

impl From<NotifyName> for RoomNotify {
    fn from(name: NotifyName) -> Self {
        match name {
            NotifyName::All => Self::All,
            NotifyName::Mentions => Self::Mentions,
            NotifyName::Nothing => Self::Nothing,
            NotifyName::Default => Self::Unspecified,
        }
    }
}

pub(crate) async fn run(options: &ConnectArgs, repeat: &RetryArgs, command: RoomCommand) -> anyhow::Result<()> {
    let client = repeat.with(options.connect().await?);
    let may_revoke = matches!(
        command,
        RoomCommand::Remove { .. }
            | RoomCommand::Role { .. }
            | RoomCommand::Close { .. }
            | RoomCommand::MakePrivate { .. }
    );
    let commit = match command {
        RoomCommand::Create { name, public, topic, office, company } => {
            let visibility = if public { Visibility::Public } else { Visibility::Private };
            let home = if company { SiteName::COMPANY } else { office.as_deref().unwrap_or_default() };
            let room = client.create_room_at(home, &name, &topic, visibility).await?;
            if public {
                warn_about_namesakes(&client, &room).await;
            }
            return show_created(&client, options, room).await;
        }
        RoomCommand::List { public, invited } => {
            let filter = match (public, invited) {
                (true, _) => RoomFilter::Public,
                (false, true) => RoomFilter::Invited,
                (false, false) => RoomFilter::Joined,
            };
            return show_rooms(&client, options, &rooms(&client, filter).await?).await;
        }
        RoomCommand::Branch { room, join } => {
            let room = room_id(&client, &room).await?;
            let branch = client.join_branch(&room, &join.unwrap_or_default()).await?;
            return show_created(&client, options, branch).await;
        }
        RoomCommand::Members { room } => return members(&client, options, &room_id(&client, &room).await?).await,
        RoomCommand::Join { room } => client.join(&public_room_id(&client, &room).await?).await,
        RoomCommand::Leave { room } => client.leave(&room_id(&client, &room).await?).await,
        RoomCommand::Notify { room, of: level } => {
            return client.set_notify(&room_id(&client, &room).await?, level.into()).await.map_err(Into::into);
        }
        RoomCommand::Rename { room, name, confirmed } => {
            client.rename_room(&room_id(&client, &room).await?, &name, confirmed).await
        }
        RoomCommand::Archive { room } => client.archive_room(&room_id(&client, &room).await?, false).await,
        RoomCommand::Unarchive { room } => client.archive_room(&room_id(&client, &room).await?, true).await,
        RoomCommand::MakePrivate { room } => client.make_room_private(&room_id(&client, &room).await?).await,
        RoomCommand::ShareHistory { room, stop } => client.share_history(&room_id(&client, &room).await?, stop).await,
        RoomCommand::RestrictPosting { room, stop } => {
            client.restrict_posting(&room_id(&client, &room).await?, stop).await
        }
        RoomCommand::Group { room, group, everyone, none } => {
            let room = room_id(&client, &room).await?;
            let group = match group {
                Some(group) => room_group::find(&client, &group).await?,
                None if everyone => room_group::EVERYONE.to_owned(),
                None if none => String::new(),
                None => return room_group::show(&client, options.output, &room).await,
            };
            client.set_room_group(&room, &group).await
        }
        RoomCommand::Topic { room, topic } => client.set_topic(&room_id(&client, &room).await?, &topic).await,
        RoomCommand::Invite { room, person, role, known } => {
            let room = room_id(&client, &room).await?;
            let person = match known {
                true => person_id(&client, &person).await?,
                false => new_person_id(&client, &person).await?,
            };
            client.invite(&room, &person, role.into()).await
        }
        RoomCommand::Remove { room, person, reason } => {
            let (room, person) = (room_id(&client, &room).await?, person_id_to_restrict(&client, &person).await?);
            let removed = client.remove(&room, &person, &reason).await;
            if let Ok(commit) = &removed {
                super::offboarding::note_removal(&client, commit, &person).await;
            }
            removed
        }
        RoomCommand::Role { room, person, role } => {
            let (room, person) = (room_id(&client, &room).await?, person_id_to_restrict(&client, &person).await?);
            client.set_role(&room, &person, role.into()).await
        }
        // These commands take only a room id. Room names are looked up among the caller's rooms, and an operator need
        // not be a member.
        RoomCommand::Close { room, reason } => client.close_room(&room, &reason).await,
        RoomCommand::Owner { room, person, reason } => {
            let person = person_id(&client, &person).await?;
            client.name_owner(&room, &person, &reason).await
        }
    };
    if may_revoke && commit.is_ok() {
        warn_about_unreached_offices(&client).await;
    }
    show_commit(options, &commit?)
}

/// Warns if another public room has the new room's name. The room exists by now, so a failed lookup is ignored.
async fn warn_about_namesakes(client: &Client, created: &Room) {
    let is_namesake = |room: &Room| room.id != created.id && room.name.to_lowercase() == created.name.to_lowercase();
    let listed = tokio::time::timeout(NAMESAKE_TIMEOUT, rooms(client, RoomFilter::Public)).await;
    if let Ok(Ok(public)) = listed
        && let Some(other) = public.into_iter().find(is_namesake)
    {
        eprintln!("warning: the public room {} has the same name, so commands need a room id", other.id);
    }
}

/// Opens a DM with one user, a group DM with several users, or the caller's own notes.
pub(crate) async fn dm(args: &DmArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let people = person_ids(&client, &args.people).await?;
    if let [person] = &people[..]
        && *person != client.person()
    {
        return show_created(&client, &args.options, client.open_direct(person).await?).await;
    }
    let group_dm = client.open_group_talk(&people).await?;
    for (id, name) in people.iter().zip(&args.people) {
        if let Some(left_out) = group_dm.left_out.iter().find(|left_out| left_out.person == *id) {
            eprintln!("note: {name} was not added: {} ({})", render::printable(&left_out.message), left_out.reason);
        }
    }
    show_created(&client, &args.options, group_dm.room.context("the response contains no room; please report this")?)
        .await
}

/// Prints a room that was just created or opened. If table output goes to a pipe, prints only the id, so that a script
/// can pass it to the next command.
async fn show_created(client: &Client, options: &ConnectArgs, room: Room) -> anyhow::Result<()> {
    if options.output == Output::Table && !io::stdout().is_terminal() {
        return print::line(&room.id);
    }
    show_rooms(client, options, &[room]).await
}

/// Prints the room, seq and time of a committed change.
pub(crate) fn show_commit(options: &ConnectArgs, commit: &Commit) -> anyhow::Result<()> {
    if commit.provisional {
        crate::connect::note_provisional();
    }
    if options.output == Output::Json {
        return render::message(commit);
    }
    let time = commit.time.as_ref().map_or_else(String::new, |time| render::local_time(time.seconds));
    render::table(&["room", "seq", "time"], [vec![commit.room.clone(), commit.seq.to_string(), time]])
}

async fn show_rooms(client: &Client, options: &ConnectArgs, rooms: &[Room]) -> anyhow::Result<()> {
    if options.output == Output::Json {
        return rooms.iter().try_for_each(render::message);
    }
    let titles = labels(client, rooms).await;
    let rows = rooms.iter().map(|room| {
        let role = render::role(room.role).to_owned();
        let visibility = if room.group_talk { "group" } else { render::visibility(room.visibility) }.to_owned();
        let (members, head) = (room.members.to_string(), room.head_seq.to_string());
        let state = match room {
            Room { as_of: Some(time), .. } => format!("as of {}", render::local_time(time.seconds)),
            Room { closed: true, .. } => "closed".to_owned(),
            Room { hidden: true, .. } => "left".to_owned(),
            Room { archived: true, .. } => "archived".to_owned(),
            Room { invited: 0, posting_restricted: true, .. } => "only owners post".to_owned(),
            Room { invited: 0, history_shared: true, .. } => "history shared".to_owned(),
            Room { invited: 0, .. } => String::new(),
            Room { invited, .. } => format!("invited as {}", render::role(*invited)),
        };
        let state = match (room.confined.join(", "), state) {
            (sites, state) if sites.is_empty() => state,
            (sites, state) if state.is_empty() => format!("confined to {sites}"),
            (sites, state) => format!("{state}; confined to {sites}"),
        };
        vec![room.id.clone(), titles[&room.id].clone(), visibility, role, members, head, room.topic.clone(), state]
    });
    render::table(&["id", "name", "visibility", "role", "members", "head", "topic", "state"], rows)
}

async fn members(client: &Client, options: &ConnectArgs, room: &str) -> anyhow::Result<()> {
    let all = pages::all(async |size, token| {
        let page = match options.output {
            Output::Json => client.members(room, size, token).await?,
            _ => {
                let response = client.members_as_of(room, size, token).await?;
                if let Some(time) = response.as_of.filter(|_| token.is_empty()) {
                    eprintln!("({})", render::as_of(time.seconds));
                }
                response.answer
            }
        };
        Ok((page.members, page.next_page_token))
    })
    .await?;
    let mut names = NameCache::default();
    names.fetch(client, all.iter().map(|member| member.person.as_str())).await;
    if options.output == Output::Json {
        for member in &all {
            let mut object = render::object(member)?;
            object.insert("name".into(), names.get(&member.person).map_or(Value::Null, Value::from));
            print::line(&serde_json::to_string(&object)?)?;
        }
        return Ok(());
    }
    let mut owners = NameCache::default();
    owners.fetch(client, all.iter().filter_map(|member| names.owner(&member.person))).await;
    let rows = all.iter().map(|member| {
        let owner = names.owner(&member.person).map(|owner| format!(" of {}", owners.show(owner)));
        let name = names.label(&member.person).to_owned() + &owner.unwrap_or_default();
        vec![member.person.clone(), name, render::role(member.role).to_owned(), member.since_seq.to_string()]
    });
    render::table(&["person", "name", "role", "since"], rows)
}
