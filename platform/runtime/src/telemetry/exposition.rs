//! Converts the registry's OpenMetrics text to OTLP metrics, so that a scraper and a collector get the same series.

use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue, any_value};
use opentelemetry_proto::tonic::metrics::v1::metric::Data;
use opentelemetry_proto::tonic::metrics::v1::{
    AggregationTemporality, Gauge, Histogram, HistogramDataPoint, Metric, NumberDataPoint, Sum, number_data_point,
};

pub(super) fn attribute(key: &str, value: String) -> KeyValue {
    let value = Some(AnyValue { value: Some(any_value::Value::StringValue(value)) });
    KeyValue { key: key.to_owned(), value, ..KeyValue::default() }
}

/// Returns the metrics that have samples. Counters and histograms count from `started_ns`.
pub(super) fn to_otlp(text: &str, started_ns: u64, now_ns: u64) -> Vec<Metric> {
    let (mut metrics, mut help) = (Vec::new(), "");
    for line in text.lines() {
        if let Some((_, text)) = line.strip_prefix("# HELP ").and_then(|rest| rest.split_once(' ')) {
            help = text;
        } else if let Some((name, kind)) = line.strip_prefix("# TYPE ").and_then(|rest| rest.split_once(' ')) {
            metrics.push(family(name, kind, help));
        } else if let (Some(sample), Some(Metric { data: Some(data), .. })) = (Sample::parse(line), metrics.last_mut())
        {
            sample.add_to(data, started_ns, now_ns);
        }
    }
    metrics.retain(|metric| match &metric.data {
        Some(Data::Sum(Sum { data_points, .. }) | Data::Gauge(Gauge { data_points })) => !data_points.is_empty(),
        Some(Data::Histogram(histogram)) => !histogram.data_points.is_empty(),
        _ => false,
    });
    metrics
}

fn family(name: &str, kind: &str, help: &str) -> Metric {
    let aggregation_temporality = AggregationTemporality::Cumulative.into();
    let data = match kind {
        "counter" => Data::Sum(Sum { data_points: Vec::new(), aggregation_temporality, is_monotonic: true }),
        "histogram" => Data::Histogram(Histogram { data_points: Vec::new(), aggregation_temporality }),
        _ => Data::Gauge(Gauge::default()),
    };
    // A backend restores the suffixes of counters and histograms, but OTLP has no `info` type.
    let name = if kind == "info" { format!("{name}_info") } else { name.to_owned() };
    Metric { name, description: help.to_owned(), data: Some(data), ..Metric::default() }
}

struct Sample<'a> {
    name: &'a str,
    attributes: Vec<KeyValue>,
    /// A histogram bucket's upper bound.
    bound: Option<f64>,
    value: f64,
}

impl<'a> Sample<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (series, value) = line.rsplit_once(' ').filter(|_| !line.starts_with('#'))?;
        let (name, labels) = series.split_once('{').unwrap_or((series, ""));
        let mut sample = Self { name, attributes: Vec::new(), bound: None, value: value.parse().ok()? };
        // The registry does not escape label values, so only a quote before a separator ends one.
        for (key, value) in labels.trim_end_matches("\"}").split("\",").filter_map(|label| label.split_once("=\"")) {
            match key {
                "le" => sample.bound = value.parse().ok(),
                _ => sample.attributes.push(attribute(key, value.to_owned())),
            }
        }
        Some(sample)
    }

    fn add_to(self, data: &mut Data, start_time_unix_nano: u64, time_unix_nano: u64) {
        let Self { name, attributes, bound, value } = self;
        match data {
            Data::Sum(Sum { data_points, .. }) | Data::Gauge(Gauge { data_points }) => {
                let value = Some(number_data_point::Value::AsDouble(value));
                let point = NumberDataPoint { attributes, value, ..Default::default() };
                data_points.push(NumberDataPoint { start_time_unix_nano, time_unix_nano, ..point });
            }
            Data::Histogram(Histogram { data_points, .. }) => {
                if data_points.last().is_none_or(|point| point.attributes != attributes) {
                    let point = HistogramDataPoint { attributes, ..Default::default() };
                    data_points.push(HistogramDataPoint { start_time_unix_nano, time_unix_nano, ..point });
                }
                let Some(point) = data_points.last_mut() else { return };
                if let Some(bound) = bound {
                    // The text's buckets are cumulative, and OTLP's are not.
                    let count = (value as u64).saturating_sub(point.count);
                    point.bucket_counts.push(count);
                    point.count += count;
                    point.explicit_bounds.extend(bound.is_finite().then_some(bound));
                } else if name.ends_with("_sum") {
                    point.sum = Some(value);
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use prometheus_client::metrics::{counter::Counter, family::Family, histogram};

    use super::*;
    use crate::metrics::{Format, Metrics};

    type Labels = [(&'static str, &'static str); 1];

    #[test]
    fn counters_histograms_and_info_keep_their_values_and_labels() {
        let (metrics, waits) = (Metrics::new(), histogram::Histogram::new([1.0, 2.0]));
        let refusals = Family::<Labels, Counter>::default();
        metrics.register_build_info("node", "a node, here", "");
        metrics.register(|registry| {
            registry.register("refusals", "Refusals", refusals.clone());
            registry.register("unused", "No samples", Family::<Labels, Counter>::default());
            registry.register("wait_seconds", "Waits", waits.clone());
        });
        refusals.get_or_create(&[("reason", "FULL")]).inc_by(3);
        [0.5, 0.5, 1.5, 7.0].into_iter().for_each(|wait| waits.observe(wait));
        let all = to_otlp(&metrics.encode(Format::OpenMetrics), 1, 2);
        let data = |name: &str| all.iter().find(|metric| metric.name == name).and_then(|metric| metric.data.clone());

        let Some(Data::Sum(Sum { data_points, is_monotonic: true, .. })) = data("hansard_refusals") else { panic!() };
        assert_eq!(data_points[0].attributes, [attribute("reason", "FULL".to_owned())]);
        assert_eq!(data_points[0].value, Some(number_data_point::Value::AsDouble(3.0)));
        let Some(Data::Histogram(Histogram { data_points, .. })) = data("hansard_wait_seconds") else { panic!() };
        let [point] = &data_points[..] else { panic!("{data_points:?}") };
        assert_eq!((&point.explicit_bounds[..], &point.bucket_counts[..]), (&[1.0, 2.0][..], &[2, 1, 1][..]));
        assert_eq!((point.count, point.sum), (4, Some(9.5)));
        let Some(Data::Gauge(Gauge { data_points })) = data("hansard_build_info") else { panic!() };
        let expected = [attribute("name", "a node, here".to_owned()), attribute("site", String::new())];
        assert_eq!(data_points[0].attributes[2..], expected);
        assert_eq!(data("hansard_unused"), None);
    }
}
