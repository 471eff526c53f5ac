//! Runs one or two real webhook workers, and crashes and restarts them until the faults end.

use std::{cell::RefCell, rc::Rc, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::{FutureExt, future::BoxFuture};
use hansard_domain::{hook::FailureCode, part::Part};
use hansard_record::{Record, RecordConfig};
use hansard_runtime::{SeededEntropy, drain::drain};
use hansard_webhooks::{Counters, Http, Post, Reply, Seams, Webhooks, WebhooksConfig};
use rand::{RngExt, rngs::StdRng};
use tokio::{
    sync::{mpsc, oneshot},
    time::sleep,
};
use turmoil::Sim;

use super::{
    must_stop,
    receiver::{Reaction, Receiver},
};
use crate::{
    clock::HostClock,
    content::{self, Site},
    history::{History, now},
    layout::{ROUTER_HTTP_PORT, SITES, node_address, router_name},
    net::TurmoilTransport,
    seed::Plan,
    trace::note,
};

/// The workers' site. It is never lost.
const SITE: &str = SITES[1];
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Workers {
    count: usize,
    history: History,
    rng: StdRng,
    /// When the next crash or restart is due. `None` until the webhooks exist.
    next: Option<Duration>,
    /// The worker that is down.
    down: Option<String>,
    /// The first node's address at the time that the workers were last configured.
    address: String,
}

fn worker_name(index: usize) -> String {
    format!("worker{index}")
}

impl Workers {
    pub(super) fn new(sim: &mut Sim<'_>, plan: &Plan, history: &History) -> Self {
        let receiver = Rc::new(RefCell::new(Receiver::new(history.clone(), plan.rng("hook receiver", 0))));
        let mut rng = plan.rng("hook workers", 0);
        let count = rng.random_range(1..=2);
        for index in 0..count {
            let (nodes, seed, receiver) = (plan.size.initial_nodes, plan.derive("worker", index), Rc::clone(&receiver));
            let fetched = history.with(|inner| Arc::clone(&inner.content.fetched));
            let site = content::is_enabled(plan.seed).then(|| Arc::new(Site { seed, fetched }));
            sim.host(worker_name(index), move || run(nodes, seed, Rc::clone(&receiver), site.clone()));
        }
        Self { count, history: history.clone(), rng, next: None, down: None, address: node_address(0) }
    }

    /// Crashes or restarts a worker if that is due. Like the routers, all workers restart when the nodes have moved.
    pub(crate) fn step(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let address = node_address(0);
        if self.address != address {
            self.address = address;
            for worker in (0..self.count).map(worker_name) {
                sim.crash(worker.as_str());
                sim.bounce(worker);
            }
        }
        if !self.history.with(|inner| inner.hooks.is_ready()) || self.next.is_some_and(|next| now < next) {
            return;
        }
        let mut millis = 2_000..8_000;
        if let Some(worker) = self.down.take() {
            note(&format!("REPAIR {worker} starts"));
            sim.bounce(worker);
        } else if self.next.is_some() && !must_stop(&self.history) {
            let worker = worker_name(self.rng.random_range(0..self.count));
            note(&format!("FAULT {worker} crashes"));
            sim.crash(worker.as_str());
            self.history.with(|inner| inner.hooks.worker_crashes += 1);
            (self.down, millis) = (Some(worker), 100..3_000);
        }
        self.next = Some(now + Duration::from_millis(self.rng.random_range(millis)));
    }
}

/// Passes a worker's requests to the receiver, which cannot be shared between threads.
struct Channel(mpsc::UnboundedSender<(Post, oneshot::Sender<(Reaction, Duration)>)>);

impl Http for Channel {
    fn post(&self, post: Post) -> BoxFuture<'_, Result<Reply, FailureCode>> {
        let ((sender, reaction), timeout) = (oneshot::channel(), post.timeout);
        async move {
            self.0.send((post, sender)).map_err(|_| FailureCode::Connection)?;
            let (reaction, delay) = reaction.await.map_err(|_| FailureCode::Connection)?;
            sleep(if reaction == Reaction::Hang { timeout } else { delay.min(timeout) }).await;
            let reply = |status| Ok(Reply { status, retry_after: None, body: Some(Bytes::new()) });
            match reaction {
                Reaction::Accept => reply(200),
                Reaction::Fail => reply(503),
                Reaction::AcceptSilently => Err(FailureCode::Connection),
                Reaction::Hang => Err(FailureCode::Timeout),
            }
        }
        .boxed()
    }
}

/// Runs a worker's process.
async fn run(
    initial_nodes: usize,
    seed: u64,
    receiver: Rc<RefCell<Receiver>>,
    site: Option<Arc<Site>>,
) -> turmoil::Result {
    let nodes = (0..initial_nodes).map(node_address).collect();
    let config = RecordConfig { nodes, site: SITE.to_owned(), tls: None, retry_timeout: RETRY_TIMEOUT };
    let record = Record::new(config, Arc::new(TurmoilTransport))?;
    let (requests, mut arrivals) = mpsc::unbounded_channel();
    let seams = Seams {
        http: Arc::new(Channel(requests)),
        clock: Arc::new(HostClock::new((0, 0))),
        entropy: Arc::new(SeededEntropy::new(seed ^ now().as_nanos() as u64)),
    };
    let public_url = format!("http://{}:{ROUTER_HTTP_PORT}", router_name(0));
    let config = WebhooksConfig { public_url, router_urls: Vec::new(), part: Part::ONLY };
    let mut worker = Webhooks::new(config, record, seams, Counters::default())?;
    if let Some(site) = site {
        worker = worker.with_previews(site);
    }
    let (_trigger, drain) = drain();
    let delivering = async { Ok::<(), anyhow::Error>(worker.run(&drain).await?) };
    let receiving = async {
        while let Some((post, response)) = arrivals.recv().await {
            let reaction = receiver.borrow_mut().receive(&post)?;
            // The worker may have given up.
            let _ = response.send(reaction);
        }
        Ok::<(), anyhow::Error>(())
    };
    tokio::try_join!(Box::pin(delivering), receiving)?;
    Ok(())
}
