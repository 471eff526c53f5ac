//! The file workload: uploads that break and resume at another router, messages with these files, and downloads.

mod http;
mod judge;
mod upload;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_checker::Writer;
use hansard_checker::format::Kind;
use hansard_client::RequestId;
use hansard_client::v1::{Role, Visibility};
use rand::rngs::StdRng;
use rand::{Rng, RngExt, SeedableRng};
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::ledger::Ledger;
use crate::load::{Outcome, Recorder, connect};
use crate::rig::{ROUTERS, Rig};
use http::{Request, Response, send_request};
use judge::{judge_member, judge_stranger};
use upload::upload;

/// The other member of the sender's rooms.
const MEMBER: &str = "reader";
/// The number of private rooms that receive files, spread over several shards.
const ROOMS: usize = 4;
/// The range of file sizes.
const BYTES: std::ops::Range<usize> = 10_000..60_000;
/// Returns whether a response is final, or describes the violation in it.
type Judge<'a> = dyn Fn(&Response) -> Result<bool, String> + Sync + 'a;

/// The pause between two files.
const PAUSE: Duration = Duration::from_millis(2_500);
/// The time allowed for work in progress to finish. It is longer than all retry timeouts.
const FINISH_TIMEOUT: Duration = Duration::from_secs(150);
/// How long a message is retried.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);
/// The gRPC codes that leave the outcome unknown, or ask for a retry.
const RETRYABLE_CODES: [u64; 7] = [1, 2, 4, 8, 10, 13, 14];
/// The time allowed for a file to become available, once all faults are repaired.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// The number of concurrent downloads.
const CONCURRENCY: usize = 4;
/// The maximum number of violations that are reported individually.
const MAX_REPORTED: usize = 10;

/// The users who send and download files.
pub(crate) struct Files {
    people: Arc<People>,
    stopping: Arc<AtomicBool>,
    sent: Arc<Mutex<Sent>>,
    sender: JoinHandle<Result<()>>,
}

/// The users' tokens.
struct People {
    sender: String,
    member: String,
    stranger: String,
}

#[derive(Default)]
struct Sent {
    files: Vec<File>,
    violations: Vec<String>,
}

/// The single file of an acked message.
#[derive(Debug, Clone)]
pub(crate) struct File {
    /// The seed of its content.
    number: u64,
    /// The sender's user id.
    pub(crate) sender: String,
    room: String,
    seq: u64,
}

impl File {
    fn path(&self) -> String {
        format!("/v1/files/{}/{}/1", self.room, self.seq)
    }
}

fn content(number: u64) -> Vec<u8> {
    let mut rng = StdRng::seed_from_u64(number);
    let mut content = vec![0; rng.random_range(BYTES)];
    rng.fill_bytes(&mut content);
    content
}

