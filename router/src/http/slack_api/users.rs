//! `users.*`. Nodes restrict the results of these reads to what the caller may see.

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{PersonId, Refusal};
use hansard_proto::rpc::Status;
use hansard_proto::{status, v1};
use serde_json::{Value, json};
use tonic::Code;

use super::arguments::{Call, page};
use crate::hooks::sender::display_name;

/// The maximum number of pages of search results that are compared with an e-mail address.
const MAX_SEARCHED_PAGES: usize = 10;

pub(super) async fn info(call: &Call<'_>) -> Result<Value, Status> {
    let person = find(call, &call.required("user")?).await?;
    Ok(json!({ "ok": true, "user": user(&person, &team(call)?) }))
}

pub(super) async fn find(call: &Call<'_>, id: &str) -> Result<v1::Person, Status> {
    let unknown = || not_found(call, "no user has this id");
    let id: PersonId = id.parse().map_err(|_| unknown())?;
    call.sender.call(&v1::GetPeopleRequest { ids: vec![id.to_string()] }).await?.people.pop().ok_or_else(unknown)
}

pub(super) async fn lookup_by_email(call: &Call<'_>) -> Result<Value, Status> {
    let email = call.required("email")?.to_lowercase();
    // Most users share the domain, so searching for it would not narrow the results.
    let query = email.split('@').next().unwrap_or_default().to_owned();
    let mut search = v1::FindPeopleRequest { query, page_size: MAX_PAGE as i32, page_token: String::new() };
    let mut found = Vec::new();
    for _ in 0..MAX_SEARCHED_PAGES {
        let page = call.sender.call(&search).await?;
        found.extend(page.people.into_iter().filter(|person| !person.inactive && person.email.to_lowercase() == email));
        search.page_token = page.next_page_token;
        if search.page_token.is_empty() {
            break;
        }
    }
    found.dedup_by(|one, other| one.id == other.id);
    match found.as_slice() {
        [person] => Ok(json!({ "ok": true, "user": user(person, &team(call)?) })),
        [] => Err(not_found(call, "no active user has this e-mail address")),
        _ => Err(not_found(call, "several users have this e-mail address: use the user's id")),
    }
}

pub(super) async fn list(call: &Call<'_>) -> Result<Value, Status> {
    let list = v1::ListPeopleRequest { page_size: call.limit()? as i32, page_token: call.cursor() };
    let (found, team) = (call.sender.call(&list).await?, team(call)?);
    Ok(page("members", found.people.iter().map(|person| user(person, &team)).collect(), &found.next_page_token))
}

fn team(call: &Call<'_>) -> Result<String, Status> {
    Ok(call.sender.edge.directory().cluster()?.0.to_string())
}

fn not_found(call: &Call<'_>, text: &str) -> Status {
    call.sender.refuse(status::new(Code::NotFound, Refusal::PersonUnknown.reason(), text))
}

fn user(person: &v1::Person, team: &str) -> Value {
    let name = display_name(person);
    let mut profile = json!({ "real_name": name, "display_name": name, "title": person.title, "team": team });
    if !person.email.is_empty() {
        profile["email"] = json!(person.email);
    }
    json!({
        "id": person.id,
        "team_id": team,
        "name": if person.user_name.is_empty() { name } else { person.user_name.as_str() },
        "real_name": name,
        "deleted": person.inactive,
        "is_bot": person.bot,
        "is_restricted": person.zone() == v1::Zone::Outside,
        "tz": person.time_zone,
        "profile": profile,
    })
}
