//! The lines of `hansard cluster status` that report isolated or unreachable offices.

use hansard_client::v1::{CutOffice, GetClusterStatusResponse};

use crate::output::render;

/// Returns a warning if the status may be out of date, and one line for each isolated or unreachable office.
pub(super) fn lines(status: &GetClusterStatusResponse) -> Vec<String> {
    let stale_warning =
        "UNCONFIRMED: the meta shard has no reachable leader; this status comes from one node and may be out of date";
    let offices = status.cut_off.iter().map(|office| line(office, status.strict_offices.contains(&office.site)));
    status.unconfirmed.then(|| stale_warning.to_owned()).into_iter().chain(offices).collect()
}

/// Returns the warning for an operator who changes the settings of an unreachable office.
pub(super) fn warning(status: &GetClusterStatusResponse, site: &str) -> Option<String> {
    status.cut_off.iter().any(|office| office.site == site).then(|| {
        let site = render::printable(site);
        format!("{site} is unreachable, and keeps its previous settings and lease until it reconnects")
    })
}

fn line(office: &CutOffice, strict: bool) -> String {
    let site = render::printable(&office.site);
    let since = office.since.map(|at| format!(" since {}", render::zoned_time(at.seconds))).unwrap_or_default();
    let left = office.lease_left.map(|left| left.seconds);
    match (office.alone, left) {
        (true, Some(left @ 1..)) if strict => format!(
            "ISOLATED: {site} has had no contact with the meta shard{since}. In strict mode, its rooms are read-only \
             without an off-site replica. Its lease expires in {}",
            format_duration(left)
        ),
        (true, Some(left @ 1..)) => {
            format!(
                "ISOLATED: {site} has had no contact with the meta shard{since}. Its rooms accept messages for \
                 another {}",
                format_duration(left)
            )
        }
        (true, _) => format!(
            "LEASE EXPIRED: {site} has had no contact with the meta shard{since}. Its rooms accept no messages until \
             it reconnects"
        ),
        (false, left) => {
            let lease = match left {
                Some(left @ 1..) => format!(
                    ". An isolated office keeps the lease it had before the partition; by the current setting, it \
                     expires in about {}",
                    format_duration(left)
                ),
                Some(_) => ". Its lease has expired".to_owned(),
                None => String::new(),
            };
            format!("UNREACHABLE: no node in {site} has responded{since}; the office is isolated or down{lease}")
        }
    }
}

fn format_duration(seconds: i64) -> String {
    match seconds {
        ..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        _ => format!("{} h {} min", seconds / 3_600, seconds % 3_600 / 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_distinguishes_isolated_unreachable_and_expired_offices() {
        let describe = |isolated, seconds| {
            let lease_left = Some(prost_types::Duration { seconds, nanos: 0 });
            line(&CutOffice { site: "bangalore".into(), alone: isolated, since: None, lease_left }, false)
        };
        assert_eq!(
            describe(true, 28_500),
            "ISOLATED: bangalore has had no contact with the meta shard. Its rooms accept messages for another 7 h 55 min"
        );
        assert!(describe(true, 0).starts_with("LEASE EXPIRED: bangalore"));
        assert!(describe(false, 90).starts_with("UNREACHABLE") && describe(false, 90).ends_with("about 90 s"));
    }

    #[test]
    fn stale_status_and_unreachable_office_produce_warnings() {
        let unreachable_office = CutOffice { site: "bangalore".into(), ..Default::default() };
        let status =
            GetClusterStatusResponse { unconfirmed: true, cut_off: vec![unreachable_office], ..Default::default() };
        let output = lines(&status);
        assert!(output[0].starts_with("UNCONFIRMED") && output[1].starts_with("UNREACHABLE"), "{output:?}");
        assert!(warning(&status, "bangalore").is_some() && warning(&status, "boston").is_none());
        assert!(lines(&GetClusterStatusResponse::default()).is_empty());
    }
}
