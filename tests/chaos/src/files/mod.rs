//! Files under faults: uploads that break and go on elsewhere, messages that take them, and who opens them afterwards.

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

/// Who is in the rooms beside the sender.
const MEMBER: &str = "reader";
/// Private rooms that files go to, on several shards.
const ROOMS: usize = 4;
/// Bytes of a file.
const BYTES: std::ops::Range<usize> = 10_000..60_000;
/// Whether an answer is the last word, or what is wrong with it.
type Judge<'a> = dyn Fn(&Answer) -> Result<bool, String> + Sync + 'a;

/// Between two files.
const PAUSE: Duration = Duration::from_millis(2_500);
/// How long what is under way may take to end: longer than anybody insists.
const ENDS: Duration = Duration::from_secs(150);
/// How long one insists on a message.
const PATIENCE: Duration = Duration::from_secs(60);
/// Codes of gRPC that leave the outcome open, or ask for patience.
const AGAIN: [u64; 7] = [1, 2, 4, 8, 10, 13, 14];
/// How long a file may take to be opened, once all is healed.
const OPENS: Duration = Duration::from_secs(60);
/// Between two looks whether it is.
const GLANCE: Duration = Duration::from_millis(200);
/// Files that are opened at a time.
const AT_ONCE: usize = 4;
/// Of what is wrong so much is told.
const TOLD: usize = 10;

/// People who send and open files.
pub(crate) struct Files {
    people: Arc<People>,
    /// Nothing more is sent.
    enough: Arc<AtomicBool>,
    sent: Arc<Mutex<Sent>>,
    sender: JoinHandle<Result<()>>,
}

/// Their tokens.
struct People {
    sender: String,
    member: String,
    stranger: String,
}

/// What was sent so far.
#[derive(Default)]
struct Sent {
    files: Vec<File>,
    wrong: Vec<String>,
}

/// The one file of an acked message.
#[derive(Debug, Clone)]
pub(crate) struct File {
    /// Its content is drawn from it.
    number: u64,
    /// The id of who sent it.
    pub(crate) sender: String,
    room: String,
    seq: u64,
}

impl File {
    fn path(&self) -> String {
        format!("/v1/files/{}/{}/1", self.room, self.seq)
    }
}

/// What a file holds.
fn content(number: u64) -> Vec<u8> {
    let mut dice = StdRng::seed_from_u64(number);
    let mut content = vec![0; dice.random_range(BYTES)];
    dice.fill_bytes(&mut content);
    content
}

