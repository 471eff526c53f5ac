//! `hansard room group`: the directory group that a room's members follow.

use anyhow::Result;
use hansard_client::Client;
use hansard_client::v1::Group;

use crate::exit::Failure;
use crate::lookup::people::is_id;
use crate::output::{Output, print, render};
use crate::pages;

/// The value that stands for all employees.
pub(super) const EVERYONE: &str = "everyone";

/// Resolves the id or the name of a directory group to its id.
pub(super) async fn find(client: &Client, group: &str) -> Result<String> {
    if is_id(group) {
        return Ok(group.to_owned());
    }
    let found = directory_groups(client).await?.into_iter().find(|it| it.name.to_lowercase() == group.to_lowercase());
    let missing = || format!("the company's directory has no group {group:?}; for all employees, use --everyone");
    Ok(found.ok_or_else(|| Failure::not_found(missing()))?.id)
}

pub(super) async fn show(client: &Client, output: Output, room: &str) -> Result<()> {
    let linked = client.room_group(room).await?;
    if output == Output::Json {
        return render::message(&linked);
    }
    match linked.group.as_str() {
        "" => print::line("The room follows no group."),
        EVERYONE => print::line("The room is a default room for all employees."),
        id => {
            let group = directory_groups(client).await?.into_iter().find(|group| group.id == id);
            let name = group.map_or_else(|| id.to_owned(), |group| render::printable(&group.name));
            print::line(&format!("The room follows the group {name}."))
        }
    }
}

async fn directory_groups(client: &Client) -> Result<Vec<Group>> {
    let page =
        async |size, token: &str| client.groups(size, token).await.map(|page| (page.groups, page.next_page_token));
    Ok(pages::all(page).await?)
}
