//! The operators who allow the receiver, and the owners who manage their room's webhooks while they write in it.

use std::{error::Error, time::Duration};

use data_encoding::BASE64;
use hansard_client::{
    Client, ClientError, Config, HookSecret,
    v1::{CreateHookRequest, Hook, HookKind, Visibility},
};
use hansard_domain::Refusal;
use rand::{RngExt, rngs::StdRng};
use tokio::time::sleep;

use super::{
    must_stop,
    notes::{self, Outgoing, Url, UrlState},
    receiver::HOST,
};
use crate::{
    content, features::call_with_retry, history::History, layout::router_url, net::connector, tokens::token,
    trace::note, workload::connect_as,
};

const PAUSE: Duration = Duration::from_millis(500);

/// A webhook, with the index of its newest URL or of its entry in the notes.
type Current = (Hook, usize);

struct Owner {
    client: Client,
    room: String,
    history: History,
    /// The number of messages so far.
    sent: usize,
}

pub(super) async fn retry<T>(
    client: &Client,
    call: impl AsyncFn(Client) -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    Box::pin(call_with_retry(client, call)).await.1
}

/// Activates a policy that lists the receiver, and with `previews` the site that messages link to.
pub(super) async fn allow_receiver(previews: bool, rng: &mut StdRng) -> turmoil::Result {
    let policy = format!("[[webhook_targets]]\nhost = {HOST:?}\nallow_http = true\ninternal = true\n");
    let policy = if previews { policy + &content::policy() } else { policy };
    let first = connect_as(token("operator", true), rng).await?;
    let second = connect_as(token("second", true), rng).await?;
    let approval = retry(&first, async |first| first.propose_policy(&policy).await).await?;
    retry(&second, async |second| second.confirm_act(&approval.id).await).await?;
    note("OPERATOR allow the receiver");
    Ok(())
}

/// Runs until the faults have ended, and the receiver has the owner's last message.
pub(super) async fn run(number: usize, routers: usize, history: History, mut rng: StdRng) -> turmoil::Result {
    let mut owner = Owner::enter(number, routers, history.clone()).await?;
    let (mut incoming, mut outgoing) = (owner.add_incoming().await?, owner.add_outgoing().await?);
    history.with(|inner| inner.hooks.rooms.insert(number, owner.room.clone()));
    while !must_stop(&history) {
        sleep(Duration::from_millis(rng.random_range(100..900))).await;
        match rng.random_range(0..24) {
            0 | 1 => incoming.1 = owner.rotate_incoming(&incoming).await?,
            2 | 3 => {
                owner.set_state(incoming.1, UrlState::Ending);
                owner.revoke(&incoming.0).await?;
                owner.set_state(incoming.1, UrlState::Ended);
                incoming = owner.add_incoming().await?;
            }
            4 => owner.rotate_outgoing(&outgoing).await?,
            5 => {
                if rng.random() {
                    owner.remove_bot(&outgoing.0).await?;
                }
                owner.revoke(&outgoing.0).await?;
                outgoing = owner.add_outgoing().await?;
            }
            _ => {
                owner.send().await?;
            }
        }
    }
    let last = owner.send().await?;
    notes::until(&history, |notes| notes.has_accepted(outgoing.1, last) || notes.confined.contains(&owner.room)).await;
    Ok(())
}

impl Owner {
    /// Creates a room. The owners start at the first and the last router, so that their rooms can have different homes.
    async fn enter(number: usize, routers: usize, history: History) -> Result<Self, ClientError> {
        let mut routers: Vec<String> = (0..routers).map(router_url).collect();
        routers.rotate_right(number);
        let name = format!("owner{number}");
        let config = Config { connector: Some(connector()), ..Config::new(routers, token(&name, false)) };
        let client = Client::connect(config).await?;
        let room = retry(&client, async |client| client.create_room(&name, "", Visibility::Private).await).await?;
        history.with(|inner| inner.hooks.confined.extend((!room.confined.is_empty()).then(|| room.id.clone())));
        Ok(Self { client, room: room.id, history, sent: 0 })
    }

    async fn send(&mut self) -> Result<u64, ClientError> {
        self.sent += 1;
        let text = format!("message {}", self.sent);
        let seq = retry(&self.client, async |client| client.send(&self.room, &text).await).await?.seq;
        note(&format!("{text} in {} has seq {seq}", self.room));
        Ok(seq)
    }

