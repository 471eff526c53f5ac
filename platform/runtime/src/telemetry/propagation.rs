//! Propagates a request's trace context as a W3C `traceparent` string.

use opentelemetry::trace::{SpanContext, SpanId, TraceContextExt, TraceFlags, TraceId, TraceState};
use tracing::Span;
use tracing_opentelemetry::OpenTelemetrySpanExt;

/// Returns the `traceparent` of `span`, or `None` if the span is disabled or telemetry is not running.
pub fn traceparent(span: &Span) -> Option<String> {
    if span.is_disabled() {
        return None;
    }
    let context = span.context();
    let span = context.span();
    let context = span.span_context();
    context.is_valid().then(|| write(context))
}

pub(crate) fn write(context: &SpanContext) -> String {
    format!("00-{}-{}-{:02x}", context.trace_id(), context.span_id(), context.trace_flags().to_u8())
}

/// Makes `span` a child of the remote span that `traceparent` names. An invalid value is ignored, because a broken
/// trace must not fail a request. Call this before the span is entered.
pub fn continue_trace(span: &Span, traceparent: &str) {
    if let Some(remote) = parse(traceparent) {
        let parent = opentelemetry::Context::new().with_remote_span_context(remote);
        // This fails only if telemetry is not running or the span was already entered. The trace is then not continued.
        let _ = span.set_parent(parent);
    }
}

/// Links `span` to the span that `traceparent` names, without making it the parent. Use this for external callers:
/// their sampling decision is ignored, but their trace can still be found.
pub fn link_trace(span: &Span, traceparent: &str) {
    if let Some(remote) = parse(traceparent) {
        span.add_link(remote);
    }
}

pub(crate) fn parse(text: &str) -> Option<SpanContext> {
    let mut parts = text.split('-');
    let (version, trace, span, flags) = (parts.next()?, parts.next()?, parts.next()?, parts.next()?);
    let shaped = version.len() == 2 && trace.len() == 32 && span.len() == 16 && flags.len() == 2;
    // Version 00 has exactly four parts. Later versions may append more.
    if !shaped || version == "ff" || (version == "00" && parts.next().is_some()) {
        return None;
    }
    let flags = TraceFlags::new(u8::from_str_radix(flags, 16).ok()?) & TraceFlags::SAMPLED;
    let (trace, span) = (TraceId::from_hex(trace).ok()?, SpanId::from_hex(span).ok()?);
    let context = SpanContext::new(trace, span, flags, true, TraceState::default());
    context.is_valid().then_some(context)
}

#[cfg(test)]
mod tests {
    use opentelemetry::trace::TracerProvider;
    use opentelemetry_sdk::trace::{Sampler, SdkTracerProvider};
    use tracing_subscriber::layer::SubscriberExt;

    use super::*;

    #[test]
    fn trace_id_propagates_through_traceparent() {
        let provider = SdkTracerProvider::builder().build();
        let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("test"));
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || {
            let here = tracing::info_span!("here");
            let sent = traceparent(&here).unwrap();
            let there = tracing::info_span!("there");
            continue_trace(&there, &sent);
            let received = traceparent(&there).unwrap();
            assert_eq!(sent[..35], received[..35], "the trace id and version must be kept");
            assert_ne!(sent, received);
        });
    }

    // Promise faults-are-visible.
    /// A linked span starts a new trace, which is not sampled even if the caller's trace is.
    #[test]
    fn linked_caller_cannot_force_sampling() {
        let never = Sampler::ParentBased(Box::new(Sampler::AlwaysOff));
        let provider = SdkTracerProvider::builder().with_sampler(never).build();
        let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("test"));
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || {
            let caller = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
            let (linked, continued) = (tracing::info_span!("linked"), tracing::info_span!("continued"));
            link_trace(&linked, caller);
            continue_trace(&continued, caller);
            let (linked, continued) = (traceparent(&linked).unwrap(), traceparent(&continued).unwrap());
            assert!(linked.ends_with("-00") && linked[3..35] != caller[3..35], "{linked}");
            assert!(continued.ends_with("-01") && continued[3..35] == caller[3..35], "{continued}");
        });
    }

    #[test]
    fn invalid_traceparent_is_rejected() {
        let good = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        assert!(parse(good).unwrap().is_sampled());
        assert!(parse(&format!("{good}-x")).is_none());
        assert!(parse(&good.replacen("00", "ff", 1)).is_none());
        assert!(parse("00-00000000000000000000000000000000-00f067aa0ba902b7-01").is_none());
        assert!(parse("00-é").is_none());
        assert!(parse("").is_none());
    }
}
