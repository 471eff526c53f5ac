//! The part of the policy that lets employees invite guests without an operator.

use super::segments::Segments;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_GUEST_URL_BYTES;

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct GuestRules {
    /// The users who may sponsor guests. External users and bots never may.
    pub invited_by: Segments,
    /// How many days ahead a sponsor may set a guest's expiry.
    pub max_days: u16,
    /// The URL of the web client on the DMZ routers, without a trailing slash. It may be empty.
    pub url: String,
}

impl GuestRules {
    /// Whether a sponsor may choose this expiry. The extra day lets them choose the end of the last day in their own
    /// time zone.
    pub fn allows_end(&self, ends_us: i64, now_us: i64) -> bool {
        now_us < ends_us && ends_us <= now_us + (i64::from(self.max_days) + 1) * DAY_US
    }

    /// The URL is put into e-mails and links, so it must need no escaping.
    pub fn is_valid_url(url: &str) -> bool {
        let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")).unwrap_or_default();
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
        !rest.is_empty() && url.len() <= MAX_GUEST_URL_BYTES && rest.bytes().all(is_plain)
    }

    pub(super) fn encode_to(&self, out: &mut Vec<u8>) {
        self.invited_by.encode_to(out);
        out.put_u16(self.max_days);
        out.put_blob(self.url.as_bytes());
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (invited_by, max_days) = (Segments::decode_from(r)?, r.u16()?);
        Ok(Self { invited_by, max_days, url: r.text(MAX_GUEST_URL_BYTES)?.to_owned() })
    }
}
