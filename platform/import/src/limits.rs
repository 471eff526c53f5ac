//! The limits of what is read, and of what is returned. `docs/administer/import-formats.md` lists them.

/// Files and directories in an export. Each file takes about 100 bytes of memory.
pub(crate) const MAX_ENTRIES: usize = 2_000_000;
/// Bytes in a file's path. Also bounds the nesting of directories.
pub(crate) const MAX_PATH_BYTES: usize = 1_024;
/// Bytes in all paths, which are kept in memory.
pub(crate) const MAX_LISTING_BYTES: usize = 200 << 20;
/// How many times its own size an archive may unpack to. Deflate reaches 1,000 only with artificial content.
pub(crate) const MAX_EXPANSION: u64 = 200;
/// Bytes that an archive may unpack to in addition, so that a small one can contain a repetitive attachment.
pub(crate) const EXPANSION_ALLOWANCE_BYTES: u64 = 256 << 20;

/// Bytes in one JSON record. A line of Mattermost holds a whole thread.
pub(crate) const MAX_RECORD_BYTES: usize = 32 << 20;
/// Levels of nesting in a record. It bounds the recursion of the parser.
pub(crate) const MAX_DEPTH: usize = 64;
/// Objects and arrays in a record. A parsed object takes hundreds of bytes, however short its source.
pub(crate) const MAX_CONTAINERS: usize = 200_000;
/// Values in a record. Sized for the members of a very large channel.
pub(crate) const MAX_VALUES: usize = 1_000_000;

/// Users, which are kept in memory.
pub(crate) const MAX_USERS: usize = 1_000_000;
/// Conversations, which are kept in memory.
pub(crate) const MAX_CONVERSATIONS: usize = 1_000_000;
/// Members and pins in all conversations, which are kept in memory.
pub(crate) const MAX_MEMBERSHIPS: usize = 20_000_000;
/// Posts in a spool. Each takes 24 bytes of memory.
pub(crate) const MAX_POSTS: usize = 100_000_000;
/// The start of the year 2100, in microseconds UTC. A later time has the wrong unit, or is damaged.
pub(crate) const MAX_TIME_US: i64 = 4_102_444_800_000_000;
/// Bytes in a converted text before it is split. Slack's 40,000 characters take at most 160,000.
pub(crate) const MAX_CONVERTED_BYTES: usize = 256 << 10;

/// Bytes in the id of a user, a file or a workspace.
pub(crate) const MAX_ID_BYTES: usize = 128;
/// Bytes in the id of a conversation.
pub(crate) const MAX_CONVERSATION_ID_BYTES: usize = 512;
/// Bytes in an e-mail address (RFC 5321).
pub(crate) const MAX_EMAIL_BYTES: usize = 254;

// These repeat the limits of the same names in `domain/src/limits.rs`, which this layer cannot import.
pub(crate) const MAX_TEXT_BYTES: usize = 16_384;
pub(crate) const MAX_NAME_BYTES: usize = 128;
pub(crate) const MAX_TOPIC_BYTES: usize = 1_024;
pub(crate) const MAX_REACTION_BYTES: usize = 40;
pub(crate) const MAX_REACTION_KINDS: usize = 20;
pub(crate) const MAX_FILES: usize = 10;
pub(crate) const MAX_FILE_NAME_BYTES: usize = 255;
