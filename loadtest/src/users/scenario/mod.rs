//! Scenario files, and the ready ones. docs/load-test/scenarios.md is their reference.

#[cfg(test)]
mod tests;
mod units;
mod validate;

use std::path::Path;

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
pub(crate) use units::{Fraction, Moment, SECOND, Span, TimeOfDay, Weight};

use crate::results::Threshold;

/// The scenarios that are built in, by name.
pub(crate) const READY: [(&str, &str); 7] = [
    ("office-day", include_str!("ready/office-day.toml")),
    ("peak-hour", include_str!("ready/peak-hour.toml")),
    ("monday-morning", include_str!("ready/monday-morning.toml")),
    ("all-hands", include_str!("ready/all-hands.toml")),
    ("reconnect-storm", include_str!("ready/reconnect-storm.toml")),
    ("partners", include_str!("ready/partners.toml")),
    ("million-users", include_str!("ready/million-users.toml")),
];

/// The phases of a run, in order, as reports and thresholds name them.
pub(crate) const PHASES: [&str; 5] = ["rooms", "join", "follow", "run", "check"];

/// Bytes of a scenario file: a hundred times the longest that is built in.
const FILE_BYTES: u64 = 256 << 10;

/// A scenario's text and what the command line says instead. Each worker reads it for itself.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Source {
    pub(crate) name: String,
    pub(crate) text: String,
    pub(crate) count: Option<u32>,
    pub(crate) sockets: Option<u32>,
    pub(crate) duration_us: Option<u64>,
}

impl Source {
    /// A ready scenario by its name, or else a file.
    pub(crate) fn find(name: &str) -> Result<Self> {
        let path = Path::new(name);
        let text = match ready(name) {
            Ok(text) => text.to_owned(),
            Err(error) if path.extension().is_none() && !path.exists() => return Err(error),
            Err(_) => {
                let unreadable = || format!("cannot read the scenario {name}");
                let file = std::fs::File::open(path).with_context(unreadable)?;
                let text =
                    std::io::read_to_string(std::io::Read::take(file, FILE_BYTES + 1)).with_context(unreadable)?;
                if text.len() as u64 > FILE_BYTES {
                    bail!("the scenario file {name} exceeds the limit of {FILE_BYTES} bytes");
                }
                text
            }
        };
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self { name, text, ..Self::default() })
    }

    pub(crate) fn read(&self) -> Result<Scenario> {
        let read = || -> Result<Scenario> {
            let mut scenario: Scenario = toml::from_str(&self.text)?;
            if let Some(count) = self.count {
                // Sockets that the file counts were meant for its own number of people.
                (scenario.count, scenario.sockets) = (count, None);
            }
            scenario.sockets = self.sockets.or(scenario.sockets);
            scenario.duration = self.duration_us.map_or(scenario.duration, Span);
            validate::check(&scenario)?;
            Ok(scenario)
        };
        read().with_context(|| format!("invalid scenario {}", self.name))
    }
}

/// The text of a scenario that is built in.
pub(crate) fn ready(name: &str) -> Result<&'static str> {
    let text = READY.iter().find(|ready| ready.0 == name).map(|ready| ready.1);
    text.with_context(|| {
        format!("unknown scenario {name}; built-in scenarios: {}", READY.map(|ready| ready.0).join(", "))
    })
}

/// Who does what, and when.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Scenario {
    #[serde(default)]
    pub(crate) description: String,
    /// People on trunks.
    pub(crate) count: u32,
    sockets: Option<u32>,
    pub(crate) duration: Span,
    #[serde(default)]
    pub(crate) client: Client,
    #[serde(default)]
    pub(crate) pace: Pace,
    pub(crate) day: Option<Day>,
    #[serde(default = "one_default")]
    pub(crate) offices: Vec<Office>,
    #[serde(default)]
    pub(crate) ramps: Vec<Ramp>,
    pub(crate) rooms: Vec<RoomGroup>,
    #[serde(default = "one_default")]
    pub(crate) habits: Vec<Habit>,
    pub(crate) churn: Option<Interruption>,
    #[serde(default)]
    pub(crate) storms: Vec<Storm>,
    #[serde(default)]
    pub(crate) hooks: Vec<Hook>,
    #[serde(default)]
    pub(crate) thresholds: Vec<Threshold>,
}

/// The program that simulated users imitate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Client {
    /// Makes the calls of the web client.
    #[default]
    Web,
    /// Only follows its rooms and performs the scenario's actions.
    Minimal,
}

fn one_default<T: Default>() -> Vec<T> {
    vec![T::default()]
}

impl Scenario {
    /// People on WebSockets of their own.
    pub(crate) fn sockets(&self) -> u32 {
        self.sockets.unwrap_or(self.count / 10)
    }

    /// Everybody.
    pub(crate) fn people(&self) -> u32 {
        self.count.saturating_add(self.sockets())
    }

    /// The part of all people who are from outside the company.
    pub(crate) fn outside_share(&self) -> f64 {
        let shares = |offices: &mut dyn Iterator<Item = &Office>| offices.map(|office| office.share.0).sum::<f64>();
        shares(&mut self.offices.iter().filter(|office| office.zone == Zone::Outside))
            / shares(&mut self.offices.iter())
    }

    /// Whether anybody ever does this.
    pub(crate) fn has(&self, action: impl Fn(&Actions) -> Weight) -> bool {
        self.habits.iter().any(|habit| habit.share.0 > 0.0 && action(&habit.actions).0 > 0.0)
    }
}

/// How hard the cluster is pressed, over all workers, and how long it is waited for.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Pace {
    /// People who sign in, join or begin to follow at a time, before the run.
    pub(crate) setup: u32,
    /// People who sign in at a time during the run.
    pub(crate) sign_ins: u32,
    /// How long nothing may move, before or after the run, until the test gives up.
    pub(crate) patience: Span,
}

