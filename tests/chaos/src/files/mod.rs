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
use rand::{Rng, RngCore, SeedableRng};
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::ledger::Ledger;
use crate::load::{Diary, Outcome, connect};
use crate::rig::{ROUTERS, Rig};
use http::{Answer, Ask, ask};
use judge::{judge_member, judge_stranger};
use upload::upload;

/// The other member of the sender's rooms.
const MEMBER: &str = "reader";
/// The number of private rooms that receive files, spread over several shards.
const ROOMS: usize = 4;
/// The range of file sizes.
const BYTES: std::ops::Range<usize> = 10_000..60_000;
/// Returns whether a response is final, or describes the violation in it.
type Judge<'a> = dyn Fn(&Answer) -> Result<bool, String> + Sync + 'a;

/// The pause between two files.
const PAUSE: Duration = Duration::from_millis(2_500);
/// The time allowed for work in progress to finish. It is longer than all retry timeouts.
const ENDS: Duration = Duration::from_secs(150);
/// How long a message is retried.
const PATIENCE: Duration = Duration::from_secs(60);
/// The gRPC codes that leave the outcome unknown, or ask for a retry.
const AGAIN: [u64; 7] = [1, 2, 4, 8, 10, 13, 14];
/// The time allowed for a file to become available, once all faults are repaired.
const OPENS: Duration = Duration::from_secs(60);
/// The pause between two attempts.
const GLANCE: Duration = Duration::from_millis(200);
/// The number of concurrent downloads.
const AT_ONCE: usize = 4;
/// The maximum number of violations that are reported individually.
const TOLD: usize = 10;

/// The users who send and download files.
pub(crate) struct Files {
    people: Arc<People>,
    /// Tells the sender to stop.
    enough: Arc<AtomicBool>,
    sent: Arc<Mutex<Sent>>,
    sender: JoinHandle<Result<()>>,
}

/// The users' tokens.
struct People {
    sender: String,
    member: String,
    stranger: String,
}

