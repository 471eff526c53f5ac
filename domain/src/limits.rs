//! All limits, with their units and rationale.

/// Bytes in a message's text. Allows a pasted stack trace and still fits in a client frame.
pub const MAX_TEXT_BYTES: usize = 16_384;
/// Bytes in a room name, which should fit on one line.
pub const MAX_NAME_BYTES: usize = 128;
/// Bytes in a room topic: about a paragraph.
pub const MAX_TOPIC_BYTES: usize = 1_024;
/// Bytes in a reason for the audit log: about a paragraph.
pub const MAX_REASON_BYTES: usize = 1_024;
/// Bytes in a reaction. The longest joined emoji sequences have 35.
pub const MAX_REACTION_BYTES: usize = 40;
/// Users mentioned by name in a message. Mentions are not meant as a mailing list.
pub const MAX_MENTIONS: usize = 50;
/// Groups mentioned in a message.
pub const MAX_MENTION_GROUPS: usize = 10;
/// Users notified individually of a mention, by name or through a group. Each costs a row update. A larger set is
/// treated as a mention of the entire room, which uses one shared row.
pub const MAX_MENTIONED: usize = 256;
/// Mentions kept per user and room. The newest are kept.
pub const MAX_MENTIONS_KEPT: usize = 100;
/// Pinned messages per room, so that they fit in one list.
pub const MAX_PINS: usize = 100;
/// Saved messages per user and room. They share one row, which every change rewrites.
pub const MAX_SAVED: usize = 200;
/// Members of a group DM. A longer list of names would not work as a title.
pub const MAX_GROUP_DM_MEMBERS: u64 = 7;
/// Followers of a thread below feature level 5, besides its author. The most recent ones are kept.
pub const MAX_PARTICIPANTS: usize = 50;
/// Followers of a thread. Each reply writes two rows per follower.
pub const MAX_THREAD_FOLLOWERS: usize = 1_000;
/// Scheduled messages per user and room. They share one row.
pub const MAX_SCHEDULED: usize = 50;
/// Drafts per user and room, including those in threads. They share one row.
pub const MAX_DRAFTS: usize = 50;
/// Saved versions of drafts per user, shard and day. Each stays in the audit log. One every 15 s lasts for 8 hours.
pub const MAX_DRAFTS_A_DAY: u64 = 2_000;
/// Days ahead for a scheduled message or a confirmation deadline.
pub const MAX_DAYS_AHEAD: i64 = 366;
/// Confirmation requests per user, shard and day. Each can cause two e-mails to every member.
pub const MAX_ACK_REQUESTS_A_DAY: u64 = 50;
/// Minimum minutes between an author's reminders to confirm a message.
pub const REMINDER_PAUSE_MINUTES: i64 = 60;
/// Followed threads per user and room. They share one row, which every reply rewrites.
pub const MAX_FOLLOWED_THREADS: usize = 100;
/// Bytes in a meeting link. Teams links have about 300.
pub const MAX_CALL_LINK_BYTES: usize = 1_024;
/// Recent replies stored in a thread's row, so that one read yields the participants and the unread count.
pub const MAX_LATEST_REPLIES: usize = 20;
/// Participants listed in a thread summary.
pub const MAX_THREAD_PEOPLE: usize = 5;
/// Bytes in an id that is stored in content as hexadecimal digits.
pub const ID_TEXT_BYTES: usize = 32;
pub const MAX_MENTIONS_BYTES: usize = MAX_MENTIONS * ID_TEXT_BYTES;
pub const MAX_MENTION_GROUPS_BYTES: usize = MAX_MENTION_GROUPS * ID_TEXT_BYTES;
/// Distinct reactions per message. More would not fit on screen, and a page carries the reactions of 1,000 messages.
pub const MAX_REACTION_KINDS: usize = 20;
/// Attachments per message. Larger sets can be sent as an archive.
pub const MAX_FILES: usize = 10;
/// Bytes in a file name, as in common file systems.
pub const MAX_FILE_NAME_BYTES: usize = 255;
/// Bytes in a media type. RFC 6838 allows 127 for each of its two parts, but few types reach 100 in total.
pub const MAX_MEDIA_TYPE_BYTES: usize = 127;
/// Bytes in the encoded attachments: each file's id, key, hash, size, type and name, plus separators.
pub const MAX_FILES_BYTES: usize =
    MAX_FILES * (ID_TEXT_BYTES + 64 + 64 + 20 + MAX_MEDIA_TYPE_BYTES + MAX_FILE_NAME_BYTES + 6);
