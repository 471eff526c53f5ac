//! Formats figures for display, and parses percentages.

/// Formats a number with up to three significant digits, without trailing zeros in the fraction.
pub(super) fn short(value: f64) -> String {
    let decimals = match value.abs() {
        99.95.. => 0,
        9.995.. => 1,
        _ => 2,
    };
    let text = format!("{value:.decimals$}");
    if decimals == 0 { text } else { text.trim_end_matches('0').trim_end_matches('.').to_owned() }
}

/// Formats a count, such as `1,234,567`.
pub(super) fn count(value: u64) -> String {
    let digits = value.to_string();
    let mut text = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a number, such as `0.25` or `12,345`.
pub(super) fn number(value: f64) -> String {
    if value >= 100.0 { count(value.round() as u64) } else { short(value) }
}

/// Formats a latency, such as `850 µs`, `12.3 ms` or `1.5 s`.
pub(super) fn time(ms: f64) -> String {
    match ms {
        999.5.. => format!("{} s", short(ms / 1e3)),
        0.9995.. => format!("{} ms", short(ms)),
        _ => format!("{} µs", short(ms * 1e3)),
    }
}

/// Formats a size in powers of 1,000, such as `1.9 KB`.
pub(super) fn bytes(value: f64) -> String {
    match value {
        999.5e6.. => format!("{} GB", short(value / 1e9)),
        999.5e3.. => format!("{} MB", short(value / 1e6)),
        999.5.. => format!("{} KB", short(value / 1e3)),
        _ => format!("{} B", short(value)),
    }
}

/// Formats a fraction as a percentage, such as `0.25 %`. A non-zero value is never shown as 0.
pub(super) fn percent(share: f64) -> String {
    let percent = share * 100.0;
    if percent > 0.0 && percent < 0.01 {
        let decimals = (1.0 - percent.log10().floor()) as usize;
        return format!("{} %", format!("{percent:.decimals$}").trim_end_matches('0'));
    }
    format!("{} %", short(percent))
}

/// Parses a percentage such as `10%`, and returns it as a fraction.
pub(crate) fn parse_percent(text: &str) -> Result<f64, String> {
    let percent = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    let percent = percent.filter(|percent| (0.0..=1_000.0).contains(percent));
    percent.map(|percent| percent / 100.0).ok_or_else(|| "expected 0% to 1000%, such as 10%".to_owned())
}

/// Rounds a figure to three decimals for JSON.
pub(super) fn rounded(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}

/// Formats elapsed time, such as `4:05` or `26:04:05`.
pub(super) fn clock(seconds: f64) -> String {
    let seconds = seconds.round() as u64;
    match seconds / 3_600 {
        0 => format!("{}:{:02}", seconds / 60, seconds % 60),
        hours => format!("{hours}:{:02}:{:02}", seconds / 60 % 60, seconds % 60),
    }
}

/// Formats a duration, such as `45 s`, `4 min 5 s` or `26 h 4 min`.
pub(super) fn span(seconds: f64) -> String {
    let seconds = seconds.round() as u64;
    match (seconds / 3_600, seconds / 60 % 60, seconds % 60) {
        (0, 0, seconds) => format!("{seconds} s"),
        (0, minutes, 0) => format!("{minutes} min"),
        (0, minutes, seconds) => format!("{minutes} min {seconds} s"),
        (hours, 0, _) => format!("{hours} h"),
        (hours, minutes, _) => format!("{hours} h {minutes} min"),
    }
}

/// Replaces control characters with spaces, so that untrusted text stays on one line and cannot control the terminal.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}
