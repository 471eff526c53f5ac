//! A possible recipient of a digest, and a summary of their unread messages.

use hansard_domain::PersonId;
use hansard_domain::meta::identity::DigestSettings;
use hansard_proto::cluster::v1 as wire;

/// A user with an e-mail address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Addressee {
    pub(crate) person: PersonId,
    pub(crate) name: String,
    pub(crate) email: String,
    pub(crate) language: String,
    pub(crate) time_zone: String,
    pub(crate) preferences: DigestSettings,
    /// When the account was created, in Unix microseconds. The user does not count as away before that.
    pub(crate) since_us: i64,
    /// When the last digest was sent to the user, in Unix microseconds, or 0 if never.
    pub(crate) last_digest_us: i64,
    /// The revision of the stored `last_digest_us`, for updating it with compare-and-set.
    pub(crate) revision: u64,
    /// The URL of the web client for an external user, or empty.
    pub(crate) url: String,
}

impl Addressee {
    pub(crate) fn from_wire(response: wire::Addressee) -> Option<Self> {
        Some(Self {
            person: PersonId::from_slice(&response.person).ok()?,
            name: response.name,
            email: response.email,
            language: response.locale,
            time_zone: response.time_zone,
            preferences: DigestSettings::read(&response.wish),
            since_us: response.since_us,
            last_digest_us: response.told_us,
            revision: response.revision,
            url: response.url,
        })
    }

    /// Returns the URL at which the user reaches the web client, without a trailing slash.
    pub(crate) fn url_or<'a>(&'a self, default: &'a str) -> &'a str {
        if self.url.is_empty() { default.trim_end_matches('/') } else { &self.url }
    }
}

/// A user's unread messages in all rooms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnreadSummary {
    /// When the user last read a message, in Unix microseconds, or 0 if never.
    pub(crate) read_us: i64,
    /// The time of the oldest unread message, in Unix microseconds, or 0 if there is none.
    pub(crate) oldest_us: i64,
    pub(crate) rooms: Vec<UnreadRoom>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnreadRoom {
    /// The room's name, or for a DM the other user's name.
    pub(crate) name: String,
    pub(crate) peer: Option<PersonId>,
    pub(crate) messages: u64,
    pub(crate) mentions: u64,
}

impl UnreadSummary {
    /// Adds the unread rooms of one more shard.
    pub(crate) fn add(&mut self, response: wire::WaitingOf) {
        self.read_us = self.read_us.max(response.read_us);
        if response.oldest_us != 0 && (self.oldest_us == 0 || response.oldest_us < self.oldest_us) {
            self.oldest_us = response.oldest_us;
        }
        self.rooms.extend(response.rooms.into_iter().map(|room| UnreadRoom {
            name: room.name,
            peer: PersonId::from_slice(&room.peer).ok(),
            messages: room.messages,
            mentions: room.mentions,
        }));
    }

    pub(crate) fn messages(&self) -> u64 {
        self.rooms.iter().map(|room| room.messages).sum()
    }

    pub(crate) fn mentions(&self) -> u64 {
        self.rooms.iter().map(|room| room.mentions).sum()
    }
}
