//! File transfers: a user uploads a file, sends it, and downloads it again. This uses a full SDK client, like a second
//! device.

use std::{io::Cursor, num::NonZeroU64, sync::Arc, time::Duration};

use hansard_client::{Client, ClientError, Config, Draft, FilePlace};

use super::{crowd::Crowd, requests::OVERRUN};
use crate::{
    results::{Operation, Violation},
    users::{
        checker::Receipt,
        clock::{Clock, between},
        plan::{Plan, subject},
        rng::{Draw, SeededRng},
        text::Stamp,
    },
};

/// The maximum number of concurrent transfers per worker. Each holds its file in memory twice, and has two connections.
const MAX_TRANSFERS: usize = 64;
/// The retry delay while a file waits for the virus scanner.
const SCAN_PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Transfer {
    receipt: Receipt,
    /// The successful operations, each with its intended start, actual start and end time.
    times: Vec<(Operation, [u64; 3])>,
    outcome: Result<Intact, (Operation, ClientError)>,
}

/// Whether the downloaded file equals the uploaded file.
type Intact = bool;

struct TransferTask {
    plan: Arc<Plan>,
    clock: Clock,
    config: Config,
    room_id: String,
    /// The scenario's start time. `due` is the upload's scheduled start.
    start: u64,
    due: u64,
}

impl Crowd {
    pub(super) fn share_file(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let room = self.room_to_write_in(person, rng)?;
        if self.transfers.len() >= MAX_TRANSFERS {
            self.recorder.error(Operation::Upload, OVERRUN);
            return None;
        }
        let routers = &self.job.office_routers[self.plan.office(person)];
        let first = rng.below(routers.len() as u64) as usize;
        let routers = routers.iter().cycle().skip(first).take(routers.len()).map(|router| usize::from(*router));
        let task = TransferTask {
            config: self.job.access.config(routers, self.token(person), self.plan.scenario.pace.patience.duration()),
            plan: self.plan.clone(),
            clock: self.clock,
            room_id: self.follows.room_id(room).to_owned(),
            start: self.start,
            due,
        };
        let mut receipt = Receipt { room, person, number: self.next_number(person), thread: 0, seq: None };
        self.transfer_starts.insert((person, receipt.number), due);
        self.transfers.spawn(async move {
            let mut times = Vec::new();
            let outcome = task.run(&mut receipt, &mut times).await;
            Transfer { receipt, times, outcome }
        });
        Some(())
    }

    pub(super) fn on_transfer(&mut self, Transfer { receipt, times, outcome }: Transfer) {
        let now = self.clock.now();
        let mut waiting_since = self.transfer_starts.remove(&(receipt.person, receipt.number)).unwrap_or(now);
        for (operation, [intended, began, ended]) in times {
            waiting_since = ended;
            self.recorder.record(operation, between(intended, ended), between(began, ended));
        }
        self.receipts.extend(receipt.seq.map(|_| receipt));
        match outcome {
            Ok(is_intact) => {
                let example =
                    || format!("a file uploaded by {} was different when downloaded", subject(receipt.person));
                self.recorder.violation(Violation::Lost, u64::from(!is_intact), example);
            }
            Err((operation, error)) => {
                self.recorder.error(operation, error.reason().unwrap_or(&error.to_string()));
                self.recorder.unfinished(operation, between(waiting_since, now));
            }
        }
    }
}

impl TransferTask {
    async fn run(
        self,
        receipt: &mut Receipt,
        times: &mut Vec<(Operation, [u64; 3])>,
    ) -> Result<Intact, (Operation, ClientError)> {
        let Self { plan, clock, config, room_id, start, due } = self;
        let (Receipt { person, number, .. }, timeout) = (*receipt, config.deadline);
        let mut rng = plan.rng(Draw::File, person, due - start);
        let letters = std::iter::repeat_with(|| rng.bits().to_le_bytes().map(|byte| b'a' + byte % 26)).flatten();
        let content: Vec<u8> = letters.take(plan.habit(person).file_bytes as usize).collect();

        let failed = |operation| move |error| (operation, error);
        let client = Client::connect(config).await.map_err(failed(Operation::Upload))?;
        let began = clock.now();
        let file = client.upload("load.txt", &mut Cursor::new(&content)).await.map_err(failed(Operation::Upload))?;
        let uploaded = clock.now();
        times.push((Operation::Upload, [due, began, uploaded]));

        let draft = Draft::new(Stamp { person, number, intended: uploaded - start }.text(&plan)).attaching(file);
        let seq = client.send_draft(&room_id, &draft).await.map_err(failed(Operation::Send))?.seq;
        let sent = clock.now();
        receipt.seq = NonZeroU64::new(seq);
        times.push((Operation::Send, [uploaded, uploaded, sent]));

        loop {
            let (began, mut copy) = (clock.now(), Vec::new());
            match client.download(FilePlace { room: &room_id, seq, file: 1 }, &mut copy).await {
                Ok(_) => {
                    times.push((Operation::Download, [sent, began, clock.now()]));
                    return Ok(copy == content);
                }
                Err(error) if error.reason() == Some("FILE_WAITS") && between(sent, began) < timeout => {
                    tokio::time::sleep(SCAN_PAUSE).await;
                }
                Err(error) => return Err((Operation::Download, error)),
            }
        }
    }
}
