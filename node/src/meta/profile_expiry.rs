//! Applies retention to the entries of `meta` that hold user-written content.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::meta::compliance::audit::retention;

use super::commands::by_system;
use crate::member::ClusterMember;

pub(crate) const PERIOD: Duration = Duration::from_secs(2);

/// Erases expired profile content while this node leads `meta`, until the task is aborted. The next pass retries a
/// failed erasure.
pub(crate) async fn run(node: &ClusterMember) {
    let (mut known, mut next, mut next_us) = (Vec::new(), 0, 0);
    loop {
        node.host.tick(PERIOD).await;
        let Some(meta) = node.serving_meta() else { continue };
        let Ok(rules) = meta.read_applied(retention).await else { continue };
        if rules != known {
            (known, next, next_us) = (rules, 0, 0);
        }
        if known.is_empty() || meta.view().borrow().level() < GOVERNED_CONTENT {
            continue;
        }
        // Erasure is irreversible, so it runs only on a trusted clock.
        let Some(now_us) = node.clocks.trusted_us().filter(|now_us| *now_us >= next_us) else { continue };
        let Ok(step) = meta.expired_profiles(known.clone(), next, now_us).await else { continue };
        (next, next_us) = (step.next, step.next_us);
        join_all(step.erasures.into_iter().map(|erasure| meta.propose(by_system(node, erasure)))).await;
    }
}
