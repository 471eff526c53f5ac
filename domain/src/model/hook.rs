//! Webhooks and slash commands. Each is a bot account and a row in its room's shard (ADR 46).

mod definition;
mod tokens;

use std::fmt;

pub(crate) use self::definition::logged_content;
pub use self::definition::{NewHook, command_arguments, is_command_word};
pub use self::tokens::{IncomingToken, ResponseToken};
use crate::base::hook_url::HookUrl;
use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Salt;
use crate::crypto::hash::sha256;
use crate::limits::{HOOK_LEASE_S, HOOK_RESPONSE_S, MAX_HOOK_BACKOFF_S};
use crate::model::content::{Content, seqs_text};
use crate::model::field::Field;
use crate::model::row::Row;

pub(crate) const SECOND_US: i64 = 1_000_000;

/// Defines an enum whose numbers are stored, and match those of the public API.
macro_rules! numbered {
    ($(#[$doc:meta])* enum $name:ident { $($variant:ident = $number:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        #[repr(u8)]
        pub enum $name {
            $($variant = $number,)*
        }

        impl $name {
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];

            pub const fn number(self) -> u8 {
                self as u8
            }

            pub const fn from_number(number: u8) -> Option<Self> {
                match number {
                    $($number => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }

        impl Field for $name {
            const EXAMPLE: Self = Self::ALL[0];

            fn put(&self, out: &mut Vec<u8>) {
                out.put_u8(self.number());
            }

            fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
                Self::from_number(r.u8()?).ok_or(r.malformed())
            }
        }
    };
}

numbered! {
    /// See `hansard.v1.HookKind`.
    enum HookKind {
        Incoming = 1,
        Outgoing = 2,
        Command = 3,
    }
}

numbered! {
    /// The cause of a failed delivery. See `hansard.v1.HookFailureCode`.
    enum FailureCode {
        Dns = 1,
        AddressNotAllowed = 2,
        Connection = 3,
        Tls = 4,
        Timeout = 5,
        Redirect = 6,
        HttpStatus = 7,
        AnswerNotPosted = 8,
    }
}

impl HookKind {
    /// The word that the audit log stores.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Incoming => "incoming",
            Self::Outgoing => "outgoing",
            Self::Command => "command",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }

    /// Whether the webhook sends messages out of the room.
    pub const fn is_outbound(self) -> bool {
        !matches!(self, Self::Incoming)
    }
}

/// What the cluster stores of a webhook's secret. It is a field of an action, so that it reaches the Raft log, the
/// webhook's row and backups, but not the audit log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum HookSecret {
    /// The SHA-256 of an incoming webhook's secret.
    Hash([u8; 32]),
    /// The key that signs the requests of an outgoing webhook or a slash command.
    Signing([u8; 32]),
}

impl HookSecret {
    pub(crate) const fn bytes(&self) -> &[u8; 32] {
        let (Self::Hash(bytes) | Self::Signing(bytes)) = self;
        bytes
    }

    pub const fn suits(&self, kind: HookKind) -> bool {
        matches!(self, Self::Signing(_)) == kind.is_outbound()
    }

    /// Returns a value that identifies the secret without revealing it.
    pub(crate) fn digest(&self) -> Self {
        let mut encoded = Vec::with_capacity(33);
        self.put(&mut encoded);
        Self::Hash(sha256(&encoded))
    }

    /// Derives the key for response tokens. The receiver knows the secret but not the salt, so it cannot forge them.
    pub(crate) fn response_key(&self, salt: &Salt) -> Salt {
        Salt(salt.commit(&[b"hansard hook responses".as_slice(), self.bytes().as_slice()].concat()).0)
    }
}

impl fmt::Debug for HookSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if matches!(self, Self::Hash(_)) { "Hash(..)" } else { "Signing(..)" })
    }
}

impl Field for HookSecret {
    const EXAMPLE: Self = Self::Signing([10; 32]);

    fn put(&self, out: &mut Vec<u8>) {
        matches!(self, Self::Signing(_)).put(out);
        out.put_array(self.bytes());
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(if bool::read(r)? { Self::Signing(r.array()?) } else { Self::Hash(r.array()?) })
    }
}