/// Bytes in a scan verdict: the scanner's version and its finding.
pub const MAX_VERDICT_BYTES: usize = 1_024;
/// Bytes in a token's subject. Identity providers stay below 255.
pub const MAX_SUBJECT_BYTES: usize = 256;
pub const MAX_ISSUER_BYTES: usize = 256;
pub const MAX_TOKEN_ID_BYTES: usize = 256;
/// Bytes of a node's name, site or address: a DNS name and a port.
pub const MAX_NODE_TEXT_BYTES: usize = 262;
/// Bytes in encoded content, with every field at its limit, plus tags.
pub const MAX_CONTENT_BYTES: usize = MAX_TEXT_BYTES
    + MAX_NAME_BYTES
    + MAX_TOPIC_BYTES
    + MAX_REASON_BYTES
    + MAX_REACTION_BYTES
    + MAX_MENTIONS_BYTES
    + MAX_MENTION_GROUPS_BYTES
    + MAX_ERASED_BYTES
    + MAX_FILES_BYTES
    + MAX_VERDICT_BYTES
    + MAX_TIME_BYTES
    + ID_TEXT_BYTES
    + MAX_FOUND_RULES_BYTES
    + 64;
/// Bytes in encrypted content, including the cipher's overhead.
pub const MAX_ENVELOPE_BYTES: usize = MAX_CONTENT_BYTES + 64;
/// Bytes of a nonce: the longest of the AEADs in use (XChaCha20, AES-GCM-SIV).
pub const MAX_NONCE_BYTES: usize = 24;
/// Commands that the proposer puts in one Raft entry.
pub const MAX_BATCH_COMMANDS: usize = 1_024;
/// Bytes in one Raft entry, which the last command may exceed. Keeps replication frames short.
pub const MAX_BATCH_BYTES: usize = 256 * 1_024;
/// The minimum number of days for which a request id is remembered. After that, archiving its entry deletes it.
pub const REQUEST_ID_DAYS: i64 = 90;
/// Commands in one entry of the `meta` group, which has few writes.
pub const MAX_META_COMMANDS: usize = 256;
/// Bytes in a `meta` command. Sized for a bootstrap command with all nodes and shards.
pub const MAX_META_BYTES: usize = 256 * 1_024;
pub const MAX_PAGE: usize = 1_000;
pub const DEFAULT_PAGE: usize = 100;
/// Bytes of content in a page, which the last entry may exceed.
pub const MAX_PAGE_BYTES: usize = 1_024 * 1_024;
/// Search results per page: more than a user reads at once.
pub const MAX_SEARCH_PAGE: usize = 100;
pub const DEFAULT_SEARCH_PAGE: usize = 20;
/// Bytes of content in a page of search results, which the last message may exceed.
pub const MAX_SEARCH_PAGE_BYTES: usize = 64 * 1_024;
pub const MAX_QUERY_BYTES: usize = 1_024;
/// Milliseconds of staleness that a reader may allow. Older data is no longer a useful view of a live room.
pub const MAX_STALENESS_MS: u32 = 60_000;
/// Members per room. Sized for a large company's announcement room.
pub const MAX_ROOM_MEMBERS: u64 = 100_000;
/// Membership periods kept per member. The oldest are dropped, which hides their history again.
pub const MAX_INTERVALS: usize = 64;
/// Rooms created per user and day. Enough to set up a team, but not to flood the room list.
pub const MAX_ROOMS_A_DAY: u64 = 1_000;
/// Invitations and new direct message rooms per user, shard and day. Enough to fill a department's announcement room.
pub const MAX_INVITATIONS_A_DAY: u64 = 10_000;
/// Ids that one user can create per day for users who have not signed in yet. Enough for a company's staff.
pub const MAX_PEOPLE_A_DAY: u64 = 10_000;
/// Bots per user. A legal hold or scope on the user checks each bot's membership in each room.
pub const MAX_BOTS_A_PERSON: usize = 1_000;
/// Credentials (browsers, tokens and passkeys) per user, so that the list stays reviewable.
pub const MAX_CREDENTIALS: usize = 100;
/// Bytes of a password's hash or of a passkey.
pub const MAX_DATA_BYTES: usize = 4_096;
/// Bytes in one text stored with an account.
pub const MAX_NOTES_BYTES: usize = 8_192;
/// The maximum lifetime of a token, invitation or browser session, in seconds.
pub const CREDENTIAL_LIFE_S: i64 = 400 * 24 * 3_600;
/// The default lifetime of an invitation in seconds: a week, because the invitee may be away.
pub const INVITATION_LIFE_S: i64 = 7 * 24 * 3_600;
/// Microseconds between two e-mailed links to one account, so that no mailbox is flooded.
pub const LINK_MAIL_PAUSE_US: i64 = 5 * 60 * 1_000_000;
/// Guests that one user can sponsor, including those whose accounts have ended. They are listed in one response.
pub const MAX_SPONSORED_GUESTS: usize = 1_000;
/// Bytes in an e-mail address, as in SMTP.
pub const MAX_EMAIL_BYTES: usize = 254;
/// Bytes in the name of a guest's organisation.
pub const MAX_ORGANISATION_BYTES: usize = 128;
/// Bytes in the URL at which guests sign in.
pub const MAX_GUEST_URL_BYTES: usize = 256;
/// Rooms per shard that follow a group. They share one row.
pub const MAX_GROUP_ROOMS: usize = 1_000;
/// Seconds for which routers may trust a cached credential or a token derived from it.
pub const DERIVED_TOKEN_LIFE_S: i64 = 3_600;
/// Messages held for review per user, shard and day: more than a reviewer would read.
pub const MAX_HELD_A_DAY: u64 = 100;
/// Members per group. Sized for a large company's staff.
pub const MAX_GROUP_MEMBERS: u64 = 100_000;
/// Members per custom group: as many as one message can notify individually.
pub const MAX_CUSTOM_GROUP_MEMBERS: usize = MAX_MENTIONED;
/// Custom groups per cluster. Clients load all of them for autocompletion.
pub const MAX_CUSTOM_GROUPS: u64 = 2_000;
/// Custom groups per creator, so that one user cannot exhaust the cluster's limit.
pub const MAX_CUSTOM_GROUPS_A_PERSON: u64 = 20;
/// Custom emoji per cluster. Clients load all their names.
pub const MAX_EMOJI: u64 = 2_000;
/// Custom emoji per creator, so that one user cannot exhaust the cluster's limit.
pub const MAX_EMOJI_A_PERSON: u64 = 100;
/// Bytes in a custom group or emoji name, so that `:name:` fits in a reaction.
pub const MAX_HANDLE_BYTES: usize = 32;
/// Bytes in a stored avatar or emoji image. Every node stores all of them.
pub const MAX_PICTURE_BYTES: usize = 16 * 1_024;
/// Bytes of an avatar or emoji image in hex. Only one line of text accompanies it, so it fits in [`MAX_CONTENT_BYTES`].
pub(crate) const MAX_PICTURE_HEX_BYTES: usize = 2 * MAX_PICTURE_BYTES;
const _: () = assert!(MAX_PICTURE_HEX_BYTES + 256 <= MAX_CONTENT_BYTES);
/// Images per response, so that it stays smaller than a page.
pub const MAX_PICTURES_AT_ONCE: usize = 50;
/// Changes of avatars and names, and additions to custom groups, per user and day. Each is replicated to every node.
pub const MAX_SOCIAL_CHANGES_A_DAY: u64 = 200;
/// Push subscriptions per user. Each costs one request per notification.
pub const MAX_PUSH_SUBSCRIPTIONS: usize = 10;
/// Bytes in a push endpoint: several times the length that browser vendors use.
pub const MAX_PUSH_ENDPOINT_BYTES: usize = 2_048;
/// Users whose subscriptions and settings the push worker reads at once, so that they fit in one response.
pub const MAX_SUBSCRIBERS_AT_ONCE: usize = 100;
/// Users scanned by one directory request, which sorts their names in memory.
pub const MAX_DIRECTORY_SCAN: usize = 50_000;
/// Pending approval requests: more than operators would work through.
pub const MAX_OPEN_APPROVALS: usize = 100;
/// Operators appointed through approval requests.
pub const MAX_OPERATORS: usize = 1_000;
/// Microseconds for which the approval of a password reset is valid.
pub const RESET_LIFE_US: i64 = 24 * 3_600 * 1_000_000;
/// Seconds for which an account must have had its e-mail address before a password reset link is sent to it.
pub const EMAIL_SETTLED_S: i64 = 7 * 24 * 3_600;
/// Seconds before an operator can revoke another operator's tokens again without approval.
pub const REVOKE_COOLDOWN_S: i64 = 24 * 3_600;
/// Microseconds until an approval request takes effect if there is no second approver. A day lets all users notice it.
pub const SOLO_APPROVAL_US: i64 = 24 * 3_600 * 1_000_000;
/// Microseconds of uptime after a clock jump until the new time is trusted.
pub const TRUSTED_AFTER_US: i64 = 24 * 3_600 * 1_000_000;
/// Bytes in a case number, which is used in keys.
pub const MAX_CASE_BYTES: usize = 40;
/// Bytes in a case title, which should fit on one line.
pub const MAX_TITLE_BYTES: usize = 256;
/// Scopes per case, including ended ones.
pub const MAX_CASE_SCOPES: usize = 1_000;
/// Users, or rooms, named by a scope or legal hold.
pub const MAX_EXTENT_IDS: usize = 1_000;
pub const MAX_EXTENT_GROUPS: usize = 100;
/// Users covered by a scope, including group members. A room's membership is checked for each.
pub const MAX_EXTENT_PEOPLE: usize = 10_000;
pub const MAX_HOLD_WORDS: usize = 50;
/// Active legal holds. Each is checked before any erasure.
pub const MAX_HOLDS: usize = 1_000;
/// Collections across all cases: more than auditors would browse.
pub const MAX_COLLECTIONS: u64 = 10_000;
/// Messages per collection: more than auditors would read individually.
pub const MAX_COLLECTED: u64 = 10_000;
/// Messages added to a collection, or read by reference, in one request.
pub const MAX_COLLECTED_AT_ONCE: usize = 100;
pub const MAX_TAGS: usize = 10;
/// Bytes of a tag: a word or two.
pub const MAX_TAG_BYTES: usize = 64;
/// The maximum lifetime of a scope in microseconds. A longer audit should be approved again.
pub const SCOPE_LIFE_US: i64 = 400 * 24 * 3_600 * 1_000_000;
/// Entries erased by one command, so that their seqs fit in its content.
pub const MAX_ERASED: usize = 500;
pub const MAX_ERASED_BYTES: usize = 10 * MAX_ERASED;
/// In an erasure's response, an entry that belongs to no room is identified by its audit log index plus this offset.
/// The offset is above every seq, and exactly representable in JavaScript.
pub const ENTRY_BASE: u64 = 1_000_000_000_000_000;
/// Slots in the table that maps rooms and users to shards. 12 bits give many more slots than any cluster has shards.
pub const SLOTS: usize = 4_096;
/// Shards of a cluster, besides meta. This includes forming shards.
pub const MAX_SHARDS: usize = 1_024;
/// Voters per node, on average, beyond which no shards can be added. Each replica costs heartbeats and memory.
pub const MAX_SHARDS_PER_NODE: usize = 256;
/// The weight of a shard until an operator changes it. Shards get new rooms and users in proportion to their weights.
pub const DEFAULT_WEIGHT: u32 = 100;
/// The highest weight of a shard: a hundred times the default share.
pub const MAX_WEIGHT: u32 = 10_000;
/// Sites to which one shard can be confined. Every router receives them with the placement.
pub const MAX_CONFINED_SITES: usize = 8;
/// Nodes per cluster. Up to feature level 2, this includes decommissioned nodes.
pub const MAX_NODES: usize = 1_024;
/// From this many nodes, operators are warned, and a new node evicts one that never held data. No real cluster needs so
/// many, but each start with an empty disk adds a node.
pub const CROWDED_NODES: usize = MAX_NODES / 4;
/// Nodes that a cluster remembers, so that decommissioned nodes cannot rejoin.
pub const MAX_KNOWN_NODES: usize = 8 * MAX_NODES;
/// Voters of a shard, while its membership changes: two disjoint sets of five.
pub const MAX_VOTERS: usize = 10;
/// Voters per shard, given enough nodes. The shard then survives the loss of any one.
pub const REPLICAS: usize = 3;
/// Offices of a cluster: each may have a replica of every shard.
pub const MAX_OFFICES: usize = 32;
/// Observers per shard: one in each office, one off-site, and one replacement.
pub const MAX_OBSERVERS: usize = MAX_OFFICES + 2;
/// Bytes in an office's site name, which is a DNS label in its certificates.
pub const MAX_OFFICE_BYTES: usize = 63;
/// The shortest office lease in seconds. An office counts as isolated after a quarter of its lease without contact,
/// which must exceed a global round trip.
pub const MIN_LEASE_S: u64 = 4;
/// The longest office lease in seconds. An isolated office can miss revocations, and delay a failover, for this long.
pub const MAX_LEASE_S: u64 = 30 * 86_400;
/// Revoked tokens remembered until they expire, below feature level 4. Later levels have no limit.
pub const MAX_REVOKED_TOKENS: usize = 100_000;
/// Rooms that one session follows.
pub const MAX_FOLLOWS: usize = 4_096;
/// Cursors in a client's hello frame.
pub const MAX_HELLO_CURSORS: usize = 1_000;
/// Bytes in a client frame. Sized for a call with the longest text, escaped as JSON.
pub const MAX_FRAME_BYTES: usize = 64 * 1_024;
/// Bytes in an audit log leaf's preimage. C2SP entry bundles use 16-bit lengths, and headers are far smaller.
pub const MAX_LEAF_BYTES: usize = 4_096;
/// Leaf hashes in a row: the width of a C2SP tile.
pub const LEAVES_PER_ROW: u64 = 256;
/// Rooms that a shard keeps in memory: the hot ones, about 200 bytes each.
pub const CACHED_ROOMS: usize = 16_384;
/// Members that a shard keeps in memory, about 200 bytes each.
pub const CACHED_MEMBERS: usize = 65_536;
/// Seconds for which a revocation is kept after the token expires, to allow for clock skew.
pub const REVOKED_TOKEN_GRACE_S: i64 = 300;
/// Seconds for which a revocation is kept if the token's expiry is unknown. No token should be valid for longer.
pub const REVOKED_TOKEN_LIFE_S: i64 = 400 * 24 * 3_600;
/// Segments per policy. They fit in one bit mask, so two users are compared in one operation.
pub const MAX_SEGMENTS: usize = 128;
/// Rules per policy: more than operators could keep track of.
pub const MAX_POLICY_RULES: usize = 1_000;
/// Groups named in a policy. Sized for a large company's directory.
pub const MAX_POLICY_GROUPS: usize = 10_000;
/// Users named individually in a policy. Larger sets should be groups.
pub const MAX_POLICY_PEOPLE: usize = 1_000;
/// Rooms that a policy exempts from information barriers, such as company announcements.
pub const MAX_COMMON_ROOMS: usize = 100;
/// Bytes in a policy, so that it fits in a `meta` command.
pub const MAX_POLICY_BYTES: usize = 240 * 1_024;
/// Content rules per policy. Every text is checked against all of them.
pub const MAX_CONTENT_RULES: usize = 200;
pub const MAX_SAMPLING_RULES: usize = 100;
/// Words, patterns and number types per content rule.
pub const MAX_RULE_TERMS: usize = 10_000;
/// Bytes of one word or pattern in a content rule.
pub const MAX_RULE_TERM_BYTES: usize = 1_000;
/// Bytes in the names of the content rules that matched one text. Names that do not fit are omitted.
pub const MAX_FOUND_RULES_BYTES: usize = 2_048;
/// Bytes of a time in content: the digits of microseconds, and a sign.
pub const MAX_TIME_BYTES: usize = 20;
/// Bytes in a name in a policy, which should fit on one line.
pub const MAX_RULE_NAME_BYTES: usize = 128;
/// Bytes in a rule's note for users: about a paragraph.
pub const MAX_RULE_NOTE_BYTES: usize = 512;
/// Policy versions kept as rows. Earlier versions remain in the audit log.
pub const MAX_POLICIES_KEPT: u64 = 50;
/// Bytes in a link's host name: the DNS limit.
pub const MAX_HOST_BYTES: usize = 255;
/// Accounts blocked by the spam throttle: more than operators would review.
pub const MAX_STOPPED: usize = 10_000;
/// Microseconds until a spam throttle block expires without operator action: a day.
pub const STOP_LIFE_US: i64 = 24 * 3_600 * 1_000_000;
/// Contacts that predate the contact index, and that one command adds to it.
pub const CONTACTS_AT_ONCE: usize = 5_000;
/// Pending contact requests: more than approvers would work through.
pub const MAX_CONTACT_REQUESTS: u64 = 10_000;
/// Webhooks and slash commands per room. An incoming request is compared with each of the room's secrets.
pub const MAX_HOOKS: usize = 20;
/// Bytes in a slash command's word, which users type.
pub const MAX_HOOK_COMMAND_BYTES: usize = 32;
/// Bytes in a webhook's URL: the length that common servers and proxies accept.
pub const MAX_HOOK_URL_BYTES: usize = 2_048;
/// Bytes in the host and port of a webhook's URL.
pub const MAX_HOOK_HOST_BYTES: usize = MAX_HOST_BYTES + ":65535".len();
/// Bytes in the word for a kind of webhook.
pub const MAX_HOOK_KIND_BYTES: usize = 16;
/// Webhook targets per policy. Every claim is checked against all of them.
pub const MAX_HOOK_TARGETS: usize = 200;
/// Networks per webhook target. Every claim carries them to the worker.
pub const MAX_TARGET_NETWORKS: usize = 32;
/// Events per claim of a webhook. Their texts fit in one response.
pub const MAX_HOOK_DELIVERIES: usize = 32;
/// Entries that one claim examines, which bounds the time for which it occupies a reader thread.
pub const MAX_HOOK_SCAN: usize = 512;
/// Seconds for which a claim excludes other workers. A webhook waits this long if its worker crashes.
pub const HOOK_LEASE_S: i64 = 30;
/// Seconds between attempts at a failing delivery, and so the longest delay after a receiver recovers.
pub const MAX_HOOK_BACKOFF_S: i64 = 300;
/// Seconds for which a response URL is valid: half an hour, as receivers that were written for Slack expect.
pub const HOOK_RESPONSE_S: i64 = 1_800;

