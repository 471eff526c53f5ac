//! Remembers the routers and workers of earlier releases that have called this node. The feature level waits for them.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use hansard_proto::cluster::v1::OlderProgram;
use tokio::time::Instant;

use crate::sync::Mutex;

/// How long a program is remembered after it has disconnected. A daily job returns within this time, even if it is late.
pub(crate) const REMEMBERED_FOR: Duration = Duration::from_secs(25 * 3_600);

/// The number of programs that are remembered by name. Further ones share one record per role, so none is overlooked.
const MAX_NAMED: usize = 1_024;

/// The maximum number of programs in a report, which every `Greet` carries.
const MAX_REPORTED: usize = 16;

/// The maximum length of a program's name or host, in characters.
const MAX_NAME_CHARS: usize = 128;

/// What a program does. Workers do not identify themselves, so their role follows from their calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProgramRole {
    Router,
    Worker,
    Backup,
    /// A worker that reads checkpoints.
    Evidence,
}

impl ProgramRole {
    fn describe(self, name: &str) -> String {
        match self {
            Self::Router => format!("the router {name}"),
            Self::Worker => format!("a worker at {name}"),
            Self::Backup => format!("a backup job at {name}"),
            Self::Evidence => format!("a witness, export or audit watcher at {name}"),
        }
    }
}

#[derive(Default)]
pub(crate) struct OlderPrograms {
    seen: Mutex<BTreeMap<(ProgramRole, String), Sighting>>,
}

struct Sighting {
    connections: Vec<Weak<()>>,
    last_connected: Instant,
}

impl OlderPrograms {
    /// Records a call. `name` is a router's name or a worker's host.
    pub(crate) fn note(&self, role: ProgramRole, name: &str, connection: &Arc<()>) {
        let (mut seen, now, connection) = (self.seen.lock(), Instant::now(), Arc::downgrade(connection));
        let mut key = (role, name.chars().take(MAX_NAME_CHARS).collect());
        if seen.len() >= MAX_NAMED && !seen.contains_key(&key) {
            key.1 = "(too many to list)".to_owned();
        }
        let sighting = seen.entry(key).or_insert(Sighting { connections: Vec::new(), last_connected: now });
        sighting.connections.retain(|other| other.strong_count() > 0 && !other.ptr_eq(&connection));
        sighting.connections.push(connection);
        sighting.last_connected = now;
    }

    /// Lists the programs, starting with those in use. A disconnection is dated to the first report after it.
    pub(crate) fn report(&self) -> Vec<OlderProgram> {
        let (mut programs, now) = (Vec::new(), Instant::now());
        self.seen.lock().retain(|(role, name), Sighting { connections, last_connected }| {
            if !connections.is_empty() {
                *last_connected = now;
            }
            connections.retain(|connection| connection.strong_count() > 0);
            let absent = now - *last_connected;
            if absent >= REMEMBERED_FOR {
                return false;
            }
            programs.push(OlderProgram {
                description: role.describe(name),
                absent_s: connections.is_empty().then_some(absent.as_secs()),
                periodic: matches!(role, ProgramRole::Backup | ProgramRole::Evidence),
            });
            true
        });
        programs.sort_by_key(|program| (!is_in_use(program), program.absent_s));
        programs.truncate(MAX_REPORTED);
        programs
    }
}

/// Whether a program is connected, or is expected to return.
pub(crate) fn is_in_use(program: &OlderProgram) -> bool {
    program.periodic || program.absent_s.is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_use(programs: &OlderPrograms) -> Vec<String> {
        programs.report().into_iter().filter(is_in_use).map(|program| program.description).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn worker_is_in_use_while_connected_and_a_backup_job_for_a_day() {
        let (programs, connection) = (OlderPrograms::default(), Arc::default());
        programs.note(ProgramRole::Worker, "a", &connection);
        programs.note(ProgramRole::Worker, "a", &Arc::default());
        programs.note(ProgramRole::Backup, "b", &Arc::default());
        for hours in [0, 24] {
            tokio::time::advance(Duration::from_secs(hours * 3_600)).await;
            assert_eq!(in_use(&programs), ["a worker at a", "a backup job at b"]);
        }
        tokio::time::advance(REMEMBERED_FOR).await;
        assert_eq!(in_use(&programs), ["a worker at a"]);
        drop(connection);
        assert_eq!((in_use(&programs).len(), programs.report().len()), (0, 1));
        tokio::time::advance(REMEMBERED_FOR).await;
        assert!(programs.report().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn many_programs_do_not_hide_one_in_use() {
        let programs = OlderPrograms::default();
        (0..2 * MAX_NAMED).for_each(|host| programs.note(ProgramRole::Worker, &host.to_string(), &Arc::default()));
        programs.note(ProgramRole::Backup, "b", &Arc::default());
        assert_eq!((in_use(&programs).len(), programs.report().len()), (1, MAX_REPORTED));
        assert_eq!(programs.seen.lock().len(), MAX_NAMED + 2);
    }
}
