//! Users write content outside messages, and are then erased. Another user, the witness, reads that content, and
//! changes their own title without always waiting for the outcome.

use std::{collections::BTreeSet, time::Duration};

use anyhow::Result;
use hansard_client::{
    Client, ClientError,
    v1::{ErasePersonRequest, SetProfileRequest, Visibility},
};
use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::meta::MetaCommand;
use hansard_domain::meta::identity::social::profile_items;
use hansard_domain::{ShardId, Table, read};
use hansard_storage::{ShardRows, Store};
use rand::{RngExt, rngs::StdRng};
use tokio::time::{sleep, timeout};

use super::call_with_retry;
use crate::{
    evidence::{Evidence, scan},
    history::History,
    tokens::token,
    trace::note,
    workload::connect_as,
};

/// Each round has its own user, because a delayed retry of an erasure would also erase that user's later content.
const ROUNDS: usize = 3;
const PAUSE: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct Erasures {
    pub(crate) has_stopped: bool,
    users: Vec<String>,
    /// The witness's titles that another user was shown.
    shown: BTreeSet<String>,
    /// Each text whose erasure was acknowledged, with everything that the witness read afterwards.
    erased: Vec<(String, String)>,
}

impl Erasures {
    /// Returns the texts whose erasure was acknowledged.
    pub(crate) fn texts(&self) -> Vec<String> {
        self.erased.iter().map(|(text, _)| text.clone()).collect()
    }
}

/// Runs at least one round, and starts no other once the faults have ended.
pub(crate) async fn run(history: History, mut rng: StdRng) -> turmoil::Result {
    // Operators can erase, as records officers can, and need no appointment.
    let officer = connect_as(token("officer", true), &mut rng).await?;
    let witness = connect_as(token("witness", false), &mut rng).await?;
    history.with(|inner| inner.erasures.users.push(witness.person()));
    for round in 0..ROUNDS {
        let user = connect_as(token(&format!("leaver{round}"), false), &mut rng).await?;
        history.with(|inner| inner.erasures.users.push(user.person()));
        let secret = format!("diagnosis{round}");
        let room = Box::pin(write(&user, &witness, &secret)).await?;
        for change in 0..2 {
            let title = SetProfileRequest { title: Some(format!("rank {round}.{change}")), ..Default::default() };
            let wait = Duration::from_millis(rng.random_range(5..300));
            drop(timeout(wait, witness.set_profile(title)).await);
            sleep(PAUSE).await;
            let people = retry(&user, async |user| user.get_people(&[witness.person()]).await).await?;
            let titles = people.into_iter().map(|person| person.title).filter(|title| !title.is_empty());
            history.with(|inner| inner.erasures.shown.extend(titles));
        }
        while !erase(&officer, &user.person()).await? {
            sleep(PAUSE).await;
        }
        note(&format!("{secret} is erased"));
        let people = retry(&witness, async |witness| witness.get_people(&[user.person()]).await).await?;
        let labels = retry(&witness, async |witness| witness.room(&room).await).await?;
        let page = retry(&witness, async |witness| witness.history(&room, 0, 0, 50).await).await?;
        history.with(|inner| inner.erasures.erased.push((secret, format!("{people:?} {labels:?} {page:?}"))));
        if history.with(|inner| inner.features.must_stop) {
            break;
        }
    }
    history.with(|inner| inner.erasures.has_stopped = true);
    Ok(())
}

async fn retry<T>(client: &Client, call: impl AsyncFn(Client) -> Result<T, ClientError>) -> Result<T, ClientError> {
    call_with_retry(client, call).await.1
}

/// Writes `secret` into a profile and a new room, and returns the room.
async fn write(user: &Client, witness: &Client, secret: &str) -> Result<String, ClientError> {
    let profile =
        SetProfileRequest { name: Some(secret.to_owned()), title: Some(secret.to_owned()), ..Default::default() };
    retry(user, async |user| user.set_profile(profile.clone()).await).await?;
    let room = retry(user, async |user| user.create_room(secret, secret, Visibility::Public).await).await?.id;
    retry(witness, async |witness| witness.join(&room).await).await?;
    let seq = retry(witness, async |witness| witness.send(&room, "hello").await).await?.seq;
    retry(user, async |user| user.set_topic(&room, &format!("{secret} again")).await).await?;
    retry(user, async |user| user.react(&room, seq, secret, false).await).await?;
    Ok(room)
}

