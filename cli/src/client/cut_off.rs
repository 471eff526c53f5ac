//! What `hansard cluster status` says of offices that are cut off.

use hansard_client::v1::{CutOffice, GetClusterStatusResponse};

use crate::output::render;

/// The lines that say whether a status may be old, and which offices are cut off.
pub(super) fn lines(status: &GetClusterStatusResponse) -> Vec<String> {
    let old = "UNCONFIRMED: no leader of meta answers; this is what one node has heard, and may be of an earlier time";
    status.unconfirmed.then(|| old.to_owned()).into_iter().chain(status.cut_off.iter().map(line)).collect()
}

/// What an operator must know who changes the settings of an office that does not answer.
pub(super) fn warning(status: &GetClusterStatusResponse, site: &str) -> Option<String> {
    status.cut_off.iter().any(|office| office.site == site).then(|| {
        let site = render::printable(site);
        format!("{site} does not answer: until it is back, it goes by the settings and the lease of before")
    })
}

/// One line for an office.
fn line(office: &CutOffice) -> String {
    let site = render::printable(&office.site);
    let since = office.since.map(|at| format!(" since {}", render::zoned_time(at.seconds))).unwrap_or_default();
    let left = office.lease_left.map(|left| left.seconds);
    match (office.alone, left) {
        (true, Some(left @ 1..)) => {
            format!("ALONE: {site} hears no meta{since}. Its rooms go on for another {}", span(left))
        }
        (true, _) => format!("LEASE OVER: {site} hears no meta{since}. Its rooms take nothing until it does"),
        (false, left) => {
            let lease = match left {
                Some(left @ 1..) => format!(
                    ". If it is alone, it goes by the lease of before the cut; by today's its rooms go on for about {}",
                    span(left)
                ),
                Some(_) => ". Its lease is over by now".to_owned(),
                None => String::new(),
            };
            format!("UNHEARD: no node of {site} answers{since}: it is cut off, or down{lease}")
        }
    }
}

fn span(seconds: i64) -> String {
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
    fn alone_is_told_from_unheard_and_from_a_lease_that_is_over() {
        let said = |alone, seconds| {
            let lease_left = Some(prost_types::Duration { seconds, nanos: 0 });
            line(&CutOffice { site: "bangalore".into(), alone, since: None, lease_left })
        };
        assert_eq!(said(true, 28_500), "ALONE: bangalore hears no meta. Its rooms go on for another 7 h 55 min");
        assert!(said(true, 0).starts_with("LEASE OVER: bangalore"));
        assert!(said(false, 90).starts_with("UNHEARD") && said(false, 90).ends_with("about 90 s"));
    }

    #[test]
    fn an_old_view_is_marked_and_a_change_of_an_unheard_office_is_warned_of() {
        let unheard = CutOffice { site: "bangalore".into(), ..Default::default() };
        let status = GetClusterStatusResponse { unconfirmed: true, cut_off: vec![unheard], ..Default::default() };
        let said = lines(&status);
        assert!(said[0].starts_with("UNCONFIRMED") && said[1].starts_with("UNHEARD"), "{said:?}");
        assert!(warning(&status, "bangalore").is_some() && warning(&status, "boston").is_none());
        assert!(lines(&GetClusterStatusResponse::default()).is_empty());
    }
}
