//! `hansard group`: manages the groups that users create for mentions.

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::{CreateCustomGroupResponse, CustomGroup};

use super::directory;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::lookup::people::{NameCache, is_id, person_id, person_ids};
use crate::output::{Output, print, render};
use crate::pages;

#[derive(Debug, Args)]
pub(crate) struct GroupArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: GroupCommand,
}

#[derive(Debug, Subcommand)]
enum GroupCommand {
    /// List user-created groups.
    List {
        /// List only the groups that this user belongs to.
        #[arg(long, value_name = "PERSON")]
        member: Option<String>,
    },
    /// Create a group and print its id. To be a member, include yourself in the list.
    Create {
        /// The name: 2 to 32 characters from a-z, 0-9, - and _.
        name: String,
        /// The users, each by id, user name or token subject.
        #[arg(required = true, value_name = "PERSON")]
        people: Vec<String>,
    },
    /// List a group's members.
    Members {
        /// The group's name or id.
        group: String,
    },
    /// Add members to a group that you created or belong to.
    Add {
        /// The group's name or id.
        group: String,
        /// The users, each by id, user name or token subject.
        #[arg(required = true, value_name = "PERSON")]
        people: Vec<String>,
    },
    /// Remove members from a group, or leave it.
    Remove {
        /// The group's name or id.
        group: String,
        /// The users, each by id, user name or token subject.
        #[arg(required = true, value_name = "PERSON")]
        people: Vec<String>,
    },
    /// Rename a group that you created.
    Rename {
        /// The group's name or id.
        group: String,
        /// The new name.
        name: String,
    },
    /// Delete a group that you created.
    End {
        /// The group's name or id.
        group: String,
    },
}

pub(crate) async fn run(args: &GroupArgs) -> Result<()> {
    let (client, output) = (&args.repeat.with(args.options.connect().await?), args.options.output);
    match &args.command {
        GroupCommand::List { member: None } => list(client, output, "").await?,
        GroupCommand::List { member: Some(member) } => list(client, output, &person_id(client, member).await?).await?,
        GroupCommand::Create { name, people } => {
            let group = client.create_custom_group(name, &person_ids(client, people).await?).await?;
            match output {
                Output::Json => render::message(&CreateCustomGroupResponse { group })?,
                Output::Table => print::line(&group)?,
            }
        }
        GroupCommand::Members { group } => {
            let group = group_id(client, group).await?;
            let people = pages::all(async |size, token| {
                client.group_members(&group, size, token).await.map(|page| (page.people, page.next_page_token))
            })
            .await?;
            directory::show(output, people)?;
        }
        GroupCommand::Add { group, people } => {
            client
                .change_custom_group(&group_id(client, group).await?, &person_ids(client, people).await?, &[])
                .await?;
        }
        GroupCommand::Remove { group, people } => {
            client
                .change_custom_group(&group_id(client, group).await?, &[], &person_ids(client, people).await?)
                .await?;
        }
        GroupCommand::Rename { group, name } => {
            client.rename_custom_group(&group_id(client, group).await?, name).await?
        }
        GroupCommand::End { group } => client.end_custom_group(&group_id(client, group).await?).await?,
    }
    Ok(())
}

async fn groups(client: &Client, member: &str) -> Result<Vec<CustomGroup>> {
    let page = async |size, token: &str| {
        client.custom_groups(member, size, token).await.map(|page| (page.groups, page.next_page_token))
    };
    Ok(pages::all(page).await?)
}

/// Resolves a group id, or the name of a user-created group, to the group's id.
pub(super) async fn group_id(client: &Client, group: &str) -> Result<String> {
    if is_id(group) {
        return Ok(group.to_owned());
    }
    let failure = match groups(client, "").await?.into_iter().find(|known| known.name == group) {
        Some(CustomGroup { id, shadowed: false, .. }) => return Ok(id),
        Some(CustomGroup { id, .. }) => {
            Failure::usage(format!("a user or company group is also named {group:?}; use the group's id, {id}"))
        }
        None => Failure::not_found(format!("group {group:?} not found; see `hansard group list`")),
    };
    Err(failure.into())
}

async fn list(client: &Client, output: Output, member: &str) -> Result<()> {
    let mut groups = groups(client, member).await?;
    groups.sort_by(|a, b| a.name.cmp(&b.name));
    if output == Output::Json {
        return groups.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(client, groups.iter().map(|group| group.creator.as_str())).await;
    let rows = groups.into_iter().map(|group| {
        let state = match group {
            CustomGroup { shadowed: true, .. } => "name conflict",
            CustomGroup { joined: true, .. } => "member",
            _ => "",
        };
        vec![group.id, group.name, group.members.to_string(), names.show(&group.creator).to_owned(), state.to_owned()]
    });
    render::table(&["id", "name", "members", "created by", "state"], rows)
}
