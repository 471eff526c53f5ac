//! Decodes a row of any `meta` table and encodes it again, for fuzzing.

use super::compliance::policy::rows::{Contact, ContactRequest, PolicyRow};
use super::model::account::{Account, decode_notes, decode_owner, encode_notes, encode_owner};
use super::model::approval::{ApprovalRequest, Board};
use super::model::audit::{Case, Hold, Scope};
use super::model::credential::{Credential, decode_keyring, encode_keyring};
use super::model::encoding::{decode, encode, open_envelope, wrap_envelope};
use super::model::failover::{FailoverCount, OfficeFailover, ShardFailover};
use super::model::import::Import;
use super::model::office::{Home, Office};
use super::model::push::{PushHistory, PushSender, Subscription};
use super::model::social::{CustomEmoji, CustomGroup, Picture, Usage};
use super::rows::encoding::{
    decode_cluster, decode_epoch, decode_node_row, decode_person, decode_shard, decode_slots, decode_subject,
    decode_token, encode_cluster, encode_epoch, encode_node_row, encode_person, encode_shard, encode_slots,
    encode_subject, encode_token,
};
use crate::base::ids::{GroupId, ShardId};
use crate::base::wire::CodecError;
use crate::model::field::Field;
use crate::model::policy_head::{HEAD, PolicyHead};
use crate::store::rows::Table;

/// Decodes and re-encodes a row of a `meta` table for [`crate::fuzzing`].
pub(crate) fn row(table: Table, bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    Ok(match table {
        Table::Person => {
            let (issuer, subject) = decode_person(bytes)?;
            encode_person(&issuer, &subject)
        }
        Table::Subject => encode_subject(decode_subject(bytes)?),
        Table::Node => encode_node_row(&decode_node_row(bytes)?),
        Table::Shard => {
            let (ordinal, place) = decode_shard(ShardId::META, bytes)?;
            encode_shard(ordinal, &place)
        }
        Table::Office => Office::decode(bytes)?.encode(),
        Table::PendingHome => encode(&decode::<Home>(bytes)?),
        Table::Slot => encode_slots(&decode_slots(bytes)?),
        Table::Revoked => {
            let (token, expires_s) = decode_token(bytes)?;
            encode_token(&token, expires_s)
        }
        Table::Epoch => encode_epoch(decode_epoch(bytes)?),
        Table::Cluster => encode_cluster(&decode_cluster(bytes)?),
        _ => return account_row(table, bytes).unwrap_or_else(|| unreachable!("other tables belong to room shards")),
    })
}

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` if the table is not an account table.
fn account_row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::Account | Table::Group => Account::decode(bytes).map(|row| row.encode()),
        Table::Unique => decode_owner(bytes).map(|row| encode_owner(&row)),
        Table::Credential => Credential::decode(bytes).map(|row| row.encode()),
        Table::Keyring => decode_keyring(bytes).map(|row| encode_keyring(&row)),
        Table::Notes => decode_notes(bytes).map(|(revision, text)| encode_notes(revision, &text)),
        Table::Act => ApprovalRequest::decode(bytes).map(|row| row.encode()),
        Table::Board => Board::decode(bytes).map(|row| row.encode()),
        Table::PersonWord | Table::GroupWord | Table::GroupMember | Table::PersonGroup => Ok(bytes.to_vec()),
        _ => return audit_row(table, bytes).or_else(|| social_row(table, bytes)).or_else(|| push_row(table, bytes)),
    })
}

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` if the table is not a compliance table.
fn audit_row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::Case => Case::decode(bytes).map(|row| row.encode()),
        Table::Scope => Scope::decode(bytes).map(|row| row.encode()),
        Table::Hold => Hold::decode(bytes).map(|row| row.encode()),
        // The payload's type depends on the key, so only the envelope is checked.
        Table::Keeping => open_envelope(bytes).map(wrap_envelope),
        Table::Import => decode::<Import>(bytes).map(|row| encode(&row)),
        Table::Audited => Ok(bytes.to_vec()),
        _ => return None,
    })
}

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` for the tables of other modules.
fn social_row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    fn reencode<T: Field>(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
        decode::<T>(bytes).map(|row| encode(&row))
    }
    Some(match table {
        Table::Face | Table::EmojiPicture => reencode::<Picture>(bytes),
        Table::CustomGroup => reencode::<CustomGroup>(bytes),
        Table::CustomGroupName => reencode::<GroupId>(bytes),
        Table::Emoji => reencode::<CustomEmoji>(bytes),
        Table::Usage => reencode::<Usage>(bytes),
        _ => return None,
    })
}

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` if the table is not a push table.
fn push_row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::PushSender => decode::<PushSender>(bytes).map(|row| encode(&row)),
        Table::PushHistory => decode::<PushHistory>(bytes).map(|row| encode(&row)),
        Table::PushSubscriptions => decode::<Vec<Subscription>>(bytes).map(|row| encode(&row)),
        _ => return None,
    })
}

/// Decodes and re-encodes a policy or contact row for [`crate::fuzzing`].
pub(crate) fn policy_row(table: Table, key: &[u8], bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    match table {
        Table::Book if key == HEAD => PolicyHead::decode(bytes).map(|row| row.encode()),
        Table::Book => PolicyRow::decode(bytes).map(|row| row.encode()),
        Table::Contact => Contact::decode(bytes).map(|row| row.encode()),
        _ => ContactRequest::decode(bytes).map(|row| row.encode()),
    }
}

/// Decodes and re-encodes a failover row for [`crate::fuzzing`].
pub(crate) fn failover_row(table: Table, bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    match table {
        Table::Rescue => OfficeFailover::decode(bytes).map(|row| row.encode()),
        Table::RescueCount => FailoverCount::decode(bytes).map(FailoverCount::encode),
        _ => ShardFailover::decode(bytes).map(|row| row.encode()),
    }
}
