//! Invitations by e-mail, sponsored guests, and rooms that follow a group.

use serde_json::{Value, json};

use crate::{
    caller::{Caller, in_days, text},
    digest::{DigestWorker, MailServer},
    harness::{Browser, Cluster, ExtraRouter, Page, eventually},
    people::http_at,
    policy::{activate_policy, provision_groups},
};

const PASSWORD: &str = "a sentence to remember";

fn start() -> Cluster {
    Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2", "--no-search", "--no-webhooks"])
}

/// Waits for the e-mail with this number to an address. Returns its text, and the secret of its link to `site`.
async fn mailed_link(server: &MailServer, address: &str, number: usize, site: &str) -> (String, String) {
    eventually("the e-mail arrives", || server.to(address).len() >= number).await;
    // Undo the soft line breaks of quoted-printable (RFC 2045, 6.7).
    let email = server.to(address).remove(number - 1).replace("=\n", "");
    let secret = email.lines().find_map(|line| line.strip_prefix(&format!("{site}/join#")));
    let secret = secret.unwrap_or_else(|| panic!("no link to {site}: {email}")).to_owned();
    (email, secret)
}

fn accept(browser: &Browser, site: &str, secret: &str, user_name: &str, password: &str) -> Page {
    let (bearer, origin) = (format!("authorization: Bearer {secret}"), format!("origin: {site}"));
    let body = json!({"user_name": user_name, "password": password}).to_string();
    browser.request(&["-H", &bearer, "-H", &origin, "-d", &body, &format!("{site}/v1/invitation")])
}

