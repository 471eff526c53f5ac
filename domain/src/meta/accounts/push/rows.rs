//! The Web Push rows and their queries.

use crate::base::ids::{CredentialId, PersonId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::meta::accounts::audit::{decode, encode};
use crate::meta::accounts::{Credential, credential};
use crate::model::field::{Field, coded};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

coded! {
    /// The configuration that the push worker has published.
    struct PushSender {
        /// The worker's public VAPID key (RFC 8292).
        key: Vec<u8>,
        /// The allow-list of push services: see [`super::service_of`].
        hosts: Vec<String>,
    }

    /// The endpoint and keys that a browser provides when it subscribes.
    struct PushTarget {
        /// The URL to which notifications are posted.
        endpoint: String,
        /// The browser's public key (RFC 8291).
        p256dh: Vec<u8>,
        /// The browser's authentication secret.
        auth: Vec<u8>,
        /// The IANA name of the browser's time zone, for quiet hours.
        time_zone: String,
    }

    /// A browser's push subscription.
    struct Subscription {
        /// The browser's session.
        credential: CredentialId,
        /// The creation time, in microseconds UTC.
        created_us: i64,
        /// The worker's key when the subscription was created. Push services accept no other key for this subscription.
        server_key: Vec<u8>,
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
    /// Encodes the subscription for the push worker.
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes the output of `encode`.
    ///
    /// # Errors
    /// Fails if the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        decode(bytes)
    }
}

/// Returns the push worker's configuration, which is empty if no worker has ever run.
pub fn sender<R: Rows>(rows: &R) -> Result<PushSender, R::Error> {
    get(rows, Table::PushSender, keys::SINGLE)
}

/// Returns all of a user's stored subscriptions, the oldest first.
pub fn stored<R: Rows>(rows: &R, person: PersonId) -> Result<Vec<Subscription>, R::Error> {
    get(rows, Table::PushSubscriptions, person.as_bytes())
}

/// Returns the user's subscriptions that use the worker's current key and whose browser session has not expired.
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

/// Whether any user has a subscription.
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

/// Decodes and re-encodes a row for [`crate::fuzzing`]. Returns `None` if the table is not a push table.
pub(in crate::meta::accounts) fn row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    Some(match table {
        Table::PushSender => decode::<PushSender>(bytes).map(|row| encode(&row)),
        Table::PushSubscriptions => decode::<Vec<Subscription>>(bytes).map(|row| encode(&row)),
        _ => return None,
    })
}