/// Links per message that get a preview. More would push the conversation off the screen.
pub const MAX_LINK_PREVIEWS: usize = 3;
/// Bytes in a link that gets a preview. The preview repeats it.
pub const MAX_PREVIEW_URL_BYTES: usize = 512;
/// Bytes in a preview's title: about two lines.
pub const MAX_PREVIEW_TITLE_BYTES: usize = 200;
/// Bytes in a preview's description: about three lines.
pub const MAX_PREVIEW_DESCRIPTION_BYTES: usize = 300;
/// Bytes in a preview's site name, which shares a line with the host.
pub const MAX_PREVIEW_SITE_BYTES: usize = 60;
/// Bytes in all previews of a message, with a line break after each of their four parts.
pub const MAX_PREVIEWS_BYTES: usize = MAX_LINK_PREVIEWS
    * (MAX_PREVIEW_URL_BYTES + MAX_PREVIEW_TITLE_BYTES + MAX_PREVIEW_DESCRIPTION_BYTES + MAX_PREVIEW_SITE_BYTES + 4);
/// Times that the links of one message are fetched, because edits added links. An erasure rewrites each result.
pub const MAX_PREVIEW_FETCHES: usize = 5;

/// Bytes in the name of the messenger that an import comes from.
pub const MAX_SOURCE_BYTES: usize = 32;
/// Bytes in the id of a message or a user in another messenger's export.
pub const MAX_SOURCE_ID_BYTES: usize = 128;
/// Bytes in an imported entry's claim: the source, two numbers and two ids, on five lines.
pub const MAX_CLAIM_BYTES: usize = MAX_SOURCE_BYTES + 2 * 20 + 2 * MAX_SOURCE_ID_BYTES + 4;
/// The maximum number of imports that await approval or are approved. A company migrates a few workspaces at a time.
pub const MAX_OPEN_IMPORTS: usize = 16;
/// How long an approved import can write, in microseconds. It covers a weekend's migration and its retries.
pub const IMPORT_APPROVAL_US: i64 = 7 * 24 * 3_600 * 1_000_000;
/// The maximum number of locked accounts that one call creates. They fit in one batch of `meta`.
pub const MAX_IMPORTED_USERS: usize = 100;
