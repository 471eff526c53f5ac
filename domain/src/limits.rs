//! Every bound, with its unit and its reason.

/// Bytes of a message's text: what people type, with room for a pasted stack trace; fits a client frame.
pub const MAX_TEXT_BYTES: usize = 16_384;
/// Bytes of a room's name: one line of a list.
pub const MAX_NAME_BYTES: usize = 128;
/// Bytes of a room's topic: a paragraph.
pub const MAX_TOPIC_BYTES: usize = 1_024;
/// Bytes of a reason: a paragraph for the record.
pub const MAX_REASON_BYTES: usize = 1_024;
/// Bytes of a reaction: the longest emoji there are, of several joined characters, have 35.
pub const MAX_REACTION_BYTES: usize = 40;
/// People whom a message mentions by name: a table's round, not a list of addresses.
pub const MAX_MENTIONS: usize = 50;
/// Groups that a message mentions.
pub const MAX_MENTION_GROUPS: usize = 10;
/// People who are told that a message mentions them, by name or with a group: each has a row that changes. More stand
/// for everybody in the room, who have one row together.
pub const MAX_MENTIONED: usize = 256;
/// The newest messages that mention somebody, of each room.
pub const MAX_MENTIONS_KEPT: usize = 100;
/// Pins of a room: what a list shows at a glance.
pub const MAX_PINS: usize = 100;
/// Messages that a person saves of one room: they are one row, which every change writes anew.
pub const MAX_SAVED: usize = 200;
/// People in a group talk. More are not known by their names alone.
pub const MAX_GROUP_TALK: u64 = 7;
/// Those who are told of a thread's replies, besides whoever began it: the last ones to write there or to follow it.
/// Each reply writes two rows for each.
pub const MAX_PARTICIPANTS: usize = 50;
/// Scheduled messages of a person in one room: they are one row.
pub const MAX_SCHEDULED: usize = 50;
/// Days ahead for which a message is scheduled, or until which it is to be confirmed.
pub const MAX_DAYS_AHEAD: i64 = 366;
/// Requests for confirmations that a person makes in a shard on one day. Each may lead to two e-mails for every member.
pub const MAX_ACK_REQUESTS_A_DAY: u64 = 50;
/// Minutes after a reminder to confirm a message in which its author can't send another.
pub const REMINDER_PAUSE_MINUTES: i64 = 60;
/// Threads of one room that a person's list of followed ones has: they are one row, which every reply writes anew.
pub const MAX_FOLLOWED_THREADS: usize = 100;
/// Bytes of a meeting's link. Those of Teams have some 300.
pub const MAX_CALL_LINK_BYTES: usize = 1_024;
/// The newest replies that a thread's row names, so that a look at it tells who takes part and what is unread.
pub const MAX_LATEST_REPLIES: usize = 20;
/// People who take part in a thread, as pages of history name them.
pub const MAX_THREAD_PEOPLE: usize = 5;
/// Bytes of an id in content: hexadecimal digits.
pub const ID_TEXT_BYTES: usize = 32;
/// Bytes of the people whom content mentions.
pub const MAX_MENTIONS_BYTES: usize = MAX_MENTIONS * ID_TEXT_BYTES;
/// Bytes of the groups that content mentions.
pub const MAX_MENTION_GROUPS_BYTES: usize = MAX_MENTION_GROUPS * ID_TEXT_BYTES;
/// What a message can have been reacted with: more than fit beside it, and a page has those of 1,000 messages.
pub const MAX_REACTION_KINDS: usize = 20;
/// Files of a message: more are an archive.
pub const MAX_FILES: usize = 10;
/// Bytes of a file's name: what file systems take.
pub const MAX_FILE_NAME_BYTES: usize = 255;
/// Bytes of a media type: the two names of one have at most 127 by RFC 6838, and hardly any has 100 in all.
pub const MAX_MEDIA_TYPE_BYTES: usize = 127;
/// Bytes of the files that content names: id, key, hash, size, type and name of each, and what stands between them.
pub const MAX_FILES_BYTES: usize =
    MAX_FILES * (ID_TEXT_BYTES + 64 + 64 + 20 + MAX_MEDIA_TYPE_BYTES + MAX_FILE_NAME_BYTES + 6);
