//! Users who have a bot in a private room lose their access during the faults. Their bots' tokens must never read what
//! is written afterwards.

use std::error::Error;
use std::time::Duration;

use hansard_client::v1::{Role, Visibility};
use hansard_client::{Client, ClientError, Config};
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::sleep;

use super::notes;
use super::owners::retry;
use crate::history::History;
use crate::layout::router_url;
use crate::net::connector;
use crate::tokens::token;
use crate::trace::note;

const BOT_OWNERS: usize = 2;
const TOKEN_LIFE: Duration = Duration::from_secs(300 * 86_400);
const SECRET: &str = "written after the departure";
/// How long after the faults a router may still lack a revocation.
const REVOCATION_DELAY: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug)]
enum Departure {
    Removal,
    Offboarding,
    OffboardingAndTransfer,
    OffboardingAndReturn,
}

struct BotOwner {
    person: String,
    room: String,
    bot: String,
    bot_token: String,
}

pub(super) struct Departures {
    routers: usize,
    operator: Client,
    keeper: Client,
    departing: Vec<BotOwner>,
}

async fn connect(routers: usize, token: String) -> Result<Client, ClientError> {
    let config =
        Config { connector: Some(connector()), ..Config::new((0..routers).map(router_url).collect::<Vec<_>>(), token) };
    loop {
        match Client::connect(config.clone()).await {
            Err(ClientError::Unreachable(_)) => {}
            connected => return connected,
        }
    }
}

impl Departures {
    /// Gives each user a room, and a bot that can read it.
    pub(super) async fn enter(routers: usize) -> Result<Self, Box<dyn Error>> {
        let operator = connect(routers, token("operator", true)).await?;
        let (keeper, mut departing) = (connect(routers, token("keeper", false)).await?, Vec::new());
        for number in 0..BOT_OWNERS {
            let name = format!("departing{number}");
            let user = connect(routers, token(&name, false)).await?;
            let person = user.person();
            let room = retry(&keeper, async |it| it.create_room(&name, "", Visibility::Private).await).await?.id;
            retry(&keeper, async |it| it.invite(&room, &person, Role::Owner).await).await?;
            let bot = retry(&user, async |it| it.create_bot("Notes").await).await?.id;
            retry(&user, async |it| it.invite(&room, &bot, Role::Member).await).await?;
            let bot_token = loop {
                // Each attempt has a new secret, so it needs a new request id.
                match user.create_token("notes", &["chat".to_owned()], TOKEN_LIFE, &bot).await {
                    Err(ClientError::Unknown { .. }) => {}
                    issued => break issued?.secret,
                }
            };
            retry(&keeper, async |it| it.send(&room, "welcome").await).await?;
            let owner = BotOwner { person, room, bot, bot_token };
            if !owner.bot_reads("welcome", routers).await? {
                return Err("a bot cannot read its room".into());
            }
            departing.push(owner);
        }
        Ok(Self { routers, operator, keeper, departing })
    }

    pub(super) async fn run(self, history: &History, mut rng: StdRng) -> turmoil::Result {
        use Departure::{Offboarding, OffboardingAndReturn, OffboardingAndTransfer, Removal};
        let people = self.departing.iter().map(|owner| owner.person.clone()).chain([self.keeper.person()]);
        history.with(|inner| inner.hooks.departing.extend(people));
        notes::until(history, notes::Notes::is_ready).await;
        for owner in &self.departing {
            sleep(Duration::from_millis(rng.random_range(500..8_000))).await;
            let departure =
                [Removal, Offboarding, OffboardingAndTransfer, OffboardingAndReturn][rng.random_range(0..4)];
            self.depart(owner, departure).await?;
            note(&format!("{departure:?} of {}", owner.person));
            retry(&self.keeper, async |it| it.send(&owner.room, SECRET).await).await?;
        }
        while !super::must_stop(history) {
            sleep(Duration::from_secs(1)).await;
        }
        sleep(REVOCATION_DELAY).await;
        for owner in &self.departing {
            if owner.bot_reads(SECRET, self.routers).await? {
                return Err(format!("the bot of {} reads after their departure", owner.person).into());
            }
        }
        Ok(())
    }

    async fn depart(
        &self,
        BotOwner { person, room, bot, .. }: &BotOwner,
        departure: Departure,
    ) -> Result<(), ClientError> {
        if matches!(departure, Departure::Removal) {
            return retry(&self.keeper, async |it| it.remove(room, person, "left the team").await).await.map(drop);
        }
        retry(&self.operator, async |it| it.offboard(person, false).await).await?;
        match departure {
            Departure::OffboardingAndTransfer => {
                retry(&self.operator, async |it| it.set_bot_owner(bot, &self.keeper.person()).await).await.map(drop)
            }
            Departure::OffboardingAndReturn => {
                retry(&self.operator, async |it| it.set_person_active(person, true).await).await.map(drop)
            }
            Departure::Removal | Departure::Offboarding => Ok(()),
        }
    }
}

impl BotOwner {
    async fn bot_reads(&self, text: &str, routers: usize) -> Result<bool, ClientError> {
        let bot = match connect(routers, self.bot_token.clone()).await {
            Err(ClientError::Unauthenticated(_)) => return Ok(false),
            bot => bot?,
        };
        let page = retry(&bot, async |it| it.history(&self.room, 0, 0, 100).await).await?;
        Ok(page.events.iter().any(|event| event.text == text))
    }
}
