//! Implements `RecordService`, through which workers read the audit log by index.

mod archive;
mod cursors;
mod digest;
mod exports;
mod files;
mod hooks;
mod placement;
mod push;
mod search;
mod unposted;

use std::{pin::Pin, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::{Stream, stream};
use hansard_domain::Selector;
use hansard_domain::{Body, ShardId, limits::MAX_PAGE_BYTES, read};
use hansard_proto::cluster::v1::{self as wire, record_service_server::RecordService};
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Extensions, Request, Response, Status, Streaming};

use super::{
    caller_levels::{self, WorkerLevel},
    handshake,
    params::shard_id,
    redirect, replicas, residency,
};
use crate::{
    member::older_programs::ProgramRole,
    shard::{LogReader, Replica},
    state::Node,
    ticks::TICK,
};

/// The interval between heartbeats on a worker's idle feed.
const HEARTBEAT: Duration = Duration::from_secs(1);
/// The maximum number of hash runs in one response, which is enough for the proofs of 100 entries.
const MAX_RUNS: usize = 1_024;

/// The maximum number of hashes in one response, which is 2 MiB.
const MAX_HASHES: u64 = 65_536;

/// The maximum content bytes in one feed message. This is a fraction of the stream's flow-control window.
const MESSAGE_BYTES: usize = MAX_PAGE_BYTES / 4;

pub(crate) struct Record(pub(crate) Arc<Node>);

type Searches = ReceiverStream<Result<wire::AnswerSearchesResponse, Status>>;

type Feed = Pin<Box<dyn Stream<Item = Result<wire::FollowRecordResponse, Status>> + Send>>;

impl Record {
    /// Admits only callers with a worker certificate.
    fn admit<T>(&self, request: &Request<T>) -> Result<(), Status> {
        handshake::worker(request.extensions(), &self.0)?;
        caller_levels::note_worker(&self.0, request, ProgramRole::Worker);
        Ok(())
    }

    /// Admits only workers that may read the content of `shard`.
    fn admit_reader<T>(&self, request: &Request<T>, shard: &[u8]) -> Result<(), Status> {
        self.admit(request)?;
        residency::admit_reader(request.extensions(), &self.0, shard_id(shard)?)
    }
}

#[tonic::async_trait]
impl RecordService for Record {
    type FollowRecordStream = Feed;
    type AnswerSearchesStream = Searches;

    async fn list_replicas(
        &self,
        request: Request<wire::ListReplicasRequest>,
    ) -> Result<Response<wire::ListReplicasResponse>, Status> {
        self.admit(&request)?;
        WorkerLevel::of(&request).admit(&self.0)?;
        placement::list(&self.0, &request).map(Response::new)
    }

    async fn follow_record(&self, request: Request<wire::FollowRecordRequest>) -> Result<Response<Feed>, Status> {
        self.admit(&request)?;
        let (params, node) = (request.get_ref(), self.0.clone());
        let shard = shard_id(&params.shard)?;
        let has_content = match residency::admit_reader(request.extensions(), &node, shard) {
            Err(refusal) if params.without_content && refusal.code() == Code::PermissionDenied => false,
            admitted => admitted.map(|()| true)?,
        };
        let supported = WorkerLevel::of(&request);
        // A selector of a later release selects everything.
        let selectors: Option<_> = params.selectors.iter().map(|bytes| Selector::decode(bytes).ok()).collect();
        let (selectors, select_from_size) = (selectors.unwrap_or_default(), params.select_from_size);
        let (caller, next) = (request.extensions().clone(), params.from);
        let follower = Follower {
            node,
            caller,
            shard,
            selectors,
            select_from_size,
            next,
            has_content,
            reader: LogReader::default(),
            paused_until: None,
        };
        live_replica(&self.0, follower.shard)?;
        Ok(Response::new(Box::pin(stream::try_unfold(follower, move |mut follower| async move {
            let entries = follower.next().await?;
            // The level may have risen since the feed began.
            supported.admit(&follower.node)?;
            follower.check_site()?;
            Ok::<_, Status>(Some((wire::FollowRecordResponse { entries }, follower)))
        }))))
    }

