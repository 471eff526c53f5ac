//! Row keys. All keys of a table have the same length, so that none is a prefix of another. Where a table has several
//! kinds of rows, keys begin with the kind, and all keys of one kind have the same length.

use crate::base::ids::{PersonId, RequestId, RoomId};

/// The key of the only row of its table.
pub(crate) const SINGLE: &[u8] = &[];

pub(crate) fn pair(a: &[u8; 16], b: &[u8; 16]) -> [u8; 32] {
    let mut key = [0; 32];
    key[..16].copy_from_slice(a);
    key[16..].copy_from_slice(b);
    key
}

pub(crate) fn member(room: RoomId, person: PersonId) -> [u8; 32] {
    pair(room.as_bytes(), person.as_bytes())
}

/// The key of a user's row for a room, as in `PersonRoom`, `ReadMark` and `Saved`.
pub(crate) fn person_room(person: PersonId, room: RoomId) -> [u8; 32] {
    pair(person.as_bytes(), room.as_bytes())
}

/// The key of the event block whose last entry has this seq. Rows about one message, such as `Thread`, use the same
/// key.
pub(crate) fn event(room: RoomId, seq: u64) -> [u8; 24] {
    let mut key = [0; 24];
    key[..16].copy_from_slice(room.as_bytes());
    key[16..].copy_from_slice(&seq.to_be_bytes());
    key
}

/// The key of a user's reactions to a message.
pub(crate) fn reacted(room: RoomId, person: PersonId, seq: u64) -> [u8; 40] {
    let mut key = [0; 40];
    key[..32].copy_from_slice(&member(room, person));
    key[32..].copy_from_slice(&seq.to_be_bytes());
    key
}

/// The key of a user's confirmation of a message.
pub(crate) fn acknowledgement(room: RoomId, seq: u64, person: PersonId) -> [u8; 40] {
    let mut key = [0; 40];
    key[..24].copy_from_slice(&event(room, seq));
    key[24..].copy_from_slice(person.as_bytes());
    key
}

/// The key of a reply in a thread.
pub(crate) fn reply(room: RoomId, root: u64, seq: u64) -> [u8; 32] {
    let mut key = [0; 32];
    key[..24].copy_from_slice(&event(room, root));
    key[24..].copy_from_slice(&seq.to_be_bytes());
    key
}

pub(crate) fn review(decided: bool, item: u64) -> [u8; 9] {
    let mut key = [u8::from(decided); 9];
    key[1..].copy_from_slice(&item.to_be_bytes());
    key
}

pub(crate) fn branch(rejoined: bool, room: RoomId) -> [u8; 17] {
    let mut key = [u8::from(rejoined); 17];
    key[1..].copy_from_slice(room.as_bytes());
    key
}

/// The key of a webhook. Those that send events sort together, so that a worker finds them with one scan.
pub(crate) fn hook(is_outbound: bool, room: RoomId, id: PersonId) -> [u8; 33] {
    let mut key = [u8::from(is_outbound); 33];
    key[1..].copy_from_slice(&member(room, id));
    key
}

/// The common prefix of the keys from [`hook`] for one room.
pub(crate) fn hooks_of(is_outbound: bool, room: RoomId) -> [u8; 17] {
    let mut prefix = [u8::from(is_outbound); 17];
    prefix[1..].copy_from_slice(room.as_bytes());
    prefix
}

/// The key of a message's file, by its position in the message.
pub(crate) fn file(room: RoomId, seq: u64, position: usize) -> [u8; 25] {
    let mut key = [0; 25];
    key[..24].copy_from_slice(&event(room, seq));
    key[24] = position as u8;
    key
}

/// Splits a key from [`file`] into its parts.
pub(crate) fn file_of(key: &[u8]) -> (RoomId, u64, usize) {
    let room = *key.first_chunk().expect("file keys begin with a room");
    (RoomId::from_bytes(room), last_seq(&key[..24]), usize::from(key[24]))
}

/// Returns the seq at the end of a key, as in the keys of event blocks, reactions and replies.
pub(crate) fn last_seq(key: &[u8]) -> u64 {
    u64::from_be_bytes(*key.last_chunk().expect("event keys end with a seq"))
}

/// The key of the owner's request block whose last id is `request`.
pub(crate) fn dedup(owner: &[u8; 32], request: RequestId) -> [u8; 48] {
    let mut key = [0; 48];
    key[..32].copy_from_slice(owner);
    key[32..].copy_from_slice(request.as_bytes());
    key
}

pub(crate) fn last_request(key: &[u8]) -> RequestId {
    RequestId::from_bytes(*key.last_chunk().expect("dedup keys end with a request id"))
}

/// Returns the smallest key above `key`, at which a scan resumes after a page.
pub(crate) fn after(key: &[u8]) -> Vec<u8> {
    let mut next = Vec::with_capacity(key.len() + 1);
    next.extend_from_slice(key);
    next.push(0);
    next
}

/// Returns the first key after all keys that start with `prefix`.
pub(crate) fn end_of(prefix: &[u8]) -> Vec<u8> {
    let mut end = prefix.to_vec();
    while let Some(last) = end.last_mut() {
        if *last < 0xff {
            *last += 1;
            return end;
        }
        end.pop();
    }
    // The prefix is empty or all 0xff. This key is longer than any real key, so it sorts after all of them.
    vec![0xff; 65]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn end_of_sorts_after_all_keys_with_prefix() {
        assert_eq!(end_of(&[1, 2]), [1, 3]);
        assert_eq!(end_of(&[1, 0xff]), [2]);
        assert!(end_of(&[0xff; 16]) > [0xff; 48].to_vec());
    }
}
