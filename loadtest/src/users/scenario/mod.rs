//! Scenario files and the built-in scenarios. The format is described in docs/load-test/scenarios.md.

#[cfg(test)]
mod tests;
mod units;
mod validate;

use std::path::Path;

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
pub(crate) use units::{Fraction, Moment, SECOND, Span, TimeOfDay, Weight};
pub(crate) use validate::MAX_USERS;

use crate::results::Threshold;

pub(crate) const BUILT_IN: [(&str, &str); 8] = [
    ("office-day", include_str!("ready/office-day.toml")),
    ("peak-hour", include_str!("ready/peak-hour.toml")),
    ("monday-morning", include_str!("ready/monday-morning.toml")),
    ("all-hands", include_str!("ready/all-hands.toml")),
    ("reconnect-storm", include_str!("ready/reconnect-storm.toml")),
    ("partners", include_str!("ready/partners.toml")),
    ("conversations", include_str!("ready/conversations.toml")),
    ("million-users", include_str!("ready/million-users.toml")),
];

/// The phases of a run, in order, as reports and thresholds name them.
pub(crate) const PHASES: [&str; 5] = ["rooms", "join", "follow", "run", "check"];

/// The maximum size of a scenario file, a hundred times that of the longest built-in scenario.
const MAX_FILE_BYTES: u64 = 256 << 10;

/// A scenario's text with the overrides from the command line. Each worker parses it separately.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Source {
    pub(crate) name: String,
    pub(crate) text: String,
    pub(crate) count: Option<u32>,
    pub(crate) sockets: Option<u32>,
    pub(crate) duration_us: Option<u64>,
    /// Appended to the users' subjects, to give a run accounts of its own.
    pub(crate) account_suffix: String,
}

impl Source {
    /// Loads the built-in scenario with this name, or else the file at this path.
    pub(crate) fn find(name: &str) -> Result<Self> {
        let path = Path::new(name);
        let text = match built_in(name) {
            Ok(text) => text.to_owned(),
            Err(error) if path.extension().is_none() && !path.exists() => return Err(error),
            Err(_) => {
                let unreadable = || format!("cannot read the scenario {name}");
                let file = std::fs::File::open(path).with_context(unreadable)?;
                let mut bounded = std::io::Read::take(file, MAX_FILE_BYTES + 1);
                let text = hansard_text::read_from(&mut bounded);
                if bounded.limit() == 0 {
                    bail!("the scenario file {name} exceeds the limit of {MAX_FILE_BYTES} bytes");
                }
                text.with_context(unreadable)?
            }
        };
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self { name, text, ..Self::default() })
    }

    pub(crate) fn read(&self) -> Result<Scenario> {
        let read = || -> Result<Scenario> {
            let mut scenario: Scenario = toml::from_str(&self.text)?;
            if let Some(count) = self.count {
                // The file's socket count was meant for the file's user count, so reset it to the default.
                (scenario.count, scenario.sockets) = (count, None);
            }
            scenario.sockets = self.sockets.or(scenario.sockets);
            scenario.duration = self.duration_us.map_or(scenario.duration, Span);
            scenario.account_suffix.clone_from(&self.account_suffix);
            validate::check(&scenario)?;
            Ok(scenario)
        };
        read().with_context(|| format!("invalid scenario {}", self.name))
    }
}

pub(crate) fn built_in(name: &str) -> Result<&'static str> {
    let text = BUILT_IN.iter().find(|built_in| built_in.0 == name).map(|built_in| built_in.1);
    text.with_context(|| {
        format!("unknown scenario {name}; built-in scenarios: {}", BUILT_IN.map(|built_in| built_in.0).join(", "))
    })
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Scenario {
    #[serde(default)]
    pub(crate) description: String,
    /// The number of users on trunks.
    pub(crate) count: u32,
    sockets: Option<u32>,
    pub(crate) duration: Span,
    #[serde(default)]
    pub(crate) client: Client,
    #[serde(default)]
    pub(crate) frames: Frames,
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
    #[serde(skip)]
    pub(crate) account_suffix: String,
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

/// The encoding of the frames on WebSockets. Trunks always carry protobuf.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Frames {
    #[default]
    Protobuf,
    Json,
}

fn one_default<T: Default>() -> Vec<T> {
    vec![T::default()]
}

impl Scenario {
    pub(crate) fn sockets(&self) -> u32 {
        self.sockets.unwrap_or(self.count / 10)
    }

    /// The total number of users, on trunks and on WebSockets.
    pub(crate) fn people(&self) -> u32 {
        self.count.saturating_add(self.sockets())
    }

    /// Returns the fraction of users who are external to the company.
    pub(crate) fn outside_share(&self) -> f64 {
        let shares = |offices: &mut dyn Iterator<Item = &Office>| offices.map(|office| office.share.0).sum::<f64>();
        shares(&mut self.offices.iter().filter(|office| office.zone == Zone::Outside))
            / shares(&mut self.offices.iter())
    }