/// Erases all content of a user. Returns false if some remains, as it does before feature level 4.
async fn erase(officer: &Client, user: &str) -> Result<bool, ClientError> {
    let mut request =
        ErasePersonRequest { person: user.to_owned(), ground: "GDPR 17".to_owned(), ..Default::default() };
    loop {
        let step = match retry(officer, async |officer| officer.erase_person(request.clone()).await).await {
            // The operator has placed a hold or changed retention meanwhile.
            Err(error) if error.reason() == Some("POLICY_CHANGED") => return Ok(false),
            step => step?,
        };
        let done = step.done.unwrap_or_default();
        let is_complete = [done.held_seqs, done.early_seqs, done.locked_seqs].iter().all(Vec::is_empty);
        if !is_complete || step.next_page_token.is_empty() {
            return Ok(is_complete);
        }
        request.page_token = step.next_page_token;
    }
}

/// Returns the violations, and removes these users' rooms from the evidence, because other invariants do not know them.
pub(crate) fn check(erasures: &Erasures, stores: &[(usize, Store)], evidence: &mut Evidence) -> Result<Vec<String>> {
    let (mut violations, mut logged, mut exempt) = (Vec::new(), Vec::new(), BTreeSet::new());
    evidence.rooms.retain(|_, room| {
        let is_ours = room.entries.first().is_some_and(|first| erasures.users.contains(&first.actor));
        if is_ours {
            logged.extend(room.entries.iter().map(|entry| entry.text.clone()));
        }
        !is_ours
    });
    for (shard, replicas) in &evidence.replicas {
        // Only a run that is stuck has replicas that are behind, and `liveness` reports it.
        let newest = replicas.iter().map(|replica| replica.head.applied).max();
        let is_current = |node: usize| replicas.iter().any(|it| it.node == node && Some(it.head.applied) == newest);
        for (node, store) in stores.iter().filter(|(node, _)| is_current(*node)) {
            let rows = crate::archive::rows(store, *shard)?;
            violations
                .extend(leftovers(erasures, &rows)?.iter().map(|what| format!("node{node}, shard {shard}: {what}")));
            if *shard == ShardId::META {
                exempt.extend(values_before_histories(&rows)?);
            }
        }
    }
    for title in erasures.shown.difference(&exempt) {
        let count = logged.iter().filter(|text| text.strip_prefix("Title: ") == Some(title.as_str())).count();
        if count != 1 {
            violations.push(format!("the title {title:?} was shown, and is in the profile history {count} times"));
        }
    }
    let served = erasures.erased.iter().filter(|(secret, seen)| seen.contains(secret.as_str()));
    violations.extend(served.map(|(secret, seen)| format!("{secret} was served after its erasure: {seen}")));
    Ok(violations.into_iter().map(|what| format!("erasure: {what}")).collect())
}

/// Describes the rows that still contain an erased text.
fn leftovers(erasures: &Erasures, rows: &ShardRows) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for &table in Table::ALL {
        for (key, value) in scan(rows, table)? {
            let row = String::from_utf8_lossy(&[key, value].concat()).into_owned();
            let stored = erasures.erased.iter().filter(|(secret, _)| row.contains(secret.as_str()));
            found.extend(stored.map(|(secret, _)| format!("{secret} is still in {table:?}")));
        }
    }
    Ok(found)
}

/// The profile values that `meta` published before feature level 4.
fn values_before_histories(rows: &ShardRows) -> Result<Vec<String>> {
    let (mut found, mut next) = (Vec::new(), 0);
    loop {
        let page = read::record(rows, ShardId::META, next, 100, 1 << 20)?;
        let Some(last) = page.last() else { return Ok(found) };
        next = last.header.index + 1;
        for command in page.iter().filter_map(MetaCommand::of_entry).filter(|it| it.level < GOVERNED_CONTENT) {
            found.extend(profile_items(command.actor, &command.action).into_iter().map(|item| item.text));
        }
    }
}
