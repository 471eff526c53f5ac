//! The server that receives outgoing webhooks. Until the faults end, it has outages and loses responses.

use std::time::Duration;

use anyhow::{Context, Result};
use aws_lc_rs::hmac;
use data_encoding::BASE64;
use hansard_webhooks::Post;
use rand::{RngExt, rngs::StdRng};
use serde_json::Value;

use super::{must_stop, notes::Request};
use crate::{
    history::{History, now},
    trace::note,
};

pub(super) const HOST: &str = "receiver.example.com";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reaction {
    Accept,
    /// Processes the request, and closes the connection without a response.
    AcceptSilently,
    /// Responds with the status 503.
    Fail,
    Hang,
}

pub(super) struct Receiver {
    history: History,
    rng: StdRng,
    /// When the current outage ends.
    down_until: Duration,
}

impl Receiver {
    pub(super) fn new(history: History, rng: StdRng) -> Self {
        Self { history, rng, down_until: Duration::ZERO }
    }

    /// Records a request, and returns the reaction to it and the time that it takes.
    pub(super) fn receive(&mut self, post: &Post) -> Result<(Reaction, Duration)> {
        let header = |name: &str| {
            let found = post.headers.iter().find(|(other, _)| *other == name);
            found.map(|(_, value)| value).with_context(|| format!("{name} is missing"))
        };
        let (id, signatures, text) = (header("webhook-id")?, header("webhook-signature")?, str::from_utf8(&post.body)?);
        let signed = format!("{id}.{}.{text}", header("webhook-timestamp")?);
        let has_signed = |secret: &Vec<u8>| {
            let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), signed.as_bytes());
            let expected = format!("v1,{}", BASE64.encode(tag.as_ref()));
            signatures.split(' ').any(|signature| signature == expected)
        };
        let path = post.url.strip_prefix(&format!("http://{HOST}/")).context("the URL is not the receiver's")?;
        let (outgoing, body) = (path.parse::<usize>()?, serde_json::from_str::<Value>(text)?);
        let reaction = self.choose_reaction();
        let request = Request {
            outgoing,
            id: id.clone(),
            seq: body["data"]["seq"].as_u64().context("the seq is missing")?,
            text: body["data"]["text"].as_str().context("the text is missing")?.to_owned(),
            is_signed: self.history.with(|inner| inner.hooks.outgoing[outgoing].secrets.iter().any(has_signed)),
            is_accepted: matches!(reaction, Reaction::Accept | Reaction::AcceptSilently),
        };
        note(&format!("the receiver reacts with {reaction:?} to {request:?}"));
        self.history.with(|inner| inner.hooks.requests.push(request));
        Ok((reaction, Duration::from_millis(self.rng.random_range(5..300))))
    }

    fn choose_reaction(&mut self) -> Reaction {
        if must_stop(&self.history) {
            return Reaction::Accept;
        }
        match self.rng.random_range(0..40) {
            _ if now() < self.down_until => Reaction::Fail,
            0 | 1 => {
                self.down_until = now() + Duration::from_millis(self.rng.random_range(100..4_000));
                Reaction::Fail
            }
            2 | 3 => Reaction::AcceptSilently,
            4 => Reaction::Hang,
            _ => Reaction::Accept,
        }
    }
}
