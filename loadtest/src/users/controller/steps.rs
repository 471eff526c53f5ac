//! Drives the workers through the steps of a run, and forwards their reports to the monitor.

use std::{cell::RefCell, time::Duration};

use anyhow::{Context, Result, bail};
use tokio::{sync::mpsc, time::sleep};

use super::{Run, external_users, hooks, hosts::Hosts, team::Team};
use crate::{
    results::{Gauges, MarkKind, Monitor, Recorder, Sessions},
    users::{
        checker::{Findings, Receipt},
        clock::between,
        protocol::{Job, Order, Report, Step, Tally},
        scenario::{PHASES, SECOND},
    },
};

/// The scenario starts after this many microseconds, so that workers receive the command in time. One more microsecond
/// is added for every `PEOPLE_PER_US` users, whose timers the workers must set.
const HEAD_START_US: u64 = 50_000;
const PEOPLE_PER_US: u32 = 3;

/// The senders' receipts, indexed by room.
type Receipts = RefCell<Vec<Vec<Receipt>>>;

pub(super) async fn drive(run: &Run<'_>, job: &Job, team: &mut Team, monitor: &Monitor) -> Result<()> {
    let reports = team.assign_job(job).await?;
    let receipts = RefCell::new(vec![Vec::new(); run.plan.rooms.count() as usize]);
    let (done_sender, done) = mpsc::channel(team.members.len());
    let mut steps = Steps { run, team, monitor, done };
    tokio::select! {
        outcome = listen(reports, monitor, &receipts, done_sender) => outcome,
        outcome = steps.run_all(job, &receipts) => outcome,
    }
}

/// Handles the workers' reports. Returns only if a worker fails or is lost.
async fn listen(
    mut reports: mpsc::Receiver<(String, Result<Report>)>,
    monitor: &Monitor,
    receipts: &Receipts,
    done: mpsc::Sender<Tally>,
) -> Result<()> {
    loop {
        let (name, report) = reports.recv().await.context("lost the connection to all workers")?;
        match report.with_context(|| format!("lost the connection to {name}"))? {
            Report::Interval(interval) => monitor.add(&name, *interval),
            Report::Receipts(more) => {
                let mut by_room = receipts.borrow_mut();
                for receipt in more {
                    by_room
                        .get_mut(receipt.room as usize)
                        .context("a worker reported a message in an unknown room")?
                        .push(receipt);
                }
            }
            Report::Progress(users) => monitor.advance(users),
            Report::Done(tally) => done.send(tally).await?,
            Report::Failed(reason) => bail!("{name} failed: {reason}"),
            Report::WhatTime | Report::Ready(_) => bail!("{name} unexpectedly repeated its handshake"),
        }
    }
}

struct Steps<'a> {
    run: &'a Run<'a>,
    team: &'a mut Team,
    monitor: &'a Monitor,
    done: mpsc::Receiver<Tally>,
}

impl Steps<'_> {
    async fn run_all(&mut self, job: &Job, receipts: &Receipts) -> Result<()> {
        let (&Run { plan, clock, dev, ref cluster, ref shares, ref utilisation }, monitor) = (self.run, self.monitor);
        let [rooms, join, follow, play, check] = PHASES;
        monitor.phase(rooms, false);
        let mut hosts = Hosts::prepare(plan, shares.clone(), &cluster.access, job.run, monitor).await?;
        self.team.send_rooms(&hosts.rooms).await?;
        if let Some(router) = external_users::find_open_router(plan, &cluster.access).await? {
            monitor.fail(format!("{router} is not in the DMZ, but admitted an external user"));
        }

        // Wait for the next full second, because each one-second report counts towards a single phase. Later phases are
        // aligned already.
        let into_second = clock.now().saturating_sub(job.epoch) % SECOND;
        sleep(Duration::from_micros(SECOND - into_second)).await;
        monitor.phase(join, false);
        self.run_step(Step::Join).await?;

        monitor.phase(follow, false);
        hosts.read_heads().await?;
        self.team.send_rooms(&hosts.rooms).await?;
        self.run_step(Step::Follow).await?;

        let before = if utilisation.is_some() { Some(Gauges::read(&cluster.servers()?).await) } else { None };
        monitor.phase(play, true);
        let start = clock.now() + HEAD_START_US + u64::from(plan.scenario.people() / PEOPLE_PER_US);
        monitor.expect_end_in(between(clock.now(), start + plan.scenario.duration.0));
        let hooks = hooks::play(&plan.scenario, clock.instant(start), cluster, dev, monitor);
        let playing = async { self.run_step(Step::Run(start)).await.map(|tally| (tally.unanswered, clock.now())) };
        let (unanswered, end) = tokio::join!(playing, hooks).0?;
        monitor.was_active_for(between(start, end));
        if let Some((utilisation, before)) = utilisation.as_ref().zip(before) {
            utilisation.set(Gauges::read(&cluster.servers()?).await.since(&before));
        }
        if unanswered > 0 {
            monitor.fail(format!("{unanswered} requests received no response"));
        }
        // Catch up before the measured phase ends, because the last deliveries may be the slowest.
        let (receipts, mut acked) = (receipts.take(), hosts.rooms.clone());
        for (room, receipts) in acked.iter_mut().zip(&receipts) {
            room.head = receipts.iter().filter_map(|receipt| receipt.seq).map(u64::from).fold(room.head, u64::max);
        }
        self.team.send_rooms(&acked).await?;
        self.run_step(Step::CatchUp).await?;

        monitor.phase(check, false);
        let (stored, findings): (Vec<_>, Vec<_>) = hosts.read_back(&receipts).await?.into_iter().unzip();
        report_findings(findings, monitor);
        self.team.send_rooms(&stored).await?;
        let probes = self.run_step(Step::Check).await?.refused_probes;
        let messages = receipts.iter().flatten().filter(|receipt| receipt.seq.is_some()).count();
        if messages == 0 {
            monitor
                .warn("No message was sent, so no delivery was checked. Add the action `write` to a [[habits]] table.");
        }
        let probes =
            if probes > 0 { format!("; {probes} unauthorised read attempts were refused") } else { String::new() };
        monitor.mark(MarkKind::Note, format!("{messages} acked messages were checked{probes}"));
        Ok(())
    }

    /// Runs a step on all workers and waits for them to finish. Returns the sum of their tallies so far.
    async fn run_step(&mut self, step: Step) -> Result<Tally> {
        let label = match step {
            Step::Join => Some("users joined"),
            Step::Follow => Some("users ready"),
            Step::Run(_) => None,
            Step::CatchUp => Some("users caught up"),
            Step::Check => Some("users verified"),
        };
        if let Some(label) = label {
            self.monitor.begin_task(label, self.run.plan.scenario.people().into());
        }
        self.team.command(Order::Step(step)).await?;
        let mut sum = Tally::default();
        for _ in &self.team.members {
            let tally = self.done.recv().await.context("lost the connection to all workers")?;
            sum.refused_probes += tally.refused_probes;
            sum.unanswered += tally.unanswered;
        }
        Ok(sum)
    }
}

fn report_findings(findings: Vec<Findings>, monitor: &Monitor) {
    if findings.iter().any(|room| !room.is_empty()) {
        let mut recorder = Recorder::new();
        for (kind, (count, example)) in findings.into_iter().flatten() {
            recorder.violation(kind, count, || example);
        }
        monitor.add("controller", recorder.take(Sessions::default()));
    }
}
