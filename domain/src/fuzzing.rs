//! For `tests/fuzz`, not part of the library's interface: decodes a row with the crate's private decoders and encodes
//! it again. Any bytes that a decoder accepts must come out of the encoder unchanged.

use std::collections::HashMap;

use bytes::Bytes;

use crate::audit_log::event_block::{EventBlock, decode_events};
use crate::audit_log::head::Head;
use crate::audit_log::record_block::{RecordBlock, Recorded, decode_record};
use crate::base::wire::CodecError;
use crate::crypto::envelope::Body;
use crate::dedup::DedupRow;
use crate::dedup::request_block::{RequestBlock, items};
use crate::lookup::mark::Mark;
use crate::meta;
use crate::meta::compliance::throttle;
use crate::model::acknowledgement::{AckQuota, AckRequest, Acknowledgement};
use crate::model::draft::{CurrentDraft, DraftQuota};
use crate::model::group_link;
use crate::model::hook::Hook;
use crate::model::import::{AuthorSpan, ImportKey, ImportedItem, ImportedRoom};
use crate::model::link_preview::PreviewRow;
use crate::model::member::Member;
use crate::model::reactions::{decode_kinds, decode_own, encode_kinds, encode_own};
use crate::model::room::Room;
use crate::model::row::TimeRow;
use crate::model::row::{Row, SeqRow};
use crate::model::schedule::Schedule;
use crate::model::thread::Thread;
use crate::model::{mentions, pins};
use crate::proposal::review::ReviewItem;
use crate::quota::DailyCounts;
use crate::read::expiring_requests;
use crate::read::office::{OfficeState, Partition};
use crate::read::saved;
use crate::store::keys;
use crate::store::pages::{Object, Page};
use crate::store::rows::Table;

pub const EVENT_KEY_BYTES: usize = 24;

