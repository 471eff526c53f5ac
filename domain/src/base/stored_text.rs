//! Text that is part of a stored format and must not change, and its wording for display.
//!
//! A request's fingerprint covers the text that a server adds to it. If two releases added different text, a retry
//! during an upgrade would be refused with `REQUEST_REUSED`. To reword an audit event, add a row to `REWORDINGS`.

/// The hash domain of room ids after a failover.
pub const FAILOVER_ROOM_DOMAIN: &[u8] = b"hansard rescued room";
/// The hash domain of the suffix that marks room ids created after a failover.
pub const FAILOVER_MARK_DOMAIN: &[u8] = b"hansard rescue mark";
/// The hash domain of the request that erases a user's avatar.
pub const AVATAR_ERASURE_DOMAIN: &[u8] = b"erasure of a face";
/// The hash domain of the requests that set up a group DM.
pub const GROUP_DM_DOMAIN: &[u8] = b"group talk";
/// The first line of the file that lists a data directory's encryption keys.
pub const KEY_LIST_HEADER: &str = "hansard sealed 1";

/// The start of the source in a failover's statement.
pub const FAILOVER_SOURCE: &str = "rescue without nodes [";
/// The start of the name under which the failover of a single shard is stored, in place of an office's name.
pub const LOST_SHARD: &str = "shard ";
/// The end of a failover statement's source if the operators declared the office destroyed.
pub const FAILOVER_IMMEDIATE: &str = "said to be gone";
/// The end of a failover statement's source if the failover waited for the lease to expire.
pub const FAILOVER_AFTER_LEASE: &str = "after its lease";
/// Precedes the backup's id in the source of a single shard's restore.
pub const FAILOVER_FROM_BACKUP: &str = "from backup ";

/// The name of the cursor that `backup create` moves in confined shards. It has no schedule, so it never stalls.
pub const ON_DEMAND_BACKUPS: &str = "on-demand-backup";

/// The name of the contact rule that `outside_talks_to` generates. Policies are compared by rule name.
pub const EXTERNAL_CONTACT_RULE: &str = "Others need an approval to talk to people from outside";
/// The name of the generated policy rule that exempts the `outside_talks_to` segments from [`EXTERNAL_CONTACT_RULE`].
pub const EXTERNAL_OPEN_RULE: &str = "Who talks to people from outside";
/// The scanner named in the verdict that releases a quarantined file.
pub const RELEASE_SCANNER: &str = "records officer";

/// The parts of audit event descriptions. Callers add the numbers and times.
pub mod event {
    pub const ROOMS: &str = "rooms in scope";
    pub const VERSIONS: &str = "versions of message ";
    pub const CONFIRMATIONS: &str = "who has confirmed message ";
    pub const PENDING_REVIEWS: &str = "the review queue";
    pub const DECIDED_REVIEWS: &str = "the review queue, what was decided";
    pub const RELEASED: &str = "releases ";
    pub const REJECTED: &str = "rejects ";
    pub const SEEN: &str = "has seen ";
    /// The suffix of a review decision's description. Released CLIs match on it, so it is also displayed unchanged.
    pub const REVIEW_ITEM: &str = " of the review queue";
    /// Precedes the list of messages that a legal hold protected from an erasure.
    pub const HELD: &str = "holds keep ";
    /// Precedes the past time as of which an auditor viewed a conversation.
    pub const AS_OF: &str = ", as of ";
    /// A read that includes original and deleted text.
    pub const AS_WRITTEN: &str = ", as written, redacted texts too";
    /// A read that includes the membership history.
    pub const WITH_MEMBERS: &str = ", and who was there";

    pub(super) const CONVERSATION: &str = "talk ";
    /// Seqs from this value up mean the end of a conversation. It is JavaScript's largest safe integer.
    const END: u64 = (1 << 53) - 1;

    /// Describes an auditor's read of one page of a conversation.
    pub fn conversation(after: u64, before: u64, limit: usize) -> String {
        let part = match before {
            0 => format!("from seq {} on", after.saturating_add(1)),
            END.. => "up to its end".to_owned(),
            before => format!("before seq {before}"),
        };
        format!("{CONVERSATION}{part}, {limit} at most")
    }

    /// Describes an auditor's read of single messages, or of one attachment if `file` is not 0.
    pub fn messages(seqs: &str, file: u32) -> String {
        match file {
            0 => format!("messages {seqs}"),
            file => format!("file {file} of message {seqs}"),
        }
    }
}

/// Stored phrases, each with its wording for display.
type Phrases = &'static [(&'static str, &'static str)];

