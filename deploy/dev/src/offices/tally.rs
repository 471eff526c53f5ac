//! Compares the acks that a sender received with the messages that a room contains.

use std::fmt;

use hansard_client::v1::Event;

/// A sent message, and the seq that its ack reported.
pub(super) struct AckedMessage {
    pub(super) text: String,
    pub(super) seq: u64,
}

/// Counts the acked messages that violate the delivery guarantees.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    /// Messages that are missing from the room.
    lost: usize,
    /// Messages that appear more than once.
    duplicated: usize,
    /// Messages whose seq differs from the ack's, or that precede an earlier message of the same sender.
    reordered: usize,
}

impl Tally {
    /// Checks the acked messages of `sender` against all events of the room, and counts the violations. Each message
    /// must have a distinct text, and must have been sent after the previous message was acked.
    pub(super) fn add(&mut self, sender: &str, acked: &[AckedMessage], room: &[Event]) {
        let mut last = 0;
        for message in acked {
            let is_match =
                |event: &&Event| event.kind == "message" && event.sender == sender && event.text == message.text;
            let seqs: Vec<u64> = room.iter().filter(is_match).map(|event| event.seq).collect();
            match seqs[..] {
                [] => self.lost += 1,
                [seq] => {
                    self.reordered += usize::from(seq != message.seq || seq < last);
                    last = seq;
                }
                _ => self.duplicated += 1,
            }
        }
    }

    pub(super) fn is_clean(&self) -> bool {
        *self == Self::default()
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} lost, {} duplicated, {} reordered", self.lost, self.duplicated, self.reordered)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tally(acks: [u64; 2], room: &[(&str, &str)]) -> String {
        let acked = [("a", acks[0]), ("b", acks[1])].map(|(text, seq)| AckedMessage { text: text.into(), seq });
        let event = |(seq, (sender, text)): (u64, &(&str, &str))| Event {
            seq,
            kind: "message".into(),
            sender: (*sender).into(),
            text: (*text).into(),
            ..Event::default()
        };
        let mut tally = Tally::default();
        tally.add("carol", &acked, &(1..).zip(room).map(event).collect::<Vec<_>>());
        tally.to_string()
    }

    #[test]
    fn lost_duplicated_and_reordered_messages_are_counted() {
        let (a, b, others) = (("carol", "a"), ("carol", "b"), ("dave", "b"));
        assert_eq!(tally([1, 3], &[a, others, b]), "0 lost, 0 duplicated, 0 reordered");
        assert_eq!(tally([1, 2], &[a, others]), "1 lost, 0 duplicated, 0 reordered");
        assert_eq!(tally([1, 2], &[a, b, a]), "0 lost, 1 duplicated, 0 reordered");
        assert_eq!(tally([2, 1], &[b, a]), "0 lost, 0 duplicated, 1 reordered");
        assert_eq!(tally([1, 2], &[a, others, b]), "0 lost, 0 duplicated, 1 reordered");
    }
}