fn lock(sent: &Mutex<Sent>) -> MutexGuard<'_, Sent> {
    sent.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Files {
    /// Creates the rooms and starts sending.
    pub(crate) fn start(rig: &Rig) -> Result<Self> {
        let token = |name: &str| rig.issuer.token(name, &[]);
        let people = People { sender: token("filer")?, member: token(MEMBER)?, stranger: token("stranger")? };
        let (people, stopping, sent) = (Arc::new(people), Arc::new(AtomicBool::new(false)), Arc::default());
        let rooms = rig.block_on(async {
            let (sender, member) = (connect(&people.sender, 0).await?, connect(&people.member, 0).await?.person());
            let mut rooms = vec![];
            for number in 0..ROOMS {
                let room = sender.create_room(&format!("files {number}"), "", Visibility::Private).await?.id;
                sender.invite(&room, &member, Role::Member).await?;
                rooms.push(room);
            }
            Ok((rooms, sender.person()))
        });
        let (rooms, person) = rooms.context("making rooms for files")?;
        let history = Writer::create(&rig.paths.histories, Kind::Client, "filer")?;
        let recorder = Recorder::new(history, rig.journal.clock());
        let sending =
            send(people.clone(), person, rooms, recorder, stopping.clone(), Arc::clone(&sent), rig.ledger.clone());
        let sender = rig.operator.runtime.spawn(sending);
        Ok(Self { people, stopping, sent, sender })
    }

    /// Stops sending, and waits for the outcome of the last message.
    pub(crate) fn finish_sending(&mut self, rig: &Rig) -> Result<()> {
        self.stopping.store(true, Ordering::SeqCst);
        let sender = &mut self.sender;
        rig.block_on(async {
            tokio::time::timeout(FINISH_TIMEOUT, sender).await.context("the file sender does not finish")??
        })
    }

    /// Downloads all files at every router, as members and as a non-member, and reports the violations.
    pub(crate) fn open_all(self, rig: &Rig) -> Result<()> {
        let files = lock(&self.sent).files.clone();
        let opening = stream::iter(files.iter().map(|file| open(&self.people, file))).buffer_unordered(CONCURRENCY);
        let violations: Vec<Option<String>> = rig.block_on(opening.try_collect())?;
        rig.journal.log(format!("{} files were sent, and opened by members at all routers", files.len()));
        let violations: Vec<String> =
            violations.into_iter().flatten().chain(lock(&self.sent).violations.drain(..)).collect();
        violations.iter().take(MAX_REPORTED).for_each(|why| rig.journal.fail(format!("files: {why}")));
        if violations.len() > MAX_REPORTED {
            rig.journal.fail(format!("files: {} violations in all", violations.len()));
        }
        if files.is_empty() {
            rig.journal.fail("files: none was sent");
        }
        Ok(())
    }
}

/// Uploads and sends one file at a time, as the user with the id `person`.
async fn send(
    people: Arc<People>,
    person: String,
    rooms: Vec<String>,
    recorder: Recorder,
    stopping: Arc<AtomicBool>,
    sent: Arc<Mutex<Sent>>,
    ledger: Arc<Ledger>,
) -> Result<()> {
    let mut rng = StdRng::seed_from_u64(0);
    for number in 0.. {
        sleep(PAUSE).await;
        if stopping.load(Ordering::SeqCst) {
            break;
        }
        let (content, mut violations) = (content(number), vec![]);
        let file = upload(&people.sender, &content, &mut rng, &mut violations).await?;
        lock(&sent).violations.extend(violations);
        let Some(file) = file else { continue };
        let (room, first) = (&rooms[rng.random_range(0..rooms.len())], rng.random_range(0..ROUTERS));
        let text = &format!("file {number}");
        let send = |id| send_one(&people.sender, id, room, text, &file, first);
        if let Outcome::Acked(seq) = recorder.record(room, text, send).await? {
            let file = File { number, sender: person.clone(), room: room.clone(), seq };
            ledger.record_file(&file);
            lock(&sent).files.push(file);
        }
        // Also download an earlier file.
        let earlier = lock(&sent).files.iter().rev().nth(rng.random_range(0..8)).cloned();
        if let Some(file) = earlier {
            let violations = spot_check(&people, &file, rng.random_range(0..ROUTERS)).await;
            lock(&sent).violations.extend(violations);
        }
    }
    recorder.finish()
}

/// Sends a message with a file. Retries the same request at each router in turn until its outcome is known.
async fn send_one(token: &str, id: RequestId, room: &str, text: &str, file: &str, first: usize) -> Outcome {
    let body = json!({"requestId": id.to_string(), "room": room, "text": text, "files": [file]}).to_string();
    let headers = [("content-type", "application/json".to_owned())];
    let until = Instant::now() + SEND_TIMEOUT;
    for router in first.. {
        let path = "/v1/call/MessageService/SendMessage";
        let send = Request { method: "POST", path, headers: &headers, body: body.as_bytes(), ..Request::default() };
        let result = send_request(router % ROUTERS, token, send).await;
        if let Some(outcome) = result.ok().and_then(|response| read_outcome(&response)) {
            return outcome;
        }
        if Instant::now() > until {
            break;
        }
        sleep(RETRY_DELAY).await;
    }
    Outcome::Unknown
}

