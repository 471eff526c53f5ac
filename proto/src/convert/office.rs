//! Converts office settings: both the current settings and the changes that operators request.

use std::time::Duration;

use hansard_domain::limits::{MAX_LEASE_S, MAX_OFFICE_BYTES, MAX_SHARDS, MIN_LEASE_S};
use hansard_domain::meta::{Form, MetaView, Office, OfficePlan, SiteName};

use super::{ConvertError, duration};
use crate::v1;

/// Returns the cluster's offices, ordered by site. Their shard counts include homes that are pending after a restore.
pub fn all(view: &MetaView) -> Vec<v1::Office> {
    let convert = |(site, office): (&String, &Office)| {
        let homes = || view.shards.iter().filter_map(|place| view.intended_home(place)).filter(|it| it.site == *site);
        to_wire(site, homes().count(), homes().next().map(|home| home.form), office)
    };
    view.offices.iter().map(convert).collect()
}

/// Converts the settings that an approval request would apply.
pub fn planned(plan: &OfficePlan) -> v1::Office {
    let OfficePlan { site, shards, form, lease_s, sign_in_s, offsite_ack: beyond, copies, .. } = *plan;
    to_wire(
        site.as_str(),
        shards.into(),
        Some(form),
        &Office { sign_in_s, offsite_ack: beyond, copies, ..Office::new(lease_s) },
    )
}

/// Validates the office settings that an operator requests.
///
/// # Errors
/// Fails if a field is missing or out of range.
pub fn plan_of(office: &v1::Office, strict: Option<bool>) -> Result<OfficePlan, ConvertError> {
    let invalid_site = || format!("must be a site name of 1 to {MAX_OFFICE_BYTES} bytes, other than `*`");
    let site = SiteName::new(&office.site).ok_or_else(|| ConvertError::new("office.site", invalid_site()))?;
    let shards = u16::try_from(office.shards).ok().filter(|shards| usize::from(*shards) < MAX_SHARDS);
    let shards = shards
        .ok_or_else(|| ConvertError::new("office.shards", "must be less than the number of shards in the cluster"))?;
    let form = match v1::HomeForm::try_from(office.form) {
        Ok(v1::HomeForm::Unspecified | v1::HomeForm::Near) => Form::Near,
        Ok(v1::HomeForm::Inside) => Form::Inside,
        Err(_) => return Err(ConvertError::new("office.form", "must be HOME_FORM_NEAR or HOME_FORM_INSIDE")),
    };
    let seconds = |span: prost_types::Duration| u64::try_from(span.seconds).ok();
    let invalid_lease = || format!("the lease must be {MIN_LEASE_S} seconds to {} days", MAX_LEASE_S / 86_400);
    let lease_s = office.alone.and_then(seconds).filter(|lease_s| (MIN_LEASE_S..=MAX_LEASE_S).contains(lease_s));
    let lease_s = lease_s.ok_or_else(|| ConvertError::new("office.alone", invalid_lease()))?;
    let sign_in_s = office.sign_in.map_or(Some(lease_s), seconds).filter(|sign_in_s| *sign_in_s <= lease_s);
    let sign_in_s = sign_in_s.ok_or_else(|| ConvertError::new("office.sign_in", "must be no longer than the lease"))?;
    if office.ack_at_home && strict == Some(true) {
        return Err(ConvertError::new("strict", "requires acks to wait for an off-site copy; turn `ack_at_home` off"));
    }
    let (offsite_ack, strict) = (!office.ack_at_home, strict.filter(|_| !office.ack_at_home));
    Ok(OfficePlan { site, shards, form, lease_s, sign_in_s, offsite_ack, strict, copies: !office.no_copies })
}

fn to_wire(site: &str, shards: usize, form: Option<Form>, office: &Office) -> v1::Office {
    v1::Office {
        site: site.to_owned(),
        shards: u32::try_from(shards).unwrap_or(u32::MAX),
        form: form.map_or(0, |form| form as i32),
        alone: Some(duration(Duration::from_secs(office.lease_s))),
        sign_in: Some(duration(Duration::from_secs(office.sign_in_s))),
        ack_at_home: !office.offsite_ack,
        no_copies: !office.copies,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plan_round_trips_and_errors_name_the_field() {
        let span = |seconds| Some(prost_types::Duration { seconds, nanos: 0 });
        let good = || v1::Office { site: "bangalore".into(), shards: 3, alone: span(60), ..v1::Office::default() };
        let plan = plan_of(&good(), None).unwrap();
        assert_eq!((plan.form, plan.sign_in_s, plan.offsite_ack, plan.copies), (Form::Near, 60, true, true));
        assert_eq!(plan_of(&planned(&plan), None), Ok(plan));
        for (wrong, field) in [
            (v1::Office { site: "*".into(), ..good() }, "office.site"),
            (v1::Office { site: "x".repeat(64), ..good() }, "office.site"),
            (v1::Office { shards: 65_537, ..good() }, "office.shards"),
            (v1::Office { form: 9, ..good() }, "office.form"),
            (v1::Office { alone: None, ..good() }, "office.alone"),
            (v1::Office { alone: span(-60), ..good() }, "office.alone"),
            (v1::Office { sign_in: span(61), ..good() }, "office.sign_in"),
            (v1::Office { ack_at_home: true, ..good() }, "strict"),
        ] {
            assert_eq!(plan_of(&wrong, Some(true)).unwrap_err().field, field);
        }
    }
}