    async fn read_cursors(
        &self,
        request: Request<wire::ReadCursorsRequest>,
    ) -> Result<Response<wire::ReadCursorsResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(cursors::read(&self.0, request.into_inner()).await)
    }

    async fn move_cursor(
        &self,
        request: Request<wire::MoveCursorRequest>,
    ) -> Result<Response<wire::MoveCursorResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(cursors::move_cursor(&self.0, request.into_inner()).await)
    }

    async fn judge_file(
        &self,
        request: Request<wire::JudgeFileRequest>,
    ) -> Result<Response<wire::JudgeFileResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(files::record_verdict(&self.0, request.get_ref()).await)
    }

    async fn list_unsaid_files(
        &self,
        request: Request<wire::ListUnsaidFilesRequest>,
    ) -> Result<Response<wire::ListUnsaidFilesResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(unposted::files(&self.0, request.get_ref()).await)
    }

    async fn list_unsaid(
        &self,
        request: Request<wire::ListUnsaidRequest>,
    ) -> Result<Response<wire::ListUnsaidResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(unposted::messages(&self.0, request.get_ref()).await)
    }

    async fn list_attached(
        &self,
        request: Request<wire::ListAttachedRequest>,
    ) -> Result<Response<wire::ListAttachedResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(files::attached(&self.0, request.into_inner()).await)
    }

    async fn read_sights(
        &self,
        request: Request<wire::ReadSightsRequest>,
    ) -> Result<Response<wire::ReadSightsResponse>, Status> {
        self.admit(&request)?;
        search::visible_rooms(&self.0, request.into_inner()).await.map(Response::new)
    }

    async fn read_messages(
        &self,
        request: Request<wire::ReadMessagesRequest>,
    ) -> Result<Response<wire::ReadMessagesResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(search::messages(&self.0, request.into_inner()).await)
    }

    async fn answer_searches(
        &self,
        request: Request<Streaming<wire::AnswerSearchesRequest>>,
    ) -> Result<Response<Searches>, Status> {
        self.admit(&request)?;
        let peer = request.extensions().get().cloned();
        Ok(Response::new(ReceiverStream::new(search::serve_worker(&self.0, peer, request.into_inner()))))
    }

    async fn list_addressees(
        &self,
        request: Request<wire::ListAddresseesRequest>,
    ) -> Result<Response<wire::ListAddresseesResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(digest::addressees(&self.0, request.get_ref()).await)
    }

    async fn read_waiting(
        &self,
        request: Request<wire::ReadWaitingRequest>,
    ) -> Result<Response<wire::ReadWaitingResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(digest::waiting(&self.0, request.get_ref()).await)
    }

    async fn note_digest(
        &self,
        request: Request<wire::NoteDigestRequest>,
    ) -> Result<Response<wire::NoteDigestResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(digest::record_digest(&self.0, request.get_ref()).await)
    }

    async fn change_push(
        &self,
        request: Request<wire::ChangePushRequest>,
    ) -> Result<Response<wire::ChangePushResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(push::change(&self.0, request.get_ref()).await)
    }

    async fn list_notified(
        &self,
        request: Request<wire::ListNotifiedRequest>,
    ) -> Result<Response<wire::ListNotifiedResponse>, Status> {
        self.admit(&request)?;
        let replica = live_replica(&self.0, shard_id(&request.get_ref().shard)?)?;
        push::notified(&self.0, &replica, request.into_inner()).await.map(Response::new)
    }

    async fn read_subscribers(
        &self,
        request: Request<wire::ReadSubscribersRequest>,
    ) -> Result<Response<wire::ReadSubscribersResponse>, Status> {
        self.admit(&request)?;
        push::subscribers(&self.0, request.get_ref()).await.map(Response::new)
    }

    async fn list_reminded(
        &self,
        request: Request<wire::ListRemindedRequest>,
    ) -> Result<Response<wire::ListRemindedResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(digest::list_reminded(&self.0, request.get_ref()).await)
    }

    async fn claim_reminders(
        &self,
        request: Request<wire::ClaimRemindersRequest>,
    ) -> Result<Response<wire::ClaimRemindersResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(digest::claim_reminders(&self.0, request.get_ref()).await)
    }

    async fn list_due_hooks(
        &self,
        request: Request<wire::ListDueHooksRequest>,
    ) -> Result<Response<wire::ListDueHooksResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(hooks::list_due(&self.0, request.get_ref()).await)
    }

    async fn claim_hook(
        &self,
        request: Request<wire::ClaimHookRequest>,
    ) -> Result<Response<wire::ClaimHookResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(hooks::claim(&self.0, request.get_ref()).await)
    }

    async fn settle_hook(
        &self,
        request: Request<wire::SettleHookRequest>,
    ) -> Result<Response<wire::SettleHookResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(hooks::settle(&self.0, request.get_ref()).await)
    }

    async fn record_link_previews(
        &self,
        request: Request<wire::RecordLinkPreviewsRequest>,
    ) -> Result<Response<wire::RecordLinkPreviewsResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(hooks::record_previews(&self.0, request.get_ref()).await)
    }

    async fn note_export(
        &self,
        request: Request<wire::NoteExportRequest>,
    ) -> Result<Response<wire::NoteExportResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(exports::record_export(&self.0, request.into_inner()).await)
    }

    async fn mail_reset(
        &self,
        request: Request<wire::MailResetRequest>,
    ) -> Result<Response<wire::MailResetResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(digest::mail_reset(&self.0, request.get_ref()).await)
    }

    async fn read_checkpoint(
        &self,
        request: Request<wire::ReadCheckpointRequest>,
    ) -> Result<Response<wire::ReadCheckpointResponse>, Status> {
        self.admit(&request)?;
        caller_levels::note_worker(&self.0, &request, ProgramRole::Evidence);
        let shard = shard_id(&request.into_inner().shard)?;
        let replica = self.0.member.host.replica(shard);
        let leader = replica.as_ref().and_then(|replica| replica.leadership().borrow().leader).unwrap_or(0);
        let done = replica.is_some_and(|replica| replica.is_leader());
        let is_stale = self.0.member.view().is_some_and(|view| self.0.checkpoints.has_replaced_key(shard, &view));
        let note = self
            .0
            .checkpoints
            .newest(shard)
            .filter(|_| done && !is_stale)
            .map(|signed| signed.note)
            .unwrap_or_default();
        Ok(Response::new(wire::ReadCheckpointResponse { done, leader, note }))
    }

    async fn plan_archive(
        &self,
        request: Request<wire::PlanArchiveRequest>,
    ) -> Result<Response<wire::PlanArchiveResponse>, Status> {
        self.admit_reader(&request, &request.get_ref().shard)?;
        redirect::respond(archive::plan(&self.0, request.get_ref()).await)
    }

    async fn change_archive(
        &self,
        request: Request<wire::ChangeArchiveRequest>,
    ) -> Result<Response<wire::ChangeArchiveResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(archive::change(&self.0, request.extensions(), request.get_ref()).await)
    }

    async fn recall_archive(
        &self,
        request: Request<wire::RecallArchiveRequest>,
    ) -> Result<Response<wire::RecallArchiveResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(archive::recall(&self.0, request.get_ref()).await)
    }

    async fn list_archive(
        &self,
        request: Request<wire::ListArchiveRequest>,
    ) -> Result<Response<wire::ListArchiveResponse>, Status> {
        self.admit(&request)?;
        redirect::respond(archive::list(&self.0, request.get_ref()).await)
    }

    async fn read_tree(
        &self,
        request: Request<wire::ReadTreeRequest>,
    ) -> Result<Response<wire::ReadTreeResponse>, Status> {
        self.admit(&request)?;
        let wire::ReadTreeRequest { shard, subtrees: runs } = request.into_inner();
        let replica = self.0.member.host.replica(shard_id(&shard)?);
        let replica = replica.ok_or_else(|| Status::unavailable("this node has no replica of the shard"))?;
        Ok(Response::new(wire::ReadTreeResponse { hashes: subtrees(&replica, runs).await? }))
    }
}

