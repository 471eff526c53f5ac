//! Where somebody connects.

use std::sync::Arc;
use std::time::Duration;

use hansard_client::{Client, ClientError, Config, Connector, Io};
use tokio::net::TcpStream;

use super::{connect, settings};
use crate::rig::{router_address, router_url, router_urls};

/// Longer than an office's router admits nobody after its lease.
const CUT_OFF: Duration = Duration::from_secs(3_600);

/// See the module.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Seat {
    /// At any router.
    Anywhere,
    /// At the router of this number, as somebody in its office does, until its process is gone.
    At(usize),
}

impl Seat {
    /// Connects as a person. `first`: which router to try first, where there is a choice.
    pub(super) async fn connect(self, token: &str, first: usize) -> Result<Client, ClientError> {
        let Self::At(router) = self else { return connect(token, first).await };
        // The harness reaches all routers whatever is cut, so the SDK would move on to one that serves.
        let connector = Connector(Arc::new(move |other| {
            Box::pin(async move {
                let stream = match TcpStream::connect(format!("{}:7500", router_address(router))).await {
                    Ok(stream) => stream,
                    Err(_) => TcpStream::connect(other).await?,
                };
                stream.set_nodelay(true)?;
                Ok(Box::new(stream) as Box<dyn Io>)
            })
        }));
        let routers = [vec![router_url(router)], router_urls()].concat();
        Client::connect(Config { connector: Some(connector), connect_deadline: CUT_OFF, ..settings(routers, token) })
            .await
    }
}