impl Default for Pace {
    fn default() -> Self {
        Self { setup: 1_024, sign_ins: 4_096, patience: Span(60 * SECOND) }
    }
}

/// Working hours, and the part of the day that is compressed into the run.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Day {
    /// The time in UTC at which the run begins.
    pub(crate) begins: TimeOfDay,
    /// How much of the day the run stands for.
    pub(crate) lasts: Span,
    /// When people come and go, in their office's time.
    pub(crate) work: [TimeOfDay; 2],
    /// By how much each of them is earlier or later, at most.
    pub(crate) spread: Option<Span>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Office {
    pub(crate) name: String,
    pub(crate) share: Weight,
    /// Hours by which its clocks are ahead of UTC.
    pub(crate) utc_offset: f64,
    /// Names, sites or addresses of the routers that its people use; empty for all.
    pub(crate) routers: Vec<String>,
    pub(crate) zone: Zone,
}

impl Default for Office {
    fn default() -> Self {
        Self { name: "office".into(), share: Weight(1.0), utc_offset: 0.0, routers: Vec::new(), zone: Zone::Staff }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Zone {
    /// They join public rooms by themselves.
    Staff,
    /// They are invited into all their rooms, as guests.
    Guests,
    /// Guests who are from outside the company: they sign in at routers of the DMZ alone.
    Outside,
}

/// A point of the lines along which the number of people, and how much they do, rise and fall.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ramp {
    pub(crate) at: Moment,
    pub(crate) online: Option<Fraction>,
    pub(crate) activity: Option<Weight>,
}

/// Rooms of one kind.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct RoomGroup {
    pub(crate) name: String,
    /// The part of all people that is shared out among them.
    pub(crate) share: Fraction,
    /// How many times people are shared out.
    pub(crate) per_person: u8,
    pub(crate) largest: u32,
    pub(crate) smallest: u32,
    /// The exponent of the law by which sizes fall with their rank.
    pub(crate) zipf: Weight,
    /// As few rooms as can hold everybody, whatever the sizes say.
    pub(crate) all_hands: bool,
    pub(crate) private: bool,
    /// How much a member prefers such a room when writing.
    pub(crate) traffic: Weight,
    /// Somebody speaks in each room at this interval, whatever its size.
    pub(crate) speak_every: Option<Moment>,
}

impl Default for RoomGroup {
    fn default() -> Self {
        Self {
            name: "room".into(),
            share: Fraction(1.0),
            per_person: 1,
            largest: 200,
            smallest: 5,
            zipf: Weight(1.0),
            all_hands: false,
            private: false,
            traffic: Weight(1.0),
            speak_every: None,
        }
    }
}

/// How a part of the people behaves.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Habit {
    pub(crate) name: String,
    pub(crate) share: Weight,
    /// The mean time between two actions.
    pub(crate) think: Span,
    pub(crate) actions: Actions,
    /// The shortest and the longest text.
    pub(crate) text_bytes: [u32; 2],
    pub(crate) file_bytes: u32,
    /// The part of their messages that is announced by typing.
    pub(crate) typing: Fraction,
    /// The part of the messages that they get after which they move their read mark.
    read_marks: Option<Fraction>,
    /// The mean time until the web client opens a room that it has not cached.
    pub(crate) open_room_every: Span,
    /// The mean time until the web client opens the inbox.
    pub(crate) inbox_every: Span,
    /// Slow readers: they stop reading now and then.
    pub(crate) stalls: Option<Interruption>,
}

impl Habit {
    /// The fraction of received messages that move the read mark.
    pub(crate) fn read_marks(&self, client: Client) -> f64 {
        self.read_marks.map_or(if client == Client::Web { 0.1 } else { 0.0 }, |share| share.0)
    }
}

impl Default for Habit {
    fn default() -> Self {
        Self {
            name: "reader".into(),
            share: Weight(1.0),
            think: Span(60 * SECOND),
            actions: Actions::default(),
            text_bytes: [60, 300],
            file_bytes: 100_000,
            typing: Fraction(0.0),
            read_marks: None,
            open_room_every: Span(600 * SECOND),
            inbox_every: Span(900 * SECOND),
            stalls: None,
        }
    }
}

/// What people do after they have thought, in proportion.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Actions {
    pub(crate) write: Weight,
    pub(crate) history: Weight,
    pub(crate) search: Weight,
    pub(crate) file: Weight,
    pub(crate) presence: Weight,
    /// Tries to follow and to read a private room of others.
    pub(crate) probe: Weight,
}

/// Something that happens to a person now and then, for a while.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Interruption {
    /// The mean time from the end of one to the next.
    pub(crate) every: Span,
    pub(crate) lasts: Span,
}

/// People lose their sessions at one moment, and come back at one moment.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Storm {
    pub(crate) at: Moment,
    pub(crate) share: Fraction,
    /// Only people of this office.
    pub(crate) office: Option<String>,
    /// How long they stay away.
    pub(crate) lasts: Option<Span>,
}

/// Something that is done to the cluster: exactly one of `run`, `kill` and `restart`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Hook {
    pub(crate) at: Moment,
    /// A command for `sh -c`.
    pub(crate) run: Option<String>,
    /// A process of the cluster that `--dev` has started.
    pub(crate) kill: Option<String>,
    pub(crate) restart: Option<String>,
}

impl Hook {
    /// The process of the development cluster that it is about.
    pub(crate) fn process(&self) -> Option<&str> {
        self.kill.as_deref().or(self.restart.as_deref())
    }
}