/// Bytes of what a scanner says of a file: its version, and what it found.
pub const MAX_VERDICT_BYTES: usize = 1_024;
/// Bytes of a token's subject: identity providers stay below 255.
pub const MAX_SUBJECT_BYTES: usize = 256;
/// Bytes of a token's issuer: a URL.
pub const MAX_ISSUER_BYTES: usize = 256;
/// Bytes of a token's id (`jti`).
pub const MAX_TOKEN_ID_BYTES: usize = 256;
/// Bytes of a node's name, site or address: a DNS name and a port.
pub const MAX_NODE_TEXT_BYTES: usize = 262;
/// Bytes of encoded content: every field at its bound, and their tags.
pub const MAX_CONTENT_BYTES: usize = MAX_TEXT_BYTES
    + MAX_NAME_BYTES
    + MAX_TOPIC_BYTES
    + MAX_REASON_BYTES
    + MAX_REACTION_BYTES
    + MAX_MENTIONS_BYTES
    + MAX_MENTION_GROUPS_BYTES
    + MAX_GONE_BYTES
    + MAX_FILES_BYTES
    + MAX_VERDICT_BYTES
    + MAX_TIME_BYTES
    + ID_TEXT_BYTES
    + MAX_FOUND_RULES_BYTES
    + 64;