/// Returns the hashes of the requested subtrees that are already complete. Refuses oversized requests.
async fn subtrees(replica: &Replica, runs: Vec<wire::Subtrees>) -> Result<Vec<Bytes>, Status> {
    let hashes: u64 = runs.iter().map(|run| u64::from(run.count)).sum();
    if runs.len() > MAX_RUNS || hashes > MAX_HASHES || runs.iter().any(|run| run.height >= u64::BITS) {
        let message =
            format!("a request can name at most {MAX_RUNS} runs and {MAX_HASHES} hashes, with heights below 64");
        return Err(Status::invalid_argument(message));
    }
    let (shard, size) = (replica.id(), replica.progress().record_size());
    let read = replica.read_applied(move |rows| {
        let run = |wire::Subtrees { height, first, count }| {
            let available = (size >> height).saturating_sub(first).min(count.into()) as usize;
            let hashes =
                if available == 0 { Vec::new() } else { read::subtrees(rows, shard, height, first, available)? };
            Ok(Bytes::from(hashes.concat()))
        };
        runs.into_iter().map(run).collect()
    });
    read.await.map_err(|error| Status::unavailable(error.to_string()))
}

/// A worker's position in a shard's audit log.
struct Follower {
    node: Arc<Node>,
    caller: Extensions,
    shard: ShardId,
    /// The entries that the worker needs, or none for all.
    selectors: Arc<[Selector]>,
    select_from_size: u64,
    next: u64,
    /// If not, entries are sent as if their content had been erased, which keeps their leaf hashes.
    has_content: bool,
    reader: LogReader,
    /// A worker that is up to date gets at most one page per tick, so that a busy shard is not read for each entry.
    paused_until: Option<Instant>,
}

