//! What `hansard cluster status` says of offices that are cut off.

use hansard_client::v1::CutOffice;

use crate::output::render;

/// One line for an office.
pub(super) fn line(office: &CutOffice) -> String {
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
                Some(left @ 1..) => format!(". If it is alone, its rooms go on for about {}", span(left)),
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
}
