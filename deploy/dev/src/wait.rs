//! `hansard dev wait`: waits until the running nodes and routers have applied all acknowledged writes.

use std::time::Duration;

use anyhow::{Context, Result};
use hansard_loadtest::metrics_page;
use hansard_node::AppliedPositions;
use tokio::time::{Instant, sleep, timeout_at};

use super::ready::POLL_INTERVAL;
use super::supervisor::ChildStatus;

/// Waits until every running process has caught up. Fails after `limit`, naming the process that is behind.
pub async fn until_applied(children: &[ChildStatus], limit: Duration) -> Result<()> {
    let deadline = Instant::now() + limit;
    let running: Vec<&ChildStatus> = children.iter().filter(|child| child.pid != 0).collect();
    let mut pages = Vec::new();
    for child in &running {
        pages.push(poll(child, deadline, |_| true).await?);
    }
    let target = AppliedPositions::highest(&pages);
    for (child, page) in running.iter().zip(&pages) {
        if !target.reached_by(page) {
            poll(child, deadline, |page| target.reached_by(page)).await?;
        }
    }
    Ok(())
}

/// Polls a process's metrics page until `accept` returns true, and returns that page.
async fn poll(child: &ChildStatus, deadline: Instant, accept: impl Fn(&str) -> bool) -> Result<String> {
    let accepted = async {
        loop {
            match metrics_page(&child.metrics).await {
                Ok(page) if accept(&page) => return page,
                _ => sleep(POLL_INTERVAL).await,
            }
        }
    };
    timeout_at(deadline, accepted).await.ok().with_context(|| {
        format!("{} did not catch up in time; check `hansard dev status` and its log, or raise --timeout", child.name)
    })
}