/// Decodes a row's value in its table's format, and encodes it again. `key` is used for [`Table::Book`],
/// [`Table::Keeping`], [`Table::Imported`], [`Table::Page`] and [`Table::Object`], and for [`Table::Event`], where it
/// must have [`EVENT_KEY_BYTES`] bytes. Values without a format are returned unchanged.
pub fn row(table: Table, key: &[u8], bytes: &Bytes) -> Result<Vec<u8>, CodecError> {
    Ok(match table {
        Table::Head => {
            let row = Head::decode(bytes)?;
            to_vec(|out| row.encode_to(out))
        }
        Table::Room => {
            let row = Room::decode(bytes)?;
            to_vec(|out| row.encode_to(out))
        }
        Table::Member => {
            let row = Member::decode(bytes)?;
            to_vec(|out| row.encode_to(out))
        }
        Table::Event => {
            let entries = decode_events(keys::last_seq(key), bytes)?;
            let mut block = EventBlock::new(entries.first().expect("a block has an entry").0);
            entries.iter().for_each(|(_, row)| block.push(row));
            let read = EventBlock::decode(keys::last_seq(key), bytes)?;
            // A block has several valid encodings, because an entry may repeat the block's common time and actor.
            assert!(read == block || read.entries() == block.entries(), "both decoders must agree");
            read.into_bytes()
        }
        Table::Record => {
            let (mut block, mut places) = (RecordBlock::default(), HashMap::new());
            for entry in decode_record(bytes)? {
                match entry {
                    Recorded::InRoom { room, seq } => {
                        let place = *places.entry(room).or_insert_with(|| block.add_room(room));
                        block.push_in_room(place, seq);
                    }
                    Recorded::Inline { header, body: Body::Kept { salt, content } } => {
                        block.push_inline(&header, &salt, &content);
                    }
                    Recorded::Inline { header, body: Body::Erased(commitment) } => {
                        block.push_withheld(&header, &commitment);
                    }
                }
            }
            to_vec(|out| block.take(out))
        }
        Table::Dedup => {
            let rows = items(bytes)?.into_iter().map(|(id, row)| Ok((id, dedup_row(&bytes.slice_ref(row))?)));
            let rows = rows.collect::<Result<Vec<_>, CodecError>>()?;
            let ((first, row), rest) = rows.split_first().expect("a block has a request");
            let mut block = RequestBlock::new(*first, row);
            rest.iter().for_each(|(id, row)| block.push(*id, row));
            assert_eq!(RequestBlock::decode(bytes)?, block, "both decoders must agree");
            block.bytes().to_vec()
        }
        Table::ReadMark => Mark::decode(bytes)?.encode(),
        Table::Reaction => encode_kinds(&decode_kinds(bytes)?),
        Table::Reacted => encode_own(&decode_own(bytes)?),
        Table::Made => DailyCounts::decode(bytes)?.encode(),
        Table::Thread => Thread::decode(bytes)?.encode(),
        Table::Replied => Vec::<mentions::InboxReply>::decode(bytes)?.encode(),
        Table::Followed => Vec::<mentions::FollowedThread>::decode(bytes)?.encode(),
        Table::Mentioned => mentions::encode(&mentions::decode(bytes)?),
        Table::Participants => mentions::encode_people(&mentions::decode_followers(bytes)?),
        Table::Mentions => mentions::encode_people(&mentions::decode_people(bytes)?),
        Table::Pins => pins::encode(&pins::decode(bytes)?),
        Table::Saved => saved::encode(&saved::decode(bytes)?),
        Table::UnreadMark => SeqRow::decode(bytes)?.encode(),
        Table::MentionsRead => Vec::<SeqRow>::decode(bytes)?.encode(),
        Table::Scheduled => Vec::<Schedule>::decode(bytes)?.encode(),
        Table::Drafts => Vec::<CurrentDraft>::decode(bytes)?.encode(),
        Table::DraftQuota => DraftQuota::decode(bytes)?.encode(),
        Table::AckRequest => AckRequest::decode(bytes)?.encode(),
        Table::Acknowledgement => Acknowledgement::decode(bytes)?.encode(),
        Table::AckQuota => AckQuota::decode(bytes)?.encode(),
        Table::Hook => Hook::decode(bytes)?.encode(),
        Table::LinkPreview => PreviewRow::decode(bytes)?.encode(),
        Table::Imported => match key.first().copied() {
            Some(ImportKey::ROOM) => ImportedRoom::decode(bytes)?.encode(),
            Some(ImportKey::ITEM) => ImportedItem::decode(bytes)?.encode(),
            Some(ImportKey::AUTHOR) => AuthorSpan::decode(bytes)?.encode(),
            Some(ImportKey::WITHDRAWN) => bytes.to_vec(),
            Some(ImportKey::REVOKED) => row(Table::Member, key, bytes)?,
            _ => SeqRow::decode(bytes)?.encode(),
        },
        Table::Page => Page::decode_with_outline(key, bytes).map(|(page, outline)| page.encode(&outline))?,
        Table::Object => Object::decode(key, bytes)?.encode(),
        Table::Review => ReviewItem::decode(bytes)?.encode(),
        Table::OfficeState => OfficeState::decode(bytes)?.encode(),
        Table::Cut => Partition::decode(bytes)?.encode(),
        Table::Deferred => meta::deferred::Deferred::decode(bytes)?.encode(),
        Table::DeferredHead => meta::deferred::DeferredHead::decode(bytes)?.encode(),
        Table::PersonRoom
        | Table::Leaves
        | Table::Subtree
        | Table::PublicRoom
        | Table::Invitation
        | Table::Branch
        | Table::NewestBranch
        | Table::Reply
        | Table::PersonContact
        | Table::ContactEnd
        | Table::Reminder
        | Table::Timer
        | Table::TimeIndex
        | Table::ScheduleToken
        | Table::ScheduledFiles
        | Table::DraftVersion
        | Table::HookDelivery
        | Table::EntryIndex
        | Table::EverRevoked
        | Table::ContentKey => bytes.to_vec(),
        Table::Rescue | Table::RescuedShard | Table::RescueCount => meta::failover_row(table, bytes)?,
        Table::Keeping if key == group_link::KEY => Vec::<group_link::GroupLink>::decode(bytes)?.encode(),
        Table::Keeping if key == expiring_requests::EXPIRED_KEY => TimeRow::decode(bytes)?.encode(),
        Table::Stopped => throttle::SendBlock::decode(bytes)?.encode(),
        Table::Book | Table::Contact | Table::ContactAsk => meta::policy_row(table, key, bytes)?,
        _ => meta::row(table, bytes)?,
    })
}

fn to_vec(write: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut out = Vec::new();
    write(&mut out);
    out
}

/// Decodes a request's deduplication row, as stored in request blocks and in `meta`, and encodes it again.
pub fn dedup_row(bytes: &Bytes) -> Result<Vec<u8>, CodecError> {
    let row = DedupRow::decode(bytes)?;
    Ok(DedupRow::encode(row.action, &row.outcome, &row.fingerprint, |out| out.extend_from_slice(&row.fields)))
}