impl Follower {
    /// Returns the next entries, or an empty page as a heartbeat if no new entry arrives in time.
    async fn next(&mut self) -> Result<Vec<Bytes>, Status> {
        let ticks = self.node.member.peers.ticks;
        if let Some(until) = self.paused_until.take() {
            tokio::time::sleep_until(until).await;
        }
        // An empty page signals that the worker is up to date, so send one only after a real idle period.
        let until = ticks.after(Instant::now() + HEARTBEAT - TICK, HEARTBEAT);
        loop {
            let replica = live_replica(&self.node, self.shard)?;
            let mut applied = replica.progress().applied();
            let (from, size) = (self.next, replica.progress().record_size());
            if from < size {
                let selectors = if size < self.select_from_size { Arc::default() } else { self.selectors.clone() };
                let page = self.reader.read(&replica, selectors, from, MESSAGE_BYTES);
                let page = page.await.map_err(|error| Status::unavailable(error.to_string()))?;
                if let Some(last) = page.last() {
                    self.next = last.header.index + 1;
                    self.paused_until = (self.next >= size).then(|| ticks.after(Instant::now(), TICK));
                    return Ok(page.into_iter().map(|entry| self.encode(entry)).collect());
                }
            }
            match tokio::time::timeout_at(until, applied.changed()).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return Err(Status::unavailable("this node's replica has stopped")),
                Err(_) => return Ok(Vec::new()),
            }
        }
    }

    /// Ends the feed if the shard no longer allows the worker's site. The worker then connects again, and is refused or
    /// continues without content.
    fn check_site(&self) -> Result<(), Status> {
        match self.has_content && residency::admit_reader(&self.caller, &self.node, self.shard).is_err() {
            true => Err(Status::unavailable("the shard's sites have changed")),
            false => Ok(()),
        }
    }

    fn encode(&self, mut entry: read::RecordEntry) -> Bytes {
        if !self.has_content {
            entry.body = Body::Erased(entry.body.commitment());
        }
        entry.encode().into()
    }
}

/// Returns the local replica while it is in contact with its group. A partitioned replica would wrongly appear to
/// have no new entries.
fn live_replica(node: &Node, shard: ShardId) -> Result<Replica, Status> {
    let replica = replicas::serving(node, shard)?;
    let leader = replica.leadership().borrow().leader;
    leader.map(|_| replica).ok_or_else(|| Status::unavailable("this node's replica has no known leader"))
}