/// Each row has a description's stored prefix, its replacement, and phrases to replace in the rest. The first match
/// applies. Descriptions that can contain a user's own words, such as searches, must match no row.
const REWORDINGS: &[(&str, &str, Phrases)] = &[
    // Written by releases up to 0.3.
    ("by what ", "credentials of ", &[(" comes in", "")]),
    ("releases file ", "released file ", &[]),
    ("the rooms and talks that a rule book", "conversations that a policy", &[(", which parts ", ", removing ")]),
    ("what a rule book would have stopped in", "policy dry run on", &[]),
    ("where ", "rooms in which ", &[(" has sent something ", " has posted ")]),
    ("whether ", "whether ", &[(" may talk", " can communicate")]),
    ("who asks for contacts, and why", "contact requests of all users", &[]),
    ("who has approved contacts, with whom", "approved contacts of all users", &[]),
    ("who has written most", "most active users", &[]),
    ("whose messages are stopped", "users blocked by the spam throttle", &[]),
    // Written by the current release.
    (
        event::CONVERSATION,
        "conversation ",
        &[
            (" on,", ","),
            ("up to its end", "up to the latest entry"),
            (" at most", " or fewer entries"),
            (event::AS_WRITTEN, ", with original and deleted text"),
            (event::WITH_MEMBERS, ", with membership history"),
        ],
    ),
    (event::CONFIRMATIONS, "confirmations of message ", &[]),
    (event::DECIDED_REVIEWS, "decided items in the review queue", &[]),
    (event::RELEASED, "released item ", &[]),
    (event::REJECTED, "rejected item ", &[]),
    (event::SEEN, "marked as seen: item ", &[]),
    (event::HELD, "not erased because of a legal hold: ", &[]),
];

/// Rewords the stored description of an audited access or an erasure for display.
pub fn display_event(stored: &str) -> String {
    let reworded = REWORDINGS.iter().find_map(|&(prefix, replacement, phrases)| {
        Some(format!("{replacement}{}", replace(stored.strip_prefix(prefix)?, phrases)))
    });
    reworded.unwrap_or_else(|| stored.to_owned())
}

/// Rewords the reason that release 0.3 stored for a network partition.
pub fn display_partition(stored: &str) -> String {
    const PHRASES: Phrases = &[
        (" is alone since ", " has been isolated since "),
        (": meta does not answer", ": the meta shard is unreachable"),
        (": no copy outside keeps up", ": no off-site replica is up to date"),
    ];
    replace(stored, PHRASES)
}

/// Rewords the source of a restore statement for display.
pub fn display_source(stored: &str) -> String {
    const PHRASES: Phrases =
        &[(FAILOVER_IMMEDIATE, "declared destroyed"), (FAILOVER_AFTER_LEASE, "after its lease expired")];
    match stored.strip_prefix(FAILOVER_SOURCE) {
        Some(rest) => match rest.rsplit_once(&format!(", {FAILOVER_FROM_BACKUP}")) {
            Some((lost, backup)) => format!("backup {backup} (without nodes [{lost})"),
            None => format!("an off-site replica (forced failover without nodes [{})", replace(rest, PHRASES)),
        },
        None => stored.to_owned(),
    }
}

fn replace(text: &str, phrases: Phrases) -> String {
    phrases.iter().fold(text.to_owned(), |text, &(stored, displayed)| text.replace(stored, displayed))
}

#[cfg(test)]
mod tests {
    use super::event::*;
    use super::*;

    /// Maintained by hand, so that regenerating the golden files cannot change it.
    const PINNED: &str = include_str!("../../tests/stored_text.txt");

    fn section(number: usize) -> Vec<&'static str> {
        PINNED.split("\n\n").nth(number).unwrap().lines().skip(1).collect()
    }

    #[test]
    fn stored_strings_match_the_pinned_file() {
        let domains = [FAILOVER_ROOM_DOMAIN, FAILOVER_MARK_DOMAIN, AVATAR_ERASURE_DOMAIN, GROUP_DM_DOMAIN];
        let mut names = domains.map(|domain| std::str::from_utf8(domain).unwrap()).to_vec();
        names.extend([KEY_LIST_HEADER, FAILOVER_SOURCE, FAILOVER_IMMEDIATE, FAILOVER_AFTER_LEASE]);
        names.extend([EXTERNAL_CONTACT_RULE, EXTERNAL_OPEN_RULE, RELEASE_SCANNER]);
        assert_eq!(names, section(0));
    }

    #[test]
    fn events_are_stored_unchanged_and_reworded_for_display() {
        let events = [
            ROOMS.to_owned(),
            PENDING_REVIEWS.to_owned(),
            DECIDED_REVIEWS.to_owned(),
            format!("{VERSIONS}7"),
            format!("{CONFIRMATIONS}7"),
            format!("{RELEASED}7{REVIEW_ITEM}"),
            format!("{REJECTED}7{REVIEW_ITEM}"),
            format!("{SEEN}7{REVIEW_ITEM}"),
            format!("{HELD}7,8"),
            messages("7, 8", 0),
            messages("7", 1),
            conversation(0, u64::MAX, 9),
            format!("{}{AS_OF}TIME", conversation(1, 0, 9)),
            format!("{}{AS_WRITTEN}{WITH_MEMBERS}", conversation(0, 3, 9)),
        ];
        assert_eq!(events.map(|stored| format!("{stored} => {}", display_event(&stored))).to_vec(), section(1));
    }

    #[test]
    fn only_generated_text_is_reworded() {
        let check = |number, display: fn(&str) -> String| {
            for line in section(number) {
                let (stored, displayed) = line.split_once(" => ").unwrap_or((line, line));
                assert_eq!(display(stored), displayed);
                assert_eq!(display(displayed), displayed);
            }
        };
        check(2, display_event);
        check(3, display_partition);
        check(4, display_source);
    }
}
