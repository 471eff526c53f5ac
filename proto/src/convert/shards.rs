//! Validates the operator's commands that add shards and set their weights.

use hansard_domain::limits::{MAX_CONFINED_SITES, MAX_OFFICE_BYTES, MAX_SHARDS, MAX_WEIGHT};
use hansard_domain::meta::{ShardAction, SiteName};

use super::ConvertError;
use crate::cluster::v1::AddShards;

/// Converts a request to add shards to its action.
///
/// # Errors
/// Fails if a field is out of range, or if the home office is not among the confined sites.
pub fn addition(request: &AddShards) -> Result<ShardAction, ConvertError> {
    let count = u16::try_from(request.count).ok().filter(|count| (1..=MAX_SHARDS).contains(&usize::from(*count)));
    let count = count.ok_or_else(|| ConvertError::new("count", format!("must be 1 to {MAX_SHARDS}")))?;
    let office = (!request.office.is_empty()).then(|| site("office", &request.office)).transpose()?;
    let mut names: Vec<&String> = request.confined.iter().collect();
    names.sort_unstable();
    names.dedup();
    if names.len() > MAX_CONFINED_SITES {
        return Err(ConvertError::new("confined", format!("must name at most {MAX_CONFINED_SITES} sites")));
    }
    let confined = names.into_iter().map(|name| site("confined", name)).collect::<Result<Vec<_>, _>>()?;
    if office.is_some_and(|office| !confined.is_empty() && !confined.contains(&office)) {
        return Err(ConvertError::new("confined", "must include the site of `office`"));
    }
    Ok(ShardAction::Add { count, office, confined })
}

/// Validates a shard's weight.
///
/// # Errors
/// Fails if the weight is missing or too high.
pub fn weight(weight: Option<u32>) -> Result<u32, ConvertError> {
    let invalid = || ConvertError::new("weight", format!("must be set, to a number from 0 to {MAX_WEIGHT}"));
    weight.filter(|weight| *weight <= MAX_WEIGHT).ok_or_else(invalid)
}

/// Validates a site name.
///
/// # Errors
/// Fails if the name is empty, too long or reserved.
pub fn site(field: &'static str, name: &str) -> Result<SiteName, ConvertError> {
    let invalid = || ConvertError::new(field, format!("a site name has 1 to {MAX_OFFICE_BYTES} bytes, and is not `*`"));
    SiteName::new(name).ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(count: u32, office: &str, confined: &[&str]) -> Result<ShardAction, &'static str> {
        let confined = confined.iter().map(ToString::to_string).collect();
        addition(&AddShards { count, office: office.to_owned(), confined }).map_err(|error| error.field)
    }

    #[test]
    fn invalid_addition_names_its_field() {
        for count in [0, MAX_SHARDS as u32 + 1, 65_537] {
            assert_eq!(add(count, "", &[]), Err("count"));
        }
        assert_eq!(add(1, "*", &[]), Err("office"));
        assert_eq!(add(1, "", &["paris", ""]), Err("confined"));
        assert_eq!(add(1, "boston", &["paris"]), Err("confined"));
        assert_eq!(add(1, "", &["a", "b", "c", "d", "e", "f", "g", "h", "i"]), Err("confined"));
    }

    #[test]
    fn order_and_repetition_of_sites_do_not_change_the_action() {
        assert_eq!(add(2, "paris", &["paris", "lyon", "paris"]).unwrap(), add(2, "paris", &["lyon", "paris"]).unwrap());
    }

    #[test]
    fn weight_must_be_set_and_in_range() {
        assert_eq!([None, Some(0), Some(MAX_WEIGHT + 1)].map(|it| weight(it).ok()), [None, Some(0), None]);
    }
}
