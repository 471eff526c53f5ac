//! A sponsor adds guests to a room through approved requests, while a directory moves an employee into and out of the
//! group that the room follows. The shard's leader carries out both, and must do so once, whichever leaders fail.

use std::time::{Duration, SystemTime};

use hansard_client::{
    Client, ClientError, Config, RequestId,
    v1::{
        AskRoomAccessRequest, AskRoomAccessResponse, CreateGuestRequest, CreateGuestResponse, SetGuestEndRequest,
        SetGuestEndResponse, Visibility,
    },
};
use hansard_domain::{Kind, RoomId, meta::SiteName};
use rand::{RngExt, rngs::StdRng};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::{PAUSE, pause, retry};
use crate::{
    evidence::Evidence, features::call_until_known, history::History, http, layout::router_url, net::connector,
    tokens::token, trace::note,
};

pub(super) const POLICY: &str = "[guests]\ninvited_by = [\"inside\"]\nurl = \"https://partners.example.com\"\n";
const LIFETIME: Duration = Duration::from_secs(30 * 86_400);
const SCIM_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Notes {
    pub(super) room: Option<String>,
    sponsor: String,
    employee: String,
    /// The guests who were seen to enter the room.
    pub(super) guests: Vec<String>,
    /// How often the employee was seen to enter or leave the room.
    pub(super) moves: usize,
}

struct Users {
    sponsor: Client,
    approver: Client,
    room: String,
    routers: usize,
    history: History,
}

/// Runs until the faults have ended. Only a leap of all clocks justifies giving up, because guests, approvals and the
/// directory's token then expire.
pub(super) async fn run(routers: usize, history: History, rng: StdRng) -> turmoil::Result {
    // A leap is recorded when the faults end.
    let has_leapt = async || {
        while !history.with(|inner| inner.features.must_stop) {
            sleep(PAUSE).await;
        }
        history.with(|inner| inner.leapt_us > 0)
    };
    tokio::select! {
        biased;
        true = has_leapt() => Ok(()),
        result = Box::pin(admit(routers, history.clone(), rng)) => match result {
            Err(error) if matches!(error.downcast_ref(), Some(ClientError::Refused(_))) && has_leapt().await => Ok(()),
            result => result,
        },
    }
}

async fn admit(routers: usize, history: History, mut rng: StdRng) -> turmoil::Result {
    let connect = |name: &str, is_operator| {
        let config = Config::new((0..routers).map(router_url), token(name, is_operator));
        Box::pin(Client::connect(Config { connector: Some(connector()), ..config }))
    };
    let (sponsor, approver) = (connect("sponsor", true).await?, connect("contact approver", true).await?);
    let employee = connect("group member", false).await?.person();
    let create = async |owner: Client| owner.create_room_at(SiteName::COMPANY, "team", "", Visibility::Private).await;
    let users = Users { room: retry(&sponsor, create).await?.id, sponsor, approver, routers, history };
    let (secret, group) = Box::pin(users.link_group(&mut rng)).await?;
    users.note(|notes| {
        (notes.room, notes.sponsor) = (Some(users.room.clone()), users.sponsor.person());
        notes.employee.clone_from(&employee);
    });
    for round in 0_u32.. {
        let is_last = users.history.with(|inner| inner.features.must_stop);
        let guest = Box::pin(users.admit_guest(round)).await?;
        for is_member in [true, false] {
            pause(&mut rng, 3_000).await;
            let members = if is_member { json!([{"value": employee}]) } else { json!([]) };
            let team = json!({"displayName": "Team", "members": members});
            // A request that timed out can arrive after the next one, so the directory repeats its latest state.
            loop {
                users.scim(&secret, ("PUT", &format!("/scim/v2/Groups/{group}")), &team, &mut rng).await;
                if users.has_member(&employee).await? == is_member {
                    break;
                }
                sleep(PAUSE).await;
            }
            users.note(|notes| notes.moves += 1);
        }
        let id = RequestId::fresh();
        let end = SetGuestEndRequest { request_id: id.to_string(), person: guest, ends: None };
        let call = async |it: Client| it.call("hansard.v1.GuestService/SetGuestEnd", &end, Some(&end.request_id)).await;
        let _: SetGuestEndResponse = Box::pin(call_until_known(&users.sponsor, id, call)).await?;
        if is_last {
            break;
        }
    }
    Ok(())
}

impl Users {
    /// Makes the room follow a new directory group. Returns the directory's token, and the group's id.
    async fn link_group(&self, rng: &mut StdRng) -> Result<(String, String), Box<dyn std::error::Error>> {
        let bot = retry(&self.sponsor, async |operator| operator.create_bot("Directory").await).await?.id;
        // Each attempt has a new secret, so it needs a new request id.
        let secret = loop {
            match self.sponsor.create_token("scim", &["provision".to_owned()], LIFETIME, &bot).await {
                Err(ClientError::Unknown { .. }) => sleep(PAUSE).await,
                issued => break issued?.secret,
            }
        };
        let user = json!({"userName": "member@example.com", "externalId": "group member"});
        self.scim(&secret, ("POST", "/scim/v2/Users"), &user, rng).await;
        self.scim(&secret, ("POST", "/scim/v2/Groups"), &json!({"displayName": "Team"}), rng).await;
        let groups = retry(&self.sponsor, async |operator| operator.groups(1, "").await).await?.groups;
        let group = groups.into_iter().next().ok_or("the directory's group is missing")?.id;
        retry(&self.sponsor, async |owner| owner.set_room_group(&self.room, &group).await).await?;
        Ok((secret, group))
    }

