//! The rows of Web Push, and how they are looked up.

use crate::base::ids::{CredentialId, PersonId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::meta::accounts::audit::{decode, encode};
use crate::meta::accounts::{Credential, credential};
use crate::model::field::{Field, coded};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

coded! {
    /// What the push worker has published.
    struct PushSender {
        /// Its public VAPID key (RFC 8292).
        key: Vec<u8>,
        /// The push services that it posts to: see [`super::service_of`].
        hosts: Vec<String>,
    }

    /// What a browser says when it subscribes.
    struct PushTarget {
        /// Where pushes are posted.
        endpoint: String,
        /// The browser's public key (RFC 8291).
        p256dh: Vec<u8>,
        /// Its authentication secret.
        auth: Vec<u8>,
        /// The IANA name of its time zone, for quiet hours.
        time_zone: String,
    }

    /// A browser that gets pushes.
    struct Subscription {
        /// By what it is signed in.
        credential: CredentialId,
        /// When it subscribed, microseconds UTC.
        created_us: i64,
        /// The worker's key of that time. Push services take no other for it.
        server_key: Vec<u8>,
        /// Where and how to push.
        target: PushTarget,
    }
}

impl Field for CredentialId {
    const EXAMPLE: Self = Self::from_bytes([9; 16]);

    fn put(&self, out: &mut Vec<u8>) {
        out.put_array(self.as_bytes());
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        r.array().map(Self::from_bytes)
    }
}

impl Subscription {
    /// Its bytes, for the worker.
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reads what `encode` wrote.
    ///
    /// # Errors
    /// When it is something else.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        decode(bytes)
    }
}

/// What the worker has published; empty if none has ever run.
pub fn sender<R: Rows>(rows: &R) -> Result<PushSender, R::Error> {
    get(rows, Table::PushSender, keys::SINGLE)
}

/// A person's subscriptions as they are stored, the oldest first.
pub fn stored<R: Rows>(rows: &R, person: PersonId) -> Result<Vec<Subscription>, R::Error> {
    get(rows, Table::PushSubscriptions, person.as_bytes())
}

/// Those of them that were made for the worker's present key, by a browser whose sign-in has not run out.
pub fn subscriptions<R: Rows>(
    rows: &R,
    person: PersonId,
    now_us: i64,
) -> Result<Vec<(Subscription, Credential)>, R::Error> {
    let (key, mut live) = (sender(rows)?.key, Vec::new());
    for subscription in stored(rows, person)?.into_iter().filter(|it| it.server_key == key) {
        let browser = credential(rows, subscription.credential)?.filter(|it| it.expires_s() > now_us / 1_000_000);
        live.extend(browser.map(|browser| (subscription, browser)));
    }
    Ok(live)
}

/// Whether anybody has a subscription.
pub fn in_use<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    let mut found = false;
    rows.scan(Table::PushSubscriptions, &[], &keys::end_of(&[]), false, &mut |_, _| {
        found = true;
        false
    })?;
    Ok(found)
}

fn get<R: Rows, T: Field + Default>(rows: &R, table: Table, key: &[u8]) -> Result<T, R::Error> {
    Ok(rows.get(table, key)?.map(|row| expect_intact(decode(&row), table)).unwrap_or_default())
}

/// Reads a row of these tables and writes it again; see [`crate::fuzzing`]. `None`: it is none of them.
pub(in crate::meta::accounts) fn row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::PushSender => decode::<PushSender>(bytes).map(|row| encode(&row)),
        Table::PushSubscriptions => decode::<Vec<Subscription>>(bytes).map(|row| encode(&row)),
        _ => return None,
    })
}
