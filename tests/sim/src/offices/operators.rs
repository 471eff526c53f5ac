//! The operators. Two outside the office configure the offices, place a legal hold during the partition, revoke a user
//! and force the failover. One inside the office revokes another user.

use std::{sync::Arc, time::Duration};

use hansard_client::{
    Client, ClientError,
    v1::{HomeForm, Office, retention::Of},
};
use hansard_node::rebuild::{LostChange, OfficeRecovery, SurvivingData};
use rand::rngs::StdRng;
use tokio::time::sleep;

use super::{
    diary::{Diary, RoomKind},
    hosts::{self, BOSTON, OFFICE, REVOKED_IN_OFFICE, REVOKED_OUTSIDE, connect},
    story::{Ending, LEASE, SILENCE, Story, Survivors},
};
use crate::{
    history::{History, now},
    layout::{SITES, node_address},
    net::TurmoilTransport,
    operator::{hold, set_retention},
    tokens::token,
    trace::note,
};

/// The retention of `RoomKind::Brief`. Its first messages expire during the partition, after the legal hold is placed.
pub(super) const BRIEF: Duration = Duration::from_secs(14);
const PAUSE: Duration = Duration::from_millis(500);

async fn sign_in(name: &str, site: usize, diary: &Diary, rng: &mut StdRng) -> Client {
    loop {
        match connect(token(name, true), site, diary, rng).await {
            Ok(client) => return client,
            Err(error) => note(&format!("cannot connect: {error}")),
        }
    }
}

/// Retries an action until it succeeds or `is_late` returns `true`. Returns whether it succeeded.
async fn retry(what: &str, is_late: impl Fn() -> bool, once: impl AsyncFn() -> Result<(), ClientError>) -> bool {
    while !is_late() {
        let Err(error) = once().await else {
            note(&format!("OPERATOR {what}"));
            return true;
        };
        note(&format!("OPERATOR {what}: {error}"));
        sleep(PAUSE).await;
    }
    false
}

/// Runs the two operators in Boston.
pub(super) async fn outside(story: Story, history: History, diary: Diary) -> turmoil::Result {
    let mut rng = story.plan().rng("operator", 0);
    let first = sign_in("operator", BOSTON, &diary, &mut rng).await;
    let second = sign_in("second", BOSTON, &diary, &mut rng).await;
    for site in [OFFICE, BOSTON] {
        let form = if site == OFFICE && story.is_inside { HomeForm::Inside } else { HomeForm::Near };
        let strict = (site == OFFICE && story.is_strict).then_some(true);
        let (site, lease) = (SITES[site].to_owned(), LEASE.try_into().ok());
        let office = Office { site, shards: 1, form: form.into(), alone: lease, ..Default::default() };
        let set = async || {
            let approval =
                first.set_office_with(office.clone(), strict).await?.act.expect("configuring an office needs approval");
            second.confirm_act(&approval.id).await.map(drop)
        };
        retry("set an office", || false, set).await;
    }
    let brief = diary.room(RoomKind::Brief).await;
    while !set_retention(&first, Of::Room(brief.clone()), BRIEF, &mut rng).await? {}
    diary.with(|notes| notes.ready += 1);
    let holding = async {
        // Wait until the office has noticed that `meta` is unreachable. Until then it may erase expired messages.
        diary.sleep_into_partition(SILENCE - Duration::from_secs(1)).await;
        while diary.with(|notes| notes.held_at.is_none() && !notes.is_over) && !hold(&first, &brief).await {
            sleep(PAUSE).await;
        }
    };
    let revoking = revoke(&first, REVOKED_OUTSIDE, &history, &diary);
    tokio::join!(holding, revoking, force_failover(story, [&first, &second], &diary));
    Ok(())
}

/// Runs the operator in the office.
pub(super) async fn in_office(story: Story, history: History, diary: Diary) -> turmoil::Result {
    diary.wait(|notes| notes.shard).await;
    let client = sign_in("local", OFFICE, &diary, &mut story.plan().rng("operator", 1)).await;
    diary.with(|notes| notes.ready += 1);
    revoke(&client, REVOKED_IN_OFFICE, &history, &diary).await;
    Ok(())
}

/// Suspends a user while the office is isolated.
async fn revoke(operator: &Client, index: usize, history: &History, diary: &Diary) {
    diary.sleep_into_partition(SILENCE + Duration::from_secs(1)).await;
    let person = history.with(|inner| inner.people[&index].clone());
    let is_late = || diary.with(|notes| notes.partition_end.is_some());
    let suspend = async || operator.cut_person(&person, "the laptop was stolen").await.map(drop);
    if retry(&format!("suspend person{index}"), is_late, suspend).await {
        diary.with(|notes| notes.revoked.insert(index, now()));
    }
}

async fn force_failover(story: Story, [first, second]: [&Client; 2], diary: &Diary) {
    match story.ending {
        Ending::Rejoin => return,
        Ending::Fire => diary.wait(|notes| notes.partition_end).await,
        Ending::LiveFailover => diary.wait(|notes| notes.partition_start).await,
    };
    let agree = async || {
        let approval = first.ask_to_rescue(SITES[OFFICE], story.ending == Ending::Fire).await?;
        second.confirm_act(&approval.id).await.map(drop)
    };
    let is_begun = async || first.cluster_status().await.is_ok_and(|status| !status.rescues.is_empty());
    while let Err(error) = agree().await {
        note(&format!("OPERATOR forced failover: {error}"));
        sleep(PAUSE).await;
        // The approval may have succeeded, and its response been lost.
        if is_begun().await {
            break;
        }
    }
    note("OPERATOR forced failover");
    diary.with(|notes| notes.failover_start = Some(now()));
    while !first.cluster_status().await.is_ok_and(|status| !status.unconfirmed && status.rescues.is_empty()) {
        sleep(PAUSE).await;
    }
    note("the forced failover is done");
    if story.survivors != Survivors::Devices {
        recover_from_disks(story, diary).await;
    }
    diary.with(|notes| notes.is_failed_over = true);
}

/// Does what `hansard recover-office` does, twice. The second run must find nothing left to replay.
async fn recover_from_disks(story: Story, diary: &Diary) {
    diary.wait(|notes| notes.partition_end).await;
    let remains =
        SurvivingData::of(diary.with(|notes| std::mem::take(&mut notes.disks))).expect("the disks can be read");
    let nodes = hosts::nodes(story, false).into_iter().map(node_address).collect();
    let mut recovery =
        OfficeRecovery::new(Arc::new(TurmoilTransport), None, nodes).with_history(crate::archive::history_store());
    for is_first in [true, false] {
        let mut report = |change: LostChange| {
            note(&format!("OPERATOR recovers {change:?}"));
            assert!(is_first || !change.result.replayed, "the second run replayed {change:?}");
        };
        assert_eq!(recovery.run(&remains, &mut report).await.expect("the cluster answers"), 1);
    }
}