    /// Returns whether any user ever performs this action.
    pub(crate) fn has(&self, action: impl Fn(&Actions) -> Weight) -> bool {
        self.habits.iter().any(|habit| habit.share.0 > 0.0 && action(&habit.actions).0 > 0.0)
    }
}

/// Concurrency limits over all workers, and the timeout for a stalled cluster.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Pace {
    /// The number of users who concurrently sign in, join or start following before the run.
    pub(crate) setup: u32,
    /// The number of users who concurrently sign in during the run.
    pub(crate) sign_ins: u32,
    /// How long the test tolerates no progress, before or after the run, until it aborts.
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
    /// The simulated time that the run represents.
    pub(crate) lasts: Span,
    /// The start and end of work, in each office's local time.
    pub(crate) work: [TimeOfDay; 2],
    /// The maximum amount by which a user starts or ends work earlier or later.
    pub(crate) spread: Option<Span>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Office {
    pub(crate) name: String,
    pub(crate) share: Weight,
    /// The hours by which the office's local time is ahead of UTC.
    pub(crate) utc_offset: f64,
    /// The names, sites or addresses of the routers that the office's users connect to. Empty means all.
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
    /// Employees, who join public rooms by themselves.
    Staff,
    /// Users who are invited to all their rooms as guests.
    Guests,
    /// Guests from outside the company, who can sign in only at DMZ routers.
    Outside,
}

/// A point on the piecewise linear curves of the share of users online and of their activity.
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
    /// The fraction of all users who are distributed among these rooms.
    pub(crate) share: Fraction,
    /// The number of these rooms that each such user is in.
    pub(crate) per_person: u32,
    pub(crate) largest: u32,
    pub(crate) smallest: u32,
    /// The exponent of the Zipf distribution of room sizes.
    pub(crate) zipf: Weight,
    /// Use as few rooms as can hold all members, ignoring `largest` and `smallest`.
    pub(crate) all_hands: bool,
    pub(crate) private: bool,
    /// Pair the users in direct message rooms, ignoring `largest` and `smallest`.
    pub(crate) direct: bool,
    /// The relative likelihood that a member picks such a room for a message.
    pub(crate) traffic: Weight,
    /// A random member sends a message to each room at this interval, regardless of the room's size.
    pub(crate) speak_every: Option<Moment>,
}

impl RoomGroup {
    /// Returns whether users can neither join nor read these rooms by themselves.
    pub(crate) fn is_members_only(&self) -> bool {
        self.private || self.direct
    }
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
            direct: false,
            traffic: Weight(1.0),
            speak_every: None,
        }
    }
}

/// The behaviour of a share of the users.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Habit {
    pub(crate) name: String,
    pub(crate) share: Weight,
    /// The mean time between two actions.
    pub(crate) think: Span,
    pub(crate) actions: Actions,
    /// The minimum and maximum length of a message.
    pub(crate) text_bytes: [u32; 2],
    pub(crate) file_bytes: u32,
    /// The fraction of messages that are preceded by a typing signal.
    pub(crate) typing: Fraction,
    /// The fraction of received messages after which the user moves their read mark.
    read_marks: Option<Fraction>,
    /// The mean time until the web client opens a room that it has not cached.
    pub(crate) open_room_every: Span,
    /// The mean time until the web client opens the inbox.
    pub(crate) inbox_every: Span,
    /// Makes the users slow readers, who occasionally stop reading from their sessions.
    pub(crate) stalls: Option<Interruption>,
}

impl Habit {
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

/// The relative weights of the actions that a user performs after each think time.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Actions {
    pub(crate) write: Weight,
    pub(crate) history: Weight,
    pub(crate) search: Weight,
    pub(crate) file: Weight,
    pub(crate) presence: Weight,
    /// Tries to follow and read a private room without being a member.
    pub(crate) probe: Weight,
    /// Sends a message to a thread.
    pub(crate) reply: Weight,
    /// Reads a thread.
    pub(crate) thread: Weight,
}

/// A recurring, temporary interruption of a user's session.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Interruption {
    /// The mean time from the end of one interruption to the start of the next.
    pub(crate) every: Span,
    pub(crate) lasts: Span,
}

/// A reconnect storm: many users lose their sessions at the same moment, and reconnect at the same moment.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Storm {
    pub(crate) at: Moment,
    pub(crate) share: Fraction,
    /// Restricts the storm to the users of this office.
    pub(crate) office: Option<String>,
    /// How long the users stay disconnected.
    pub(crate) lasts: Option<Span>,
}

/// An action on the cluster at a given time: exactly one of `run`, `kill` and `restart`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Hook {
    pub(crate) at: Moment,
    /// A command for `sh -c`.
    pub(crate) run: Option<String>,
    /// The name of a process in the cluster that `--dev` started.
    pub(crate) kill: Option<String>,
    pub(crate) restart: Option<String>,
}

impl Hook {
    pub(crate) fn process(&self) -> Option<&str> {
        self.kill.as_deref().or(self.restart.as_deref())
    }
}