    async fn create(&self, kind: HookKind, url: String, secret: &HookSecret) -> Result<Hook, ClientError> {
        let (room, name) = (self.room.clone(), kind.as_str_name().to_lowercase());
        let request = CreateHookRequest { room, kind: kind.into(), name, url, ..Default::default() };
        let hook = loop {
            match retry(&self.client, async |client| client.create_hook(request.clone(), secret).await).await {
                // The room's leader may not have the new policy yet.
                Err(error) if error.reason() == Some(Refusal::HookTargetNotAllowed.reason()) => sleep(PAUSE).await,
                created => break created?,
            }
        };
        note(&format!("created {kind:?} webhook {} in {}", hook.id, self.room));
        Ok(hook)
    }

    async fn add_incoming(&self) -> Result<Current, ClientError> {
        let secret = HookSecret::generate();
        let hook = self.create(HookKind::Incoming, String::new(), &secret).await?;
        let at = self.publish(&hook, &secret);
        Ok((hook, at))
    }

    /// Gives the sender a new URL, and returns its index.
    fn publish(&self, hook: &Hook, secret: &HookSecret) -> usize {
        let (room, path) = (self.room.clone(), secret.path(hook));
        self.history.with(|inner| {
            inner.hooks.urls.push(Url { room, hook: hook.id.clone(), path, state: UrlState::Valid });
            inner.hooks.urls.len() - 1
        })
    }

    fn set_state(&self, url: usize, state: UrlState) {
        self.history.with(|inner| inner.hooks.urls[url].state = state);
    }

    /// Returns the index of the new URL.
    async fn rotate_incoming(&self, (hook, url): &Current) -> Result<usize, ClientError> {
        let secret = HookSecret::generate();
        self.set_state(*url, UrlState::Ending);
        self.rotate(hook, &secret).await?;
        self.set_state(*url, UrlState::Ended);
        Ok(self.publish(hook, &secret))
    }

    async fn add_outgoing(&self) -> Result<Current, Box<dyn Error>> {
        let at = self.history.with(|inner| {
            inner.hooks.outgoing.push(Outgoing { room: self.room.clone(), ..Outgoing::default() });
            inner.hooks.outgoing.len() - 1
        });
        let secret = self.share_secret(at)?;
        let hook = self.create(HookKind::Outgoing, format!("http://{HOST}/{at}"), &secret).await?;
        self.history.with(|inner| inner.hooks.outgoing[at].hook.clone_from(&hook.id));
        Ok((hook, at))
    }

    /// Generates a signing secret that the receiver knows.
    fn share_secret(&self, outgoing: usize) -> Result<HookSecret, Box<dyn Error>> {
        let secret = HookSecret::generate();
        let key = BASE64.decode(secret.signing_secret().trim_start_matches("whsec_").as_bytes())?;
        self.history.with(|inner| inner.hooks.outgoing[outgoing].secrets.push(key));
        Ok(secret)
    }

    async fn rotate_outgoing(&self, (hook, at): &Current) -> turmoil::Result {
        let secret = self.share_secret(*at)?;
        Ok(self.rotate(hook, &secret).await?)
    }

    async fn rotate(&self, hook: &Hook, secret: &HookSecret) -> Result<(), ClientError> {
        retry(&self.client, async |client| client.rotate_hook(hook, secret).await).await?;
        note(&format!("rotated webhook {}", hook.id));
        Ok(())
    }

    /// Removes a webhook's bot, and writes a message that the webhook must not deliver.
    async fn remove_bot(&mut self, hook: &Hook) -> Result<(), ClientError> {
        retry(&self.client, async |client| client.remove(&self.room, &hook.id, "not needed").await).await?;
        note(&format!("removed the bot of webhook {}", hook.id));
        self.send().await?;
        sleep(PAUSE).await;
        Ok(())
    }

    async fn revoke(&self, hook: &Hook) -> Result<(), ClientError> {
        retry(&self.client, async |client| client.revoke_hook(&self.room, &hook.id).await).await?;
        note(&format!("revoked webhook {}", hook.id));
        Ok(())
    }
}
