//! The simulated users: a writer at each site, and two operators who do what the run tells them to.

use std::{cell::RefCell, collections::BTreeMap, rc::Rc, time::Duration};

use futures_util::future::join_all;
use hansard_client::{Client, ClientError, v1::Visibility};
use tokio::time::{sleep, timeout};

use super::commands::Command;
use crate::{growth::sessions::try_connect, tokens::token, trace::note};

const PAUSE: Duration = Duration::from_millis(700);
const SEND_TIMEOUT: Duration = Duration::from_secs(3);
const TASK_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) type Shared = Rc<RefCell<Notes>>;

#[derive(Default)]
pub(super) struct Notes {
    /// The task in progress, and the router to use.
    pub(super) task: Option<(Task, usize)>,
    /// The result of the last task: the new room if there is one, or the error.
    pub(super) result: Option<Result<String, String>>,
    /// The rooms that the writers use, and when the latest acked send to each began.
    pub(super) rooms: BTreeMap<String, Duration>,
    pub(super) final_acks: Vec<FinalAck>,
    pub(super) sent: usize,
}

#[derive(Clone, Debug)]
pub(super) enum Task {
    Run(Command),
    CreateRoom { home: String },
}

#[derive(Debug)]
pub(super) struct FinalAck {
    pub(super) room: String,
    pub(super) seq: u64,
    pub(super) text: String,
}

/// Keeps sending to every room through one site's router. All writers are devices of one user.
pub(super) async fn write(site: usize, shared: Shared) -> turmoil::Result {
    loop {
        sleep(PAUSE).await;
        let Ok(client) = try_connect(&token("writer", false), site).await else { continue };
        while client.ended().is_none() {
            let rooms: Vec<String> = shared.borrow().rooms.keys().cloned().collect();
            join_all(rooms.into_iter().map(|room| send(&client, room, &shared))).await;
            sleep(PAUSE).await;
        }
    }
}

async fn send(client: &Client, room: String, shared: &Shared) {
    shared.borrow_mut().sent += 1;
    let (text, begun) = (format!("message-{:06}", shared.borrow().sent), turmoil::sim_elapsed().unwrap_or_default());
    let deadline = tokio::time::Instant::now() + SEND_TIMEOUT;
    let receipt = match client.send_with(&room, &text, hansard_client::RequestId::fresh(), deadline).await {
        Ok(receipt) => receipt,
        Err(error) => return note(&format!("{text} to {room}: {error}")),
    };
    let mut notes = shared.borrow_mut();
    notes.rooms.entry(room.clone()).and_modify(|latest| *latest = begun.max(*latest));
    if !client.is_provisional(&receipt) {
        notes.final_acks.push(FinalAck { room, seq: receipt.seq, text });
    }
}

/// Attempts each task once.
pub(super) async fn operate(shared: Shared) -> turmoil::Result {
    loop {
        sleep(Duration::from_millis(50)).await;
        let Some((task, router)) = shared.borrow_mut().task.take() else { continue };
        let result = match timeout(TASK_TIMEOUT, Box::pin(attempt(task.clone(), router))).await {
            Ok(result) => result.map_err(|error| error.to_string()),
            Err(elapsed) => Err(elapsed.to_string()),
        };
        note(&format!("OPERATOR {task:?}: {result:?}"));
        shared.borrow_mut().result = Some(result);
    }
}

async fn attempt(task: Task, router: usize) -> Result<String, ClientError> {
    match task {
        Task::CreateRoom { home } => {
            let writer = try_connect(&token("writer", false), router).await?;
            Ok(writer.create_room_at(&home, "room", "", Visibility::Private).await?.id)
        }
        Task::Run(command) => {
            let first = try_connect(&token("first", true), router).await?;
            let second = try_connect(&token("second", true), router).await?;
            if let Some(approval) = command.run(&first).await? {
                second.confirm_act(&approval.id).await?;
            }
            Ok(String::new())
        }
    }
}