fn lock(sent: &Mutex<Sent>) -> MutexGuard<'_, Sent> {
    sent.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Files {
    /// Makes rooms, and begins to send.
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

    /// Sends no more, and waits for the outcome of what was sent.
    pub(crate) fn finish_sending(&mut self, rig: &Rig) -> Result<()> {
        self.enough.store(true, Ordering::SeqCst);
        let sender = &mut self.sender;
        rig.block_on(async { tokio::time::timeout(ENDS, sender).await.context("who sends files does not end")?? })
    }

    /// Has all files opened by members at every router, and by a stranger, and says what was wrong.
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

/// Uploads and sends one after the other, as the person with this id.
async fn send(
    people: Arc<People>,
    person: String,
    rooms: Vec<String>,
    diary: Diary,
    enough: Arc<AtomicBool>,
    sent: Arc<Mutex<Sent>>,
    ledger: Arc<Ledger>,
) -> Result<()> {
    let mut dice = StdRng::seed_from_u64(0);
    for number in 0.. {
        sleep(PAUSE).await;
        if enough.load(Ordering::SeqCst) {
            break;
        }
        let (content, mut wrong) = (content(number), vec![]);
        let file = upload(&people.sender, &content, &mut dice, &mut wrong).await?;
        lock(&sent).wrong.extend(wrong);
        let Some(file) = file else { continue };
        let (room, first) = (&rooms[dice.random_range(0..rooms.len())], dice.random_range(0..ROUTERS));
        let text = &format!("file {number}");
        let send = |id| send_one(&people.sender, id, room, text, &file, first);
        if let Outcome::Acked(seq) = diary.note(room, text, send).await? {
            let file = File { number, sender: person.clone(), room: room.clone(), seq };
            ledger.sent(&file);
            lock(&sent).files.push(file);
        }
        // Meanwhile somebody opens an earlier one.
        let earlier = lock(&sent).files.iter().rev().nth(dice.random_range(0..8)).cloned();
        if let Some(file) = earlier {
            let wrong = glance(&people, &file, dice.random_range(0..ROUTERS)).await;
            lock(&sent).wrong.extend(wrong);
        }
    }
    diary.finish()
}

/// Sends a message with a file, as the same request at one router after the other until its outcome is known.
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

/// What an answer says became of a message; `None`: it is to be sent again.
fn read_outcome(answer: &Answer) -> Option<Outcome> {
    let said: Value = serde_json::from_slice(&answer.body).ok()?;
    if answer.code == 200 {
        return Some(Outcome::Acked(said["commit"]["seq"].as_str()?.parse().ok()?));
    }
    let reason = said["details"].as_array()?.iter().find_map(|detail| detail["reason"].as_str())?;
    let refused = !AGAIN.contains(&said["code"].as_u64()?);
    refused.then(|| Outcome::Refused(reason.to_owned()))
}

/// Looks once whether a member gets the file and a stranger does not; what is wrong. Faults may keep both from an answer.
async fn glance(people: &People, file: &File, router: usize) -> Option<String> {
    let path = file.path();
    let get = || Ask { method: "GET", path: &path, ..Ask::default() };
    let member = ask(router, &people.member, get()).await.ok();
    let stranger = ask(router, &people.stranger, get()).await.ok();
    let member = member.and_then(|answer| judge_member(&content(file.number), &answer).err());
    let why = member.or_else(|| stranger.and_then(|answer| judge_stranger(&answer).err()))?;
    Some(format!("{path}: {why}"))
}

/// Opens a file as all may who can, at each router, and as a stranger; what is wrong.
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

/// A member gets a file from a router, whole and within so long.
pub(crate) async fn comes_back(rig: &Rig, router: usize, file: &File, within: Duration) -> Result<()> {
    let (token, content) = (rig.issuer.token(MEMBER, &[])?, content(file.number));
    insist(router, &token, file, &|answer| judge_member(&content, answer), Instant::now() + within).await
}

/// Asks for a file until the answer is the last word.
async fn insist(router: usize, token: &str, file: &File, judge: &Judge<'_>, until: Instant) -> Result<()> {
    let path = file.path();
    loop {
        let answer = ask(router, token, Ask { method: "GET", path: &path, ..Ask::default() }).await;
        match answer.as_ref().map_or(Ok(false), judge) {
            Ok(true) => return Ok(()),
            Err(why) => bail!("{path}: {why}"),
            Ok(false) if Instant::now() > until => {
                let last = answer.map(|answer| (answer.code, String::from_utf8_lossy(&answer.body).into_owned()));
                bail!("{path} was not answered as it should in time: {last:?}");
            }
            Ok(false) => sleep(GLANCE).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_clear_answer_ends_a_send() {
        let read = |code, body: &str| read_outcome(&Answer { code, headers: Default::default(), body: body.into() });
        let refused = |code: u64| format!(r#"{{"code": {code}, "details": [{{"reason": "FILE_SENT"}}]}}"#);
        assert_eq!(read(200, r#"{"commit": {"seq": "7"}}"#), Some(Outcome::Acked(7)));
        assert_eq!(read(409, &refused(6)), Some(Outcome::Refused("FILE_SENT".to_owned())));
        assert_eq!((read(409, &refused(10)), read(503, "busy"), read(200, "")), (None, None, None));
    }
}