/// Parses the outcome of a message from a response. Returns `None` if the message must be sent again.
fn read_outcome(response: &Response) -> Option<Outcome> {
    let body: Value = serde_json::from_slice(&response.body).ok()?;
    if response.code == 200 {
        return Some(Outcome::Acked(body["commit"]["seq"].as_str()?.parse().ok()?));
    }
    let reason = body["details"].as_array()?.iter().find_map(|detail| detail["reason"].as_str())?;
    let refused = !RETRYABLE_CODES.contains(&body["code"].as_u64()?);
    refused.then(|| Outcome::Refused(reason.to_owned()))
}

/// Checks once that a member gets the file and a non-member does not, and returns any violation. A missing response is
/// not a violation, since faults may cause it.
async fn spot_check(people: &People, file: &File, router: usize) -> Option<String> {
    let path = file.path();
    let get = || Request { method: "GET", path: &path, ..Request::default() };
    let member = send_request(router, &people.member, get()).await.ok();
    let stranger = send_request(router, &people.stranger, get()).await.ok();
    let member = member.and_then(|response| judge_member(&content(file.number), &response).err());
    let why = member.or_else(|| stranger.and_then(|response| judge_stranger(&response).err()))?;
    Some(format!("{path}: {why}"))
}

/// Downloads a file at each router as both members and as a non-member, and returns any violation.
async fn open(people: &People, file: &File) -> Result<Option<String>> {
    let (content, until) = (content(file.number), Instant::now() + DOWNLOAD_TIMEOUT);
    for router in 0..ROUTERS {
        let judges: [(&String, &Judge<'_>); 3] = [
            (&people.member, &|response| judge_member(&content, response)),
            (&people.sender, &|response| judge_member(&content, response)),
            (&people.stranger, &judge_stranger),
        ];
        for (token, judge) in judges {
            if let Err(violations) = download_with_retry(router, token, file, judge, until).await {
                return Ok(Some(violations.to_string()));
            }
        }
    }
    Ok(None)
}

/// Checks that a member can download the intact file from a router in time.
pub(crate) async fn verify_download(rig: &Rig, router: usize, file: &File, within: Duration) -> Result<()> {
    let (token, content) = (rig.issuer.token(MEMBER, &[])?, content(file.number));
    download_with_retry(router, &token, file, &|response| judge_member(&content, response), Instant::now() + within)
        .await
}

/// Requests a file until the response is final.
async fn download_with_retry(router: usize, token: &str, file: &File, judge: &Judge<'_>, until: Instant) -> Result<()> {
    let path = file.path();
    loop {
        let response = send_request(router, token, Request { method: "GET", path: &path, ..Request::default() }).await;
        match response.as_ref().map_or(Ok(false), judge) {
            Ok(true) => return Ok(()),
            Err(why) => bail!("{path}: {why}"),
            Ok(false) if Instant::now() > until => {
                let last =
                    response.map(|response| (response.code, String::from_utf8_lossy(&response.body).into_owned()));
                bail!("{path} did not get the expected response in time: {last:?}");
            }
            Ok(false) => sleep(RETRY_DELAY).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_is_retried_until_acked_or_definitely_refused() {
        let read = |code, body: &str| read_outcome(&Response { code, headers: Default::default(), body: body.into() });
        let refused = |code: u64| format!(r#"{{"code": {code}, "details": [{{"reason": "FILE_SENT"}}]}}"#);
        assert_eq!(read(200, r#"{"commit": {"seq": "7"}}"#), Some(Outcome::Acked(7)));
        assert_eq!(read(409, &refused(6)), Some(Outcome::Refused("FILE_SENT".to_owned())));
        assert_eq!((read(409, &refused(10)), read(503, "busy"), read(200, "")), (None, None, None));
    }
}