/// The files sent and the violations found so far.
#[derive(Default)]
struct Sent {
    files: Vec<File>,
    wrong: Vec<String>,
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

/// Generates the content of a file.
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
        let (people, enough, sent) = (Arc::new(people), Arc::new(AtomicBool::new(false)), Arc::default());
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
        let diary = Diary::new(history, rig.journal.clock());
        let sending = send(people.clone(), person, rooms, diary, enough.clone(), Arc::clone(&sent), rig.ledger.clone());
        let sender = rig.operator.runtime.spawn(sending);
        Ok(Self { people, enough, sent, sender })
    }

    /// Stops sending, and waits for the outcome of the last message.
    pub(crate) fn finish_sending(&mut self, rig: &Rig) -> Result<()> {
        self.enough.store(true, Ordering::SeqCst);
        let sender = &mut self.sender;
        rig.block_on(async { tokio::time::timeout(ENDS, sender).await.context("the file sender does not finish")?? })
    }

    /// Downloads all files at every router, as members and as a non-member, and reports the violations.
    pub(crate) fn open_all(self, rig: &Rig) -> Result<()> {
        let files = lock(&self.sent).files.clone();
        let opening = stream::iter(files.iter().map(|file| open(&self.people, file))).buffer_unordered(AT_ONCE);
        let wrong: Vec<Option<String>> = rig.block_on(opening.try_collect())?;
        rig.journal.say(format!("{} files were sent, and opened by members at all routers", files.len()));
        let wrong: Vec<String> = wrong.into_iter().flatten().chain(lock(&self.sent).wrong.drain(..)).collect();
        wrong.iter().take(TOLD).for_each(|why| rig.journal.fail(format!("files: {why}")));
        if wrong.len() > TOLD {
            rig.journal.fail(format!("files: {} violations in all", wrong.len()));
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
    diary: Diary,
    enough: Arc<AtomicBool>,
    sent: Arc<Mutex<Sent>>,
    ledger: Arc<Ledger>,
) -> Result<()> {
    let mut rng = StdRng::seed_from_u64(0);
    for number in 0.. {
        sleep(PAUSE).await;
        if enough.load(Ordering::SeqCst) {
            break;
        }
        let (content, mut wrong) = (content(number), vec![]);
        let file = upload(&people.sender, &content, &mut rng, &mut wrong).await?;
        lock(&sent).wrong.extend(wrong);
        let Some(file) = file else { continue };
        let (room, first) = (&rooms[rng.random_range(0..rooms.len())], rng.random_range(0..ROUTERS));
        let text = &format!("file {number}");
        let send = |id| send_one(&people.sender, id, room, text, &file, first);
        if let Outcome::Acked(seq) = diary.note(room, text, send).await? {
            let file = File { number, sender: person.clone(), room: room.clone(), seq };
            ledger.sent(&file);
            lock(&sent).files.push(file);
        }
        // Also download an earlier file.
        let earlier = lock(&sent).files.iter().rev().nth(rng.random_range(0..8)).cloned();
        if let Some(file) = earlier {
            let wrong = glance(&people, &file, rng.random_range(0..ROUTERS)).await;
            lock(&sent).wrong.extend(wrong);
        }
    }
    diary.finish()
}

/// Sends a message with a file. Retries the same request at each router in turn until its outcome is known.
async fn send_one(token: &str, id: RequestId, room: &str, text: &str, file: &str, first: usize) -> Outcome {
    let body = json!({"requestId": id.to_string(), "room": room, "text": text, "files": [file]}).to_string();
    let headers = [("content-type", "application/json".to_owned())];
    let until = Instant::now() + PATIENCE;
    for router in first.. {
        let path = "/v1/call/MessageService/SendMessage";
        let send = Ask { method: "POST", path, headers: &headers, body: body.as_bytes(), ..Ask::default() };
        let said = ask(router % ROUTERS, token, send).await;
        if let Some(outcome) = said.ok().and_then(|answer| read_outcome(&answer)) {
            return outcome;
        }
        if Instant::now() > until {
            break;
        }
        sleep(GLANCE).await;
    }
    Outcome::Unknown
}

/// Parses the outcome of a message from a response. Returns `None` if the message must be sent again.
fn read_outcome(answer: &Answer) -> Option<Outcome> {
    let said: Value = serde_json::from_slice(&answer.body).ok()?;
    if answer.code == 200 {
        return Some(Outcome::Acked(said["commit"]["seq"].as_str()?.parse().ok()?));
    }
    let reason = said["details"].as_array()?.iter().find_map(|detail| detail["reason"].as_str())?;
    let refused = !AGAIN.contains(&said["code"].as_u64()?);
    refused.then(|| Outcome::Refused(reason.to_owned()))
}

/// Checks once that a member gets the file and a non-member does not, and returns any violation. A missing response is
/// none, since faults may cause it.
async fn glance(people: &People, file: &File, router: usize) -> Option<String> {
    let path = file.path();
    let get = || Ask { method: "GET", path: &path, ..Ask::default() };
    let member = ask(router, &people.member, get()).await.ok();
    let stranger = ask(router, &people.stranger, get()).await.ok();
    let member = member.and_then(|answer| judge_member(&content(file.number), &answer).err());
    let why = member.or_else(|| stranger.and_then(|answer| judge_stranger(&answer).err()))?;
    Some(format!("{path}: {why}"))
}

/// Downloads a file at each router as both members and as a non-member, and returns any violation.
async fn open(people: &People, file: &File) -> Result<Option<String>> {
    let (content, until) = (content(file.number), Instant::now() + OPENS);
    for router in 0..ROUTERS {
        let judges: [(&String, &Judge<'_>); 3] = [
            (&people.member, &|answer| judge_member(&content, answer)),
            (&people.sender, &|answer| judge_member(&content, answer)),
            (&people.stranger, &judge_stranger),
        ];
        for (token, judge) in judges {
            if let Err(wrong) = insist(router, token, file, judge, until).await {
                return Ok(Some(wrong.to_string()));
            }
        }
    }
    Ok(None)
}

/// Checks that a member can download the intact file from a router in time.
pub(crate) async fn comes_back(rig: &Rig, router: usize, file: &File, within: Duration) -> Result<()> {
    let (token, content) = (rig.issuer.token(MEMBER, &[])?, content(file.number));
    insist(router, &token, file, &|answer| judge_member(&content, answer), Instant::now() + within).await
}

/// Requests a file until the response is final.
async fn insist(router: usize, token: &str, file: &File, judge: &Judge<'_>, until: Instant) -> Result<()> {
    let path = file.path();
    loop {
        let answer = ask(router, token, Ask { method: "GET", path: &path, ..Ask::default() }).await;
        match answer.as_ref().map_or(Ok(false), judge) {
            Ok(true) => return Ok(()),
            Err(why) => bail!("{path}: {why}"),
            Ok(false) if Instant::now() > until => {
                let last = answer.map(|answer| (answer.code, String::from_utf8_lossy(&answer.body).into_owned()));
                bail!("{path} did not get the expected response in time: {last:?}");
            }
            Ok(false) => sleep(GLANCE).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_definite_response_ends_retries() {
        let read = |code, body: &str| read_outcome(&Answer { code, headers: Default::default(), body: body.into() });
        let refused = |code: u64| format!(r#"{{"code": {code}, "details": [{{"reason": "FILE_SENT"}}]}}"#);
        assert_eq!(read(200, r#"{"commit": {"seq": "7"}}"#), Some(Outcome::Acked(7)));
        assert_eq!(read(409, &refused(6)), Some(Outcome::Refused("FILE_SENT".to_owned())));
        assert_eq!((read(409, &refused(10)), read(503, "busy"), read(200, "")), (None, None, None));
    }
}
