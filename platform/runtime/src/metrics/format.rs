//! Chooses the text format for a scraper: OpenMetrics, or Prometheus's older format for scrapers that support only
//! that.

use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// OpenMetrics 1.0.
    OpenMetrics,
    /// Prometheus's text format 0.0.4.
    Prometheus,
}

impl Format {
    /// Returns the format that an `Accept` header prefers. The default is OpenMetrics.
    pub fn accepted(accept: &str) -> Self {
        let quality = |kinds: &[&str]| {
            let of_kind = accept.split(',').filter_map(|range| {
                let mut parts = range.split(';').map(str::trim);
                let kind = parts.next().filter(|kind| kinds.iter().any(|known| known.eq_ignore_ascii_case(kind)))?;
                let quality = parts.find_map(|part| part.strip_prefix("q=")).map_or(Some(1.0), |q| q.parse().ok());
                Some((!kind.ends_with('*'), quality.unwrap_or(0.0)))
            });
            // An exact media type takes precedence over a wildcard.
            of_kind.max_by(|a: &(bool, f32), b| a.partial_cmp(b).unwrap_or(std::cmp::Ordering::Equal))
        };
        let named = |kinds: &[&str]| quality(kinds).map_or(0.0, |(_, quality)| quality);
        let open_metrics = named(&["application/openmetrics-text", "application/*", "*/*"]);
        if named(&["text/plain", "text/*"]) > open_metrics { Self::Prometheus } else { Self::OpenMetrics }
    }

    pub fn content_type(self) -> &'static str {
        match self {
            Self::OpenMetrics => "application/openmetrics-text; version=1.0.0; charset=utf-8",
            Self::Prometheus => "text/plain; version=0.0.4; charset=utf-8",
        }
    }

    /// Converts OpenMetrics text to this format.
    pub(super) fn convert(self, open_metrics: String) -> String {
        match self {
            Self::OpenMetrics => open_metrics,
            Self::Prometheus => to_prometheus(&open_metrics),
        }
    }
}

/// Converts OpenMetrics text to the Prometheus format. That format names a counter like its samples (`_total`), and has
/// no units, no EOF marker and no `info` type.
fn to_prometheus(open_metrics: &str) -> String {
    let kinds = open_metrics.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' '));
    let kinds: BTreeMap<&str, &str> = kinds.collect();
    let mut text = String::with_capacity(open_metrics.len());
    for line in open_metrics.lines().filter(|line| !line.starts_with("# UNIT ") && *line != "# EOF") {
        let rewritten = line.strip_prefix("# ").and_then(|comment| {
            let (keyword, comment) = comment.split_once(' ')?;
            let (name, rest) = comment.split_once(' ')?;
            match *kinds.get(name)? {
                "counter" => Some(format!("# {keyword} {name}_total {rest}")),
                "info" => Some(format!("# {keyword} {name}_info {}", if keyword == "TYPE" { "gauge" } else { rest })),
                _ => None,
            }
        });
        text.push_str(rewritten.as_deref().unwrap_or(line));
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prometheus_format_is_used_only_when_preferred() {
        let prometheus = "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,application/openmetrics-text;\
             version=0.0.1;q=0.5,text/plain;version=1.0.0;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2";
        let browser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
        for accept in ["", "*/*", prometheus, browser, "application/json", "text/plain, application/openmetrics-text"] {
            assert_eq!(Format::accepted(accept), Format::OpenMetrics, "{accept}");
        }
        let agent = "text/plain;version=0.0.4;q=1,*/*;q=0.1";
        for accept in ["text/plain", "text/plain; version=0.0.4", agent, "application/openmetrics-text;q=0, text/plain"]
        {
            assert_eq!(Format::accepted(accept), Format::Prometheus, "{accept}");
        }
    }

    #[test]
    fn prometheus_format_names_counters_like_their_samples() {
        let open_metrics = "# HELP sent Messages sent.\n# TYPE sent counter\nsent_total 1\n# HELP wait_seconds Time.\n\
             # TYPE wait_seconds gauge\n# UNIT wait_seconds seconds\nwait_seconds 2.5\n# HELP build What runs.\n# TYPE build info\nbuild_info{version=\"1\"} 1\n# EOF\n";
        let expected = "# HELP sent_total Messages sent.\n# TYPE sent_total counter\nsent_total 1\n# HELP wait_seconds Time.\n\
             # TYPE wait_seconds gauge\nwait_seconds 2.5\n# HELP build_info What runs.\n# TYPE build_info gauge\nbuild_info{version=\"1\"} 1\n";
        assert_eq!(Format::Prometheus.convert(open_metrics.to_owned()), expected);
    }
}