/// Defines structs that are encoded as their fields in order. Unlike `coded!`, it derives nothing.
macro_rules! stored {
    ($(
        $(#[$doc:meta])*
        $struct_vis:vis struct $name:ident { $($(#[$field_doc:meta])* $vis:vis $field:ident: $type:ty,)* }
    )*) => {
        $(
            $(#[$doc])*
            $struct_vis struct $name {
                $($(#[$field_doc])* $vis $field: $type,)*
            }

            impl Field for $name {
                const EXAMPLE: Self = Self { $($field: Field::EXAMPLE,)* };

                fn put(&self, out: &mut Vec<u8>) {
                    $(self.$field.put(out);)*
                }

                fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
                    Ok(Self { $($field: Field::read(r)?,)* })
                }
            }
        )*
    };
}

stored! {
    /// A webhook's latest failed delivery.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub struct Failure {
        pub code: FailureCode,
        /// The status of the receiver's response, or 0 if there was none.
        pub status: u16,
        pub time_us: i64,
        /// The number of failures since the cursor last moved.
        pub attempts: u64,
    }

    /// One worker's exclusive right to deliver a webhook's events, which keeps them in order.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub(crate) struct Lease {
        pub(crate) worker: RequestId,
        pub(crate) until_us: i64,
        /// The last seq that the claim covers.
        pub(crate) through: u64,
    }

    /// A row of [`crate::Table::Hook`].
    #[derive(Clone, PartialEq, Eq)]
    pub struct Hook {
        /// The webhook's id, which is the id of its bot.
        pub id: PersonId,
        pub room: RoomId,
        pub kind: HookKind,
        pub creator: PersonId,
        pub created_us: i64,
        /// The seq of the `hook_added` entry.
        pub added_seq: u64,
        pub allow_mentions: bool,
        /// A slash command's word, without the slash. Otherwise empty.
        pub command: String,
        /// The receiver's URL, which may contain a secret. Empty for an incoming webhook.
        pub url: String,
        pub secret: HookSecret,
        /// When the secret was set.
        pub issued_us: i64,
        pub(crate) response_key: Salt,
        /// The seq up to which every event is delivered or skipped.
        pub cursor: u64,
        /// Whether delivery waits for an owner to resume it.
        pub paused: bool,
        pub failure: Option<Failure>,
        /// The end of the backoff after a failure, or 0.
        pub(crate) retry_us: i64,
        pub(crate) lease: Option<Lease>,
        /// The seqs of the latest claim, which the audit log already lists as sent.
        pub(crate) sent: Vec<u64>,
        /// The seqs of the latest claim, which the audit log already lists as withheld.
        pub(crate) withheld: Vec<u64>,
    }
}

impl Row for Hook {}

impl fmt::Debug for Hook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hook")
            .field("id", &self.id)
            .field("room", &self.room)
            .field("kind", &self.kind)
            .field("cursor", &self.cursor)
            .field("paused", &self.paused)
            .field("failure", &self.failure)
            .field("lease", &self.lease)
            .finish_non_exhaustive()
    }
}

impl Hook {
    /// The receiver's URL, or `None` for an incoming webhook.
    pub fn target(&self) -> Option<HookUrl> {
        self.url.parse().ok()
    }

    pub const fn signing_secret(&self) -> Option<[u8; 32]> {
        match self.secret {
            HookSecret::Signing(key) => Some(key),
            HookSecret::Hash(_) => None,
        }
    }

    /// Whether the secret is revoked, given the time before which the bot's tokens are. A restore revokes all tokens,
    /// so a webhook that was revoked after the restored time does not start to work again.
    pub const fn is_revoked_by(&self, not_before_s: i64) -> bool {
        self.issued_us.div_euclid(SECOND_US) < not_before_s
    }

    /// The time at which both the lease and the backoff are over, or 0 if there is neither.
    pub fn ready_us(&self) -> i64 {
        self.lease.map_or(0, |lease| lease.until_us).max(self.retry_us)
    }

    /// Whether the webhook can be claimed now, by `worker` or else by any worker.
    pub fn is_ready(&self, now_us: i64, worker: Option<RequestId>) -> bool {
        // An end that is implausibly far away was set by a wrong clock, and must not stop the webhook until then.
        let is_over =
            |end_us: i64, longest_s: i64| !(1..=2 * longest_s * SECOND_US).contains(&end_us.saturating_sub(now_us));
        let is_free =
            self.lease.is_none_or(|lease| is_over(lease.until_us, HOOK_LEASE_S) || Some(lease.worker) == worker);
        self.kind.is_outbound() && !self.paused && is_over(self.retry_us, MAX_HOOK_BACKOFF_S) && is_free
    }

    /// Returns the token with which the receiver can answer the event at `seq`.
    pub fn response_token(&self, seq: u64, now_us: i64) -> String {
        ResponseToken::sign(self, seq, now_us.div_euclid(SECOND_US) + HOOK_RESPONSE_S).encode()
    }
}

/// Returns the content of a claim that sends some events and withholds others. Both lists must ascend.
pub fn claim_content(sent: &[u64], withheld: &[u64]) -> Content {
    let listed = |seqs: &[u64]| (!seqs.is_empty()).then(|| seqs_text(seqs));
    Content { sent: listed(sent), withheld: listed(withheld), ..Content::default() }
}
