//! Finds the site with the lowest latency, while the current session keeps running.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{future::join_all, stream};
use hansard_proto::{
    hot::BytesCodec,
    v1::{ConnectRequest, ConnectResponse, Hello, Ping, RouterAddress, connect_request, connect_response},
};
use prost::{Message, bytes::Bytes};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep, timeout},
};
use tonic::{IntoStreamingRequest, client::Grpc};

use crate::{
    Config,
    addresses::normalize,
    core::Core,
    dial::{CONNECT, connect},
    rng,
};

/// The minimum latency gain for which a session moves. If the current router responds within this time, no other is
/// tried.
const MIN_GAIN: Duration = Duration::from_millis(20);
/// The number of pings that measure a router. The fastest counts, because queueing can only add delay.
const PINGS: usize = 4;
/// The pause between pings on the current session. It lets a burst of events pass, and a short-lived program exit.
const PING_PAUSE: Duration = Duration::from_millis(500);
/// The timeout for connecting to and pinging another site, and for one ping on the current session.
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_SITES: usize = 16;
/// The approximate delay before an unresponsive site is probed again. It doubles with each attempt.
const RETRY_DELAY: Duration = Duration::from_secs(15);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(600);
/// How long a ranking stays valid. A failed router's clients all reconnect at once, and must not each probe every other
/// site then.
pub(crate) const RANKING_TTL: Duration = Duration::from_secs(3_600);

/// Returns the responsive sites, best first. The current site `own` comes first unless another is much faster. Keeps
/// trying while a site that might be faster does not respond.
pub(crate) async fn rank(core: &Core, config: &Config, own: &str, routers: &[RouterAddress]) -> Vec<String> {
    let time_other =
        |url: String| async move { timeout(PROBE_TIMEOUT, time_router(config, &url)).await.ok().flatten() };
    rank_by(own, routers, || time_session(core), time_other).await
}

/// Ranks the sites with the given probes. A responsive site is probed only once, because each probe costs a session.
async fn rank_by<Own: Future<Output = Duration>, Other: Future<Output = Option<Duration>>>(
    own: &str,
    routers: &[RouterAddress],
    time_own: impl Fn() -> Own,
    time_other: impl Fn(String) -> Other,
) -> Vec<String> {
    let (mut retry_delay, mut times) = (RETRY_DELAY, Vec::<(Duration, String)>::new());
    loop {
        let own_time = time_own().await;
        if own_time < MIN_GAIN {
            return vec![own.to_owned()];
        }
        let mut untimed = one_of_each_site(routers, own);
        untimed.retain(|other| times.iter().all(|(_, site)| *site != other.site));
        let trials: Vec<Other> = untimed.iter().map(|other| time_other(other.url.clone())).collect();
        let timed = join_all(trials).await;
        let all_responded = timed.iter().all(Option::is_some);
        times.extend(timed.into_iter().zip(untimed).filter_map(|(time, other)| Some((time?, other.site))));
        times.sort();
        let moves = times.first().is_some_and(|(best, _)| is_worth_a_move(own_time, *best));
        if moves || all_responded {
            times.insert(usize::from(moves), (own_time, own.to_owned()));
            return times.into_iter().map(|(_, site)| site).collect();
        }
        sleep(retry_delay.mul_f64(0.5 + rng::random::<f64>())).await;
        retry_delay = (retry_delay * 2).min(MAX_RETRY_DELAY);
    }
}

/// The margin prevents a client from flapping between two similar sites.
fn is_worth_a_move(own: Duration, other: Duration) -> bool {
    other + MIN_GAIN.max(own / 4) <= own
}

