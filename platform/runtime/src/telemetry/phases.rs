//! Spans for the phases of a request that several tasks or requests share, such as an fsync.
//!
//! Unlike the children of a `tracing` span, a phase may outlive its parent without extending it. Without a collector,
//! every operation here costs one branch, and reads no clock.

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use opentelemetry::trace::{Span as _, SpanBuilder, SpanContext, Status, TraceContextExt, Tracer};
use opentelemetry::{Context, KeyValue, Value};
use opentelemetry_sdk::trace::{SdkTracer, Span};
use tracing_opentelemetry::OpenTelemetrySpanExt;

use super::propagation;

/// Set if spans are exported.
pub(super) static TRACER: OnceLock<SdkTracer> = OnceLock::new();

/// The attribute that says why a span failed.
const ERROR_TYPE: &str = "error.type";

/// Whether this process exports spans.
#[inline]
pub fn is_tracing() -> bool {
    TRACER.get().is_some()
}

/// Marks a request's span as failed. `reason` must be a constant: an error's message can quote the request.
pub fn fail(span: &tracing::Span, reason: &str) {
    span.set_attribute(ERROR_TYPE, reason.to_owned());
    span.set_status(Status::error(reason.to_owned()));
    span.in_scope(|| tracing::debug!(target: "hansard::request", reason, "request failed"));
}

/// The sampled spans under which a phase is recorded, one for each request that waits for it.
#[derive(Clone, Debug, Default)]
pub struct Parents(Option<Arc<[SpanContext]>>);

impl Parents {
    /// Returns the entered span, if it is sampled.
    #[inline]
    pub fn current() -> Self {
        if is_tracing() { Self::of_entered_span() } else { Self(None) }
    }

    fn of_entered_span() -> Self {
        Self::sampled([Context::current().span().span_context().clone()])
    }

    /// Returns the span that `traceparent` names, if it is sampled.
    #[inline]
    pub fn named(traceparent: &str) -> Self {
        if is_tracing() { Self::sampled(propagation::parse(traceparent)) } else { Self(None) }
    }

    pub fn merge<'a>(all: impl IntoIterator<Item = &'a Self>) -> Self {
        Self::sampled(all.into_iter().flat_map(|parents| parents.0.as_deref()).flatten().cloned())
    }

    fn sampled(spans: impl IntoIterator<Item = SpanContext>) -> Self {
        let spans: Vec<_> = spans.into_iter().filter(SpanContext::is_sampled).collect();
        Self((!spans.is_empty()).then(|| spans.into()))
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Starts a phase under each parent.
    #[inline]
    pub fn start(&self, name: &'static str) -> Phase {
        if self.is_empty() { Phase(None) } else { self.start_at(name, SystemTime::now()) }
    }

    #[cold]
    fn start_at(&self, name: &'static str, started: SystemTime) -> Phase {
        let (Some(parents), Some(tracer)) = (&self.0, TRACER.get()) else { return Phase(None) };
        let start = |parent: &SpanContext| {
            let parent = Context::new().with_remote_span_context(parent.clone());
            tracer.build_with_context(SpanBuilder::from_name(name).with_start_time(started), &parent)
        };
        Phase(Some(Box::new(Started { at: started, spans: parents.iter().map(start).collect() })))
    }
}

/// A phase in progress, with one span for each traced request. It ends when it is dropped.
#[derive(Debug, Default)]
pub struct Phase(Option<Box<Started>>);

#[derive(Debug)]
struct Started {
    at: SystemTime,
    spans: Vec<Span>,
}

impl Phase {
    #[inline]
    pub fn is_recording(&self) -> bool {
        self.0.is_some()
    }

    /// Returns this phase as the parent of others.
    #[inline]
    pub fn parents(&self) -> Parents {
        let Some(started) = &self.0 else { return Parents(None) };
        Parents::sampled(started.spans.iter().map(|span| span.span_context().clone()))
    }

    /// Returns the `traceparent` with which another process continues the first request's trace.
    #[inline]
    pub fn traceparent(&self) -> Option<String> {
        Some(propagation::write(self.0.as_ref()?.spans.first()?.span_context()))
    }

    /// Takes over the spans of `other`, so that they end with this phase.
    #[inline]
    pub fn absorb(&mut self, other: Self) {
        let Some(other) = other.0 else { return };
        match &mut self.0 {
            Some(started) => started.spans.extend(other.spans),
            None => self.0 = Some(other),
        }
    }

    /// Sets an attribute. `value` is called only if the phase is recorded.
    #[inline]
    pub fn set<V: Into<Value>>(&mut self, key: &'static str, value: impl FnOnce() -> V) {
        if let Some(started) = &mut self.0 {
            let attribute = KeyValue::new(key, value());
            started.spans.iter_mut().for_each(|span| span.set_attribute(attribute.clone()));
        }
    }

    /// Marks the phase as failed. `reason` must not quote a request.
    pub fn fail(&mut self, reason: &dyn fmt::Display) {
        self.set(ERROR_TYPE, || reason.to_string());
        let spans = self.0.iter_mut().flat_map(|started| &mut started.spans);
        spans.for_each(|span| span.set_status(Status::error(reason.to_string())));
    }

    /// Ends a round trip, of which the other process has spent `held` on the phase `name`. That phase is placed in the
    /// middle, because only its length is known. The rest of the time becomes the attribute `network_ms`.
    pub fn end_round_trip(mut self, name: &'static str, held: Duration) {
        let Some(at) = self.0.as_ref().map(|started| started.at) else { return };
        let network = at.elapsed().unwrap_or_default().saturating_sub(held);
        self.set("network_ms", || network.as_secs_f64() * 1e3);
        let remote = self.parents().start_at(name, at + network / 2);
        for mut span in remote.0.into_iter().flat_map(|started| started.spans) {
            span.end_with_timestamp(at + network / 2 + held);
        }
    }
}
