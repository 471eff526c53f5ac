//! The cost of a commit of `meta`, which must not depend on the number of revocations. A commit applies a command,
//! publishes a copy of the view in place of the previous one, and lists the new revocations for a router.

use std::hint::black_box;
use std::sync::Mutex;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use hansard_domain::meta::{Meta, MetaAction, MetaBatch, MetaCommand, MetaOutcome, NodeInfo};
use hansard_domain::{ClusterId, MemRows, PersonId, RequestId, Rows, Salt, ShardId, Table, level};

use crate::figures::Figures;
use crate::workload::{Workload, counted};
use crate::workloads::id;

const MANY: u64 = 1_000_000;
const COMMITS: u64 = 32;
const NOW_S: i64 = 1_700_000_000;
/// The length of a token id, as of a browser session.
const TOKEN_BYTES: usize = 32;

/// Pairs of the same workload with no and with many revocations.
pub(crate) const ALL: &[Workload] = &[
    Workload { name: "meta commit: a new user, 0 revocations", run: || Cluster::new(0).commit_all(enrol) },
    Workload { name: "meta commit: a new user, 1,000,000 revocations", run: || with_many(enrol) },
    Workload { name: "meta commit: a revocation, 0 revocations", run: || Cluster::new(0).commit_all(revoke) },
    Workload { name: "meta commit: a revocation, 1,000,000 revocations", run: || with_many(revoke) },
];

/// For each pair, the percentage by which the second may exceed the first. A revocation copies one path of each of two
/// trees, whose depth grows with the logarithm of their size. Other commands do not touch them.
const MAX_GROWTH_PERCENT: [u64; 2] = [5, 50];

/// Fails if a commit costs more with many revocations. Unlike the baseline, this holds in any environment.
pub(crate) fn check_flat(found: &Figures) -> Result<()> {
    let count = |workload: &Workload| {
        let figure = found.figures.iter().find(|figure| figure.name == workload.name);
        figure.map(|figure| figure.instructions).with_context(|| format!("{} was not counted", workload.name))
    };
    for (pair, percent) in ALL.chunks(2).zip(MAX_GROWTH_PERCENT) {
        let (none, many) = (count(&pair[0])?, count(&pair[1])?);
        ensure!(
            many * 100 <= none * (100 + percent),
            "{}: {many} instructions, over {percent} % more than the {none} without revocations; find the code that \
             copies or scans them",
            pair[1].name
        );
    }
    Ok(())
}

fn enrol(number: u64) -> MetaAction {
    let (person, subject) = (PersonId::from_bytes(id(number)), number.to_string());
    MetaAction::EnrollPerson { person, issuer: "https://id.example.com".into(), subject }
}

fn revoke(number: u64) -> MetaAction {
    // Odd numbers, spread among the even ones of the stored tokens.
    MetaAction::RevokeToken { token: token(number * 7_919 % MANY * 2 + 1), expires_s: NOW_S + 3_600 + number as i64 }
}

fn token(number: u64) -> String {
    format!("{number:0TOKEN_BYTES$}")
}

/// Runs a workload on a cluster with many revocations, which is shared because loading it takes long under callgrind.
fn with_many(action: fn(u64) -> MetaAction) -> u64 {
    static CLUSTER: Mutex<Option<Cluster>> = Mutex::new(None);
    CLUSTER.lock().expect("no workload has failed").get_or_insert_with(|| Cluster::new(MANY)).commit_all(action)
}

struct Cluster {
    meta: Meta,
    rows: MemRows,
    commands: u64,
}

impl Cluster {
    fn new(revocations: u64) -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        let mut cluster = Self { meta, rows, commands: 0 };
        let bootstrap = |_: u64| MetaAction::Bootstrap {
            cluster: ClusterId::from_bytes([8; 16]),
            nodes: vec![NodeInfo { id: 1, name: "n".into(), site: "s".into(), address: "a:1".into() }],
            meta: vec![1],
            shards: vec![(ShardId::from_bytes([1; 16]), vec![1])],
            for_load_tests: false,
        };
        for action in [bootstrap, revoke] {
            let batch = cluster.next_batch(action);
            let Ok(applied) = cluster.meta.apply(&cluster.rows, &[&batch]);
            cluster.rows.commit(&applied.changes);
        }
        let Ok(meta) = Meta::load(&RevokedCopies { rows: &cluster.rows, copies: revocations });
        assert_eq!(meta.view().tokens.len() as u64, revocations);
        Self { meta, ..cluster }
    }

    fn next_batch(&mut self, action: fn(u64) -> MetaAction) -> MetaBatch {
        self.commands += 1;
        let command = MetaCommand {
            request: RequestId::from_bytes(id(self.commands)),
            actor: PersonId::SYSTEM,
            stamp_us: NOW_S * 1_000_000,
            level: level::NEWEST,
            rule: 18,
            salt: Salt([9; 32]),
            action: action(self.commands),
        };
        MetaBatch { commands: vec![command] }
    }

    fn commit_all(&mut self, action: fn(u64) -> MetaAction) -> u64 {
        let mut published = self.meta.view().clone();
        for _ in 0..COMMITS {
            let (batch, mut applied) = (self.next_batch(action), None);
            counted(&mut || {
                applied = Some(self.meta.apply(&self.rows, &[black_box(&batch)]));
                let sent = std::mem::replace(&mut published, self.meta.view().clone()).revision;
                black_box((published.tokens.changed_after(sent).count(), published.people.changed_after(sent).count()));
            });
            let Some(Ok(applied)) = applied else { unreachable!("rows in memory do not fail") };
            assert!(!matches!(applied.outcomes[0], MetaOutcome::Refused(_)), "{:?}", applied.outcomes);
            self.rows.commit(&applied.changes);
        }
        COMMITS
    }
}

/// Rows in which the only revocation is replaced by copies with other token ids. Applying a command for each would take
/// minutes under callgrind.
struct RevokedCopies<'a> {
    rows: &'a MemRows,
    copies: u64,
}

impl Rows for RevokedCopies<'_> {
    type Error = <MemRows as Rows>::Error;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Self::Error> {
        self.rows.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), Self::Error> {
        if table != Table::Revoked {
            return self.rows.scan(table, from, to, reverse, visit);
        }
        self.rows.scan(table, from, to, reverse, &mut |key, row| {
            // The row ends with the token id.
            let mut row = row.to_vec();
            let start = row.len() - TOKEN_BYTES;
            (0..self.copies).all(|number| {
                row[start..].copy_from_slice(token(2 * number).as_bytes());
                visit(key, &row)
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::Figure;

    #[test]
    fn commit_that_grows_with_revocations_fails_the_check() {
        let passes = |counts: [u64; 4]| {
            let figure =
                |(workload, instructions): (&Workload, u64)| Figure { name: workload.name.into(), instructions };
            check_flat(&Figures { figures: ALL.iter().zip(counts).map(figure).collect(), ..Figures::default() }).is_ok()
        };
        assert_eq!(
            [[100, 105, 100, 150], [100, 106, 100, 100], [100, 100, 100, 151]].map(passes),
            [true, false, false]
        );
    }
}