/// Picks a random router of each other site, so that clients spread over a site's routers.
fn one_of_each_site(routers: &[RouterAddress], own: &str) -> Vec<RouterAddress> {
    let mut sites = BTreeMap::<&str, Vec<String>>::new();
    for router in routers.iter().filter(|router| router.site != own) {
        if let Some(url) = normalize(&router.url) {
            sites.entry(&router.site).or_default().push(url);
        }
    }
    let one = |(site, urls): (&str, Vec<String>)| RouterAddress {
        site: site.to_owned(),
        url: urls[rng::index(urls.len())].clone(),
    };
    sites.into_iter().take(MAX_SITES).map(one).collect()
}

/// Measures the round-trip time of the current session.
async fn time_session(core: &Core) -> Duration {
    let (mut pongs, mut fastest) = (core.pongs.subscribe(), PROBE_TIMEOUT);
    for _ in 0..PINGS {
        let (nonce, sent) = (rng::random(), Instant::now());
        core.send_soft(connect_request::Frame::Ping(Ping { nonce }));
        // If no pong arrives, the timeout counts as the round-trip time.
        let _ = timeout(PROBE_TIMEOUT, pongs.wait_for(|pong_nonce| *pong_nonce == nonce)).await;
        fastest = fastest.min(sent.elapsed());
        if fastest < MIN_GAIN {
            break;
        }
        sleep(PING_PAUSE).await;
    }
    fastest
}

/// Measures the round-trip time to a router that admits this user. The hello is not timed, because it may wait for the
/// cluster.
async fn time_router(config: &Config, address: &str) -> Option<Duration> {
    let encode = |frame| Bytes::from(ConnectRequest { frame: Some(frame) }.encode_to_vec());
    let hello = Hello { token: config.token.get().await.ok()?, cursors: Vec::new(), agent: config.agent.clone() };
    let (out, mut queued) = mpsc::channel(1);
    out.send(encode(connect_request::Frame::Hello(hello))).await.ok()?;
    let mut client = Grpc::new(connect(config, address).await.ok()?);
    client.ready().await.ok()?;
    let outgoing = stream::poll_fn(move |cx| queued.poll_recv(cx)).into_streaming_request();
    let mut frames = client.streaming(outgoing, CONNECT, BytesCodec).await.ok()?.into_inner();
    let (mut times, mut sent) = (Vec::new(), Instant::now());
    while times.len() < PINGS {
        let frame: Bytes = frames.message().await.ok()??;
        match ConnectResponse::decode(frame).ok()?.frame {
            Some(connect_response::Frame::Welcome(_)) => {}
            Some(connect_response::Frame::Pong(_)) => times.push(sent.elapsed()),
            Some(connect_response::Frame::Refusal(_) | connect_response::Frame::Reconnect(_)) => return None,
            _ => continue,
        }
        sent = Instant::now();
        out.send(encode(connect_request::Frame::Ping(Ping { nonce: rng::random() }))).await.ok()?;
    }
    times.into_iter().min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn responsive_site_is_probed_once_while_silent_site_is_retried() {
        let at = |site: &str| RouterAddress { site: site.into(), url: format!("http://{site}:1") };
        let (routers, tried) = ([at("own"), at("far"), at("silent")], std::cell::RefCell::new(Vec::new()));
        let time_other = |url: String| {
            tried.borrow_mut().push(url.clone());
            let is_back = tried.borrow().len() > 5;
            std::future::ready(if url.contains("far") { Some(4 * MIN_GAIN) } else { is_back.then_some(MIN_GAIN / 2) })
        };
        let ranking = rank_by("own", &routers, || std::future::ready(2 * MIN_GAIN), time_other).await;
        assert_eq!(ranking, ["silent", "own", "far"]);
        assert_eq!(tried.borrow().iter().filter(|url| url.contains("far")).count(), 1);
    }

    #[test]
    fn session_moves_only_for_significant_latency_gain() {
        let moves = |own, other| is_worth_a_move(Duration::from_millis(own), Duration::from_millis(other));
        assert!(moves(40, 1) && moves(240, 40));
        assert!(!moves(25, 10) && !moves(240, 220) && !moves(40, 240));
    }
}