/// Bytes of sealed content: content, and what a cipher adds.
pub const MAX_SEALED_BYTES: usize = MAX_CONTENT_BYTES + 64;
/// Bytes of a nonce: the longest of the AEADs in use (XChaCha20, AES-GCM-SIV).
pub const MAX_NONCE_BYTES: usize = 24;
/// Commands in one Raft entry: what the proposer takes at once.
pub const MAX_BATCH_COMMANDS: usize = 1_024;
/// Bytes of one Raft entry, but for the command that crosses the bound: keeps replication frames short.
pub const MAX_BATCH_BYTES: usize = 256 * 1_024;
/// Commands in one entry of the meta group: it is rarely written.
pub const MAX_META_COMMANDS: usize = 256;
/// Bytes of a meta command: a founding with all nodes and shards.
pub const MAX_META_BYTES: usize = 256 * 1_024;
/// Entries in a page.
pub const MAX_PAGE: usize = 1_000;
/// Entries in a page when the caller does not say.
pub const DEFAULT_PAGE: usize = 100;
/// Bytes of content in a page, but for the entry that crosses the bound.
pub const MAX_PAGE_BYTES: usize = 1_024 * 1_024;
/// Messages on a page of what a search found: more than anybody looks through at once.
pub const MAX_FOUND: usize = 100;
/// Messages on such a page when the caller does not say.
pub const DEFAULT_FOUND: usize = 20;
/// Bytes of content on such a page, but for the message that crosses the bound.
pub const MAX_FOUND_BYTES: usize = 64 * 1_024;
/// Bytes of what people type to search.
pub const MAX_QUERY_BYTES: usize = 1_024;
/// The age of the oldest view that a reader may ask for, milliseconds: who puts up with more wants a copy, not a room.
pub const MAX_STALENESS_MS: u32 = 60_000;
/// Members of a room: an announcement room of a large company.
pub const MAX_ROOM_MEMBERS: u64 = 100_000;
/// Spells of membership that a member row keeps; the oldest are forgotten, and their history is hidden again.
pub const MAX_INTERVALS: usize = 64;
/// Rooms that one person creates in a day: a team's whole structure, not everybody's list of rooms.
pub const MAX_ROOMS_A_DAY: u64 = 1_000;
/// Invitations of one person in a day, and direct rooms that the person begins, in each shard: a department's announcement
/// room.
pub const MAX_INVITATIONS_A_DAY: u64 = 10_000;
/// People who get an id in a day because one person asked for it, before they first came: a company's staff.
pub const MAX_PEOPLE_A_DAY: u64 = 10_000;
/// Credentials of a person: browsers, tokens and passkeys, as many as anybody looks through.
pub const MAX_CREDENTIALS: usize = 100;
/// Bytes of a password's hash or of a passkey.
pub const MAX_DATA_BYTES: usize = 4_096;
/// Bytes of what is kept with an account, in one text.
pub const MAX_NOTES_BYTES: usize = 8_192;
/// Seconds that a token, an invitation or a browser's session may be good for.
pub const CREDENTIAL_LIFE_S: i64 = 400 * 24 * 3_600;
/// Seconds that an invitation is good for, unless whoever invites says it: a week, as people are away.
pub const INVITATION_LIFE_S: i64 = 7 * 24 * 3_600;
/// Seconds that routers may go by what they remember of a credential, or by a token that was derived from it.
pub const DERIVED_TOKEN_LIFE_S: i64 = 3_600;
/// Messages of one person in a day that wait for a reviewer, in each shard: more than anybody reads of one person.
pub const MAX_HELD_A_DAY: u64 = 100;
/// People in a group: a large company's staff.
pub const MAX_GROUP_MEMBERS: u64 = 100_000;
/// Members of a custom group: as many as one message mentions one by one.
pub const MAX_CUSTOM_GROUP_MEMBERS: usize = MAX_MENTIONED;
/// Custom groups of a cluster: clients load them all to complete names.
pub const MAX_CUSTOM_GROUPS: u64 = 2_000;
/// Custom groups of one creator, so that nobody takes all.
pub const MAX_CUSTOM_GROUPS_A_PERSON: u64 = 20;
/// Custom emoji of a cluster: clients load all their names.
pub const MAX_EMOJI: u64 = 2_000;
/// Custom emoji of one creator, so that nobody takes all.
pub const MAX_EMOJI_A_PERSON: u64 = 100;
/// Bytes of the name of a custom group or emoji: between colons it fits into a reaction.
pub const MAX_HANDLE_BYTES: usize = 32;
/// Bytes of a face or an emoji as it is kept: every node has them all.
pub const MAX_PICTURE_BYTES: usize = 16 * 1_024;
/// Pictures of one answer, which stays below the size of a page.
pub const MAX_PICTURES_AT_ONCE: usize = 50;
/// Faces, names and additions to custom groups by one person in a day: each goes to every node.
pub const MAX_SOCIAL_CHANGES_A_DAY: u64 = 200;
/// Browsers of one person that get pushes: each costs a request for every notification.
pub const MAX_PUSH_SUBSCRIPTIONS: usize = 10;
/// Bytes of a push endpoint: several times what the browsers' makers hand out.
pub const MAX_PUSH_ENDPOINT_BYTES: usize = 2_048;
/// People whose subscriptions and settings the push worker reads at once, so that they fit into one answer.
pub const MAX_SUBSCRIBERS_AT_ONCE: usize = 100;
/// People that one request of the directory looks through: it holds their names in memory to sort them.
pub const MAX_DIRECTORY_SCAN: usize = 50_000;
/// Acts of two people that wait: more than anybody decides about.
pub const MAX_OPEN_ACTS: usize = 100;
/// People who are operators by an act.
pub const MAX_OPERATORS: usize = 1_000;
/// Microseconds for which a second person's yes to a link for another password is good.
pub const RESET_LIFE_US: i64 = 24 * 3_600 * 1_000_000;
/// Seconds for which an account must have had its e-mail address, so that a link for another password goes there.
pub const EMAIL_SETTLED_S: i64 = 7 * 24 * 3_600;
/// Seconds within which one operator ends another one's tokens once.
pub const END_TOKENS_AGAIN_S: i64 = 24 * 3_600;
/// Microseconds after which an act takes effect for which there is no second person: a day, so that everybody can see it.
pub const ALONE_US: i64 = 24 * 3_600 * 1_000_000;
/// Microseconds for which nodes run with a time that has leapt before it is believed.
pub const BELIEVED_AFTER_US: i64 = 24 * 3_600 * 1_000_000;
/// Bytes of a case's number: a key is made of it.
pub const MAX_CASE_BYTES: usize = 40;
/// Bytes of a case's title: one line of a list.
pub const MAX_TITLE_BYTES: usize = 256;
/// Scopes of a case, those that have ended included.
pub const MAX_CASE_SCOPES: usize = 1_000;
/// People, or rooms, that a scope or a hold names.
pub const MAX_EXTENT_IDS: usize = 1_000;
/// Groups that a scope names.
pub const MAX_EXTENT_GROUPS: usize = 100;
/// People whom a scope speaks of, the members of its groups included: a room is looked at for each of them.
pub const MAX_EXTENT_PEOPLE: usize = 10_000;
/// Words of a hold.
pub const MAX_HOLD_WORDS: usize = 50;
/// Holds in force: each is looked at before anything is erased.
pub const MAX_HOLDS: usize = 1_000;
/// Collections of all cases: more than anybody looks through.
pub const MAX_COLLECTIONS: u64 = 10_000;
/// Messages in a collection: more than people read one by one.
pub const MAX_COLLECTED: u64 = 10_000;
/// Messages that are put into a collection, or looked at by their places, at once.
pub const MAX_COLLECTED_AT_ONCE: usize = 100;
/// Tags of a message in a collection.
pub const MAX_TAGS: usize = 10;
/// Bytes of a tag: a word or two.
pub const MAX_TAG_BYTES: usize = 64;
/// Microseconds that a scope may last: longer than any audit should without a new look at it.
pub const SCOPE_LIFE_US: i64 = 400 * 24 * 3_600 * 1_000_000;
/// Entries whose contents one command erases: their seqs fit into its content.
pub const MAX_GONE: usize = 500;
/// Bytes of the seqs of those.
pub const MAX_GONE_BYTES: usize = 10 * MAX_GONE;
/// Slots of the table that maps rooms and people to shards: 12 bits, many times the shards of any cluster.
pub const SLOTS: usize = 4_096;
/// Shards of a cluster, besides meta.
pub const MAX_SHARDS: usize = 1_024;
/// Nodes of a cluster. Up to level 2 those that are gone count, too.
pub const MAX_NODES: usize = 1_024;
/// So many nodes are more than any cluster has use for: each start with an empty disk is another one.
pub const CROWDED_NODES: usize = MAX_NODES / 4;
/// Nodes that a cluster remembers: those that are gone are not to come back.
pub const MAX_KNOWN_NODES: usize = 8 * MAX_NODES;
/// Voters of a shard, while its membership changes: two disjoint sets of five.
pub const MAX_VOTERS: usize = 10;
/// Voters of a shard, where there are as many nodes: survives the loss of any one.
pub const REPLICAS: usize = 3;
/// Offices of a cluster: each may have a replica of every shard.
pub const MAX_OFFICES: usize = 32;
/// Observers of a shard: one in each office, one outside its home, and one that takes another's place.
pub const MAX_OBSERVERS: usize = MAX_OFFICES + 2;
/// Bytes of the name of a site that is an office: a label of DNS, as in its certificates.
pub const MAX_OFFICE_BYTES: usize = 63;
/// The shortest lease of an office, seconds: a quarter of it is still longer than a trip around the world.
pub const MIN_LEASE_S: u64 = 4;
/// The longest lease of an office, seconds: for so long it may not hear of revocations, and can't be rescued.
pub const MAX_LEASE_S: u64 = 30 * 86_400;
/// Revoked tokens remembered until they expire.
pub const MAX_REVOKED_TOKENS: usize = 100_000;
/// Rooms that have left the shard of their slot.
pub const MAX_MOVED_ROOMS: usize = 1_000_000;
/// Rooms that one session follows.
pub const MAX_FOLLOWS: usize = 4_096;
/// Cursors in a hello.
pub const MAX_HELLO_CURSORS: usize = 1_000;
/// Bytes of a client's frame: a call with a text at its bound, JSON-escaped.
pub const MAX_FRAME_BYTES: usize = 64 * 1_024;
/// Bytes of a record leaf's preimage: C2SP entry bundles prefix entries with 16 bits, and headers are far smaller.
pub const MAX_LEAF_BYTES: usize = 4_096;
/// Leaf hashes in a row: the width of a C2SP tile.
pub const LEAVES_PER_ROW: u64 = 256;
/// Rooms that a shard keeps in memory: the hot ones, about 200 bytes each.
pub const CACHED_ROOMS: usize = 16_384;
/// Members that a shard keeps in memory, about 200 bytes each.
pub const CACHED_MEMBERS: usize = 65_536;
/// Seconds that a revoked token stays known after it expired: clocks differ.
pub const REVOKED_TOKEN_GRACE_S: i64 = 300;
/// Seconds that a revoked token stays known whose expiry nobody told: longer than any token should live.
pub const REVOKED_TOKEN_LIFE_S: i64 = 400 * 24 * 3_600;
/// Segments of a rule book: as many as fit into one word of a processor, so that people are compared at once.
pub const MAX_SEGMENTS: usize = 128;
/// Rules of a rule book: more than people can overlook.
pub const MAX_BOOK_RULES: usize = 1_000;
/// Groups that a rule book names: a large company's directory.
pub const MAX_BOOK_GROUPS: usize = 10_000;
/// People whom a rule book names one by one; more are a group.
pub const MAX_BOOK_PEOPLE: usize = 1_000;
/// Rooms that a rule book leaves open to everybody.
pub const MAX_COMMON_ROOMS: usize = 100;
/// Bytes of a rule book, so that it fits a command of `meta`.
pub const MAX_BOOK_BYTES: usize = 240 * 1_024;
/// Content rules of a rule book: each text is looked at by all of them.
pub const MAX_CONTENT_RULES: usize = 200;
/// Parts of a rule book that say how much reviewers see of whom.
pub const MAX_SHARES: usize = 100;
/// Words, patterns and kinds of numbers that one content rule looks for.
pub const MAX_SOUGHT: usize = 10_000;
/// Bytes of a word or a pattern.
pub const MAX_SOUGHT_BYTES: usize = 1_000;
/// Bytes of the names of content rules that have found something in one text; names that do not fit are left out.
pub const MAX_FOUND_RULES_BYTES: usize = 2_048;
/// Bytes of a time in content: the digits of microseconds, and a sign.
pub const MAX_TIME_BYTES: usize = 20;
/// Bytes of a name in a rule book: a line of a list.
pub const MAX_RULE_NAME_BYTES: usize = 128;
/// Bytes of what a rule says to people: a paragraph.
pub const MAX_RULE_NOTE_BYTES: usize = 512;
/// Rule books that are kept as rows; earlier ones are in the record.
pub const MAX_BOOKS_KEPT: u64 = 50;
/// Bytes of a host's name that a link leads to: what DNS allows.
pub const MAX_HOST_BYTES: usize = 255;
/// Accounts of which something is stopped: more than anybody looks at.
pub const MAX_STOPPED: usize = 10_000;
/// Microseconds after which what was stopped is judged anew, though no operator has looked at it: a day.
pub const STOP_LIFE_US: i64 = 24 * 3_600 * 1_000_000;
/// Old contacts that one command indexes.
pub const CONTACTS_AT_ONCE: usize = 5_000;
/// Contacts that are asked for and wait: more than anybody decides about.
pub const MAX_OPEN_ASKS: u64 = 10_000;