    /// Repeats a request until it has taken effect. A conflict means that an earlier attempt has.
    async fn scim(&self, secret: &str, target: (&str, &str), body: &Value, rng: &mut StdRng) {
        let (header, body) = (format!("authorization: Bearer {secret}"), body.to_string());
        loop {
            let router = rng.random_range(0..self.routers);
            let response = timeout(SCIM_TIMEOUT, http::request(router, target, &header, &body)).await;
            let status = response.ok().and_then(Result::ok).and_then(|(status, _)| status);
            note(&format!("{target:?} at router{router}: {status:?}"));
            if matches!(status, Some(200 | 201 | 409)) {
                return;
            }
            sleep(PAUSE).await;
        }
    }

    /// Creates a guest, has them approved for the room, and waits until they are a member.
    async fn admit_guest(&self, number: u32) -> Result<String, Box<dyn std::error::Error>> {
        let id = RequestId::fresh();
        let create = CreateGuestRequest {
            request_id: id.to_string(),
            name: format!("Guest {number}"),
            email: format!("guest{number}@customer.example"),
            organisation: "Customer".to_owned(),
            ends: Some((SystemTime::now() + LIFETIME).into()),
        };
        let call =
            async |it: Client| it.call("hansard.v1.GuestService/CreateGuest", &create, Some(&create.request_id)).await;
        let created: CreateGuestResponse = call_until_known(&self.sponsor, id, call).await?;
        let (guest, id) = (created.person.ok_or("the response has no guest")?.id, RequestId::fresh());
        let (request_id, room, person) = (id.to_string(), self.room.clone(), guest.clone());
        let ask = AskRoomAccessRequest { request_id, room, person, ..AskRoomAccessRequest::default() };
        let call =
            async |it: Client| it.call("hansard.v1.PolicyService/AskRoomAccess", &ask, Some(&ask.request_id)).await;
        let _: AskRoomAccessResponse = call_until_known(&self.sponsor, id, call).await?;
        let asks = retry(&self.approver, async |approver| approver.contacts(true, "").await).await?.asks;
        let ask = asks.into_iter().find(|ask| ask.person == guest).ok_or("the request for the room is missing")?.id;
        let allow = async |approver: Client| approver.allow_room_access(&ask, (&guest, &self.room), false, None).await;
        retry(&self.approver, allow).await?;
        while !self.has_member(&guest).await? {
            sleep(PAUSE).await;
        }
        self.note(|notes| notes.guests.push(guest.clone()));
        Ok(guest)
    }

    async fn has_member(&self, person: &str) -> Result<bool, ClientError> {
        let page = retry(&self.sponsor, async |owner| owner.members(&self.room, 1_000, "").await).await?;
        Ok(page.members.iter().any(|member| member.person == person))
    }

    fn note(&self, change: impl FnOnce(&mut Notes)) {
        self.history.with(|inner| change(&mut inner.content.admissions));
    }
}

/// Returns the violations, and takes the rooms out of the evidence, because other invariants do not know them.
pub(super) fn check(notes: &Notes, evidence: &mut Evidence) -> anyhow::Result<Vec<String>> {
    // Only the seeds with this workload have a room.
    let Some(id) = &notes.room else { return Ok(Vec::new()) };
    let room = evidence.rooms.remove(id).unwrap_or_default();
    evidence.rooms.remove(&RoomId::of_profile(notes.sponsor.parse()?).to_string());
    let kinds_about = |person: &str| -> Vec<Kind> {
        room.entries.iter().filter(|entry| entry.person.as_deref() == Some(person)).map(|entry| entry.kind).collect()
    };
    let wrong = notes.guests.iter().filter(|guest| kinds_about(guest) != [Kind::Invited]);
    let mut violations = Vec::from_iter(wrong.map(|guest| {
        let entries = room.entries.iter().filter(|entry| entry.person.as_ref() == Some(guest));
        let entries = Vec::from_iter(entries.map(|entry| (entry.kind, entry.time_us, &entry.text)));
        format!("admitted_once: {guest} has the entries {entries:?} in {id} of shard {:?}", room.shard)
    }));
    let moves = kinds_about(&notes.employee);
    let alternates = moves.iter().zip([Kind::Invited, Kind::Removed].iter().cycle()).all(|(found, kind)| found == kind);
    if !alternates || moves.len() < notes.moves {
        violations.push(format!("group_followed: {} moves were seen, and the entries are {moves:?}", notes.moves));
    }
    Ok(violations)
}
