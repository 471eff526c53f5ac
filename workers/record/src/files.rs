//! The calls about attachments: which files exist, and the scanners' verdicts on them.

use bytes::Bytes;
use hansard_domain::read::Attached;
use hansard_domain::{FileId, PersonId, RoomId, ShardId, Verdict};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::{bytes, id_of_bytes};

use crate::error::RecordError;
use crate::link::{Record, call_leader};

impl Record {
    /// Records a scan verdict for a message's file, visible to all who can see the message. Idempotent. Returns `false`
    /// if the message was erased. `shard` is the shard from whose audit log the message was read.
    pub async fn judge_file(
        &self,
        worker: &str,
        shard: ShardId,
        (room, seq): (RoomId, u64),
        verdict: &Verdict,
    ) -> Result<bool, RecordError> {
        let request = wire::JudgeFileRequest {
            shard: bytes(shard),
            worker: worker.to_owned(),
            room: bytes(room),
            seq,
            verdict: verdict.to_string(),
        };
        Ok(!call_leader!(self, shard, judge_file, request).await?.gone)
    }

    /// Lists the files of a shard's held messages that were never posted. The files are kept as long as the messages
    /// are.
    pub async fn held_files(&self, shard: ShardId) -> Result<Vec<FileId>, RecordError> {
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let request = wire::ListUnsaidFilesRequest { shard: bytes(shard), after };
            let response = call_leader!(self, shard, list_unsaid_files, request).await?;
            found.extend(response.files.iter().filter_map(|file| FileId::from_slice(file).ok()));
            after = response.next;
            if after.is_none() {
                return Ok(found);
            }
        }
    }

    /// Finds the messages of a user that contain any of these files, in all shards.
    pub async fn attached(&self, person: PersonId, files: &[FileId]) -> Result<Vec<Attached>, RecordError> {
        let files: Vec<Bytes> = files.iter().map(|file| Bytes::copy_from_slice(file.as_bytes())).collect();
        let mut found = Vec::new();
        for shard in self.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
            let mut after = Bytes::new();
            loop {
                let (files, person) = (files.clone(), bytes(person));
                let request = wire::ListAttachedRequest { shard: bytes(shard), person, files, after };
                let response = call_leader!(self, shard, list_attached, request).await?;
                found.extend(response.messages.iter().filter_map(|message| {
                    Some(Attached {
                        room: id_of_bytes("room", &message.room).ok()?,
                        seq: message.seq,
                        files: message.files.iter().filter_map(|file| FileId::from_slice(file).ok()).collect(),
                        was_held: message.was_held,
                    })
                }));
                after = response.next;
                if after.is_empty() {
                    break;
                }
            }
        }
        Ok(found)
    }
}