fn has_member(caller: &Caller, room: &str, person: &str) -> bool {
    caller.ok("RoomService/ListMembers", json!({"room": room})).to_string().contains(person)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sponsor_invites_a_guest_who_answers_and_resets_their_password() {
    let cluster = start();
    provision_groups(&cluster, &[("Sales", &["sam"]), ("Engineering", &["eve"])]);
    let dmz = ExtraRouter::start(&cluster, &["--zone", "dmz"]);
    let (site, internal) = (&dmz.router.url, &cluster.ready.routers[0].url);
    let policy = format!(
        "# Agreed with legal.\noutside_talks_to = ['sales']\nsegments.sales.groups = ['Sales']\n\
         [guests]\ninvited_by = ['sales']\nurl = '{site}'\n"
    );
    activate_policy(&cluster, &policy);
    let shown = cluster.run("alice", 0, &["policy", "show"]);
    assert!(shown.ends_with(&policy), "the file keeps its comment and its form: {shown}");
    let (_worker, server) = DigestWorker::start(&cluster, internal);
    let [sam, eve] = ["sam", "eve"].map(|name| Caller::new(&cluster, name));

    let address = "dana@acme.example";
    let guest = |email: &str| json!({"name": "Dana", "email": email, "organisation": "Acme", "ends": in_days(30)});
    assert_eq!(eve.refusal("GuestService/CreateGuest", guest(address)), "NOT_SPONSOR");
    assert_eq!(sam.refusal("GuestService/CreateGuest", guest("ceo@example.com")), "INVALID_ARGUMENT");
    let dana = text(&sam.ok("GuestService/CreateGuest", guest(address))["person"]["id"]);
    assert_eq!(sam.ok("GuestService/CreateGuest", guest(address))["person"]["id"], dana);
    let room = sam.room("Acme", "PRIVATE", &[]);
    sam.ok("RoomService/ShareRoomHistory", json!({"room": room}));
    sam.ok("RoomService/InviteMember", json!({"room": room, "person": dana, "role": "ROLE_GUEST"}));
    sam.ok("GuestService/SendGuestInvitation", json!({"person": dana}));
    assert_eq!(sam.refusal("GuestService/SendGuestInvitation", json!({"person": dana})), "MAILED_RECENTLY");

    let (email, secret) = mailed_link(&server, address, 1, site).await;
    assert!(!email.contains(internal), "{email}");
    let browser = Browser::new();
    assert_eq!(accept(&browser, site, &secret, "ceo@example.com", PASSWORD).reason(), "BAD_NAME");
    assert_eq!(accept(&browser, site, &secret, address, PASSWORD).code, 204);
    assert_eq!(accept(&Browser::new(), site, &secret, address, PASSWORD).code, 401, "the link works once");
    let mut guest = Caller { id: dana.clone(), router: dmz.router.clone(), token: browser.token(site).unwrap() };
    guest.say(&room, "the printer is on fire");
    let password = json!({"name": address, "password": PASSWORD}).to_string();
    assert_eq!(Browser::new().post(internal, "/v1/sign-in/password", &password).reason(), "WRONG_ZONE");

    // An engineer needs approval, which can include what the customer has already written.
    assert_eq!(sam.refusal("RoomService/InviteMember", json!({"room": room, "person": eve.id})), "CONTACT_NEEDED");
    sam.ok("PolicyService/AskRoomAccess", json!({"room": room, "person": eve.id, "withHistory": true}));
    let listed = cluster.run("alice", 0, &["contact", "list", "--all"]);
    assert!(listed.contains(&format!("eve in room {room}, with history")), "{listed}");
    let ask: Value =
        serde_json::from_str(&cluster.run("alice", 0, &["contact", "list", "--all", "--output", "json"])).unwrap();
    cluster.run("alice", 0, &["contact", "allow", &eve.id, "--room", &room, "--ask", &text(&ask["id"]), "--history"]);
    eventually("the engineer is added", || has_member(&sam, &room, &eve.id)).await;
    assert!(eve.history_contains(&room, "the printer is on fire"));
    assert_eq!(eve.ok("PersonService/GetPeople", json!({"ids": [dana]}))["people"][0]["organisation"], "Acme");

    // The response is the same for a guest, an employee and an unknown name, and only the guest gets a link.
    let second = json!({"name": "Max", "email": "max@acme.example", "organisation": " ACME", "ends": in_days(30)});
    let max = text(&sam.ok("GuestService/CreateGuest", second)["person"]["id"]);
    assert_eq!(sam.refusal("RoomService/InviteMember", json!({"room": room, "person": max, "role": "ROLE_GUEST"})), "");
    for name in ["nobody@acme.example", "sam@example.com", "max@acme.example"] {
        let response = Browser::new().post(site, "/v1/sign-in/reset", &json!({"name": name}).to_string());
        assert_eq!((response.code, &*response.body), (202, "{}"));
    }
    assert_eq!(Browser::new().post(site, "/v1/sign-in/reset", &json!({"name": address}).to_string()).code, 202);
    let (_, secret) = mailed_link(&server, address, 2, site).await;
    assert!(["sam@example.com", "max@acme.example"].iter().all(|address| server.to(address).is_empty()));
    let phone = Browser::new();
    assert_eq!(accept(&phone, site, &secret, address, "another sentence").code, 204);
    assert!(browser.token(site).is_err(), "the session of the old password has ended");

    guest.token = phone.token(site).unwrap();
    sam.ok("GuestService/SetGuestEnd", json!({"person": dana}));
    eventually("the guest is locked out", || guest.refusal("RoomService/ListRooms", json!({})) == "PERSON_INACTIVE")
        .await;
    let events = Caller::new(&cluster, "alice").ok("AuditService/ListDeeds", json!({"kind": "guest_end_set"}));
    assert!(events.to_string().contains(&dana), "{events}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invited_employee_starts_in_the_default_rooms() {
    let cluster = start();
    provision_groups(&cluster, &[("Sales", &["sam"])]);
    let (router, alice) = (&cluster.ready.routers[0], Caller::new(&cluster, "alice"));
    let (_worker, server) = DigestWorker::start(&cluster, &router.url);
    let [general, sales] = ["general", "sales"].map(|name| alice.room(name, "PRIVATE", &[]));
    cluster.run("alice", 0, &["room", "group", "general", "--everyone"]);
    cluster.run("alice", 0, &["room", "group", "sales", "sales"]);
    assert_eq!(cluster.run("alice", 0, &["room", "group", "sales"]).trim(), "The room follows the group Sales.");

    let invite = |address: &str| -> Value {
        let args = ["people", "invite", "Nina", "--email", address, "--send", "--output", "json"];
        serde_json::from_str(&cluster.run("alice", 0, &args)).unwrap()
    };
    let (nina, sam) = (text(&invite("nina@example.com")["id"]), Caller::new(&cluster, "sam"));
    assert_eq!(invite("nina@example.com")["id"], nina);
    assert_eq!(invite("sam@example.com")["id"], sam.id);
    let otto = Caller::operator(&cluster, "otto");
    assert_eq!(otto.refusal("OperatorService/InviteByEmail", json!({"email": "nina@example.com"})), "NOT_SPONSOR");
    let (browser, (_, secret)) = (Browser::new(), mailed_link(&server, "nina@example.com", 1, &router.url).await);
    assert_eq!(accept(&browser, &router.url, &secret, "nina", PASSWORD).code, 204);
    assert_eq!(otto.ok("OperatorService/InviteByEmail", json!({"email": "Nina@example.com"}))["person"]["id"], nina);

    eventually("the rooms are filled", || has_member(&alice, &general, &nina) && has_member(&alice, &sales, &sam.id))
        .await;
    let token = browser.token(&router.url).unwrap();
    let rooms = http_at(router, "POST", "/v1/call/RoomService/ListRooms", &token, &json!({})).1.to_string();
    assert!(rooms.contains(&general) && !rooms.contains(&sales), "{rooms}");
    assert_eq!(server.to("nina@example.com").len() + server.to("sam@example.com").len(), 1);
    cluster.run("alice", 0, &["room", "group", "sales", "--none"]);
    assert_eq!(cluster.run("alice", 0, &["room", "group", "sales"]).trim(), "The room follows no group.");
}
