//! Chooses the router to which a user connects.

use std::sync::Arc;
use std::time::Duration;

use hansard_client::{Client, ClientError, Config, Connector, Io};
use tokio::net::TcpStream;

use super::{connect, settings};
use crate::rig::{router_address, router_url, router_urls};

/// The time allowed for connecting. It exceeds the time for which an isolated office's router refuses connections after
/// its lease has expired.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3_600);

/// The router that a user prefers.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Seat {
    Anywhere,
    /// The router with this number, as for a user in its office. Others are used only if its process is gone.
    At(usize),
}

impl Seat {
    /// Connects with a user's token. `first` is the router to try first, if there is a choice.
    pub(super) async fn connect(self, token: &str, first: usize) -> Result<Client, ClientError> {
        let Self::At(router) = self else { return connect(token, first).await };
        // The harness reaches all routers despite partitions, so without this connector the SDK would switch to one
        // that serves.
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
        Client::connect(Config {
            connector: Some(connector),
            connect_deadline: CONNECT_TIMEOUT,
            ..settings(routers, token)
        })
        .await
    }
}
